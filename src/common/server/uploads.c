/*
 * Counts a server's uploads. An upload lasts until its connection closes. What TCP has acknowledged
 * proves nothing: it may still lie in a tunnel, in a proxy or in the client's buffers. Any thread.
 */
#include "p2pdi/common/server/uploads.h"

#include "server_impl.h"

#include "p2pdi/common/base/clock.h"

#define AFTER_ANSWER_US (15 * CLOCK_US_PER_S)

void server_conn_begin_upload(struct server_conn *c, enum server_upload_end end)
{
    lock_acquire(&c->lock);
    c->upload_end = end;
    c->upload_until_us = INT64_MAX;
    lock_release(&c->lock);
    atomic_fetch_add(&c->server->uploads_begun, 1);
}

void server_conn_expire_upload_locked(struct server_conn *c)
{
    lock_assert_held(&c->lock);
    if (c->upload_until_us == INT64_MAX)
        c->upload_until_us = clock_mono_us() + AFTER_ANSWER_US;
}

void server_conn_expire_upload(struct server_conn *c)
{
    lock_acquire(&c->lock);
    server_conn_expire_upload_locked(c);
    lock_release(&c->lock);
}

/* Does c have an upload? Then its idle timeout begins anew, since the client may still be reading. */
static bool keep_upload(struct server_conn *c, int64_t now_us)
{
    lock_acquire(&c->lock);
    const bool is_running = now_us < c->upload_until_us;

    if (is_running && c->state == CONN_IDLE && c->phase == PHASE_IDLE)
        c->deadline_us = now_us + c->server->cfg.idle_us;
    lock_release(&c->lock);
    return is_running;
}

struct server_uploads server_uploads(struct server *s)
{
    const int64_t now_us = clock_mono_us();
    struct server_uploads uploads = {.begun = s->uploads_begun};

    for (uint32_t i = 0; i < s->used; i++)
        if (keep_upload(&s->conns[i], now_us))
            uploads.running++;
    return uploads;
}
