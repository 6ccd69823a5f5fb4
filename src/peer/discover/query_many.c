/*
 * Sends one query to several neighbours or servers in parallel (scatter-gather). Runs on the
 * caller's thread, and on the "fanout N" threads.
 */
#include "p2pdi/peer/discover/purpose.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/client/fanout.h"

#include "query_documents.h"

#include <stdatomic.h>
#include <stdlib.h>

struct parallel_query {
    struct query_context *queries;
    const struct query *query;
    int64_t start_us;
    struct addr *peers;
    size_t count;
    _Atomic(size_t) ended_count, failed_count;
    _Atomic(int) first_error;
};

/* Returns the time limits for a request that starts now. */
static struct call_limits request_limits(const struct parallel_query *a)
{
    struct call_limits p = a->query->limits;
    p.waker = a->queries->env->stop.waker;
    if (a->query->selector.kind == PEER_SELECTOR_FAILED) {
        p.first_byte_deadline_us = p.deadline_us;
        return p;
    }
    int64_t late_us = clock_mono_us() - a->start_us;
    p.deadline_us += late_us;
    if (p.first_byte_deadline_us != 0)
        p.first_byte_deadline_us += late_us;
    return p;
}

static void query_index(struct parallel_query *a, const struct addr *peer,
                        const struct query *query)
{
    if (clock_mono_us() >= query->limits.deadline_us)
        return;
    const enum di_err err = query_one_in_turn(a->queries, peer, query);
    /* DI_IN_USE is not a failure: another thread is querying the peer, and merges the response. */
    if (err != DI_OK && err != DI_IN_USE) {
        int none = DI_OK;
        atomic_compare_exchange_strong(&a->first_error, &none, (int)err);
        a->failed_count++;
    }
}

static void query_peer(void *arg, size_t i)
{
    struct parallel_query *a = arg;
    if (!stop_is_requested(&a->queries->env->stop)) {
        struct query query = *a->query;
        query.limits = request_limits(a);
        if (query.probe_rfcs != NULL)
            query_documents(a->queries, &a->peers[i], &query);
        else
            query_index(a, &a->peers[i], &query);
    }
    if (++a->ended_count == a->count && a->query->while_waiting != NULL)
        neighbours_signal_event(a->queries->neighbours);
}

static void wait_for_responses(void *arg)
{
    struct parallel_query *a = arg;
    struct neighbours *n = a->queries->neighbours;
    for (uint64_t seen = neighbours_event_count(n); a->ended_count < a->count;
         seen = neighbours_event_count(n))
        a->query->while_waiting(a->query->arg, seen);
}

enum di_err query_many(struct query_context *q, const struct query *query)
{
    struct parallel_query a = {.queries = q, .query = query, .start_us = clock_mono_us()};
    enum di_err err = neighbours_list(q->neighbours, &query->selector, &a.peers, &a.count);
    if (err != DI_OK)
        return err;
    fanout_run(
        &(struct fanout){.count = a.count,
                         .query = query_peer,
                         .while_waiting = query->while_waiting != NULL ? wait_for_responses : NULL,
                         .arg = &a});
    free(a.peers);
    if (stop_is_requested(&q->env->stop))
        return DI_CANCELLED;
    query_save_patch_base_if_grown(q);
    const bool have_all_failed = a.count > 0 && a.failed_count == a.count;
    return have_all_failed ? (enum di_err)a.first_error : DI_OK;
}

enum di_err purpose_query_servers(struct query_context *q, enum query_purpose purpose)
{
    const struct call_limits limits = purpose_limits(q->env, purpose);

    return neighbours_refresh(q->neighbours, &limits, false, NULL);
}
