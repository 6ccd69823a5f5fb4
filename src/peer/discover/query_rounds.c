/*
 * Runs one round of queries to the server and the neighbours (pull gossip), and sets the pause
 * before the next round. Runs on the thread "seeker".
 */
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/doc_probe.h"
#include "p2pdi/peer/catalog/catalog.h"
#include "p2pdi/peer/catalog/select.h"
#include "p2pdi/peer/discover/neighbours.h"
#include "p2pdi/peer/discover/query.h"
#include "p2pdi/peer/download/download.h"
#include "p2pdi/peer/join/rs_client.h"

#include "holder_search_impl.h"
#include "polls.h"
#include "query_rounds.h"

#include <stdlib.h>
#include <string.h>

/*
 * With more peers than this, request changes to the list only every LARGE_SWARM_LIST_US, and TTLs
 * every LARGE_SWARM_TTLS_US. With long polls, each arrival would cost a response to every peer.
 */
#define POLLED_LIST_MAX 256
#define LARGE_SWARM_LIST_US (60 * CLOCK_US_PER_S)
#define LARGE_SWARM_TTLS_US (300 * CLOCK_US_PER_S)
/*
 * How often the peers' TTLs are fetched for the dashboard. A silent peer may delay this by
 * WAIT_CALL.
 */
#define TTLS_EVERY_US (18 * CLOCK_US_PER_S)
/*
 * The longest pause between rounds while documents wait for an absent holder, if no long poll would
 * report that holder's return.
 */
#define ABSENT_EVERY_US (4 * CLOCK_US_PER_S)

void rounds_on_new_list(struct rounds *r)
{
    r->sync_backoff = (struct sync_backoff){0};
}

void rounds_queue_missing(struct rounds *r)
{
    struct downloads *d = r->queries->downloads;
    struct rfc_numbers missing = {0};
    if (!downloads_is_sync_on(d))
        return;
    enum di_err err = select_offered_missing(r->queries->catalog, 1, WIRE_RFC_MAX, NULL, &missing);
    downloads_remove_cancelled(d, &missing);
    const int64_t stored = STATS_GET(&r->queries->env->stats, downloads_done_total);
    if (err == DI_OK &&
        policy_is_sync_retry_due(&r->sync_backoff, missing.count, stored, clock_mono_us()))
        err = downloads_enqueue_sync(d, &missing);
    numbers_fini(&missing);
    if (err != DI_OK)
        emit_local_error(r->queries->env, "cannot schedule downloads of the missing RFCs", err);
}

static void update_pause(struct rounds *r)
{
    struct downloads *d = r->queries->downloads;
    char version[CHANGES_VERSION_SIZE];
    catalog_version(r->queries->catalog, RFC_SCOPE_ALL, version);
    const size_t parked = downloads_parked_count(d);
    const struct neighbours_survey others =
        neighbours_survey(r->queries->neighbours, &(struct survey_options){0});
    const bool quiet = strcmp(version, r->catalog_version) == 0 &&
                       downloads_pending_count(d) <= parked && !others.any_untried_tunnel;
    memcpy(r->catalog_version, version, sizeof(version));
    const bool only_watches = !downloads_is_sync_on(d) && !r->is_rs_silent && parked == 0;
    r->pause_us = policy_round_pause_us(r->pause_us, quiet, only_watches);
    const bool may_return_unnoticed = r->is_rs_silent || others.any_absent;
    if (parked > 0 && may_return_unnoticed)
        r->pause_us = DI_MIN(r->pause_us, ABSENT_EVERY_US);
}

/* Asks the servers for their peer lists. Returns whether peers have joined or left. */
static bool query_servers(struct rounds *r, enum query_purpose purpose)
{
    bool changed = false;
    struct call_limits limits =
        purpose_limits(r->queries->env, r->is_rs_silent ? LIST_AFTER_FAILURE : purpose);
    limits.is_routine = true;
    r->last_list_query_us = clock_mono_us();
    enum di_err err = neighbours_refresh(r->queries->neighbours, &limits, false, &changed);
    if (err == DI_OK) {
        r->is_rs_silent = false;
    } else if (!r->is_rs_silent && err != DI_CANCELLED) {
        r->is_rs_silent = true;
        (void)rs_report_error(
            r->queries->rs,
            neighbours_active_count(r->queries->neighbours) == 0
                ? "cannot refresh the peer list"
                : "cannot refresh the peer list (continuing with the known peers)",
            err);
    }
    if (changed)
        rounds_on_new_list(r);
    return changed;
}

bool rounds_is_large_swarm(const struct rounds *r)
{
    return neighbours_active_count(r->queries->neighbours) > POLLED_LIST_MAX;
}

void rounds_schedule_ttl_refresh(struct rounds *r)
{
    r->ttls_due_us =
        clock_mono_us() + (rounds_is_large_swarm(r) ? LARGE_SWARM_TTLS_US : TTLS_EVERY_US);
}

bool rounds_renew_ttls(struct rounds *r)
{
    rounds_schedule_ttl_refresh(r);
    neighbours_request_ttl_refresh(r->queries->neighbours);
    return query_servers(r, LIST_FOR_UPDATES);
}

/* Maintains the long polls during a round, so that they need not wait for its slowest peer. */
static void poll_while_waiting(void *arg, uint64_t seen)
{
    struct rounds *r = arg;
    polls_maintain(r->polls, POLL_MIN_S);
    neighbours_wait_event(r->queries->neighbours, seen, clock_mono_us() + ROUND_EVERY_US);
}

/* Should this round ask the servers for their lists of peers? */
static bool is_list_stale(const struct rounds *r)
{
    if (rounds_is_large_swarm(r))
        return clock_mono_us() - r->last_list_query_us >= LARGE_SWARM_LIST_US;
    return !r->is_list_current;
}

