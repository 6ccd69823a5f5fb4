/*
 * Runs the last steps of a download: compares the copies here with other peers' editions, and gets
 * the companions, such as rfc-index.txt. The caller's thread.
 */
#ifndef P2PDI_PEER_FINISH_H
#define P2PDI_PEER_FINISH_H

#include "parts.h"

struct finish {
    /* The request. Its RFCs are compared with other peers' editions, unless it names one holder. */
    const struct peer_get *what;
    struct get_wait *get; /* finish_run writes into get->result */
    struct numbers held;  /* the RFCs here whose editions the neighbours are asked for */
    bool wants_companions;
    bool needs_indexes; /* no search for holders has fetched the neighbours' indexes yet */
    bool is_early;      /* the downloads began before all servers had answered */
    /* The user had none of the RFCs before, so the majority's edition may replace any copy. */
    bool follows_vote;
    bool has_asked; /* the neighbours need not be asked about the copies here again */
    int64_t start_us;
    int64_t joining_us; /* how long the server took to answer; 0: not known */
};

/*
 * Waits until each document is here or given up. While some documents wait for a holder, it calls
 * finish_run for the others. DI_CANCELLED.
 */
enum di_err finish_await(struct peer *p, struct finish *f) DI_MUST_CHECK;
/*
 * Compares the copies and gets the companions, unless the user has cancelled everything. It reports
 * its errors.
 */
enum di_err finish_run(struct peer *p, struct finish *f);
/*
 * Lists the texts here that look truncated, and of which a silent peer may have a better copy. It
 * leaves out a text of which another holder has the same bytes, unless the text is among `fresh`,
 * the ones just downloaded.
 */
void finish_list_doubtful(struct peer *p, const struct peer_get *what, const struct numbers *fresh,
                          struct numbers *out);

#endif
