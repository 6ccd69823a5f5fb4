/* Finds out what each wanted document waits for. Pure, under the caller's lock. */
#include "p2pdi/peer/sched/queue.h"

#include "p2pdi/common/base/minmax.h"

#include "link.h"

#define SILENT_US INT64_C(3000000) /* a holder is shown as silent after this time without a byte */

/* Returns what a document waits for at this holder. *silent_us gets the holder's last activity. */
static enum sched_wait wait_at(const struct sched *s, const struct holder *h, int64_t now_us,
                               int64_t *silent_us)
{
    *silent_us = h->heard_us;
    if (h->busy_until_us > now_us)
        return SCHED_WAIT_BUSY;
    if (h->links == 0)
        return h->failures > 0 ? SCHED_WAIT_SILENT : SCHED_WAIT_LINK;
    /* Unless the holder has failed, the time before its link was opened is not silence. */
    if (h->failures == 0) {
        for (const struct sched_link *l = s->links; l != NULL; l = l->hh.next)
            if (l->holder == h)
                *silent_us = DI_MAX(*silent_us, l->useful_us);
    }
    return now_us - *silent_us >= SILENT_US ? SCHED_WAIT_SILENT : SCHED_WAIT_TURN;
}

/* Counts the holder in `q`, and names it there if it is the most promising holder so far. */
static void consider(const struct sched *s, const struct holder *h, int64_t now_us,
                     struct sched_queued *q)
{
    int64_t silent_us = 0;

    q->holders++;
    if (q->wait == SCHED_WAIT_TURN)
        return;
    const enum sched_wait wait = wait_at(s, h, now_us, &silent_us);
    if (wait >= q->wait)
        return;
    q->wait = wait;
    q->holder = h->addr;
    q->silent_us = wait == SCHED_WAIT_SILENT ? silent_us : 0;
}

static struct sched_queued explain(const struct sched *s, const struct wanted_doc *d,
                                   int64_t now_us)
{
    struct sched_queued q = {.rfc = d->rfc, .wait = SCHED_WAIT_HOLDER};

    if (d->request != NULL)
        consider(s, d->request->holder, now_us, &q);
    for (const struct offer *o = d->offers; o != NULL; o = o->doc_next)
        if (rarity_queue_has(&o->ready))
            consider(s, o->holder, now_us, &q);
    if (d->current != NULL)
        q.kept_bytes = d->current->have;
    if (d->is_parked)
        q.wait = SCHED_WAIT_RETURN;
    else if (d->grown_us != 0 && !d->is_exhausted)
        q.wait = SCHED_WAIT_LOCK;
    return q;
}

void sched_queue(const struct sched *s, int64_t now_us, struct sched_queued *out)
{
    for (const struct wanted_doc *d = s->front; d != NULL; d = d->front_next)
        if (!d->is_dropped)
            *out++ = explain(s, d, now_us);
    for (const struct wanted_doc *d = s->docs; d != NULL; d = d->hh.next)
        if (!d->is_dropped && d->front_prev == NULL)
            *out++ = explain(s, d, now_us);
}
