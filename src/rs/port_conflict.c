/*
 * Arbitrates between two peers behind one NAT router that register with the same address and port.
 * If the second peer accepts tunnels, the server probes the port. The second peer gets the port
 * only if it is the one that responds there. Otherwise it must register under another port, which
 * serves only as an identifier. Runs on workers, and on the threads of probes.c.
 */
#include "internal.h"

#include <stdlib.h>
#include <string.h>

/* A parked REGISTER, waiting for a probe to show which peer listens on the contested port. */
struct parked_register {
    struct rs *rs;
    struct server_token token;
    struct addr remote;
    uint64_t tunnel_tag;
    size_t request_len;
    char request[];
};

/* Is a live peer other than the sender listed at `at`? */
static bool is_addr_taken(const struct service_request *q, const struct addr *at)
{
    struct registry *g = rs_from_request(q)->registry;
    struct peer_record other;
    struct sha256 own = {0};

    (void)registry_cookie_digest(q->parsed, &own);
    lock_acquire(&g->lock);
    const bool is_other =
        peer_index_find_addr(g->index, at, q->now_us, clock_wall_s(), &other) == DI_OK &&
        !sha256_equal(&own, &other.cookie_digest) && other.tunnel_tag != rs_tunnel_tag(q);
    const bool is_other_alive =
        is_other && !other.is_dead && !tethers_has_closed(&g->tethers, &other.cookie_digest);
    lock_release(&g->lock);
    return is_other_alive;
}

static void on_probed(void *arg, enum wire_reachable reachable)
{
    static const struct wire_fault taken = {
        409, "another peer is already registered at this address and port"};
    struct parked_register *c = arg;
    struct buf response;

    if (reachable == WIRE_REACHABLE_YES) {
        c->rs->port_owner_tags[c->tunnel_tag % RS_PROVEN_SLOTS] = c->tunnel_tag;
        server_serve_again(c->rs->service.server, c->token,
                           (struct slice){c->request, c->request_len});
    } else {
        buf_init(&response, WIRE_HEAD_MAX);
        wire_error_format(&response, WIRE_FRAMED, &taken);
        service_respond_parked(&c->rs->service, c->token, &c->remote, &response, NULL);
    }
    free(c);
}

bool rs_park_if_port_conflict(struct service_request *q, const struct addr *at)
{
    struct rs *rs = rs_from_request(q);
    const uint64_t tag = rs_tunnel_tag(q);

    if (tag == 0)
        return false;
    const bool has_won_probe =
        atomic_exchange(&rs->port_owner_tags[tag % RS_PROVEN_SLOTS], 0) == tag;
    if (has_won_probe || !is_addr_taken(q, at))
        return false;
    struct parked_register *c = malloc(sizeof(*c) + q->message.n);
    if (c == NULL) {
        service_send_failure(q, DI_NOMEM);
        return true;
    }
    service_close_if_requested(q->conn, q->parsed);
    *c = (struct parked_register){rs, server_conn_park(q->conn), *server_conn_remote(q->conn), tag,
                                  q->message.n};
    memcpy(c->request, q->message.p, c->request_len);
    q->status = 409;
    probes_submit_with_tag(rs->probes, at, tag, server_conn_rtt_us(q->conn), on_probed, c);
    return true;
}
