/* Finds numbers quickly in a long list of ranges, which may be in any order and may overlap. Pure. */
#ifndef P2PDI_CATALOG_RANGE_INDEX_H
#define P2PDI_CATALOG_RANGE_INDEX_H

#include "p2pdi/rfc/cite/rfc_set.h"

struct range_index {
    struct rfc_range *merged;       /* ascending and disjoint; NULL if empty or out of memory */
    const struct rfc_range *ranges; /* the caller's list, which is scanned if `merged` is NULL */
    size_t count;                   /* of the list that is in use */
};

/* Borrows `ranges`. Cannot fail: without memory, the lookups are only slower. */
void range_index_init(struct range_index *x, const struct rfc_range *ranges, size_t count);
void range_index_fini(struct range_index *x);
bool range_index_has(const struct range_index *x, uint32_t rfc);

#endif
