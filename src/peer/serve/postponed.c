/*
 * Holds back requests for a document or for relayed bytes that are not here yet. A worker parks the
 * connection. Once the data has come, the listener has the request served again.
 */
#include "internal.h"

#include <string.h>

#define HEAD_MAX ((size_t)2048)

struct parked {
    enum serve_wait what;
    struct postponed until;
    struct addr remote;
    struct wire_request form; /* only those fields of the request that an error answer needs */
    size_t len;
    char message[WIRE_HTTP_HEAD_MAX];
};

static bool park(struct service_request *q, const struct postponed *until, int64_t wait_us)
{
    struct parked k = {
        .what = SERVE_WAIT_POSTPONED,
        .until = *until,
        .remote = *server_conn_remote(q->conn),
        .form = {.form = q->wire->form,
                 .method = q->wire->method,
                 .http_minor = q->wire->http_minor,
                 .should_close = wire_status_closes(until->status) || q->wire->should_close},
        .len = q->message.n};
    if (k.len > sizeof(k.message))
        return false;
    memcpy(k.message, q->message.p, k.len);
    if (!service_park(q, wait_us, &k, offsetof(struct parked, message) + k.len))
        return false;
    /* The data may have come just before the request was parked, so have the listener check. */
    server_wake(q->service->server);
    return true;
}

bool serve_answer_postponed(struct service *s, struct server_token token, const void *request,
                            bool expired)
{
    const struct parked *k = request;
    struct wire_fault fault;
    struct buf answer;
    if (k->until.has_come(s->owner, &k->until)) {
        server_serve_again(s->server, token, (struct slice){k->message, k->len});
        return true;
    }
    if (!expired)
        return false;
    wire_fault_set(&fault, k->until.status, "%s", k->until.why);
    buf_init(&answer, HEAD_MAX);
    service_error_format(&answer, &k->form, &fault);
    service_respond(s, token, &k->remote, &answer, NULL);
    return true;
}

void postpone(struct service_request *q, const struct postponed *until, int64_t wait_us)
{
    if (wait_us == 0 || !park(q, until, wait_us))
        service_send_error(q, until->status, until->why);
}
