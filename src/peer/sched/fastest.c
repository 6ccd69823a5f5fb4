/*
 * Limits the requests to slow holders by probing their bandwidth, like a slow start for the swarm.
 * The lead is the fastest holder that has nearly all wanted documents. Neighbours with fewer
 * documents must prove in a trial that they are useful alongside the lead, since a request that
 * saturates a slow uplink also delays that neighbour's own download. Their combined rate decides:
 *
 *      the neighbours are         they get                the lead is used
 *      not measured yet           one small request       as in a swarm
 *      as fast as the lead        no extra limit          as in a swarm
 *      slower                     four requests           like a central server
 *      four times slower          nothing                 like a central server
 *
 * Any single holder that is four times slower than the lead gets one request at a time, and none
 * near the end.
 *
 * Costly neighbours (contention.h) share a network link with the lead, on which many connections
 * always beat one, so they are measured with a single request. If the shared link is saturated,
 * that request is no faster than the lead. Neighbours are not costly while the holders are
 * throttled by upload limits.
 *
 *      costly neighbours are      they get                the lead is used
 *      four times as fast         two requests            as in a swarm
 *      1.5 times as fast          one request             like a central server
 *      slower                     nothing                 like a central server
 *
 * Pure, under the caller's lock.
 */
#include "fastest.h"

#include "contention.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"

#define UPDATE_US 2000
#define FAR_BEHIND_FACTOR 4 /* a holder is far behind if the fastest is this many times as fast */
#define SAMPLE_MIN_BYTES                                                                           \
    6000 /* bytes needed to measure a rate; they fit into TCP's initial window */
#define TOLERANCE_BYTES 30000 /* a holder may lag by this many bytes before it counts as slow */
/* A holder's tolerated lag is at most the bytes that the fastest holder sends in this time. */
#define TOLERANCE_US 400000
/* Neighbours that take bandwidth from the fastest holder must beat its rate by this factor. */
#define COSTLY_FACTOR 1.5
/*
 * Hysteresis: costly neighbours that were far ahead of the fastest holder keep that status down to
 * this factor.
 */
#define STILL_AHEAD_FACTOR 2
#define JITTER_US 60000 /* a busy CPU may delay any response by this much */
#define INITIAL_WINDOW_BYTES                                                                       \
    13000 /* bytes of a body that fit into TCP's initial window of ten packets */
/* Maximum total requests in flight to the neighbours while they are slow. */
#define SLOW_REQUESTS_MAX 4
/*
 * Maximum total requests in flight to the neighbours, if they take bandwidth from the lead but are
 * much faster than it.
 */
#define COSTLY_REQUESTS_MAX 2
/*
 * Scales down the tolerated lag (tolerance_bytes) of neighbours that take bandwidth from the fastest
 * holder, until they have proved useful.
 */
#define COSTLY_TOLERANCE_SCALE 0.2
/* The pause before neighbours that were too slow are measured again; it doubles each time. */
#define PAUSE_US INT64_C(2000000)
#define COSTLY_PAUSE_US INT64_C(500000)
#define DOUBLINGS_MAX 4U
/* At or above this rate, in bytes per microsecond, a meter averages enough packets to be stable. */
#define STEADY_RATE 0.15
#define SLOWED_FACTOR 2   /* a steady holder has slowed down if its rate falls by this factor */
#define STALLED_FACTOR 32 /* a rate falls by this factor in 3.5 seconds without a byte */
/* The opening phase of a download ends after this much waiting for the fastest holder. */
#define OPENING_US 500000
#define OPENING_DOCS 32 /* the opening phase of a download ends after this many documents at most */
#define OPENING_NEIGHBOURS_MAX 32

/* ---- finding the fastest holder -------------------------------------------------------------- */

/*
 * May this holder become the lead, the fastest holder with which the others are compared? It must
 * have nearly all wanted documents. It must also accept requests, or its measured rate would become
 * stale.
 */
