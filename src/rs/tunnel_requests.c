/*
 * Handles TUNNEL requests, the rendezvous of a client with a peer behind NAT. Also handles the
 * Tunnel field, with which a peer accepts tunnels (PROTOCOL.md, "Tunnels"). Runs on workers.
 */
#include "internal.h"

#include "p2pdi/common/server/tunnel.h"

uint64_t rs_tunnel_tag(const struct service_request *q)
{
    const struct wire_request *w = q->parsed;

    if (!w->allows_tunnels || w->nonce.n == 0 || rs_from_request(q)->tunnels == NULL)
        return 0;
    return wire_tunnel_tag(w->nonce);
}

void rs_set_tunnel_consent_locked(const struct service_request *q, const struct peer_record *r,
                                  uint64_t tag)
{
    struct rs *rs = rs_from_request(q);
    struct registry *g = rs->registry;
    const int64_t rtt_us = tag != 0 ? server_conn_rtt_us(q->conn) : 0;
    struct peer_record changed;

    peer_index_set_tunnel(g->index, &r->cookie_digest, tag, (uint32_t)rtt_us);
    if (tag != r->tunnel_tag && g->on_change != NULL &&
        peer_index_find(g->index, &r->cookie_digest, q->now_us, clock_wall_s(), &changed) == DI_OK)
        g->on_change(g->on_change_arg, &changed);
    if (tag == 0 && r->tunnel_tag != 0)
        tunnels_close_for_peer(rs->tunnels, r->peer_id);
    /* Announce all waiting tunnels again, in case the peer's last connection lost the signals. */
    if (tag != 0)
        tethers_expect_tunnels(&g->tethers, &r->cookie_digest,
                               tunnels_waiting_count(rs->tunnels, r->peer_id));
}

/*
 * Can the server announce a tunnel to this peer, immediately or very soon? If the peer's tether has
 * just closed, a TCP proxy may have dropped it, and the peer will reconnect. A peer whose port the
 * server could connect to is not behind a proxy, so it has probably exited.
 */
static bool can_accept_tunnel_locked(struct registry *g, const struct peer_record *r)
{
    if (!tethers_has_closed(&g->tethers, &r->cookie_digest))
        return true;
    return !r->is_reachable && tethers_has_just_closed(&g->tethers, &r->cookie_digest);
}

/*
 * Queues a client for a tunnel, and signals the peer to connect. Returns an error status, or
 * returns 0 and takes ownership of `fd`.
 */
static int request_tunnel(const struct service_request *q, int fd, struct wire_fault *fault)
{
    struct registry *g = rs_from_request(q)->registry;
    struct peer_record r;

    lock_acquire(&g->lock);
    const bool is_found = peer_index_find_tunnel(g->index, q->parsed->peer_id, q->now_us,
                                                 clock_wall_s(), &r) == DI_OK;
    const bool is_alive = is_found && r.is_active && !r.is_dead;
    const bool serves_by_tunnel =
        is_alive && r.addr.port == q->parsed->port && can_accept_tunnel_locked(g, &r);
    lock_release(&g->lock);
    if (!serves_by_tunnel)
        return wire_fault_set(fault, 404,
                              "no peer with this ID and port accepts tunnel connections");
    if (tunnels_add(rs_from_request(q)->tunnels, r.peer_id, fd, server_conn_remote(q->conn),
                    fault) != 0)
        return fault->status;
    lock_acquire(&g->lock);
    tethers_signal_tunnel(&g->tethers, &r.cookie_digest);
    lock_release(&g->lock);
    return 0;
}

/* Joins a peer to the client that has waited longest. Returns an error status, or 0 and takes fd. */
static int accept_tunnel(struct service_request *q, int fd, struct wire_fault *fault)
{
    struct registry *g = rs_from_request(q)->registry;
    struct peer_record r;
    struct sha256 cookie;

    lock_acquire(&g->lock);
    const bool is_known =
        registry_cookie_digest(q->parsed, &cookie) == DI_OK &&
        peer_index_find(g->index, &cookie, q->now_us, clock_wall_s(), &r) == DI_OK;
    lock_release(&g->lock);
    if (!is_known)
        return wire_fault_set(fault, 401, "unknown cookie");
    q->peer_id = r.peer_id;
    if (r.tunnel_tag == 0 || !tunnels_join(rs_from_request(q)->tunnels, &r, fd))
        return wire_fault_set(fault, 404, "no client is waiting for a tunnel to this peer");
    return 0;
}

void rs_on_tunnel(struct service_request *q)
{
    const int fd = server_tunnel_detach(q->conn, !q->parsed->has_cookie);
    struct wire_fault fault;
    int status;

    if (q->parsed->has_cookie)
        status = accept_tunnel(q, fd, &fault);
    else
        status = request_tunnel(q, fd, &fault);
    /*
     * Tunnels have their own limits, so exempt them from the per-address connection limit.
     * Otherwise they could keep a classroom behind one NAT router from registering.
     */
    if (status == 0 || status == 503 || q->peer_id != 0)
        server_conn_exempt_from_quota(q->conn);
    if (status != 0) {
        q->status = status;
        STATS_ADD(q->service->stats, request_errors_total, 1);
        tunnel_refuse(rs_from_request(q), fd, server_conn_remote(q->conn), &fault);
    }
}
