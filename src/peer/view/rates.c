/*
 * Samples the transfer rates once per second. The header, the graphs, the peers and the transfers
 * all show this one sample. Dashboard thread, under the view's lock.
 */
#include "view_impl.h"

#include "p2pdi/common/base/minmax.h"

/* Minimum bytes/s for the peer to count as uploading. Serving long polls uses less. */
#define UPLOADING_MIN_BPS 4000
/* A gap of this many seconds between snapshots means that no dashboard was attached. */
#define DETACHED_GAP_S 10

/*
 * Adds a sample for each of the last `seconds` to the rate histories. ms is the exact elapsed time.
 */
static void push_samples_locked(struct peer_view *v, int64_t seconds, uint64_t ms)
{
    struct snap_peer_status *s = &v->board.content.peer;
    const int64_t text_bps =
        seconds < DETACHED_GAP_S ? (int64_t)(v->text_bytes_since_sample * 1000 / ms) : 0;
    for (int64_t i = 0; i < seconds && i < SNAP_SAMPLES; i++) {
        const bool is_last = i + 1 == seconds;
        if (!v->was_paused) /* the rate during a pause does not reflect the network */
            snap_history_push(&v->text_rate_history, text_bps);
        snap_history_push(&s->down_history, is_last ? (int64_t)v->down_bps : 0);
        snap_history_push(&s->up_history, is_last ? (int64_t)v->up_bps : 0);
    }
}

/*
 * Measures each holder's rate over the last `ms` milliseconds. The total rates also include indexes
 * and other responses. They are raised to at least the sum of the peers' rates, because the byte
 * counters are not read at the same instant.
 */
static void measure_rates_locked(struct peer_view *v, uint64_t down_bytes, uint64_t up_bytes,
                                 uint64_t ms)
{
    struct snap_content *c = &v->board.content;
    uint64_t down_bps = 0, up_bps = 0;
    for (struct holder_stats *h = v->holders; h != NULL; h = h->hh.next) {
        h->down_bps = (h->received_bytes - h->received_bytes_at_sample) * 1000 / ms;
        h->received_bytes_at_sample = h->received_bytes;
        down_bps += h->down_bps;
    }
    for (size_t i = 0; i < c->uploads.count; i++)
        up_bps += ((const struct snap_upload *)rows_at(&c->uploads, i))->bps;
    /* After a longer gap an average is meaningless, so use the last full second instead. */
    const bool is_recent = ms < 2000;
    v->down_bps = DI_MAX(down_bps, is_recent ? down_bytes * 1000 / ms : c->peer.load.down_bps);
    v->up_bps = DI_MAX(up_bps, is_recent ? up_bytes * 1000 / ms : c->peer.load.up_bps);

    for (size_t i = 0; i < c->peers.count; i++) {
        const struct snap_peer *old = rows_at(&c->peers, i);
        const struct holder_stats *h = view_get_holder(v, &old->addr);
        if (h == NULL || h->down_bps == old->down_bps)
            continue;
        struct snap_peer *row = rows_edit(&c->peers, i);
        if (row != NULL)
            row->down_bps = h->down_bps;
    }
}

static void sample_rates_locked(struct peer_view *v, struct peer *p, int64_t now_us)
{
    struct snap_peer_status *s = &v->board.content.peer;
    const uint64_t down = peer_stats(p)->downloaded_bytes.total;
    const uint64_t up = peer_stats(p)->sent_bytes.total;
    const uint64_t served = serve_file_request_count(peer_modules(p).serve);
    const bool has_file_requests = served > v->file_requests_at_sample;
    const uint64_t ms = (uint64_t)((now_us - v->last_sample_us) / CLOCK_US_PER_MS);
    measure_rates_locked(v, down - v->down_bytes_at_sample, up - v->up_bytes_at_sample, ms);
    push_samples_locked(v, (now_us - v->last_sample_us) / CLOCK_US_PER_S, ms);
    s->poll_count = serve_get_tracer(peer_modules(p).serve)->poll_count;
    /* Heavy traffic may be just the index. It counts as an upload once a file is requested. */
    if (up - v->up_bytes_at_sample < UPLOADING_MIN_BPS)
        s->is_sending = v->is_uploading;
    else if (has_file_requests || v->had_file_requests || v->is_uploading)
        s->is_sending = true;
    v->had_file_requests = has_file_requests;
    v->last_sample_us = now_us;
    v->text_bytes_since_sample = 0;
    v->was_paused = s->load.paused != 0;
    v->down_bytes_at_sample = down;
    v->up_bytes_at_sample = up;
    v->file_requests_at_sample = served;
}

void view_update_rates_locked(struct peer_view *v, struct peer *p, int64_t now_us)
{
    struct snap_peer_status *s = &v->board.content.peer;
    lock_assert_held(&v->lock);
    if (s->load.paused != 0)
        v->was_paused = true;
    if (now_us - v->last_sample_us >= CLOCK_US_PER_S)
        sample_rates_locked(v, p, now_us);
    s->load.down_bps = v->down_bps;
    s->load.up_bps = v->up_bps;
    for (const struct holder_stats *h = v->holders; h != NULL; h = h->hh.next)
        if (h->receiving_count == 1)
            view_show_holder_rate_locked(v, h);
}
