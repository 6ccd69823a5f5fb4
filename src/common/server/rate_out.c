/* Who may send next under a limit. Any thread; the lock is held for a few instructions. */
#include "server_impl.h"

#include "p2pdi/common/base/clock.h"

/*
 * A busy machine may hand out portions late. As long as a connection has something to send, the
 * limit makes up for so much lost time; not for time in which there was nothing to send.
 */
#define LATE_US (500 * CLOCK_US_PER_MS)

void net_throttle_set(struct net_throttle *t, uint64_t rate)
{
    int64_t now_us = clock_mono_us();

    lock_acquire(&t->lock);
    bucket_init(&t->bucket, rate, now_us);
    if (t->sharing > 0)
        bucket_hold(&t->bucket, LATE_US, now_us);
    t->was_limited = t->was_limited || rate != 0;
    t->portion = rate == 0 ? 0 : bucket_portion(&t->bucket);
    lock_release(&t->lock);
}

void net_throttle_init(struct net_throttle *t, uint64_t rate)
{
    *t = (struct net_throttle){0};
    lock_init(&t->lock);
    net_queue_init(&t->waiting);
    net_throttle_set(t, rate);
}

void net_throttle_fini(struct net_throttle *t)
{
    lock_fini(&t->lock);
}

bool net_throttle_take(struct net_throttle *t, struct net_conn *c)
{
    int64_t now_us = clock_mono_us();

    lock_acquire(&t->lock);
    bool is_new = !c->sharing;

    if (is_new && t->sharing++ == 0)
        bucket_hold(&t->bucket, LATE_US, now_us);
    c->sharing = true;
    /*
     * Even if there is enough, a connection does not pass those that wait. Nor does it get a second
     * portion while others share the limit: they may be waiting for a worker.
     */
    bool taken = t->waiting.first == NULL && (is_new || t->sharing == 1) &&
                 bucket_take(&t->bucket, t->portion, now_us);
    if (taken)
        c->allowance = t->portion;
    lock_release(&t->lock);
    return taken;
}

void net_throttle_return(struct net_throttle *t, struct net_conn *c)
{
    if (!c->sharing)
        return;

    int64_t now_us = clock_mono_us();

    lock_acquire(&t->lock);
    bucket_return(&t->bucket, c->allowance);
    if (--t->sharing == 0)
        bucket_hold(&t->bucket, BUCKET_PAUSE_US, now_us);
    lock_release(&t->lock);
    c->allowance = 0;
    c->sharing = false;
}

void net_throttle_spend(struct net_throttle *t, uint64_t n)
{
    int64_t now_us = clock_mono_us();

    lock_acquire(&t->lock);
    bucket_spend(&t->bucket, n, now_us);
    lock_release(&t->lock);
}

bool net_throttle_wait(struct net_throttle *t, struct net_conn *c)
{
    lock_acquire(&t->lock);
    bool first = t->waiting.first == NULL;

    net_queue_add(&t->waiting, c);
    lock_release(&t->lock);
    return first;
}

void net_throttle_grant(struct net_throttle *t, int64_t now_us, struct net_queue *jobs)
{
    if (!t->was_limited)
        return;
    lock_acquire(&t->lock);
    while (t->waiting.first != NULL && bucket_take(&t->bucket, t->portion, now_us)) {
        struct net_conn *c = net_queue_take(&t->waiting);

        c->allowance = t->portion;
        net_queue_add(jobs, c);
    }
    lock_release(&t->lock);
}

int64_t net_throttle_when(struct net_throttle *t)
{
    int64_t at_us = INT64_MAX;

    if (!t->was_limited)
        return at_us;
    lock_acquire(&t->lock);
    if (t->waiting.first != NULL)
        at_us = bucket_when(&t->bucket, t->portion);
    lock_release(&t->lock);
    return at_us;
}

struct net_conn *net_throttle_drop(struct net_throttle *t)
{
    lock_acquire(&t->lock);
    struct net_conn *c = net_queue_take(&t->waiting);
    lock_release(&t->lock);
    return c;
}
