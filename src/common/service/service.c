/*
 * Starts and stops a server, and parses, checks and dispatches its requests. Listener and worker
 * threads.
 */
#include "p2pdi/common/service/service.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/service/gate.h"
#include "p2pdi/common/wire/line.h"

#define LISTS_HELD_MAX ((uint64_t)64 << 20)

/* ---- server callbacks ------------------------------------------------------------------------ */

enum frame_status service_frame_request(void *ctx, struct server_frame *f, const char *data,
                                        size_t len)
{
    (void)ctx;
    struct wire_frame frame = {.scanned_len = f->scanned_bytes};
    enum wire_parse_status result = wire_frame_any_form(&frame, data, len);
    *f = (struct server_frame){
        .scanned_bytes = frame.scanned_len,
        .message_len = result == WIRE_COMPLETE ? frame.head_len : 0,
        .discard_len = frame.body_len,
        .can_end_by_pause = result == WIRE_INCOMPLETE && frame.form == WIRE_LINE,
    };
    if (result == WIRE_COMPLETE)
        return FRAME_COMPLETE;
    return result == WIRE_INCOMPLETE ? FRAME_INCOMPLETE : FRAME_MALFORMED;
}

void service_format_refusal(void *ctx, enum server_refusal why, const char *data, size_t len,
                            struct buf *out)
{
    static const struct wire_fault faults[] = {
        [SERVER_REFUSE_BAD] = {400, "the request could not be understood"},
        [SERVER_REFUSE_TIMEOUT] = {408, "timed out waiting for the request"},
        [SERVER_REFUSE_BUSY] = {503, "too many pending requests; try again in a second"},
        [SERVER_REFUSE_LIMIT] = {429,
                                 "too many connections from your address; try again in a second"},
    };
    (void)ctx;
    /* Run the framer again, to find out the request's wire format and what was wrong with it. */
    struct wire_frame frame = {0};
    enum wire_parse_status result = wire_frame_any_form(&frame, data, len);
    if (why != SERVER_REFUSE_BAD || result != WIRE_MALFORMED)
        frame.fault = faults[why];
    const struct wire_request request = {
        .form = frame.form,
        .method = frame.is_head_request ? WIRE_HTTP_HEAD : WIRE_HTTP_GET,
        .should_close = true,
    };
    service_format_error(out, &request, &frame.fault);
}

static void on_refused(void *ctx, struct server_conn *c, const struct buf *data,
                       const struct buf *response)
{
    const struct service *s = ctx;
    service_trace_malformed(s->tracer, server_conn_remote(c), buf_slice(data));
    service_trace(s->tracer, false, server_conn_remote(c), buf_bytes(response), response->len, NULL,
                  0);
}

static void notify_dashboards(const struct service_request *q, bool understood)
{
    const struct service *s = q->service;
    const bool is_poll = q->parsed->since_version.p != NULL;
    struct addr remote = *server_conn_remote(q->conn);

    remote.port = q->parsed->has_port ? q->parsed->port : 0;
    /* A parked request other than a long poll is served again later, and reported then. */
    if (understood && s->tracer != NULL && (is_poll || !q->is_parked))
        service_trace_exchange(
            s->tracer,
            (struct service_exchange){.is_incoming = true,
                                      .remote = remote,
                                      .request = q->parsed,
                                      .status = q->status,
                                      .request_head = q->message,
                                      .response_head = {q->response_head, q->response_head_len}});
    if (s->role->on_served != NULL && (!is_poll || q->status >= 400))
        s->role->on_served(q, understood);
}

static void on_message(void *ctx, struct server_conn *c, const char *message, size_t len)
{
    struct service *s = ctx;
    struct wire_request wire = {0};
    struct wire_fault fault = {0};
    char response_head[SERVICE_HEAD_CAP];
    struct service_request q = {.service = s,
                                .conn = c,
                                .parsed = &wire,
                                .message = {message, len},
                                .now_us = clock_mono_us(),
                                .status = 200};

    if (s->tracer != NULL && s->tracer->keeps_heads)
        q.response_head = response_head;
    service_trace(s->tracer, true, server_conn_remote(c), message, len, NULL, 0);
    int status = wire_parse_any_form(message, len, &wire, &fault);
    /* WIRE_METHOD_COUNT stands for the one-line protocol's CLOSE CONNECTION. */
    if (status == 0 && wire.method == WIRE_METHOD_COUNT) {
        server_conn_close_after_send(c);
        return;
    }
    if (s->is_compression_off)
        wire.accepted_encodings = 0;
    const char *refusal = gate_refusal_text(c, &wire);
    if (refusal != NULL) {
        STATS_ADD(s->stats, outsiders_refused_total, 1);
        service_send_error(&q, 403, refusal);
        if (s->role->on_served != NULL)
            s->role->on_served(&q, status == 0);
        return;
    }
    if (status != 0)
        service_send_error(&q, status, fault.text);
    else if (s->role->handler[wire.method] == NULL)
        service_send_error(&q, 405, s->role->wrong_role_text);
    else
        s->role->handler[wire.method](&q);
    notify_dashboards(&q, status == 0);
}

static void on_parked_response(void *ctx, uint64_t label, const struct buf *head)
{
    struct service *s = ctx;
    s->role->on_parked_response(s, label, buf_slice(head));
}

static void on_dropped(void *ctx, struct server_token token)
{
    struct service *s = ctx;
    waiters_drop(s->waiters, token);
}

struct poll_round {
    struct service *service;
    int64_t start_us;
};

static bool complete_poll(void *arg, struct server_token token, void *request, bool expired)
{
    const struct poll_round *r = arg;
    return r->service->role->complete_poll(r->service, token, request, expired, r->start_us);
}

static void on_tick(void *ctx, int64_t now_us)
{
    struct service *s = ctx;
    if (s->role->tick != NULL)
        s->role->tick(s, now_us);
    struct poll_round r = {.service = s, .start_us = clock_mono_us()};
    waiters_walk(s->waiters, now_us, complete_poll, &r);
}

/* ---- start and stop -------------------------------------------------------------------------- */

enum di_err service_init(struct service *s, const struct list_source *lists)
{
    enum di_err err = list_cache_new(lists, s->owner, LISTS_HELD_MAX, &s->list_cache);
    return err == DI_OK ? waiters_new(&s->waiters) : err;
}

enum di_err service_start(struct service *s, struct server_config cfg, char why[DI_WHY_SIZE])
{
    static const struct server_callbacks callbacks = {
        .find_frame = service_frame_request,
        .serve = on_message,
        .write_refusal = service_format_refusal,
        .on_refused = on_refused,
        .on_parked_response = on_parked_response,
        .on_parked_closed = on_dropped,
        .tick = on_tick,
    };
    cfg.message_max_bytes = WIRE_HTTP_HEAD_MAX;
    cfg.thread_prefix = s->role->name;
    STATS_SET(s->stats, workers, cfg.worker_count);
    return server_start(&cfg, &callbacks, s, s->stats, &s->server, why);
}

void service_stop(struct service *s, int64_t grace_us)
{
    if (s->server != NULL)
        server_stop(s->server, grace_us);
}

void service_fini(struct service *s)
{
    server_free(s->server);
    waiters_free(s->waiters);
    list_cache_free(s->list_cache); /* last, since queued responses refer to the cache's pages */
}
