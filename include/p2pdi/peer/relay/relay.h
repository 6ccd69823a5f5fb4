/*
 * Receives a response body that many peers want from one holder: its index, its dictionary, or a
 * file such as rfc-index.txt (PROTOCOL.md, "Relayed bodies"). The peers form a chain, and each
 * forwards the bytes as they arrive, so the holder sends them only once. Any thread.
 */
#ifndef P2PDI_RELAY_RELAY_H
#define P2PDI_RELAY_RELAY_H

#include "p2pdi/common/client/client_env.h"

struct compressed_cache;

/* The dependencies of relay_download_body, supplied by the peer. */
struct relay_context {
    struct client_env *env;
    struct compressed_cache *cache; /* stores the received bytes for our server to forward */
    /* May we connect to peer? This keeps a holder from sending us to an arbitrary address. */
    bool (*may_connect)(void *arg, const struct addr *peer);
    /* Reports that more bytes are in the cache. The next peer's request may be waiting for them. */
    void (*on_bytes)(void *arg);
    void *arg;
};

/*
 * Downloads the body from the previous peer in the chain into `out`, which must be empty. Anything
 * that peer fails to send, or sends incorrectly, is fetched from the holder, so an error is never
 * the previous peer's fault. This is the client_env.get_relayed callback; `relay` points to a
 * struct relay_context.
 */
enum di_err relay_download_body(void *relay, const struct relayed_body *body, struct buf *out);

#endif
