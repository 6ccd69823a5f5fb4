/*
 * Reads a Holds value: the summary of a library that a peer gives its server
 * (PROTOCOL.md, "Firewalled peers"). Any thread.
 */
#ifndef P2PDI_GET_HOLDS_H
#define P2PDI_GET_HOLDS_H

#include "p2pdi/peer/get/get.h"

/* What a peer holds that a get wants, and that is neither here nor offered by any other peer. */
struct holds_surplus {
    struct rfc_summary rfcs;
    unsigned companions; /* the bit 1 << c for each companion of which that peer has the newest */
};

/* Compares another peer's Holds value with a get. Returns false if the value is wrong. */
bool holds_compare(struct getter *g, const char *holds, const struct peer_get *what,
                   struct holds_surplus *out);
/* Returns one of `rfcs` that the Holds value names, or 0. */
uint32_t holds_find(const char *holds, const struct numbers *rfcs);

static inline bool holds_has_surplus(const struct holds_surplus *s)
{
    return s->rfcs.count > 0 || s->companions != 0;
}

#endif
