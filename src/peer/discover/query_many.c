/*
 * Sends one query to several neighbours or servers in parallel (scatter-gather). Runs on the
 * caller's thread, and on the threads "ask N".
 */
#include "p2pdi/peer/discover/purpose.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/client/fanout.h"

#include "query_documents.h"

#include <stdatomic.h>
#include <stdlib.h>

struct answers {
    struct queries *q;
    const struct query *query;
    int64_t start_us;
    struct addr *peers;
    size_t count;
    _Atomic(size_t) ended, failed;
    _Atomic(int) first_error;
};

/* Returns the time limits for a request that starts at this moment. */
static struct call_limits limits_of(const struct answers *a)
{
    struct call_limits p = a->query->limits;
    p.waker = a->q->env->stop.waker;
    if (a->query->whom.kind == PEER_SELECTOR_FAILED) {
        p.first_byte_us = p.deadline_us;
        return p;
    }
    int64_t late_us = clock_mono_us() - a->start_us;
    p.deadline_us += late_us;
    if (p.first_byte_us != 0)
        p.first_byte_us += late_us;
    return p;
}

static void ask_for_index(struct answers *a, const struct addr *peer, const struct query *query)
{
    if (clock_mono_us() >= query->limits.deadline_us)
        return;
    const enum di_err err = query_in_turn(a->q, peer, query);
    /* DI_IN_USE is no failure: another thread is asking the peer, and merges the answer for us. */
    if (err != DI_OK && err != DI_IN_USE) {
        int none = DI_OK;
        atomic_compare_exchange_strong(&a->first_error, &none, (int)err);
        a->failed++;
    }
}

static void ask(void *arg, size_t i)
{
    struct answers *a = arg;
    if (!stop_is_requested(&a->q->env->stop)) {
        struct query query = *a->query;
        query.limits = limits_of(a);
        if (query.few != NULL)
            ask_for_documents(a->q, &a->peers[i], &query);
        else
            ask_for_index(a, &a->peers[i], &query);
    }
    if (++a->ended == a->count && a->query->meanwhile != NULL)
        neighbours_notify(a->q->neighbours);
}

static void follow_answers(void *arg)
{
    struct answers *a = arg;
    struct neighbours *n = a->q->neighbours;
    for (uint64_t seen = neighbours_event_count(n); a->ended < a->count;
         seen = neighbours_event_count(n))
        a->query->meanwhile(a->query->arg, seen);
}

enum di_err query_many(struct queries *q, const struct query *query)
{
    struct answers a = {.q = q, .query = query, .start_us = clock_mono_us()};
    enum di_err err = neighbours_list(q->neighbours, &query->whom, &a.peers, &a.count);
    if (err != DI_OK)
        return err;
    fanout_run(&(struct fanout){.count = a.count,
                                .query = ask,
                                .meanwhile = query->meanwhile != NULL ? follow_answers : NULL,
                                .arg = &a});
    free(a.peers);
    if (stop_is_requested(&q->env->stop))
        return DI_CANCELLED;
    query_save_grown_base(q);
    const bool have_all_failed = a.count > 0 && a.failed == a.count;
    return have_all_failed ? (enum di_err)a.first_error : DI_OK;
}

enum di_err purpose_ask_servers(struct queries *q, enum purpose purpose)
{
    const struct call_limits limits = purpose_limits(q->env, purpose);

    return neighbours_refresh(q->neighbours, &limits, false, NULL);
}
