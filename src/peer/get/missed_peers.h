/*
 * A missed peer is one that has not responded to the job. It is "unneeded" if, according to the
 * server, it holds none of the missing files. Runs on the job's thread.
 */
#ifndef P2PDI_GET_MISSED_PEERS_H
#define P2PDI_GET_MISSED_PEERS_H

#include "holds.h"

#include "p2pdi/peer/discover/neighbours.h"

/* A missed peer's progress through the job's roll call (roll_call.c). */
enum missed_stage { MISSED_UNASKED, MISSED_SILENT, MISSED_ANSWERED };

struct missed_peer {
    struct missed_neighbour state;
    /* The peer's library summary (holds.h); empty if no server has a valid one. */
    char holds[WIRE_HOLDS_MAX + 1];
    struct holds_surplus surplus; /* files that only this peer has; valid if `holds` is set */
    enum missed_stage stage;
};

struct missed_peers {
    struct missed_peer *list;
    size_t count, cap;
};

/*
 * Replaces the contents of `m` (initially zeroed) with the peers that have not responded since
 * job_start_us, when the job started. Fills in `holds` only for firewalled peers. May return DI_NOMEM.
 */
enum di_err missed_peers_collect(struct get_context *g, const struct get_request *request,
                                 int64_t job_start_us, struct missed_peers *m);
void missed_peers_fini(struct missed_peers *m);
/* Returns NULL if the peer is not in `m`, or has registered again since it was added. */
struct missed_peer *missed_peers_find(const struct missed_peers *m,
                                      const struct missed_neighbour *peer);
/*
 * Asks the servers for the Holds value of each silent peer that is not firewalled, and updates the
 * peer's surplus. `holds_cache` (initially zeroed) keeps each peer's last value during the job, in
 * case no server has one, for example after a restart.
 */
void missed_query_holds(struct get_context *g, const struct get_request *request,
                        struct missed_peers *m, struct missed_peers *holds_cache);
/* Could the peer have a missing file, judging by its library summary (Holds)? */
bool missed_may_have_more(const struct missed_peer *peer);
/*
 * Summarises the peers for the exit status and the final messages. With needs_evidence, a peer
 * counts as silent even if no request to it has failed, unless it is new or has answered.
 */
struct silent_peers missed_summarise(struct get_context *g, const struct get_request *request,
                                     struct missed_peers *m, bool needs_evidence);

/* Is there a silent firewalled peer that may have a missing file? */
bool missed_needs_firewalled_peer(struct get_context *g, const struct get_request *request,
                                  int64_t job_start_us);
/*
 * Is there a silent peer that accepts tunnels? A search's first timeout is too short for a tunnel.
 */
bool missed_any_accepts_tunnels(struct get_context *g, const struct get_request *request,
                                int64_t job_start_us);
/*
 * Can the search stop waiting? True if every failing peer is unneeded and has had time to connect.
 * The job started at job_start_us, and the search at start_us. For `holds_cache`, see missed_query_holds.
 */
bool missed_are_all_unneeded(struct get_context *g, const struct get_request *request,
                             int64_t job_start_us, int64_t start_us,
                             struct missed_peers *holds_cache);

#endif
