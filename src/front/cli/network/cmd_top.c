/* `p2pdi top`: monitors a peer or registration server running in another process. Main thread. */
#include "p2pdi/front/cli/commands.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/setup/user_library.h"
#include "p2pdi/front/top/daemons.h"
#include "p2pdi/front/top/top.h"

#include "p2pdi/common/base/json_write.h"
#include "p2pdi/common/net/monitor.h"
#include "p2pdi/common/net/stream.h"
#include "p2pdi/ui/widget/terminal.h"

#include <stdio.h>
#include <unistd.h>

static void format_daemon_json(struct buf *out, const struct events *e, const struct daemon *d)
{
    char host[ADDR_HOST_SIZE];

    event_json_begin(out, "service", events_since_start_us(e));
    if (d->is_compatible) {
        addr_format_host(&d->addr, host);
        json_write_text(out, "kind", d->is_rs ? "rs" : "peer");
        json_write_text(out, "host", host);
        json_write_u64(out, "port", d->addr.port);
        json_write_text(out, "directory", d->directory);
    }
    json_write_text(out, "version", d->version);
    event_json_end(out);
}

static void format_daemon_text(struct buf *out, const struct daemon *d)
{
    if (d->is_compatible)
        buf_printf(out, "%-6u  %-6s  %s\n", (unsigned)d->addr.port, d->is_rs ? "server" : "peer",
                   d->directory);
    else
        buf_printf(out, "?       ?       (running p2pdi %s; restart it to monitor it)\n",
                   d->version);
}

/* Lists the running peers and servers, so that the user can select one by port. */
static enum cli_exit list_daemons(struct events *e, const struct daemons *all)
{
    struct buf out;

    buf_init(&out, EVENTS_RESULT_MAX);
    if (!e->json)
        buf_append_str(&out, "port    what    directory\n");
    for (size_t i = 0; i < all->count; i++)
        if (e->json)
            format_daemon_json(&out, e, &all->list[i]);
        else
            format_daemon_text(&out, &all->list[i]);
    enum cli_exit code = events_print_table(e, &out, true);
    buf_fini(&out);
    if (code == CLI_EXIT_OK && !e->json)
        events_info(e, "run `p2pdi top PORT`%s to monitor one of them",
                    events_options_reminder(e, "p2pdi top").text);
    return code;
}

/* Reports that there is no local peer or server to monitor. */
static enum cli_exit fail_no_daemon(const struct options *o, struct events *e,
                                    const struct daemons *all)
{
    const char *why = "either none is running or you do not have permission to access it",
               *hint = "p2pdi peer </dev/null &";

    if (all->unresponsive_count > 0)
        why = "one is running but not responding";
    else if (all->inaccessible_count > 0) {
        why = "cannot access a state directory; it may belong to another user";
        hint = HINT_VERBATIM "sudo p2pdi top";
    } else if (o->settings[OPT_STATE].source < SOURCE_DEFAULT)
        why = "none is using the directory specified by --state";
    return events_fail(e, CLI_EXIT_OPEN, hint, why,
                       "cannot find a server or background peer to monitor");
}

static bool has_terminal(struct events *e)
{
    char why[DI_WHY_SIZE] = "";

    if (terminal_is_usable(STDIN_FILENO, STDOUT_FILENO, why))
        return true;
    (void)events_fail(e, CLI_EXIT_USAGE, "p2pdi peers", why, "cannot display the dashboard");
    return false;
}

static enum cli_exit show_daemon(const struct options *o, struct events *e, const struct daemon *d)
{
    /* A peer's dashboard opens the same databases as a search. */
    if (d->is_compatible && !d->is_rs) {
        const enum cli_exit code = user_library_claim_slot(cmd_needs_get(COMMAND_SEARCH), o, e);

        if (code != CLI_EXIT_OK)
            return code;
    }
    if (d->is_compatible)
        return has_terminal(e) ? top_daemon_show(e, d, options_text(o, OPT_STATE)) : CLI_EXIT_USAGE;
    return events_fail(
        e, CLI_EXIT_OPEN, "restart the process, or use the p2pdi binary that it was started with",
        "the versions must match", "the process is running p2pdi %s, but this is version %s",
        d->version, p2pdi_version());
}

/* Shows the only running peer or server. If there are several, or with --json, lists them. */
static enum cli_exit show_or_list_daemons(const struct options *o, struct events *e,
                                          const struct daemons *all)
{
    if (all->count == 0)
        return fail_no_daemon(o, e, all);
    return all->count == 1 && !e->json ? show_daemon(o, e, &all->list[0]) : list_daemons(e, all);
}

static bool is_local_host(struct slice host, uint16_t port, struct addr *out)
{
    char name[256];
    size_t count = 0;

    (void)snprintf(name, sizeof(name), "%.*s", (int)host.n, host.p);
    return net_resolve(name, port, out, 1, &count) == DI_OK && count > 0 && net_is_own_address(out);
}

/*
 * Finds the user's peer or server on `port`. If `addr` is not NULL, only a server at that address
 * matches.
 */
static const struct daemon *find_by_port(const struct daemons *all, uint16_t port,
                                         const struct addr *addr)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct daemon *d = &all->list[i];

        if (!d->is_compatible || d->addr.port != port)
            continue;
        if (addr == NULL || (d->is_rs && (addr_is_any(&d->addr) || addr_same_host(&d->addr, addr))))
            return d;
    }
    return NULL;
}

enum cli_exit cmd_top(struct cmd_context *w, struct events *e)
{
    const struct options *o = w->options;
    struct daemons all = {0};
    struct slice host = {0};
    uint16_t port = PEER_RS_PORT;
    const struct daemon *d = NULL;
    enum di_err err = DI_OK;
    enum cli_exit code = CLI_EXIT_OK;

    if (o->arg_count > 0 && (!addr_split(slice_of(o->args[0]), &host, &port) || port == 0))
        return events_fail(e, CLI_EXIT_USAGE, "p2pdi top HOST:PORT", "not a valid address",
                           "%.200s", o->args[0]);
    struct addr addr = {0};
    if (host.n == 0 || is_local_host(host, port, &addr))
        err = daemons_find(o, &all);
    if (o->arg_count > 0)
        d = find_by_port(&all, port, host.n > 0 ? &addr : NULL);
    if (err != DI_OK)
        code = events_fail(e, CLI_EXIT_OPEN, "", di_err_text(err), "top");
    else if (o->arg_count == 0)
        code = show_or_list_daemons(o, e, &all);
    else if (d != NULL)
        code = show_daemon(o, e, d);
    else
        code = has_terminal(e) ? top_remote_show(o, e, host, port) : CLI_EXIT_USAGE;
    daemons_fini(&all);
    return code;
}
