/* Tells a get which neighbours and servers it has to ask again before it ends. Any thread. */
#include "neighbours_impl.h"

static struct missed_neighbour describe(const struct neighbour *e)
{
    return (struct missed_neighbour){.addr = e->addr,
                                     .id = e->row.peer,
                                     .listed_us = e->listed_us,
                                     .tunnel_tag = e->row.tunnel.tag,
                                     .outcome = e->outcome,
                                     .is_silent = neighbour_is_silent(e),
                                     .is_firewalled = neighbour_is_firewalled(e),
                                     .has_told = neighbour_has_told(e),
                                     .owes_index = e->owes_index};
}

void neighbours_outdate(struct neighbours *n, int64_t before_us)
{
    lock_acquire(&n->lock);
    for (struct neighbour *e = n->table; e != NULL; e = e->hh.next)
        e->is_outdated = e->told_us < before_us;
    lock_release(&n->lock);
}

/* A peer that has left its server stays in the table if the user has ever named its address. */
static bool counts_for_get(const struct neighbour *e, const struct addr *only)
{
    if (only != NULL)
        return addr_equal(only, &e->addr);
    return e->listed || e->listed_us == 0;
}

enum di_err neighbours_list_missed(struct neighbours *n, const struct addr *only,
                                   missed_neighbour_fn *add, void *arg)
{
    enum di_err err = DI_OK;
    lock_acquire(&n->lock);
    for (const struct neighbour *e = n->table; e != NULL && err == DI_OK; e = e->hh.next)
        if (neighbour_is_missed(e) && counts_for_get(e, only))
            err = add(arg, describe(e));
    lock_release(&n->lock);
    return err;
}

bool neighbours_is_missed(struct neighbours *n, const struct addr *a, struct missed_neighbour *out)
{
    lock_acquire(&n->lock);
    const struct neighbour *e = neighbours_find_locked(n, a);
    const bool is = e != NULL && neighbour_is_missed(e);
    if (is)
        *out = describe(e);
    lock_release(&n->lock);
    return is;
}

bool neighbours_has_arrived(struct neighbours *n, int64_t since_us)
{
    bool has = false;

    lock_acquire(&n->lock);
    for (const struct neighbour *e = n->table; e != NULL && !has; e = e->hh.next)
        has = e->arrived_us >= since_us;
    lock_release(&n->lock);
    return has;
}

void neighbours_refresh_anyway(struct neighbours *n, const struct call_limits *limits)
{
    const bool was_fixed = atomic_exchange(&n->is_fixed, false);

    if (neighbours_refresh(n, limits, false, NULL) != DI_OK)
        n->is_fixed = was_fixed;
}
