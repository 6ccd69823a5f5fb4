/*
 * Schedules the search for holders, with periodic queries and long polls, on the "seeker" thread.
 *
 * While something is wanted, or a dashboard is open, the thread runs rounds of queries
 * (query_rounds.c). A round runs every second while a caller is waiting for documents, and
 * immediately when a wanted document has no holder left. Otherwise the pauses grow. Between rounds,
 * the thread keeps long polls open to the server and to a few neighbours, the partners (polls.c).
 * While everything must come from one named holder, and that holder delivers, there are no
 * rounds, and that holder is the only partner.
 */
#include "p2pdi/peer/discover/seeker.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/net/stream.h"
#include "p2pdi/peer/companion_sync/companion_sync.h"
#include "p2pdi/peer/discover/neighbours.h"
#include "p2pdi/peer/download/download.h"

#include "polls.h"
#include "query_rounds.h"

#include <stdlib.h>

/*
 * New peers on the server's list trigger a round of queries. Up to this many such rounds may run
 * back to back, after which they are limited to one per second.
 */
#define ROUNDS_BURST 16
/*
 * With at most this many wanted documents, no indexes are requested. They would compete with the
 * downloads on a slow link.
 */
#define FEW_DOCUMENTS 16
#define NAMED_HOLDER_POLL_S 30 /* the wait of the long poll to the server beside a named holder */
/* How often to search for further holders while a few documents are downloading. */
#define HOLDER_SEARCH_INTERVAL_US (10 * CLOCK_US_PER_S)

struct seeker {
    struct query_context *queries;
    struct thread thread;
    struct net_waker *poll_waker; /* cancels the long poll to the registration server */
    struct polls *polls; /* the long polls to neighbours; only the seeker's thread starts them */

    /* Only the seeker's thread uses these. */
    struct rounds rounds;
    int64_t round_started_at_us;
    int64_t bucket_empty_at_us;    /* when start_rate_limited_round's leaky bucket will be empty */
    int64_t last_holder_search_us; /* when the last search for further holders began */

    struct lock lock; /* guards the fields below */
    struct cond changed;
    /* The seeker is active while one of the next three fields is set, or while sync is on. */
    size_t waiting_caller_count; /* number of callers waiting for documents */
    bool should_finish_wanted;   /* keep searching without a waiting caller, as after sync ends */
    bool is_watched;             /* a dashboard is open */
    /* The state of the seeker's thread. */
    bool is_round_due;
    bool is_in_round;
    bool has_polled;         /* polls were started since the last round or new neighbour */
    bool is_polling;         /* a long poll to the server is open; poll_waker cancels it */
    size_t poll_pause_count; /* callers that have paused the long polls (seeker_pause_polls) */
    bool should_stop;
};

static void reconsider_polls(void *arg);

enum di_err seeker_new(struct query_context *queries, struct seeker **out)
{
    struct seeker *s = calloc(1, sizeof(*s));
    if (s == NULL)
        return DI_NOMEM;
    enum di_err err = net_waker_new(&s->poll_waker);
    if (err == DI_OK)
        err = polls_new(queries, reconsider_polls, s, &s->polls);
    if (err != DI_OK) {
        net_waker_free(s->poll_waker);
        free(s);
        return err;
    }
    s->queries = queries;
    s->rounds = (struct rounds){.queries = queries, .polls = s->polls, .pause_us = ROUND_EVERY_US};
    queries->on_first_index = reconsider_polls;
    queries->arg = s;
    lock_init(&s->lock);
    cond_init(&s->changed);
    *out = s;
    return DI_OK;
}

void seeker_free(struct seeker *s)
{
    if (s == NULL)
        return;
    cond_fini(&s->changed);
    lock_fini(&s->lock);
    polls_free(s->polls);
    net_waker_free(s->poll_waker);
    free(s);
}

/* ---- calls from other threads ---------------------------------------------------------------- */

