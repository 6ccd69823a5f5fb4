/* Looks up individual peers in the servers' peer lists. Any thread. */
#include "registrar_impl.h"

/*
 * If there is a tunnel tag, the port is not compared: when two servers list different peers at one
 * address, this process refers to one of them by an alias port.
 */
bool registrar_row_matches(const struct wire_peer_row *row, const struct addr *peer, uint64_t tag)
{
    if (row->tunnel.tag != tag)
        return false;
    if (tag != 0)
        return addr_same_host(&row->addr, peer);
    return addr_equal(&row->addr, peer);
}

static bool is_listed_as(struct registrar *r, const struct addr *peer, uint64_t tag, bool dead,
                         int64_t since_us)
{
    bool is_listed = false;
    lock_acquire(&r->lock);
    for (size_t i = 0; i < r->server_count; i++) {
        const struct roster *l = &r->memberships[i].roster;
        if (l->responded_at_us < since_us)
            continue;
        for (size_t k = 0; k < l->rows.count && !is_listed; k++) {
            const struct wire_peer_row *row = &l->rows.list[k];
            if (row->is_dead == dead)
                is_listed = addr_equal(&row->addr, peer) || registrar_row_matches(row, peer, tag);
        }
    }
    lock_release(&r->lock);
    return is_listed;
}

bool registrar_is_listed_alive(struct registrar *r, const struct wire_peer_row *peer,
                               int64_t since_us)
{
    return is_listed_as(r, &peer->addr, peer->tunnel.tag, false, since_us);
}

bool registrar_is_listed_dead(struct registrar *r, const struct addr *peer)
{
    return is_listed_as(r, peer, 0, true, 0) && !is_listed_as(r, peer, 0, false, 0);
}

bool registrar_get_holds(struct registrar *r, const struct addr *peer, uint64_t tag,
                         char out[WIRE_HOLDS_MAX + 1])
{
    out[0] = '\0';
    lock_acquire(&r->lock);
    for (size_t i = 0; i < r->server_count; i++) {
        const struct roster *l = &r->memberships[i].roster;
        for (size_t k = 0; k < l->rows.count && l->err == DI_OK; k++)
            if (l->rows.list[k].holds != NULL && registrar_row_matches(&l->rows.list[k], peer, tag))
                (void)text_sanitise(out, WIRE_HOLDS_MAX + 1, slice_of(l->rows.list[k].holds));
    }
    lock_release(&r->lock);
    return out[0] != '\0';
}
