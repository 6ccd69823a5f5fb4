/*
 * Collects what the server's dashboard shows: the peers' records, the last requests, and request
 * rates. Workers write the data, and the dashboard's thread takes snapshots of it.
 */
#include "snapshot.h"
#include "internal.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/net/keys.h"
#include "p2pdi/common/stats/snapshot.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NO_ROW UINT32_MAX
/* Without a dashboard, the server keeps few requests, and limits the rate of their heads. */
#define UNWATCHED_REQUESTS_MAX 256 /* see rows_drop_front */
#define UNWATCHED_HEADS_BURST 50
#define UNWATCHED_HEADS_GAP_US (500 * CLOCK_US_PER_MS)
#define OUTSIDERS_US (60 * CLOCK_US_PER_S) /* a refused peer retries within this time */

struct rs_view {
    void (*on_change)(void *arg);
    void *on_change_arg;
    _Atomic(bool) is_notified; /* on_change() was called since the last snapshot */
    _Atomic(bool)
        has_dashboard; /* a dashboard is open: from the first snapshot until rs_stop_snapshots */
    _Atomic(int64_t) heads_due_us; /* without a dashboard, heads are dropped until then */

    struct lock lock; /* guards the fields below */
    struct snap_builder board;
    uint32_t *row_by_peer; /* maps a peer id to its row in the dashboard's table, or to NO_ROW */
    size_t row_by_peer_count, row_by_peer_cap;
    int64_t second_start_us, minute_start_us; /* start of the current samples */
    int64_t requests_at_sample[SNAP_REQUEST_KINDS], errors_at_sample;
    int64_t registrations_at_minute_start;
    int64_t logged_refusal_count; /* key refusals already reported in the log */
    int64_t refusals_log_due_us;  /* earliest time to log further refusals */
};

static void notify_dashboard(struct rs_view *v)
{
    if (!atomic_load_explicit(&v->is_notified, memory_order_relaxed) &&
        !atomic_exchange(&v->is_notified, true))
        v->on_change(v->on_change_arg);
}

/* ---- records --------------------------------------------------------------------------------- */

static bool grow_row_map(struct rs_view *v, uint32_t peer)
{
    while (v->row_by_peer_count <= peer) {
        if (!ARRAY_ROOM(v->row_by_peer, v->row_by_peer_count, v->row_by_peer_cap))
            return false;
        v->row_by_peer[v->row_by_peer_count++] = NO_ROW;
    }
    return true;
}

static void set_text(struct shared_text **t, const char *text)
{
    if (*t != NULL && strcmp(shared_text_str(*t), text) == 0)
        return;
    shared_text_unref(*t);
    *t = NULL;
    if (text[0] != '\0')
        *t = shared_text_new(slice_of(text));
}

/* Adds or updates the record's row in the dashboard. If memory runs out, nothing changes. */
static void update_row_locked(struct rs_view *v, const struct peer_record *r)
{
    struct rows *rows = &v->board.content.records;
    lock_assert_held(&v->lock);
    if (r->peer_id > UINT32_MAX / 8 || !grow_row_map(v, r->peer_id))
        return;
    uint32_t *at = &v->row_by_peer[r->peer_id];
    struct snap_record *row;
    if (*at == NO_ROW)
        row = rows_append(rows);
    else
        row = rows_edit(rows, *at);
    if (row == NULL)
        return;
    if (*at == NO_ROW)
        *at = (uint32_t)(rows->count - 1);
    row->peer_id = r->peer_id;
    row->registration_count = r->registration_count;
    row->addr = r->addr;
    row->is_active = r->is_active;
    row->is_dead = r->is_dead;
    row->allows_tunnels = r->is_active && r->tunnel_tag != 0;
    if (r->is_reachable)
        row->reachable = SNAP_REACHABLE_YES;
    else if (r->tunnel_tag != 0)
        row->reachable = SNAP_REACHABLE_TUNNEL;
    else
        row->reachable = SNAP_REACHABLE_UNKNOWN;
    row->expires_at_us = r->expires_at_us;
    row->last_registered_s = r->last_registered_s;
    set_text(&row->name, r->name);
    set_text(&row->os, r->os);
}

/* Shows a changed record in the dashboard. The caller holds the registry's lock. */
static void on_record_changed(void *arg, const struct peer_record *r)
{
    struct rs_view *v = arg;
    if (!atomic_load(&v->has_dashboard))
        return;
    lock_acquire(&v->lock);
    update_row_locked(v, r);
    lock_release(&v->lock);
    notify_dashboard(v);
}

