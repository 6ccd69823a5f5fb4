/*
 * A far holder is asked for as much as its line carries in a few round trips. Its links double while
 * the rate rises. Neighbours that download at the same time divide the documents among them, so that
 * each crosses the line once. If such a neighbour is about as far away as the holder, there is no such
 * line, and all holders are asked as on a cable. Pure, under the caller's lock.
 */
#include "far.h"

#include "lead.h"

#include "p2pdi/common/base/timeout.h"

#include <limits.h>

#define LINKS_MAX 8U
#define AHEAD_TRIPS 4        /* TCP may double its rate in each of the next two */
#define AHEAD_BYTES 50000.0  /* on a new link: what TCP's slow start sends in two round trips */
#define AHEAD_FULL_US 100000 /* with a shorter round trip it is less */
#define PERIOD_TRIPS 2
#define PERIOD_BYTES 20000 /* fewer tell no rate */
#define RISE 1.2
#define FADE 0.875      /* of the best rate, in each period */
#define USUAL_RATIO 4   /* of a text to its compressed form */
#define LOOK_MAX 256    /* offers that are compared */
#define IDLE_US 3000000 /* a neighbour that has not renewed for so long does not download */
#define PASS_US 300000  /* a neighbour offers a new document within this time */
#define SWARM_MIN 3
#define NEARER_TIMES 4
#define RUN_GAP_US 30000000 /* after such a rest, a new run of downloads begins */

static bool is_distant(const struct holder *h)
{
    return h->line.rtt_us >= RTT_FAR_US;
}

static bool is_much_nearer(int64_t rtt_us, const struct holder *than)
{
    return rtt_us * NEARER_TIMES < than->line.rtt_us;
}

/* If nothing has come from a neighbour by then, this peer takes their shares, too. */
static int64_t shares_until_us(const struct sched *s, const struct holder *h)
{
    return s->shared_us + PASS_US + 2 * h->line.rtt_us;
}

/* Counts the neighbours that seem to download, too. rfc: only those that take it before this peer. */
static unsigned count_takers(const struct sched *s, const struct holder *h, uint32_t rfc)
{
    const struct sched_neighbours *n = &s->neighbours;
    unsigned count = 0;

    for (size_t i = 0; i < n->count; i++)
        if (n->renewed_us[i] > s->began_us - IDLE_US && !addr_equal(&n->at[i], &h->addr) &&
            (rfc == 0 || plan_draw(rfc, n->others[i]) < plan_draw(rfc, n->self)))
            count++;
    return count;
}

/* Among how many peers is the line divided? 0: the rules for near holders apply. */
static unsigned count_shares(const struct sched *s, const struct holder *h, int64_t now_us)
{
    /* The full queues of a near swarm look like distance. Its server tells the two apart. */
    if (!is_distant(h) || s->cfg.serial || (s->is_swarm && !s->neighbours.has_far_server))
        return 0;
    if (h == plan_source(s))
        return 1;
    if (s->passing_rtt_us != 0 && !is_much_nearer(s->passing_rtt_us, h))
        return 0;
    const bool is_shared = h->line.text_bytes == 0 || now_us < shares_until_us(s, h);
    const unsigned shares = 1 + (is_shared ? count_takers(s, h, 0) : 0);
    return shares < SCHED_CLASS_MIN ? shares : 0;
}

/* Could a much nearer holder bring it? One whose distance is not known gets its chance. */
static bool has_nearer(const struct sched *s, const struct offer *o)
{
    for (const struct offer *other = o->doc->offers; other != NULL; other = other->doc_next)
        if (ready_has(&other->ready) && is_much_nearer(other->holder->line.rtt_us, o->holder) &&
            !lead_outpaces(s, other))
            return true;
    return false;
}

/*
 * Of the documents that no near peer has or should take, returns the largest among those that are next
 * in the swarm's order. *bytes grows by all of them.
 */
static struct offer *find_largest(const struct sched *s, const struct holder *h, unsigned shares,
                                  uint64_t *bytes)
{
    struct offer *best = NULL;

    for (size_t i = 0; i < ready_count(&h->ready) && i < LOOK_MAX; i++) {
        struct offer *o = offer_of(h->ready.at[i]);

        const bool is_redirected = o->is_elsewhere && !o->is_pinned && h != plan_source(s);

        if (has_nearer(s, o) || o->failures > 0 || is_redirected ||
            (shares > 1 && count_takers(s, h, o->doc->rfc) > 0))
            continue;
        *bytes += o->edition->size_bytes;
        if (best == NULL ||
            (o->edition->live == best->edition->live && o->doc->rank == best->doc->rank &&
             o->edition->size_bytes > best->edition->size_bytes))
            best = o;
    }
    return best;
}

static bool is_another_waiting(const struct sched *s, int64_t now_us)
{
    for (const struct holder *h = s->holders; h != NULL; h = h->hh.next)
        if (h->links == 0 && ready_count(&h->ready) > 0 && h->not_before_us <= now_us &&
            !lead_spares(s, h, now_us))
            return true;
    return false;
}

