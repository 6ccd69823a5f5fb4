/* Lets the user steer the transfers: cancel, move to the front, pause, limit. Any thread. */
#include "parts.h"

size_t peer_drop(struct peer *p, const struct rfc_range *ranges, size_t range_count)
{
    struct numbers wanted = {0}, planned = {0};
    bool is_all = false;

    lock_acquire(&p->get_jobs);
    for (size_t i = 0; i < range_count; i++) {
        downloads_list(p->downloads, ranges[i].first, ranges[i].last, &wanted);
        if (ranges[i].first <= 1 && ranges[i].last >= WIRE_RFC_MAX)
            is_all = true;
    }
    const enum di_err err = numbers_sort(&wanted); /* two gets may want the same document */
    size_t count = wanted.count;

    if (count > 0)
        (void)saved_queue_cancel(p, &wanted, is_all);
    downloads_cancel(p->downloads, &wanted);
    for (size_t i = 0; i < count; i++)
        emit(&p->env,
             (struct peer_event){.kind = PEER_EV_DROPPED, .rfc = wanted.n[i], .count = count});
    saved_queue_remove(p, ranges, range_count, true);
    planned_remove(p, ranges, range_count, &planned);
    /* If nothing was being downloaded, the user has cancelled what an earlier get left undone. */
    if (count == 0) {
        if (numbers_sort(&planned) != DI_OK)
            planned.count = 0;
        const bool drops_early_get = saved_queue_cancel(p, &planned, is_all);

        count = planned.count;
        if (count == 0 && drops_early_get)
            count = 1; /* so that the screen offers an undo */
    }
    waits_cancel(p->waits, &wanted, is_all);
    lock_release(&p->get_jobs);

    numbers_fini(&planned);
    numbers_fini(&wanted);
    if (err != DI_OK)
        emit_trouble(&p->env, "not all downloads could be cancelled", err);
    return count;
}

bool peer_hurry(struct peer *p, uint32_t rfc)
{
    saved_queue_release(p);
    return downloads_hurry(p->downloads, rfc);
}

void peer_pause(struct peer *p, bool on)
{
    if (!on)
        saved_queue_release(p);
    downloads_pause(p->downloads, on);
}

bool peer_paused(struct peer *p)
{
    return downloads_are_paused(p->downloads);
}

void peer_limit(struct peer *p, bool up, uint64_t rate)
{
    if (up) {
        STATS_SET(&p->env.stats, up_limit_bytes, (int64_t)rate);
        serve_limit(p->serve, rate);
    } else {
        STATS_SET(&p->env.stats, down_limit_bytes, (int64_t)rate);
        downloads_limit(p->downloads, rate);
    }
}

struct net_uploads peer_uploads(struct peer *p)
{
    return serve_uploads(p->serve);
}

void peer_on_queue(struct peer *p, peer_queue_fn *fn)
{
    p->on_queue = fn;
}