/* Loads all records into the dashboard, and subscribes to changes. Needs the registry's lock. */
static void reload_records(struct registry *g, struct rs_view *v)
{
    lock_acquire(&v->lock);
    rows_clear(&v->board.content.records);
    for (size_t i = 0; i < v->row_by_peer_count; i++)
        v->row_by_peer[i] = NO_ROW;
    lock_release(&v->lock);
    g->has_deleted_records = false;
    registry_watch_locked(g, on_record_changed, v);
}

/* ---- requests -------------------------------------------------------------------------------- */

static const enum snap_request_kind request_kinds[WIRE_METHOD_COUNT] = {
    [WIRE_REGISTER] = SNAP_REQUEST_REGISTER,    [WIRE_LEAVE] = SNAP_REQUEST_LEAVE,
    [WIRE_KEEP_ALIVE] = SNAP_REQUEST_KEEPALIVE, [WIRE_PQUERY] = SNAP_REQUEST_PQUERY,
    [WIRE_HTTP_GET] = SNAP_REQUEST_HTTP,        [WIRE_HTTP_HEAD] = SNAP_REQUEST_HTTP,
    [WIRE_GET_INDEX] = SNAP_REQUEST_OTHER,      [WIRE_GET_RFC] = SNAP_REQUEST_OTHER,
    [WIRE_PROBE] = SNAP_REQUEST_OTHER,          [WIRE_GET_COMPANION] = SNAP_REQUEST_OTHER,
    [WIRE_TUNNEL] = SNAP_REQUEST_OTHER,
};

/*
 * Takes a turn to keep a request's heads, or returns false if none is left. Masking the heads
 * doubles the cost of a request, so a busy server without a dashboard skips most of them.
 */
static bool take_heads_turn(struct rs_view *v, int64_t now_us)
{
    const int64_t due_us = v->heads_due_us;
    if (due_us > now_us)
        return false;
    const int64_t earliest_us = now_us - UNWATCHED_HEADS_BURST * UNWATCHED_HEADS_GAP_US;
    v->heads_due_us = DI_MAX(due_us, earliest_us) + UNWATCHED_HEADS_GAP_US;
    return true;
}

void rs_view_record_request(const struct service_request *q, bool understood)
{
    struct rs_view *v = rs_from_request(q)->view;
    if (v == NULL)
        return;
    /* Tunnels would crowd out the other requests, so the dashboard only counts them. */
    if (understood && q->parsed->method == WIRE_TUNNEL && q->status == 200)
        return;
    struct rows *requests = &v->board.content.requests;
    const bool is_watched = atomic_load_explicit(&v->has_dashboard, memory_order_relaxed);
    struct snap_heads heads = {0};
    if (is_watched || take_heads_turn(v, q->now_us))
        heads = (struct snap_heads){
            service_head_text(q->message),
            service_head_text((struct slice){q->response_head, q->response_head_len})};
    lock_acquire(&v->lock);
    struct snap_request *row = rows_append(requests);
    if (row != NULL) {
        *row = (struct snap_request){
            .time_s = clock_wall_s(),
            .peer_id = q->peer_id,
            .addr = *server_conn_remote(q->conn),
            .kind = understood ? request_kinds[q->parsed->method] : SNAP_REQUEST_OTHER,
            .status = q->status,
            .heads = heads,
        };
        /* The label is the row's permanent number plus one. */
        if (heads.request != NULL)
            server_conn_label_parked(q->conn, requests->first_row_number + requests->count);
        rows_drop_front(requests, is_watched ? SNAP_REQUESTS_MAX : UNWATCHED_REQUESTS_MAX);
    } else {
        snap_heads_fini(&heads);
    }
    lock_release(&v->lock);
    notify_dashboard(v);
}

void rs_view_record_parked_response(struct service *s, uint64_t label, struct slice head)
{
    struct rs_view *v = ((struct rs *)s->owner)->view;
    struct rows *requests = &v->board.content.requests;
    struct shared_text *text = service_head_text(head);
    struct snap_request *row = NULL;
    lock_acquire(&v->lock);
    if (label > requests->first_row_number) /* otherwise the row has been dropped */
        row = rows_edit(requests, (size_t)(label - 1 - requests->first_row_number));
    if (row != NULL)
        row->heads.response = text;
    else
        shared_text_unref(text);
    lock_release(&v->lock);
    notify_dashboard(v);
}

