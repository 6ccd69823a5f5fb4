/*
 * Receives a body that a whole class wants from one holder: its index, its dictionary, or a companion
 * (PROTOCOL.md, "Relayed bodies"). The peers form a chain, and each passes the bytes on while they come.
 * So the holder sends them once. Any thread.
 */
#ifndef P2PDI_RELAY_RELAY_H
#define P2PDI_RELAY_RELAY_H

#include "p2pdi/common/client/sink.h"

struct compressed_cache;

/* What receiving works with. The peer sets it up. */
struct relay {
    struct sink *sink;
    struct compressed_cache *cache; /* the peer's server takes the bytes from there */
    /* May this peer connect to that one? A holder must not send it to any address. */
    bool (*may_ask)(void *arg, const struct addr *peer);
    /* More bytes are in the cache: a request of the next peer may wait for them. */
    void (*arrived)(void *arg);
    void *arg;
};

/*
 * Appends the body to the empty out; it is sink.get_relayed for a struct relay. What the previous peer
 * does not bring, or brings wrongly, comes from the holder. So all errors are the holder's or our own.
 */
enum di_err relay_get(void *relay, const struct relayed *body, struct buf *out) DI_MUST_CHECK;

#endif
