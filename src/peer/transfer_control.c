/* User controls for transfers: get, sync, cancel, promote, pause and limit. Any thread. */
#include "peer_impl.h"

enum di_err peer_get(struct peer *p, const struct get_request *request, struct peer_result *result)
{
    return get_run_job(&p->get_context, request, result);
}

void peer_persist_queue(struct peer *p)
{
    saved_queue_load(&p->get_context);
}

void peer_resume_queue(struct peer *p, bool awaits_user, peer_resumed_fn *on_planned, void *arg)
{
    get_resume_queue(&p->get_context, awaits_user, on_planned, arg);
}

size_t peer_cancel_downloads(struct peer *p, const struct rfc_range *ranges, size_t count,
                             bool *ends_get_all)
{
    return get_cancel_downloads(&p->get_context, ranges, count, ends_get_all);
}

bool peer_undo_cancel(struct peer *p, const struct get_request *callbacks)
{
    return get_undo_cancel(&p->get_context, callbacks);
}

bool peer_promote_download(struct peer *p, uint32_t rfc)
{
    saved_queue_unpause(&p->get_context);
    return downloads_move_to_front(p->downloads, rfc);
}

void peer_pause(struct peer *p, bool on)
{
    if (!on)
        saved_queue_unpause(&p->get_context);
    downloads_pause(p->downloads, on);
}

bool peer_is_paused(struct peer *p)
{
    return downloads_are_paused(p->downloads);
}

void peer_set_rate_limit(struct peer *p, bool is_upload, uint64_t rate)
{
    if (is_upload) {
        STATS_SET(&p->env.stats, up_limit_bytes, (int64_t)rate);
        serve_set_rate_limit(p->serve, rate);
    } else {
        STATS_SET(&p->env.stats, down_limit_bytes, (int64_t)rate);
        downloads_set_rate_limit(p->downloads, rate);
    }
}

struct server_upload_counts peer_upload_counts(struct peer *p)
{
    return serve_count_uploads(p->serve);
}

void peer_close_idle_connections(struct peer *p)
{
    downloads_close_idle_conns(p->downloads);
}

void peer_set_queue_callback(struct peer *p, peer_queue_fn *fn)
{
    p->on_queue = fn;
}

/* ---- peer_sync ------------------------------------------------------------------------------- */

static void begin_sync(struct peer *p)
{
    seeker_set_sync(p->seeker, true);
    copies_on_change(p->copies);
}

enum di_err peer_sync(struct peer *p)
{
    bool joining = false;
    saved_queue_unpause(&p->get_context);
    enum di_err err = catalog_wait_scanned(p->catalog);
    if (err == DI_OK)
        err = get_begin_registration(&p->get_context, true, &joining);
    if (err != DI_CANCELLED) {
        err = DI_OK; /* not fatal: the seeker thread keeps retrying the servers */
        begin_sync(p);
    }
    if (joining)
        get_await_registration(&p->get_context);
    return err;
}

void peer_mirror(struct peer *p, uint32_t last)
{
    downloads_set_sync_max_rfc(p->downloads, last);
    if (catalog_wait_scanned(p->catalog) == DI_OK)
        begin_sync(p);
}

void peer_sync_end(struct peer *p)
{
    seeker_set_sync(p->seeker, false);
}

void peer_watch(struct peer *p)
{
    seeker_set_watched(p->seeker, true);
}

void peer_watch_end(struct peer *p)
{
    seeker_set_watched(p->seeker, false);
}
