/*
 * The full-screen dashboards. tui_run takes over the terminal and draws snapshots until the user
 * quits. Its thread (the UI thread) makes all curses calls, and waits for keys, wake_fd and
 * signals.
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

#include <stddef.h>
#include <stdint.h>

/* TUI_LIBRARY offers the RFC list, search and the reader without running a peer. */
enum tui_kind { TUI_PEER, TUI_RS, TUI_DEMO, TUI_LIBRARY };

#define TUI_TRIED_MAX 64
/* The status of a download started from the reader. */
struct tui_fetch_status {
    uint32_t rfc;
    bool is_done;      /* `why` is empty if the download succeeded */
    bool is_receiving; /* the peer `from` is sending the document */
    struct addr from;
    uint64_t size_bytes, received_bytes;
    char why[1280]; /* why the download failed or is waiting; may span several lines */
    /* The first peers that were tried without success, each with the reason. */
    struct tui_tried_peer {
        struct addr addr;
        char why[56];
    } tried_peers[TUI_TRIED_MAX];
    size_t tried_count;
};

struct tui_cancel_result {
    size_t count;      /* the number of cancelled downloads */
    bool ends_get_all; /* a `get all` was cancelled, possibly before it queued anything */
};

/* The classification of a line that the user has typed after `:`. */
struct tui_command_line {
    /* TUI_LINE_OTHER, unless the line is a single command that the dashboard can run itself. */
    enum { TUI_LINE_OTHER, TUI_LINE_QUIT, TUI_LINE_PEERS, TUI_LINE_INDEX, TUI_LINE_TRANSFERS } kind;
    struct slice arguments; /* the text after the first word; points into the line */
    bool prints_table;      /* one of the line's commands prints a table */
};

/* The progress and the results of a full-text search. */
struct tui_search_status {
    bool is_done;
    struct search_results results;
    char note[LOOKUP_SENTENCE_SIZE]; /* what the search is doing, or what it has covered */
    /* What may be missing from the results, with one warning per line. */
    char warnings[4 * LOOKUP_SENTENCE_SIZE];
};

#define TUI_BELL_US INT64_C(10000000) /* minimum download duration that rings the bell */

/* All callbacks are called on the UI thread. */
struct tui_config {
    enum tui_kind kind;
    int in_fd, out_fd; /* the terminal */
    bool is_attached;  /* shows another process, which keeps running when the user quits */
    bool is_nested;    /* opened from a peer's dashboard, which resumes afterwards */
    /*
     * Becomes readable when there is a new snapshot, or when the dashboard should stop. The
     * dashboard drains it, so it must be non-blocking. If -1, the dashboard polls once per second.
     */
    int wake_fd;
    bool should_ring_bell; /* ring the bell when a long download ends */
    void *ctx;             /* passed to the callbacks */
    /*
     * Returns a new reference to the latest snapshot, or NULL if there is none yet. Must be quick.
     */
    struct snapshot *(*get_snapshot)(void *ctx);
    /* Should the dashboard stop? Called after each wake-up. */
    bool (*should_stop)(void *ctx);
    /* Classifies a typed line. May be NULL for the demo. */
    struct tui_command_line (*classify_line)(const char *line);

    /* ---- for TUI_PEER; TUI_LIBRARY uses only read_document and the lookup_ctx callbacks ------ */
    /*
     * Submits a line of the batch language, from a key or from `:`. Must not block: another thread
     * runs the line, and later snapshots show its effect. `quit` is never passed on.
     */
    void (*submit_command)(void *ctx, const char *line);
    /* Cancels the downloads of the RFCs in all ranges. */
    struct tui_cancel_result (*cancel_downloads)(void *ctx, const struct rfc_range *ranges,
                                                 size_t count);
    /*
     * Called when the user views a peer's documents, so that snapshots list it among the holders.
     */
    void (*select_peer)(void *ctx, uint32_t peer);
    /*
     * Reads a document. The caller frees *bytes. Returns DI_NOT_FOUND if it is not in the library.
     */
    enum di_err (*read_document)(void *ctx, uint32_t rfc, char **bytes, size_t *len);
    /*
     * Downloads a document for reading, ahead of queued ones. Returns immediately; fetch_status
     * reports the progress. A second call does nothing while the download is running.
     */
    void (*start_fetch)(void *ctx, uint32_t rfc);
    void (*fetch_status)(void *ctx, uint32_t rfc, struct tui_fetch_status *out);

    /*
     * Looks up notes as lookup_open does. The dashboard closes `doc`. If NULL, no notes are shown.
     */
    void (*look_up_notes)(void *library, unsigned parts, struct lookup_rfc *doc);
    /* Appends the addresses of the peers that read_document has given up on. May be NULL. */
    void (*name_silent_peers)(void *library, struct buf *names);
    /*
     * Replaces *out and returns true if there are new years and statuses of RFCs. They are looked
     * up again when the number of documents changes. Does not block. poll_briefs, start_search and
     * poll_search may be NULL.
     */
    bool (*poll_briefs)(void *library, size_t documents, struct briefs *out);
    /* Starts a full-text search, replacing the previous one. Does not block. */
    void (*start_search)(void *library, const struct search_query *q, bool asks_peers);
    /*
     * Replaces *out and returns true if the search has made progress. The dashboard frees the hits.
     */
    bool (*poll_search)(void *library, struct tui_search_status *out);
    void *lookup_ctx; /* passed to the four callbacks above */
    /*
     * Unless initial_rfc is 0, the reader opens at this RFC and section ("" for the top). When the
     * user closes the reader, TUI_LIBRARY shows its list; any other dashboard exits.
     */
    uint32_t initial_rfc;
    const char *initial_section;
    /* The library's directory (for TUI_PEER, it may be NULL), or the series of RFCs that is listed. */
    const char *title;

    /* ---- persistent user settings; without these callbacks they are not saved ---------------- */
#define TUI_SETTING_SIZE 160
    void *settings_ctx; /* passed to load_setting and save_setting */
    /* Reads the saved value of a setting; "" if there is none. */
    void (*load_setting)(void *keeper, const char *name, char value[TUI_SETTING_SIZE]);
    /* Saves a setting as one line of sanitised text; "" means the default. Must be quick. */
    void (*save_setting)(void *keeper, const char *name, const char *value);

    /*
     * Shows the dashboard of the peer's RS until the user quits it. If that fails, writes the reason
     * and returns false. May be NULL.
     */
    bool (*show_server)(void *ctx, char why[DI_WHY_SIZE]);
    /* For the demo: Enter closes it and sets *should_continue. If NULL, Enter does nothing. */
    bool *should_continue;

    /* The commands and the arguments that Tab completes after `:`. Both lists end with NULL. */
    const char *const *command_completions;
    const char *const *argument_completions;
    /* The monotonic clock and the wall clock. If NULL, the real clock is used. */
    int64_t (*mono_us)(void *ctx);
    int64_t (*wall_s)(void *ctx);
};

/*
 * Runs until the user quits or should_stop() returns true. Returns DI_CANCELLED if the user pressed
 * ^C, DI_CLOSED if the terminal is gone, or DI_INVALID if it is unusable; `why` then has the
 * reason, and nothing was written to the terminal. The caller must have blocked SIGWINCH, SIGCONT
 * and SIGTSTP in every thread.
 */
enum di_err tui_run(const struct tui_config *cfg, char why[DI_WHY_SIZE]);

#endif
