/*
 * Limits the requests to slow holders by probing their bandwidth, like a slow start for the swarm.
 * The lead is the fastest holder that has nearly all wanted documents. Neighbours with fewer
 * documents must prove in a trial that they are of use beside the lead, since a request that fills
 * a slow uplink also delays that neighbour's own download. Their combined rate gives the verdict:
 *
 *     the neighbours are         they get                the lead is asked
 *     not measured yet           one small request       as in a swarm
 *     as fast as the lead        all that a swarm gets   as in a swarm
 *     slower                     four requests           like a central server
 *     four times slower          nothing                 like a central server
 *
 * Any single holder that is four times slower than the lead gets one request at a time, and near
 * the end none.
 *
 * Costly neighbours (contention.h) share a link with the lead, on which many connections always beat
 * one. So they are measured with a single request. If the shared link is full, that request is no
 * faster than the lead. Neighbours are not costly while upload limits hold the holders back.
 *
 *     costly neighbours are      they get                the lead is asked
 *     four times as fast         two requests            as in a swarm
 *     1.5 times as fast          one request             like a central server
 *     slower                     nothing                 like a central server
 *
 * Pure, under the caller's lock.
 */
#include "fastest.h"

#include "contention.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"

#define UPDATE_US 2000
#define SLOWER_TIMES 4    /* a holder is far behind if the fastest is this many times as fast */
#define PROOF_BYTES 6000  /* bytes needed to measure a rate; they fit into TCP's initial window */
#define DOUBT_BYTES 30000 /* a holder may lag by this many bytes before it counts as slow */
/* A holder's tolerated lag is at most the bytes that the fastest holder sends in this time. */
#define DOUBT_US 400000
/* Neighbours that take bandwidth from the fastest holder must beat its rate by this factor. */
#define COSTLY_TIMES 1.5
/* Costly neighbours that were far ahead of the fastest holder count as such down to this factor. */
#define STILL_AHEAD_TIMES 2
#define HICCUP_US 60000    /* a busy processor may delay any answer by this time */
#define FLIGHT_BYTES 13000 /* bytes of a body that fit into TCP's initial window of ten packets */
/* Most requests in flight to all neighbours together while they are slow. */
#define LITTLE_REQUESTS 4
/*
 * Most requests in flight to all neighbours together, if they take bandwidth from the lead holder
 * but are much faster than that holder.
 */
#define COSTLY_REQUESTS 2
/*
 * Scales down the tolerated lag (doubt_bytes) of neighbours that take bandwidth from the fastest
 * holder, until they have proved useful.
 */
#define COSTLY_DOUBT 0.2
/* The pause before neighbours that were too slow are measured again; it doubles each time. */
#define PAUSE_US INT64_C(2000000)
#define COSTLY_PAUSE_US INT64_C(500000)
#define DOUBLINGS_MAX 4U
/* From this rate on, in bytes a microsecond, a meter remembers enough packets to be steady. */
#define STEADY_RATE 0.15
#define SLOWED_TIMES 2   /* a steady holder has slowed down if its rate falls by this factor */
#define STALLED_TIMES 32 /* a rate falls by this factor in 3.5 seconds without a byte */
/* The opening phase of a download ends after this much waiting for the fastest holder. */
#define OPENING_US 500000
#define OPENING_DOCS 32 /* the opening phase of a download ends after this many documents at most */
#define OPENING_NEIGHBOURS_MAX 32

/* ---- finding the fastest holder -------------------------------------------------------------- */

/*
 * May this holder become the lead, the fastest holder with which the others are compared? It must
 * have nearly all wanted documents. It must also accept requests, or its measured rate goes stale.
 */
static bool may_lead(const struct sched *s, const struct holder *h, int64_t now_us)
{
    const size_t wanted = s->listed + s->requests;
    const bool has_failed = h->state != HOLDER_GOOD || plan_has_failed_lately(h);
    const bool only_redirects = h->ignores_pin && h->redirects > 1;

    return h->offer_count >= wanted - wanted / 8 && !has_failed && !only_redirects &&
           !plan_is_stuck(h, now_us);
}

/* Returns the holder's rate, discounted for a short measurement: a few bytes may come in a burst. */
static double proven_rate(const struct holder *h)
{
    return h->meter.recent.bytes / (h->meter.recent.us + HICCUP_US);
}

/*
 * Returns the holder that registered first, among those that pass may_lead and are neither on Wi-Fi
 * nor behind a tunnel. Returns NULL if there is none.
 */
