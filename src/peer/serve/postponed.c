/*
 * Postpones requests for a document or for relayed bytes that are not available yet. A worker parks
 * the connection. Once the data has arrived, the listener requeues the request.
 */
#include "internal.h"

#include <string.h>

#define HEAD_MAX ((size_t)2048)

struct parked_request {
    enum serve_wait wait_kind;
    struct postpone_condition condition;
    struct addr remote;
    struct wire_request request; /* only the fields that an error response needs */
    size_t message_len;
    char message[WIRE_HTTP_HEAD_MAX];
};

static bool park_request(struct service_request *q, const struct postpone_condition *until,
                         int64_t wait_us)
{
    struct parked_request k = {
        .wait_kind = SERVE_WAIT_POSTPONED,
        .condition = *until,
        .remote = *server_conn_remote(q->conn),
        .request = {.form = q->parsed->form,
                    .method = q->parsed->method,
                    .http_minor = q->parsed->http_minor,
                    .should_close = wire_status_closes_connection(until->timeout_status) ||
                                    q->parsed->should_close},
        .message_len = q->message.n};
    if (k.message_len > sizeof(k.message))
        return false;
    memcpy(k.message, q->message.p, k.message_len);
    if (!service_park_request(q, wait_us, &k,
                              offsetof(struct parked_request, message) + k.message_len))
        return false;
    /* The data may have arrived just before the request was parked, so make the listener check. */
    server_wake(q->service->server);
    return true;
}

bool serve_resume_postponed(struct service *s, struct server_token token, const void *request,
                            bool expired)
{
    const struct parked_request *k = request;
    struct wire_fault fault;
    struct buf response;
    if (k->condition.is_ready(s->owner, &k->condition)) {
        server_serve_again(s->server, token, (struct slice){k->message, k->message_len});
        return true;
    }
    if (!expired)
        return false;
    wire_fault_set(&fault, k->condition.timeout_status, "%s", k->condition.timeout_message);
    buf_init(&response, HEAD_MAX);
    service_format_error(&response, &k->request, &fault);
    service_respond_parked(s, token, &k->remote, &response, NULL);
    return true;
}

void postpone_request(struct service_request *q, const struct postpone_condition *until,
                      int64_t wait_us)
{
    if (wait_us == 0 || !park_request(q, until, wait_us))
        service_send_error(q, until->timeout_status, until->timeout_message);
}
