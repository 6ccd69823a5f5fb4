/* The last steps of a download: it compares the copies here, and gets the companions. */
#ifndef P2PDI_PEER_FINISH_H
#define P2PDI_PEER_FINISH_H

#include "parts.h"

#define ASKED_ABOUT_HELD 48 /* neighbours, besides the partners */

struct finish {
    const struct peer_get *what; /* the copies that it means are compared, unless it has `from` */
    struct get_wait *get;        /* takes the results */
    struct numbers held;         /* the neighbours are asked for their editions of these */
    bool wants_companions;
    bool needs_indexes; /* no search for holders has got them */
    bool is_early;      /* the downloads began before all servers had answered */
    bool follows_vote;  /* a late vote may replace these copies, since the user had none of them */
    bool has_asked;     /* the neighbours need not be asked about the copies here again */
    int64_t start_us;
    int64_t joining_us; /* how long the server took to answer; 0: not known */
};

/*
 * Waits until each document is here or given up. While some have to wait for a holder, it runs the last
 * steps for the others. DI_CANCELLED.
 */
enum di_err finish_await(struct peer *p, struct finish *f) DI_MUST_CHECK;
/* Runs the last steps, unless the user has cancelled everything. It reports its errors. */
enum di_err finish_run(struct peer *p, struct finish *f);
/* Lists the texts of which a silent peer may have a better copy. fresh: those that have just come. */
void finish_list_doubtful(struct peer *p, const struct peer_get *what, const struct numbers *fresh,
                          struct numbers *out);

#endif
