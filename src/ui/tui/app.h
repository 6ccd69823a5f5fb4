/*
 * The state of the screen. Its layers are, from the back: a dashboard or the demo, the hits of a
 * search, a document, and the help. A message or a prompt is at the bottom. In the thread of
 * tui_run.
 */
#ifndef P2PDI_TUI_APP_H
#define P2PDI_TUI_APP_H

#include "dash.h"
#include "demo.h"
#include "hits.h"
#include "p2pdi/ui/reader/reader.h"
#include "p2pdi/ui/widget/prompt.h"

/* The document whose download is shown in the reader (open.h). */
struct wanted {
    int64_t since_us;
    struct reader_location at; /* where the document opens once it has arrived */
    bool over;                 /* the download has failed */
    bool offered;              /* another peer offered the document at the last check */
    char title[RFC_TITLE_SIZE];
    uint32_t left; /* an RFC that was still being downloaded when the user left its page; 0: none */
};

#define KEPT_SETTINGS 9 /* the number of saved settings in settings.c */

struct app {
    const struct tui_config *cfg;
    struct snapshot *snapshot;
    struct draw_context moment;
    struct dash dash;
    struct demo demo;
    struct briefs briefs;          /* the years and statuses of the RFCs in the index */
    struct hits hits, hits_before; /* hits_before comes back if the user cancels a new search */
    struct reader reader, help;
    struct wanted wanted; /* what the reader waits for */

    struct prompt prompt;
    char *on_yes;           /* the commands that a question is about, a line each; NULL: quit */
    char on_yes_doing[128]; /* the message that is shown when the commands in on_yes start */
    bool can_undo;          /* the last key has cancelled downloads, so `d` restores them */
    char before[128];     /* the search or filter that comes back if the user cancels the prompt */
    unsigned term_before; /* the reader's search term before the prompt was opened */
    size_t place_before;  /* the position in the table or text before the prompt was opened */

    char message[1024];
    enum snap_level message_level;
    bool message_waits;       /* the message is provisional: the answer to a command replaces it */
    int64_t message_us;       /* how long the message is shown */
    int64_t message_drawn_us; /* when the message was first drawn; 0: not yet */
    uint64_t log_seen;        /* lines of the log that were looked at, plus one; 0: none yet */

    char kept[KEPT_SETTINGS][TUI_KEPT_SIZE]; /* the value of each setting when it was last saved */

    bool pauses;             /* the last press of P asked to pause, not to resume */
    int64_t pauses_until_us; /* until this time, the snapshot may not show the last press of P */

    bool dirty;       /* the screen must be drawn again */
    bool over;        /* the user quits */
    bool interrupted; /* the user has pressed ^C to quit */

    bool pasting;    /* keys are pasted text */
    int64_t keys_us; /* when the last key was handled */

    bool mouse;
    int64_t click_us; /* when and where the mouse was pressed last */
    int click_y, click_x;
};

/* Returns the view that gets the keys. */
enum key_context app_context(const struct app *a);
/* The document on top: the help, or the one that is read; NULL: neither is open. */
struct reader *app_document(struct app *a);
/* Says something at the bottom, for a few seconds. */
void app_say(struct app *a, const char *fmt, ...) DI_PRINTF(2, 3);
/* Shows a message like app_say, but an answer from the peer replaces it. */
void app_expect(struct app *a, const char *text);
/* Shows a long line at the bottom until the next key. */
void app_show_line(struct app *a, enum snap_level level, const char *text);
/*
 * Asks a yes/no question. Yes runs the commands in `lines` and shows `doing`, or quits if lines is
 * NULL.
 */
void app_ask(struct app *a, const char *lines, const char *doing, const char *fmt, ...)
    DI_PRINTF(4, 5);
void app_draw(struct app *a);

#endif
