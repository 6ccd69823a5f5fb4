/*
 * Parses the user's list of registration servers, and groups the resolved addresses by server. Runs
 * on the thread that starts the peer.
 */
#include "servers.h"

#include "p2pdi/common/net/stream.h"

#include <stdio.h>
#include <string.h>

/*
 * Parses the next server of the comma-separated list *rest into *s. Returns false at the end. An IP
 * address is filled in at once; a host name stays unresolved.
 */
static bool parse_next_server(struct slice *rest, struct rs_endpoint *s)
{
    while (rest->p != NULL) {
        struct slice host = {0}, word = slice_trim(slice_split(*rest, ',', rest));
        *s = (struct rs_endpoint){.port = PEER_RS_PORT};
        if (!addr_split(word, &host, &s->port) || host.n >= sizeof(s->host))
            continue;
        s->addrs[0] = addr_ipv4(127, 0, 0, 1, 0);
        s->addr_count = 1;
        if (host.n > 0 && !addr_parse_host_zone(host, &s->addrs[0])) {
            snprintf(s->host, sizeof(s->host), "%.*s", (int)host.n, host.p);
            s->addrs[0] = (struct addr){0}; /* the name is not resolved yet */
            s->addr_count = 0;
        } else {
            s->addrs[0].port = s->port;
        }
        return true;
    }
    return false;
}

/*
 * Resolves the server's name, and keeps the addresses that are also in cfg->rs. Preserves the order
 * of cfg->rs, which has a responsive address first.
 */
static void find_addresses(const struct peer_config *cfg, struct rs_endpoint *s)
{
    struct addr found[PEER_RS_MAX];
    size_t count = 0;
    if (cfg->rs_count == 0 || net_resolve(s->host, s->port, found, PEER_RS_MAX, &count) != DI_OK)
        return;
    for (size_t i = 0; i < cfg->rs_count; i++)
        if (addr_is_among(found, count, &cfg->rs[i]) &&
            !addr_is_among(s->addrs, s->addr_count, &cfg->rs[i]))
            s->addrs[s->addr_count++] = cfg->rs[i];
}

static bool is_duplicate_server(const struct rs_endpoint *list, size_t count,
                                const struct rs_endpoint *s)
{
    for (size_t i = 0; i < count; i++)
        for (size_t k = 0; k < s->addr_count; k++)
            if (addr_is_among(list[i].addrs, list[i].addr_count, &s->addrs[k]))
                return true;
    return false;
}

static size_t parse_server_names(const struct peer_config *cfg, struct rs_endpoint out[PEER_RS_MAX])
{
    struct slice rest = slice_of(cfg->rs_names);
    size_t count = 0;
    for (unsigned slot = 1; count < PEER_RS_MAX && parse_next_server(&rest, &out[count]); slot++) {
        struct rs_endpoint *s = &out[count];
        s->cookie_slot = slot;
        if (slot == 1 && rest.p == NULL) { /* a single server gets all the addresses */
            memcpy(s->addrs, cfg->rs, sizeof(s->addrs));
            s->addr_count = cfg->rs_count;
            s->cookie_slot = 0;
        } else if (s->host[0] != '\0') {
            find_addresses(cfg, s);
        }
        if (!is_duplicate_server(out, count, s))
            count++;
    }
    return count;
}

size_t servers_from_config(const struct peer_config *cfg, struct rs_endpoint out[PEER_RS_MAX])
{
    size_t count = 0;
    if (cfg->rs_names != NULL) {
        count = parse_server_names(cfg, out);
    } else {
        for (; count < cfg->rs_count; count++)
            out[count] =
                (struct rs_endpoint){.port = cfg->rs[count].port,
                                     .cookie_slot = cfg->rs_count > 1 ? (unsigned)count + 1 : 0,
                                     .addrs = {cfg->rs[count]},
                                     .addr_count = 1};
    }
    if (count > 0)
        return count;
    out[0] = (struct rs_endpoint){.addr_count = 0};
    return 1;
}
