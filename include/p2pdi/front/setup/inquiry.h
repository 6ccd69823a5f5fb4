/*
 * Runs a command's look-ups: sets up a struct consult, and prints its progress, warnings and
 * errors. It uses the libraries that where.h has chosen, and creates none. Main thread.
 */
#ifndef P2PDI_SETUP_INQUIRY_H
#define P2PDI_SETUP_INQUIRY_H

#include "p2pdi/front/console/table.h"
#include "p2pdi/front/setup/nearby.h"

#include "p2pdi/common/state/state.h"
#include "p2pdi/lookup/consult/consult.h"

/* Callbacks by which a full-screen view announces a long wait, and lets the user cancel it. */
struct inquiry_screen {
    void (*tell_wait)(const char *sentence);
    bool (*ends_wait)(void);
};

struct inquiry {
    struct where *where;
    struct events *events;
    struct consult *consult;
    const struct inquiry_screen *screen; /* set while a full-screen view forbids printing */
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

    /* The fields below are private to inquiry.c. */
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
enum cli_exit inquiry_run(struct where *w, struct events *e,
                          enum di_err (*ask)(struct inquiry *q, void *arg), void *arg)
    DI_MUST_CHECK;
/* Resets the inquiry if the user has cancelled a wait. A screen calls it after each look-up. */
void inquiry_end_wait(struct inquiry *q);
/*
 * Asks the server for the peers, once. A look-up does so when needed. That may print messages, so
 * call this before a screen opens.
 */
void inquiry_find_peers(struct inquiry *q, enum consult_need need);
/*
 * Adds the RFCs of a series such as "BCP 14" to out. If the series is unknown, reports that and
 * sets *code.
 */
enum di_err inquiry_series(struct inquiry *q, enum rfc_series series, uint32_t number,
                           struct number_set *out, enum cli_exit *code) DI_MUST_CHECK;
/* Keeps the warnings about an incomplete answer, for inquiry_tell_gaps. */
void inquiry_note(struct inquiry *q, const struct consult_gaps *gaps);
/* Keeps the document's warnings as inquiry_note does, and closes the document. */
void inquiry_close(struct inquiry *q, struct consult_rfc *doc);
/* Prints the warnings that inquiry_note has kept, each once. */
void inquiry_tell_gaps(struct inquiry *q);
/*
 * Says on standard error which RFCs of a piped list were updated by later ones: its lines do not
 * show that. Takes the set.
 */
void inquiry_tell_updated(struct events *e, struct number_set *rfcs);

/* These report why there is no answer, and return the exit code. */

/*
 * Reports that neither a library nor a peer has an answer. `what` is the message, and gaps come
 * from the failed look-up.
 */
enum cli_exit inquiry_nobody(struct inquiry *q, const struct consult_gaps *gaps, const char *what)
    DI_MUST_CHECK;
/* As inquiry_nobody, for a look-up of one RFC. The hint says how to get that RFC. */
enum cli_exit inquiry_nobody_has(struct inquiry *q, const struct consult_rfc *doc, const char *what)
    DI_MUST_CHECK;
/* Reports that the RFC has no text anywhere, for example because it was never issued. */
enum cli_exit inquiry_absent(struct inquiry *q, uint32_t rfc, enum rfc_absence absence)
    DI_MUST_CHECK;
/* Reports why the document's text could not be read (doc->text_err). */
enum cli_exit inquiry_no_text(struct inquiry *q, struct consult_rfc *doc) DI_MUST_CHECK;
/*
 * Reports those of the first few numbers whose RFCs have no text anywhere. Returns true if it has
 * reported all numbers.
 */
bool inquiry_tell_absent(struct inquiry *q, struct slice numbers);

#endif
