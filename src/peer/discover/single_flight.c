/*
 * Allows only one index request per neighbour at a time (single flight), records the outcomes, and
 * lets other threads wait for the responses. Any thread.
 */
#include "neighbours_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/net/route.h"
#include "p2pdi/common/wire/patch.h"
#include "p2pdi/peer/download/download.h"
#include "p2pdi/peer/join/rs_client.h"

#include "search_policy.h"

#include <stdlib.h>
#include <string.h>

#define EXPIRY_MARGIN_S 300 /* longer than any long poll */

static void begin_request_locked(struct neighbour *e, struct neighbour_request *out)
{
    out->was_unreachable = neighbour_was_unreachable(e) && !e->has_untried_tunnel;
    e->has_untried_tunnel = false;
    if (!neighbour_is_firewalled(e))
        out->has_short_firewall_timeout = false;
    if (!out->has_short_firewall_timeout)
        out->connect_timeout_us = policy_connect_timeout_us(e);
    /* another attempt with a short timeout would only load the server */
    else if (e->had_short_timeout)
        out->connect_timeout_us = 0;
    else if (e->is_tunnelled)
        out->connect_timeout_us = timeout_scaled(WAIT_QUICK);
    else
        out->connect_timeout_us = timeout_for_urgency(NULL, URGENCY_NONE);
    out->accepts_have_field = e->is_listed && wire_can_send_have(e->row.version);
    e->last_queried_at_us = out->sent_at_us = clock_mono_us();
    /*
     * Request a full index if the neighbour's rows in our catalog have expired or soon will, since
     * a delta cannot restore them.
     */
    if (e->last_queried_at_us - e->responded_at_us >=
        (RFC_TTL_S - EXPIRY_MARGIN_S) * CLOCK_US_PER_S)
        e->index_version[0] = '\0';
    memcpy(out->since_version, e->index_version, sizeof(out->since_version));
}

/* Records the outcome of a request to the neighbour. */
static void end_request_locked(struct neighbours *n, struct neighbour *e, enum di_err outcome,
                               const struct neighbour_request *claim)
{
    int64_t now_us = clock_mono_us();
    lock_assert_held(&n->lock);
    if (outcome == DI_OK || outcome == DI_BUSY) {
        e->last_alive_us = now_us;
    } else if (claim->has_responded && e->last_outcome == DI_OK) {
        /*
         * The response began, but stalled one timeout ago. Count that as a sign of life, though not
         * twice in a row, or a neighbour could keep a job waiting for ever.
         */
        e->last_alive_us = now_us - timeout_scaled(WAIT_CALL);
    }
    if (outcome == DI_OK) {
        if (neighbour_has_failed(e) || e->first_response_at_us == 0 ||
            e->index_state == INDEX_ASKING)
            e->became_responsive_us = now_us;
        if (e->first_response_at_us == 0)
            e->first_response_at_us = now_us;
        n->last_response_at_us = now_us;
        e->has_logged_wait = false;
    }
    e->last_outcome = outcome;
    e->is_tunnelled = net_route_is_tunnel(&e->addr);
    e->has_accepted_connection = claim->has_connected && !e->is_tunnelled;
    e->had_short_timeout = (outcome == DI_TIMEOUT || outcome == DI_NO_TUNNEL) &&
                           claim->has_short_firewall_timeout && e->row.tunnel.tag != 0;
}

/*
 * Does a thread that waits for another thread's request still need to ask the neighbour itself?
 * `before` is the neighbour's outcome when the wait began.
 */
static bool still_needs_request(const struct neighbour *e, enum turn_policy turn,
                                enum di_err before, int64_t job_start_us)
{
    if (turn == TURN_IF_NEW)
        return neighbour_is_new(e);
    if (turn == TURN_IF_MISSED)
        return neighbour_is_missed(e, job_start_us) &&
               (e->last_outcome == DI_OK || e->last_outcome == before);
    return turn == TURN_ALWAYS;
}

