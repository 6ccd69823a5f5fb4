/* Updates the tables of peers and of the RFC index for a snapshot. The screen's thread. */
#include "view_impl.h"

#include "p2pdi/common/net/unreached.h"
#include "p2pdi/library/store/library.h"
#include "p2pdi/peer/catalog/catalog.h"
#include "p2pdi/peer/discover/neighbours.h"

#include <stdlib.h>
#include <string.h>

void view_cut_rows(struct rows *rows, size_t count)
{
    while (rows->count > count && rows_remove(rows, rows->count - 1))
        continue;
}

void view_set_text(struct shared_text **to, struct shared_text *text)
{
    shared_text_ref(text);
    shared_text_unref(*to);
    *to = text;
}

/* ---- holders and peers ----------------------------------------------------------------------- */

struct holder_row *view_holder(struct peer_view *v, const struct addr *a)
{
    struct holder_row *h = NULL;
    HASH_FIND(hh, v->holders, a, sizeof(*a), h);
    if (h != NULL)
        return h;
    h = calloc(1, sizeof(*h));
    if (h == NULL)
        return NULL;
    h->addr = *a;
    HASH_ADD(hh, v->holders, addr, sizeof(h->addr), h);
    if (!hash_was_added(h)) {
        free(h);
        return NULL;
    }
    return h;
}

struct peer_walk_state {
    struct peer_view *v;
    struct neighbours *neighbours;
    int64_t now_us;
    bool knows_all; /* the table of documents has all that the peer knows */
    size_t count;
};

static bool same_peer(const struct snap_peer *a, const struct snap_peer *b)
{
    return a->peer == b->peer && a->documents == b->documents && a->asked == b->asked &&
           a->failed == b->failed && addr_equal(&a->addr, &b->addr) && a->name == b->name &&
           a->reachable == b->reachable && a->expires_us == b->expires_us &&
           a->down_bps == b->down_bps && a->sent_bytes == b->sent_bytes && a->up_bps == b->up_bps &&
           a->rfc == b->rfc && a->is_silent == b->is_silent && a->is_isolated == b->is_isolated;
}

/* Does the network keep this machine from a peer that the server reaches? */
static bool is_isolated(const struct wire_peer_row *row, const struct dealings *dealings)
{
    const bool lacks_direct_way = dealings->needs_tunnel || row->tunnel.is_used;

    return lacks_direct_way && unreached_why(row, DI_TIMEOUT).cause == UNREACHED_ISOLATED;
}

static bool see_peer(void *arg, const struct wire_peer_row *row)
{
    struct peer_walk_state *w = arg;
    struct rows *rows = &w->v->board.content.peers;
    struct holder_row *h = view_holder(w->v, &row->addr);
    if (!row->active || h == NULL)
        return true;
    if (h->peer != row->peer) {
        h->peer = row->peer;
        w->v->look_again = true;
    }

    struct dealings dealings = neighbours_dealings(w->neighbours, &row->addr);
    if (strcmp(shared_text_str(h->name), row->name) != 0) {
        shared_text_unref(h->name);
        h->name = *row->name != '\0' ? shared_text_new(slice_of(row->name)) : NULL;
        w->v->look_again = true;
    }
    struct snap_peer want = {.peer = row->peer,
                             .documents = h->documents,
                             .addr = row->addr,
                             .name = h->name,
                             .asked = dealings.asked && (w->knows_all || h->documents > 0),
                             .failed = dealings.failed,
                             .is_isolated = is_isolated(row, &dealings),
                             .reachable = row->tunnel.is_used ? SNAP_REACHABLE_TUNNEL
                                                              : (enum snap_reachable)row->reachable,
                             .expires_us = w->now_us + (int64_t)row->ttl_s * CLOCK_US_PER_S,
                             .down_bps = h->bps,
                             .up_bps = h->up_bps,
                             .rfc = h->rfc,
                             .is_silent = h->is_silent,
                             .sent_bytes = h->sent_bytes};
    const struct snap_peer *is = w->count < rows->count ? rows_at(rows, w->count) : NULL;
    /* The RS tells whole seconds: while the TTL runs down as it should, the shown end stays. */
    if (is != NULL && is->peer == want.peer &&
        llabs(is->expires_us - want.expires_us) < 3 * CLOCK_US_PER_S / 2)
        want.expires_us = is->expires_us;
    if (is == NULL || !same_peer(is, &want)) {
        struct snap_peer *to = is != NULL ? rows_edit(rows, w->count) : rows_append(rows);
        if (to != NULL) {
            struct shared_text *name = to->name;
            *to = want;
            to->name = name;
            view_set_text(&to->name, want.name);
        } else if (is == NULL)
            return false;
    }
    w->count++;
    return true;
}

void view_look_at_peers(struct peer_view *v, struct peer *p, int64_t now_us)
{
    char version[CHANGES_VERSION_SIZE];
    struct peer_walk_state w = {.v = v, .neighbours = peer_modules(p).neighbours, .now_us = now_us};
    catalog_version(peer_modules(p).catalog, RFC_SCOPE_ALL, version);
    w.knows_all = strcmp(version, v->index_version) == 0;
    peer_walk_peers(p, see_peer, &w);
    view_cut_rows(&v->board.content.peers, w.count);
}

/* ---- index ----------------------------------------------------------------------------------- */

/*
 * The document that is being read. The catalog names documents by number, so the table's rows are
 * in that order. The rows of a document follow each other; first comes that of this peer.
 */
