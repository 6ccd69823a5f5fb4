/*
 * Joins the table of downloads with the index and the peers: fills in titles and senders' names,
 * and credits each sender with its bytes, documents and time. Dashboard thread, under the view's lock.
 */
#include "view_impl.h"

/* Adds the new bytes of p's download to the view's total, and to the sender h unless it is NULL. */
static void credit_bytes_locked(struct peer_view *v, struct transfer_entry *p,
                                struct holder_stats *h)
{
    const struct snap_transfer *old = view_transfer_row(v, p);
    if (h != NULL && old->wire_bytes > p->counted_wire_bytes)
        h->received_bytes += old->wire_bytes - p->counted_wire_bytes;
    if (old->received_bytes > p->counted_text_bytes)
        v->text_bytes_since_sample += old->received_bytes - p->counted_text_bytes;
    p->counted_wire_bytes = old->wire_bytes;
    p->counted_text_bytes = old->received_bytes;
}

/* Adds p's download to the totals of its sender h, once it is done. */
static void credit_download_locked(const struct peer_view *v, struct transfer_entry *p,
                                   struct holder_stats *h)
{
    const struct snap_transfer *t = view_transfer_row(v, p);
    if (t->state != SNAP_TRANSFER_DONE || t->end_us == p->counted_end_us)
        return;
    p->counted_end_us = t->end_us;
    h->download_count++;
    h->download_time_us += t->elapsed_us;
}

/* Copies a missing title and size from the index into p's row of transfers. */
static void fill_title_locked(struct peer_view *v, const struct transfer_entry *p)
{
    if (shared_text_str(view_transfer_row(v, p)->title)[0] != '\0')
        return;
    const struct snap_rfc *r = view_find_rfc(v, p->rfc);
    /* The index has no title for an RFC that was found only by probing peers. */
    if (r == NULL || shared_text_str(r->title)[0] == '\0')
        v->has_missing_titles = true;
    if (r == NULL)
        return;
    struct snap_transfer *t = rows_edit(&v->board.content.transfers, p->row_index);
    if (t == NULL)
        return;
    view_set_text(&t->title, r->title);
    if (t->size_bytes == 0)
        t->size_bytes = r->size_bytes;
}

static void fill_holder_locked(struct peer_view *v, const struct transfer_entry *p,
                               const struct holder_stats *h)
{
    const struct snap_transfer *old = view_transfer_row(v, p);
    if (h->name == old->sender_name && h->peer_id == old->from_peer_id)
        return;
    struct snap_transfer *t = rows_edit(&v->board.content.transfers, p->row_index);
    if (t == NULL)
        return;
    view_set_text(&t->sender_name, h->name);
    t->from_peer_id = h->peer_id;
}

/* Counts the new bytes of p's download, and fills in the row's title and sender name. */
static void fill_details_locked(struct peer_view *v, struct transfer_entry *p)
{
    const struct addr *from = &view_transfer_row(v, p)->addr;
    struct holder_stats *h = NULL;
    if (from->port != 0)
        h = view_get_holder(v, from);
    credit_bytes_locked(v, p, h);
    fill_title_locked(v, p);
    if (h == NULL)
        return;
    credit_download_locked(v, p, h);
    fill_holder_locked(v, p, h);
}

void view_fill_transfer_details_locked(struct peer_view *v)
{
    if (v->transfers_are_stale) {
        v->transfers_are_stale = false;
        v->has_missing_titles = false;
        for (struct transfer_entry *p = v->transfers; p != NULL; p = p->hh.next)
            fill_details_locked(v, p);
    }
    for (struct transfer_entry *p = v->changed_transfers; p != NULL; p = p->next_changed) {
        p->is_changed = false;
        fill_details_locked(v, p);
    }
    v->changed_transfers = NULL;
}
