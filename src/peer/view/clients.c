/* The table of clients that take documents from this peer. The screen's thread. */
#include "view_impl.h"

#include "p2pdi/peer/serve/serve.h"

#define STAYS_US (5 * CLOCK_US_PER_S) /* a client that takes nothing more */

static struct shared_text *title_of(const struct peer_view *v, uint32_t rfc)
{
    const struct snap_rfc *r = view_find_rfc(v, rfc);
    return r != NULL ? r->title : NULL;
}

/* Writes the row if it has changed. */
static void put_row(struct peer_view *v, size_t at, const struct serve_client *c,
                    const struct client_rate *r)
{
    struct rows *rows = &v->board.content.uploads;
    struct holder_row *h = c->addr.port != 0 ? view_holder(v, &c->addr) : NULL;
    struct snap_upload *to = at < rows->count ? rows_edit(rows, at) : rows_append(rows);
    if (to == NULL)
        return;
    view_set_text(&to->name, h != NULL ? h->name : NULL);
    view_set_text(&to->title, title_of(v, c->rfc));
    to->addr = c->addr;
    to->peer = h != NULL ? h->peer : 0;
    to->rfc = c->rfc;
    to->documents = c->documents;
    to->bytes = c->sent_bytes;
    to->bps = r->bps;
    to->start_us = r->start_us;
    to->moved_us = r->moved_us;
    if (h != NULL)
        h->up_bps = r->bps;
}

void view_look_at_clients(struct peer_view *v, struct peer *p, int64_t now_us)
{
    struct serve_client clients[SERVE_CLIENTS_MAX];
    size_t count = 0;
    int64_t us = now_us - v->clients_at_us;
    if (us < CLOCK_US_PER_S)
        return;
    v->clients_at_us = now_us;
    for (struct holder_row *h = v->holders; h != NULL; h = h->hh.next)
        h->up_bps = 0;
    serve_look_at_clients(peer_modules(p).serve, clients);
    for (size_t i = 0; i < SERVE_CLIENTS_MAX; i++) {
        const struct serve_client *c = &clients[i];
        struct client_rate *r = &v->clients[i];
        if (c->documents == 0)
            continue;
        if (!addr_equal(&r->addr, &c->addr) || c->sent_bytes < r->sent_bytes)
            *r = (struct client_rate){.addr = c->addr};
        uint64_t came = c->sent_bytes - r->sent_bytes;
        r->sent_bytes = c->sent_bytes;
        struct holder_row *h = c->addr.port != 0 && came > 0 ? view_holder(v, &c->addr) : NULL;
        if (h != NULL)
            h->sent_bytes += came;
        if (us >= STAYS_US) /* nobody has looked meanwhile, so these bytes may be old */
            came = 0;
        r->bps = came * CLOCK_US_PER_S / (uint64_t)us;
        if (came > 0 && (r->moved_us == 0 || now_us - r->moved_us >= STAYS_US))
            r->start_us = now_us - CLOCK_US_PER_S / 2; /* within the last second */
        if (came > 0)
            r->moved_us = now_us;
        if (r->moved_us != 0 && now_us - r->moved_us < STAYS_US)
            put_row(v, count++, c, r);
    }
    view_cut_rows(&v->board.content.uploads, count);
}
