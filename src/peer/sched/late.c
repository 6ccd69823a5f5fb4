/*
 * Finds links that take too long. A holder that stalls, trickles or has crashed looks like a slow
 * one. All that is known is how long such a document usually takes, and whether another holder has
 * it. What came is kept, so closing a link too early only costs a connection. Pure, under the
 * caller's lock.
 */
#include "late.h"

#include "lead.h"
#include "pieces.h"

#include <utlist.h>

/* Connecting, queues and lost packets may always cost that much. */
#define LATE_US INT64_C(500000)
/* Late is so many times the usual time. */
#define LATE_TIMES 3u
/* While nothing is known about the usual time, silence for so long is late. */
#define SILENT_US INT64_C(2000000)
/* After so long without a byte, a holder without a link is tried instead. */
#define USELESS_US INT64_C(2000000)
#define AGAIN_US INT64_C(250000)
/* While others bring parts of the document: it may be whole at any moment. */
#define AGAIN_HELPED_US INT64_C(20000)

/* Each document replaces an eighth of both sums, so that long ones count for more. */
void late_learn(struct sched *s, const struct link *l, const struct request *r, int64_t now_us)
{
    int64_t took_us = now_us - link_begun_us(l, r);

    s->usual_bytes = s->usual_bytes / 8 * 7 + r->edition->size_bytes - r->offset;
    s->usual_us = s->usual_us / 8 * 7 + (took_us > 0 ? (uint64_t)took_us : 0);
}

/*
 * In a class all links are full, and their queues may hold up any answer. Giving it up wastes its bytes.
 * So until the last documents, an answer may also take as long as eight usual ones.
 */
static int64_t queued_us(const struct sched *s)
{
    return plan_is_in_class(s) && !plan_is_ending(s) ? (int64_t)s->usual_us : 0;
}

/* How long may so many bytes take? INT64_MAX: the usual time is not known. */
static int64_t allowed_us(const struct sched *s, uint64_t bytes)
{
    if (s->usual_bytes == 0)
        return INT64_MAX;
    return LATE_US + queued_us(s) +
           (int64_t)((double)s->usual_us / (double)s->usual_bytes * (double)bytes * LATE_TIMES);
}

static int64_t due_us(const struct sched *s, const struct link *l, const struct request *r)
{
    int64_t us = allowed_us(s, r->edition->size_bytes - r->offset);

    if (us < INT64_MAX)
        return link_begun_us(l, r) + us;
    return r->have > r->offset ? INT64_MAX : link_begun_us(l, r) + SILENT_US;
}

/* Could another holder bring it at once? One that is known to be much slower does not count. */
static bool has_other(const struct sched *s, const struct request *r, const struct holder *than,
                      int64_t now_us)
{
    const struct offer *o;

    DL_FOREACH2 (r->doc->offers, o, doc_next) {
        const struct holder *h = o->holder;

        if (o->is_live && o->edition == r->edition && h != than && h->not_before_us <= now_us &&
            h->busy_until_us <= now_us && !lead_outpaces(s, o))
            return true;
    }
    return false;
}

/*
 * Is this link useless while another holder has none? A holder of rare documents that refuses them
 * all could otherwise keep every thread busy.
 */
static bool is_needed_elsewhere(const struct sched *s, const struct link *l, int64_t now_us)
{
    if (s->cfg.serial || now_us - l->useful_us < USELESS_US + queued_us(s))
        return false;
    for (const struct holder *h = s->holders; h != NULL; h = h->hh.next)
        if (h->links == 0 && ready_count(&h->ready) > 0 && h->slow_links <= l->holder->slow_links &&
            h->not_before_us <= now_us && h->busy_until_us <= now_us && !lead_spares(s, h, now_us))
            return true;
    return false;
}

bool sched_is_late(struct sched *s, uint32_t link, int64_t now_us, int64_t *again_us)
{
    const struct link *l = link_find(s, link);
    const struct request *r = l != NULL ? l->requests : NULL;

    *again_us = INT64_MAX;
    if (l != NULL && l->help.piece >= 0) {
        *again_us = now_us + AGAIN_US;
        return help_is_needless(s, l) || now_us - l->help.asked_us > allowed_us(s, l->help.len);
    }
    if (r == NULL)
        return false;

    const struct help_map *help = &r->edition->help;
    int64_t at_us = due_us(s, l, r);
    int64_t soon_us = now_us + ((help->asked | help->here) != 0 ? AGAIN_HELPED_US : AGAIN_US);

    *again_us = at_us > now_us && at_us < soon_us ? at_us : soon_us;
    (void)lead_update(s, now_us);
    if (lead_may_take_over(s, r) && *again_us > now_us + LEAD_LOOK_US)
        *again_us = now_us + LEAD_LOOK_US;
    if (is_needed_elsewhere(s, l, now_us) || lead_takes_over(s, r))
        return true;
    return at_us <= now_us && !help_is_at_work(r->edition, now_us) &&
           has_other(s, r, l->holder, now_us);
}
