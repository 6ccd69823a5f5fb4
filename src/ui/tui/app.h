/*
 * What is on the screen: a dashboard or the demo, over it the hits of a search, then a document, over that the help; at the
 * bottom a message or a prompt. In the thread of tui_run.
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
    struct reader_place at; /* where it opens */
    bool over;              /* the download has failed */
    bool offered;           /* another peer had it when that was known last */
    char title[RFC_TITLE_SIZE];
    uint32_t left; /* the user left while this RFC was on its way; 0: none */
};

#define KEPT_SETTINGS 9 /* see kept.c */

struct app {
    const struct tui_config *cfg;
    struct snapshot *snapshot;
    struct moment moment;
    struct dash dash;
    struct demo demo;
    struct briefs briefs;          /* of the documents in the index */
    struct hits hits, hits_before; /* those come back if the user gives up typing */
    struct reader reader, help;
    struct wanted wanted; /* what the reader waits for */

    struct prompt prompt;
    char *on_yes;           /* the commands that a question is about, a line each; NULL: quit */
    char on_yes_doing[128]; /* what the peer does then */
    bool can_undo;          /* the last key has cancelled downloads, so `d` restores them */
    char before[128];     /* what a search or a filter goes back to if it is given up: the word, */
    unsigned term_before; /* the reader's term, */
    size_t place_before;  /* and the place */

    char message[1024];
    enum snap_level message_level;
    bool message_waits;       /* for an answer, which replaces it */
    int64_t message_us;       /* how long it is shown, */
    int64_t message_drawn_us; /* from then on; 0: it was not drawn yet */
    uint64_t log_seen;        /* lines of the log that were looked at, plus one; 0: none yet */

    char kept[KEPT_SETTINGS][TUI_KEPT_SIZE]; /* what the user had set when it was kept last */

    bool pauses;             /* what P asked for last, */
    int64_t pauses_until_us; /* which the snapshot may not show until then */

    bool dirty;       /* draw it again */
    bool over;        /* the user quits */
    bool interrupted; /* by ^C */

    bool pasting;    /* keys are pasted text */
    int64_t keys_us; /* when the last of them was carried out */

    bool mouse;
    int64_t click_us; /* when and where the mouse was pressed last */
    int click_y, click_x;
};

/* Where keys go. */
enum key_context app_context(const struct app *a);
/* The document on top: the help, or the one that is read; NULL: neither is open. */
struct reader *app_document(struct app *a);
/* Says something at the bottom, for a few seconds. */
void app_say(struct app *a, const char *fmt, ...) DI_PRINTF(2, 3);
/* The same, but an answer from the peer replaces it. */
void app_expect(struct app *a, const char *text);
/* Shows a long line at the bottom until the next key. */
void app_show_line(struct app *a, enum snap_level level, const char *text);
/* Asks a question. "y" runs the lines, and says what is being done. NULL lines: "y" quits. */
void app_ask(struct app *a, const char *lines, const char *doing, const char *fmt, ...)
    DI_PRINTF(4, 5);
void app_draw(struct app *a);

#endif
