/*
 * Reports the events of one connection to the scheduler, and gets its next requests. Runs on a
 * session's thread, and takes the downloads' lock for each call of the scheduler.
 */
#include "session.h"

#include <stdlib.h>
#include <utlist.h>

enum sched_why session_why(const struct session *s, enum di_err err)
{
    return s->late ? SCHED_SLOW : catalog_failure_reason(err);
}

bool session_has_stale_tunnel(const struct session *s)
{
    return client_is_tunnel(s->client) && net_stream_is_stale(client_stream(s->client));
}

void session_connected(struct session *s)
{
    lock_acquire(&s->owner->lock);
    sched_link_up(s->pool->sched, s->link);
    s->is_far = sched_link_rtt(s->pool->sched, s->link, client_rtt_us(s->client), clock_mono_us());
    lock_release(&s->owner->lock);
}

void session_closed(struct session *s, enum sched_why why)
{
    lock_acquire(&s->owner->lock);
    sched_link_closed(s->pool->sched, s->link, why, clock_mono_us());
    pool_wake_locked(s->pool);
    lock_release(&s->owner->lock);
}

/* ---- before a request is sent ---------------------------------------------------------------- */

bool session_next(struct session *s, struct sched_request *out)
{
    lock_acquire(&s->owner->lock);
    bool some = !s->pool->stop && !session_is_called_off(s) &&
                sched_next(s->pool->sched, s->link, clock_mono_us(), out);
    s->pending = sched_pending(s->pool->sched);
    lock_release(&s->owner->lock);
    return some;
}

/* Returns a new reference to the range store of the document's main transfer, or NULL. */
static struct library_ranges *ranges_locked(struct pool *pool, const struct sched_request *r)
{
    struct transfer *t = NULL;
    lock_assert_held(&pool->owner->lock);
    DL_FOREACH (pool->transfers, t)
        if (t->request.rfc == r->rfc && sha256_equal(&t->request.edition, &r->edition))
            return library_ranges_ref(t->ranges);
    return NULL;
}

bool session_next_range(struct session *s, struct sched_request *out,
                        struct library_ranges **ranges)
{
    struct pool *pool = s->pool;
    int64_t now_us = clock_mono_us();
    *ranges = NULL;
    lock_acquire(&s->owner->lock);
    if (!pool->stop && !session_is_called_off(s) && sched_help(pool->sched, s->link, now_us, out)) {
        *ranges = ranges_locked(pool, out);
        if (*ranges == NULL)
            sched_help_ended(pool->sched, s->link, out->id, false, now_us);
        else
            cond_signal(&pool->work); /* another idle thread may fetch a range, too */
    }
    lock_release(&s->owner->lock);
    return *ranges != NULL;
}

void session_skip(struct session *s, const struct sched_request *r)
{
    lock_acquire(&s->owner->lock);
    if (sched_on_done(s->pool->sched, s->link, r->id, clock_mono_us()))
        pool_wake_locked(s->pool);
    lock_release(&s->owner->lock);
    downloads_on_here(s->owner, r->rfc);
}

void session_cancel(struct session *s, const struct sched_request *r, enum di_err err,
                    uint64_t bytes)
{
    struct sched *sched = s->pool->sched;
    lock_acquire(&s->owner->lock);
    const bool waits = err == DI_IN_USE || outlasts(sched_terms(sched, r->rfc).timeout, err);
    lock_release(&s->owner->lock);
    if (waits)
        waits_on_stall(s->owner->with.waits);
    else
        emit_unstored(s->owner->env, err);
    lock_acquire(&s->owner->lock);
    if (waits)
        sched_on_blocked(sched, s->link, r->id, bytes, clock_mono_us());
    else
        sched_on_failed(sched, s->link, r->id, SCHED_LOCAL, 0, 0, clock_mono_us());
    pool_wake_locked(s->pool);
    lock_release(&s->owner->lock);
}

struct library_ranges *session_take_ranges(struct session *s, const struct sched_request *r)
{
    struct transfer *t = NULL;
    lock_acquire(&s->owner->lock);
    DL_FOREACH (s->pool->failed, t)
        if (t->request.rfc == r->rfc && t->request.size_bytes == r->size_bytes &&
            sha256_equal(&t->request.edition, &r->edition))
            break;
    if (t != NULL)
        DL_DELETE(s->pool->failed, t);
    lock_release(&s->owner->lock);
    if (t == NULL)
        return NULL;
    struct library_ranges *ranges = t->ranges;
    free(t);
    return ranges;
}

void session_begin_transfer(struct session *s, struct transfer *t)
{
    t->start_us = clock_mono_us();
    lock_acquire(&s->owner->lock);
    if (t->have > t->request.offset)
        sched_on_resumed(s->pool->sched, s->link, t->request.id, t->have);
    DL_APPEND(s->pool->transfers, t);
    if (t->ranges != NULL || (s->is_far && s->count == 0))
        cond_signal(&s->pool->work); /* an idle thread may fetch a range, or add a connection */
    lock_release(&s->owner->lock);
    emit(s->owner->env, (struct peer_event){.kind = PEER_EV_START,
                                            .rfc = t->request.rfc,
                                            .addr = t->holder,
                                            .bytes = t->request.size_bytes,
                                            .here = t->have,
                                            .sha256 = t->request.edition});
}

/* ---- during a transfer ----------------------------------------------------------------------- */