static bool can_lead(const struct sched *s, const struct holder *h, int64_t now_us)
{
    const size_t wanted = s->queued + s->requests;
    const bool has_failed = h->state != HOLDER_GOOD || plan_has_failed_recently(h);
    const bool only_redirects = h->ignores_no_redirect && h->redirects > 1;

    return h->offer_count >= wanted - wanted / 8 && !has_failed && !only_redirects &&
           !plan_is_stuck(h, now_us);
}

/* Returns the holder's rate, discounted for a short measurement: a few bytes may come in a burst. */
static double discounted_rate(const struct holder *h)
{
    return h->meter.recent.bytes / (h->meter.recent.us + JITTER_US);
}

/*
 * Returns the holder that registered first, among those that pass can_lead and are neither on Wi-Fi
 * nor behind a tunnel. Returns NULL if there is none.
 */
static struct holder *find_earliest_registered(const struct sched *s, int64_t now_us)
{
    const struct sched_neighbours *n = &s->neighbours;
    struct holder *earliest = NULL;
    uint32_t id = UINT32_MAX;

    for (size_t i = 0; i < n->count; i++) {
        struct holder *h = n->ids[i] < id ? plan_find_holder(s, &n->addrs[i]) : NULL;

        if (h != NULL && can_lead(s, h, now_us) && !contention_shares_path(s, h)) {
            earliest = h;
            id = n->ids[i];
        }
    }
    return earliest;
}

static struct holder *find_lead(struct sched *s, int64_t now_us)
{
    struct holder *lead = NULL;

    for (struct holder *h = s->holders; h != NULL; h = h->hh.next) {
        meter_advance(&h->meter, now_us);
        if (can_lead(s, h, now_us) && (lead == NULL || discounted_rate(h) > discounted_rate(lead)))
            lead = h;
    }
    return lead;
}

static double fastest_rate(const struct sched *s)
{
    return meter_rate(&s->lead->meter);
}

/* Has the meter seen too few bytes to give a rate, or a rate far below the fastest holder's? */
static bool is_unproven(const struct sched *s, const struct meter *m)
{
    return m->total.bytes < SAMPLE_MIN_BYTES || FAR_BEHIND_FACTOR * meter_rate(m) < fastest_rate(s);
}

/*
 * Returns by how many bytes a holder may lag before it counts as slow, since rates vary by chance.
 */
static double tolerance_bytes(const struct sched *s)
{
    return DI_MIN(TOLERANCE_BYTES, fastest_rate(s) * TOLERANCE_US);
}

/* Is the meter's rate so far below the fastest holder's that chance cannot explain it? */
static bool is_far_behind(const struct sched *s, const struct meter *m)
{
    const double due_bytes = fastest_rate(s) * m->recent.us;

    return m->recent.us >= JITTER_US &&
           due_bytes > FAR_BEHIND_FACTOR * m->recent.bytes + tolerance_bytes(s);
}

/* ---- comparing the neighbours with the fastest holder ---------------------------------------- */

/*
 * Makes the holder that registered first the main source (s->lead), if the others would take
 * bandwidth from it and it is not far slower. Measured rates do not show which holder has a wired
 * connection, and the first holder is the most likely.
 */
static void prefer_earliest_registered(struct sched *s, int64_t now_us)
{
    if (s->neighbours.wifi == SCHED_WIFI_UNKNOWN && !s->has_tunnels)
        return;

    struct holder *earliest = find_earliest_registered(s, now_us);

    if (earliest != NULL && contention_affects_lead(s, earliest) &&
        !is_far_behind(s, &earliest->meter))
        s->lead = earliest;
}

/*
 * Is the holder a neighbour that is also downloading? Its first document list may have arrived too
 * late to show that, so a holder with under half of the fastest holder's documents also counts. A
 * holder that takes bandwidth from the fastest one counts even after its download has finished.
 */
static bool is_neighbour(const struct sched *s, const struct holder *h)
{
    if (s->trial.is_costly && h != s->lead && contention_may_share_path(s, h))
        return true;
    return h->is_downloading || (s->lead != NULL && h->offers_total < s->lead->offers_total / 2);
}

