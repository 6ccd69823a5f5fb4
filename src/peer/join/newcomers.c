/*
 * Notes since when a server lists each peer, so that a get can tell who has registered after its
 * start. Any thread, under the registrar's lock.
 */
#include "registrar_impl.h"

/* A peer keeps its id when it moves, and may keep its address when it gets a new id. */
static const struct wire_peer_row *find(const struct roster_rows *rows,
                                        const struct wire_peer_row *peer)
{
    for (size_t i = 0; i < rows->count; i++)
        if (rows->list[i].peer == peer->peer || addr_equal(&rows->list[i].addr, &peer->addr))
            return &rows->list[i];
    return NULL;
}

static bool has_left(const struct roster *l, uint32_t peer)
{
    for (size_t i = 0; i < ROSTER_LEFT_MAX; i++)
        if (l->left[i] == peer)
            return true;
    return false;
}

void registrar_note_newcomers_locked(struct roster *l, struct roster_rows *answer, bool is_delta)
{
    for (size_t i = 0; i < answer->count; i++) {
        struct wire_peer_row *row = &answer->list[i];
        const struct wire_peer_row *old = find(&l->rows, row);

        row->last_absent_us = 0;
        if (old != NULL)
            row->last_absent_us = old->last_absent_us;
        else if (!l->is_sample && !has_left(l, row->peer))
            row->last_absent_us = l->heard_us;
    }
    for (size_t i = 0; i < l->rows.count; i++) {
        const struct wire_peer_row *row = find(answer, &l->rows.list[i]);
        const bool leaves = row != NULL ? !row->active : !is_delta;

        if (leaves)
            l->left[l->left_count++ % ROSTER_LEFT_MAX] = l->rows.list[i].peer;
    }
}
