/*
 * Reports the events of one connection to the scheduler, and gets its next requests. Runs on a
 * session's thread, and takes the downloads' lock for each call of the scheduler.
 */
#include "session.h"

#include <stdlib.h>
#include <utlist.h>

enum sched_why session_failure_reason(const struct session *s, enum di_err err)
{
    return s->is_holder_too_slow ? SCHED_SLOW : catalog_failure_reason(err);
}

bool session_has_stale_tunnel(const struct session *s)
{
    return client_is_tunnel(s->client) && net_stream_is_stale(client_stream(s->client));
}

void session_on_connected(struct session *s)
{
    lock_acquire(&s->owner->lock);
    sched_conn_up(s->pool->sched, s->conn_id);
    s->has_long_rtt =
        sched_conn_set_rtt(s->pool->sched, s->conn_id, client_rtt_us(s->client), clock_mono_us());
    lock_release(&s->owner->lock);
}

void session_on_closed(struct session *s, enum sched_why why)
{
    lock_acquire(&s->owner->lock);
    sched_conn_closed(s->pool->sched, s->conn_id, why, clock_mono_us());
    pool_wake_locked(s->pool);
    lock_release(&s->owner->lock);
}

/* ---- before a request is sent ---------------------------------------------------------------- */

bool session_next_request(struct session *s, struct sched_request *out)
{
    lock_acquire(&s->owner->lock);
    bool has_request = !s->pool->should_stop && !session_is_aborted(s) &&
                       sched_next_request(s->pool->sched, s->conn_id, clock_mono_us(), out);
    s->pending_doc_count = sched_pending_count(s->pool->sched);
    lock_release(&s->owner->lock);
    return has_request;
}

/* Returns a new reference to the range store of the document's main transfer, or NULL. */
static struct library_ranges *find_ranges_locked(struct pool *pool, const struct sched_request *r)
{
    struct transfer *t = NULL;
    lock_assert_held(&pool->owner->lock);
    DL_FOREACH (pool->transfers, t)
        if (t->request.rfc == r->rfc &&
            sha256_equal(&t->request.edition_sha256, &r->edition_sha256))
            return library_ranges_ref(t->range_store);
    return NULL;
}

bool session_next_range(struct session *s, struct sched_request *out,
                        struct library_ranges **ranges)
{
    struct pool *pool = s->pool;
    int64_t now_us = clock_mono_us();
    *ranges = NULL;
    lock_acquire(&s->owner->lock);
    if (!pool->should_stop && !session_is_aborted(s) &&
        sched_next_range(pool->sched, s->conn_id, now_us, out)) {
        *ranges = find_ranges_locked(pool, out);
        if (*ranges == NULL)
            sched_on_range_end(pool->sched, s->conn_id, out->id, false, now_us);
        else
            cond_signal(&pool->work_cond); /* another idle thread may fetch a range, too */
    }
    lock_release(&s->owner->lock);
    return *ranges != NULL;
}

void session_skip_request(struct session *s, const struct sched_request *r)
{
    lock_acquire(&s->owner->lock);
    if (sched_on_done(s->pool->sched, s->conn_id, r->id, clock_mono_us()))
        pool_wake_locked(s->pool);
    lock_release(&s->owner->lock);
    downloads_on_available(s->owner, r->rfc);
}

void session_cancel_request(struct session *s, const struct sched_request *r, enum di_err err,
                            uint64_t bytes)
{
    struct sched *sched = s->pool->sched;
    lock_acquire(&s->owner->lock);
    const bool should_wait = err == DI_IN_USE || stays_wanted_after_store_error(
                                                     sched_get_options(sched, r->rfc).timeout, err);
    lock_release(&s->owner->lock);
    if (should_wait)
        waits_on_stall(s->owner->deps.waits);
    else
        emit_store_error(s->owner->env, err);
    lock_acquire(&s->owner->lock);
    if (should_wait)
        sched_on_file_blocked(sched, s->conn_id, r->id, bytes, clock_mono_us());
    else
        sched_on_failed(sched, s->conn_id, r->id, SCHED_LOCAL, 0, 0, clock_mono_us());
    pool_wake_locked(s->pool);
    lock_release(&s->owner->lock);
}

