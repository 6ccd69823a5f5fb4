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

#include "lead_holder.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"

#include <limits.h>

#define CONNS_MAX 8U
/*
 * The window covers this many round trips at the measured rate, since TCP slow start may quadruple
 * the rate before the responses arrive.
 */
#define WINDOW_RTTS 4
/* Initial window in bytes: what TCP slow start sends in two round trips. */
#define START_WINDOW_BYTES 50000.0
/* Below this round-trip time, the initial window is scaled down proportionally. */
#define FULL_WINDOW_RTT_US 100000
#define PERIOD_RTTS 2           /* a rate is measured over at least this many round trips */
#define PERIOD_BYTES 20000      /* a rate is measured over at least this many bytes */
#define RATE_RISE_FACTOR 1.2    /* rate gain over the best rate that doubles the connection limit */
#define RATE_DECAY_FACTOR 0.875 /* the best rate decays by this factor in each measuring period */
#define COMPRESSION_RATIO 4     /* typical compression ratio of an RFC */
#define SCAN_MAX 256            /* maximum offers compared to choose one request */
/* A neighbour that has not renewed its registration for this long is not downloading. */
#define IDLE_US 3000000
#define FORWARD_DELAY_US                                                                           \
    300000          /* time for a neighbour to offer a document that it has just received */
#define SWARM_MIN 3 /* minimum number of downloading peers in a swarm */
#define NEARER_FACTOR 4
#define SWARM_RESET_US 30000000 /* the swarm's state is reset after this much idle time */

static bool is_distant(const struct holder *h)
{
    return h->path.rtt_us >= RTT_FAR_US;
}

static bool is_much_nearer(int64_t rtt_us, const struct holder *than)
{
    return rtt_us * NEARER_FACTOR < than->path.rtt_us;
}

/*
 * Returns the deadline for the neighbours to fetch their share of a distant holder's documents. If
 * no neighbour has delivered anything by then, this peer fetches those documents itself.
 */
static int64_t sharing_deadline_us(const struct sched *s, const struct holder *h)
{
    return s->last_sharing_us + FORWARD_DELAY_US + 2 * h->path.rtt_us;
}

/* Does neighbour `i` also appear to be downloading from holder `h`? */
static bool is_co_downloader(const struct sched *s, const struct holder *h, size_t i)
{
    const struct sched_neighbours *n = &s->neighbours;

    return n->renewed_at_us[i] > s->start_us - IDLE_US && !addr_equal(&n->addrs[i], &h->addr);
}

/* Counts the neighbours that also appear to be downloading from the holder. */
static unsigned count_co_downloaders(const struct sched *s, const struct holder *h)
{
    unsigned count = 0;

    for (size_t i = 0; i < s->neighbours.count; i++)
        if (is_co_downloader(s, h, i))
            count++;
    return count;
}

/* Does rendezvous hashing assign the offered document to a downloading neighbour? */
static bool is_assigned_to_neighbour(const struct sched *s, const struct offer *o)
{
    const struct sched_neighbours *n = &s->neighbours;
    const uint32_t rfc = o->doc->rfc;

    for (size_t i = 0; i < n->count; i++)
        if (is_co_downloader(s, o->holder, i) &&
            plan_rendezvous_weight(rfc, n->ids[i]) < plan_rendezvous_weight(rfc, n->self_id))
            return true;
    return false;
}

/*
 * Counts the peers, including this one, that share the long path to a distant holder. Returns 0 if
 * the rules for near holders apply.
 */
static unsigned count_path_sharers(const struct sched *s, const struct holder *h, int64_t now_us)
{
    /*
     * In a busy local swarm, queueing delay can make a near holder seem distant. So a swarm counts
     * as local unless the round trip to its registration server is long, too.
     */
    const bool is_local_swarm = s->is_swarm && !s->neighbours.has_distant_server;

    if (!is_distant(h) || s->cfg.is_serial || is_local_swarm)
        return 0;
    if (h == plan_central_source(s))
        return 1;
    if (s->nearest_downloader_rtt_us != 0 && !is_much_nearer(s->nearest_downloader_rtt_us, h))
        return 0;
    const bool is_shared = h->path.text_bytes == 0 || now_us < sharing_deadline_us(s, h);
    if (!is_shared)
        return 1;
    const unsigned sharers = 1 + count_co_downloaders(s, h);
    return sharers < SCHED_LARGE_SWARM_MIN ? sharers : 0;
}

/* Could a much nearer holder deliver the offered document? An unknown distance counts as near. */
static bool has_nearer_holder(const struct sched *s, const struct offer *o)
{
    for (const struct offer *other = o->doc->offers; other != NULL; other = other->doc_next)
        if (rarity_queue_is_queued(&other->queue_node) &&
            is_much_nearer(other->holder->path.rtt_us, o->holder) && !lead_outpaces_offer(s, other))
            return true;
    return false;
}

