/* Determines what each wanted document is waiting for. Pure, under the caller's lock. */
#include "p2pdi/peer/sched/queue.h"

#include "p2pdi/common/base/minmax.h"

#include "connection.h"

#define SILENT_US INT64_C(3000000) /* a holder is shown as silent after this long without data */

/*
 * Returns what a document is waiting for at this holder. Sets *silent_us to the time of the
 * holder's last activity.
 */
static enum sched_wait_reason holder_wait_reason(const struct sched *s, const struct holder *h,
                                                 int64_t now_us, int64_t *silent_us)
{
    *silent_us = h->last_seen_us;
    if (h->busy_until_us > now_us)
        return SCHED_WAIT_BUSY;
    if (h->conn_count == 0)
        return h->conn_failure_count > 0 ? SCHED_WAIT_SILENT : SCHED_WAIT_CONNECTION;
    /* For a holder without failures, count silence only from when its connection was opened. */
    if (h->conn_failure_count == 0) {
        for (const struct sched_conn *l = s->conns; l != NULL; l = l->hh.next)
            if (l->holder == h)
                *silent_us = DI_MAX(*silent_us, l->last_active_us);
    }
    return now_us - *silent_us >= SILENT_US ? SCHED_WAIT_SILENT : SCHED_WAIT_TURN;
}

/* Counts the holder in `q`, and records it there if it is the most promising holder so far. */
static void consider_holder(const struct sched *s, const struct holder *h, int64_t now_us,
                            struct sched_queue_entry *q)
{
    int64_t silent_us = 0;

    q->holder_count++;
    if (q->wait_reason == SCHED_WAIT_TURN)
        return;
    const enum sched_wait_reason wait = holder_wait_reason(s, h, now_us, &silent_us);
    if (wait >= q->wait_reason)
        return;
    q->wait_reason = wait;
    q->holder = h->addr;
    q->silent_since_us = wait == SCHED_WAIT_SILENT ? silent_us : 0;
}

static struct sched_queue_entry describe_doc(const struct sched *s, const struct wanted_doc *d,
                                             int64_t now_us)
{
    struct sched_queue_entry q = {.rfc = d->rfc, .wait_reason = SCHED_WAIT_HOLDER};

    if (d->request != NULL)
        consider_holder(s, d->request->holder, now_us, &q);
    for (const struct offer *o = d->offers; o != NULL; o = o->doc_next)
        if (rarity_queue_is_queued(&o->queue_node))
            consider_holder(s, o->holder, now_us, &q);
    if (d->current_edition != NULL)
        q.stored_bytes = d->current_edition->stored_bytes;
    if (d->is_parked) {
        q.wait_reason = SCHED_WAIT_RETURN;
        q.holder = d->options.only_holder;
    } else if (d->locked_file_changed_us != 0 && !d->is_exhausted) {
        q.wait_reason = SCHED_WAIT_LOCK;
    }
    return q;
}

void sched_list_queue(const struct sched *s, int64_t now_us, struct sched_queue_entry *out)
{
    for (const struct wanted_doc *d = s->promoted_docs; d != NULL; d = d->promoted_next)
        if (!d->is_dropped)
            *out++ = describe_doc(s, d, now_us);
    for (const struct wanted_doc *d = s->docs; d != NULL; d = d->hh.next)
        if (!d->is_dropped && d->promoted_prev == NULL)
            *out++ = describe_doc(s, d, now_us);
}

bool sched_get_named_holder(const struct sched *s, int64_t now_us, struct addr *holder)
{
    int64_t silent_us = 0;

    if (sched_has_exhausted(s) || s->parked_count > 0)
        return false;
    for (const struct wanted_doc *d = s->docs; d != NULL; d = d->hh.next) {
        if (d->is_dropped)
            continue;
        if (holder->port == 0)
            *holder = d->options.only_holder;
        if (holder->port == 0 || !addr_equal(holder, &d->options.only_holder))
            return false;
    }

    const struct holder *h = plan_find_holder(s, holder);

    return h == NULL || holder_wait_reason(s, h, now_us, &silent_us) != SCHED_WAIT_SILENT;
}