/* Returns how many bytes of text may be asked for on one of so many links. */
static double window_bytes(const struct holder *h, unsigned links)
{
    const struct line *line = &h->line;
    const double ratio = ((double)line->text_bytes + USUAL_RATIO * AHEAD_BYTES) /
                         (h->meter.total.bytes + AHEAD_BYTES);
    const double last = line->rate * (double)line->rtt_us,
                 current = (h->meter.total.bytes - line->period.bytes) / PERIOD_TRIPS;
    /* A nearer line tells its rate soon, and whether others share it. */
    const double share = line->rtt_us < AHEAD_FULL_US ? (double)line->rtt_us / AHEAD_FULL_US : 1;

    return ratio * (AHEAD_BYTES * share + AHEAD_TRIPS * (last > current ? last : current) / links);
}

bool far_wants_link(const struct sched *s, const struct holder *h, bool if_near, int64_t now_us,
                    int64_t *retry_us)
{
    const unsigned shares = count_shares(s, h, now_us);
    uint64_t left = 0;

    if (shares == 0 || h->links == 0)
        return if_near;
    /* Slower neighbours may share the lead's line. More links would only take it from them. */
    if (h == plan_source(s) && s->trial.verdict == SHARING_LITTLE)
        return false;
    if (shares > 1 && now_us < shares_until_us(s, h) && shares_until_us(s, h) < *retry_us)
        *retry_us = shares_until_us(s, h);
    const double scale =
        ready_count(&h->ready) > LOOK_MAX ? (double)ready_count(&h->ready) / LOOK_MAX : 1;
    /* A new link starts slowly, so near the end it would be the last to finish. */
    return h->failures == 0 && h->requests > 0 && h->busy_until_us <= now_us &&
           h->links < h->line.links && h->links * shares < LINKS_MAX &&
           !is_another_waiting(s, now_us) && find_largest(s, h, shares, &left) != NULL &&
           (double)left * scale > 2 * window_bytes(h, 1);
}

bool far_choose(const struct sched *s, const struct link *l, int64_t now_us, struct offer **out)
{
    const struct holder *h = l->holder;
    const unsigned shares = count_shares(s, h, now_us);
    uint64_t waiting = 0;

    *out = NULL;
    if (shares == 0)
        return false;
    if (l->in_flight >= SCHED_FAR_WINDOW || (h->links > 1 && is_another_waiting(s, now_us)))
        return true;
    const struct wanted_doc *front = plan_front(s, h);
    *out = front != NULL ? plan_find_offer(front, h) : find_largest(s, h, shares, &(uint64_t){0});
    if (*out == NULL) /* the neighbours may fail, so it takes theirs one by one */
        return shares > 1 && h->requests > 0;
    /* Requests are sent when an answer ends, so the first one in flight does not count. */
    for (const struct request *r = l->requests; r != NULL && r->next != NULL; r = r->next)
        waiting += r->next->edition->size_bytes - r->next->have;
    if (front == NULL && (double)waiting > window_bytes(h, l->delivered > 0 ? h->links : UINT_MAX))
        *out = NULL;
    return true;
}

void far_on_done(struct sched *s, struct holder *h, uint64_t bytes, int64_t now_us)
{
    if (!is_distant(h) || h->passes_on || h->line.text_bytes == 0)
        s->shared_us = now_us;
    h->line.text_bytes += bytes;
    s->active_us = now_us;
}

static void note_passing(struct sched *s, const struct holder *h)
{
    if (h->passes_on && h->line.rtt_us != 0 &&
        (s->passing_rtt_us == 0 || h->line.rtt_us < s->passing_rtt_us))
        s->passing_rtt_us = h->line.rtt_us;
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
    const struct link *l = link_find(s, link);

    if (l == NULL)
        return false;
    struct line *line = &l->holder->line;
    const bool goes_on = s->active_us != 0 && now_us < s->active_us + RUN_GAP_US;
    s->began_us = goes_on ? s->began_us : now_us;
    s->active_us = now_us;
    s->passing_rtt_us = goes_on ? s->passing_rtt_us : 0;
    s->is_swarm = (goes_on && s->is_swarm) || HASH_COUNT(s->holders) >= SWARM_MIN ||
                  1 + count_takers(s, l->holder, 0) >= SWARM_MIN;
    if (line->rtt_us == 0)
        *line = (struct line){.rtt_us = rtt_us, .links = 2};
    if (rtt_us < line->rtt_us)
        line->rtt_us = rtt_us;
    note_passing(s, l->holder);
    if (l->holder->links == 1)
        line->period.us = 0;
    return count_shares(s, l->holder, now_us) > 0;
}

bool far_on_wire(const struct sched *s, struct holder *h, int64_t now_us)
{
    struct line *line = &h->line;

    /* The wait for the first bytes would lower the first rate, and the next would seem to rise. */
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
    line->best_rate *= FADE;
    if (line->rate > line->best_rate)
        line->best_rate = line->rate;
    return h->links < line->links;
}
