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
#include <sys/stat.h>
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

/* Appends the lines of standard input, without their comments. */
static enum di_err append_input(struct buf *text)
{
    enum input_event ev;
    struct slice line, comment;
    struct input in;

    input_init(&in, true);
    while ((ev = input_line(&in, &line)) == INPUT_LINE) {
        line = slice_trim(slice_split(line, '#', &comment));
        buf_append_char(text, ' ');
        buf_append(text, line.p, line.n);
    }
    input_fini(&in);
    if (ev == INPUT_END && memchr(buf_bytes(text), '\0', text->len) != NULL)
        return DI_INVALID;
    return ev == INPUT_END ? DI_OK : ev == INPUT_SIGNAL ? DI_CANCELLED : DI_LIMIT;
}

/* Is the word that was refused a directory, a file of numbers, or a wish for help? */
static void hint_at_argument(const struct options *o, struct problem *p)
{
    for (int i = 0; i < o->arg_count; i++) {
        const char *word = o->args[i];
        struct stat st;

        if (strcmp(word, "help") == 0)
            problem_hint(p, "p2pdi get --help");
        else if (word[strspn(word, "0123456789-")] == '\0' || stat(word, &st) != 0)
            continue;
        else if (S_ISDIR(st.st_mode))
            problem_hint(p, "p2pdi get N... --share %c%.200s%c", quote_of(word), word,
                         quote_of(word));
        else
            problem_hint(p, "p2pdi get - <%c%.200s%c", quote_of(word), word, quote_of(word));
    }
}

/* Parses the arguments as the batch command `get`. Slices of c point into text. */
static enum cli_exit parse(const struct options *o, struct events *e, struct buf *text,
                           struct batch_command *c)
{
    char why[BATCH_WHY_SIZE] = "";
    const char *hint = NULL;
    enum di_err err = DI_OK;
    struct problem p;

    buf_append_str(text, "get");
    for (int i = 0; i < o->arg_count && err == DI_OK; i++) {
        /* Behind a number, a dash is that of a range: "8600 - 8610". */
        if (i == 0 && strcmp(o->args[i], "-") == 0)
            err = append_input(text);
        else
            buf_printf(text, " %s", o->args[i]);
    }
    buf_append_char(text, '\0');
    if (err == DI_CANCELLED)
        return signals_exit_or(CLI_EXIT_USAGE);
    if (err == DI_OK)
        err = buf_status(text);
    if (err == DI_OK)
        err = batch_command_parse(slice_of(buf_bytes(text)), c, why, &hint);
    /* It passes as the full stop of a sentence. */
    if (err == DI_OK && strcmp(o->args[o->arg_count - 1], ".") == 0)
        events_say(e, "the '.' is ignored: `--share .` downloads into this directory");
    if (err == DI_OK)
        return CLI_EXIT_OK;
    problem_set(&p, "p2pdi get --help", *why != '\0' ? why : di_err_text(err), "get");
    if (hint != NULL && strcmp(hint, BATCH_HINT) != 0)
        problem_hint(&p, "p2pdi %s", hint);
    hint_at_argument(o, &p);
    events_problem(e, &p);
    return CLI_EXIT_USAGE;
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
