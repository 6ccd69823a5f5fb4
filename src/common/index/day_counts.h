/* Counts a peer's registrations on each of the last 30 days. Initialise with zeros. Pure. */
#ifndef P2PDI_INDEX_DAY_COUNTS_H
#define P2PDI_INDEX_DAY_COUNTS_H

#include "p2pdi/common/index/peer_index.h"

#define STAMPS_DAYS 30

/* Kept small, as there may be a million peers: 16 bytes if a peer registered on one day only. */
struct day_counts {
    uint32_t last_registered_s; /* wall clock; 0: never */
    uint32_t last_day_count;    /* registrations on the day of last_registered_s */
    uint16_t *earlier_days; /* saturating counts of the earlier days, latest first; NULL: none */
};

void day_counts_fini(struct day_counts *s);
/* Adds `count` registrations at wall_s. If out of memory, the counts of earlier days are lost. */
void day_counts_add(struct day_counts *s, int64_t wall_s, uint32_t count);
/* Counts the registrations in the 30 days (UTC) that end with the day of wall_s. */
uint32_t day_counts_total(const struct day_counts *s, int64_t wall_s);
/* Copies the days' counts for the store, oldest first. Returns the number of stamps. */
size_t day_counts_copy(const struct day_counts *s, struct registration_stamp out[PEER_STAMPS_MAX]);

#endif
