/*
 * Keeps the table of neighbours as the registration servers' list of peers has it. join/peer_lists.c gets
 * that list. Any thread.
 */
#include "neighbours_impl.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/text.h"
#include "p2pdi/common/client/originals.h"
#include "p2pdi/common/net/monitor.h"
#include "p2pdi/common/net/route.h"
#include "p2pdi/common/wire/line.h"
#include "p2pdi/peer/download/download.h"
#include "p2pdi/peer/join/registrar.h"
#include "p2pdi/peer/join/rs_client.h"

#include "policy.h"

#include <stdlib.h>
#include <string.h>

#define SAMPLE 64 /* peers asked for at a time when there are too many, once LIST_MAX are known */

enum change_kind { PEER_LEFT, PEER_MAY_BE_BACK, PEER_HAS_NEW_ID };

struct peer_change {
    struct addr addr;
    enum change_kind kind;
};

/* What one list changed. */
struct changes_seen {
    struct peer_change *list;
    size_t count, cap;
    bool changed; /* peers came or went, or a silent peer has allowed tunnels */
};

/* Leaves out a change that does not fit into memory: the other modules find out in time. */
static void add_change(struct changes_seen *seen, const struct addr *a, enum change_kind kind)
{
    if (ARRAY_ROOM(seen->list, seen->count, seen->cap))
        seen->list[seen->count++] = (struct peer_change){.addr = *a, .kind = kind};
}

/* ---- applying a list ------------------------------------------------------------------------ */

static void unlist_locked(struct neighbours *n, struct neighbour *e, struct changes_seen *seen)
{
    lock_assert_held(&n->lock);
    if (!e->listed)
        return;
    add_change(seen, &e->addr, PEER_LEFT);
    seen->changed = true;
    e->listed = false;
    e->version[0] = '\0';
    e->index = policy_index_after(e->index, INDEX_ON_LEAVE);
    n->active--;
    neighbours_release_locked(n, e);
}

/*
 * Does a row with this peer's address and port mean another peer? Behind a port forward such as
 * `ssh -L`, the server lists the peers of several machines at loopback.
 */
static bool is_namesake(const struct peer_env *env, const struct wire_peer_row *row)
{
    if (!addr_is_loopback(&row->addr))
        return false;
    if (row->tunnel.tag != 0)
        return row->tunnel.tag != env->tunnel_tag;
    /* Without a tag, the row is another's if this peer has registered with another port, or not at all. */
    return row->place == WIRE_PLACE_FORWARDED && env_offered_port(env) != row->addr.port;
}

static bool has_new_tunnel(const struct neighbour *e, const struct wire_peer_row *row)
{
    return row->tunnel.tag != 0 && row->tunnel.tag != e->row.tunnel.tag;
}

static enum di_err take_row_locked(struct neighbours *n, const struct wire_peer_row *row,
                                   int64_t now_us, struct changes_seen *seen)
{
    lock_assert_held(&n->lock);
    if (neighbours_is_self_locked(n, &row->addr)) {
        if (!is_namesake(n->env, row))
            return DI_OK;
        net_route_note_displaced(n->env->tunnel_tag);
    }
    struct neighbour *e = neighbours_get_locked(n, &row->addr);
    if (e == NULL)
        return DI_NOMEM;
    if (addr_is_any(&e->source) && n->env->cfg.search_state != NULL)
        (void)net_source(&e->addr, &e->source); /* sends nothing, and does not wait */
    if (!e->listed || e->row.peer != row->peer) {
        if (e->listed || e->named)
            add_change(seen, &e->addr, PEER_HAS_NEW_ID);
        n->active += e->listed ? 0 : 1;
        seen->changed = true;
    } else if (e->row.last_registered_s != row->last_registered_s ||
               e->row.registrations != row->registrations) {
        add_change(seen, &e->addr, PEER_MAY_BE_BACK);
    }
    /* A question that is under way may still fail, since it began without the tunnel. */
    if (e->listed && has_new_tunnel(e, row) &&
        (neighbour_has_failed(e) || !neighbour_has_told(e))) {
        e->has_untried_tunnel = true;
        seen->changed = true;
        add_change(seen, &e->addr, PEER_MAY_BE_BACK);
    }
    originals_note(n->env->sink.originals, &e->addr, strcmp(row->version, WIRE_LINE_VERSION) == 0);
    e->row = *row;
    e->listed = true;
    e->seen = n->lists;
    e->expires_us = now_us + row->ttl_s * CLOCK_US_PER_S;
    return DI_OK;
}

/*
 * Forgets peers that the list does not name. A sample names only some: then it forgets those that
 * were never asked, and those that do not answer and whose record has run out.
 */
