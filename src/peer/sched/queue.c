/* Determines what each wanted document is waiting for. Pure, under the caller's lock. */
#include "p2pdi/peer/sched/queue.h"

#include "p2pdi/common/base/minmax.h"

#include "connection.h"

#define SILENT_US INT64_C(3000000) /* a holder is shown as silent after this time without a byte */

/*
 * Returns what a document is waiting for at this holder. Sets *silent_since_us to the time of the
 * holder's last activity.
 */
static enum sched_wait holder_wait_reason(const struct sched *s, const struct holder *h,
                                          int64_t now_us, int64_t *silent_us)
{
    *silent_us = h->last_seen_us;
    if (h->busy_until_us > now_us)
        return SCHED_WAIT_BUSY;
    if (h->conn_count == 0)
        return h->failures > 0 ? SCHED_WAIT_SILENT : SCHED_WAIT_CONNECTION;
    /* Unless the holder has failed, the time before its connection was opened is not silence. */
    if (h->failures == 0) {
        for (const struct sched_conn *l = s->conns; l != NULL; l = l->hh.next)
            if (l->holder == h)
                *silent_us = DI_MAX(*silent_us, l->last_active_us);
    }
    return now_us - *silent_us >= SILENT_US ? SCHED_WAIT_SILENT : SCHED_WAIT_TURN;
}

/* Counts the holder in `q`, and records it there if it is the most promising holder so far. */
static void consider_holder(const struct sched *s, const struct holder *h, int64_t now_us,
                            struct sched_queued *q)
{
    int64_t silent_us = 0;

    q->holder_count++;
    if (q->wait == SCHED_WAIT_TURN)
        return;
    const enum sched_wait wait = holder_wait_reason(s, h, now_us, &silent_us);
    if (wait >= q->wait)
        return;
    q->wait = wait;
    q->holder = h->addr;
    q->silent_since_us = wait == SCHED_WAIT_SILENT ? silent_us : 0;
}

static struct sched_queued describe_doc(const struct sched *s, const struct wanted_doc *d,
                                        int64_t now_us)
{
    struct sched_queued q = {.rfc = d->rfc, .wait = SCHED_WAIT_HOLDER};

    if (d->request != NULL)
        consider_holder(s, d->request->holder, now_us, &q);
    for (const struct offer *o = d->offers; o != NULL; o = o->doc_next)
        if (rarity_queue_has(&o->queue_node))
            consider_holder(s, o->holder, now_us, &q);
    if (d->current != NULL)
        q.stored_bytes = d->current->stored_bytes;
    if (d->is_parked)
        q.wait = SCHED_WAIT_RETURN;
    else if (d->lock_progress_us != 0 && !d->is_exhausted)
        q.wait = SCHED_WAIT_LOCK;
    return q;
}

void sched_queue(const struct sched *s, int64_t now_us, struct sched_queued *out)
{
    for (const struct wanted_doc *d = s->promoted; d != NULL; d = d->promoted_next)
        if (!d->is_dropped)
            *out++ = describe_doc(s, d, now_us);
    for (const struct wanted_doc *d = s->docs; d != NULL; d = d->hh.next)
        if (!d->is_dropped && d->promoted_prev == NULL)
            *out++ = describe_doc(s, d, now_us);
}
