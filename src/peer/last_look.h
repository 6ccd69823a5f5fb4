/*
 * Before a get ends, it once more asks the servers and peers that have not answered it. This is its
 * *last look*. The get's exit status depends on who is still silent. The get's thread.
 */
#ifndef P2PDI_PEER_LAST_LOOK_H
#define P2PDI_PEER_LAST_LOOK_H

#include "missed.h"

/*
 * What a get knows about the machines that have not answered it. The caller sets `peer` and `what`,
 * and zeroes the rest.
 */
struct last_look {
    struct peer *peer;
    const struct peer_get *what;

    bool may_ask;     /* the get has searched among all peers, and is not cancelled */
    bool has_missed;  /* a peer or server has been silent, so offers may have come late */
    bool must_ask;    /* a silent peer or server may have something that the get wants */
    int64_t asked_us; /* when the get last gave up waiting for silent machines */

    struct missed_peers peers;
    struct missed_peers told; /* the silent peers' last Holds values, for missed_ask_holds */
    struct get_gaps gaps;
};

/* Notes who has not answered the search for holders, which has just ended. DI_NOMEM. */
enum di_err last_look_begin(struct last_look *look) DI_MUST_CHECK;
/*
 * Asks the servers and peers again that have not answered, and fills in `peers` and `gaps`.
 * Afterwards the catalog has the offers of each peer that is not noted as silent. DI_NOMEM.
 */
enum di_err last_look_take(struct last_look *look) DI_MUST_CHECK;
void last_look_fini(struct last_look *look);

/*
 * Copies into `out` the facts that decide the exit status and final messages of a get. The caller
 * fills in out->owed, from planned_settle. Returns DI_OK or DI_NOMEM.
 */
enum di_err get_snapshot_take(const struct last_look *look, const struct get_wait *get,
                              struct get_snapshot *out) DI_MUST_CHECK;

#endif
