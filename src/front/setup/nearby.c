/* Searches the local network for servers, and asks the user before it trusts one. Main thread. */
#include "p2pdi/front/setup/nearby.h"

#include "p2pdi/front/console/input.h"
#include "p2pdi/front/console/signals.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/find.h"
#include "p2pdi/common/net/stream.h"

#include <stdio.h>

#define FOUND_MAX 8

struct found {
    struct addr at[FOUND_MAX]; /* in the order of their answers */
    size_t count;
};

static void cancel(void *arg)
{
    net_waker_wake(arg);
}

/* Searches the local network for servers. A signal ends the wait. */
static void ask_network(struct found *out)
{
    struct net_waker *waker = NULL;

    if (net_waker_new(&waker) != DI_OK)
        return;
    signals_notify(cancel, waker);
    out->count = find_servers(waker, out->at, FOUND_MAX);
    signals_notify(NULL, NULL);
    net_waker_free(waker);
}

/* Asks whether search words may go to the peers of a discovered server, which may be strangers. */
static bool agrees_to_words(const struct cmd_context *w, struct events *e, const char *rs)
{
    if (!w->facts->can_ask) {
        events_info(
            e,
            "found a registration server on the local network; use --rs %s or --discover to "
            "search its peers (they will see your search terms)",
            shell_word(rs, "HOST").text);
        return false;
    }
    events_info(e,
                "Found a registration server on the local network: %s\n"
                "Send your search terms to its peers (--discover skips this question)? [y/N]",
                rs);
    return input_confirm(false);
}

static void name_others(struct events *e, const struct found *f)
{
    struct buf text;
    char name[ADDR_TEXT_SIZE];

    buf_init(&text, FOUND_MAX * ADDR_TEXT_SIZE + 16);
    for (size_t i = 1; i < f->count; i++) {
        addr_format(&f->at[i], name);
        buf_printf(&text, "%s%s", i == 1 ? "" : ", ", name);
    }
    buf_append_char(&text, '\0');
    if (f->count > 1 && buf_status(&text) == DI_OK)
        events_info(e, "other servers also responded (select one with --rs): %s", buf_bytes(&text));
    buf_fini(&text);
}

/* Does a server listen at the default address of --rs? That is loopback, so the check is quick. */
static bool one_runs_here(const struct cmd_context *w)
{
    struct addr here;

    return addr_parse(slice_of(w->servers), &here) &&
           net_prefer_reachable(&here, 1, clock_mono_us() + timeout_scaled(WAIT_PROMPT));
}

bool nearby_is_alone(const struct cmd_context *w)
{
    return w->source == SERVERS_NONE ||
           (w->source == SERVERS_DEFAULT && !options_flag(w->options, OPT_CLASSIC) &&
            !one_runs_here(w));
}

static bool agrees_to_offer(const struct cmd_context *w, struct events *e, const char *rs)
{
    const char *user_file = w->options->config_paths[0];

    events_info(e,
                "Found a registration server on the local network: %s\n"
                "Share the documents in %s with everyone who uses this server? [y/N]",
                rs, w->library);
    if (!input_confirm(false)) {
        events_info(e, "using the server for downloads only");
        return false;
    }
    events_info(e, "to make this permanent, add the line `rs = %s` to %s", rs,
                user_file != NULL ? user_file : "~/.config/p2pdi/config");
    return true;
}

static void tell_found(const struct cmd_context *w, struct events *e)
{
    struct host_state *f = w->facts;

    if (!w->wants_found && w->needs->peer.is_own)
        f->has_agreed = agrees_to_offer(w, e, f->found);
    else if (!w->wants_found && w->needs->sends_words)
        f->has_agreed = agrees_to_words(w, e, f->found);
    else
        events_info(e, "using the registration server %s, found on the local network", f->found);
}

void nearby_server(struct cmd_context *w, struct events *e)
{
    struct host_state *f = w->facts;
    struct found found = {0};

    if (!w->may_look || one_runs_here(w))
        return;
    if (w->needs->peer.is_own && !w->wants_found && !f->can_ask) {
        events_info(e,
                    "no registration server is running at %s; specify one with --rs HOST:PORT, or "
                    "use --discover to find one on the local network",
                    w->servers);
        return;
    }
    ask_network(&found);
    f->has_searched = true;
    if (found.count > 0) {
        addr_format(&found.at[0], f->found);
        tell_found(w, e);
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
    if (w->needs->peer.is_own && w->wants_found)
        snprintf(f->found, sizeof(f->found), "%s", FIND_ANY);
    cmd_context_update(w);
    if (w->source == SERVERS_FOUND)
        name_others(e, &found);
}
