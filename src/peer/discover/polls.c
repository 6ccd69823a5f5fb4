/* Long polls to the partners. Each has a thread, which asks it for news again and again. */
#include "polls.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/net/route.h"
#include "p2pdi/peer/discover/neighbours.h"
#include "p2pdi/peer/download/download.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#define POLLERS_MAX 64
/* Questions are at least that far apart. The partner itself gathers its news (store/publish.c). */
#define PAUSE_US (10 * CLOCK_US_PER_MS)
/* A poller rests so many times as long as it took the processor to read the last answer. */
#define PAUSE_SHARE 20
/* If that is longer, rounds ask this partner (rounds.c). */
#define REST_MAX_US (200 * CLOCK_US_PER_MS)
/*
 * While the downloads have no use for news, questions are that far apart. They still pay: the rarest
 * documents are the newest, and other peers wait for these.
 */
#define BUSY_PAUSE_US (200 * CLOCK_US_PER_MS)

/* The thread that polls one partner. */
struct poller {
    struct polls *owner;
    struct addr partner;
    int64_t asked_us; /* when it was last asked before this thread began; 0: never */
    struct thread thread;
    _Atomic(bool) ended;
};

struct polls {
    struct queries *with;
    struct net_waker *interrupt; /* ends all polls that wait */
    _Atomic(bool) over;          /* all threads end */
    _Atomic(bool) is_held;
    _Atomic(unsigned) wait_s;
    struct poller pollers[POLLERS_MAX];
};

enum di_err polls_new(struct queries *with, struct polls **out)
{
    struct polls *p = calloc(1, sizeof(*p));
    if (p == NULL)
        return DI_NOMEM;
    enum di_err err = net_waker_new(&p->interrupt);
    if (err != DI_OK) {
        free(p);
        return err;
    }
    p->with = with;
    *out = p;
    return DI_OK;
}

void polls_free(struct polls *p)
{
    if (p == NULL)
        return;
    polls_end(p);
    net_waker_free(p->interrupt);
    free(p);
}

/* ---- one partner ----------------------------------------------------------------------------- */

static enum di_err poll_once(const struct poller *poller, struct client **kept, bool *changed)
{
    struct polls *p = poller->owner;
    unsigned wait_s = p->wait_s;
    struct call_limits limits = {
        .wait_s = wait_s,
        .deadline_us = clock_mono_us() + wait_s * CLOCK_US_PER_S + timeout_of(WAIT_POLL_GRACE),
        .waker = p->interrupt,
    };
    enum di_err err = query_one(p->with, &poller->partner, RFC_SCOPE_OWN, &limits, kept, changed);
    if (err == DI_IN_USE) { /* another thread gets its news; polling goes on after that */
        *changed = true;
        return DI_OK;
    }
    return err;
}

static void poll_partner(void *arg)
{
    struct poller *poller = arg;
    struct polls *p = poller->owner;
    struct client *kept = NULL;
    enum di_err err = DI_OK;
    int64_t asked_us = poller->asked_us;
    while (err == DI_OK && neighbours_may_poll(p->with->neighbours, &poller->partner) &&
           downloads_await_need(p->with->downloads, &poller->partner, asked_us + BUSY_PAUSE_US,
                                &p->over)) {
        bool changed = false;
        int64_t before_us = clock_thread_us();
        asked_us = clock_mono_us();
        err = poll_once(poller, &kept, &changed);
        int64_t now_us = clock_mono_us(), rest_us = PAUSE_SHARE * (clock_thread_us() - before_us);
        if (changed ? rest_us > REST_MAX_US : now_us - asked_us < POLL_QUIET_US)
            break;
        int64_t again_us = asked_us + PAUSE_US;
        if (now_us + rest_us > again_us)
            again_us = now_us + rest_us;
        if (err == DI_OK && changed)
            err = stop_sleep(&p->with->env->stop, again_us);
    }
    client_close(kept);
    (void)neighbours_set_polled(p->with->neighbours, &poller->partner, false);
    poller->ended = true;
}

/* ---- all of them ----------------------------------------------------------------------------- */

static bool is_polled(const struct polls *p, const struct addr *partner)
{
    for (size_t i = 0; i < POLLERS_MAX; i++)
        if (p->pollers[i].thread.started && addr_equal(&p->pollers[i].partner, partner))
            return true;
    return false;
}

static void begin(struct polls *p, const struct addr *partner)
{
    char name[16];
    size_t i = 0;
    while (i < POLLERS_MAX && p->pollers[i].thread.started)
        i++;
    if (i == POLLERS_MAX)
        return;
    struct poller *poller = &p->pollers[i];
    poller->owner = p;
    poller->partner = *partner;
    poller->ended = false;
    snprintf(name, sizeof(name), "poll %u", (unsigned)i % 1000);
    poller->asked_us = neighbours_set_polled(p->with->neighbours, partner, true);
    if (thread_start(&poller->thread, name, poll_partner, poller) != DI_OK)
        (void)neighbours_set_polled(p->with->neighbours, partner, false);
}

void polls_keep(struct polls *p, unsigned wait_s)
{
    struct addr *partners = NULL;
    size_t count = 0;
    bool any_left = false;
    p->wait_s = wait_s;
    if (neighbours_list(p->with->neighbours, &(struct whom){.kind = WHOM_KNOWN}, &partners,
                        &count) != DI_OK)
        return;
    for (size_t i = count;
         net_tunnels_are_scarce() && i-- > 0;) /* a poll is idle most of the time */
        if (net_route_is_tunnel(&partners[i]))
            partners[i] = partners[--count];
    for (size_t i = 0; i < POLLERS_MAX; i++) {
        struct poller *poller = &p->pollers[i];
        if (poller->ended)
            thread_join(&poller->thread);
        else if (poller->thread.started)
            any_left = any_left || !addr_is_among(partners, count, &poller->partner);
    }
    if (any_left || p->over) /* it may come back while its last poll is still open */
        polls_end(p);
    for (size_t i = 0; i < count && !p->is_held; i++)
        if (!is_polled(p, &partners[i]) && neighbours_may_poll(p->with->neighbours, &partners[i]))
            begin(p, &partners[i]);
    free(partners);
}

static void interrupt(struct polls *p)
{
    net_waker_wake(p->interrupt);
    p->over = true; /* second, so that a waker that is set is always reset again */
    downloads_wake_awaiting(p->with->downloads);
}

void polls_hold(struct polls *p, bool on)
{
    p->is_held = on;
    if (on)
        interrupt(p);
}

void polls_end(struct polls *p)
{
    interrupt(p);
    for (size_t i = 0; i < POLLERS_MAX; i++)
        thread_join(&p->pollers[i].thread);
    p->over = false;
    net_waker_reset(p->interrupt);
}
