/*
 * How often a peer registered, a day at a time, within the last 30 days. All zero at first. Pure.
 */
#ifndef P2PDI_INDEX_STAMPS_H
#define P2PDI_INDEX_STAMPS_H

#include "p2pdi/common/index/peer_index.h"

#define STAMPS_DAYS 30

/* 16 bytes for most peers, which registered on one day only: there may be a million. */
struct stamps {
    uint32_t last_s;  /* the last registration, wall clock; 0: none */
    uint32_t count;   /* on that day */
    uint16_t *before; /* on the day before it, and so on; NULL: none. Stops at its maximum */
};

void stamps_fini(struct stamps *s);
/* Without memory earlier days do not count. */
void stamps_add(struct stamps *s, int64_t wall_s, uint32_t count);
/* How many in the 30 days (UTC) of which the last is that of wall_s. */
uint32_t stamps_count(const struct stamps *s, int64_t wall_s);
/* For the store: oldest first; returns how many. */
size_t stamps_copy(const struct stamps *s, struct peer_stamp out[PEER_STAMPS_MAX]);

#endif