static void unlist_unseen_locked(struct neighbours *n, bool sample, int64_t now_us,
                                 struct changes_seen *seen)
{
    struct neighbour *e = NULL, *next = NULL;
    lock_assert_held(&n->lock);
    HASH_ITER (hh, n->table, e, next) {
        bool lost = neighbour_is_new(e) || (neighbour_has_failed(e) && e->expires_us <= now_us);
        if (e->seen != n->lists && (!sample || (!neighbour_is_being_asked(e) && lost)))
            unlist_locked(n, e, seen);
    }
}

static enum di_err take_list(struct neighbours *n, const struct merged_list *list,
                             struct changes_seen *seen)
{
    int64_t now_us = clock_mono_us();
    enum di_err err = DI_OK;
    lock_acquire(&n->lock);
    if (n->lists <= list->number) { /* else another thread has got a newer list meanwhile */
        n->lists = list->number;
        for (size_t i = 0; i < list->count && err == DI_OK; i++)
            err = take_row_locked(n, &list->rows[i], now_us, seen);
        if (err == DI_OK)
            unlist_unseen_locked(n, list->is_sample, now_us, seen);
        n->too_many = list->active > LIST_MAX ? list->active : 0;
        /* Before it gives up a document, the peer asks for all, and so waits for the others. */
        if (list->is_partial && n->too_many == 0)
            n->too_many = n->active;
        STATS_SET(&n->env->stats, peers_active, (int64_t)n->active);
        STATS_SET(&n->env->stats, peers_known, (int64_t)HASH_COUNT(n->table));
    }
    lock_release(&n->lock);
    return err;
}

static int by_peer(const void *a, const void *b)
{
    const struct wire_peer_row *x = a, *y = b;
    return (x->peer > y->peer) - (x->peer < y->peer);
}

/* Copies the rows of all listed neighbours, by peer id, with the TTLs left. NULL: no memory. */
static struct wire_peer_row *copy_rows(struct neighbours *n, size_t *count)
{
    int64_t now_us = clock_mono_us();
    *count = 0;
    lock_acquire(&n->lock);
    struct wire_peer_row *rows = malloc((n->active + 1) * sizeof(*rows));
    for (const struct neighbour *e = n->table; e != NULL; e = e->hh.next) {
        if (rows == NULL || !e->listed || *count >= n->active)
            continue;
        int64_t left_us = e->expires_us - now_us;
        rows[*count] = e->row;
        rows[*count].tunnel.is_used = e->row.tunnel.tag != 0 && net_route_is_tunnel(&e->addr);
        rows[(*count)++].ttl_s = left_us > 0 ? (uint32_t)(left_us / CLOCK_US_PER_S) : 0;
    }
    lock_release(&n->lock);
    if (rows != NULL)
        qsort(rows, *count, sizeof(*rows), by_peer);
    return rows;
}

void neighbours_tell_ids(struct neighbours *n)
{
    struct sched_neighbours neighbours = {.has_far_server = n->env->has_far_server};
    neighbours.self = registrar_look(n->with.registrar).peer_id;
    lock_acquire(&n->lock);
    n->self_id = neighbours.self;
    for (const struct neighbour *e = n->table; e != NULL; e = e->hh.next) {
        if (e->listed && neighbours.count < SCHED_NEIGHBOURS_MAX) {
            neighbours.renewed_us[neighbours.count] =
                e->expires_us - WIRE_TTL_MAX_S * CLOCK_US_PER_S;
            neighbours.at[neighbours.count] = e->addr;
            neighbours.others[neighbours.count++] = e->row.peer;
        }
    }
    lock_release(&n->lock);
    downloads_set_neighbours(n->with.downloads, &neighbours);
}

static enum di_err emit_peers(struct neighbours *n)
{
    size_t count = 0;
    struct wire_peer_row *rows = copy_rows(n, &count);
    if (rows == NULL)
        return DI_NOMEM;
    emit(n->env, (struct peer_event){.kind = PEER_EV_PEERS, .rows = rows, .count = count});
    free(rows);
    return DI_OK;
}

/* How many peers the next list may have. 0: all. */
static uint64_t take_limit(struct neighbours *n)
{
    lock_acquire(&n->lock);
    uint64_t limit = n->want_all ? 0 : n->too_many > LIST_MAX ? SAMPLE : LIST_MAX;
    n->want_all = false;
    lock_release(&n->lock);
    return limit;
}

