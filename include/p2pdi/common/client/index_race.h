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

/* State shared by threads that request indexes concurrently. The fields are private. */
struct index_race {
    struct lock lock; /* guards the next four fields; never held during a callback */
    struct cond changed;
    struct index_transfer *transfers;
    uint64_t ended_transfer_count;
    bool has_seen_digest; /* some peer has sent a digest */
    /*
     * The base is our own index, against which peers send patches. Overlapping calls share it, and
     * it is immutable until the last call ends.
     */
    struct lock base_lock; /* guards the fields below; held during write_base */
    struct wire_patch_base base;
    bool has_base;
    unsigned active_call_count;
};

void index_race_init(struct index_race *race);
void index_race_fini(struct index_race *race);

/* One index request to one peer. The first five members are the arguments of client_call. */
struct index_call {
    struct client_env *env;
    const struct addr *to;
    const struct wire_request *request; /* GET RFC-Index; must not ask to close the connection */
    const struct call_limits *limits;
    struct client **idle_conn;
    /*
     * Does the caller already have an index with this digest, computed from its rows? If NULL, the
     * request is sent unchanged.
     */
    bool (*has_digest)(void *arg, const struct sha256 *digest);
    /*
     * Handles the response, and may take its connection with reply_take_client (which may return NULL).
     * A 304 with has_index_digest means that the peer has an index for which has_digest returned
     * true.
     */
    enum di_err (*on_reply)(void *arg, struct reply *reply);
    /* Appends the caller's own index, if it has one. NULL: the peer must not be sent Have. */
    void (*write_base)(void *arg, struct buf *table);
    void *arg;
    bool *has_responded; /* set once a head arrives, even if the call fails; may be NULL */
};

/*
 * Sends the request, and returns the result of on_reply or an error from client_call. While another
 * peer is sending an identical index, the call waits, and its deadlines are extended by that time.
 */
enum di_err index_race_fetch(struct index_race *race, const struct index_call *call);

#endif
