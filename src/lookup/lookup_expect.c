/*
 * Records which RFCs a lookup is about to need, so that the first request to the peers can cover
 * several of them. Runs on the calling thread.
 */
#include "lookup_impl.h"

#include "p2pdi/common/base/minmax.h"

#include <stdio.h>

#define AHEAD_PAGES_MAX 256 /* pages requested at once from all peers together */

void lookup_expect(struct lookup *c, enum lookup_expectation what, const uint32_t *rfcs,
                   size_t count)
{
    for (size_t i = 0; i < count; i++)
        (void)number_set_add(&c->expected_rfcs[what], rfcs[i]);
}

size_t lookup_take_expected(struct lookup *c, enum lookup_expectation what, uint32_t rfc,
                            uint32_t *out, size_t max)
{
    struct number_set *expected = &c->expected_rfcs[what];
    size_t count = 0;
    if (!number_set_has(expected, rfc))
        return 0;
    while (count < max && expected->count > 0) {
        out[count] = expected->numbers[number_set_lower_bound(expected, rfc) % expected->count];
        number_set_remove(expected, out[count++]);
    }
    return count;
}

void lookup_write_page_path(enum lookup_expectation what, uint32_t rfc, char out[REMOTE_PATH_SIZE])
{
    if (what == LOOKUP_EXPECT_INFO)
        (void)snprintf(out, REMOTE_PATH_SIZE, "/info/%u.json?own", rfc);
    else
        (void)snprintf(out, REMOTE_PATH_SIZE, "/notes/%u.json", rfc);
}

void lookup_plan_pages(struct lookup *c, enum lookup_expectation what, uint32_t rfc)
{
    struct remote_peers *o = c->remote;
    uint32_t rfcs[REMOTE_AHEAD_MAX] = {0};
    const size_t max = DI_MIN(AHEAD_PAGES_MAX / o->count, (size_t)REMOTE_AHEAD_MAX);
    o->ahead_count = lookup_take_expected(c, what, rfc, rfcs, max);
    for (size_t i = 0; i < o->ahead_count; i++)
        lookup_write_page_path(what, rfcs[i], o->ahead_paths[i]);
}
