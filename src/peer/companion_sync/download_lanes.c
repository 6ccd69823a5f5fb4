/*
 * Downloads the offered companions on the two "companions" threads, with exponential backoff for
 * holders that fail. While one thread downloads slowly, the other requests the file from other
 * holders, one at a time (a hedged request). The first download continues until the file has
 * arrived.
 */
#include "companion_sync_impl.h"

#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/library/store/library.h"

#include "fetch.h"

#include <math.h>

/* The delay before a failed holder is retried. It doubles with each failure. */
#define RETRY_US (15 * CLOCK_US_PER_S)
/* Time allowed for TCP slow start after the response head, on top of the head's latency. */
#define WARM_UP_US (100 * CLOCK_US_PER_MS)
/*
 * How long a download's rate is measured before it may be hedged. A hedge also requires the
 * estimated remaining time to be at least twice as long.
 */
#define MEASURE_US CLOCK_US_PER_S
#define HEDGE_SPEEDUP 3 /* a hedge must be on course to finish this many times faster */
/* The pause after a losing hedge, as a multiple of its duration. Limits the wasted bandwidth. */
#define HEDGE_BACKOFF_FACTOR 12
/*
 * Hedging is disabled for this long after we join a relay chain or serve the next peer in it, since
 * leaving the chain would redirect all later peers to the holder.
 */
#define CHAINED_US (5 * CLOCK_US_PER_S)

/* ---- choosing an offer ----------------------------------------------------------------------- */

/*
 * Returns the newest offer of the first companion whose local copy is outdated, and sets *c to that
 * companion. Returns NULL if there is no such offer, or if no downloads are wanted.
 */
static struct companion_offer *find_due_offer_locked(struct companion_sync *t, enum companion *c)
{
    lock_assert_held(&t->lock);
    const bool is_wanted = t->is_auto_download_on || t->waiting_job_count > 0;
    if (!is_wanted || stop_is_requested(&t->env->stop) || library_is_away(t->env->library))
        return NULL;
    for (*c = 0; *c < COMPANION_COUNT; ++*c) {
        struct companion_file local;
        struct companion_offer *best = t->offers[*c];
        for (struct companion_offer *o = best; o < t->offers[*c] + OFFERS_MAX; o++)
            if (companion_is_newer(o->edition, best->edition) ||
                (addr_equal(&o->holder, &t->last_holder) &&
                 !companion_is_newer(best->edition, o->edition)))
                best = o;
        (void)companions_newest(library_companions(t->env->library), *c, &local);
        if (companion_is_newer(best->edition, local.edition))
            return best;
    }
    return NULL;
}

/* Returns the fraction of the file that has arrived. */
static double fraction_done(const struct download_lane *l)
{
    if (l->size_bytes == 0)
        return 0;
    return (double)DI_MIN(l->received_bytes, l->size_bytes) / (double)l->size_bytes;
}

/* Estimates the remaining time of the download from its average rate. */
static double remaining_us(const struct download_lane *l, int64_t now_us)
{
    const double share = fraction_done(l);
    return share > 0 ? (double)(now_us - l->measure_start_us) * (1 - share) / share : HUGE_VAL;
}

static bool is_rate_measured(const struct download_lane *l, int64_t now_us)
{
    return now_us >= l->measure_start_us + MEASURE_US;
}

/* Returns the offer with which to hedge the download `first`, or NULL if no hedge is due. */
static struct companion_offer *find_hedge_offer_locked(struct companion_sync *t,
                                                       const struct download_lane *first)
{
    const int64_t now_us = clock_mono_us(), relayed_us = t->env->last_relay_request_us;
    const double down_rate = (double)STATS_GET(&t->env->stats, down_limit_bytes) / CLOCK_US_PER_S;
    /* No holder can deliver faster than --down allows, so the limit may rule out a hedge. */
    const double fastest_us = down_rate > 0 ? (double)first->size_bytes / down_rate : 0;
    struct companion_offer *offers = t->offers[first->companion], *best = NULL;
    if (now_us < t->next_hedge_us || (relayed_us != 0 && now_us < relayed_us + CHAINED_US))
        return NULL;
    if (!is_rate_measured(first, now_us) ||
        remaining_us(first, now_us) < DI_MAX(HEDGE_SPEEDUP * fastest_us, 2.0 * MEASURE_US))
        return NULL;
    for (struct companion_offer *o = offers; o < offers + OFFERS_MAX; o++)
        if (!companion_is_newer(first->edition, o->edition) && o->next_hedge_us <= now_us &&
            (best == NULL || o->next_hedge_us < best->next_hedge_us))
            best = o;
    return best;
}

/* ---- one download ---------------------------------------------------------------------------- */

