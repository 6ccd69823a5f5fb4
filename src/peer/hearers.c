/*
 * Decides which peers may hear the words that this peer's user searches for. This is the only place for
 * a running peer; front/setup/where.c decides it for commands. Any thread.
 *
 * In another network, the addresses of the neighbours belong to strangers. A key keeps these out.
 * Without one, only a server can tell who is there, so it is asked anew for each search.
 */
#include "parts.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/net/keys.h"

#define SERVER_US (800 * CLOCK_US_PER_MS)

struct hearers {
    struct registrar *registrar;
    int64_t since_us;
    bool (*visit)(void *arg, const struct wire_peer_row *row);
    void *arg;
};

static bool pass_if_named(void *arg, const struct wire_peer_row *row)
{
    const struct hearers *h = arg;
    return !registrar_names(h->registrar, &row->addr, h->since_us) || h->visit(h->arg, row);
}

bool peer_walk_hearers(struct peer *p, bool (*visit)(void *arg, const struct wire_peer_row *row),
                       void *arg)
{
    struct hearers h = {p->registrar, clock_mono_us(), visit, arg};
    const struct patience patience = {.deadline_us = h.since_us + SERVER_US,
                                      .waker = p->env.stop.waker};
    bool changed = false;
    if (p->env.cfg.keeps_words)
        return true;
    if (net_keys_are_used()) {
        neighbours_walk(p->neighbours, visit, arg);
        return true;
    }
    if (neighbours_refresh(p->neighbours, &patience, false, &changed) != DI_OK)
        return neighbours_active(p->neighbours) == 0; /* then nobody is left out */
    neighbours_walk(p->neighbours, pass_if_named, &h);
    return true;
}
