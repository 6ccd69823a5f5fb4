/* `p2pdi get`: joins, downloads, leaves. Main thread; events come from the peer's threads. */
#include "commands.h"
#include "nearby.h"
#include "p2pdi/front/batch/script.h"
#include "p2pdi/front/console/progress.h"
#include "p2pdi/front/console/signals.h"
#include "setup.h"

#include "p2pdi/front/tui/tui.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

struct get {
    struct events *events;
    struct progress progress;
    bool bar;
    bool bell; /* rings when a long download ends */
};

static void on_event(void *arg, const struct peer_event *ev)
{
    struct get *g = arg;

    progress_on_event(&g->progress, ev);
    if (ev->kind == PEER_EV_COMPLETE && g->bell && ev->us >= TUI_BELL_US)
        (void)!write(STDERR_FILENO, "\a", 1);
    if (!g->events->json && g->events->level != EVENTS_VERBOSE) {
        if (ev->kind == PEER_EV_LISTENING || ev->kind == PEER_EV_LIBRARY ||
            ev->kind == PEER_EV_REGISTERED || ev->kind == PEER_EV_LEFT || ev->kind == PEER_EV_INDEX)
            return; /* a user who only wants documents need not see these */
        if (ev->kind == PEER_EV_DONE && g->bar)
            return;
    }
    events_peer(g->events, ev);
}

static void on_trace(void *arg, bool received, const struct addr *remote, const char *bytes,
                     size_t len)
{
    events_trace(((struct get *)arg)->events, received, remote, bytes, len);
}

/* Parses the arguments as the batch command `get`. Slices of c point into text. */
static enum cli_exit parse(const struct options *o, struct events *e, struct buf *text,
                           struct batch_command *c)
{
    char why[BATCH_WHY_SIZE] = "";
    const char *hint = NULL;

    buf_append_str(text, "get");
    for (int i = 0; i < o->arg_count; i++)
        buf_printf(text, " %s", o->args[i]);
    buf_append_char(text, '\0');
    enum di_err err = buf_status(text);
    if (err == DI_OK)
        err = batch_command_parse(slice_of(buf_bytes(text)), c, why, &hint);
    if (err == DI_OK)
        return CLI_EXIT_OK;
    char command[64] = "p2pdi get --help";
    if (hint != NULL && strcmp(hint, BATCH_HINT) != 0)
        snprintf(command, sizeof(command), "p2pdi %s", hint);
    return events_fail(e, CLI_EXIT_USAGE, command, *why != '\0' ? why : di_err_text(err), "get");
}

static enum cli_exit download(struct get *g, struct peer *peer, const struct batch_command *c)
{
    struct batch_session s = {.peer = peer, .events = g->events};

    bool is_shown = !g->events->json && g->events->level != EVENTS_QUIET &&
                    progress_start(&g->progress, peer, g->bar) == DI_OK;
    g->bar = g->bar && is_shown;
    enum cli_exit code = batch_end(&s, batch_run(&s, c));
    if (is_shown)
        progress_stop(&g->progress);
    if (signals_exit_code() != 0)
        events_say(g->events, "interrupted: the same command goes on from here");
    return code;
}

enum cli_exit cmd_get(const struct options *o, struct events *e)
{
    struct get g = {.events = e,
                    .bell = options_flag(o, OPT_BELL) && isatty(STDERR_FILENO) == 1,
                    .bar = !e->json && e->level == EVENTS_NORMAL && progress_is_wanted()};
    struct batch_command c = {0};
    struct setup_peer own;
    struct nearby nearby;
    struct problem p;
    struct buf text;

    progress_init(&g.progress, e);
    buf_init(&text, INPUT_MAX);
    enum cli_exit code = parse(o, e, &text, &c);
    if (code == CLI_EXIT_OK) {
        o = nearby_server(o, e, &nearby);
        code = setup_peer_open(o, on_event, on_trace, &g, &own, &p);
        if (code == CLI_EXIT_OK) {
            code = download(&g, own.peer, &c);
            setup_peer_close(&own);
        } else {
            events_problem(e, &p);
        }
    }
    batch_command_fini(&c);
    buf_fini(&text);
    progress_fini(&g.progress);
    return code;
}
