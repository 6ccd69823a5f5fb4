/* Logs a line for each request that this peer sends or serves. Any thread. */
#include "view_impl.h"

#include <stdio.h>

static void log_exchange(void *view, const struct service_exchange *x)
{
    const enum wire_method method = x->request->method;
    char remote[SNAP_HOST_SIZE], line[2 * SNAP_HOST_SIZE];
    if (!wire_method_is_for_rs(method) && method != WIRE_GET_INDEX && method != WIRE_GET_RFC)
        return;
    snap_format_host(NULL, &x->remote, remote);
    const char *arrow = x->is_incoming ? "<-" : "->";
    const bool goes_to_rs = wire_method_is_for_rs(method) && !x->is_incoming;
    const bool has_status = x->status != 0;
    const char *outcome = has_status ? wire_status_phrase(x->status) : di_err_text(x->err);
    /* The precision ".0" prints nothing for an RFC number or a status of 0. */
    snprintf(line, sizeof(line), "%s %s%s  %s%s%.0u  %.0d%s%s", arrow, goes_to_rs ? "RS " : "",
             remote, wire_method_name(method), method == WIRE_GET_RFC ? " " : "", x->request->rfc,
             x->status, has_status ? " " : "", outcome);
    view_log_exchange(view, slice_of(line),
                      (struct snap_heads){service_head_text(x->request_head),
                                          service_head_text(x->response_head)});
}

void peer_view_set_request_logging(struct peer_view *v, struct peer *p, bool on)
{
    struct service_tracer *t = serve_get_tracer(peer_modules(p).serve);
    t->exchange_arg = v;
    t->keeps_heads = on;
    t->on_exchange = on ? log_exchange : NULL;
}
