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
#include "lead_holder.h"

#include "contention.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"

#define UPDATE_US 2000
#define FAR_BEHIND_FACTOR 4   /* a holder this many times slower than the lead is far behind */
#define SAMPLE_MIN_BYTES 6000 /* minimum bytes for a rate sample; fits TCP's initial window */
#define TOLERANCE_BYTES 30000 /* a holder may lag by this many bytes before it counts as slow */
/* The tolerated lag is also capped at the bytes that the lead sends in this interval. */
#define TOLERANCE_US 400000
/* Neighbours that take bandwidth from the fastest holder must beat its rate by this factor. */
#define COSTLY_FACTOR 1.5
/*
 * Hysteresis: once costly neighbours count as far ahead of the lead, they do so until their speed
 * advantage drops below this factor.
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
/* Initial pause before slow neighbours are measured again; doubles each time. */
#define PAUSE_US INT64_C(2000000)
#define COSTLY_PAUSE_US INT64_C(500000)
#define DOUBLINGS_MAX 4U
/* At or above this rate, in bytes per microsecond, a meter averages enough packets to be stable. */
#define STEADY_RATE 0.15
#define SLOWED_FACTOR 2   /* rate drop at which a steady lead counts as slowed down */
#define STALLED_FACTOR 32 /* a rate falls by this factor after 3.5 seconds without data */
/* The opening phase (forbids_redirect_at_start) ends after this much waiting for the lead. */
#define OPENING_US 500000
#define OPENING_DOCS 32 /* the opening phase also ends after this many documents */
#define OPENING_NEIGHBOURS_MAX 32

/* ---- finding the fastest holder -------------------------------------------------------------- */

/*
 * May this holder become the lead, the fastest holder with which the others are compared? It must
 * have nearly all wanted documents. It must also accept requests, or its measured rate would become
 * stale.
 */
static bool can_become_lead(const struct sched *s, const struct holder *h, int64_t now_us)
{
    const size_t wanted = s->queued_count + s->in_flight_count;
    const bool has_failed = h->state != HOLDER_GOOD || plan_has_failed_recently(h);
    const bool only_redirects = h->ignores_redirect_opt_out && h->redirect_count > 1;

    return h->offer_count >= wanted - wanted / 8 && !has_failed && !only_redirects &&
           !plan_is_holder_stuck(h, now_us);
}

/* Returns the holder's rate, discounted for a short measurement: a few bytes may come in a burst. */
static double discounted_rate(const struct holder *h)
{
    return h->meter.recent.bytes / (h->meter.recent.wait_us + JITTER_US);
}

/*
 * Returns the holder that registered first, among those that pass can_become_lead and are neither on Wi-Fi
 * nor behind a tunnel. Returns NULL if there is none.
 */
static struct holder *find_earliest_registered(const struct sched *s, int64_t now_us)
{
    const struct sched_neighbours *n = &s->neighbours;
    struct holder *earliest = NULL;
    uint32_t id = UINT32_MAX;

