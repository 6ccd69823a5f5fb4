/*
 * Sizes the request window for a distant holder by the bandwidth-delay product. The window covers a
 * few round trips, and the number of connections doubles while the rate rises.
 *
 * Neighbours that download at the same time divide the documents by rendezvous hashing, so that
 * each document crosses the long path once. If such a neighbour is about as far away as the holder,
 * the two peers share no long path, and the rules for near holders apply. Pure, under the caller's
 * lock.
 */
#include "request_window.h"

#include "fastest.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"

#include <limits.h>

#define LINKS_MAX 8U
/*
 * The requests in flight ask for as many bytes as arrive in this many round trips at the measured
 * rate. TCP's slow start may quadruple that rate before the requests are answered.
 */
#define AHEAD_TRIPS 4
/* Bytes that a new connection requests ahead: what TCP's slow start sends in two round trips. */
#define AHEAD_BYTES 50000.0
/* Below this round-trip time, a new connection requests proportionally fewer bytes ahead. */
#define AHEAD_FULL_US 100000
#define PERIOD_TRIPS 2     /* a rate is measured over at least this many round trips */
#define PERIOD_BYTES 20000 /* a rate is measured over at least this many bytes */
#define RISE 1.2      /* the connections double if the rate beats the best rate by this factor */
#define FADE 0.875    /* the best rate decays by this factor in each measuring period */
#define USUAL_RATIO 4 /* usual size of a text divided by its compressed size */
#define SCAN_MAX 256  /* most offers that are compared to choose one request */
/* A neighbour that has not renewed its registration for this long is not downloading. */
#define IDLE_US 3000000
#define PASS_US 300000 /* time that a neighbour needs to offer a document that it has just got */
#define SWARM_MIN 3    /* this many downloading peers count as a swarm */
#define NEARER_TIMES 4
#define RUN_GAP_US 30000000 /* after this much idle time, what was learnt of the swarm is reset */

static bool is_distant(const struct holder *h)
{
    return h->line.rtt_us >= RTT_FAR_US;
}

static bool is_much_nearer(int64_t rtt_us, const struct holder *than)
{
    return rtt_us * NEARER_TIMES < than->line.rtt_us;
}

/*
 * Returns until when this peer leaves the neighbours their part of a distant holder's documents. If
 * no neighbour has delivered anything by then, this peer fetches those documents itself.
 */
static int64_t shares_until_us(const struct sched *s, const struct holder *h)
{
    return s->shared_us + PASS_US + 2 * h->line.rtt_us;
}

/* Does neighbour `i` seem to download from holder `h`, too? */
static bool is_taker(const struct sched *s, const struct holder *h, size_t i)
{
    const struct sched_neighbours *n = &s->neighbours;

    return n->renewed_us[i] > s->began_us - IDLE_US && !addr_equal(&n->at[i], &h->addr);
}

/* Counts the neighbours that seem to download from the holder, too. */
static unsigned count_takers(const struct sched *s, const struct holder *h)
{
    unsigned count = 0;

    for (size_t i = 0; i < s->neighbours.count; i++)
        if (is_taker(s, h, i))
            count++;
    return count;
}

/* Does rendezvous hashing assign the offered document to a downloading neighbour? */
static bool is_left_to_neighbour(const struct sched *s, const struct offer *o)
{
    const struct sched_neighbours *n = &s->neighbours;
    const uint32_t rfc = o->doc->rfc;

    for (size_t i = 0; i < n->count; i++)
        if (is_taker(s, o->holder, i) && plan_draw(rfc, n->others[i]) < plan_draw(rfc, n->self))
            return true;
    return false;
}

/*
 * Counts the peers, including this one, that share the long path to a distant holder. Returns 0 if
 * the rules for near holders apply.
 */
static unsigned count_shares(const struct sched *s, const struct holder *h, int64_t now_us)
{
    /*
     * In a busy local swarm, queueing delay can make a near holder seem distant. So a swarm counts
     * as local unless the round trip to its registration server is long, too.
     */
    const bool is_local_swarm = s->is_swarm && !s->neighbours.has_far_server;

    if (!is_distant(h) || s->cfg.serial || is_local_swarm)
        return 0;
    if (h == plan_source(s))
        return 1;
    if (s->passing_rtt_us != 0 && !is_much_nearer(s->passing_rtt_us, h))
        return 0;
    const bool is_shared = h->line.text_bytes == 0 || now_us < shares_until_us(s, h);
    if (!is_shared)
        return 1;
    const unsigned shares = 1 + count_takers(s, h);
    return shares < SCHED_CLASS_MIN ? shares : 0;
}

