/*
 * How often a peer registered, a day at a time, within the last 30 days. All zero at first. Pure.
 */
#ifndef P2PDI_INDEX_DAY_COUNTS_H
#define P2PDI_INDEX_DAY_COUNTS_H

#include "p2pdi/common/index/peer_index.h"

#define STAMPS_DAYS 30

/* 16 bytes for most peers, which registered on one day only: there may be a million. */
struct day_counts {
    uint32_t last_s;  /* the last registration, wall clock; 0: none */
    uint32_t count;   /* on that day */
    uint16_t *before; /* on the day before it, and so on; NULL: none. Stops at its maximum */
};

void day_counts_fini(struct day_counts *s);
/* Without memory earlier days do not count. */
void day_counts_add(struct day_counts *s, int64_t wall_s, uint32_t count);
/* How many in the 30 days (UTC) of which the last is that of wall_s. */
uint32_t day_counts_count(const struct day_counts *s, int64_t wall_s);
/* For the store: oldest first; returns how many. */
size_t day_counts_copy(const struct day_counts *s, struct peer_stamp out[PEER_STAMPS_MAX]);

#endif
