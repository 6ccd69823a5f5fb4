/*
 * Counts a server's uploads. An upload lasts until its connection closes. TCP acknowledgements
 * prove nothing: the data may still be in a tunnel, a proxy or the client's buffers. Any thread.
 */
#include "p2pdi/common/server/uploads.h"

#include "server_impl.h"

#include "p2pdi/common/base/clock.h"

#define AFTER_RESPONSE_US (15 * CLOCK_US_PER_S)

void server_conn_begin_upload(struct server_conn *c, enum server_upload_end end)
{
    lock_acquire(&c->lock);
    c->upload_end = end;
    c->upload_until_us = INT64_MAX;
    lock_release(&c->lock);
    atomic_fetch_add(&c->server->uploads_started_count, 1);
}

void server_conn_expire_upload_locked(struct server_conn *c)
{
    lock_assert_held(&c->lock);
    if (c->upload_until_us == INT64_MAX)
        c->upload_until_us = clock_mono_us() + AFTER_RESPONSE_US;
}

void server_conn_expire_upload(struct server_conn *c)
{
    lock_acquire(&c->lock);
    server_conn_expire_upload_locked(c);
    lock_release(&c->lock);
}

/*
 * Does c have an upload? If so, restarts its idle timeout, since the client may still be reading.
 */
static bool refresh_upload(struct server_conn *c, int64_t now_us)
{
    lock_acquire(&c->lock);
    const bool is_running = now_us < c->upload_until_us;

    if (is_running && c->state == CONN_IDLE && c->phase == PHASE_IDLE)
        c->deadline_us = now_us + c->server->cfg.idle_timeout_us;
    lock_release(&c->lock);
    return is_running;
}

struct server_upload_counts server_uploads(struct server *s)
{
    const int64_t now_us = clock_mono_us();
    struct server_upload_counts uploads = {.started_count = s->uploads_started_count};

    for (uint32_t i = 0; i < s->slots_used; i++)
        if (refresh_upload(&s->conns[i], now_us))
            uploads.running_count++;
    return uploads;
}