/* Could a much nearer holder deliver the offered document? An unknown distance counts as near. */
static bool has_nearer(const struct sched *s, const struct offer *o)
{
    for (const struct offer *other = o->doc->offers; other != NULL; other = other->doc_next)
        if (rarity_queue_has(&other->ready) &&
            is_much_nearer(other->holder->line.rtt_us, o->holder) && !fastest_outpaces(s, other))
            return true;
    return false;
}

/* Is offer `o` larger than offer `than`, and equal to it in rarity and rank? */
static bool is_larger_among_equals(const struct offer *o, const struct offer *than)
{
    return o->edition->live == than->edition->live && o->doc->rank == than->doc->rank &&
           o->edition->size_bytes > than->edition->size_bytes;
}

/*
 * Returns the largest of the rarest documents that this peer should fetch from a distant holder, or
 * NULL. Skips documents that a nearer peer has or should fetch. Adds the sizes of all candidates to
 * *bytes.
 */
static struct offer *find_largest(const struct sched *s, const struct holder *h, unsigned shares,
                                  uint64_t *bytes)
{
    struct offer *best = NULL;

    for (size_t i = 0; i < rarity_queue_count(&h->ready) && i < SCAN_MAX; i++) {
        struct offer *o = offer_of(h->ready.at[i]);
        const bool is_redirected = o->is_elsewhere && !o->is_pinned && h != plan_source(s);

        if (has_nearer(s, o) || o->failures > 0 || is_redirected)
            continue;
        if (shares > 1 && is_left_to_neighbour(s, o))
            continue;
        *bytes += o->edition->size_bytes;
        if (best == NULL || is_larger_among_equals(o, best))
            best = o;
    }
    return best;
}

/* Is there a usable holder that has wanted documents, but no connection? */
static bool is_another_waiting(const struct sched *s, int64_t now_us)
{
    for (const struct holder *h = s->holders; h != NULL; h = h->hh.next)
        if (h->links == 0 && rarity_queue_count(&h->ready) > 0 && h->not_before_us <= now_us &&
            !fastest_spares(s, h))
            return true;
    return false;
}

/* Returns how many uncompressed bytes may be in flight on each of `links` links to the holder. */
static double window_bytes(const struct holder *h, unsigned links)
{
    const struct path_stats *line = &h->line;
    const double compression = ((double)line->text_bytes + USUAL_RATIO * AHEAD_BYTES) /
                               (h->meter.total.bytes + AHEAD_BYTES);
    const double last_trip_bytes = line->rate * (double)line->rtt_us;
    const double current_trip_bytes = (h->meter.total.bytes - line->period.bytes) / PERIOD_TRIPS;
    const double trip_bytes = DI_MAX(last_trip_bytes, current_trip_bytes);
    /*
     * Request fewer bytes at first if the round trip is short. The scheduler then soon learns the
     * rate, and whether other peers share the network path.
     */
    const double first_bytes = AHEAD_BYTES * DI_MIN((double)line->rtt_us / AHEAD_FULL_US, 1.0);

    return compression * (first_bytes + AHEAD_TRIPS * trip_bytes / links);
}

/*
 * Is enough left to fetch from the holder to pay for another connection? A new connection starts
 * slowly, so near the end it would be the last to finish.
 */
static bool is_much_left(const struct sched *s, const struct holder *h, unsigned shares)
{
    uint64_t seen_bytes = 0;

    if (find_largest(s, h, shares, &seen_bytes) == NULL)
        return false;

    /* find_largest sees at most SCAN_MAX offers, so extrapolate to the whole queue. */
    const double scale = DI_MAX((double)rarity_queue_count(&h->ready) / SCAN_MAX, 1.0);

    return (double)seen_bytes * scale > 2 * window_bytes(h, 1);
}

bool request_window_wants_link(const struct sched *s, const struct holder *h, bool if_near,
                               int64_t now_us, int64_t *retry_us)
{
    const unsigned shares = count_shares(s, h, now_us);

    if (shares == 0 || h->links == 0)
        return if_near;
    if (shares > 1 && now_us < shares_until_us(s, h))
        *retry_us = DI_MIN(*retry_us, shares_until_us(s, h));

    const bool is_delivering = h->failures == 0 && h->requests > 0 && h->busy_until_us <= now_us;
    const bool has_room = h->links < h->line.links && h->links * shares < LINKS_MAX;

    return is_delivering && has_room && !is_another_waiting(s, now_us) &&
           is_much_left(s, h, shares);
}

/*
 * Do the link's requests fill its window of bytes? The oldest request does not count, since the
 * next request is sent only when that answer ends.
 */
