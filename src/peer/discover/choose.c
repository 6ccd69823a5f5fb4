/* Lists the neighbours that are asked next. Any thread. */
#include "neighbours_impl.h"
#include "policy.h"

#include "p2pdi/peer/download/download.h"

#include <stdlib.h>

struct askable {
    struct addr addr;
    int64_t asked_us; /* ALWAYS: it is asked each time */
};
#define ALWAYS INT64_MIN

static int by_time_asked(const void *a, const void *b)
{
    const struct askable *x = a, *y = b;
    return (x->asked_us > y->asked_us) - (x->asked_us < y->asked_us);
}

static bool fits(const struct neighbour *e, const struct whom *whom)
{
    if (whom->only != NULL)
        return addr_equal(whom->only, &e->addr);
    switch (whom->kind) {
    case WHOM_NOT_POLLED:
        return !e->polled;
    case WHOM_KNOWN:
        return neighbour_has_told(e);
    case WHOM_FAILED:
        return neighbour_has_failed(e);
    case WHOM_UNHEARD:
        return e->heard_us < whom->since_us;
    case WHOM_UNHEARD_OR_FAILED:
        return e->heard_us < whom->since_us || neighbour_has_failed(e);
    default:
        return true;
    }
}

size_t neighbours_progress(struct neighbours *n)
{
    struct catalog_counts counts;
    if (downloads_pending(n->with.downloads) == 0)
        return NO_DOWNLOAD;
    catalog_count(n->with.catalog, &counts);
    return counts.owned;
}

enum di_err neighbours_list(struct neighbours *n, const struct whom *whom, struct addr **out,
                            size_t *count)
{
    const size_t progress = neighbours_progress(n);
    size_t found = 0, others = whom->others;
    lock_acquire(&n->lock);
    struct askable *all = malloc((HASH_COUNT(n->table) + 1) * sizeof(*all));
    if (all != NULL)
        policy_choose_partners(n->table, n->self_id, progress);
    for (const struct neighbour *e = n->table; e != NULL; e = e->hh.next) {
        bool always = e->partner || e->named || e->has_untried_tunnel ||
                      (whom->newcomers && (e->asked_us == 0 || e->was_hurried) &&
                       HASH_COUNT(n->table) <= CLASS_MAX);
        if (all != NULL && neighbour_is_usable(e) && fits(e, whom))
            all[found++] =
                (struct askable){.addr = e->addr, .asked_us = always ? ALWAYS : e->asked_us};
    }
    lock_release(&n->lock);
    *out = all != NULL ? malloc((found + 1) * sizeof(**out)) : NULL;
    *count = 0;
    if (*out != NULL) {
        qsort(all, found, sizeof(*all), by_time_asked);
        for (size_t i = 0; i < found && (all[i].asked_us == ALWAYS || others-- > 0); i++)
            (*out)[(*count)++] = all[i].addr;
    }
    free(all);
    return *out != NULL ? DI_OK : DI_NOMEM;
}

struct neighbours_survey neighbours_survey(struct neighbours *n, int64_t since_us)
{
    struct neighbours_survey s = {0};
    lock_acquire(&n->lock);
    for (const struct neighbour *e = n->table; e != NULL; e = e->hh.next) {
        bool is_being_asked = neighbour_is_being_asked(e);
        if (!neighbour_is_usable(e))
            continue;
        s.any_unasked |= e->asked_us < since_us && e->heard_us < since_us && !is_being_asked;
        if (e->has_untried_tunnel)
            s.any_untried_tunnel = true;
        s.any_failed |= neighbour_has_failed(e);
        s.any_absent |=
            neighbour_has_failed(e) && e->heard_us != 0 && (e->outcome != DI_REFUSED || !e->listed);
        s.any_first_index |= is_being_asked && neighbour_is_new(e);
        s.any_second_try |= is_being_asked && e->row.tunnel.tag != 0 && neighbour_has_failed(e);
    }
    lock_release(&n->lock);
    return s;
}