static bool is_in_trial(const struct sched *s, const struct holder *h)
{
    return plan_has_trial(s) && is_neighbour(s, h);
}

static void pause_trial(struct sched *s, int64_t first_pause_us, int64_t now_us)
{
    struct rate_comparison *t = &s->trial;

    t->sharing = SHARING_NONE;
    t->lead_rate_at_pause = fastest_rate(s);
    t->paused_until_us = now_us + (first_pause_us << t->pause_count);
    t->pause_count = DI_MIN(t->pause_count + 1, DOUBLINGS_MAX);
}

static void evaluate_costly_trial(struct sched *s, int64_t now_us)
{
    struct rate_comparison *t = &s->trial;
    const struct meter_reading got = t->meter.recent;
    const double ahead_bytes = got.bytes - COSTLY_FACTOR * fastest_rate(s) * got.us;
    const bool was_useful = t->sharing == SHARING_LITTLE || t->sharing == SHARING_FULL;
    const double tolerance = tolerance_bytes(s) * (was_useful ? 1 : COSTLY_TOLERANCE_SCALE);

    if (got.us >= JITTER_US && ahead_bytes < -tolerance) {
        pause_trial(s, COSTLY_PAUSE_US, now_us);
    } else if (ahead_bytes > SAMPLE_MIN_BYTES && s->lead->meter.total.us >= JITTER_US) {
        const double factor = t->sharing == SHARING_FULL ? STILL_AHEAD_FACTOR : FAR_BEHIND_FACTOR;
        const bool is_far_ahead = meter_rate(&t->meter) >= factor * fastest_rate(s);

        t->sharing = is_far_ahead ? SHARING_FULL : SHARING_LITTLE;
        t->pause_count = 0;
    } else if (t->sharing == SHARING_FULL) {
        t->sharing = SHARING_LITTLE;
    }
}

static void evaluate_trial(struct sched *s, int64_t now_us)
{
    struct rate_comparison *t = &s->trial;

    if (t->is_costly) {
        evaluate_costly_trial(s, now_us);
    } else if (is_far_behind(s, &t->meter)) {
        pause_trial(s, PAUSE_US, now_us);
    } else if (!is_unproven(s, &t->meter)) {
        t->sharing = meter_rate(&t->meter) >= fastest_rate(s) ? SHARING_FULL : SHARING_LITTLE;
    }
}

/*
 * Has the fastest holder slowed down since the neighbours were found too slow? A low rate halves
 * whenever our requests wait in a full queue. Probing the neighbours then would fill their queues
 * and make them start probing too. So at a low rate, only a stall counts.
 */
static bool has_lead_slowed(const struct sched *s)
{
    const double before = s->trial.lead_rate_at_pause;
    const double factor = before >= STEADY_RATE ? SLOWED_FACTOR : STALLED_FACTOR;

    return factor * fastest_rate(s) < before;
}

/*
 * Starts a new measurement of neighbours that were too slow, once their pause has ended or the
 * fastest holder has slowed down.
 */
static void restart_trial_if_due(struct sched *s, int64_t now_us)
{
    struct rate_comparison *t = &s->trial;
    const bool has_slowed = has_lead_slowed(s);
    const bool has_pause_ended = t->paused_until_us != 0 && now_us >= t->paused_until_us;

    if (has_slowed)
        t->sharing = SHARING_UNKNOWN;
    if (has_slowed || has_pause_ended) {
        t->paused_until_us = 0;
        meter_reset(&t->meter);
    }
}