static bool is_window_full(const struct sched_link *l)
{
    /*
     * A link that has delivered no document keeps the initial window: dividing the holder's
     * measured rate by UINT_MAX links adds next to nothing.
     */
    const unsigned links = l->delivered > 0 ? l->holder->links : UINT_MAX;
    uint64_t waiting_bytes = 0;

    for (const struct request *r = l->requests; r != NULL; r = r->next)
        if (r != l->requests)
            waiting_bytes += r->edition->size_bytes - r->have;
    return (double)waiting_bytes > window_bytes(l->holder, links);
}

bool request_window_choose(const struct sched *s, const struct sched_link *l, int64_t now_us,
                           struct offer **out)
{
    const struct holder *h = l->holder;
    const unsigned shares = count_shares(s, h, now_us);

    *out = NULL;
    if (shares == 0)
        return false;
    if (l->in_flight >= SCHED_FAR_WINDOW || (h->links > 1 && is_another_waiting(s, now_us)))
        return true;

    const struct wanted_doc *front = plan_front(s, h);

    if (front != NULL) {
        *out = plan_find_offer(front, h);
        return true;
    }

    uint64_t seen_bytes = 0;
    struct offer *largest = find_largest(s, h, shares, &seen_bytes);

    /*
     * Once its own part is requested, this peer fetches the neighbours' documents one at a time,
     * since the neighbours may fail.
     */
    if (largest == NULL)
        return shares > 1 && h->requests > 0;
    if (!is_window_full(l))
        *out = largest;
    return true;
}

void request_window_on_done(struct sched *s, struct holder *h, uint64_t bytes, int64_t now_us)
{
    if (!is_distant(h) || h->passes_on || h->line.text_bytes == 0)
        s->shared_us = now_us;
    h->line.text_bytes += bytes;
    s->active_us = now_us;
}

/* Updates the round-trip time to the nearest holder that is downloading, too. */
static void note_passing(struct sched *s, const struct holder *h)
{
    if (!h->passes_on || h->line.rtt_us == 0)
        return;
    if (s->passing_rtt_us == 0)
        s->passing_rtt_us = h->line.rtt_us;
    else
        s->passing_rtt_us = DI_MIN(s->passing_rtt_us, h->line.rtt_us);
}

void sched_on_fresh_offer(struct sched *s, uint32_t rfc, const struct addr *holder)
{
    const struct wanted_doc *d = plan_doc(s, rfc);
    struct holder *h = plan_holder(s, holder);

    if (d == NULL || h == NULL || d->offers == NULL || d->offers->holder == h)
        return;
    h->passes_on = true;
    note_passing(s, h);
}

bool sched_link_rtt(struct sched *s, uint32_t link, int64_t rtt_us, int64_t now_us)
{
    const struct sched_link *l = link_find(s, link);

    if (l == NULL)
        return false;
    struct path_stats *line = &l->holder->line;
    const bool was_idle = s->active_us == 0 || now_us >= s->active_us + RUN_GAP_US;

    if (was_idle) {
        s->began_us = now_us;
        s->passing_rtt_us = 0;
        s->is_swarm = false;
    }
    s->active_us = now_us;
    if (1 + count_takers(s, l->holder) >= SWARM_MIN)
        s->is_swarm = true;
    if (line->rtt_us == 0)
        *line = (struct path_stats){.rtt_us = rtt_us, .links = 2};
    line->rtt_us = DI_MIN(line->rtt_us, rtt_us);
    note_passing(s, l->holder);
    if (l->holder->links == 1)
        line->period.us = 0;
    return count_shares(s, l->holder, now_us) > 0;
}

bool request_window_on_wire(const struct sched *s, struct holder *h, int64_t now_us)
{
    struct path_stats *line = &h->line;

    /*
     * Start the measuring period at the first bytes. The wait before them would lower the first
     * rate, and the next rate would seem to rise.
     */
    if (line->period.us == 0)
        line->period.us = h->meter.total.us;

    const double bytes = h->meter.total.bytes - line->period.bytes;
    const double us = h->meter.total.us - line->period.us;

    if (!is_distant(h) || us <= (double)(PERIOD_TRIPS * line->rtt_us) || bytes < PERIOD_BYTES)
        return false;
    line->rate = bytes / us;
    line->period = h->meter.total;
    if (count_shares(s, h, now_us) == 0)
        return false;
    if (line->best_rate > 0 && line->rate > RISE * line->best_rate && line->links < LINKS_MAX)
        line->links *= 2;
    line->best_rate = DI_MAX(line->best_rate * FADE, line->rate);
    return h->links < line->links;
}
