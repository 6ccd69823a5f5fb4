/*
 * Finds stragglers with an adaptive timeout. A holder that stalls, trickles or has crashed looks
 * like a slow one. The scheduler knows only how long a document of that size usually takes, and
 * whether another holder has it. Received bytes are kept, so closing a connection too early only
 * costs a reconnect. Pure, under the caller's lock.
 */
#include "straggler.h"

#include "p2pdi/common/base/minmax.h"

#include "endgame.h"
#include "lead_holder.h"

#include <utlist.h>

/* Base time allowance of every request, for connecting, queueing and packet loss. */
#define STRAGGLER_US INT64_C(500000)
/* A request is late once it takes this many times as long as usual. */
#define STRAGGLER_FACTOR 3
/* Timeout for a request's first byte while the usual transfer time is still unknown. */
#define SILENT_US INT64_C(2000000)
/* After this long without data, a connection is closed in favour of an unconnected holder. */
#define IDLE_CONN_US INT64_C(2000000)
/* Interval between two checks of whether a request is late. */
#define RECHECK_US INT64_C(250000)
/*
 * Check interval while other holders are sending ranges of the document, since it may then complete
 * at any moment.
 */
#define RECHECK_SPLIT_US INT64_C(20000)

/*
 * Averages bytes and time separately, so that long documents weigh more. Both sums decay by an
 * eighth with each document.
 */
void straggler_add_sample(struct sched *s, const struct sched_conn *l, const struct request *r,
                          int64_t now_us)
{
    int64_t took_us = now_us - connection_request_start_us(l, r);

    s->recent_response_bytes =
        s->recent_response_bytes / 8 * 7 + r->edition->size_bytes - r->offset;
    s->recent_response_duration_us =
        s->recent_response_duration_us / 8 * 7 + (uint64_t)DI_MAX(took_us, 0);
}

/*
 * Returns the extra time allowed for a response in a large swarm, where full queues may delay any
 * response. Aborting a response wastes its bytes, so before the endgame the allowance is about
 * eight typical response times.
 */
static int64_t queueing_allowance_us(const struct sched *s)
{
    if (!plan_is_large_swarm(s) || plan_is_endgame(s))
        return 0;
    return (int64_t)s->recent_response_duration_us;
}

/*
 * Returns how long a transfer of `bytes` may take, or INT64_MAX while the usual rate is unknown.
 * Pipelined responses come in bursts, so their usual time does not include the round trip.
 */
static int64_t allowed_transfer_us(const struct sched *s, const struct sched_conn *l,
                                   uint64_t bytes)
{
    if (s->recent_response_bytes == 0)
        return INT64_MAX;
    return DI_MAX(STRAGGLER_US, STRAGGLER_FACTOR * l->holder->path.rtt_us) +
           queueing_allowance_us(s) +
           (int64_t)((double)s->recent_response_duration_us / (double)s->recent_response_bytes *
                     (double)bytes * STRAGGLER_FACTOR);
}

/* Returns the time at which the request becomes late, or INT64_MAX if it has no deadline. */
static int64_t request_deadline_us(const struct sched *s, const struct sched_conn *l,
                                   const struct request *r)
{
    int64_t us = allowed_transfer_us(s, l, r->edition->size_bytes - r->offset);

    if (us < INT64_MAX)
        return connection_request_start_us(l, r) + us;
    if (r->stored_bytes > r->offset)
        return INT64_MAX;
    return connection_request_start_us(l, r) + SILENT_US;
}

static bool is_paused(const struct holder *h, int64_t now_us)
{
    return h->no_conns_until_us > now_us || h->busy_until_us > now_us;
}

/*
 * Could a holder other than `current` deliver the requested document at once? A holder that is
 * known to be much slower does not count.
 */
static bool has_other_holder(const struct sched *s, const struct request *r,
                             const struct holder *current, int64_t now_us)
{
    const struct offer *o;

    DL_FOREACH2 (r->doc->offers, o, doc_next) {
        const bool is_alternative = o->is_live && o->edition == r->edition && o->holder != current;

        if (is_alternative && !is_paused(o->holder, now_us) && !lead_outpaces_offer(s, o))
            return true;
    }
    return false;
}

/*
 * Has this connection been silent for a long time, while another holder has work but no connection?
 * Without this check, a holder that offers rare documents and refuses them all could keep every
 * thread busy.
 */
static bool should_free_idle_conn(const struct sched *s, const struct sched_conn *l, int64_t now_us)
{
    if (s->cfg.is_serial || now_us - l->last_active_us < IDLE_CONN_US + queueing_allowance_us(s))
        return false;
    for (const struct holder *h = s->holders; h != NULL; h = h->hh.next) {
        const bool needs_conn = h->conn_count == 0 && rarity_queue_count(&h->ready_queue) > 0;
        const bool is_no_slower = h->slow_conn_count <= l->holder->slow_conn_count;

        if (needs_conn && is_no_slower && !is_paused(h, now_us) && !lead_should_skip_holder(s, h))
            return true;
    }
    return false;
}

/* Returns when to check the request again. late_us is the time at which it becomes late. */
static int64_t next_check_us(const struct sched *s, const struct request *r, int64_t late_us,
                             int64_t now_us)
{
    const struct piece_map *pieces = &r->edition->pieces;
    const bool has_ranges = (pieces->requested_mask | pieces->received_mask) != 0;
    int64_t check_us = now_us + (has_ranges ? RECHECK_SPLIT_US : RECHECK_US);

    if (late_us > now_us)
        check_us = DI_MIN(check_us, late_us);
    if (lead_may_take_over(s, r))
        check_us = DI_MIN(check_us, now_us + LEAD_RECHECK_US);
    return check_us;
}

bool sched_conn_is_too_slow(struct sched *s, uint32_t conn_id, int64_t now_us, int64_t *recheck_us)
{
    const struct sched_conn *l = connection_find(s, conn_id);

    *recheck_us = INT64_MAX;
    if (l == NULL)
        return false;
    if (l->range_request.is_in_flight) {
        *recheck_us = now_us + RECHECK_US;
        return endgame_is_range_redundant(s, l) ||
               now_us - l->range_request.sent_us > allowed_transfer_us(s, l, l->range_request.len);
    }
    if (l->requests == NULL)
        return false;

    const struct request *r = l->requests;
    const int64_t late_us = request_deadline_us(s, l, r);

    (void)lead_update(s, now_us);
    *recheck_us = next_check_us(s, r, late_us, now_us);
    if (should_free_idle_conn(s, l, now_us) || lead_should_take_over(s, r))
        return true;
    return late_us <= now_us && !endgame_is_active(r->edition, now_us) &&
           has_other_holder(s, r, l->holder, now_us);
}