bool fastest_update(struct sched *s, int64_t now_us)
{
    struct rate_comparison *t = &s->trial;
    const enum sharing_level before = t->sharing;

    if (s->cfg.is_serial || s->queued + s->requests == 0) {
        s->lead = NULL;
        s->limits = (struct upload_limits){0};
        *t = (struct rate_comparison){.meter.requests = t->meter.requests};
        return false;
    }
    if (s->lead != NULL && now_us < t->updated_us + UPDATE_US)
        return false;
    t->updated_us = now_us;
    meter_advance(&t->meter, now_us);
    s->lead = find_lead(s, now_us);
    if (s->lead != NULL)
        prefer_earliest_registered(s, now_us);
    if (!plan_has_trial(s))
        return false;
    if (t->is_costly && contention_is_rate_limited(s, s->lead)) /* equal rates proved nothing */
        *t = (struct rate_comparison){.meter = t->meter, .updated_us = now_us};
    t->is_costly = contention_affects_lead(s, s->lead);
    if (t->sharing == SHARING_NONE)
        restart_trial_if_due(s, now_us);
    if (t->paused_until_us == 0)
        evaluate_trial(s, now_us);
    return t->sharing != before;
}

/* ---- the meters ------------------------------------------------------------------------------ */

/*
 * Returns the round-trip time to exclude when measuring a neighbour's rate. It is capped for
 * neighbours that share a network link with the fastest holder: they are nearby, so a longer round
 * trip is only queueing delay.
 */
static int64_t excluded_rtt_us(const struct sched *s, const struct holder *h)
{
    return s->trial.is_costly ? DI_MIN(h->path.rtt_us, RTT_FAR_US) : h->path.rtt_us;
}

void fastest_on_request(struct sched *s, struct request *r, int64_t now_us)
{
    struct holder *h = r->holder;

    meter_on_request(&h->meter, now_us + h->path.rtt_us);
    r->is_to_neighbour = is_neighbour(s, h);
    if (r->is_to_neighbour)
        meter_on_request(&s->trial.meter, now_us + excluded_rtt_us(s, h));
}

void fastest_on_wire_bytes(struct sched *s, struct sched_conn *l, size_t bytes, int64_t now_us)
{
    meter_on_bytes(&l->holder->meter, bytes, now_us);
    if (!l->requests->is_to_neighbour)
        return;
    meter_on_bytes(&s->trial.meter, bytes, now_us);

    /*
     * In TCP slow start, the sender waits a round trip after each burst, and then doubles the
     * burst. The current burst ends when the connection has received flight_end bytes in total. The
     * wait after that is excluded from the measured download rate.
     */
    const uint64_t flight_end = 2 * l->slow_start_bytes + INITIAL_WINDOW_BYTES;

    l->wire_bytes += bytes;
    if (l->wire_bytes >= flight_end) {
        l->slow_start_bytes = flight_end;
        meter_skip_until(&s->trial.meter, now_us + excluded_rtt_us(s, l->holder));
    }
}

void fastest_on_request_end(struct sched *s, const struct request *r, int64_t now_us)
{
    meter_on_request_end(&r->holder->meter, now_us);
    if (r->is_to_neighbour)
        meter_on_request_end(&s->trial.meter, now_us);
}

/* ---- limits for slower holders --------------------------------------------------------------- */

static bool is_outpaced(const struct sched *s, const struct holder *h)
{
    if (s->lead == NULL || h == s->lead)
        return false;
    if (is_in_trial(s, h) && s->trial.sharing == SHARING_NONE)
        return true;
    return is_far_behind(s, &h->meter);
}

static bool fastest_offers(const struct sched *s, const struct wanted_doc *d,
                           const struct edition *ed)
{
    const struct offer *o = plan_find_offer(d, s->lead);

    return o != NULL && o->is_live && o->edition == ed;
}

bool fastest_outpaces(const struct sched *s, const struct offer *o)
{
    return is_outpaced(s, o->holder) && fastest_offers(s, o->doc, o->edition);
}

/* Do the neighbours have as many requests in flight as their combined rate justifies? */
static bool is_trial_full(const struct rate_comparison *t, const struct holder *h)
{
    if (t->sharing == SHARING_FULL)
        return t->is_costly && t->meter.requests >= COSTLY_REQUESTS_MAX;
    if (t->paused_until_us != 0 || h->requests > 0)
        return true;
    if (t->sharing == SHARING_LITTLE)
        return t->meter.requests >= (t->is_costly ? 1 : SLOW_REQUESTS_MAX);
    return t->meter.requests > 0;
}