/* Is offer `o` larger than offer `than`, and equal to it in rarity and rank? */
static bool is_larger_with_same_priority(const struct offer *o, const struct offer *than)
{
    return o->edition->live_offer_count == than->edition->live_offer_count &&
           o->doc->rendezvous_rank == than->doc->rendezvous_rank &&
           o->edition->size_bytes > than->edition->size_bytes;
}

/*
 * Returns the largest of the rarest documents that this peer should fetch from a distant holder, or
 * NULL. Skips documents that a nearer peer has or should fetch. Adds the sizes of all candidates to
 * *bytes.
 */
static struct offer *find_largest_rare_offer(const struct sched *s, const struct holder *h,
                                             unsigned sharers, uint64_t *bytes)
{
    struct offer *best = NULL;

    for (size_t i = 0; i < rarity_queue_count(&h->ready_queue) && i < SCAN_MAX; i++) {
        struct offer *o = offer_from_node(h->ready_queue.nodes[i]);
        const bool is_redirected =
            o->was_redirected && !o->forbids_redirect && h != plan_central_source(s);

        if (has_nearer_holder(s, o) || o->failure_count > 0 || is_redirected)
            continue;
        if (sharers > 1 && is_assigned_to_neighbour(s, o))
            continue;
        *bytes += o->edition->size_bytes;
        if (best == NULL || is_larger_with_same_priority(o, best))
            best = o;
    }
    return best;
}

/* Is there a usable holder that has wanted documents, but no connection? */
static bool is_other_holder_waiting(const struct sched *s, int64_t now_us)
{
    for (const struct holder *h = s->holders; h != NULL; h = h->hh.next)
        if (h->conn_count == 0 && rarity_queue_count(&h->ready_queue) > 0 &&
            h->no_conns_until_us <= now_us && !lead_should_skip_holder(s, h))
            return true;
    return false;
}

/*
 * Returns how many uncompressed bytes may be in flight on each of `conns` connections to the
 * holder.
 */
static double window_bytes(const struct holder *h, unsigned conns)
{
    const struct path_stats *path = &h->path;
    const double compression = ((double)path->text_bytes + COMPRESSION_RATIO * START_WINDOW_BYTES) /
                               (h->meter.total.bytes + START_WINDOW_BYTES);
    const double last_trip_bytes = path->rate * (double)path->rtt_us;
    const double current_trip_bytes =
        (h->meter.total.bytes - path->period_start.bytes) / PERIOD_RTTS;
    const double trip_bytes = DI_MAX(last_trip_bytes, current_trip_bytes);
    /*
     * Request fewer bytes at first if the round trip is short. The scheduler then soon learns the
     * rate, and whether other peers share the network path.
     */
    const double first_bytes =
        START_WINDOW_BYTES * DI_MIN((double)path->rtt_us / FULL_WINDOW_RTT_US, 1.0);

    return compression * (first_bytes + WINDOW_RTTS * trip_bytes / conns);
}

/*
 * Is enough left to fetch from the holder to justify another connection? A new connection starts
 * slowly, so near the end it would be the last to finish.
 */
static bool has_work_for_extra_conn(const struct sched *s, const struct holder *h, unsigned sharers)
{
    uint64_t seen_bytes = 0;

    if (find_largest_rare_offer(s, h, sharers, &seen_bytes) == NULL)
        return false;

    /* find_largest_rare_offer sees at most SCAN_MAX offers, so extrapolate to the whole queue. */
    const double scale = DI_MAX((double)rarity_queue_count(&h->ready_queue) / SCAN_MAX, 1.0);

    return (double)seen_bytes * scale > 2 * window_bytes(h, 1);
}

bool request_window_wants_conn(const struct sched *s, const struct holder *h, bool if_near,
                               int64_t now_us, int64_t *retry_us)
{
    const unsigned sharers = count_path_sharers(s, h, now_us);

    if (sharers == 0 || h->conn_count == 0)
        return if_near;
    if (sharers > 1 && now_us < sharing_deadline_us(s, h))
        *retry_us = DI_MIN(*retry_us, sharing_deadline_us(s, h));

    const bool is_delivering =
        h->conn_failure_count == 0 && h->in_flight_count > 0 && h->busy_until_us <= now_us;
    const bool has_room = h->conn_count < h->path.conn_limit && h->conn_count * sharers < CONNS_MAX;

    return is_delivering && has_room && !is_other_holder_waiting(s, now_us) &&
           has_work_for_extra_conn(s, h, sharers);
}

/*
 * Is the connection's byte window full? The oldest request does not count, since the next request
 * is sent only when its response ends.
 */
