/*
 * Sets up a struct consult for a command, and prints what it reports. The command uses the libraries
 * that were decided (where.h), and makes none. Main thread.
 */
#ifndef P2PDI_SETUP_INQUIRY_H
#define P2PDI_SETUP_INQUIRY_H

#include "p2pdi/front/console/table.h"
#include "p2pdi/front/setup/nearby.h"

#include "p2pdi/common/state/state.h"
#include "p2pdi/lookup/consult/consult.h"

/* How a screen names a long wait, and learns that the user ends it. */
struct inquiry_screen {
    void (*tell_wait)(const char *sentence);
    bool (*ends_wait)(void);
};

struct inquiry {
    struct where *where;
    struct events *events;
    struct consult *consult;
    const struct inquiry_screen *screen; /* the command sets it: nothing may be printed */
    /* The command sets these if a program asks, which may give up. Long waits are not named then. */
    bool (*is_cancelled)(void *arg);
    void (*progress)(void *arg, size_t done, size_t total); /* of the indexing; may be NULL */
    void *cancelled_arg;                                    /* for both */
    bool has_looked; /* for peers; a command that knows them sets both this and the next */
    struct peer_table peers;
    bool has_server;       /* it has told the peers, perhaps earlier */
    struct problem server; /* why it has not; what is empty if none was asked */

    /* Private. */
    bool has_failed_server; /* there is one, which refuses or is silent */
    bool has_texts;         /* a library has some */
    struct buf gaps;        /* the sentences that are still to be said, each with a NUL */
    char old_index[RFC_INDEX_DATE_SIZE]; /* its date is still to be said; or "" */
    bool lacks_standing;                 /* that is still to be said */
    bool is_waiting, is_given_up;        /* on the screen */
    int64_t draw_us;
    int64_t start_us; /* of the indexing; 0: it has not been announced */
};

/* Calls ask, and reports the error that it returns. */
enum cli_exit inquiry_run(struct where *w, struct events *e,
                          enum di_err (*ask)(struct inquiry *q, void *arg), void *arg)
    DI_MUST_CHECK;
/* Call it after each question of a screen, so that the next one works though the user ended it. */
void inquiry_end_wait(struct inquiry *q);
/* Asks the server for the peers, once. A question does that by itself, but it may print. */
void inquiry_find_peers(struct inquiry *q, enum consult_need need);
/* Adds the parts of "BCP 14". If nobody knows them, it reports that and sets *code. */
enum di_err inquiry_series(struct inquiry *q, enum rfc_series series, uint32_t number,
                           struct number_set *out, enum cli_exit *code) DI_MUST_CHECK;
/* Keeps what an answer lacks, to say it later. */
void inquiry_note(struct inquiry *q, const struct consult_gaps *gaps);
/* Does that for an RFC, and closes it. */
void inquiry_close(struct inquiry *q, struct consult_rfc *doc);
/* Says what the answers lack, each sentence once. */
void inquiry_tell_gaps(struct inquiry *q);
/* Names the updated RFCs of a list in a pipe, whose lines have no mark for that. Takes the set. */
void inquiry_tell_updated(struct events *e, struct number_set *rfcs);

/* These report why there is no answer, and return the exit code. */

/* Nobody knows of something. gaps: of that answer. */
enum cli_exit inquiry_nobody(struct inquiry *q, const struct consult_gaps *gaps, const char *what)
    DI_MUST_CHECK;
/* That number has no text anywhere. */
enum cli_exit inquiry_absent(struct inquiry *q, uint32_t rfc, enum rfc_absence absence)
    DI_MUST_CHECK;
/* doc has a text_err. */
enum cli_exit inquiry_no_text(struct inquiry *q, struct consult_rfc *doc) DI_MUST_CHECK;
/* Reports each of a few numbers that has no text anywhere. Returns whether all are such. */
bool inquiry_tell_absent(struct inquiry *q, struct slice numbers);

#endif
