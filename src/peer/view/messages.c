/* Logs a line for each request that this peer sends or serves. Any thread. */
#include "view_impl.h"

#include <stdio.h>

/* The methods that are logged, with their names in the batch language. */
static const struct {
    const char *name;
    bool is_for_rs;
} logged_methods[WIRE_METHOD_COUNT] = {
    [WIRE_REGISTER] = {"REGISTER", true},     [WIRE_LEAVE] = {"LEAVE", true},
    [WIRE_KEEP_ALIVE] = {"KEEP-ALIVE", true}, [WIRE_PQUERY] = {"PQUERY", true},
    [WIRE_GET_INDEX] = {"RFCQUERY", false},   [WIRE_GET_RFC] = {"GET RFC ", false},
};

static void log_exchange(void *view, const struct service_exchange *x)
{
    const enum wire_method method = x->request->method;
    char remote[SNAP_HOST_SIZE], line[2 * SNAP_HOST_SIZE];
    if (logged_methods[method].name == NULL)
        return;
    snap_format_host(NULL, &x->remote, remote);
    const char *arrow = x->is_incoming ? "<-" : "->";
    const bool goes_to_rs = logged_methods[method].is_for_rs && !x->is_incoming;
    const bool has_status = x->status != 0;
    const char *outcome = has_status ? wire_status_phrase(x->status) : di_err_text(x->err);
    /* The precision ".0" prints nothing for an RFC number or a status of 0. */
    snprintf(line, sizeof(line), "%s %s%s  %s%.0u  %.0d%s%s", arrow, goes_to_rs ? "RS " : "",
             remote, logged_methods[method].name, x->request->rfc, x->status, has_status ? " " : "",
             outcome);
    peer_view_log(view, SNAP_MESSAGE, slice_of(line));
}

void peer_view_set_request_logging(struct peer_view *v, struct peer *p, bool on)
{
    struct service_tracer *t = serve_get_tracer(peer_modules(p).serve);
    t->exchange_arg = v;
    t->on_exchange = on ? log_exchange : NULL;
}
