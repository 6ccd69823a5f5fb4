/* Sorts and merges ranges of RFC numbers for a binary search. Pure. */
#include "p2pdi/peer/catalog/range_index.h"

#include "p2pdi/common/base/minmax.h"

#include <stdlib.h>
#include <string.h>

static int compare_starts(const void *a, const void *b)
{
    const struct rfc_range *x = a, *y = b;
    if (x->first == y->first)
        return 0;
    return x->first < y->first ? -1 : 1;
}

static int compare_with_range(const void *number, const void *range)
{
    const uint32_t *rfc = number;
    const struct rfc_range *r = range;
    if (*rfc < r->first)
        return -1;
    return *rfc > r->last ? 1 : 0;
}

void range_index_init(struct range_index *x, const struct rfc_range *ranges, size_t count)
{
    *x = (struct range_index){.ranges = ranges, .count = count};
    if (count == 0 || (x->merged = malloc(count * sizeof *ranges)) == NULL)
        return;
    memcpy(x->merged, ranges, count * sizeof *ranges);
    qsort(x->merged, count, sizeof *ranges, compare_starts);
    x->count = 1;
    for (size_t i = 1; i < count; i++) {
        struct rfc_range *previous = &x->merged[x->count - 1];
        if (x->merged[i].first <= previous->last)
            previous->last = DI_MAX(previous->last, x->merged[i].last);
        else
            x->merged[x->count++] = x->merged[i];
    }
}

void range_index_fini(struct range_index *x)
{
    free(x->merged);
    *x = (struct range_index){0};
}

bool range_index_has(const struct range_index *x, uint32_t rfc)
{
    if (x->merged != NULL)
        return bsearch(&rfc, x->merged, x->count, sizeof *x->merged, compare_with_range) != NULL;
    for (size_t i = 0; i < x->count; i++)
        if (compare_with_range(&rfc, &x->ranges[i]) == 0)
            return true;
    return false;
}
