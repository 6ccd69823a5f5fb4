/*
 * Runs a command's look-ups: sets up a struct lookup, and prints its progress, warnings and
 * errors. It uses the libraries that cmd_context.h has chosen, and creates none. Main thread.
 */
#ifndef P2PDI_SETUP_LOOKUP_SESSION_H
#define P2PDI_SETUP_LOOKUP_SESSION_H

#include "p2pdi/front/console/table.h"
#include "p2pdi/front/setup/nearby.h"

#include "p2pdi/common/state/state.h"
#include "p2pdi/lookup/lookup.h"

/* Callbacks by which a full-screen view announces a long wait, and lets the user cancel it. */
struct lookup_session_screen {
    void (*tell_wait)(const char *sentence);
    bool (*ends_wait)(void);
};

struct lookup_session {
    struct cmd_context *where;
    struct events *events;
    struct lookup *consult;
    const struct lookup_session_screen *screen; /* set while a full-screen view forbids printing */
    /*
     * A command sets these callbacks if its client is a program, which may cancel a request. Long
     * waits are then not announced.
     */
    bool (*is_cancelled)(void *arg);
    void (*progress)(void *arg, size_t done, size_t total); /* progress of indexing; may be NULL */
    void *cancelled_arg; /* the argument of is_cancelled and progress */
    bool has_looked;     /* `peers` is filled, so the server is not asked; a command may set both */
    struct peer_table peers;
    bool has_server;       /* `peers` came from a server, in this run or an earlier one */
    struct problem server; /* why no server listed peers; server.what is "" if none was asked */

    /* The fields below are private to lookup_session.c. */
    bool has_failed_server; /* the server refuses or does not answer */
    bool is_alone;          /* no server is named, and none runs here */
    bool has_texts;         /* a local library has texts of RFCs */
    struct buf gaps;        /* warnings that are still to be printed, each with a NUL */
    char old_index[RFC_INDEX_DATE_SIZE]; /* date of an outdated rfc-index.txt to warn of; or "" */
    bool lacks_standing;                 /* a warning is due that an RFC's status is unknown */
    bool is_waiting, is_given_up;        /* the screen shows a wait; the user has cancelled it */
    int64_t draw_us;
    int64_t start_us; /* when the indexing began; 0: it has not been announced */
};

/* Sets up an inquiry, calls `ask` with it, and reports the error that `ask` returns. */
enum cli_exit lookup_session_run(struct cmd_context *w, struct events *e,
                                 enum di_err (*ask)(struct lookup_session *q, void *arg), void *arg)
    DI_MUST_CHECK;
/* Resets the inquiry if the user has cancelled a wait. A screen calls it after each look-up. */
void lookup_session_end_wait(struct lookup_session *q);
/*
 * Asks the server for the peers, once. A look-up does so when needed. That may print messages, so
 * call this before a screen opens.
 */
void lookup_session_find_peers(struct lookup_session *q, enum lookup_need need);
/*
 * Adds the RFCs of a series such as "BCP 14" to out. If the series is unknown, reports that and
 * sets *code.
 */
enum di_err lookup_session_series(struct lookup_session *q, enum rfc_series series, uint32_t number,
                                  struct number_set *out, enum cli_exit *code) DI_MUST_CHECK;
/* Keeps the warnings about an incomplete answer, for lookup_session_report_gaps. */
void lookup_session_note(struct lookup_session *q, const struct lookup_gaps *gaps);
/* Keeps the document's warnings as lookup_session_note does, and closes the document. */
void lookup_session_close(struct lookup_session *q, struct lookup_rfc *doc);
/* Prints the warnings that lookup_session_note has kept, each once. */
void lookup_session_report_gaps(struct lookup_session *q);
/*
 * Says on standard error which RFCs of a piped list were updated by later ones: its lines do not
 * show that. Takes the set.
 */
void lookup_session_report_updated(struct events *e, struct number_set *rfcs);

/* These report why there is no answer, and return the exit code. */

/*
 * Reports that neither a library nor a peer has an answer. `what` is the message, and gaps come
 * from the failed look-up.
 */
enum cli_exit lookup_session_nobody(struct lookup_session *q, const struct lookup_gaps *gaps,
                                    const char *what) DI_MUST_CHECK;
/* As lookup_session_nobody, for a look-up of one RFC. The hint says how to get that RFC. */
enum cli_exit lookup_session_nobody_has(struct lookup_session *q, const struct lookup_rfc *doc,
                                        const char *what) DI_MUST_CHECK;
/* Reports that the RFC has no text anywhere, for example because it was never issued. */
enum cli_exit lookup_session_absent(struct lookup_session *q, uint32_t rfc,
                                    enum rfc_absence absence) DI_MUST_CHECK;
/* Reports why the document's text could not be read (doc->text_err). */
enum cli_exit lookup_session_no_text(struct lookup_session *q, struct lookup_rfc *doc)
    DI_MUST_CHECK;
/*
 * Reports those of the first few numbers whose RFCs have no text anywhere. Returns true if it has
 * reported all numbers.
 */
bool lookup_session_report_absent(struct lookup_session *q, struct slice numbers);

#endif