static void wake_locked(struct seeker *s)
{
    lock_assert_held(&s->lock);
    cond_broadcast(&s->changed);
    if (s->is_polling)
        net_waker_wake(s->poll_waker);
}

void seeker_wake(struct seeker *s)
{
    lock_acquire(&s->lock);
    wake_locked(s);
    lock_release(&s->lock);
}

/* Called when a neighbour has sent its first index, or the named holder's poll has failed. */
static void reconsider_polls(void *arg)
{
    struct seeker *s = arg;
    lock_acquire(&s->lock);
    s->has_polled = false;
    wake_locked(s);
    lock_release(&s->lock);
}

static void start_round_locked(struct seeker *s)
{
    s->is_round_due = true;
    wake_locked(s);
}

void seeker_start_round(struct seeker *s)
{
    lock_acquire(&s->lock);
    start_round_locked(s);
    lock_release(&s->lock);
}

void seeker_pause_polls(struct seeker *s, bool on)
{
    lock_acquire(&s->lock);
    if (on)
        s->poll_pause_count++;
    else
        s->poll_pause_count--;
    /* Interrupt the polls from here, since the seeker's thread may be busy with a round. */
    polls_suspend(s->polls, s->poll_pause_count > 0);
    s->has_polled = false;
    wake_locked(s);
    lock_release(&s->lock);
}

void seeker_restart_polls(struct seeker *s)
{
    lock_acquire(&s->lock);
    polls_restart(s->polls);
    s->has_polled = false;
    wake_locked(s);
    lock_release(&s->lock);
}

void seeker_on_downloads_stuck(struct seeker *s)
{
    lock_acquire(&s->lock);
    /* A running round may still find a holder. The thread checks again when that round ends. */
    if (!s->is_in_round && downloads_are_stuck(s->queries->downloads))
        start_round_locked(s);
    else
        cond_broadcast(&s->changed);
    lock_release(&s->lock);
}

void seeker_set_needed(struct seeker *s, bool on)
{
    lock_acquire(&s->lock);
    const bool was_needed = s->waiting_caller_count > 0;
    if (on)
        s->waiting_caller_count++;
    else
        s->waiting_caller_count--;
    if (!was_needed || s->waiting_caller_count == 0)
        wake_locked(s);
    lock_release(&s->lock);
}

void seeker_set_watched(struct seeker *s, bool on)
{
    lock_acquire(&s->lock);
    if (s->is_watched != on)
        wake_locked(s);
    s->is_watched = on;
    lock_release(&s->lock);
}

void seeker_set_sync(struct seeker *s, bool on)
{
    companion_sync_set_auto_download(s->queries->companion_sync, on);
    lock_acquire(&s->lock);
    downloads_set_sync(s->queries->downloads, on);
    s->should_finish_wanted = !on;
    if (on)
        start_round_locked(s);
    lock_release(&s->lock);
}

void seeker_finish_pending(struct seeker *s)
{
    lock_acquire(&s->lock);
    s->should_finish_wanted = true;
    start_round_locked(s);
    lock_release(&s->lock);
}

/* ---- between rounds -------------------------------------------------------------------------- */

static bool is_idle_locked(const struct seeker *s)
{
    struct downloads *d = s->queries->downloads;
    const bool is_finishing = s->should_finish_wanted && downloads_pending_count(d) > 0;
    const bool has_work =
        s->waiting_caller_count > 0 || downloads_is_sync_on(d) || is_finishing || s->is_watched;

    return !has_work || stop_is_requested(&s->queries->env->stop);
}

/* Sleeps until until_us. Returns sooner if a round is due, or if no work is left. */
static void sleep_until(struct seeker *s, int64_t until_us)
{
    bool in_time = true;

    lock_acquire(&s->lock);
    while (in_time && !s->is_round_due && !s->should_stop && !is_idle_locked(s))
        in_time = cond_wait_until(&s->changed, &s->lock, until_us);
    lock_release(&s->lock);
}

