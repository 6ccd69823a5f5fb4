/*
 * Stores the years, statuses and standings of many RFCs, and merges them from several sources.
 * Pure.
 */
#include "p2pdi/lookup/results/briefs.h"

#include "p2pdi/common/base/array.h"

#include <stdlib.h>
#include <string.h>

void briefs_fini(struct briefs *b)
{
    free(b->items);
    lineage_fini(&b->lineage);
    number_set_fini(&b->updated_rfcs);
    *b = (struct briefs){0};
}

/* Returns the index of the first brief whose number is not less than rfc. */
static size_t lower_bound(const struct briefs *b, uint32_t rfc)
{
    size_t low = 0;
    for (size_t high = b->count; low < high;) {
        size_t middle = low + (high - low) / 2;
        if (b->items[middle].rfc < rfc)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct brief briefs_get(const struct briefs *b, uint32_t rfc)
{
    size_t i = lower_bound(b, rfc);
    return i < b->count && b->items[i].rfc == rfc ? b->items[i] : (struct brief){0};
}

enum rfc_standing briefs_standing(const struct briefs *b, uint32_t rfc)
{
    return rfc_standing_of(lineage_is_obsolete(&b->lineage, rfc),
                           number_set_has(&b->updated_rfcs, rfc),
                           b->index_date_s != 0 && briefs_get(b, rfc).year != 0);
}

enum rfc_status briefs_better_status(enum rfc_status own, enum rfc_status other)
{
    bool is_vague = own == RFC_STATUS_UNKNOWN || own == RFC_STATUS_STANDARDS_TRACK;
    return is_vague && other != RFC_STATUS_UNKNOWN ? other : own;
}

void briefs_add(struct briefs *b, struct brief brief)
{
    size_t i = lower_bound(b, brief.rfc);
    if (i < b->count && b->items[i].rfc == brief.rfc) {
        if (b->items[i].year == 0)
            b->items[i].year = brief.year;
        b->items[i].status = briefs_better_status(b->items[i].status, brief.status);
    } else if (b->count < NUMBER_SET_MAX && ARRAY_ROOM(b->items, b->count, b->cap)) {
        memmove(b->items + i + 1, b->items + i, (b->count++ - i) * sizeof *b->items);
        b->items[i] = brief;
    }
}

void briefs_add_standings(struct briefs *b, const struct briefs *more)
{
    lineage_add_all(&b->lineage, &more->lineage);
    number_set_add_all(&b->updated_rfcs, &more->updated_rfcs);
    if (b->index_date_s == 0)
        b->index_date_s = more->index_date_s;
}

void briefs_add_all(struct briefs *b, const struct briefs *more)
{
    for (size_t i = 0; i < more->count; i++)
        briefs_add(b, more->items[i]);
    briefs_add_standings(b, more);
    b->is_unchecked |= more->is_unchecked;
    b->distrusts_peers |= more->distrusts_peers;
}
