/*
 * The full-screen dashboards. tui_run takes the terminal and draws snapshots until the user quits.
 * All calls of curses are made in its thread, which waits for keys, wake_fd and signals.
 */
#ifndef P2PDI_TUI_TUI_H
#define P2PDI_TUI_TUI_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/text.h"
#include "p2pdi/common/stats/snapshot.h"
#include "p2pdi/lookup/lookup.h"
#include "p2pdi/rfc/cite/rfc_set.h"
#include "p2pdi/rfc/notes/annotations.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* TUI_LIBRARY has the list of RFCs, the search and the reader, but no peer. */
enum tui_kind { TUI_PEER, TUI_RS, TUI_DEMO, TUI_LIBRARY };

/* The download of a document that the user wants to read. */
#define TUI_ASKED_MAX 64
struct tui_fetch {
    uint32_t rfc;
    bool over;  /* the download has ended; `why` is empty if it has succeeded */
    bool comes; /* the peer `from` is sending the document */
    struct addr from;
    uint64_t size_bytes, have_bytes;
    char why[1280]; /* why the download has failed or waits; may have several lines */
    /* The first peers that were asked without success, each with the reason. */
    struct tui_asked {
        struct addr addr;
        char why[56];
    } asked[TUI_ASKED_MAX];
    size_t asked_count;
};

struct tui_cancelled {
    size_t count;      /* the number of cancelled downloads */
    bool ends_get_all; /* a `get all` is cancelled, which may not have queued any download yet */
};

/* The classification of a line that the user has typed after `:`. */
struct tui_line {
    /* Other than TUI_LINE_OTHER if the line is a single command that the screen may run itself. */
    enum { TUI_LINE_OTHER, TUI_LINE_QUIT, TUI_LINE_PEERS, TUI_LINE_INDEX, TUI_LINE_TRANSFERS } kind;
    struct slice arguments; /* the text after the first word; points into the line */
    bool prints;            /* one of the line's commands prints a table */
};

/* The progress and the results of a full-text search. */
struct tui_found {
    bool is_over;
    struct search_results results;
    char note[LOOKUP_SENTENCE_SIZE]; /* what the search is doing, or what its results may lack */
};

#define TUI_BELL_US INT64_C(10000000) /* the bell rings after downloads that took this long */

/* All callbacks are called in the thread of tui_run. */
struct tui_config {
    enum tui_kind kind;
    int in_fd, out_fd; /* the terminal */
    bool elsewhere;    /* the screen shows another process, which goes on when the user quits */
    bool is_nested;    /* a peer's dashboard has opened this screen, and returns when it ends */
    /*
     * Becomes readable when there is a new snapshot, or when the screen is to stop. The screen
     * drains it, so it must not block. -1: there is none, and the screen looks once a second.
     */
    int wake_fd;
    bool bell; /* rings when a long download ends */
    void *ctx; /* for all callbacks */
    /* Returns the newest snapshot, with a reference for the screen; NULL: none yet. Is quick. */
    struct snapshot *(*snapshot)(void *ctx);
    /* Should the screen stop? Called after each wake-up. */
    bool (*stopping)(void *ctx);
    /* Classifies a typed line. May be NULL for the demo. */
    struct tui_line (*read_line)(const char *line);

    /* ---- for TUI_PEER; TUI_LIBRARY uses only `open` and the callbacks that take `library` ---- */
    /*
     * Takes a line of the batch language, from a key or from `:`. Must not wait: another thread
     * runs the line, and later snapshots show its effect. `quit` is never passed on.
     */
    void (*command)(void *ctx, const char *line);
    /* Cancels the downloads of the RFCs in all ranges. */
    struct tui_cancelled (*cancel)(void *ctx, const struct rfc_range *ranges, size_t count);
    /* The user looks at the documents of that peer, so snapshots must name it among the holders. */
    void (*choose)(void *ctx, uint32_t peer);
    /* Reads a document. The caller frees *bytes. DI_NOT_FOUND: the library lacks it. */
    enum di_err (*open)(void *ctx, uint32_t rfc, char **bytes, size_t *len);
    /*
     * Downloads a document for reading, before others that wait. Returns at once; fetched tells how
     * it goes. A second call does nothing while the first one's download goes on.
     */
    void (*fetch)(void *ctx, uint32_t rfc);
    void (*fetched)(void *ctx, uint32_t rfc, struct tui_fetch *out);

    /* Looks up notes as lookup_open does. The screen closes doc. NULL: there are no notes. */
    void (*look_up)(void *library, unsigned parts, struct lookup_rfc *doc);
    /*
     * Replaces *out and returns true if there are new years and statuses of RFCs. They are looked
     * up again when the number of documents changes. Does not wait. briefs, find and found may be
     * NULL.
     */
    bool (*briefs)(void *library, size_t documents, struct briefs *out);
    /* Begins a search of the texts, in place of the one before. Does not wait. */
    void (*find)(void *library, const struct search_query *q, bool asks_peers);
    /* Replaces *out and returns true if the search has made progress. The screen frees the hits. */
    bool (*found)(void *library, struct tui_found *out);
    void *library; /* the argument of look_up, briefs, find and found */
    /*
     * The reader opens at this RFC and section ("": the top), unless read_rfc is 0. When the user
     * closes the reader, a library shows its list, and any other screen ends.
     */
    uint32_t read_rfc;
    const char *read_section;
    const char *title; /* for TUI_LIBRARY: the directory, or the series of RFCs that is listed */

    /* ---- saving the user's settings for the next start; without these callbacks they are lost ---- */
#define TUI_KEPT_SIZE 160
    void *keeper; /* the argument of kept and keep */
    /* Reads the saved value of a setting; "" if there is none. */
    void (*kept)(void *keeper, const char *name, char value[TUI_KEPT_SIZE]);
    /* Saves a setting as one line of sanitized text; "" means the default. Must be quick. */
    void (*keep)(void *keeper, const char *name, const char *value);

    /*
     * Shows the dashboard of the peer's RS until the user quits it. If that fails, writes the reason
     * and returns false. May be NULL.
     */
    bool (*show_server)(void *ctx, char why[DI_WHY_SIZE]);
    /* For the demo: Enter ends the screen, and sets *goes_on. NULL: Enter does nothing. */
    bool *goes_on;

    /* The commands and the arguments that Tab completes after `:`. Both lists end with NULL. */
    const char *const *commands;
    const char *const *arguments;
    /* The monotonic clock and the wall clock; NULL: the real one. */
    int64_t (*mono_us)(void *ctx);
    int64_t (*wall_s)(void *ctx);
};

/*
 * Runs until the user quits or stopping() says so. DI_CANCELLED: the user quit by ^C. DI_CLOSED:
 * the terminal is gone. DI_INVALID: this terminal cannot be used; why says the reason, and nothing
 * was written to it. The caller has blocked SIGWINCH, SIGCONT and SIGTSTP in every thread.
 */
enum di_err tui_run(const struct tui_config *cfg, char why[DI_WHY_SIZE]) DI_MUST_CHECK;

#endif
