/*
 * The other peers that a question may ask (PROTOCOL.md, "Searching"). For a search, each is first
 * asked which RFCs it can search; that request does not reveal the words. Only peers with RFCs that
 * are still missing get the words.
 */
#ifndef P2PDI_LOOKUP_REMOTE_PEERS_IMPL_H
#define P2PDI_LOOKUP_REMOTE_PEERS_IMPL_H

#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/client/fanout.h"
#include "p2pdi/common/client/oneshot.h"
#include "p2pdi/common/client/peer_limits.h"
#include "search.h"

#include "p2pdi/lookup/lookup.h"

struct remote_peer {
    struct addr addr;
    enum other_state {
        OTHER_WAITED_FOR,
        OTHER_NEEDLESS, /* the peer has nothing to add */
        OTHER_ASKED,
        OTHER_ANSWERED,
        OTHER_SILENT,
        OTHER_BUSY,
        OTHER_NO_TUNNEL,
        OTHER_UNABLE
    } state;
    bool needs_tunnel;           /* the peer is silent, and --tunnel there would help */
    bool was_busy, was_indexing; /* in an earlier round */
    bool has_ignored_ls;         /* the peer did not answer when `ls` asked for its documents */
    bool
        is_spare; /* `ls` has found quicker peers with the same library, which answer in its place */
    size_t group; /* after `ls`: the position of the first peer with the same library */
    struct holdings holdings;
    /*
     * Only for a peer of version 1.0.0, whose notes omit it: has the peer sent /info, and does it
     * have errata.json?
     */
    bool has_told_info, has_errata;
    struct buf question; /* the HTTP path to request, with its query string */
    struct buf answer;
};

struct remote_peers {
    struct remote_peer at[PEER_SAMPLE_MAX];
    /* The peer has accepted a connection, so it needs no tunnel. */
    _Atomic(bool) has_accepted[PEER_SAMPLE_MAX];
    const struct wire_peer_row *peers;
    size_t count;
    const struct lookup_config *cfg;
    const struct search_place *place; /* its is_cancelled ends a round */
    struct lock lock;                 /* guards the states during a round */
};

/* One question to many peers, in the threads "ask N". */
struct lookup_round {
    struct fanout asking; /* the caller sets count, ask and perhaps stake */
    struct oneshot *asker;
    struct remote_peers *others; /* records which peers accept a connection; may be NULL */
};
/*
 * Runs a round of parallel requests. The callback ask gets r, so the caller makes r the first
 * member of its own struct.
 */
enum di_err remote_peers_run_round(const struct lookup_config *cfg,
                                   const struct search_place *place,
                                   const struct wire_peer_row *peers, size_t count,
                                   struct lookup_round *r) DI_MUST_CHECK;

/* Takes the first PEER_SAMPLE_MAX peers, and keeps the pointers. Returns NULL if there is no memory. */
struct remote_peers *remote_peers_new(const struct lookup_config *cfg,
                                      const struct search_place *place,
                                      const struct wire_peer_row *peers, size_t count);
void remote_peers_free(struct remote_peers *o);
/* Gives a peer the state that follows from the result of a request to it. */
void remote_peers_note_result(const struct remote_peers *o, struct remote_peer *p, enum di_err err);

/*
 * Requests the path from the peers that have RFCs outside `held`. Afterwards each peer in the state
 * OTHER_ANSWERED has holdings and an answer. has_answer: this library can answer without the peers.
 */
void remote_peers_ask(struct remote_peers *o, const struct number_set *held, bool has_answer,
                      struct slice path);
/*
 * Sends each peer the `question` that the caller has written for it. Skips peers whose question is
 * empty.
 */
void remote_peers_ask_again(struct remote_peers *o);
/*
 * Requests the path from all peers, whatever they hold. The timeout starts at once if has_answer,
 * else at the first reply. A spare peer is asked only if no other peer of its group answers.
 */
void remote_peers_ask_all(struct remote_peers *o, bool has_answer, struct slice path,
                          enum urgency stake);
/* Have the peers that answered the last question indexed all these RFCs, and finished indexing? */
bool remote_peers_cover(const struct remote_peers *o, const struct number_set *rfcs);

#endif