/* Have other holders sent, as ranges, all the bytes that the transfer still lacks? */
static bool is_rest_here_locked(const struct session *s, const struct transfer *t)
{
    if (t->ranges == NULL || t->have >= t->request.size_bytes)
        return false;
    return t->have >= sched_rest_from(s->pool->sched, s->link, t->request.id);
}

static void update_state_locked(struct session *s, struct transfer *t)
{
    const struct sched *sched = s->pool->sched;
    lock_assert_held(&s->owner->lock);
    if (!sched_is_wanted(sched, t->request.rfc) || session_is_called_off(s))
        t->state = TRANSFER_UNWANTED;
    else if (is_rest_here_locked(s, t))
        t->state = TRANSFER_REST_IS_HERE;
    else
        t->state = TRANSFER_RUNS;
}

void session_check(struct session *s, struct transfer *t)
{
    int64_t now_us = clock_mono_us();
    lock_acquire(&s->owner->lock);
    if (now_us >= s->check_us)
        s->late = sched_is_late(s->pool->sched, s->link, now_us, &s->check_us);
    if (!s->yields)
        s->yields = sched_must_yield(s->pool->sched, s->link, now_us);
    if (!t->is_range)
        update_state_locked(s, t);
    else if (session_is_called_off(s))
        s->late = true; /* ends the range request without counting a failure of the holder */
    lock_release(&s->owner->lock);
}

void session_progress(struct session *s, struct transfer *t, size_t bytes)
{
    lock_acquire(&s->owner->lock);
    t->is_tunnelled = client_is_tunnel(s->client);
    t->have += bytes;
    t->received += bytes;
    sched_on_progress(s->pool->sched, s->link, t->request.id, t->have, clock_mono_us());
    update_state_locked(s, t);
    lock_release(&s->owner->lock);
}

void session_on_throttled(struct session *s, bool has_limit, bool is_throttled)
{
    lock_acquire(&s->owner->lock);
    sched_on_throttled(s->pool->sched, s->link, has_limit, is_throttled);
    lock_release(&s->owner->lock);
}

void session_on_wire(struct session *s, size_t bytes)
{
    lock_acquire(&s->owner->lock);
    if (sched_on_wire(s->pool->sched, s->link, bytes, clock_mono_us()))
        cond_signal(&s->pool->work);
    lock_release(&s->owner->lock);
}

void session_on_bytes(struct session *s)
{
    lock_acquire(&s->owner->lock);
    sched_on_bytes(s->pool->sched, s->link, clock_mono_us());
    lock_release(&s->owner->lock);
}

void session_restart(struct session *s, struct transfer *t)
{
    lock_acquire(&s->owner->lock);
    t->have = 0;
    t->state = TRANSFER_RUNS;
    sched_on_progress(s->pool->sched, s->link, t->request.id, 0, clock_mono_us());
    lock_release(&s->owner->lock);
}

/* ---- the end of a transfer ------------------------------------------------------------------- */

/* Closes the transfer's partial file, and returns how many of its bytes stay on the disk. */
static uint64_t close_part(struct transfer *t)
{
    uint64_t kept = t->part != NULL ? t->have : 0;
    library_part_keep(t->part);
    return kept;
}

void session_fail(struct session *s, struct transfer *t, enum sched_why why, int64_t retry_after_us)
{
    if (t->is_range) {
        session_end_range(s, t, false);
        return;
    }
    struct transfer *unused = NULL;
    uint64_t kept = close_part(t);
    lock_acquire(&s->owner->lock);
    sched_on_failed(s->pool->sched, s->link, t->request.id, why, kept, retry_after_us,
                    clock_mono_us());
    transfer_end_locked(s->pool, t, &unused);
    lock_release(&s->owner->lock);
    transfers_free(s->owner, unused);
}

void session_note_taker(struct session *s, const struct transfer *t, struct slice location)
{
    struct downloads *d = s->owner;
    struct addr named;
    enum sched_redirect_target taker = SCHED_REDIRECT_TARGET_UNKNOWN;
    if (addr_parse(location, &named))
        taker = d->events.taker(d->events.arg, &named);
    lock_acquire(&d->lock);
    sched_on_redirect(s->pool->sched, s->link, t->request.id, taker, clock_mono_us());
    lock_release(&d->lock);
}

void session_redirected(struct session *s)
{
    struct downloads *d = s->owner;
    lock_acquire(&d->lock);
    bool was_redirected = d->is_redirected;
    d->is_redirected = true;
    lock_release(&d->lock);
    if (!was_redirected)
        d->events.stuck(d->events.arg);
}

void session_fail_here(struct session *s, struct transfer *t, enum di_err err)
{
    emit_unstored(s->owner->env, err);
    session_fail(s, t, SCHED_LOCAL, 0);
}

void session_abandon(struct session *s, struct transfer *t)
{
    struct transfer *unused = NULL;
    uint64_t kept = close_part(t);
    lock_acquire(&s->owner->lock);
    sched_on_unwanted(s->pool->sched, s->link, t->request.id, kept, clock_mono_us());
    transfer_end_locked(s->pool, t, &unused);
    lock_release(&s->owner->lock);
    transfers_free(s->owner, unused);
}

void session_end_range(struct session *s, struct transfer *t, bool came)
{
    lock_acquire(&s->owner->lock);
    sched_help_ended(s->pool->sched, s->link, t->request.id, came, clock_mono_us());
    lock_release(&s->owner->lock);
    transfer_free(s->owner, t);
}
