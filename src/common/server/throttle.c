/*
 * Limits a server's send rate with a token bucket, which the connections share round-robin. Any
 * thread; the lock is held for a few instructions.
 */
#include "server_impl.h"

#include "p2pdi/common/base/clock.h"

/*
 * A busy machine may let connections send later than the rate allows. They may then catch up on at
 * most this much lost time. Time in which there was nothing to send does not count.
 */
#define CATCH_UP_US (500 * CLOCK_US_PER_MS)

void server_throttle_set(struct server_throttle *t, uint64_t rate)
{
    int64_t now_us = clock_mono_us();

    lock_acquire(&t->lock);
    bucket_init(&t->bucket, rate, now_us);
    t->delays = (struct bucket_throttle){0};
    if (t->sender_count > 0)
        bucket_set_burst(&t->bucket, CATCH_UP_US, now_us);
    if (rate != 0)
        t->was_limited = true;
    t->quantum_bytes = rate == 0 ? 0 : bucket_chunk_size(&t->bucket);
    lock_release(&t->lock);
}

void server_throttle_init(struct server_throttle *t, uint64_t rate)
{
    *t = (struct server_throttle){0};
    lock_init(&t->lock);
    conn_queue_init(&t->waiting);
    server_throttle_set(t, rate);
}

void server_throttle_fini(struct server_throttle *t)
{
    lock_fini(&t->lock);
}

static bool take_quantum_locked(struct server_throttle *t, int64_t now_us)
{
    if (bucket_take(&t->bucket, t->quantum_bytes, now_us))
        return true;
    bucket_throttle_record(&t->delays, true, now_us);
    return false;
}

bool server_throttle_acquire(struct server_throttle *t, struct server_conn *c)
{
    int64_t now_us = clock_mono_us();

    lock_acquire(&t->lock);
    bool is_new = !c->is_sender;

    if (is_new) {
        if (t->sender_count == 0)
            bucket_set_burst(&t->bucket, CATCH_UP_US, now_us);
        t->sender_count++;
        c->is_sender = true;
    }
    /*
     * Even if the bucket is full, a connection does not overtake the waiting ones. Nor does it get
     * two turns in a row while other connections are sending, since those may be waiting for a
     * worker.
     */
    const bool is_next = t->waiting.first == NULL && (is_new || t->sender_count == 1);
    const bool taken = is_next && take_quantum_locked(t, now_us);

    if (taken)
        c->send_allowance_bytes = t->quantum_bytes;
    lock_release(&t->lock);
    return taken;
}

void server_throttle_return_allowance(struct server_throttle *t, struct server_conn *c)
{
    if (!c->is_sender)
        return;

    int64_t now_us = clock_mono_us();

    lock_acquire(&t->lock);
    bucket_return(&t->bucket, c->send_allowance_bytes);
    if (--t->sender_count == 0) {
        bucket_set_burst(&t->bucket, BUCKET_PAUSE_US, now_us);
        bucket_throttle_record(&t->delays, false, now_us);
    }
    lock_release(&t->lock);
    c->send_allowance_bytes = 0;
    c->is_sender = false;
}

void server_throttle_spend(struct server_throttle *t, uint64_t n)
{
    int64_t now_us = clock_mono_us();

    lock_acquire(&t->lock);
    bucket_spend(&t->bucket, n, now_us);
    lock_release(&t->lock);
}

bool server_throttle_enqueue(struct server_throttle *t, struct server_conn *c)
{
    lock_acquire(&t->lock);
    bool first = t->waiting.first == NULL;

    conn_queue_add(&t->waiting, c);
    lock_release(&t->lock);
    return first;
}

void server_throttle_grant(struct server_throttle *t, int64_t now_us, struct conn_queue *jobs)
{
    if (!t->was_limited)
        return;
    lock_acquire(&t->lock);
    while (t->waiting.first != NULL && take_quantum_locked(t, now_us)) {
        struct server_conn *c = conn_queue_pop(&t->waiting);

        c->send_allowance_bytes = t->quantum_bytes;
        conn_queue_add(jobs, c);
    }
    lock_release(&t->lock);
}

int64_t server_throttle_next_grant_us(struct server_throttle *t)
{
    int64_t at_us = INT64_MAX;

    if (!t->was_limited)
        return at_us;
    lock_acquire(&t->lock);
    if (t->waiting.first != NULL)
        at_us = bucket_ready_time(&t->bucket, t->quantum_bytes);
    lock_release(&t->lock);
    return at_us;
}

bool server_has_rate_limit(const struct server *s)
{
    return s->throttle.quantum_bytes != 0;
}

bool server_is_throttled(struct server *s)
{
    struct server_throttle *t = &s->throttle;

    if (!server_has_rate_limit(s))
        return false;
    lock_acquire(&t->lock);
    const bool is_throttled = bucket_throttle_is_active(&t->delays, clock_mono_us());
    lock_release(&t->lock);
    return is_throttled;
}

struct server_conn *server_throttle_pop_waiting(struct server_throttle *t)
{
    lock_acquire(&t->lock);
    struct server_conn *c = conn_queue_pop(&t->waiting);
    lock_release(&t->lock);
    return c;
}