/*
 * Starts a round of queries for newly listed peers. A leaky bucket limits such rounds to one per
 * second on average. Otherwise a server could make this peer connect to arbitrary addresses
 * repeatedly.
 */
static void start_rate_limited_round(struct seeker *s)
{
    const int64_t now_us = clock_mono_us();

    s->bucket_empty_at_us = DI_MAX(s->bucket_empty_at_us, now_us) + ROUND_EVERY_US;

    const int64_t allowed_us = s->bucket_empty_at_us - ROUNDS_BURST * ROUND_EVERY_US;

    if (now_us < allowed_us)
        sleep_until(s, allowed_us);
    seeker_start_round(s);
}

/*
 * Long-polls the server once, for wait_s seconds from began_us. Returns whether peers have joined
 * or left.
 */
static bool poll_server(struct seeker *s, int64_t began_us, unsigned wait_s, bool is_watched)
{
    struct rounds *r = &s->rounds;
    const int64_t until_us = began_us + wait_s * CLOCK_US_PER_S;
    const struct call_limits limits = {
        .long_poll_s = wait_s,
        .deadline_us = until_us + timeout_scaled(WAIT_POLL_GRACE),
        .waker = s->poll_waker,
    };
    bool changed = false;

    r->is_list_current = false;
    if (rounds_is_large_swarm(r)) {
        sleep_until(s, until_us);
        return false;
    }

    const enum di_err err = neighbours_refresh(s->queries->neighbours, &limits, false, &changed);

    if (r->is_rs_silent)
        return changed;
    if (err == DI_OK)
        r->is_list_current = is_watched || downloads_parked_count(s->queries->downloads) > 0;
    else if (downloads_parked_count(s->queries->downloads) > 0)
        r->pause_us = ROUND_EVERY_US;
    return changed;
}

/*
 * Starts the long polls to neighbours in the background, and then long-polls the server once.
 * ttls_due_us is when the dashboard needs a full peer list, or INT64_MAX without a dashboard. If
 * that time has passed, the server is not polled.
 */
static void start_long_polls(struct seeker *s, int64_t ttls_due_us)
{
    struct rounds *r = &s->rounds;
    unsigned wait_s = (unsigned)DI_MAX(r->pause_us / CLOCK_US_PER_S, POLL_MIN_S);

    polls_maintain(s->polls, wait_s);

    const int64_t now_us = clock_mono_us();

    if (now_us >= ttls_due_us) {
        /*
         * Mark the list as current, so that polling resumes right after the full list is fetched.
         */
        r->is_list_current = true;
        return;
    }
    wait_s = (unsigned)DI_MIN((ttls_due_us - now_us) / CLOCK_US_PER_S + 1, wait_s);
    if (poll_server(s, now_us, wait_s, ttls_due_us != INT64_MAX)) {
        start_rate_limited_round(s);
        rounds_on_new_list(r);
    } else if (r->is_list_current) {
        /* Pause before the next long poll, in case the server responds to each one immediately. */
        sleep_until(s, now_us + ROUND_EVERY_US);
    }
    rounds_queue_missing(r);
}

/* Is the search needed only for the downloads that are already queued? */
static bool serves_only_queue_locked(const struct seeker *s)
{
    return !s->is_round_due && !s->is_watched && !downloads_is_sync_on(s->queries->downloads);
}

/* Are the other peers of no use, because one named holder delivers everything? Sets *holder. */
static bool needs_one_holder_locked(const struct seeker *s, struct addr *holder)
{
    return serves_only_queue_locked(s) &&
           downloads_get_named_holder(s->queries->downloads, holder) &&
           neighbours_is_responsive(s->queries->neighbours, holder);
}

