/*
 * Asks many peers for their own indexes, and receives each distinct index about once (PROTOCOL.md,
 * "Equal indexes"), as a patch if possible ("Similar indexes"). Any thread.
 */
#ifndef P2PDI_CLIENT_INDEX_RACE_H
#define P2PDI_CLIENT_INDEX_RACE_H

#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/client/client.h"
#include "p2pdi/common/wire/patch.h"

#define INDEX_BASE_MAX ((size_t)8 << 20) /* bytes; several times an index of all RFCs */

/* What the threads of one asker know of each other's requests. The fields are private. */
struct index_race {
    struct lock lock; /* guards the next four; never held during a callback */
    struct cond changed;
    struct index_transfer *transfers;
    uint64_t ended;      /* counts the transfers that have ended */
    bool has_met_digest; /* some peer has told a digest */
    /* Calls that overlap share one base. It is constant once it is made, until the last call ends. */
    struct lock base_lock; /* guards all below; held during write_base */
    struct wire_base base;
    bool has_base;
    unsigned calls;
};

void index_race_init(struct index_race *race);
void index_race_fini(struct index_race *race);

/* One question to one peer. The first five members are the arguments of client_call. */
struct index_call {
    struct client_env *sink;
    const struct addr *to;
    const struct wire_request *request; /* GET RFC-Index; must not ask to close the connection */
    const struct call_limits *limits;
    struct client **link;
    /*
     * Does the caller have rows from which it has computed this digest? With NULL, the request is
     * sent as it is.
     */
    bool (*has)(void *arg, const struct sha256 *digest);
    /*
     * Takes the answer, and may take its connection by reply_release, which may be NULL. A 304 with
     * has_index_digest means that the peer has an index for which `has` has returned true.
     */
    enum di_err (*take)(void *arg, struct reply *reply);
    /* Appends the caller's own index, if it has one. NULL: the peer must not be sent Have. */
    void (*write_base)(void *arg, struct buf *table);
    void *arg;
    bool *has_answered; /* is set once a head has come, even if the call fails; may be NULL */
};

/*
 * Sends the request, and returns what `take` returns, or an error of client_call. While another peer
 * sends an equal index, the call waits, and its limits are put off by that time.
 */
enum di_err index_race_call(struct index_race *race, const struct index_call *call) DI_MUST_CHECK;

#endif