struct library_ranges *session_take_ranges(struct session *s, const struct sched_request *r)
{
    struct transfer *t = NULL;
    lock_acquire(&s->owner->lock);
    DL_FOREACH (s->pool->failed_transfers, t)
        if (t->request.rfc == r->rfc && t->request.size_bytes == r->size_bytes &&
            sha256_equal(&t->request.edition_sha256, &r->edition_sha256))
            break;
    if (t != NULL)
        DL_DELETE(s->pool->failed_transfers, t);
    lock_release(&s->owner->lock);
    if (t == NULL)
        return NULL;
    struct library_ranges *ranges = t->range_store;
    free(t);
    return ranges;
}

void session_begin_transfer(struct session *s, struct transfer *t)
{
    t->start_us = clock_mono_us();
    lock_acquire(&s->owner->lock);
    if (t->next_offset > t->request.offset)
        sched_on_resumed(s->pool->sched, s->conn_id, t->request.id, t->next_offset);
    DL_APPEND(s->pool->transfers, t);
    if (t->range_store != NULL || (s->has_long_rtt && s->in_flight_count == 0))
        cond_signal(
            &s->pool->work_cond); /* an idle thread may fetch a range, or add a connection */
    lock_release(&s->owner->lock);
    emit(s->owner->env, (struct peer_event){.kind = PEER_EV_START,
                                            .rfc = t->request.rfc,
                                            .addr = t->holder,
                                            .bytes = t->request.size_bytes,
                                            .received_bytes = t->next_offset,
                                            .sha256 = t->request.edition_sha256});
}

/* ---- during a transfer ----------------------------------------------------------------------- */

/* Have other holders sent, as ranges, all the bytes that the transfer is still missing? */
static bool is_rest_received_locked(const struct session *s, const struct transfer *t)
{
    if (t->range_store == NULL || t->next_offset >= t->request.size_bytes)
        return false;
    return t->next_offset >= sched_tail_offset(s->pool->sched, s->conn_id, t->request.id);
}

static void update_state_locked(struct session *s, struct transfer *t)
{
    const struct sched *sched = s->pool->sched;
    lock_assert_held(&s->owner->lock);
    if (!sched_is_wanted(sched, t->request.rfc) || session_is_aborted(s))
        t->state = TRANSFER_UNWANTED;
    else if (is_rest_received_locked(s, t))
        t->state = TRANSFER_REST_RECEIVED;
    else
        t->state = TRANSFER_RUNNING;
}

void session_update_state(struct session *s, struct transfer *t)
{
    int64_t now_us = clock_mono_us();
    lock_acquire(&s->owner->lock);
    if (now_us >= s->next_speed_check_us)
        s->is_holder_too_slow =
            sched_conn_is_too_slow(s->pool->sched, s->conn_id, now_us, &s->next_speed_check_us);
    if (!s->should_yield_to_urgent)
        s->should_yield_to_urgent = sched_conn_must_yield(s->pool->sched, s->conn_id, now_us);
    if (!t->is_range)
        update_state_locked(s, t);
    else if (session_is_aborted(s))
        s->is_holder_too_slow = true; /* abort the range request without penalising the holder */
    lock_release(&s->owner->lock);
}

void session_on_progress(struct session *s, struct transfer *t, size_t bytes)
{
    lock_acquire(&s->owner->lock);
    t->is_tunnelled = client_is_tunnel(s->client);
    t->next_offset += bytes;
    t->received_bytes += bytes;
    sched_on_progress(s->pool->sched, s->conn_id, t->request.id, t->next_offset, clock_mono_us());
    update_state_locked(s, t);
    lock_release(&s->owner->lock);
}