    for (size_t i = 0; i < n->count; i++) {
        struct holder *h = n->ids[i] < id ? plan_find_holder(s, &n->addrs[i]) : NULL;

        if (h != NULL && can_become_lead(s, h, now_us) && !contention_shares_path(s, h)) {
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
        if (can_become_lead(s, h, now_us) &&
            (lead == NULL || discounted_rate(h) > discounted_rate(lead)))
            lead = h;
    }
    return lead;
}

static double lead_rate(const struct sched *s)
{
    return meter_rate(&s->lead_holder->meter);
}

/* Has the meter seen too few bytes to give a rate, or is its rate far below the lead's? */
static bool is_rate_unknown_or_low(const struct sched *s, const struct meter *m)
{
    return m->total.bytes < SAMPLE_MIN_BYTES || FAR_BEHIND_FACTOR * meter_rate(m) < lead_rate(s);
}

/* Returns the lag in bytes that is tolerated as noise before a holder counts as slow. */
static double tolerance_bytes(const struct sched *s)
{
    return DI_MIN(TOLERANCE_BYTES, lead_rate(s) * TOLERANCE_US);
}

/* Is the meter's rate so far below the fastest holder's that chance cannot explain it? */
static bool is_far_behind_lead(const struct sched *s, const struct meter *m)
{
    const double due_bytes = lead_rate(s) * m->recent.wait_us;

    return m->recent.wait_us >= JITTER_US &&
           due_bytes > FAR_BEHIND_FACTOR * m->recent.bytes + tolerance_bytes(s);
}

/* ---- comparing the neighbours with the fastest holder ---------------------------------------- */

/*
 * Makes the earliest-registered holder the lead, if the others would take bandwidth from it and it
 * is not far slower. Rates do not reveal which holder is wired, and the earliest is the most likely
 * one.
 */
static void prefer_earliest_registered(struct sched *s, int64_t now_us)
{
    if (s->neighbours.wifi == SCHED_WIFI_UNKNOWN && !s->has_tunnels)
        return;

    struct holder *earliest = find_earliest_registered(s, now_us);

    if (earliest != NULL && contention_affects_lead(s, earliest) &&
        !is_far_behind_lead(s, &earliest->meter))
        s->lead_holder = earliest;
}

/*
 * Is the holder a neighbour that is also downloading? We may have missed the start of its download,
 * so a holder with under half of the lead's documents also counts. A holder that takes bandwidth
 * from the lead counts even after its download has finished.
 */
static bool is_downloading_neighbour(const struct sched *s, const struct holder *h)
{
    if (s->neighbour_trial.contends_with_lead && h != s->lead_holder &&
        contention_may_share_path(s, h))
        return true;
    return h->is_downloading ||
           (s->lead_holder != NULL &&
            h->lifetime_offer_count < s->lead_holder->lifetime_offer_count / 2);
}

static bool is_in_rate_trial(const struct sched *s, const struct holder *h)
{
    return plan_can_compare_with_lead(s) && is_downloading_neighbour(s, h);
}

static void pause_trial(struct sched *s, int64_t first_pause_us, int64_t now_us)
{
    struct rate_comparison *t = &s->neighbour_trial;

    t->sharing_level = SHARING_NONE;
    t->lead_rate_at_pause = lead_rate(s);
    t->paused_until_us = now_us + (first_pause_us << t->pause_count);
    t->pause_count = DI_MIN(t->pause_count + 1, DOUBLINGS_MAX);
}

static void evaluate_costly_trial(struct sched *s, int64_t now_us)
{
    struct rate_comparison *t = &s->neighbour_trial;
    const struct meter_reading got = t->meter.recent;
    const double ahead_bytes = got.bytes - COSTLY_FACTOR * lead_rate(s) * got.wait_us;
    const bool was_useful = t->sharing_level == SHARING_LITTLE || t->sharing_level == SHARING_FULL;
    const double tolerance = tolerance_bytes(s) * (was_useful ? 1 : COSTLY_TOLERANCE_SCALE);

    if (got.wait_us >= JITTER_US && ahead_bytes < -tolerance) {
        pause_trial(s, COSTLY_PAUSE_US, now_us);
    } else if (ahead_bytes > SAMPLE_MIN_BYTES && s->lead_holder->meter.total.wait_us >= JITTER_US) {
        const double factor =
            t->sharing_level == SHARING_FULL ? STILL_AHEAD_FACTOR : FAR_BEHIND_FACTOR;
        const bool is_far_ahead = meter_rate(&t->meter) >= factor * lead_rate(s);

        t->sharing_level = is_far_ahead ? SHARING_FULL : SHARING_LITTLE;
        t->pause_count = 0;
    } else if (t->sharing_level == SHARING_FULL) {
        t->sharing_level = SHARING_LITTLE;
    }
}

static void evaluate_trial(struct sched *s, int64_t now_us)
{
    struct rate_comparison *t = &s->neighbour_trial;

    if (t->contends_with_lead) {
        evaluate_costly_trial(s, now_us);
    } else if (is_far_behind_lead(s, &t->meter)) {
        pause_trial(s, PAUSE_US, now_us);
    } else if (!is_rate_unknown_or_low(s, &t->meter)) {
        t->sharing_level = meter_rate(&t->meter) >= lead_rate(s) ? SHARING_FULL : SHARING_LITTLE;
    }
}

/*
 * Has the fastest holder slowed down since the neighbours were found too slow? On a slow link, the
 * measured rate halves whenever our requests wait in a full queue. Probing the neighbours at that
 * point would fill their queues and make them start probing too. So at a low rate, only a stall
 * counts as a slowdown.
 */
static bool has_lead_slowed(const struct sched *s)
{
    const double before = s->neighbour_trial.lead_rate_at_pause;
    const double factor = before >= STEADY_RATE ? SLOWED_FACTOR : STALLED_FACTOR;

    return factor * lead_rate(s) < before;
}

/*
 * Starts a new measurement of neighbours that were too slow, once their pause has ended or the
 * fastest holder has slowed down.
 */
static void restart_trial_if_due(struct sched *s, int64_t now_us)
{
    struct rate_comparison *t = &s->neighbour_trial;
    const bool has_slowed = has_lead_slowed(s);
    const bool has_pause_ended = t->paused_until_us != 0 && now_us >= t->paused_until_us;

    if (has_slowed)
        t->sharing_level = SHARING_UNKNOWN;
    if (has_slowed || has_pause_ended) {
        t->paused_until_us = 0;
        meter_reset(&t->meter);
    }
}

bool lead_update(struct sched *s, int64_t now_us)
{
    struct rate_comparison *t = &s->neighbour_trial;
    const enum sharing_level before = t->sharing_level;

    if (s->cfg.is_serial || s->queued_count + s->in_flight_count == 0) {
        s->lead_holder = NULL;
        s->upload_limits = (struct upload_limits){0};
        *t = (struct rate_comparison){.meter.in_flight_count = t->meter.in_flight_count};
        return false;
    }
    if (s->lead_holder != NULL && now_us < t->updated_us + UPDATE_US)
        return false;
    t->updated_us = now_us;
    meter_advance(&t->meter, now_us);
    s->lead_holder = find_lead(s, now_us);
    if (s->lead_holder != NULL)
        prefer_earliest_registered(s, now_us);
    if (!plan_can_compare_with_lead(s))
        return false;
    /* Discard the comparison: equal rates prove nothing if the lead is rate-limited. */
    if (t->contends_with_lead && contention_is_rate_limited(s, s->lead_holder))
        *t = (struct rate_comparison){.meter = t->meter, .updated_us = now_us};
    t->contends_with_lead = contention_affects_lead(s, s->lead_holder);
    if (t->sharing_level == SHARING_NONE)
        restart_trial_if_due(s, now_us);
    if (t->paused_until_us == 0)
        evaluate_trial(s, now_us);
    return t->sharing_level != before;
}

/* ---- the meters ------------------------------------------------------------------------------ */

/*
 * Returns the round-trip time to exclude when measuring a neighbour's rate. It is capped for
 * neighbours that share a network link with the fastest holder: they are nearby, so a longer round
 * trip is only queueing delay.
 */
static int64_t excluded_rtt_us(const struct sched *s, const struct holder *h)
{
    return s->neighbour_trial.contends_with_lead ? DI_MIN(h->path.rtt_us, RTT_FAR_US)
                                                 : h->path.rtt_us;
}

void lead_on_request(struct sched *s, struct request *r, int64_t now_us)
{
    struct holder *h = r->holder;

    meter_on_request(&h->meter, now_us + h->path.rtt_us);
    r->is_to_neighbour = is_downloading_neighbour(s, h);
    if (r->is_to_neighbour)
        meter_on_request(&s->neighbour_trial.meter, now_us + excluded_rtt_us(s, h));
}

void lead_on_wire_bytes(struct sched *s, struct sched_conn *l, size_t bytes, int64_t now_us)
{
    meter_on_bytes(&l->holder->meter, bytes, now_us);
    if (!l->requests->is_to_neighbour)
        return;
    meter_on_bytes(&s->neighbour_trial.meter, bytes, now_us);

    /*
     * In TCP slow start, the sender waits a round trip after each burst, and then doubles the
     * burst. The current burst ends when the connection has received flight_end bytes in total. The
     * wait after that is excluded from the measured download rate.
     */
    const uint64_t flight_end = 2 * l->slow_start_bytes + INITIAL_WINDOW_BYTES;

    l->wire_bytes += bytes;
    if (l->wire_bytes >= flight_end) {
        l->slow_start_bytes = flight_end;
        meter_skip_until(&s->neighbour_trial.meter, now_us + excluded_rtt_us(s, l->holder));
    }
}

void lead_on_request_end(struct sched *s, const struct request *r, int64_t now_us)
{
    meter_on_request_end(&r->holder->meter, now_us);
    if (r->is_to_neighbour)
        meter_on_request_end(&s->neighbour_trial.meter, now_us);
}

/* ---- limits for slower holders --------------------------------------------------------------- */

static bool is_outpaced_by_lead(const struct sched *s, const struct holder *h)
{
    if (s->lead_holder == NULL || h == s->lead_holder)
        return false;
    if (is_in_rate_trial(s, h) && s->neighbour_trial.sharing_level == SHARING_NONE)
        return true;
    return is_far_behind_lead(s, &h->meter);
}

static bool lead_offers_edition(const struct sched *s, const struct wanted_doc *d,
                                const struct edition *ed)
{
    const struct offer *o = plan_find_offer(d, s->lead_holder);

    return o != NULL && o->is_live && o->edition == ed;
}

bool lead_outpaces_offer(const struct sched *s, const struct offer *o)
{
    return is_outpaced_by_lead(s, o->holder) && lead_offers_edition(s, o->doc, o->edition);
}

/* Do the neighbours have as many requests in flight as their combined rate justifies? */
static bool are_neighbours_at_request_limit(const struct rate_comparison *t, const struct holder *h)
{
    if (t->sharing_level == SHARING_FULL)
        return t->contends_with_lead && t->meter.in_flight_count >= COSTLY_REQUESTS_MAX;
    if (t->paused_until_us != 0 || h->in_flight_count > 0)
        return true;
    if (t->sharing_level == SHARING_LITTLE)
        return t->meter.in_flight_count >= (t->contends_with_lead ? 1 : SLOW_REQUESTS_MAX);
    return t->meter.in_flight_count > 0;
}

/* Does the holder have as many requests in flight as its own rate justifies? */
static bool is_holder_at_request_limit(const struct sched *s, const struct holder *h)
{
    if (h->in_flight_count > 0)
        return s->lead_holder->meter.total.bytes > 0 && is_rate_unknown_or_low(s, &h->meter);

    /*
     * Skip the holder if the lead could deliver all queued documents before the holder delivers
     * one.
     */
    return is_far_behind_lead(s, &h->meter) &&
           lead_rate(s) > meter_rate(&h->meter) * (double)s->queued_count;
}

bool lead_should_skip_holder(const struct sched *s, const struct holder *h)
{
    if (s->lead_holder == NULL || h == s->lead_holder || rarity_queue_count(&h->ready_queue) == 0)
        return false;

    const bool waits_for_trial =
        is_in_rate_trial(s, h) && are_neighbours_at_request_limit(&s->neighbour_trial, h);

    if (!waits_for_trial && !is_holder_at_request_limit(s, h))
        return false;

    const struct wanted_doc *front = plan_first_promoted_doc(s, h);

    if (front != NULL && !lead_outpaces_offer(s, plan_find_offer(front, h)))
        return false;

    /*
     * The slow holder would next be asked for the rarest document that it offers. Skip that request
     * only if the fastest holder can deliver the same document.
     */
    const struct offer *same =
        plan_find_offer(offer_from_node(h->ready_queue.nodes[0])->doc, s->lead_holder);

    return same != NULL && rarity_queue_is_queued(&same->queue_node);
}

bool lead_is_probing_holder(const struct sched *s, const struct holder *h)
{
    return is_in_rate_trial(s, h) && (s->neighbour_trial.sharing_level == SHARING_UNKNOWN ||
                                      s->neighbour_trial.sharing_level == SHARING_NONE);
}

bool lead_may_take_over(const struct sched *s, const struct request *r)
{
    return is_outpaced_by_lead(s, r->holder) ||
           (is_in_rate_trial(s, r->holder) && s->neighbour_trial.sharing_level != SHARING_FULL);
}

bool lead_should_take_over(const struct sched *s, const struct request *r)
{
    if (!is_outpaced_by_lead(s, r->holder) || !lead_offers_edition(s, r->doc, r->edition))
        return false;

    const bool has_lost_trial =
        is_in_rate_trial(s, r->holder) && s->neighbour_trial.paused_until_us != 0;
    const bool is_lead_idle = s->lead_holder->in_flight_count == 0 &&
                              rarity_queue_count(&s->lead_holder->ready_queue) == 0;

    return has_lost_trial || is_lead_idle;
}

/*
 * Should a request to the lead forbid redirects during the opening phase? Redirects would make the
 * lead seem slow, so they are forbidden for the documents that rendezvous hashing assigns to this
 * peer. Once half of those have arrived, the lead has proved fast enough to send some documents
 * twice, and redirects are forbidden for all documents.
 */
static bool forbids_redirect_at_start(const struct sched *s, const struct offer *o)
{
    const struct holder *h = o->holder;
    const size_t done = h->lifetime_offer_count - h->offer_count;
    const size_t neighbours = s->neighbours.count;
    const bool is_opening = s->neighbour_trial.sharing_level == SHARING_UNKNOWN &&
                            h->meter.total.wait_us < OPENING_US && done < OPENING_DOCS;

    if (!is_opening)
        return false;

    /*
     * With very many neighbours, or fewer than two documents for each, forbidding redirects would
     * mostly make the holder send duplicates.
     */
    if (neighbours < 2 || neighbours > OPENING_NEIGHBOURS_MAX ||
        h->lifetime_offer_count < 2 * neighbours)
        return false;
    return o->doc->rendezvous_rank == 0 || 2 * done * neighbours >= h->lifetime_offer_count;
}

bool lead_should_forbid_redirect(const struct sched *s, const struct offer *o)
{
    if (o->holder != s->lead_holder || !plan_can_compare_with_lead(s))
        return false;
    return o->holder == plan_central_source(s) || forbids_redirect_at_start(s, o);
}

bool sched_should_poll_neighbours(const struct sched *s)
{
    return !plan_can_compare_with_lead(s) || s->neighbour_trial.sharing_level != SHARING_NONE;
}
