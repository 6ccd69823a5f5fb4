/* Chooses the neighbours to ask next, least recently asked first. Any thread. */
#include "neighbours_impl.h"
#include "search_policy.h"

#include "p2pdi/peer/download/download.h"

#include <stdlib.h>

#include "p2pdi/common/base/minmax.h"

struct query_candidate {
    struct addr addr;
    bool is_always_queried; /* exempt from the selector's max_others limit */
    int64_t last_queried_at_us;
};

/* Orders the always-queried neighbours first, and then the least recently queried. */
static int compare_by_last_query(const void *a, const void *b)
{
    const struct query_candidate *x = a, *y = b;
    if (x->is_always_queried != y->is_always_queried)
        return x->is_always_queried ? -1 : 1;
    if (x->is_always_queried || x->last_queried_at_us == y->last_queried_at_us)
        return 0;
    return x->last_queried_at_us < y->last_queried_at_us ? -1 : 1;
}

static bool matches_selector(const struct neighbour *e, const struct peer_selector *selector)
{
    if (selector->only_peer != NULL)
        return addr_equal(selector->only_peer, &e->addr);
    if (neighbour_is_latecomer(e, selector->job_start_us))
        return false;
    switch (selector->kind) {
    case PEER_SELECTOR_NOT_POLLED:
        return !e->is_polled;
    case PEER_SELECTOR_KNOWN:
        return neighbour_has_responded(e);
    case PEER_SELECTOR_FAILED:
        return neighbour_has_failed(e);
    case PEER_SELECTOR_UNHEARD:
        return e->last_alive_us < selector->since_us;
    case PEER_SELECTOR_UNHEARD_OR_FAILED:
        return e->last_alive_us < selector->since_us || neighbour_has_failed(e);
    default:
        return true;
    }
}

size_t neighbours_own_download_progress(struct neighbours *n)
{
    struct catalog_counts counts;
    if (downloads_pending_count(n->deps.downloads) == 0)
        return NO_DOWNLOAD;
    catalog_count(n->deps.catalog, &counts);
    return counts.held_count;
}

static bool is_always_queried_locked(const struct neighbours *n, const struct neighbour *e,
                                     const struct peer_selector *selector)
{
    if (e->is_partner || e->is_user_named || e->has_untried_tunnel)
        return true;
    const bool is_newcomer = e->last_queried_at_us == 0 || e->had_short_timeout;
    return selector->includes_newcomers && is_newcomer && HASH_COUNT(n->table) <= CLASS_MAX;
}

/*
 * Allocates an array of the *count usable neighbours that match `selector`. NULL if out of memory.
 */
static struct query_candidate *collect_candidates_locked(struct neighbours *n,
                                                         const struct peer_selector *selector,
                                                         size_t progress, size_t *count)
{
    struct query_candidate *all = malloc((HASH_COUNT(n->table) + 1) * sizeof(*all));
    *count = 0;
    if (all == NULL)
        return NULL;
    policy_choose_partners(n->table, n->self_id, progress);
    for (const struct neighbour *e = n->table; e != NULL; e = e->hh.next)
        if (neighbour_is_usable(e) && matches_selector(e, selector))
            all[(*count)++] = (struct query_candidate){.addr = e->addr,
                                                       .is_always_queried =
                                                           is_always_queried_locked(n, e, selector),
                                                       .last_queried_at_us = e->last_queried_at_us};
    return all;
}

enum di_err neighbours_list(struct neighbours *n, const struct peer_selector *selector,
                            struct addr **out, size_t *count)
{
    const size_t progress = neighbours_own_download_progress(n);
    size_t found = 0;
    *out = NULL;
    *count = 0;
    lock_acquire(&n->lock);
    struct query_candidate *all = collect_candidates_locked(n, selector, progress, &found);
    lock_release(&n->lock);
    if (all == NULL)
        return DI_NOMEM;
    *out = malloc((found + 1) * sizeof(**out));
    if (*out == NULL) {
        free(all);
        return DI_NOMEM;
    }
    qsort(all, found, sizeof(*all), compare_by_last_query);
    size_t always = 0;
    while (always < found && all[always].is_always_queried)
        always++;
    *count = always + DI_MIN(found - always, selector->max_others);
    for (size_t i = 0; i < *count; i++)
        (*out)[i] = all[i].addr;
    free(all);
    return DI_OK;
}

bool neighbours_exceed_classroom_size(struct neighbours *n)
{
    return neighbours_active_count(n) > CLASS_MAX;
}

static void add_to_survey(struct neighbours_survey *s, const struct neighbour *e, int64_t since_us,
                          int64_t job_start_us)
{
    const bool is_being_asked = neighbour_is_being_queried(e);
    if (e->last_queried_at_us < since_us && e->last_alive_us < since_us && !is_being_asked)
        s->any_unqueried = true;
    const bool is_due = !neighbour_has_current_index(e, job_start_us) && !neighbour_has_failed(e);
    if (is_due && is_being_asked)
        s->any_index_pending = true;
    else if (is_due && job_start_us != 0)
        s->any_unqueried = true;
    if (e->has_untried_tunnel)
        s->any_untried_tunnel = true;
    if (!neighbour_has_failed(e))
        return;
    s->any_failed = true;
    /*
     * A listed peer that refuses connections has exited. The server's list will show if it returns.
     */
    const bool has_exited = e->is_listed && di_err_is_absence(e->last_outcome);
    if (e->last_alive_us != 0 && !has_exited)
        s->any_absent = true;
    if (is_being_asked && e->row.tunnel.tag != 0)
        s->any_retrying = true;
}

struct neighbours_survey neighbours_survey(struct neighbours *n, const struct survey_options *terms)
{
    struct neighbours_survey s = {0};
    lock_acquire(&n->lock);
    for (const struct neighbour *e = n->table; e != NULL; e = e->hh.next)
        if (neighbour_is_usable(e) && !neighbour_is_latecomer(e, terms->job_start_us) &&
            (terms->only_peer == NULL || addr_equal(terms->only_peer, &e->addr)))
            add_to_survey(&s, e, terms->since_us, terms->needs_indexes ? terms->job_start_us : 0);
    lock_release(&n->lock);
    return s;
}
