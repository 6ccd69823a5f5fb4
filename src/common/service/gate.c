/* Decides whether a request is allowed. Worker threads. */
#include "p2pdi/common/service/gate.h"

#include "p2pdi/common/net/keys.h"
#include "p2pdi/common/server/tunnel.h"

#include <unistd.h>

static enum gate_web_access web_access;
static bool allows_any_name;

void gate_set_web_access(enum gate_web_access web)
{
    web_access = web;
}

void gate_allow_any_name(void)
{
    allows_any_name = true;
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

/* Is `host` an address, or a name that an outside web site is unlikely to have? */
static bool is_local_name(struct slice host)
{
    char own_name[256] = "";
    struct slice rest;
    struct addr numeric;

    if (host.n > 0 && host.p[host.n - 1] == '.')
        host.n--;
    const char *dot = text_find_last(host.p, '.', host.n);
    if (dot == NULL || addr_parse_host(host, &numeric))
        return true;
    const struct slice domain = slice_after(host, (size_t)(dot - host.p));
    (void)gethostname(own_name, sizeof(own_name) - 1);
    return slice_equal_nocase(domain, SLICE(".local")) ||
           slice_equal_nocase(slice_split(host, '.', &rest),
                              slice_split(slice_of(own_name), '.', &rest));
}

const char *gate_address_list_refusal_text(const struct wire_request *r)
{
    struct slice host = {0};
    uint16_t port = 0;

    if (allows_any_name || r->host.n == 0 ||
        (addr_split(r->host, &host, &port) && is_local_name(host)))
        return NULL;
    return "this list is not served under this host name; use the IP address, or set --web all";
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
        return has_keys ? "this network requires a key; web access is off without --web local"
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