static int64_t turn_deadline_us(const struct neighbour *e, enum turn_policy turn,
                                const struct call_limits *limits, int64_t job_start_us)
{
    if (turn != TURN_IF_MISSED)
        return limits->deadline_us;
    /*
     * Wait indefinitely for a first index, which may take minutes on a slow network. The other
     * thread's own timeouts limit the wait.
     */
    if (!neighbour_has_responded(e) && !neighbours_is_slow_failure(e->last_outcome) &&
        !neighbour_is_latecomer(e, job_start_us))
        return INT64_MAX;
    return limits->first_byte_deadline_us != 0 ? limits->first_byte_deadline_us
                                               : limits->deadline_us;
}

/* Waits until no other thread asks the neighbour. Returns false if the caller should not ask. */
static bool await_turn_locked(struct neighbours *n, const struct addr *a, enum turn_policy turn,
                              const struct call_limits *limits, int64_t job_start_us)
{
    const struct neighbour *e = neighbours_find_locked(n, a);
    if (e == NULL || !neighbour_is_being_queried(e))
        return true;
    const enum di_err before = e->last_outcome;
    int64_t until_us = turn_deadline_us(e, turn, limits, job_start_us);
    while (e != NULL && neighbour_is_usable(e) &&
           still_needs_request(e, turn, before, job_start_us)) {
        if (!neighbour_is_being_queried(e))
            return true;
        /*
         * Extend the wait while a list is arriving: it may be the neighbour's first index, which
         * must then be merged, too.
         */
        if (turn == TURN_IF_MISSED && !neighbour_has_responded(e) &&
            n->env->client_env.list_total_bytes > 0)
            until_us = DI_MAX(until_us, clock_mono_us() + timeout_scaled(WAIT_WORK));
        if (stop_is_requested(&n->env->stop) ||
            !timeout_cond_wait(&n->request_ended, &n->lock, until_us))
            break;
        e = neighbours_find_locked(n, a);
    }
    return false;
}

enum di_err neighbours_claim_request(struct neighbours *n, const struct addr *a,
                                     enum turn_policy turn, const struct call_limits *limits,
                                     struct neighbour_request *out)
{
    enum di_err err = DI_OK;
    lock_acquire(&n->lock);
    const bool has_turn = await_turn_locked(n, a, turn, limits, out->job_start_us);
    struct neighbour *e = neighbours_find_locked(n, a);
    if (e == NULL || !neighbour_is_usable(e)) {
        err = DI_ACCESS;
    } else if (!has_turn) {
        err = DI_IN_USE;
    } else {
        e->index_state = policy_next_index_state(e->index_state, INDEX_ON_ASK);
        begin_request_locked(e, out);
    }
    lock_release(&n->lock);
    return err;
}

/* Records the size of the neighbour's index, and whether it supports long polls. */
static void record_index_stats(struct neighbour *e, enum di_err outcome,
                               const struct neighbour_request *claim, size_t progress)
{
    const bool has_grown = claim->is_full_index && claim->row_count > e->row_count;
    /*
     * After a failure, another program may be listening at this address, so try long polls again.
     */
    if (outcome != DI_OK || claim->supports_long_poll)
        e->ignored_poll_count = 0;
    else if (claim->is_poll_ignored && !has_grown)
        e->ignored_poll_count++;
    if (claim->is_full_index)
        e->row_count = claim->row_count;
    else
        e->row_count += claim->row_count;
    e->is_lagging = policy_is_lagging(e->row_count, progress);
    if (e->index_state == INDEX_ASKING)
        e->first_index_row_count = claim->row_count;
}

/* Lets other threads ask the neighbour again. Frees `e` if the neighbour has left meanwhile. */
static void release_claim_locked(struct neighbours *n, struct neighbour *e, enum di_err outcome,
                                 const struct neighbour_request *claim)
{
    changes_copy_version(e->index_version,
                         slice_of(e->index_state == INDEX_LAPSED ? "" : claim->since_version));
    e->index_state = policy_next_index_state(
        e->index_state, outcome == DI_OK ? INDEX_ON_RESPONSE : INDEX_ON_NO_RESPONSE);
    neighbours_remove_if_unused_locked(n, e);
    cond_broadcast(&n->request_ended);
}