void rs_view_log(struct rs *rs, int level, struct slice line)
{
    struct rs_view *v = rs->view;
    lock_acquire(&v->lock);
    snap_builder_log(&v->board, (enum snap_level)level, clock_wall_s(), line);
    lock_release(&v->lock);
    notify_dashboard(v);
}

/* ---- counters and rates ---------------------------------------------------------------------- */

static int64_t take_delta(int64_t *before, int64_t now)
{
    int64_t more = now - *before;
    *before = now;
    return more;
}

/*
 * Adds a sample of the request rates for each second since the last call. All new requests count in
 * the newest sample.
 */
static void sample_rates_locked(struct rs_view *v, int64_t now_us)
{
    struct snap_rs_status *s = &v->board.content.rs;
    lock_assert_held(&v->lock);
    v->second_start_us = DI_MAX(v->second_start_us, now_us - SNAP_SAMPLES * CLOCK_US_PER_S);
    while (now_us - v->second_start_us >= 2 * CLOCK_US_PER_S) {
        v->second_start_us += CLOCK_US_PER_S;
        for (size_t k = 0; k < SNAP_REQUEST_KINDS; k++)
            snap_history_push(&s->request_rates[k], 0);
        snap_history_push(&s->error_rate, 0);
    }
    if (now_us - v->second_start_us >= CLOCK_US_PER_S) {
        v->second_start_us += CLOCK_US_PER_S;
        for (size_t k = 0; k < SNAP_REQUEST_KINDS; k++)
            snap_history_push(&s->request_rates[k],
                              take_delta(&v->requests_at_sample[k], s->request_counts[k]));
        snap_history_push(&s->error_rate, take_delta(&v->errors_at_sample, s->error_count));
    }
    /* Registrations are sampled per minute. The last sample covers the current, partial minute. */
    struct snap_history *h = &s->registration_history;
    if (now_us - v->minute_start_us >= 60 * CLOCK_US_PER_S) {
        if (h->count == 60) {
            memmove(h->sample, h->sample + 1, 59 * sizeof(h->sample[0]));
            h->count--;
        }
        v->registrations_at_minute_start = s->request_counts[SNAP_REQUEST_REGISTER];
        v->minute_start_us = now_us;
        snap_history_push(h, 0);
    }
    h->sample[h->count - 1] =
        s->request_counts[SNAP_REQUEST_REGISTER] - v->registrations_at_minute_start;
}

static int64_t count_key_refusals(const struct rs *rs)
{
    return STATS_GET(&rs->stats, handshakes_failed_total) +
           STATS_GET(&rs->stats, outsiders_refused_total);
}

static void read_counters(const struct rs *rs, struct snap_rs_status *s)
{
    s->request_counts[SNAP_REQUEST_REGISTER] = STATS_GET(&rs->stats, register_total);
    s->request_counts[SNAP_REQUEST_LEAVE] = STATS_GET(&rs->stats, leave_total);
    s->request_counts[SNAP_REQUEST_KEEPALIVE] = STATS_GET(&rs->stats, keepalive_total);
    s->request_counts[SNAP_REQUEST_PQUERY] = STATS_GET(&rs->stats, pquery_total);
    s->request_counts[SNAP_REQUEST_HTTP] = STATS_GET(&rs->stats, http_total);
    s->error_count = STATS_GET(&rs->stats, request_errors_total) +
                     STATS_GET(&rs->stats, handshakes_failed_total);
}

/* Starts collecting records for the dashboard. The caller holds the registry's lock. */
static void start_watching(struct rs *rs, struct rs_view *v)
{
    struct snap_rs_status *s = &v->board.content.rs;
    atomic_store(&v->has_dashboard, true);
    reload_records(rs->registry, v);
    lock_acquire(&v->lock);
    read_counters(rs, s); /* baseline for the rates, excluding earlier requests */
    memcpy(v->requests_at_sample, s->request_counts, sizeof(v->requests_at_sample));
    v->errors_at_sample = s->error_count;
    v->logged_refusal_count = count_key_refusals(rs);
    const bool is_first_hour = clock_mono_us() - rs->started_at_us < 3600 * CLOCK_US_PER_S;
    v->registrations_at_minute_start = is_first_hour ? 0 : s->request_counts[SNAP_REQUEST_REGISTER];
    v->second_start_us = v->minute_start_us = clock_mono_us();
    s->registration_history.count = 0;
    snap_history_push(&s->registration_history, 0);
    lock_release(&v->lock);
}