/* Does the holder have as many requests in flight as its own rate justifies? */
static bool is_holder_full(const struct sched *s, const struct holder *h)
{
    if (h->requests > 0)
        return s->lead->meter.total.bytes > 0 && is_unproven(s, &h->meter);

    /* Even one request is too many if the fastest holder would deliver all the rest meanwhile. */
    return is_far_behind(s, &h->meter) &&
           fastest_rate(s) > meter_rate(&h->meter) * (double)s->queued;
}

bool fastest_should_skip(const struct sched *s, const struct holder *h)
{
    if (s->lead == NULL || h == s->lead || rarity_queue_count(&h->ready) == 0)
        return false;

    const bool waits_for_trial = is_in_trial(s, h) && is_trial_full(&s->trial, h);

    if (!waits_for_trial && !is_holder_full(s, h))
        return false;

    const struct wanted_doc *front = plan_first_promoted(s, h);

    if (front != NULL && !fastest_outpaces(s, plan_find_offer(front, h)))
        return false;

    /*
     * The slow holder would next be asked for the rarest document that it offers. Skip that request
     * only if the fastest holder can deliver the same document.
     */
    const struct offer *same = plan_find_offer(offer_from_node(h->ready.nodes[0])->doc, s->lead);

    return same != NULL && rarity_queue_has(&same->queue_node);
}

bool fastest_is_probing(const struct sched *s, const struct holder *h)
{
    return is_in_trial(s, h) &&
           (s->trial.sharing == SHARING_UNKNOWN || s->trial.sharing == SHARING_NONE);
}

bool fastest_may_take_over(const struct sched *s, const struct request *r)
{
    return is_outpaced(s, r->holder) ||
           (is_in_trial(s, r->holder) && s->trial.sharing != SHARING_FULL);
}

bool fastest_should_take_over(const struct sched *s, const struct request *r)
{
    if (!is_outpaced(s, r->holder) || !fastest_offers(s, r->doc, r->edition))
        return false;

    const bool has_lost_trial = is_in_trial(s, r->holder) && s->trial.paused_until_us != 0;
    const bool is_lead_idle = s->lead->requests == 0 && rarity_queue_count(&s->lead->ready) == 0;

    return has_lost_trial || is_lead_idle;
}

/*
 * Should this early request to the fastest holder forbid a redirect? A holder that redirects would
 * seem slow. So redirects are forbidden for the documents that this peer should fetch before its
 * neighbours. Once half of those have arrived, the holder has proved fast enough to send some
 * documents twice, and redirects are forbidden for all.
 */
static bool forbids_redirect_in_opening(const struct sched *s, const struct offer *o)
{
    const struct holder *h = o->holder;
    const size_t done = h->offers_total - h->offer_count;
    const size_t neighbours = s->neighbours.count;
    const bool is_opening = s->trial.sharing == SHARING_UNKNOWN && h->meter.total.us < OPENING_US &&
                            done < OPENING_DOCS;

    if (!is_opening)
        return false;

    /*
     * With very many neighbours, or fewer than two documents for each, forbidding redirects would
     * mostly make the holder send duplicates.
     */
    if (neighbours < 2 || neighbours > OPENING_NEIGHBOURS_MAX || h->offers_total < 2 * neighbours)
        return false;
    return o->doc->rank == 0 || 2 * done * neighbours >= h->offers_total;
}

bool fastest_forbids_redirect(const struct sched *s, const struct offer *o)
{
    if (o->holder != s->lead || !plan_has_trial(s))
        return false;
    return o->holder == plan_central_source(s) || forbids_redirect_in_opening(s, o);
}

bool sched_should_poll(const struct sched *s)
{
    return !plan_has_trial(s) || s->trial.sharing != SHARING_NONE;
}
