/* Starts and stops the registration server, and maps each message to its handler. */
#include "internal.h"
#include "snapshot.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/server/tunnel.h"

#include <stdio.h>
#include <stdlib.h>

#define IDLE_TIMEOUT_US (300 * CLOCK_US_PER_S)
#define STOP_GRACE_US CLOCK_US_PER_S

/*
 * Serves a browser, a script or Prometheus (PROTOCOL.md "HTTP"). No page reveals a peer's cookie.
 */
static void on_http(struct service_request *q)
{
    static const struct service_route lists[] = {
        {"/", RS_LIST_HTML, "text/html; charset=utf-8", .has_addresses = true},
        {"/peers.tsv", RS_LIST_ROWS, "text/tab-separated-values; charset=utf-8",
         .has_addresses = true},
        {"/peers.json", RS_LIST_JSON, "application/json", .has_addresses = true},
    };
    const bool is_library_request = rs_is_library_request(q->parsed);
    const bool needs_metrics = is_library_request || slice_equal(q->parsed->target, SLICE("/"));
    if (needs_metrics && peer_metrics_park_if_stale(rs_from_request(q)->peer_metrics, q))
        return;
    const struct addr local = rs_list_local_addr(q->conn);
    struct registry *g = rs_from_request(q)->registry;
    lock_acquire(&g->lock);
    (void)registry_tick_locked(g); /* updates the count of active peers for /metrics */
    tethers_update_gauges(&g->tethers, g->stats);
    lock_release(&g->lock);
    STATS_ADD(q->service->stats, http_total, 1);
    if (is_library_request)
        rs_redirect_to_library(q);
    else
        service_serve_http_path(q, lists, ARRAY_COUNT(lists), &local);
}

static void map_error_to_fault(struct wire_fault *fault, enum di_err err)
{
    if (err == DI_NOT_FOUND)
        wire_fault_set(
            fault, 401,
            "the Cookie field is missing or not recognised; register again without a cookie");
    else if (err == DI_EXISTS)
        wire_fault_set(fault, 401,
                       "another running peer is using this cookie (was the machine cloned?); "
                       "register again without a cookie");
    else if (err == DI_CLOSED)
        wire_fault_set(
            fault, 404,
            "the registration is inactive or belongs to another address; register again");
    else if (err == DI_LIMIT)
        wire_fault_set(fault, 503, "the registry is full");
}

static void on_tick(struct service *s, int64_t now_us)
{
    struct rs *rs = s->owner;
    lock_acquire(&rs->registry->lock);
    (void)registry_tick_locked(rs->registry);
    lock_release(&rs->registry->lock);
    list_cache_evict_stale(s->list_cache, now_us);
}

static const struct service_role role = {
    .name = "rs",
    .handler = {[WIRE_REGISTER] = rs_on_register,
                [WIRE_LEAVE] = rs_on_leave,
                [WIRE_KEEP_ALIVE] = rs_on_keep_alive,
                [WIRE_PQUERY] = rs_on_pquery,
                [WIRE_TUNNEL] = rs_on_tunnel,
                [WIRE_HTTP_GET] = on_http,
                [WIRE_HTTP_HEAD] = on_http},
    .wrong_role_text = "this is a registration server; send this request to a peer",
    .customise_fault = map_error_to_fault,
    .on_served = rs_view_record_request,
    .on_parked_response = rs_view_record_parked_response,
    .tick = on_tick,
    .complete_poll = rs_resume_poll,
    .list_zstd_level = CODING_LEVEL_FAST,
};

enum di_err rs_start(const struct rs_config *cfg, struct rs **out, char why[DI_WHY_SIZE])
{
    struct rs *rs = calloc(1, sizeof(*rs));
    snprintf(why, DI_WHY_SIZE, "out of memory");
    if (rs == NULL)
        return DI_NOMEM;
    lock_init(&rs->tracer.lock);
    rs->tracer.trace = cfg->trace;
    rs->tracer.arg = cfg->trace_arg;
    rs->started_at_us = clock_mono_us();

    enum di_err err =
        registry_open(cfg->state_dir, cfg->records_max, &rs->stats, &rs->registry, why);
    if (err == DI_OK)
        err = probes_new(&rs->probes);
    if (err == DI_OK && !cfg->refuses_tunnels) {
        rs->registry->relays_tunnels = true;
        err = tunnels_new(rs, server_tunnels_max(), cfg->tunnel_rate, &rs->tunnels);
    }
    if (err == DI_OK)
        err = peer_metrics_new(rs, &rs->peer_metrics);
    if (err == DI_OK)
        err = liveness_new(rs, cfg->dead_after_us, &rs->liveness);
    rs->service =
        (struct service){.role = &role, .owner = rs, .stats = &rs->stats, .tracer = &rs->tracer};
    if (err == DI_OK)
        err = service_init(&rs->service, &rs_list_source);
    if (err == DI_OK && cfg->on_change != NULL)
        err = rs_view_start(rs, cfg);
    if (err == DI_OK)
        err = service_start(&rs->service,
                            (struct server_config){.listen_addr = cfg->listen_addr,
                                                   .listen_failed = cfg->listen_failed,
                                                   .worker_count = cfg->worker_count,
                                                   .idle_timeout_us = IDLE_TIMEOUT_US},
                            why);
    if (err != DI_OK) {
        rs_stop(rs);
        return err;
    }
    liveness_resume(rs->liveness);
    *out = rs;
    return DI_OK;
}

void rs_stop(struct rs *rs)
{
    if (rs == NULL)
        return;
    /*
     * The store's writer responds to parked requests until the store is closed. The stopped server
     * discards those responses.
     */
    service_stop(&rs->service, STOP_GRACE_US);
    tunnels_free(rs->tunnels);
    liveness_free(rs->liveness);
    peer_metrics_free(rs->peer_metrics);
    probes_free(rs->probes); /* before the registry closes, since probes write to it */
    registry_close(rs->registry);
    rs_view_free(rs);
    service_fini(&rs->service);
    lock_fini(&rs->tracer.lock);
    free(rs);
}

const struct addr *rs_addr(const struct rs *rs)
{
    return server_addr(rs->service.server);
}

void rs_adopt_conn(struct rs *rs, struct server_conn *c)
{
    /* The connection counts against our per-address limit, not the other server's. */
    server_conn_exempt_from_quota(c);
    server_conn_hand_over(c, rs->service.server);
}