/*
 * Reports clients that have a wrong key or none. The log gets a line at most once per OUTSIDERS_US,
 * and the notice stays until no client has been refused for that long.
 */
static void report_key_refusals_locked(const struct rs *rs, struct rs_view *v, int64_t now_us)
{
    struct shared_text **notice = &v->board.content.peer.rs_error;
    char line[100];
    if (now_us < v->refusals_log_due_us || !net_keys_are_used())
        return;
    const long long count = take_delta(&v->logged_refusal_count, count_key_refusals(rs));
    set_text(notice, count > 0 ? "a client has a wrong or missing network key" : "");
    if (count == 0)
        return;
    v->refusals_log_due_us = now_us + OUTSIDERS_US;
    snprintf(line, sizeof(line), "refused %lld connection%s with a wrong or missing network key",
             count, count == 1 ? "" : "s");
    snap_builder_log(&v->board, SNAP_WARN, clock_wall_s(), slice_of(line));
}

static void update_status_locked(struct rs *rs, struct rs_view *v, uint64_t store_bytes)
{
    struct snap_rs_status *s = &v->board.content.rs;
    lock_assert_held(&v->lock);
    read_counters(rs, s);
    s->load = stats_load(&rs->stats);
    s->poll_count = rs->tracer.poll_count;
    s->addr = *server_addr(rs->service.server);
    net_keys_newest_name(s->key_name);
    s->active_peer_count = (size_t)STATS_GET(&rs->stats, peers_active);
    s->known_peer_count = (size_t)STATS_GET(&rs->stats, peers_known);
    s->store_bytes = store_bytes;
    sample_rates_locked(v, clock_mono_us());
    report_key_refusals_locked(rs, v, clock_mono_us());
    snap_builder_mark_changed(&v->board);
}

struct snapshot *rs_snapshot(struct rs *rs)
{
    struct rs_view *v = rs->view;
    atomic_store(&v->is_notified, false);

    lock_acquire(&rs->registry->lock);
    (void)registry_tick_locked(rs->registry);
    size_t known = peer_index_record_count(rs->registry->index);
    /*
     * Extra rows belong to records that the registry has evicted. The rows change only under the
     * registry's lock, so counting them needs no other lock.
     */
    const bool has_stale_rows = rs->registry->has_deleted_records ||
                                v->board.content.records.count > known + known / 64 + 16;
    if (!atomic_load(&v->has_dashboard))
        start_watching(rs, v);
    else if (has_stale_rows)
        reload_records(rs->registry, v);
    lock_release(&rs->registry->lock);

    uint64_t store_bytes = record_store_size_bytes(rs->registry->store);
    lock_acquire(&v->lock);
    update_status_locked(rs, v, store_bytes);
    struct snapshot *s = snap_builder_snapshot(&v->board);
    lock_release(&v->lock);
    return s;
}

void rs_stop_snapshots(struct rs *rs)
{
    struct rs_view *v = rs->view;
    lock_acquire(&rs->registry->lock);
    atomic_store(&v->has_dashboard, false);
    lock_acquire(&v->lock);
    rows_clear(&v->board.content.records);
    lock_release(&v->lock);
    lock_release(&rs->registry->lock);
}

/* ---- start and stop -------------------------------------------------------------------------- */

enum di_err rs_view_start(struct rs *rs, const struct rs_config *cfg)
{
    struct rs_view *v = calloc(1, sizeof(*v));
    char raw[128], store[160];
    if (v == NULL)
        return DI_NOMEM;
    v->on_change = cfg->on_change;
    v->on_change_arg = cfg->on_change_arg;
    v->heads_due_us = INT64_MIN;
    v->second_start_us = v->minute_start_us = clock_mono_us();
    lock_init(&v->lock);
    snap_builder_init(&v->board);
    v->board.content.rs.start_us = rs->started_at_us;
    snprintf(raw, sizeof(raw), "%s", cfg->state_dir);
    (void)text_sanitise(store, sizeof(store), slice_of(raw));
    v->board.content.rs.store_description = shared_text_new(slice_of(store));
    rs->view = v;
    rs->tracer.keeps_heads = true;
    return DI_OK;
}

void rs_view_free(struct rs *rs)
{
    struct rs_view *v = rs->view;
    if (v == NULL)
        return;
    rs->view = NULL;
    snap_builder_fini(&v->board);
    free(v->row_by_peer);
    lock_fini(&v->lock);
    free(v);
}
