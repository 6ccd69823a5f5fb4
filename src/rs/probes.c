/*
 * Finds out whether a peer is reachable, by connecting back to the port that it has announced, at
 * the address from which it registered. A small thread pool makes the connections; its threads
 * start when they are needed.
 */
#include "internal.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/net/stream.h"

#include <stdlib.h>

#define THREADS 8
/*
 * The most probes in the queue. It fills if many firewalls drop our packets, so that each probe
 * times out. Further peers then get the result "unknown" without waiting.
 */
#define WAITING_MAX 64
#define PROBE_US timeout_unscaled(WAIT_PROMPT)
/*
 * Round trips that a probe's timeout allows for. A registering peer waits for the result, so a near
 * peer gets a shorter timeout.
 */
#define TRIPS 4

struct question {
    struct addr at;
    uint64_t tag; /* tunnel tag of the peer that must answer; 0 if any program may accept */
    int64_t wait_us;
    void (*done)(void *arg, enum wire_reachable r);
    void *arg;
};

struct probes {
    struct net_waker *waker; /* cancels all probes */
    struct lock lock;
    /* guarded by lock */
    struct cond changed;
    struct thread threads[THREADS];
    size_t started, idle;
    struct question waiting[WAITING_MAX]; /* ring buffer of the queued probes */
    size_t first, count;
    bool stop;
};

static enum di_err identify(const struct probes *p, const struct question *q)
{
    const int64_t deadline_us = clock_mono_us() + q->wait_us;
    struct net_stream *s = NULL;
    enum di_err err = net_stream_open(&q->at, deadline_us, p->waker, &s);
    if (err == DI_OK)
        err = net_stream_check_tag(s, q->tag, deadline_us + PROBE_US);
    net_stream_close(s);
    return err;
}

static enum wire_reachable ask(const struct probes *p, const struct question *q)
{
    enum di_err err;
    if (q->tag != 0)
        err = identify(p, q);
    else
        err = net_probe_port(&q->at, clock_mono_us() + q->wait_us, p->waker);
    if (err == DI_REFUSED || err == DI_UNREACHABLE || err == DI_TIMEOUT)
        return WIRE_REACHABLE_NO;
    return err == DI_OK ? WIRE_REACHABLE_YES : WIRE_REACHABLE_UNKNOWN;
}

static void run(void *arg)
{
    struct probes *p = arg;
    lock_acquire(&p->lock);
    while (!p->stop || p->count > 0) {
        if (p->count == 0) {
            p->idle++;
            cond_wait(&p->changed, &p->lock);
            p->idle--;
            continue;
        }
        struct question q = p->waiting[p->first];
        p->first = (p->first + 1) % WAITING_MAX;
        p->count--;
        lock_release(&p->lock);
        q.done(q.arg, ask(p, &q));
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
    p->stop = true;
    cond_broadcast(&p->changed);
    lock_release(&p->lock);
    for (size_t i = 0; i < THREADS; i++)
        thread_join(&p->threads[i]);
    net_waker_free(p->waker);
    cond_fini(&p->changed);
    lock_fini(&p->lock);
    free(p);
}

/*
 * Queues the probe, or reports "unknown" at once. A probe that is not urgent is queued only if no
 * other probe waits for a busy thread.
 */
static void submit(struct probes *p, const struct question *q, bool is_urgent)
{
    lock_acquire(&p->lock);
    if (p->idle <= p->count && p->started < THREADS &&
        thread_start(&p->threads[p->started], "probe", run, p) == DI_OK)
        p->started++;
    const size_t count_max = is_urgent ? WAITING_MAX : p->idle + 1;
    const bool has_room = p->started > 0 && p->count < count_max;
    if (has_room) {
        p->waiting[(p->first + p->count) % WAITING_MAX] = *q;
        p->count++;
        cond_signal(&p->changed);
    }
    lock_release(&p->lock);
    if (!has_room)
        q->done(q->arg, WIRE_REACHABLE_UNKNOWN);
}

void probes_ask(struct probes *p, const struct addr *at, int64_t rtt_us,
                void (*done)(void *arg, enum wire_reachable r), void *arg)
{
    probes_identify(p, at, 0, rtt_us, done, arg);
}

void probes_ask_if_idle(struct probes *p, const struct addr *at,
                        void (*done)(void *arg, enum wire_reachable r), void *arg)
{
    submit(p, &(struct question){.at = *at, .wait_us = PROBE_US, .done = done, .arg = arg}, false);
}

void probes_identify(struct probes *p, const struct addr *at, uint64_t tag, int64_t rtt_us,
                     void (*done)(void *arg, enum wire_reachable r), void *arg)
{
    struct question q = {.at = *at, .tag = tag, .wait_us = PROBE_US, .done = done, .arg = arg};
    if (rtt_us > 0)
        q.wait_us = DI_MIN(timeout_unscaled(WAIT_SILENCE) + TRIPS * rtt_us, PROBE_US);
    submit(p, &q, true);
}