static void log_failure(const struct addr *a, enum di_err outcome)
{
    char name[ADDR_TEXT_SIZE];
    addr_format(a, name);
    log_write(outcome == DI_LONG_INDEX ? LOG_WARN : LOG_INFO, "cannot fetch the index from %s: %s",
              name, di_err_text(outcome));
}

void neighbours_release_request(struct neighbours *n, const struct addr *a, enum di_err outcome,
                                const struct neighbour_request *claim)
{
    bool was_new = false, has_failed = false, is_back = false, has_left = false;
    bool is_reached_again = false;
    const size_t progress = neighbours_own_download_progress(n);
    lock_acquire(&n->lock);
    struct neighbour *e = neighbours_find_locked(n, a);
    if (e != NULL) {
        if (outcome != DI_CANCELLED) {
            was_new = neighbour_is_new(e);
            is_back = outcome == DI_OK && di_err_is_absence(e->last_outcome);
            is_reached_again = outcome == DI_OK && neighbour_was_unreachable(e);
            has_failed = outcome != DI_OK && outcome != e->last_outcome;
            record_index_stats(e, outcome, claim, progress);
            end_request_locked(n, e, outcome, claim);
            if (outcome == DI_OK)
                e->responded_at_us = e->last_alive_us;
        }
        if (claim->has_merge_failed)
            neighbour_doubt_index(e);
        has_left = !e->is_listed && !e->is_user_named;
        release_claim_locked(n, e, outcome, claim);
    }
    lock_release(&n->lock);
    if (has_left) /* its response may have been merged after it left */
        catalog_drop_holder(n->deps.catalog, a);
    if (has_failed)
        log_failure(a, outcome);
    /*
     * After a timeout the holder may just be slow, so reset its backoff only if documents have no
     * holder.
     */
    if (is_back || (is_reached_again && downloads_have_unavailable(n->deps.downloads)))
        downloads_holder_returned(n->deps.downloads, a);
    else if (outcome == DI_OK)
        downloads_holder_alive(n->deps.downloads, a);
    if (was_new)
        neighbours_signal_event(n);
}

enum di_err neighbours_probe_begin(struct neighbours *n, const struct addr *a,
                                   struct neighbour_request *out)
{
    lock_acquire(&n->lock);
    struct neighbour *e = neighbours_find_locked(n, a);
    bool is_usable = e != NULL && neighbour_is_usable(e);
    if (is_usable)
        begin_request_locked(e, out);
    lock_release(&n->lock);
    return is_usable ? DI_OK : DI_ACCESS;
}

void neighbours_probe_end(struct neighbours *n, const struct addr *a, enum di_err outcome,
                          const struct neighbour_request *claim)
{
    lock_acquire(&n->lock);
    struct neighbour *e = neighbours_find_locked(n, a);
    bool is_back = e != NULL && outcome == DI_OK && neighbour_has_failed(e);
    const bool has_left = e == NULL || (!e->is_listed && !e->is_user_named);
    if (e != NULL && outcome != DI_CANCELLED) {
        end_request_locked(n, e, outcome, claim);
        /*
         * Backdate the response to the time of the request: it does not cover documents that were
         * wanted later.
         */
        if (outcome == DI_OK)
            e->last_alive_us = claim->sent_at_us;
        if (outcome == DI_OK && claim->job_start_us != 0)
            e->probed_job_start_us = claim->job_start_us;
    }
    lock_release(&n->lock);
    if (has_left)
        catalog_drop_holder(n->deps.catalog, a);
    if (is_back)
        downloads_holder_returned(n->deps.downloads, a);
    neighbours_signal_event(n);
}

bool neighbours_may_poll(struct neighbours *n, const struct addr *a)
{
    /*
     * Stop long-polling after this many consecutive polls were ignored. A mere restart of the peer
     * can account for two.
     */
    enum { IGNORED_POLLS_MAX = 3 };
    lock_acquire(&n->lock);
    const struct neighbour *e = neighbours_find_locked(n, a);
    const bool may = e != NULL && e->ignored_poll_count < IGNORED_POLLS_MAX;
    lock_release(&n->lock);
    return may;
}