static void on_head(void *arg, const struct wire_response *head)
{
    struct download_lane *l = arg;
    struct companion_sync *t = l->sync;
    const int64_t now_us = clock_mono_us();
    const bool joins_chain = head->relayed_len > 0 && head->location.p != NULL;
    lock_acquire(&t->lock);
    l->measure_start_us = now_us + WARM_UP_US + (now_us - l->started_at_us);
    if (l->size_bytes > 0) { /* a second head: the download has restarted */
        l->measure_start_us = now_us + WARM_UP_US;
        l->received_bytes = 0;
    }
    l->size_bytes = head->content_length + head->relayed_len;
    if (joins_chain)
        t->next_hedge_us = DI_MAX(t->next_hedge_us, now_us + CHAINED_US);
    if (!joins_chain || !addr_parse(head->location, &l->sender))
        l->sender = l->holder;
    lock_release(&t->lock);
}

static bool has_hedge_lost_locked(const struct download_lane *l, int64_t now_us)
{
    return l->is_hedge && l->size_bytes > 0 && now_us > l->measure_start_us &&
           is_rate_measured(l->other_lane, now_us) &&
           HEDGE_SPEEDUP * remaining_us(l, now_us) > remaining_us(l->other_lane, now_us);
}

/* Counts the bytes, and returns whether the download should continue. */
static bool on_bytes(void *arg, size_t count)
{
    struct download_lane *l = arg;
    lock_acquire(&l->sync->lock);
    l->received_bytes += count;
    l->total_bytes += count;
    const bool continues = l->is_active && !has_hedge_lost_locked(l, clock_mono_us());
    lock_release(&l->sync->lock);
    return continues;
}

/* Is another holder sending the file that this thread has failed to get, or next in line? */
static bool has_fallback_locked(const struct download_lane *l)
{
    const struct companion_offer *offers = l->sync->offers[l->companion];
    for (const struct companion_offer *o = offers; o < offers + OFFERS_MAX; o++)
        if (!companion_is_newer(l->edition, o->edition))
            return true;
    return l->other_lane->is_active;
}

/* Downloads and stores the file, and logs the result. last_err is the holder's previous result. */
static enum di_err download_and_store(struct download_lane *l, bool is_hedge, enum di_err last_err)
{
    struct companion_sync *t = l->sync;
    struct companions *all = library_companions(t->env->library);
    const struct response_watch watch = {.on_head = on_head, .on_progress = on_bytes, .arg = l};
    const char *name = companion_name(l->companion), *why = NULL;
    const struct fetch_request request = {t->env,   &l->holder,         name,
                                          is_hedge, t->env->stop.waker, &watch};
    char from[ADDR_TEXT_SIZE], date[TEXT_RFC3339_SIZE];
    struct companion_file f;
    struct buf bytes;
    addr_format(&l->holder, from);
    buf_init(&bytes, (size_t)companion_max_bytes(l->companion));
    enum di_err err = fetch_file(&request, &bytes);
    if (err == DI_OK) {
        lock_acquire(&t->store_lock);
        err = companions_receive(all, l->companion, buf_slice(&bytes), &why);
        lock_release(&t->store_lock);
    }
    buf_fini(&bytes);
    if (err == DI_OK && companions_newest(all, l->companion, &f)) {
        library_check_companions(t->env->library);
        text_format_rfc3339(f.edition.date_s, date);
        log_write(LOG_INFO, "downloaded %s (dated %.10s) from %s", name, date, from);
    } else if (err != DI_CANCELLED && err != DI_EXISTS && err != DI_IN_USE) {
        lock_acquire(&t->lock);
        const bool is_minor = l->is_hedge || !l->is_active ||
                              (is_refusal(err) && err == last_err) ||
                              (why == NULL && has_fallback_locked(l));
        lock_release(&t->lock);
        log_write(is_minor ? LOG_DEBUG : LOG_WARN, "cannot update %s from %s: %s", name, from,
                  why != NULL ? why : di_err_text(err));
    }
    return err;
}

/*
 * Records a holder's timeout in its offers of the other companions too, so that each silent holder
 * is awaited once. The only holder of a file is still asked, since the outage may be over by then.
 */
static void skip_silent_holder_locked(struct companion_sync *t,
                                      const struct companion_offer *failed)
{
    for (enum companion c = 0; c < COMPANION_COUNT; c++) {
        struct companion_offer *untried = NULL;
        struct companion_file local;
        bool has_other_holder = false;
        (void)companions_newest(library_companions(t->env->library), c, &local);
        for (struct companion_offer *o = t->offers[c]; o < t->offers[c] + OFFERS_MAX; o++) {
            const bool is_due = companion_is_newer(o->edition, local.edition);
            if (addr_equal(&o->holder, &failed->holder))
                untried = is_due ? o : NULL;
            else if (is_due || companion_is_newer(o->tried_edition, local.edition))
                has_other_holder = true;
        }
        if (untried != NULL && has_other_holder) {
            const struct companion_edition edition = untried->edition;
            *untried = *failed;
            untried->tried_edition = edition;
        }
    }
}