struct index_walk_state {
    struct peer_view *v;
    size_t count; /* documents read before */
    struct snap_rfc doc;
    char title[RFC_TITLE_SIZE];
};

/* The row where the document goes, as it is; NULL: there is none yet. */
static const struct snap_rfc *row_before(const struct index_walk_state *w)
{
    const struct rows *rows = &w->v->board.content.rfcs;
    return w->count < rows->count ? rows_at(rows, w->count) : NULL;
}

static void take_title(struct index_walk_state *w, const char *title)
{
    const struct snap_rfc *is = row_before(w);
    size_t n = strnlen(title, sizeof(w->title));
    /* Cleaning takes long. What is on the screen already is clean. */
    if (is != NULL && n < sizeof(w->title) && strcmp(shared_text_str(is->title), title) == 0)
        memcpy(w->title, title, n + 1);
    else
        (void)text_clean(w->title, sizeof(w->title), slice_of(title));
}

static void put_rfc(struct index_walk_state *w)
{
    struct rows *rows = &w->v->board.content.rfcs;
    struct snap_rfc *d = &w->doc;
    const struct snap_rfc *is = row_before(w);
    if (d->rfc == 0)
        return;
    bool same_title = is != NULL && strcmp(shared_text_str(is->title), w->title) == 0;
    if (is != NULL && is->rfc == d->rfc && d->state == SNAP_RFC_KNOWN &&
        is->state == SNAP_RFC_WANTED)
        d->state = SNAP_RFC_WANTED; /* view_look_at_wanted corrects it */
    if (!same_title || is->rfc != d->rfc || is->state != d->state ||
        is->size_bytes != d->size_bytes || is->format != d->format || is->holders != d->holders ||
        memcmp(is->holder, d->holder, sizeof(d->holder)) != 0) {
        struct snap_rfc *row = is != NULL ? rows_edit(rows, w->count) : rows_append(rows);
        if (row == NULL)
            return;
        d->title = row->title;
        if (!same_title) {
            shared_text_unref(row->title);
            d->title = shared_text_new(slice_of(w->title));
        }
        *row = *d;
    }
    w->count++;
}

static bool see_entry(void *arg, const struct rfc_entry *e)
{
    struct index_walk_state *w = arg;
    if (e->rfc != w->doc.rfc) {
        put_rfc(w);
        w->doc = (struct snap_rfc){.rfc = e->rfc};
        w->title[0] = '\0';
    }
    if (w->title[0] == '\0' && e->title != NULL)
        take_title(w, e->title);
    if (w->doc.size_bytes == 0)
        w->doc.size_bytes = e->size_bytes;
    if (e->own) {
        w->doc.state = SNAP_RFC_HELD;
        if (e->format != LIBRARY_TXT)
            w->doc.format = library_format_suffix((enum library_format)e->format);
        return true;
    }
    if (w->doc.format != NULL) { /* others have the text */
        w->doc.format = NULL;
        w->doc.state = SNAP_RFC_KNOWN;
        w->doc.size_bytes = e->size_bytes;
    }
    struct holder_row *h = view_holder(w->v, &e->holder);
    if (h != NULL)
        h->documents++;
    if (h != NULL && h->peer != 0) {
        /* Keeps the lowest ids, in order. */
        uint32_t peer = h->peer;
        for (size_t i = 0; i < SNAP_HOLDERS_MAX && peer != 0; i++)
            if (w->doc.holder[i] == 0 || w->doc.holder[i] > peer) {
                uint32_t swap = w->doc.holder[i];
                w->doc.holder[i] = peer;
                peer = swap;
            }
        if (peer != 0 && peer == w->v->chosen)
            w->doc.holder[SNAP_HOLDERS_MAX - 1] = peer;
    }
    w->doc.holders++;
    return true;
}

const struct snap_rfc *view_find_rfc(const struct peer_view *v, uint32_t rfc)
{
    const struct rows *rows = &v->board.content.rfcs; /* by number */
    size_t low = 0, high = rows->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const struct snap_rfc *r = rows_at(rows, middle);
        if (r->rfc == rfc)
            return r;
        if (r->rfc < rfc)
            low = middle + 1;
        else
            high = middle;
    }
    return NULL;
}

void view_look_at_index(struct peer_view *v, struct peer *p, int64_t now_us)
{
    char version[CHANGES_VERSION_SIZE];
    catalog_version(peer_modules(p).catalog, RFC_SCOPE_ALL, version);
    lock_acquire(&v->lock);
    bool changed = v->index_changed || strcmp(version, v->index_version) != 0;
    bool due =
        rows_are_due(v->board.content.rfcs.count, now_us - v->indexed_at_us, v->index_cost_us);
    if (changed && due)
        v->index_changed = false;
    lock_release(&v->lock);
    if (!changed || !due)
        return;

    int64_t begin_us = clock_mono_us();
    struct index_walk_state w = {.v = v};
    for (struct holder_row *h = v->holders; h != NULL; h = h->hh.next)
        h->documents = 0;
    catalog_walk(peer_modules(p).catalog, RFC_SCOPE_SCREEN, v->index_version, see_entry, &w);
    put_rfc(&w);
    view_cut_rows(&v->board.content.rfcs, w.count);
    v->look_again = v->look_again || v->lack_titles;
    v->indexed_at_us = now_us;
    v->index_cost_us = clock_mono_us() - begin_us;
}
