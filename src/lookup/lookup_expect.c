/*
 * Records which RFCs a lookup is about to need, so that the first request to the peers can cover
 * several of them. Runs on the calling thread.
 */
#include "lookup_impl.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"

#include <stdlib.h>
#include <string.h>

#define AHEAD_PAGES_MAX 256 /* pages requested at once from all peers together */

void lookup_expect(struct lookup *c, enum lookup_expectation what, const uint32_t *rfcs,
                   size_t count)
{
    struct expected_rfcs *e = &c->expected[what];
    for (size_t i = 0; i < count; i++)
        if (ARRAY_ROOM(e->rfcs, e->count, e->cap) && number_set_add(&e->members, rfcs[i]))
            e->rfcs[e->count++] = rfcs[i];
}

static void free_expected(struct expected_rfcs *e)
{
    free(e->rfcs);
    number_set_fini(&e->members);
    *e = (struct expected_rfcs){0};
}

void lookup_forget_expected(struct lookup *c)
{
    for (size_t i = 0; i < LOOKUP_EXPECTATIONS; i++)
        free_expected(&c->expected[i]);
}

static const struct lineage *find_longest_lineage(const struct remote_peers *o)
{
    const struct lineage *longest = &o->items[0].holdings.lineage;
    for (const struct remote_peer *p = o->items; p < o->items + o->count; p++)
        if (p->holdings.lineage.count > longest->count)
            longest = &p->holdings.lineage;
    return longest;
}

void lookup_expect_successors(struct lookup *c)
{
    struct expected_rfcs before = c->expected[LOOKUP_EXPECT_INFO];
    if (c->remote == NULL || before.has_successors)
        return;
    const struct lineage *lineage = find_longest_lineage(c->remote);
    c->expected[LOOKUP_EXPECT_INFO] = (struct expected_rfcs){.has_successors = true};
    for (size_t i = 0; i < before.count; i++) {
        const uint32_t *rfc = &before.rfcs[i];
        struct number_set later = {0};
        lineage_list_direct(lineage, *rfc, LINEAGE_LATER, &later);
        later.count = DI_MIN(later.count, (size_t)INFO_CHANGES_MAX);
        lineage_find_current(lineage, *rfc, &later);
        lookup_expect(c, LOOKUP_EXPECT_INFO, rfc, 1);
        lookup_expect(c, LOOKUP_EXPECT_INFO, later.numbers, later.count);
        number_set_fini(&later);
    }
    free_expected(&before);
}

/* Returns e->count if the RFC is not expected. */
static size_t find_position(const struct expected_rfcs *e, uint32_t rfc)
{
    size_t at = 0;
    while (at < e->count && e->rfcs[at] != rfc)
        at++;
    return at;
}

/* Copies `rfc`, the RFCs after it, and then those before it. Copies none if it is not expected. */
static size_t list_expected(const struct expected_rfcs *e, uint32_t rfc, uint32_t *out, size_t max)
{
    const size_t first = find_position(e, rfc);
    const size_t count = first < e->count ? DI_MIN(e->count, max) : 0;
    for (size_t i = 0; i < count; i++)
        out[i] = e->rfcs[(first + i) % e->count];
    return count;
}

static void remove_expected(struct expected_rfcs *e, uint32_t rfc)
{
    const size_t at = find_position(e, rfc);
    if (at == e->count)
        return;
    number_set_remove(&e->members, rfc);
    e->count--;
    memmove(e->rfcs + at, e->rfcs + at + 1, (e->count - at) * sizeof *e->rfcs);
}

size_t lookup_take_expected(struct lookup *c, enum lookup_expectation what, uint32_t rfc,
                            uint32_t *out, size_t max)
{
    const size_t count = list_expected(&c->expected[what], rfc, out, max);
    for (size_t i = 0; i < count; i++)
        remove_expected(&c->expected[what], out[i]);
    return count;
}

/* The other RFCs stay expected, because the peers differ in how many pages they send at once. */
void lookup_plan_pages(struct lookup *c, enum page_kind kind, uint32_t rfc)
{
    struct page_plan *plan = &c->remote->plan;
    struct expected_rfcs *e =
        &c->expected[kind == PAGE_KIND_INFO ? LOOKUP_EXPECT_INFO : LOOKUP_EXPECT_NOTES];
    const size_t max = DI_MIN(AHEAD_PAGES_MAX / c->remote->count, (size_t)PAGE_PLAN_MAX);
    plan->kind = kind;
    plan->count = list_expected(e, rfc, plan->rfcs, max);
    remove_expected(e, rfc);
}
