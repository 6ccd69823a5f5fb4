/*
 * Writes and reads a Holds value: the summary of a library that a peer gives its server
 * (PROTOCOL.md, "Firewalled peers"). Any thread.
 */
#ifndef P2PDI_PEER_HOLDS_H
#define P2PDI_PEER_HOLDS_H

#include "parts.h"

/* What a peer holds that a get wants, and that is neither here nor offered by any other peer. */
struct holds_surplus {
    struct rfc_summary rfcs;
    unsigned companions; /* the bit 1 << c for each companion of which that peer has the newest */
};

/* May this peer tell its servers what it holds? Not before the library is scanned. */
bool holds_may_tell(struct peer *p);
/* Writes this peer's Holds value, or nothing if the peer may not tell. arg is the struct peer. */
void holds_write(void *arg, struct buf *out);

/* Compares another peer's Holds value with a get. Returns false if the value is empty or wrong. */
bool holds_compare(struct peer *p, const char *holds, const struct peer_get *what,
                   struct holds_surplus *out);
/* Returns one of `rfcs` that the Holds value names, or 0. */
uint32_t holds_find(const char *holds, const struct numbers *rfcs);

static inline bool holds_has_surplus(const struct holds_surplus *s)
{
    return s->rfcs.count > 0 || s->companions != 0;
}

#endif
