/*
 * Decides between two peers behind one NAT router that register with the same address and port. If
 * the second peer accepts tunnels, the server probes the port. The second peer gets the port only
 * if it is the one that answers there. Otherwise it must register under another port, which only
 * serves as its name. Runs on workers, and on the threads of probes.c.
 */
#include "internal.h"

#include <stdlib.h>
#include <string.h>

/* A parked REGISTER that waits until a probe shows which peer answers at the contested port. */
struct conflict {
    struct rs *rs;
    struct server_token token;
    struct addr remote;
    uint64_t tag;
    size_t len;
    char request[];
};

/* Is a living peer other than the sender listed at `at`? */
static bool is_taken(const struct service_request *q, const struct addr *at)
{
    struct registry *g = rs_of(q)->registry;
    struct peer_record other;
    struct sha256 own = {0};

    (void)!registry_cookie(q->wire, &own);
    lock_acquire(&g->lock);
    const bool is_other =
        peer_index_find_addr(g->index, at, q->now_us, clock_wall_s(), &other) == DI_OK &&
        !sha256_equal(&own, &other.cookie) && other.tunnel_tag != rs_tunnel_tag(q);
    const bool other_lives =
        is_other && !other.dead && !tethers_has_closed(&g->tethers, &other.cookie);
    lock_release(&g->lock);
    return other_lives;
}

static void on_probed(void *arg, enum wire_reachable reachable)
{
    static const struct wire_fault taken = {
        409, "another peer is already registered at this address and port"};
    struct conflict *c = arg;
    struct buf answer;

    if (reachable == WIRE_REACHABLE_YES) {
        c->rs->proven[c->tag % RS_PROVEN_PLACES] = c->tag;
        server_serve_again(c->rs->service.server, c->token, (struct slice){c->request, c->len});
    } else {
        buf_init(&answer, WIRE_HEAD_MAX);
        wire_error_format(&answer, WIRE_FRAMED, &taken);
        service_respond(&c->rs->service, c->token, &c->remote, &answer, NULL);
    }
    free(c);
}

bool rs_conflict_makes_wait(struct service_request *q, const struct addr *at)
{
    struct rs *rs = rs_of(q);
    const uint64_t tag = rs_tunnel_tag(q);

    if (tag == 0)
        return false;
    const bool has_won_probe = atomic_exchange(&rs->proven[tag % RS_PROVEN_PLACES], 0) == tag;
    if (has_won_probe || !is_taken(q, at))
        return false;
    struct conflict *c = malloc(sizeof(*c) + q->message.n);
    if (c == NULL) {
        service_send_failure(q, DI_NOMEM);
        return true;
    }
    service_close_if_requested(q->conn, q->wire);
    *c = (struct conflict){rs, server_conn_park(q->conn), *server_conn_remote(q->conn), tag,
                           q->message.n};
    memcpy(c->request, q->message.p, c->len);
    q->status = 409;
    probes_identify(rs->probes, at, tag, server_conn_rtt_us(q->conn), on_probed, c);
    return true;
}