/* Asks some neighbours for changes to their indexes. Errors are recorded in the neighbour table. */
static void query_updates(struct rounds *r)
{
    struct downloads *d = r->queries->downloads;
    if (is_list_stale(r))
        (void)query_servers(r, LIST_FOR_UPDATES);
    polls_maintain(r->polls, POLL_MIN_S);
    struct query query = policy_make_update_query(
        downloads_are_paused(d) ? SIZE_MAX : downloads_count_idle_threads(d),
        downloads_is_sync_on(d) || downloads_pending_count(d) > 0, clock_mono_us());
    query.while_waiting = poll_while_waiting;
    query.arg = r;
    (void)query_many(r->queries, &query);
}

bool rounds_follow_holder(struct rounds *r, const struct addr *holder)
{
    r->is_list_current = false;
    r->unavailable_since_us = 0;
    r->pause_us = ROUND_EVERY_US;

    const bool is_polled = polls_maintain_one(r->polls, holder, POLL_MIN_S);

    if (!is_polled) {
        struct query query = purpose_make_query(ASK_UPDATES, clock_mono_us());

        query.selector.only_peer = holder;
        (void)query_many(r->queries, &query);
    }
    downloads_trim_idle_conns(r->queries->downloads);
    return is_polled;
}

void rounds_find_more_holders(struct rounds *r)
{
    struct policy_search s = {0};
    (void)query_servers(r, LIST_FOR_UPDATES);
    downloads_list_wanted(r->queries->downloads, 1, WIRE_RFC_MAX, &s.probe_rfcs);
    const struct query query = policy_make_query(&s, clock_mono_us());
    if (s.probe_rfcs.err == DI_OK && s.probe_rfcs.count > 0 && s.probe_rfcs.count <= DOC_PROBE_MAX)
        (void)query_many(r->queries, &query);
    numbers_fini(&s.probe_rfcs);
}

static bool is_responsive(void *neighbours, const struct addr *holder)
{
    return neighbours_is_responsive(neighbours, holder);
}

/*
 * Resubmits offers from the catalog for documents that have run out of holders. The scheduler
 * stores only a classroom-sized number of offers per document, and an unchanged index does not
 * repeat the others.
 */
static void resubmit_offers_for_unavailable(struct query_context *q)
{
    uint32_t none;
    if (!neighbours_exceed_classroom_size(q->neighbours))
        return;
    const size_t room = downloads_list_unavailable(q->downloads, &none, 0);
    uint32_t *rfcs = calloc(room + 1, sizeof(*rfcs));
    if (rfcs == NULL)
        return;
    const size_t count = downloads_list_unavailable(q->downloads, rfcs, room);
    for (size_t i = 0; i < count && i < room; i++)
        downloads_resubmit_offers(q->downloads,
                                  &(struct rfc_numbers){.items = &rfcs[i], .count = 1},
                                  is_responsive, q->neighbours);
    free(rfcs);
}

/*
 * Searches for holders of the documents that have none. Leaves any pause, and any further
 * neighbours, to the next round, which starts from the documents wanted at that time. Returns
 * whether the next round is due immediately.
 */
static bool find_holders(struct rounds *r)
{
    struct downloads *d = r->queries->downloads;
    uint32_t rfcs[DOC_PROBE_MAX];
    size_t count = downloads_list_unavailable(d, rfcs, DOC_PROBE_MAX);
    /*
     * Backdate the wait: the downloads already retried the last holder for about SCHED_OUTAGE_US.
     */
    int64_t tried_us = r->unavailable_since_us - SCHED_OUTAGE_US;
    struct holder_search s = {.queries = r->queries,
                              .state = {.can_give_up = true, .since_us = r->search_since_us},
                              .needed_since_us = DI_MAX(downloads_last_enqueue_us(d), tried_us)};
    if (count > 0 && count <= DOC_PROBE_MAX && !downloads_is_sync_on(d))
        s.state.probe_rfcs = (struct rfc_numbers){.items = rfcs, .count = count};
    else /* before giving up, we need a fresh response from every peer, even long-polled ones */
        polls_end(r->polls);
    for (;;) {
        switch (holder_search_step(&s)) {
        case POLICY_ASK:
        case POLICY_RETRY:
            break;
        case POLICY_LIST:
            if (neighbours_list_is_sample(r->queries->neighbours) ||
                neighbours_list_is_partial(r->queries->neighbours))
                neighbours_want_full_list(r->queries->neighbours); /* no known peer has the RFCs */
            (void)query_servers(r, LIST_FOR_MORE);
            break;
        case POLICY_MORE:
            return true;
        case POLICY_GIVE_UP:
            if (s.state.probe_rfcs.count ==
                0) /* unlike an index delta, a probe has already repeated the offers */
                resubmit_offers_for_unavailable(r->queries);
            return !downloads_give_up_unavailable(d);
        default:
            return false;
        }
    }
}

bool rounds_run(struct rounds *r)
{
    struct downloads *d = r->queries->downloads;
    bool again = false;

    if (downloads_begin_search(d))
        r->search_since_us = clock_mono_us();
    downloads_give_up_unstorable(d);
    if (downloads_have_unavailable(d)) {
        if (r->unavailable_since_us == 0)
            r->unavailable_since_us = clock_mono_us();
        again = find_holders(r);
    } else {
        r->unavailable_since_us = 0;
        query_updates(r);
    }
    rounds_queue_missing(r);
    downloads_trim_idle_conns(d);
    update_pause(r);
    r->is_list_current = false;
    return again;
}