int64_t neighbours_set_polled(struct neighbours *n, const struct addr *a, bool polled)
{
    lock_acquire(&n->lock);
    struct neighbour *e = neighbours_find_locked(n, a);
    int64_t asked_us = e != NULL ? e->last_queried_at_us : 0;
    if (e != NULL)
        e->is_polled = polled;
    lock_release(&n->lock);
    return asked_us;
}

/* Does the neighbour have the address `only`? If `only` is NULL, every neighbour matches. */
static bool matches_filter(const struct neighbour *e, const struct addr *only)
{
    return only == NULL || addr_equal(only, &e->addr);
}

size_t neighbours_list_queried(struct neighbours *n, const struct addr *only,
                               struct sched_attempt *out, size_t max)
{
    size_t count = 0;
    lock_acquire(&n->lock);
    for (const struct neighbour *e = n->table; e != NULL; e = e->hh.next) {
        const bool has_outcome = !neighbour_is_new(e) || e->last_alive_us != 0;
        if (!matches_filter(e, only) || (only == NULL && !has_outcome))
            continue;
        enum sched_why why =
            e->last_outcome == DI_OK ? SCHED_NOT_FOUND : catalog_failure_reason(e->last_outcome);
        if (only != NULL && !neighbour_is_usable(e))
            why = SCHED_UNREACHABLE;
        if (count < max)
            out[count] = (struct sched_attempt){.holder = e->addr, .why = why};
        count++;
    }
    lock_release(&n->lock);
    return count;
}

struct sched_attempt *neighbours_list_unanswered(struct neighbours *n, int64_t since_us,
                                                 size_t *answered, size_t *count)
{
    *count = 0;
    lock_acquire(&n->lock);
    struct sched_attempt *out = calloc(HASH_COUNT(n->table) + 1, sizeof(*out));
    for (const struct neighbour *e = n->table; e != NULL && out != NULL; e = e->hh.next) {
        /* A peer that the user has named stays in the table after the server has dropped it. */
        const bool has_left = !e->is_listed && e->row.peer_id != 0;
        if (e->last_outcome == DI_OK && e->last_alive_us >= since_us)
            ++*answered;
        else if (neighbour_is_usable(e) && e->last_queried_at_us != 0 && !has_left)
            out[(*count)++] = (struct sched_attempt){
                e->addr,
                e->last_outcome == DI_OK ? SCHED_TIMEOUT : catalog_failure_reason(e->last_outcome)};
    }
    lock_release(&n->lock);
    return out;
}

/* ---- waiting for responses ------------------------------------------------------------------- */

void neighbours_signal_event(struct neighbours *n)
{
    lock_acquire(&n->lock);
    n->event_count++;
    cond_broadcast(&n->event_cond);
    lock_release(&n->lock);
}

uint64_t neighbours_event_count(struct neighbours *n)
{
    lock_acquire(&n->lock);
    uint64_t event_count = n->event_count;
    lock_release(&n->lock);
    return event_count;
}

void neighbours_wait_event(struct neighbours *n, uint64_t seen, int64_t until_us)
{
    lock_acquire(&n->lock);
    while (n->event_count == seen && cond_wait_until(&n->event_cond, &n->lock, until_us))
        continue;
    lock_release(&n->lock);
}

size_t neighbours_list_silent(struct neighbours *n, const struct addr *only,
                              struct sched_attempt *out, size_t max)
{
    size_t count = 0;
    lock_acquire(&n->lock);
    for (const struct neighbour *e = n->table; e != NULL; e = e->hh.next) {
        if (!neighbour_is_silent(e, 0) || !neighbour_is_usable(e) || !matches_filter(e, only))
            continue;
        if (count < max)
            out[count] = (struct sched_attempt){.holder = e->addr,
                                                .why = catalog_failure_reason(e->last_outcome)};
        count++;
    }
    lock_release(&n->lock);
    return count;
}