void session_on_throttled(struct session *s, bool has_limit, bool is_throttled)
{
    lock_acquire(&s->owner->lock);
    sched_on_throttled(s->pool->sched, s->conn_id, has_limit, is_throttled);
    lock_release(&s->owner->lock);
}

void session_on_wire_bytes(struct session *s, size_t bytes)
{
    lock_acquire(&s->owner->lock);
    if (sched_on_wire_bytes(s->pool->sched, s->conn_id, bytes, clock_mono_us()))
        cond_signal(&s->pool->work_cond);
    lock_release(&s->owner->lock);
}

void session_on_activity(struct session *s)
{
    lock_acquire(&s->owner->lock);
    sched_on_activity(s->pool->sched, s->conn_id, clock_mono_us());
    lock_release(&s->owner->lock);
}

void session_restart_transfer(struct session *s, struct transfer *t)
{
    lock_acquire(&s->owner->lock);
    t->next_offset = 0;
    t->state = TRANSFER_RUNNING;
    sched_on_progress(s->pool->sched, s->conn_id, t->request.id, 0, clock_mono_us());
    lock_release(&s->owner->lock);
}

/* ---- the end of a transfer ------------------------------------------------------------------- */

/* Closes the transfer's partial file, and returns the number of bytes kept on disk. */
static uint64_t close_part(struct transfer *t)
{
    uint64_t kept = t->part != NULL ? t->next_offset : 0;
    library_part_keep(t->part);
    return kept;
}

void session_fail_transfer(struct session *s, struct transfer *t, enum sched_why why,
                           int64_t retry_after_us)
{
    if (t->is_range) {
        session_end_range(s, t, false);
        return;
    }
    struct transfer *unused = NULL;
    uint64_t kept = close_part(t);
    lock_acquire(&s->owner->lock);
    sched_on_failed(s->pool->sched, s->conn_id, t->request.id, why, kept, retry_after_us,
                    clock_mono_us());
    transfer_end_locked(s->pool, t, &unused);
    lock_release(&s->owner->lock);
    transfers_free(s->owner, unused);
}

void session_record_redirect(struct session *s, const struct transfer *t, struct slice location)
{
    struct downloads *d = s->owner;
    struct addr target;
    enum sched_redirect_target target_state = SCHED_REDIRECT_TARGET_UNKNOWN;
    if (addr_parse(location, &target))
        target_state = d->events.classify_redirect(d->events.arg, &target);
    lock_acquire(&d->lock);
    sched_on_redirect(s->pool->sched, s->conn_id, t->request.id, target_state, clock_mono_us());
    lock_release(&d->lock);
}

void session_request_search(struct session *s)
{
    struct downloads *d = s->owner;
    lock_acquire(&d->lock);
    bool was_redirected = d->has_seen_busy_or_redirect;
    d->has_seen_busy_or_redirect = true;
    lock_release(&d->lock);
    if (!was_redirected)
        d->events.request_search(d->events.arg);
}

void session_fail_local(struct session *s, struct transfer *t, enum di_err err)
{
    emit_store_error(s->owner->env, err);
    session_fail_transfer(s, t, SCHED_LOCAL, 0);
}

void session_abandon_transfer(struct session *s, struct transfer *t)
{
    struct transfer *unused = NULL;
    uint64_t kept = close_part(t);
    lock_acquire(&s->owner->lock);
    sched_on_abandoned(s->pool->sched, s->conn_id, t->request.id, kept, clock_mono_us());
    transfer_end_locked(s->pool, t, &unused);
    lock_release(&s->owner->lock);
    transfers_free(s->owner, unused);
}

void session_end_range(struct session *s, struct transfer *t, bool is_complete)
{
    lock_acquire(&s->owner->lock);
    sched_on_range_end(s->pool->sched, s->conn_id, t->request.id, is_complete, clock_mono_us());
    lock_release(&s->owner->lock);
    transfer_free(s->owner, t);
}
