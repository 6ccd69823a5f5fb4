/*
 * Checks whether a peer is reachable, by connecting back to its announced port at the address from
 * which it registered. A small thread pool makes the connections; its threads start on demand.
 */
#include "internal.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/net/stream.h"

#include <stdlib.h>

#define PROBE_THREADS 8
/*
 * Maximum number of queued probes. The queue fills if many firewalls drop our packets, so that each
 * probe times out. Further peers then get the result "unknown" without waiting.
 */
#define WAITING_MAX 64
#define PROBE_TIMEOUT_US timeout_unscaled(WAIT_PROMPT)
/*
 * Number of round trips in a probe's timeout. The timeout scales with the RTT because a registering
 * peer is waiting for the result.
 */
#define PROBE_ROUND_TRIPS 4

struct probe_request {
    struct addr addr;
    uint64_t tunnel_tag; /* expected tunnel tag; 0: accept any program */
    int64_t timeout_us;
    void (*on_done)(void *arg, enum wire_reachable r);
    void *arg;
};

struct probes {
    struct net_waker *waker; /* cancels all probes */
    struct lock lock;
    /* The lock guards the fields below. */
    struct cond changed;
    struct thread threads[PROBE_THREADS];
    size_t thread_count, idle_count;
    struct probe_request queue[WAITING_MAX]; /* ring buffer of the queued probes */
    size_t queue_head, queue_len;
    bool should_stop;
};

static enum di_err check_identity(const struct probes *p, const struct probe_request *q)
{
    const int64_t deadline_us = clock_mono_us() + q->timeout_us;
    struct net_stream *s = NULL;
    enum di_err err = net_stream_open(&q->addr, deadline_us, p->waker, &s);
    if (err == DI_OK)
        err = net_stream_check_tag(s, q->tunnel_tag, deadline_us + PROBE_TIMEOUT_US);
    net_stream_close(s);
    return err;
}

static enum wire_reachable probe_peer(const struct probes *p, const struct probe_request *q)
{
    enum di_err err;
    if (q->tunnel_tag != 0)
        err = check_identity(p, q);
    else
        err = net_probe_port(&q->addr, clock_mono_us() + q->timeout_us, p->waker);
    if (err == DI_REFUSED || err == DI_UNREACHABLE || err == DI_TIMEOUT)
        return WIRE_REACHABLE_NO;
    return err == DI_OK ? WIRE_REACHABLE_YES : WIRE_REACHABLE_UNKNOWN;
}

static void run_worker(void *arg)
{
    struct probes *p = arg;
    lock_acquire(&p->lock);
    while (!p->should_stop || p->queue_len > 0) {
        if (p->queue_len == 0) {
            p->idle_count++;
            cond_wait(&p->changed, &p->lock);
            p->idle_count--;
            continue;
        }
        struct probe_request q = p->queue[p->queue_head];
        p->queue_head = (p->queue_head + 1) % WAITING_MAX;
        p->queue_len--;
        lock_release(&p->lock);
        q.on_done(q.arg, probe_peer(p, &q));
        lock_acquire(&p->lock);
    }
    lock_release(&p->lock);
}

enum di_err probes_new(struct probes **out)
{
    struct probes *p = calloc(1, sizeof(*p));
    if (p == NULL)
        return DI_NOMEM;
    lock_init(&p->lock);
    cond_init(&p->changed);
    enum di_err err = net_waker_new(&p->waker);
    if (err != DI_OK) {
        probes_free(p);
        return err;
    }
    *out = p;
    return DI_OK;
}

void probes_free(struct probes *p)
{
    if (p == NULL)
        return;
    if (p->waker != NULL)
        net_waker_wake(p->waker);
    lock_acquire(&p->lock);
    p->should_stop = true;
    cond_broadcast(&p->changed);
    lock_release(&p->lock);
    for (size_t i = 0; i < PROBE_THREADS; i++)
        thread_join(&p->threads[i]);
    net_waker_free(p->waker);
    cond_fini(&p->changed);
    lock_fini(&p->lock);
    free(p);
}

/*
 * Queues the probe, or reports "unknown" immediately. A non-urgent probe is queued only if no other
 * probe is waiting for a thread.
 */
static void queue_probe(struct probes *p, const struct probe_request *q, bool is_urgent)
{
    lock_acquire(&p->lock);
    if (p->idle_count <= p->queue_len && p->thread_count < PROBE_THREADS &&
        thread_start(&p->threads[p->thread_count], "probe", run_worker, p) == DI_OK)
        p->thread_count++;
    const size_t count_max = is_urgent ? WAITING_MAX : p->idle_count + 1;
    const bool has_room = p->thread_count > 0 && p->queue_len < count_max;
    if (has_room) {
        p->queue[(p->queue_head + p->queue_len) % WAITING_MAX] = *q;
        p->queue_len++;
        cond_signal(&p->changed);
    }
    lock_release(&p->lock);
    if (!has_room)
        q->on_done(q->arg, WIRE_REACHABLE_UNKNOWN);
}

void probes_submit(struct probes *p, const struct addr *at, int64_t rtt_us,
                   void (*done)(void *arg, enum wire_reachable r), void *arg)
{
    probes_submit_with_tag(p, at, 0, rtt_us, done, arg);
}

void probes_submit_if_idle(struct probes *p, const struct addr *at,
                           void (*done)(void *arg, enum wire_reachable r), void *arg)
{
    queue_probe(p,
                &(struct probe_request){
                    .addr = *at, .timeout_us = PROBE_TIMEOUT_US, .on_done = done, .arg = arg},
                false);
}

void probes_submit_with_tag(struct probes *p, const struct addr *at, uint64_t tag, int64_t rtt_us,
                            void (*done)(void *arg, enum wire_reachable r), void *arg)
{
    struct probe_request q = {.addr = *at,
                              .tunnel_tag = tag,
                              .timeout_us = PROBE_TIMEOUT_US,
                              .on_done = done,
                              .arg = arg};
    if (rtt_us > 0)
        q.timeout_us =
            DI_MIN(timeout_unscaled(WAIT_SILENCE) + PROBE_ROUND_TRIPS * rtt_us, PROBE_TIMEOUT_US);
    queue_probe(p, &q, true);
}
