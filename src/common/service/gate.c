/* Decides whether a request is allowed. Worker threads. */
#include "p2pdi/common/service/gate.h"

#include "p2pdi/common/net/keys.h"
#include "p2pdi/common/server/tunnel.h"

static enum gate_web_access web_access;

void gate_set_web_access(enum gate_web_access web)
{
    web_access = web;
}

enum gate_web_access gate_web_access(void)
{
    return web_access;
}

/*
 * A malicious site can point its name at 127.0.0.1, and then read our pages through a browser on
 * this machine (DNS rebinding). Such requests still have the site's name in Host.
 */
bool gate_is_local_request(const struct server_conn *c, const struct wire_request *r)
{
    const struct slice field = r->host;
    struct slice host = {0};
    struct addr numeric;
    uint16_t port = 0;

    if (server_conn_is_tunnel(c) || !addr_is_loopback(server_conn_remote(c)))
        return false;
    return field.n == 0 ||
           (addr_split(field, &host, &port) &&
            (slice_equal_nocase(host, SLICE("localhost")) || addr_parse_host(host, &numeric)));
}

const char *gate_refusal_text(const struct server_conn *c, const struct wire_request *r)
{
    const bool has_keys = net_keys_are_used();

    if (has_keys && server_conn_has_key(c))
        return NULL;
    if (server_conn_is_tunnel(c) && r->form == WIRE_LINE)
        return "tunnels do not accept one-line requests";
    if (r->form != WIRE_HTTP || (has_keys && server_conn_is_tunnel(c)))
        return has_keys ? "this network requires a key" : NULL;
    if (web_access == GATE_WEB_ALL || (web_access == GATE_WEB_LOCAL && gate_is_local_request(c, r)))
        return NULL;
    if (web_access == GATE_WEB_OFF)
        return has_keys ? "this network requires a key, and web access is disabled"
                        : "web access is disabled";
    return has_keys
               ? "this network requires a key; members can access its web pages only via localhost"
               : "these web pages are only accessible via localhost";
}

void gate_format_prometheus(struct buf *out, const char *role, const struct addr *listen_addr)
{
    bool is_hidden = web_access == GATE_WEB_ALL && addr_is_loopback(listen_addr);

    buf_printf(out,
               "# HELP p2pdi_pages_for Who may view the web pages: "
               "0 anyone, 1 this machine only, 2 nobody\n"
               "# TYPE p2pdi_pages_for gauge\np2pdi_pages_for{role=\"%s\"} %d\n",
               role, (int)(is_hidden ? GATE_WEB_LOCAL : web_access));
}
