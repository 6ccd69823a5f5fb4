/*
 * Shows what is still to be downloaded: marks those documents in the index, adds up their bytes,
 * and adds them to the table of transfers. Dashboard thread.
 */
#include "view_impl.h"

#include "p2pdi/peer/catalog/select.h"
#include "p2pdi/peer/download/download.h"

#include <stdlib.h>

/* Marks row i of the index as wanted or not, unless this peer holds that document. */
static void mark_wanted(struct rows *rows, size_t i, bool wanted)
{
    enum snap_rfc_state state = wanted ? SNAP_RFC_WANTED : SNAP_RFC_KNOWN;
    const struct snap_rfc *old = rows_at(rows, i);
    if (old->state == SNAP_RFC_HELD || old->state == state)
        return;
    struct snap_rfc *row = rows_edit(rows, i);
    if (row != NULL)
        row->state = state;
}

/*
 * Adds the RFC's size to the bytes still wanted. Falls back to the size in its transfer row,
 * because the index drops the RFCs of a holder that has left.
 */
static void add_size_locked(struct peer_view *v, uint32_t rfc, uint64_t index_bytes)
{
    const uint64_t bytes = index_bytes > 0 ? index_bytes : view_transfer_size_locked(v, rfc);
    v->wanted_bytes += bytes;
    if (bytes == 0)
        v->unknown_size_count++;
}

/* Adds up the sizes of the wanted documents, and marks them in the index. wanted must be sorted. */
static void sum_wanted(struct peer_view *v, const struct rfc_numbers *wanted)
{
    struct rows *rows = &v->board.content.rfcs;
    size_t at = 0;
    v->wanted_bytes = 0;
    v->unknown_size_count = 0;
    lock_acquire(&v->lock);
    for (size_t i = 0; i < rows->count; i++) {
        const struct snap_rfc *r = rows_at(rows, i);
        while (at < wanted->count && wanted->items[at] < r->rfc)
            add_size_locked(v, wanted->items[at++], 0);
        bool is_wanted = at < wanted->count && wanted->items[at] == r->rfc;
        if (is_wanted)
            add_size_locked(v, wanted->items[at++], r->size_bytes);
        mark_wanted(rows, i, is_wanted);
    }
    while (at < wanted->count)
        add_size_locked(v, wanted->items[at++], 0);
    lock_release(&v->lock);
}

/* Updates the queued transfers from `list`, the scheduler's queue as read just after listed_us. */
static void sync_queue(struct peer_view *v, const struct rfc_numbers *wanted,
                       const struct sched_queue_entry *list, size_t count, int64_t listed_us)
{
    uint32_t position = 0;
    const struct rows *rows = &v->board.content.transfers;
    lock_acquire(&v->lock);
    for (size_t i = rows->count; i > 0 && v->state_counts[SNAP_TRANSFER_QUEUED] > 0; i--) {
        const struct snap_transfer *t = rows_at(rows, i - 1);
        if (t->state == SNAP_TRANSFER_QUEUED && !numbers_contains(wanted, t->rfc))
            view_remove_queued_locked(v, t->rfc);
    }
    for (struct holder_stats *h = v->holders; h != NULL; h = h->hh.next)
        h->is_silent = false;
    v->is_stalled = false;
    for (size_t i = 0; i < count; i++) {
        if (list[i].wait_reason == SCHED_WAIT_RETURN || list[i].wait_reason == SCHED_WAIT_LIBRARY)
            v->is_stalled = true;
        view_mark_queued_locked(v, list[i].rfc, listed_us);
        view_set_wait_reason_locked(v, &list[i], &position);
    }
    lock_release(&v->lock);
}

void view_update_wanted(struct peer_view *v, struct peer *p, size_t pending, int64_t now_us)
{
    struct rfc_numbers wanted = {0};
    if (pending == 0 && !v->had_pending_downloads)
        return;
    if (!rows_is_scan_due(pending, now_us - v->wanted_updated_at_us, v->wanted_update_duration_us))
        return;
    int64_t begin_us = clock_mono_us();
    size_t count = 0;
    struct sched_queue_entry *list = downloads_list_queue(peer_modules(p).downloads, &count);
    for (size_t i = 0; i < count; i++)
        numbers_add(&wanted, list[i].rfc);
    if (list != NULL && numbers_sort(&wanted) == DI_OK) {
        sum_wanted(v, &wanted);
        sync_queue(v, &wanted, list, count, begin_us);
        v->had_pending_downloads = pending + count > 0;
    }
    free(list);
    numbers_fini(&wanted);
    v->wanted_updated_at_us = now_us;
    v->wanted_update_duration_us = clock_mono_us() - begin_us;
}