static bool is_window_full(const struct sched_conn *l)
{
    /*
     * Until the connection has delivered a document, keep the initial window. Dividing the holder's
     * rate by UINT_MAX connections makes the rate term negligible.
     */
    const unsigned conns = l->delivered_doc_count > 0 ? l->holder->conn_count : UINT_MAX;
    uint64_t waiting_bytes = 0;

    for (const struct request *r = l->requests; r != NULL; r = r->next)
        if (r != l->requests)
            waiting_bytes += r->edition->size_bytes - r->stored_bytes;
    return (double)waiting_bytes > window_bytes(l->holder, conns);
}

bool request_window_choose_offer(const struct sched *s, const struct sched_conn *l, int64_t now_us,
                                 struct offer **out)
{
    const struct holder *h = l->holder;
    const unsigned sharers = count_path_sharers(s, h, now_us);

    *out = NULL;
    if (sharers == 0)
        return false;
    if (l->in_flight_count >= SCHED_FAR_WINDOW ||
        (h->conn_count > 1 && is_other_holder_waiting(s, now_us)))
        return true;

    const struct wanted_doc *front = plan_first_promoted_doc(s, h);

    if (front != NULL) {
        *out = plan_find_offer(front, h);
        return true;
    }

    uint64_t seen_bytes = 0;
    struct offer *largest = find_largest_rare_offer(s, h, sharers, &seen_bytes);

    /*
     * Once our own share is requested, fetch the neighbours' share one document at a time, in case
     * they fail.
     */
    if (largest == NULL)
        return sharers > 1 && h->in_flight_count > 0;
    if (!is_window_full(l))
        *out = largest;
    return true;
}

void request_window_on_done(struct sched *s, struct holder *h, uint64_t bytes, int64_t now_us)
{
    if (!is_distant(h) || h->is_downloading || h->path.text_bytes == 0)
        s->last_sharing_us = now_us;
    h->path.text_bytes += bytes;
    s->last_active_us = now_us;
}

/* Updates the round-trip time to the nearest holder that is also downloading. */
static void update_downloader_rtt(struct sched *s, const struct holder *h)
{
    if (!h->is_downloading || h->path.rtt_us == 0)
        return;
    if (s->nearest_downloader_rtt_us == 0)
        s->nearest_downloader_rtt_us = h->path.rtt_us;
    else
        s->nearest_downloader_rtt_us = DI_MIN(s->nearest_downloader_rtt_us, h->path.rtt_us);
}

void sched_on_fresh_offer(struct sched *s, uint32_t rfc, const struct addr *holder)
{
    const struct wanted_doc *d = plan_find_doc(s, rfc);
    struct holder *h = plan_find_holder(s, holder);

    if (d == NULL || h == NULL || d->offers == NULL || d->offers->holder == h)
        return;
    h->is_downloading = true;
    update_downloader_rtt(s, h);
}

bool sched_conn_set_rtt(struct sched *s, uint32_t conn_id, int64_t rtt_us, int64_t now_us)
{
    const struct sched_conn *l = connection_find(s, conn_id);

    if (l == NULL)
        return false;
    struct path_stats *path = &l->holder->path;
    const bool was_idle = s->last_active_us == 0 || now_us >= s->last_active_us + SWARM_RESET_US;

    if (was_idle) {
        s->start_us = now_us;
        s->nearest_downloader_rtt_us = 0;
        s->is_swarm = false;
    }
    s->last_active_us = now_us;
    if (1 + count_co_downloaders(s, l->holder) >= SWARM_MIN)
        s->is_swarm = true;
    if (path->rtt_us == 0)
        *path = (struct path_stats){.rtt_us = rtt_us, .conn_limit = 2};
    path->rtt_us = DI_MIN(path->rtt_us, rtt_us);
    update_downloader_rtt(s, l->holder);
    if (l->holder->conn_count == 1)
        path->period_start.wait_us = 0;
    return count_path_sharers(s, l->holder, now_us) > 0;
}

bool request_window_on_wire_bytes(const struct sched *s, struct holder *h, int64_t now_us)
{
    struct path_stats *path = &h->path;

    /*
     * Start the measuring period when the first bytes arrive. Including the initial wait would
     * understate the first rate, and the next one would look like an increase.
     */
    if (path->period_start.wait_us == 0)
        path->period_start.wait_us = h->meter.total.wait_us;

    const double bytes = h->meter.total.bytes - path->period_start.bytes;
    const double us = h->meter.total.wait_us - path->period_start.wait_us;

    if (!is_distant(h) || us <= (double)(PERIOD_RTTS * path->rtt_us) || bytes < PERIOD_BYTES)
        return false;
    path->rate = bytes / us;
    path->period_start = h->meter.total;
    if (count_path_sharers(s, h, now_us) == 0)
        return false;
    if (path->best_rate > 0 && path->rate > RATE_RISE_FACTOR * path->best_rate &&
        path->conn_limit < CONNS_MAX)
        path->conn_limit *= 2;
    path->best_rate = DI_MAX(path->best_rate * RATE_DECAY_FACTOR, path->rate);
    return h->conn_count < path->conn_limit;
}