/* Are only a few documents wanted, with no other reason to request full indexes? */
static bool wants_few_documents_locked(const struct seeker *s)
{
    struct downloads *d = s->queries->downloads;
    if (!serves_only_queue_locked(s))
        return false;
    return !downloads_queue_growth(d).is_growing && downloads_pending_count(d) <= FEW_DOCUMENTS;
}

/* Are only a few documents wanted, at least one of them without a holder? */
static bool is_small_job_missing_holder_locked(const struct seeker *s)
{
    return wants_few_documents_locked(s) && downloads_have_unavailable(s->queries->downloads);
}

/* Are only a few documents wanted, and is each of them being transferred? */
static bool is_small_job_in_progress_locked(const struct seeker *s)
{
    return wants_few_documents_locked(s) &&
           downloads_are_in_progress(s->queries->downloads, FEW_DOCUMENTS);
}

/* ---- the thread's steps, each of which releases the lock temporarily ------------------------- */

/* Waits while a few documents are downloading, and periodically searches for more holders. */
static void await_few_downloads_locked(struct seeker *s)
{
    const int64_t now_us = clock_mono_us();
    const int64_t planned_us = downloads_last_enqueue_us(s->queries->downloads);
    struct addr holder;

    lock_assert_held(&s->lock);
    s->last_holder_search_us = DI_MAX(s->last_holder_search_us, planned_us);
    if (now_us < s->last_holder_search_us + HOLDER_SEARCH_INTERVAL_US ||
        needs_one_holder_locked(s, &holder)) {
        (void)cond_wait_until(&s->changed, &s->lock, now_us + ROUND_EVERY_US);
        return;
    }
    s->last_holder_search_us = now_us;
    lock_release(&s->lock);
    rounds_find_more_holders(&s->rounds);
    lock_acquire(&s->lock);
}

/*
 * Follows the named holder's index, instead of each round and of the other long polls. One long
 * poll to the server stays open, so that the peer learns when the holder leaves or moves.
 */
static void follow_holder_locked(struct seeker *s, const struct addr *holder, int64_t next_round_us)
{
    lock_assert_held(&s->lock);
    if (s->has_polled && clock_mono_us() < next_round_us) {
        (void)cond_wait_until(&s->changed, &s->lock, next_round_us);
        return;
    }
    s->round_started_at_us = clock_mono_us();
    s->has_polled = true;
    if (s->poll_pause_count > 0)
        return;
    net_waker_reset(s->poll_waker);
    s->is_polling = true;
    lock_release(&s->lock);
    const bool is_polled = rounds_follow_holder(&s->rounds, holder);
    const bool can_wait_long = is_polled && !rounds_is_large_swarm(&s->rounds);
    (void)poll_server(s, clock_mono_us(), can_wait_long ? NAMED_HOLDER_POLL_S : POLL_MIN_S, false);
    lock_acquire(&s->lock);
    s->is_polling = false;
}

/* Ends the long polls, and waits until there is work again. */
static void await_work_locked(struct seeker *s)
{
    lock_assert_held(&s->lock);
    s->should_finish_wanted = false;
    lock_release(&s->lock);
    polls_end(s->polls);
    lock_acquire(&s->lock);
    while (!s->should_stop && is_idle_locked(s))
        cond_wait(&s->changed, &s->lock);
    /* Do not start a round yet: the caller that woke us has just queried all peers. */
    s->round_started_at_us = clock_mono_us();
    s->has_polled = false;
    s->rounds.is_list_current = false;
}

/* Fetches the peers' TTLs for the dashboard. */
static void renew_ttls_locked(struct seeker *s)
{
    lock_release(&s->lock);
    const bool has_changed = rounds_renew_ttls(&s->rounds);
    lock_acquire(&s->lock);
    if (has_changed)
        s->is_round_due = true;
}

static void run_round_locked(struct seeker *s)
{
    s->round_started_at_us = clock_mono_us();
    s->is_round_due = false;
    s->is_in_round = true;
    s->has_polled = false;
    lock_release(&s->lock);
    const bool again = rounds_run(&s->rounds);
    lock_acquire(&s->lock);
    s->is_in_round = false;
    if (!s->is_round_due)
        s->is_round_due = again || downloads_are_stuck(s->queries->downloads);
}

