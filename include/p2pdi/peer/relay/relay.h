/*
 * Receives a response body that many peers want from one holder: its index, its dictionary, or a
 * file such as rfc-index.txt (PROTOCOL.md, "Relayed bodies"). The peers form a chain, and each
 * passes the bytes on as they arrive. So the holder sends them once. Any thread.
 */
#ifndef P2PDI_RELAY_RELAY_H
#define P2PDI_RELAY_RELAY_H

#include "p2pdi/common/client/client_env.h"

struct compressed_cache;

/* What relay_get needs from the peer, which fills this struct in. */
struct relay {
    struct client_env *sink;
    struct compressed_cache *cache; /* keeps the received bytes for our server to pass on */
    /* May we connect to peer? This keeps a holder from sending us to an arbitrary address. */
    bool (*may_ask)(void *arg, const struct addr *peer);
    /* Reports that more bytes are in the cache. The next peer's request may be waiting for them. */
    void (*arrived)(void *arg);
    void *arg;
};

/*
 * Downloads the body from the previous peer in the chain into out, which must be empty. Whatever
 * that peer fails to send, or sends wrongly, comes from the holder. So an error is never the
 * previous peer's fault. This is the callback sink.get_relayed, and relay points to a struct relay.
 */
enum di_err relay_get(void *relay, const struct relayed_body *body, struct buf *out) DI_MUST_CHECK;

#endif
