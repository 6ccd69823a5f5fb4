/*
 * Decides which peers may receive the user's search queries. This is the only such check in a
 * running peer; commands use the one in front/setup/cmd_context.c. Any thread.
 *
 * If the machine has moved to another network, the neighbours' addresses belong to strangers. A
 * network key keeps strangers out. Without a key, only a server can confirm which peer has an
 * address, so the servers are queried again for each search.
 */
#include "peer_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/net/keys.h"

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
        neighbours_walk(p->neighbours, visit, arg);
        return true;
    }
    registrar_want_full_lists(p->registrar);
    /* If this fails, no peer counts as freshly listed, and so no peer gets the query. */
    (void)purpose_query_servers(&p->queries, LIST_FOR_READER);
    neighbours_walk(p->neighbours, visit_if_listed, &h);
    return !h.has_skipped;
}