static struct holder *find_senior(const struct sched *s, int64_t now_us)
{
    const struct sched_neighbours *n = &s->neighbours;
    struct holder *senior = NULL;
    uint32_t id = UINT32_MAX;

    for (size_t i = 0; i < n->count; i++) {
        struct holder *h = n->others[i] < id ? plan_holder(s, &n->at[i]) : NULL;

        if (h != NULL && may_lead(s, h, now_us) && !contention_has_detour(s, h)) {
            senior = h;
            id = n->others[i];
        }
    }
    return senior;
}

static struct holder *find_lead(struct sched *s, int64_t now_us)
{
    struct holder *lead = NULL;

    for (struct holder *h = s->holders; h != NULL; h = h->hh.next) {
        meter_advance(&h->meter, now_us);
        if (may_lead(s, h, now_us) && (lead == NULL || proven_rate(h) > proven_rate(lead)))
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
    return m->total.bytes < PROOF_BYTES || SLOWER_TIMES * meter_rate(m) < fastest_rate(s);
}

/*
 * Returns by how many bytes a holder may lag before it counts as slow, since rates vary by chance.
 */
static double doubt_bytes(const struct sched *s)
{
    return DI_MIN(DOUBT_BYTES, fastest_rate(s) * DOUBT_US);
}

/* Is the meter's rate so far below the fastest holder's that bad luck cannot explain it? */
static bool is_far_behind(const struct sched *s, const struct meter *m)
{
    const double due_bytes = fastest_rate(s) * m->recent.us;

    return m->recent.us >= HICCUP_US && due_bytes > SLOWER_TIMES * m->recent.bytes + doubt_bytes(s);
}

/* ---- comparing the neighbours with the fastest holder ---------------------------------------- */

/*
 * Makes the holder that registered first the main source (s->lead), if the others would take
 * bandwidth from it and it is not far slower. Measured rates do not show which holder has a wired
 * connection, and the first holder is the likeliest.
 */
static void prefer_senior(struct sched *s, int64_t now_us)
{
    if (s->neighbours.wifi == SCHED_WIFI_UNKNOWN && !s->has_tunnels)
        return;

    struct holder *senior = find_senior(s, now_us);

    if (senior != NULL && contention_beside(s, senior) && !is_far_behind(s, &senior->meter))
        s->lead = senior;
}

/*
 * Is the holder a neighbour that is downloading, too? Its first list of documents may have come too
 * late to show that. So a holder with under half of the fastest holder's documents also counts. A
 * holder that takes bandwidth from the fastest one counts even after its download has finished.
 */
static bool is_neighbour(const struct sched *s, const struct holder *h)
{
    if (s->trial.is_costly && h != s->lead && contention_may_have_detour(s, h))
        return true;
    return h->passes_on || (s->lead != NULL && h->offers_ever < s->lead->offers_ever / 2);
}

static bool is_in_trial(const struct sched *s, const struct holder *h)
{
    return plan_has_trial(s) && is_neighbour(s, h);
}

static void pause_trial(struct sched *s, int64_t first_pause_us, int64_t now_us)
{
    struct rate_comparison *t = &s->trial;

    t->verdict = SHARING_NONE;
    t->lost_to_rate = fastest_rate(s);
    t->again_us = now_us + (first_pause_us << t->losses);
    t->losses = DI_MIN(t->losses + 1, DOUBLINGS_MAX);
}

static void judge_costly(struct sched *s, int64_t now_us)
{
    struct rate_comparison *t = &s->trial;
    const struct meter_reading got = t->meter.recent;
    const double ahead_bytes = got.bytes - COSTLY_TIMES * fastest_rate(s) * got.us;
    const bool was_of_use = t->verdict == SHARING_LITTLE || t->verdict == SHARING_FULL;
    const double doubt = doubt_bytes(s) * (was_of_use ? 1 : COSTLY_DOUBT);

    if (got.us >= HICCUP_US && ahead_bytes < -doubt) {
        pause_trial(s, COSTLY_PAUSE_US, now_us);
    } else if (ahead_bytes > PROOF_BYTES && s->lead->meter.total.us >= HICCUP_US) {
        const double times = t->verdict == SHARING_FULL ? STILL_AHEAD_TIMES : SLOWER_TIMES;
        const bool is_far_ahead = meter_rate(&t->meter) >= times * fastest_rate(s);

        t->verdict = is_far_ahead ? SHARING_FULL : SHARING_LITTLE;
        t->losses = 0;
    } else if (t->verdict == SHARING_FULL) {
        t->verdict = SHARING_LITTLE;
    }
}

static void judge(struct sched *s, int64_t now_us)
{
    struct rate_comparison *t = &s->trial;

    if (t->is_costly) {
        judge_costly(s, now_us);
    } else if (is_far_behind(s, &t->meter)) {
        pause_trial(s, PAUSE_US, now_us);
    } else if (!is_unproven(s, &t->meter)) {
        t->verdict = meter_rate(&t->meter) >= fastest_rate(s) ? SHARING_FULL : SHARING_LITTLE;
    }
}

/*
 * Has the fastest holder slowed down since the neighbours were found too slow? A low rate halves
 * whenever our requests wait in a full queue. Measuring the neighbours then would fill their queues
 * and make them measure, too. So at a low rate only a stall counts.
 */
static bool has_lead_slowed(const struct sched *s)
{
    const double before = s->trial.lost_to_rate;
    const double times = before >= STEADY_RATE ? SLOWED_TIMES : STALLED_TIMES;

    return times * fastest_rate(s) < before;
}

/*
 * Starts a new measurement of neighbours that were too slow, once their pause has ended or the
 * fastest holder has slowed down.
 */
static void reconsider(struct sched *s, int64_t now_us)
{
    struct rate_comparison *t = &s->trial;
    const bool has_slowed = has_lead_slowed(s);
    const bool has_pause_ended = t->again_us != 0 && now_us >= t->again_us;

    if (has_slowed)
        t->verdict = SHARING_UNKNOWN;
    if (has_slowed || has_pause_ended) {
        t->again_us = 0;
        meter_forget(&t->meter);
    }
}

bool fastest_update(struct sched *s, int64_t now_us)
{
    struct rate_comparison *t = &s->trial;
    const enum sharing before = t->verdict;

    if (s->cfg.serial || s->listed + s->requests == 0) {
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
        prefer_senior(s, now_us);
    if (!plan_has_trial(s))
        return false;
    if (t->is_costly &&
        contention_limits_set_pace(s, s->lead)) /* equal rates have proved nothing */
        *t = (struct rate_comparison){.meter = t->meter, .updated_us = now_us};
    t->is_costly = contention_beside(s, s->lead);
    if (t->verdict == SHARING_NONE)
        reconsider(s, now_us);
    if (t->again_us == 0)
        judge(s, now_us);
    return t->verdict != before;
}

/* ---- the meters ------------------------------------------------------------------------------ */

/*
 * Returns the round-trip time to leave out when a neighbour's rate is measured. The time is capped
 * for neighbours that share a network link with the fastest holder: they are near, so a longer
 * round trip is only queueing delay.
 */
static int64_t trip_us(const struct sched *s, const struct holder *h)
{
    return s->trial.is_costly ? DI_MIN(h->line.rtt_us, RTT_FAR_US) : h->line.rtt_us;
}

void fastest_on_request(struct sched *s, struct request *r, int64_t now_us)
{
    struct holder *h = r->holder;

    meter_on_request(&h->meter, now_us + h->line.rtt_us);
    r->is_of_neighbour = is_neighbour(s, h);
    if (r->is_of_neighbour)
        meter_on_request(&s->trial.meter, now_us + trip_us(s, h));
}

void fastest_on_wire(struct sched *s, struct sched_link *l, size_t bytes, int64_t now_us)
{
    meter_on_bytes(&l->holder->meter, bytes, now_us);
    if (!l->requests->is_of_neighbour)
        return;
    meter_on_bytes(&s->trial.meter, bytes, now_us);

    /*
     * In TCP's slow start, the sender waits a round trip after each burst, and then doubles the
     * burst. The current burst ends when the connection has received flight_end bytes in all. The
     * wait after that is left out of the measured download rate.
     */
    const uint64_t flight_end = 2 * l->flown_bytes + FLIGHT_BYTES;

    l->wire_bytes += bytes;
    if (l->wire_bytes >= flight_end) {
        l->flown_bytes = flight_end;
        meter_skip_until(&s->trial.meter, now_us + trip_us(s, l->holder));
    }
}

void fastest_on_request_end(struct sched *s, const struct request *r, int64_t now_us)
{
    meter_on_request_end(&r->holder->meter, now_us);
    if (r->is_of_neighbour)
        meter_on_request_end(&s->trial.meter, now_us);
}

/* ---- limits for slower holders --------------------------------------------------------------- */

static bool is_outpaced(const struct sched *s, const struct holder *h)
{
    if (s->lead == NULL || h == s->lead)
        return false;
    if (is_in_trial(s, h) && s->trial.verdict == SHARING_NONE)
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
    if (t->verdict == SHARING_FULL)
        return t->is_costly && t->meter.requests >= COSTLY_REQUESTS;
    if (t->again_us != 0 || h->requests > 0)
        return true;
    if (t->verdict == SHARING_LITTLE)
        return t->meter.requests >= (t->is_costly ? 1 : LITTLE_REQUESTS);
    return t->meter.requests > 0;
}

/* Does the holder have as many requests in flight as its own rate justifies? */
static bool is_holder_full(const struct sched *s, const struct holder *h)
{
    if (h->requests > 0)
        return s->lead->meter.total.bytes > 0 && is_unproven(s, &h->meter);

    /* Even one request is too many if the fastest holder would deliver all the rest meanwhile. */
    return is_far_behind(s, &h->meter) &&
           fastest_rate(s) > meter_rate(&h->meter) * (double)s->listed;
}

bool fastest_spares(const struct sched *s, const struct holder *h)
{
    if (s->lead == NULL || h == s->lead || rarity_queue_count(&h->ready) == 0)
        return false;

    const bool waits_for_trial = is_in_trial(s, h) && is_trial_full(&s->trial, h);

    if (!waits_for_trial && !is_holder_full(s, h))
        return false;

    const struct wanted_doc *front = plan_front(s, h);

    if (front != NULL && !fastest_outpaces(s, plan_find_offer(front, h)))
        return false;

    /*
     * The slow holder would next be asked for the rarest document that it offers. Leave out that
     * request only if the fastest holder can deliver the same document.
     */
    const struct offer *same = plan_find_offer(offer_of(h->ready.at[0])->doc, s->lead);

    return same != NULL && rarity_queue_has(&same->ready);
}

bool fastest_tries(const struct sched *s, const struct holder *h)
{
    return is_in_trial(s, h) &&
           (s->trial.verdict == SHARING_UNKNOWN || s->trial.verdict == SHARING_NONE);
}

bool fastest_may_take_over(const struct sched *s, const struct request *r)
{
    return is_outpaced(s, r->holder) ||
           (is_in_trial(s, r->holder) && s->trial.verdict != SHARING_FULL);
}

bool fastest_takes_over(const struct sched *s, const struct request *r)
{
    if (!is_outpaced(s, r->holder) || !fastest_offers(s, r->doc, r->edition))
        return false;

    const bool has_lost_trial = is_in_trial(s, r->holder) && s->trial.again_us != 0;
    const bool is_lead_idle = s->lead->requests == 0 && rarity_queue_count(&s->lead->ready) == 0;

    return has_lost_trial || is_lead_idle;
}

/*
 * Should this early request to the fastest holder forbid a redirect? A holder that redirects would
 * seem slow. So redirects are forbidden for the documents that this peer should fetch before its
 * neighbours. Once half of those have arrived, the holder has proved fast enough to send some
 * documents twice, and redirects are forbidden for all.
 */
static bool is_pinned_in_opening(const struct sched *s, const struct offer *o)
{
    const struct holder *h = o->holder;
    const size_t done = h->offers_ever - h->offer_count;
    const size_t neighbours = s->neighbours.count;
    const bool is_opening = s->trial.verdict == SHARING_UNKNOWN && h->meter.total.us < OPENING_US &&
                            done < OPENING_DOCS;

    if (!is_opening)
        return false;

    /*
     * With very many neighbours, or fewer than two documents for each, forbidding redirects would
     * mostly make the holder send duplicates.
     */
    if (neighbours < 2 || neighbours > OPENING_NEIGHBOURS_MAX || h->offers_ever < 2 * neighbours)
        return false;
    return o->doc->rank == 0 || 2 * done * neighbours >= h->offers_ever;
}

bool fastest_pins(const struct sched *s, const struct offer *o)
{
    if (o->holder != s->lead || !plan_has_trial(s))
        return false;
    return o->holder == plan_source(s) || is_pinned_in_opening(s, o);
}

bool sched_needs_news(const struct sched *s)
{
    return !plan_has_trial(s) || s->trial.verdict != SHARING_NONE;
}
