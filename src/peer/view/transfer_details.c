/*
 * Joins the table of downloads with the index and the peers: fills in titles and senders' names, and
 * credits each sender with its bytes. The screen's thread, under the view's lock.
 */
#include "view_impl.h"

/* Adds the new bytes of p's download to the view's total, and to the sender h unless it is NULL. */
static void credit_bytes_locked(struct peer_view *v, struct place *p, struct holder_row *h)
{
    const struct snap_transfer *is = row_of(v, p);
    if (h != NULL && is->wire_bytes > p->wire_counted)
        h->bytes += is->wire_bytes - p->wire_counted;
    if (is->received_bytes > p->counted)
        v->text_bytes += is->received_bytes - p->counted;
    p->wire_counted = is->wire_bytes;
    p->counted = is->received_bytes;
}

/* Copies a missing title and size from the index into p's row of transfers. */
static void fill_title_locked(struct peer_view *v, const struct place *p)
{
    if (shared_text_str(row_of(v, p)->title)[0] != '\0')
        return;
    const struct snap_rfc *r = view_find_rfc(v, p->rfc);
    /* The index has no title for an RFC that we know only from asking peers for that one number. */
    if (r == NULL || shared_text_str(r->title)[0] == '\0')
        v->lack_titles = true;
    if (r == NULL)
        return;
    struct snap_transfer *t = rows_edit(&v->board.content.transfers, p->row);
    if (t == NULL)
        return;
    view_set_text(&t->title, r->title);
    if (t->size_bytes == 0)
        t->size_bytes = r->size_bytes;
}

static void fill_holder_locked(struct peer_view *v, const struct place *p,
                               const struct holder_row *h)
{
    const struct snap_transfer *is = row_of(v, p);
    if (h->name == is->name && h->peer == is->from_peer)
        return;
    struct snap_transfer *t = rows_edit(&v->board.content.transfers, p->row);
    if (t == NULL)
        return;
    view_set_text(&t->name, h->name);
    t->from_peer = h->peer;
}

/* Counts the new bytes of p's download, and fills its title and its sender's name into the row. */
static void complete_locked(struct peer_view *v, struct place *p)
{
    const struct addr *from = &row_of(v, p)->addr;
    struct holder_row *h = NULL;
    if (from->port != 0)
        h = view_holder(v, from);
    credit_bytes_locked(v, p, h);
    fill_title_locked(v, p);
    if (h != NULL)
        fill_holder_locked(v, p, h);
}

void view_complete_transfers_locked(struct peer_view *v)
{
    if (v->transfers_are_stale) {
        v->transfers_are_stale = false;
        v->lack_titles = false;
        for (struct place *p = v->transfers; p != NULL; p = p->hh.next)
            complete_locked(v, p);
    }
    for (struct place *p = v->changed; p != NULL; p = p->next_changed) {
        p->changed = false;
        complete_locked(v, p);
    }
    v->changed = NULL;
}
