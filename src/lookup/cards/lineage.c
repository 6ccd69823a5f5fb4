/* Records which RFC obsoletes which, in one sorted array for each direction. Pure. */
#include "p2pdi/lookup/cards/lineage.h"

#include "p2pdi/common/base/array.h"

#include <stdlib.h>
#include <string.h>

#define STEPS_MAX 20000 /* the published RFCs need about 1,500 steps */
#define FAMILY_MAX 200  /* maximum number of RFCs that lineage_list_transitive visits */

void lineage_fini(struct lineage *l)
{
    free(l->steps[LINEAGE_LATER]);
    free(l->steps[LINEAGE_EARLIER]);
    *l = (struct lineage){0};
}

static uint64_t step_key(struct lineage_step s)
{
    return (uint64_t)s.from << 32 | s.to;
}

/* Returns the index of the first step that does not sort before (from, to). */
static size_t lower_bound(const struct lineage *l, enum lineage_direction way, uint32_t from,
                          uint32_t to)
{
    const struct lineage_step *steps = l->steps[way];
    uint64_t key = step_key((struct lineage_step){from, to});
    size_t at = 0;
    /* fast path: most steps are appended */
    if (l->count == 0 || step_key(steps[l->count - 1]) < key)
        return l->count;
    for (size_t left = l->count; left > 1; left -= left / 2)
        at += step_key(steps[at + left / 2 - 1]) < key ? left / 2 : 0;
    return at;
}

static void insert_step(struct lineage *l, enum lineage_direction way, uint32_t from, uint32_t to)
{
    size_t i = lower_bound(l, way, from, to);
    memmove(l->steps[way] + i + 1, l->steps[way] + i, (l->count - i) * sizeof *l->steps[way]);
    l->steps[way][i] = (struct lineage_step){from, to};
}

void lineage_add(struct lineage *l, uint32_t obsolete, uint32_t successor)
{
    size_t i = lower_bound(l, LINEAGE_LATER, obsolete, successor);
    if (obsolete == successor || i != lower_bound(l, LINEAGE_LATER, obsolete, successor + 1))
        return;
    if (l->count == STEPS_MAX || !ARRAY_ROOM(l->steps[0], l->count, l->cap[0]) ||
        !ARRAY_ROOM(l->steps[1], l->count, l->cap[1])) {
        l->has_failed = true;
        return;
    }
    insert_step(l, LINEAGE_LATER, obsolete, successor);
    insert_step(l, LINEAGE_EARLIER, successor, obsolete);
    l->count++;
}

void lineage_add_all(struct lineage *l, const struct lineage *others)
{
    /* Copy the sorted arrays, since inserting the steps one at a time takes quadratic time. */
    if (l->steps[LINEAGE_LATER] == NULL && others->count > 0) {
        l->has_failed |= lineage_unpack(l, lineage_packed(others, LINEAGE_LATER),
                                        lineage_packed(others, LINEAGE_EARLIER)) != DI_OK;
        return;
    }
    for (size_t i = 0; i < others->count; i++)
        lineage_add(l, others->steps[LINEAGE_LATER][i].from, others->steps[LINEAGE_LATER][i].to);
}

struct slice lineage_packed(const struct lineage *l, enum lineage_direction direction)
{
    return (struct slice){(const char *)l->steps[direction],
                          l->count * sizeof *l->steps[direction]};
}

enum di_err lineage_unpack(struct lineage *l, struct slice later, struct slice earlier)
{
    const size_t count = later.n / sizeof(struct lineage_step);
    if (count == 0 || count > STEPS_MAX || earlier.n != later.n)
        return DI_CORRUPT;
    for (enum lineage_direction way = LINEAGE_LATER; way <= LINEAGE_EARLIER; way++) {
        if ((l->steps[way] = malloc(later.n)) == NULL)
            return DI_NOMEM;
        memcpy(l->steps[way], way == LINEAGE_LATER ? later.p : earlier.p, later.n);
    }
    l->count = l->cap[LINEAGE_LATER] = l->cap[LINEAGE_EARLIER] = count;
    return DI_OK;
}

bool lineage_is_obsolete(const struct lineage *l, uint32_t rfc)
{
    size_t i = lower_bound(l, LINEAGE_LATER, rfc, 0);
    return i < l->count && l->steps[LINEAGE_LATER][i].from == rfc;
}

void lineage_list_direct(const struct lineage *l, uint32_t rfc, enum lineage_direction direction,
                         struct number_set *out)
{
    for (size_t i = lower_bound(l, direction, rfc, 0);
         i < l->count && l->steps[direction][i].from == rfc; i++)
        (void)number_set_add(out, l->steps[direction][i].to);
}

void lineage_list_transitive(const struct lineage *l, uint32_t rfc,
                             enum lineage_direction direction, struct number_set *out)
{
    uint32_t queue[FAMILY_MAX] = {rfc};
    size_t queued = 1;
    (void)number_set_add(out, rfc);
    for (size_t k = 0; k < queued; k++)
        for (size_t i = lower_bound(l, direction, queue[k], 0);
             i < l->count && l->steps[direction][i].from == queue[k] && queued < FAMILY_MAX; i++)
            if (number_set_add(out, l->steps[direction][i].to))
                queue[queued++] = l->steps[direction][i].to;
}

void lineage_find_current(const struct lineage *l, uint32_t rfc, struct number_set *out)
{
    struct number_set later = {0};
    lineage_list_transitive(l, rfc, LINEAGE_LATER, &later);
    for (size_t i = 0; i < later.count; i++)
        if (later.numbers[i] != rfc && !lineage_is_obsolete(l, later.numbers[i]))
            (void)number_set_add(out, later.numbers[i]);
    out->has_failed |= later.has_failed;
    number_set_fini(&later);
}

void lineage_list_current(const struct lineage *l, uint32_t rfc, struct rfc_relatives *out)
{
    struct number_set current = {0};
    lineage_find_current(l, rfc, &current);
    for (out->count = 0; out->count < current.count && out->count < RFC_RELATIVES_MAX; out->count++)
        out->rfcs[out->count] = current.numbers[out->count];
    number_set_fini(&current);
}
