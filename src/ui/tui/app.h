/*
 * The state of the user interface. Its layers are, from back to front: a dashboard or the demo,
 * search results, a document, and the help. A message or a prompt appears at the bottom. UI thread
 * only.
 */
#ifndef P2PDI_TUI_APP_H
#define P2PDI_TUI_APP_H

#include "dash.h"
#include "demo.h"
#include "hits.h"
#include "p2pdi/ui/reader/reader.h"
#include "p2pdi/ui/widget/prompt.h"

/* The document whose download progress is shown in the reader. */
struct pending_document {
    int64_t started_at_us;
    struct reader_location location; /* where the document opens once it has arrived */
    bool has_failed;
    bool is_offered; /* another peer offered the document at the last check */
    char title[RFC_TITLE_SIZE];
    uint32_t background_rfc; /* an RFC still downloading when the user left its page; 0: none */
};

#define SETTING_COUNT 9 /* the number of saved settings in settings.c */

struct app {
    const struct tui_config *cfg;
    struct snapshot *snapshot;
    struct draw_context draw_ctx;
    struct dash dash;
    struct demo demo;
    struct briefs briefs;                   /* the years and statuses of the RFCs in the index */
    struct search_page hits, previous_hits; /* previous_hits: restored if a search is cancelled */
    struct reader reader, help; /* help: also shows the page of a request and its response */
    bool is_help_for_keys;      /* `help` shows the list of keys, rather than such a page */
    struct pending_document pending_document;

    struct prompt prompt;
    char *commands_to_confirm;   /* awaiting confirmation, one per line; NULL: quit */
    char confirmed_message[128]; /* shown when the confirmed commands start */
    bool can_undo;               /* the last key cancelled downloads, so `d` restores them */
    /* The search or filter to restore if the prompt is cancelled. */
    char previous_text[PROMPT_PATTERN_SIZE];
    unsigned previous_term_mask; /* the reader's search term before the prompt was opened */
    size_t previous_position; /* the position in the table or text before the prompt was opened */

    char message[1024];
    enum snap_level message_level;
    bool is_message_provisional; /* the next command result will replace the message */
    int64_t message_duration_us; /* how long the message is shown */
    int64_t message_drawn_at_us; /* when the message was first drawn; 0: not yet */
    uint64_t log_examined_count; /* log lines already examined, plus one; 0: none yet */

    char saved_settings[SETTING_COUNT][TUI_SETTING_SIZE]; /* each setting's value when last saved */

    bool is_pause_requested;    /* the last press of P was a pause, not a resume */
    int64_t pause_lag_until_us; /* until this time, snapshots may lag behind the last press of P */

    bool needs_redraw;
    bool should_quit;
    bool is_interrupted; /* the user pressed ^C */

    bool is_pasting;        /* inside a bracketed paste */
    int64_t last_key_at_us; /* when the last key was handled */

    bool is_mouse_enabled;
    int64_t last_click_at_us; /* time and position of the last click */
    int click_y, click_x;
};

/* Returns the view that receives key presses. */
enum key_context app_key_context(const struct app *a);
/* Returns the topmost reader: the help or the open document; NULL if neither is open. */
struct reader *app_top_reader(struct app *a);
/* Shows a message at the bottom for a few seconds. */
void app_show_message(struct app *a, const char *fmt, ...) DI_PRINTF(2, 3);
/* Like app_show_message, but the peer's next result replaces the message. */
void app_show_provisional_message(struct app *a, const char *text);
/* Shows a long line at the bottom until the next key. */
void app_show_sticky_message(struct app *a, enum snap_level level, const char *text);
/*
 * Asks a yes/no question. On yes, runs the commands in `lines` and shows `message`, or quits if
 * `lines` is NULL.
 */
void app_confirm(struct app *a, const char *lines, const char *message, const char *fmt, ...)
    DI_PRINTF(4, 5);
void app_draw(struct app *a);

#endif