static void warn_waiting(const struct addr *a, enum di_err outcome, int64_t left_us)
{
    char name[ADDR_TEXT_SIZE];
    addr_format(a, name);
    log_write(LOG_WARN, "no index from %s yet (%s); waiting up to %d more seconds", name,
              di_err_text(outcome), (int)(left_us / CLOCK_US_PER_S) + 1);
}

bool neighbours_may_respond_soon(struct neighbours *n, const struct addr *only, int64_t since_us,
                                 int64_t job_start_us)
{
    int64_t now_us = clock_mono_us(), left_us = 0;
    const bool is_online = rs_client_survey(n->deps.rs).is_any_responsive;
    bool any = false;
    struct neighbour awaited = {0};
    lock_acquire(&n->lock);
    int64_t newest_us = since_us;
    for (const struct neighbour *e = n->table; e != NULL; e = e->hh.next)
        if (!neighbour_is_latecomer(e, job_start_us))
            newest_us = DI_MAX(newest_us, e->first_response_at_us);
    for (struct neighbour *e = n->table; e != NULL; e = e->hh.next) {
        const int64_t usual_us =
            policy_failed_peer_deadline_us(e, since_us, n->last_response_at_us, is_online);
        const int64_t tunnel_us = policy_tunnel_deadline_us(e, since_us, newest_us);
        int64_t left = DI_MAX(usual_us, tunnel_us) - now_us;
        if (left <= 0 || !neighbour_is_usable(e) || neighbour_is_latecomer(e, job_start_us) ||
            !matches_filter(e, only))
            continue;
        any = true;
        if (e->has_logged_wait || now_us - since_us < timeout_scaled(WAIT_REPORT_AWAITED))
            continue;
        e->has_logged_wait = true;
        awaited = *e;
        left_us = left;
    }
    lock_release(&n->lock);
    if (left_us > 0)
        warn_waiting(&awaited.addr, awaited.last_outcome, left_us);
    return any;
}

/*
 * Returns the deadline for neighbours that have never responded, so that their editions count in
 * the majority vote on a document. Returns 0 if there is no such neighbour to wait for.
 */
static int64_t vote_deadline_us(struct neighbours *n, const struct addr *holder, int64_t start_us)
{
    int64_t first_us = start_us, last_us = 0; /* the earliest and the latest unanswered request */
    bool any = false;
    lock_acquire(&n->lock);
    const struct neighbour *e = neighbours_find_locked(n, holder);
    const int64_t heard_us =
        e != NULL && e->first_response_at_us != 0 ? e->first_response_at_us : start_us;
    for (e = n->table; e != NULL; e = e->hh.next) {
        const bool sends_index = neighbour_is_being_queried(e);
        if (!neighbour_is_new(e) || e->last_alive_us != 0 || !neighbour_is_usable(e))
            continue;
        if (e->is_partner || sends_index)
            any = true;
        if (sends_index)
            first_us = DI_MIN(first_us, e->last_queried_at_us);
        /*
         * In a large swarm, high latency is due to saturated links, so allow an index no extra
         * time.
         */
        const bool is_in_swarm = sends_index && n->active_count >= SCHED_LARGE_SWARM_MIN;
        if (!is_in_swarm && !neighbour_is_firewalled(e))
            last_us = DI_MAX(last_us, e->last_queried_at_us);
    }
    lock_release(&n->lock);
    int64_t until_us = 0;
    if (any)
        until_us = policy_vote_deadline_us(first_us, heard_us, start_us);
    if (last_us != 0)
        until_us = DI_MAX(until_us, last_us + timeout_for_urgency(&n->env->client_env.rtt,
                                                                  URGENCY_EXTRA_RESULTS));
    return until_us;
}

void neighbours_await_first_indexes(struct neighbours *n, const struct addr *holder,
                                    int64_t start_us)
{
    uint64_t event_count = neighbours_event_count(n);
    while (clock_mono_us() < vote_deadline_us(n, holder, start_us) &&
           !stop_is_requested(&n->env->stop)) {
        neighbours_wait_event(n, event_count, clock_mono_us() + TIMEOUT_POLL_US);
        event_count = neighbours_event_count(n);
    }
}