/* Downloads the offer's edition, and records the result in the offer. Releases the lock meanwhile. */
static void download_offer_locked(struct download_lane *l, struct companion_offer *o,
                                  enum companion c)
{
    struct companion_sync *t = l->sync;
    const struct companion_offer taken = *o;
    const bool is_hedge = l->other_lane->is_active;
    struct companion_file local;
    /* The offer counts as failed until its edition has arrived. */
    o->edition = (struct companion_edition){0};
    o->retry_at_us = INT64_MAX;
    l->is_active = true;
    l->is_hedge = is_hedge;
    l->companion = c;
    l->edition = taken.edition;
    l->holder = l->sender = taken.holder;
    l->size_bytes = l->received_bytes = 0;
    l->started_at_us = clock_mono_us();
    /* A provisional value; on_head replaces it when the response head arrives. */
    l->measure_start_us = l->started_at_us + MEASURE_US;
    if (!is_hedge)
        t->next_hedge_us = 0;
    cond_broadcast(&t->changed);
    lock_release(&t->lock);
    const enum di_err err = download_and_store(l, is_hedge, taken.err);
    lock_acquire(&t->lock);

    const int64_t now_us = clock_mono_us();
    (void)companions_newest(library_companions(t->env->library), c, &local);
    o->err = err;
    o->tried_edition = taken.edition;
    if (!companion_is_newer(taken.edition, local.edition)) {
        o->retry_at_us = o->next_hedge_us = 0;
        o->failure_count = o->lost_hedge_count = 0;
    } else if (is_hedge && (err == DI_CANCELLED || err == DI_TIMEOUT)) {
        /* The holder was merely slow, so restore its offer. Quadruple its delay with each loss. */
        *o = taken;
        o->next_hedge_us = now_us + (MEASURE_US << 2 * taken.lost_hedge_count);
        o->lost_hedge_count = DI_MIN(taken.lost_hedge_count + 1, DOUBLINGS_MAX);
        if (err == DI_CANCELLED)
            t->next_hedge_us = now_us + HEDGE_BACKOFF_FACTOR * (now_us - l->started_at_us);
    } else {
        o->retry_at_us = now_us + (RETRY_US << taken.failure_count);
        /*
         * Do not count a refused early retry (companion_sync_retry_failed_holders), or the backoff
         * would quickly grow to hours.
         */
        if (!is_refusal(err) || l->started_at_us >= taken.retry_at_us)
            o->failure_count = DI_MIN(taken.failure_count + 1, DOUBLINGS_MAX);
        if (err == DI_TIMEOUT)
            skip_silent_holder_locked(t, o);
    }
    if (err == DI_OK)
        t->last_holder = taken.holder;
    if (l->other_lane->companion == c && !companion_is_newer(l->other_lane->edition, local.edition))
        l->other_lane->is_active = false;
    l->is_active = l->other_lane->is_hedge = false;
    cond_broadcast(&t->changed);
}

/* ---- the threads ----------------------------------------------------------------------------- */

static void lane_thread(void *arg)
{
    struct download_lane *l = arg;
    struct companion_sync *t = l->sync;
    lock_acquire(&t->lock);
    while (!stop_is_requested(&t->env->stop)) {
        enum companion c = l->other_lane->companion;
        struct companion_offer *o = l->other_lane->is_active
                                        ? find_hedge_offer_locked(t, l->other_lane)
                                        : find_due_offer_locked(t, &c);
        if (o != NULL)
            download_offer_locked(l, o, c);
        else if (l->other_lane->is_active)
            (void)cond_wait_until(&t->changed, &t->lock, clock_mono_us() + WARM_UP_US);
        else
            cond_wait(&t->changed, &t->lock);
    }
    lock_release(&t->lock);
}

bool lanes_are_busy_locked(struct companion_sync *t)
{
    enum companion c = COMPANION_INDEX;
    return t->lanes[0].is_active || t->lanes[1].is_active || find_due_offer_locked(t, &c) != NULL;
}

bool lanes_start_locked(struct companion_sync *t)
{
    if (t->lanes[0].is_active || t->lanes[1].is_active)
        return true;
    if (!lanes_are_busy_locked(t))
        return false;
    cond_broadcast(&t->changed);
    for (struct download_lane *l = t->lanes; l < t->lanes + COMPANION_LANES; l++)
        if (!l->thread.is_started &&
            thread_start(&l->thread, "companions", lane_thread, l) != DI_OK)
            break;
    return t->lanes[0].thread.is_started;
}

struct companion_progress companion_sync_progress(struct companion_sync *t)
{
    struct companion_progress p = {0};
    const struct download_lane *ahead = NULL;
    lock_acquire(&t->lock);
    for (size_t i = 0; i < COMPANION_LANES; i++) {
        const struct download_lane *l = &t->lanes[i];
        p.senders[i] = (struct companion_sender){l->sender, l->total_bytes};
        if (l->is_active && (ahead == NULL || fraction_done(l) > fraction_done(ahead)))
            ahead = l;
    }
    if (ahead != NULL) {
        p.name = companion_name(ahead->companion);
        p.size_bytes = ahead->size_bytes;
        /* received_bytes includes the response heads, so cap it. */
        p.received_bytes = DI_MIN(ahead->received_bytes, p.size_bytes);
    }
    lock_release(&t->lock);
    return p;
}
