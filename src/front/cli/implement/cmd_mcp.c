/*
 * `p2pdi mcp`: serves the Model Context Protocol on standard input and output. Main thread. During
 * a tool call, each check for cancellation also reads the input.
 */
#include "p2pdi/front/cli/commands.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/mcp/answers.h"
#include "p2pdi/front/mcp/session.h"
#include "p2pdi/front/setup/signed_list.h"
#include "p2pdi/front/setup/user_library.h"

#include <errno.h>
#include <poll.h>
#include <unistd.h>

#define READ_BYTES 16384

struct mcp_server {
    struct events *events;
    struct mcp_session session;
    bool has_ended; /* the input has ended; calls already received are still answered */
    bool is_gone;   /* nobody reads the answers, or a signal has come */

    struct mcp_call call;
    struct buf text;    /* the answer to the current call */
    struct buf remarks; /* what a command would say on standard error */
    enum cli_exit code;
};

/* Sends the answers that are ready. Then takes what the client has sent, or waits for it. */
static void exchange(struct mcp_server *s, bool waits)
{
    struct buf *out = &s->session.out;
    const bool reads = !s->has_ended && !mcp_session_is_full(&s->session);
    struct pollfd fds[] = {{.fd = reads ? STDIN_FILENO : -1, .events = POLLIN},
                           {.fd = STDOUT_FILENO}, /* polled to notice that the client closes it */
                           {.fd = signals_fd(), .events = POLLIN}};
    if (buf_status(out) != DI_OK)
        event_writer_break(&s->events->writer);
    else if (out->len > 0)
        event_writer_put(&s->events->writer, STDOUT_FILENO, buf_bytes(out), out->len, true);
    s->is_gone |= buf_status(out) != DI_OK;
    buf_clear(out);
    if (s->is_gone || poll(fds, 3, waits && reads ? -1 : 0) <= 0)
        return;
    s->is_gone = fds[1].revents != 0 || fds[2].revents != 0;
    if (fds[0].revents == 0)
        return;
    char bytes[READ_BYTES];
    const ssize_t n = read(STDIN_FILENO, bytes, sizeof bytes);
    if (n < 0 && (errno == EINTR || errno == EAGAIN))
        return;
    s->has_ended = n <= 0;
    mcp_session_feed(&s->session, n > 0 ? (struct slice){bytes, (size_t)n} : SLICE("\n"));
}

static bool is_cancelled(void *arg)
{
    struct mcp_server *s = arg;
    exchange(s, false);
    return s->is_gone || s->session.running == NULL;
}

static void on_progress(void *arg, size_t done, size_t total)
{
    struct mcp_server *s = arg;
    mcp_session_progress(&s->session, done, total);
    exchange(s, false);
}

/* The lines of --trace and -v are for the user, all others for the assistant. */
static void on_line(void *arg, enum log_level level, struct slice line)
{
    struct mcp_server *s = arg;
    if (level != LOG_DEBUG) {
        buf_printf(&s->remarks, "%.*s\n", (int)line.n, line.p);
        return;
    }
    event_writer_put(&s->events->writer, STDERR_FILENO, line.p, line.n, false);
    event_writer_put(&s->events->writer, STDERR_FILENO, "\n", 1, true);
}

static enum di_err ask(struct lookup_session *in, void *arg)
{
    struct mcp_server *s = arg;
    in->is_cancelled = is_cancelled;
    in->progress = on_progress;
    in->cancelled_arg = s;
    return mcp_answer(in, &s->call, &s->text, &s->code);
}

/*
 * Runs a tool call with the same setup as a new command. So the call finds a library, peer or
 * signed list that has appeared since the server started. Its search words go to peers by the rules
 * of `p2pdi search`.
 */
static enum cli_exit run_call(struct mcp_server *s, const struct options *o)
{
    struct cmd_needs needs = *needs_of(o->command);
    struct host_state facts;
    needs.sends_words = s->call.tool == MCP_SEARCH;
    struct cmd_context w = user_library_choose(&needs, o, NULL, &facts, s->events);
    signed_list_look(&w);
    const enum cli_exit code = lookup_session_run(&w, s->events, ask, s);
    return code != CLI_EXIT_OK ? code : s->code;
}

static void answer_call(struct mcp_server *s, const struct options *o)
{
    buf_init(&s->text, EVENTS_RESULT_MAX);
    buf_init(&s->remarks, MCP_MESSAGE_MAX);
    events_redirect(s->events, on_line, s);
    const enum cli_exit code = run_call(s, o);
    events_redirect(s->events, NULL, NULL);
    if (code != CLI_EXIT_OK)
        buf_clear(&s->text);
    if (s->text.len > 0 && s->remarks.len > 0)
        buf_append_str(&s->text, "\nNotes on this answer:\n");
    buf_append(&s->text, buf_bytes(&s->remarks), s->remarks.len);
    exchange(s, false); /* reads a cancellation that came at the end of the call */
    if (!s->is_gone)
        mcp_session_finish(&s->session, &s->text, code != CLI_EXIT_OK);
    exchange(s, false);
    buf_fini(&s->remarks);
    buf_fini(&s->text);
}

enum cli_exit cmd_mcp(struct cmd_context *w, struct events *e)
{
    struct mcp_server s = {.events = e};
    if (isatty(STDIN_FILENO) == 1)
        events_say(e, "p2pdi mcp is waiting for JSON-RPC messages from a coding assistant; press "
                      "Ctrl-D to exit");
    events_configure(e, false, e->level); /* standard output is reserved for JSON-RPC */
    mcp_session_init(&s.session);
    while (!s.is_gone) {
        if (mcp_session_next(&s.session, &s.call))
            answer_call(&s, w->options);
        else if (s.has_ended && s.session.out.len == 0)
            break;
        else
            exchange(&s, true);
    }
    mcp_session_fini(&s.session);
    return signals_exit_or(CLI_EXIT_OK);
}
