/*
 * Records when each peer was last absent from a server's list, so that a job can determine which
 * peers registered after it started. Any thread, with the registrar's lock held.
 */
#include "registrar_impl.h"

/* Finds the peer by id or by address, since either may change independently. */
static const struct wire_peer_row *find_same_peer(const struct roster_rows *rows,
                                                  const struct wire_peer_row *peer)
{
    for (size_t i = 0; i < rows->count; i++)
        if (rows->list[i].peer_id == peer->peer_id || addr_equal(&rows->list[i].addr, &peer->addr))
            return &rows->list[i];
    return NULL;
}

static bool has_left(const struct roster *l, uint32_t peer)
{
    for (size_t i = 0; i < ROSTER_DEPARTED_MAX; i++)
        if (l->departed_ids[i] == peer)
            return true;
    return false;
}

void registrar_mark_newcomers_locked(struct roster *l, struct roster_rows *response, bool is_delta)
{
    for (size_t i = 0; i < response->count; i++) {
        struct wire_peer_row *row = &response->list[i];
        const struct wire_peer_row *old = find_same_peer(&l->rows, row);

        row->last_absent_at_us = 0;
        if (old != NULL)
            row->last_absent_at_us = old->last_absent_at_us;
        else if (!l->is_sample && !has_left(l, row->peer_id))
            row->last_absent_at_us = l->responded_at_us;
    }
    for (size_t i = 0; i < l->rows.count; i++) {
        const struct wire_peer_row *row = find_same_peer(response, &l->rows.list[i]);
        const bool leaves = row != NULL ? !row->is_active : !is_delta;

        if (leaves)
            l->departed_ids[l->departed_count++ % ROSTER_DEPARTED_MAX] = l->rows.list[i].peer_id;
    }
}
