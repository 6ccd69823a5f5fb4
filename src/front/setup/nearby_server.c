/* Searches the local network for servers, and asks the user before trusting one. Main thread. */
#include "p2pdi/front/setup/nearby_server.h"

#include "p2pdi/front/console/input.h"
#include "p2pdi/front/console/signals.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/find_servers.h"
#include "p2pdi/common/net/stream.h"

#include <stdio.h>
#include <stdlib.h>

#define DISCOVERED_MAX 8

struct discovered_servers {
    struct addr addrs[DISCOVERED_MAX]; /* in order of response */
    size_t count;
};

static void cancel_discovery(void *arg)
{
    net_waker_wake(arg);
}

/* Searches the local network for servers. A signal interrupts the wait. */
static void run_discovery(struct discovered_servers *out)
{
    struct net_waker *waker = NULL;

    if (net_waker_new(&waker) != DI_OK)
        return;
    signals_set_exit_callback(cancel_discovery, waker);
    out->count = find_servers(waker, out->addrs, DISCOVERED_MAX);
    signals_set_exit_callback(NULL, NULL);
    net_waker_free(waker);
}

static void list_other_servers(struct events *e, const struct discovered_servers *f)
{
    struct buf text;
    char name[ADDR_TEXT_SIZE];

    buf_init(&text, DISCOVERED_MAX * ADDR_TEXT_SIZE + 16);
    for (size_t i = 1; i < f->count; i++) {
        addr_format(&f->addrs[i], name);
        buf_printf(&text, "%s%s", i == 1 ? "" : ", ", name);
    }
    buf_append_char(&text, '\0');
    if (f->count > 1 && buf_status(&text) == DI_OK)
        events_info(e, "other servers also responded (select one with --rs): %s", buf_bytes(&text));
    buf_fini(&text);
}

/*
 * Is a server listening at the default --rs address? It is a loopback address, so the check is
 * quick.
 */
static bool is_local_server_running(const struct cmd_context *w)
{
    struct addr local;

    return addr_parse(slice_of(w->servers), &local) &&
           net_prefer_reachable(&local, 1, clock_mono_us() + timeout_scaled(WAIT_PROMPT));
}

bool nearby_is_standalone(const struct cmd_context *w)
{
    return w->servers_source == SERVERS_NONE ||
           (w->servers_source == SERVERS_DEFAULT && !options_flag(w->options, OPT_CLASSIC) &&
            !is_local_server_running(w));
}

/* Describes what the command would do with the peers of a server. */
static const char *describe_use(const struct cmd_context *w)
{
    if (w->needs->library == LIBRARY_FILLED)
        return "download from its peers, and share your library with them";
    if (w->needs->library != LIBRARY_READ)
        return "compare your library with its peers' copies";
    if (w->needs->sends_search_terms)
        return "send your search terms to its peers, and show their texts";
    return "tell its peers which RFCs you look up, and show their texts";
}

/* The answer is not saved, since the same address may be a stranger's on another network. */
static void explain_how_to_configure(struct events *e, const char *rs)
{
    const char *xdg = getenv("XDG_CONFIG_HOME");
    const struct shell_word dir =
        xdg != NULL && xdg[0] == '/' ? shell_word(xdg, "DIR") : (struct shell_word){"~/.config"};

    events_info(e,
                "to make this permanent, run: mkdir -p %s/p2pdi; printf '\\nrs = %%s\\n' %s "
                ">>%s/p2pdi/config",
                dir.text, shell_word(rs, "HOST").text, dir.text);
}

/* Asks whether the command may use a discovered server, whose peers may be strangers. */
static bool confirm_server(const struct cmd_context *w, struct events *e, const char *rs,
                           const struct discovered_servers *found)
{
    if (!w->host->can_prompt) {
        events_info(e,
                    "not using the registration server found on the local network; specify --rs %s "
                    "or --discover to %s",
                    shell_word(rs, "HOST").text, describe_use(w));
        list_other_servers(e, found);
        return false;
    }
    events_info(e, "Found a registration server on the local network: %s", rs);
    list_other_servers(e, found);
    if (w->needs->library == LIBRARY_FILLED)
        events_info(e, "Your library is %s", w->library);
    events_info(e, "Do you want to %s? [y/N]", describe_use(w));
    if (!input_confirm(false))
        return false;
    explain_how_to_configure(e, rs);
    return true;
}

void nearby_server_discover(struct cmd_context *w, struct events *e)
{
    struct host_state *f = w->host;
    struct discovered_servers found = {0};

    if (!w->may_discover_server || is_local_server_running(w))
        return;
    if (w->needs->peer.is_main_peer && !w->accepts_discovered_server && !f->can_prompt) {
        events_info(e,
                    "no registration server is running at %s; specify one with --rs HOST:PORT, or "
                    "use --discover to find one on the local network",
                    w->servers);
        return;
    }
    run_discovery(&found);
    f->has_run_discovery = true;
    if (found.count > 0) {
        addr_format(&found.addrs[0], f->discovered_server);
        f->has_several_servers = found.count > 1;
        if (w->accepts_discovered_server || w->needs->may_ask_any_server) {
            events_info(e, "using the registration server %s, found on the local network",
                        f->discovered_server);
            list_other_servers(e, &found);
        } else {
            f->has_approved_server = confirm_server(w, e, f->discovered_server, &found);
        }
    } else if (signals_exit_code() == 0 && w->needs->needs_server) {
        events_info(e,
                    "no registration server found on this machine or the local network (tried %s "
                    "and discovery); start "
                    "one with `p2pdi rs`, or specify one with --rs.\n"
                    "If a server is running, a firewall at either end may be blocking discovery; "
                    "in that case, use --rs.",
                    w->servers);
    }
    /* The peer keeps searching, since a server may start later or change its address. */
    if (w->needs->peer.is_main_peer && w->accepts_discovered_server)
        snprintf(f->discovered_server, sizeof(f->discovered_server), "%s", FIND_ANY);
    cmd_context_update(w);
}