/* Ends the long polls, and waits for a state change or until until_us. */
static void pause_polls_locked(struct seeker *s, int64_t until_us)
{
    lock_release(&s->lock);
    polls_end(s->polls);
    lock_acquire(&s->lock);
    if (s->poll_pause_count > 0 && !s->is_round_due && !s->should_stop)
        (void)cond_wait_until(&s->changed, &s->lock, until_us);
    s->has_polled = false;
}

/* Runs the long polls with is_polling set, so that other threads can interrupt them. */
static void run_long_polls_locked(struct seeker *s, int64_t ttls_due_us)
{
    net_waker_reset(s->poll_waker);
    s->is_polling = true;
    s->has_polled = true;
    lock_release(&s->lock);
    start_long_polls(s, ttls_due_us);
    lock_acquire(&s->lock);
    s->is_polling = false;
    if (s->rounds.is_list_current) /* poll again, so that the list of peers stays current */
        s->has_polled = false;
}

/* ---- the thread ------------------------------------------------------------------------------ */

/* Returns when the next round begins, unless something starts it sooner. */
static int64_t next_round_us_locked(const struct seeker *s)
{
    struct downloads *d = s->queries->downloads;
    const size_t parked = downloads_parked_count(d);
    const bool is_urgent =
        s->waiting_caller_count > 0 && (parked == 0 || parked < downloads_pending_count(d));

    return s->round_started_at_us + (is_urgent ? ROUND_EVERY_US : s->rounds.pause_us);
}

/* Should the long polls stay closed, because a caller has paused them? */
static bool should_pause_polls_locked(const struct seeker *s)
{
    /* Never pause them for a dashboard, which must learn when a peer enables tunnels. */
    return !is_small_job_missing_holder_locked(s) && s->poll_pause_count > 0 && !s->is_watched;
}

static bool should_poll_locked(const struct seeker *s)
{
    return !is_small_job_missing_holder_locked(s) && !s->has_polled;
}

/* Chooses the seeker thread's next action, in order of priority, and performs it. */
static void run_next_step_locked(struct seeker *s)
{
    const int64_t next_round_us = next_round_us_locked(s);
    const int64_t ttls_due_us = s->is_watched ? s->rounds.ttls_due_us : INT64_MAX;
    struct addr holder;

    if (is_idle_locked(s))
        await_work_locked(s);
    else if (clock_mono_us() >= ttls_due_us)
        renew_ttls_locked(s);
    else if (is_small_job_in_progress_locked(s))
        await_few_downloads_locked(s);
    else if (needs_one_holder_locked(s, &holder))
        follow_holder_locked(s, &holder, next_round_us);
    else if (s->is_round_due || clock_mono_us() >= next_round_us)
        run_round_locked(s);
    else if (should_pause_polls_locked(s))
        pause_polls_locked(s, next_round_us);
    else if (should_poll_locked(s))
        run_long_polls_locked(s, ttls_due_us);
    else
        (void)cond_wait_until(&s->changed, &s->lock, DI_MIN(next_round_us, ttls_due_us));
}

static void seeker_thread(void *arg)
{
    struct seeker *s = arg;

    rounds_schedule_ttl_refresh(&s->rounds);
    lock_acquire(&s->lock);
    while (!s->should_stop)
        run_next_step_locked(s);
    lock_release(&s->lock);
    polls_end(s->polls);
}

enum di_err seeker_start(struct seeker *s)
{
    return thread_start(&s->thread, "seeker", seeker_thread, s);
}

void seeker_stop(struct seeker *s)
{
    lock_acquire(&s->lock);
    s->should_stop = true;
    wake_locked(s);
    lock_release(&s->lock);
    thread_join(&s->thread);
}
