/*
 * Decides which peers may receive the search queries of this peer's user. A running peer decides
 * that only here; front/setup/cmd_context.c decides it for commands. Any thread.
 *
 * If the machine has moved to another network, the neighbours' addresses belong to strangers. A
 * network key keeps strangers out. Without a key, only a server can tell who is at an address, so
 * the servers are asked anew for each search.
 */
#include "peer_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/net/keys.h"

struct search_peers {
    struct peer *peer;
    int64_t since_us;
    bool (*visit)(void *arg, const struct wire_peer_row *row);
    void *arg;
    bool has_left_out;
};

static bool pass_if_named(void *arg, const struct wire_peer_row *row)
{
    struct search_peers *h = arg;
    const bool may_hear = neighbours_is_where_it_was(h->peer->neighbours, &row->addr) &&
                          registrar_names(h->peer->registrar, row, h->since_us);
    if (!may_hear) {
        h->has_left_out = true;
        return true;
    }
    return h->visit(h->arg, row);
}

bool peer_walk_search_peers(struct peer *p,
                            bool (*visit)(void *arg, const struct wire_peer_row *row), void *arg)
{
    struct search_peers h = {p, clock_mono_us(), visit, arg, false};
    if (p->env.cfg.keeps_words)
        return true;
    if (net_keys_are_used()) {
        neighbours_walk(p->neighbours, visit, arg);
        return true;
    }
    registrar_want_whole_lists(p->registrar);
    /* If this fails, no peer counts as freshly listed, and so no peer gets the query. */
    (void)purpose_ask_servers(&p->queries, LIST_FOR_READER);
    neighbours_walk(p->neighbours, pass_if_named, &h);
    return !h.has_left_out;
}