/* A download that waits for one peer's id has ignored the offers that came under another id. */
static void offer_again(struct neighbours *n, const struct addr *holder)
{
    const struct peer_get its = {.all = true, .has_from = true, .from = *holder};
    struct numbers rfcs = {0};
    struct holding *offers = NULL;
    size_t count = 0, kept = 0;
    if (select_wanted(n->with.catalog, &its, true, &rfcs) == DI_OK &&
        numbers_sort(&rfcs) == DI_OK &&
        select_offers(n->with.catalog, &rfcs, &offers, &count) == DI_OK)
        for (size_t i = 0; i < count; i++)
            if (addr_equal(&offers[i].holder, holder))
                offers[kept++] = offers[i];
    if (kept > 0)
        downloads_on_offers(n->with.downloads, offers, kept);
    free(offers);
    numbers_fini(&rfcs);
}

enum di_err neighbours_refresh(struct neighbours *n, const struct call_limits *limits, bool always,
                               bool *changed)
{
    struct changes_seen seen = {0};
    struct merged_list list;
    if (n->is_fixed)
        return DI_OK;
    enum di_err err = registrar_ask_lists(n->with.registrar, take_limit(n), limits, &list);
    if (err == DI_OK)
        err = take_list(n, &list, &seen);
    free(list.rows);
    for (size_t i = 0; i < seen.count; i++) {
        const struct addr *a = &seen.list[i].addr;
        if (seen.list[i].kind == PEER_LEFT) {
            catalog_drop_holder(n->with.catalog, a);
            downloads_holder_gone(n->with.downloads, a);
        } else if (seen.list[i].kind == PEER_HAS_NEW_ID) {
            offer_again(n, a);
        } else {
            downloads_holder_back(n->with.downloads, a);
        }
    }
    free(seen.list);
    if (seen.changed)
        neighbours_tell_ids(n);
    if (err == DI_OK && (always || seen.changed))
        err = emit_peers(n);
    if (changed != NULL && seen.changed)
        *changed = true;
    return err;
}

void neighbours_want_ttls(struct neighbours *n)
{
    registrar_forget_versions(n->with.registrar);
}

static enum di_err take_first_list(struct neighbours *n, const struct merged_list *list)
{
    struct changes_seen seen = {0};
    const enum di_err err = take_list(n, list, &seen);
    free(seen.list);
    neighbours_tell_ids(n);
    return err;
}

enum di_err neighbours_fix_list(struct neighbours *n, struct wire_peer_row *rows, size_t count)
{
    n->is_fixed = true;
    return take_first_list(n, &(struct merged_list){.rows = rows, .count = count});
}

bool neighbours_begin_with(struct neighbours *n, struct wire_peer_row *rows, size_t count,
                           bool is_partial)
{
    const struct merged_list list = {.rows = rows, .count = count, .is_partial = is_partial};
    return count < LIST_MAX && take_first_list(n, &list) == DI_OK && emit_peers(n) == DI_OK;
}

bool neighbours_list_is_fixed(const struct neighbours *n)
{
    return n->is_fixed;
}

/* ---- looking --------------------------------------------------------------------------------- */

void neighbours_walk(struct neighbours *n,
                     bool (*visit)(void *arg, const struct wire_peer_row *row), void *arg)
{
    size_t count = 0;
    struct wire_peer_row *rows = copy_rows(n, &count);
    for (size_t i = 0; i < count && visit(arg, &rows[i]); i++)
        continue;
    free(rows);
}

bool neighbours_is_where_it_was(struct neighbours *n, const struct addr *peer)
{
    struct addr source = {0};
    (void)net_source(peer, &source);
    lock_acquire(&n->lock);
    struct neighbour *e = neighbours_find_locked(n, peer);
    if (e != NULL && e->moved_us != 0 &&
        e->expires_us - WIRE_TTL_MAX_S * CLOCK_US_PER_S > e->moved_us)
        e->source = source;
    const bool is = e != NULL && addr_same_host(&source, &e->source);
    if (e != NULL && (is || e->moved_us == 0))
        e->moved_us = is ? 0 : clock_mono_us() + CLOCK_US_PER_S; /* TTLs are whole seconds */
    lock_release(&n->lock);
    return is;
}

enum di_err neighbours_resolve(struct neighbours *n, struct slice word, struct addr *out)
{
    uint64_t id = 0;
    enum di_err err = DI_NOT_FOUND;
    if (!text_parse_u64(word, UINT32_MAX, &id))
        return addr_parse(word, out) && out->port != 0 ? DI_OK : DI_NOT_FOUND;
    lock_acquire(&n->lock);
    for (const struct neighbour *e = n->table; e != NULL; e = e->hh.next) {
        if (e->listed && e->row.peer == id) {
            *out = e->addr;
            err = DI_OK;
        }
    }
    lock_release(&n->lock);
    return err;
}
