/*
 * Finds the peers for a search or a page, and decides which may receive the user's queries. This is
 * the only such check in a running peer; commands use the one in front/setup/cmd_context.c. Any
 * thread.
 *
 * If the machine has moved to another network, the neighbours' addresses belong to strangers. A
 * network key keeps strangers out. Without a key, only a server can confirm which peer has an
 * address, so the servers are queried again for each search.
 */
#include "peer_impl.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/net/keys.h"
#include "p2pdi/peer/catalog/select.h"

#include <stdlib.h>

struct neighbour_census {
    struct neighbours *neighbours;
    size_t count;
    bool has_unknown_index; /* a neighbour that should be reachable has never responded */
};

static bool count_neighbour(void *arg, const struct wire_peer_row *row)
{
    struct neighbour_census *c = arg;
    const struct neighbour_history history = neighbours_history(c->neighbours, &row->addr);
    c->count++;
    if (!history.has_responded && !history.is_firewalled && !row->is_dead)
        c->has_unknown_index = true;
    return true;
}

static struct neighbour_census take_census(struct peer *p)
{
    struct neighbour_census c = {.neighbours = p->neighbours};
    neighbours_walk(p->neighbours, count_neighbour, &c);
    return c;
}

/* Asks the servers for peers. Returns false if none has responded, and no peer is known either. */
static bool refresh_neighbours(struct peer *p)
{
    const bool has_server = p->env.cfg.rs_count > 0 || p->env.cfg.rs_names != NULL;
    return purpose_query_servers(&p->queries, LIST_FOR_READER) == DI_OK || !has_server ||
           take_census(p).count > 0;
}

struct stranded_search {
    struct neighbours *neighbours;
    struct addr *silent; /* the neighbours that have stopped responding */
    size_t silent_count, silent_cap;
    uint32_t rfc;
    bool is_stranded; /* all holders of `rfc` so far are silent */
};

static bool add_if_silent(void *arg, const struct wire_peer_row *row)
{
    struct stranded_search *s = arg;
    if (neighbours_history(s->neighbours, &row->addr).has_failed &&
        ARRAY_ROOM(s->silent, s->silent_count, s->silent_cap))
        s->silent[s->silent_count++] = row->addr;
    return true;
}

static bool visit_until_stranded(void *arg, const struct rfc_entry *e)
{
    struct stranded_search *s = arg;
    if (select_is_refused(e))
        return true;
    if (e->rfc != s->rfc && s->is_stranded)
        return false;
    if (e->rfc != s->rfc || s->is_stranded)
        s->is_stranded = !e->is_own && addr_is_among(s->silent, s->silent_count, &e->holder);
    s->rfc = e->rfc;
    return true;
}

/* Is there an RFC that only silent neighbours hold? The catalog cannot tell for a second library. */
static bool has_stranded_rfc(struct peer *p)
{
    struct stranded_search s = {.neighbours = p->neighbours};
    struct catalog_counts n;
    catalog_count(p->catalog, &n);
    if (n.document_count > n.held_count && p->env.cfg.second_library == NULL)
        neighbours_walk(p->neighbours, add_if_silent, &s);
    if (s.silent_count > 0)
        catalog_walk(p->catalog, RFC_SCOPE_ALL, NULL, visit_until_stranded, &s);
    free(s.silent);
    return s.is_stranded;
}

enum refresh_result peer_refresh_catalog(struct peer *p)
{
    if (!refresh_neighbours(p))
        return REFRESH_PARTIAL;
    const struct query all = purpose_make_query(ASK_FOR_READER, clock_mono_us());
    if (query_many(&p->queries, &all) != DI_OK)
        log_write(LOG_DEBUG, "no other peer has sent its index");
    if (has_stranded_rfc(p))
        return REFRESH_STRANDED;
    return take_census(p).has_unknown_index ? REFRESH_PARTIAL : REFRESH_COMPLETE;
}

struct search_peer_walk {
    struct peer *peer;
    int64_t since_us;
    bool (*visit)(void *arg, const struct wire_peer_row *row);
    void *arg;
    bool has_skipped;
};

static bool visit_if_listed(void *arg, const struct wire_peer_row *row)
{
    struct search_peer_walk *h = arg;
    const bool is_eligible = neighbours_is_same_network(h->peer->neighbours, &row->addr) &&
                             registrar_is_listed_alive(h->peer->registrar, row, h->since_us);
    if (!is_eligible) {
        h->has_skipped = true;
        return true;
    }
    return h->visit(h->arg, row);
}

bool peer_walk_search_peers(struct peer *p,
                            bool (*visit)(void *arg, const struct wire_peer_row *row), void *arg)
{
    struct search_peer_walk h = {p, clock_mono_us(), visit, arg, false};
    if (p->env.cfg.is_search_private)
        return true;
    if (net_keys_are_used()) {
        const bool has_list = take_census(p).count > 0 || refresh_neighbours(p);
        neighbours_walk(p->neighbours, visit, arg);
        return has_list;
    }
    registrar_want_full_lists(p->registrar);
    /* If this fails, no peer counts as freshly listed, and so no peer gets the query. */
    const bool has_list = refresh_neighbours(p);
    neighbours_walk(p->neighbours, visit_if_listed, &h);
    return has_list && !h.has_skipped;
}
