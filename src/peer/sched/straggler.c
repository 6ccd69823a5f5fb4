/*
 * Finds stragglers by an adaptive timeout. A holder that stalls, trickles or has crashed looks like
 * a slow one. The scheduler knows only how long a document of that size usually takes, and whether
 * another holder has it. Received bytes are kept, so closing a link too early only costs a
 * connection. Pure, under the caller's lock.
 */
#include "straggler.h"

#include "p2pdi/common/base/minmax.h"

#include "endgame.h"
#include "fastest.h"

#include <utlist.h>

/* Time that every request is allowed for connecting, queues and lost packets. */
#define STRAGGLER_US INT64_C(500000)
/* A request is late once it takes this many times as long as usual. */
#define STRAGGLER_TIMES 3
/* Until the usual time of a request is known, a request is late after this time without a byte. */
#define SILENT_US INT64_C(2000000)
/* After this time without a byte, a connection gives way to a holder that has no connection. */
#define USELESS_US INT64_C(2000000)
/* Interval between two checks of whether a request is late. */
#define AGAIN_US INT64_C(250000)
/*
 * Interval between the checks of a request while other holders send ranges of its document, which
 * may be complete at any moment.
 */
#define AGAIN_HELPED_US INT64_C(20000)

/*
 * Averages bytes and time separately, so that long documents weigh more. Both sums decay by an
 * eighth with each document.
 */
void straggler_learn(struct sched *s, const struct sched_link *l, const struct request *r,
                     int64_t now_us)
{
    int64_t took_us = now_us - link_begun_us(l, r);

    s->usual_bytes = s->usual_bytes / 8 * 7 + r->edition->size_bytes - r->offset;
    s->usual_us = s->usual_us / 8 * 7 + (uint64_t)DI_MAX(took_us, 0);
}

/*
 * Returns the extra time that an answer gets in a large swarm, where full queues may hold up any
 * answer. Aborting the answer would waste its bytes. So before the endgame it gets the time of
 * about eight usual answers.
 */
static int64_t queued_us(const struct sched *s)
{
    if (!plan_is_in_class(s) || plan_is_ending(s))
        return 0;
    return (int64_t)s->usual_us;
}

/*
 * Returns how long a transfer of `bytes` may take, or INT64_MAX while the usual rate is unknown.
 * Pipelined answers come in bursts, so their usual time does not include the round trip.
 */
static int64_t allowed_us(const struct sched *s, const struct sched_link *l, uint64_t bytes)
{
    if (s->usual_bytes == 0)
        return INT64_MAX;
    return DI_MAX(STRAGGLER_US, STRAGGLER_TIMES * l->holder->line.rtt_us) + queued_us(s) +
           (int64_t)((double)s->usual_us / (double)s->usual_bytes * (double)bytes *
                     STRAGGLER_TIMES);
}

/* Returns the time at which the request becomes late, or INT64_MAX if it has no deadline. */
static int64_t due_us(const struct sched *s, const struct sched_link *l, const struct request *r)
{
    int64_t us = allowed_us(s, l, r->edition->size_bytes - r->offset);

    if (us < INT64_MAX)
        return link_begun_us(l, r) + us;
    if (r->have > r->offset)
        return INT64_MAX;
    return link_begun_us(l, r) + SILENT_US;
}

static bool is_pausing(const struct holder *h, int64_t now_us)
{
    return h->not_before_us > now_us || h->busy_until_us > now_us;
}

/*
 * Could a holder other than `than` deliver the requested document at once? A holder that is known
 * to be much slower does not count.
 */
static bool has_other(const struct sched *s, const struct request *r, const struct holder *than,
                      int64_t now_us)
{
    const struct offer *o;

    DL_FOREACH2 (r->doc->offers, o, doc_next) {
        const bool is_alternative = o->is_live && o->edition == r->edition && o->holder != than;

        if (is_alternative && !is_pausing(o->holder, now_us) && !fastest_outpaces(s, o))
            return true;
    }
    return false;
}

/*
 * Has this link received nothing for long, while another holder waits for a link? Without this
 * check, a holder that offers rare documents and denies them all could keep every thread busy.
 */
static bool is_needed_elsewhere(const struct sched *s, const struct sched_link *l, int64_t now_us)
{
    if (s->cfg.serial || now_us - l->useful_us < USELESS_US + queued_us(s))
        return false;
    for (const struct holder *h = s->holders; h != NULL; h = h->hh.next) {
        const bool needs_link = h->links == 0 && rarity_queue_count(&h->ready) > 0;
        const bool is_no_slower = h->slow_links <= l->holder->slow_links;

        if (needs_link && is_no_slower && !is_pausing(h, now_us) && !fastest_spares(s, h))
            return true;
    }
    return false;
}

/* Returns when to check the request again. late_us is the time at which it becomes late. */
static int64_t next_check_us(const struct sched *s, const struct request *r, int64_t late_us,
                             int64_t now_us)
{
    const struct help_map *help = &r->edition->help;
    const bool is_helped = (help->asked | help->here) != 0;
    int64_t check_us = now_us + (is_helped ? AGAIN_HELPED_US : AGAIN_US);

    if (late_us > now_us)
        check_us = DI_MIN(check_us, late_us);
    if (fastest_may_take_over(s, r))
        check_us = DI_MIN(check_us, now_us + FASTEST_RECHECK_US);
    return check_us;
}

bool sched_is_late(struct sched *s, uint32_t link, int64_t now_us, int64_t *again_us)
{
    const struct sched_link *l = link_find(s, link);

    *again_us = INT64_MAX;
    if (l == NULL)
        return false;
    if (l->help.is_in_flight) {
        *again_us = now_us + AGAIN_US;
        return endgame_is_needless(s, l) ||
               now_us - l->help.asked_us > allowed_us(s, l, l->help.len);
    }
    if (l->requests == NULL)
        return false;

    const struct request *r = l->requests;
    const int64_t late_us = due_us(s, l, r);

    (void)fastest_update(s, now_us);
    *again_us = next_check_us(s, r, late_us, now_us);
    if (is_needed_elsewhere(s, l, now_us) || fastest_takes_over(s, r))
        return true;
    return late_us <= now_us && !endgame_is_at_work(r->edition, now_us) &&
           has_other(s, r, l->holder, now_us);
}
