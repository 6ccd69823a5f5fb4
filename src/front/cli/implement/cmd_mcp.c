/*
 * `p2pdi mcp`: serves the Model Context Protocol on standard input and output. Main thread. During
 * a tool call, each check for cancellation also reads the input.
 */
#include "p2pdi/front/cli/commands.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/mcp/session.h"
#include "p2pdi/front/mcp/tool_results.h"
#include "p2pdi/front/setup/signed_list.h"
#include "p2pdi/front/setup/user_library.h"

#include <errno.h>
#include <poll.h>
#include <unistd.h>

#define READ_BYTES 16384

struct mcp_server {
    struct events *events;
    struct mcp_session session;
    struct lookup_cache *cache; /* NULL if out of memory */
    bool is_input_closed;       /* calls already received are still answered */
    bool should_exit;           /* the client closed our stdout, or a signal arrived */

    struct mcp_call call;
    struct buf response;    /* the response to the current call */
    struct buf diagnostics; /* what a command would print on standard error */
    enum cli_exit exit_code;
};

/* Writes pending responses, then reads from the client, blocking if should_wait is set. */
static void pump_io(struct mcp_server *s, bool should_wait)
{
    struct buf *out = &s->session.out;
    const bool should_read = !s->is_input_closed && !mcp_session_is_full(&s->session);
    struct pollfd fds[] = {{.fd = should_read ? STDIN_FILENO : -1, .events = POLLIN},
                           {.fd = STDOUT_FILENO}, /* detects the client closing stdout */
                           {.fd = signals_fd(), .events = POLLIN}};
    if (buf_status(out) != DI_OK)
        event_writer_set_failed(&s->events->writer);
    else if (out->len > 0)
        event_writer_enqueue(&s->events->writer, STDOUT_FILENO, buf_bytes(out), out->len, true);
    s->should_exit |= buf_status(out) != DI_OK;
    buf_clear(out);
    if (s->should_exit || poll(fds, 3, should_wait && should_read ? -1 : 0) <= 0)
        return;
    s->should_exit = fds[1].revents != 0 || fds[2].revents != 0;
    if (fds[0].revents == 0)
        return;
    char bytes[READ_BYTES];
    const ssize_t n = read(STDIN_FILENO, bytes, sizeof bytes);
    if (n < 0 && (errno == EINTR || errno == EAGAIN))
        return;
    s->is_input_closed = n <= 0;
    mcp_session_feed(&s->session, n > 0 ? (struct slice){bytes, (size_t)n} : SLICE("\n"));
}

static bool is_cancelled(void *arg)
{
    struct mcp_server *s = arg;
    pump_io(s, false);
    return s->should_exit || s->session.current_call == NULL;
}

static void on_progress(void *arg, size_t done, size_t total)
{
    struct mcp_server *s = arg;
    mcp_session_report_progress(&s->session, done, total);
    pump_io(s, false);
}

/* Sends --trace and -v output to the user, and all other lines to the assistant. */
static void on_diagnostic_line(void *arg, enum log_level level, struct slice line)
{
    struct mcp_server *s = arg;
    if (level != LOG_DEBUG) {
        buf_printf(&s->diagnostics, "%.*s\n", (int)line.n, line.p);
        return;
    }
    event_writer_enqueue(&s->events->writer, STDERR_FILENO, line.p, line.n, false);
    event_writer_enqueue(&s->events->writer, STDERR_FILENO, "\n", 1, true);
}

static enum di_err execute_call(struct lookup_session *lookup, void *arg)
{
    struct mcp_server *s = arg;
    lookup->is_cancelled = is_cancelled;
    lookup->on_index_progress = on_progress;
    lookup->callback_arg = s;
    lookup_use_cache(lookup->lookup, s->cache);
    return mcp_run_tool(lookup, &s->call, &s->response, &s->exit_code);
}

/*
 * Runs a tool call with the same setup as a new command, so that it sees any library, peer or
 * signed list that has appeared since the server started. Search terms are sent to peers under the
 * same rules as for `p2pdi search`.
 */
static enum cli_exit run_call(struct mcp_server *s, const struct options *o)
{
    struct cmd_needs needs = *cmd_needs_get(o->command);
    struct host_state host;
    needs.sends_search_terms = s->call.tool == MCP_SEARCH;
    struct cmd_context w = user_library_choose(&needs, o, NULL, &host, s->events);
    signed_list_refresh(&w);
    const enum cli_exit code = lookup_session_run(&w, s->events, execute_call, s);
    return code != CLI_EXIT_OK ? code : s->exit_code;
}

static void handle_call(struct mcp_server *s, const struct options *o)
{
    buf_init(&s->response, EVENTS_RESULT_MAX);
    buf_init(&s->diagnostics, MCP_MESSAGE_MAX);
    events_redirect(s->events, on_diagnostic_line, s);
    const enum cli_exit code = run_call(s, o);
    events_redirect(s->events, NULL, NULL);
    if (code != CLI_EXIT_OK)
        buf_clear(&s->response);
    if (s->response.len > 0 && s->diagnostics.len > 0)
        buf_append_str(&s->response, "\nNotes on this answer:\n");
    buf_append(&s->response, buf_bytes(&s->diagnostics), s->diagnostics.len);
    pump_io(s, false); /* handle any cancellation that arrived as the call ended */
    /* A signal interrupts the call a moment before signals_fd becomes readable. */
    if (signals_exit_code() != 0)
        s->should_exit = true;
    if (!s->should_exit)
        mcp_session_finish_call(&s->session, &s->response, code != CLI_EXIT_OK);
    pump_io(s, false);
    buf_fini(&s->diagnostics);
    buf_fini(&s->response);
}

enum cli_exit cmd_mcp(struct cmd_context *w, struct events *e)
{
    struct mcp_server s = {.events = e, .cache = lookup_cache_new()};
    if (isatty(STDIN_FILENO) == 1)
        events_info(e, "p2pdi mcp is waiting for JSON-RPC messages from a coding assistant; press "
                       "Ctrl-D to exit");
    events_configure(e, false, e->level); /* standard output is reserved for JSON-RPC */
    mcp_session_init(&s.session);
    while (!s.should_exit) {
        if (mcp_session_next_call(&s.session, &s.call))
            handle_call(&s, w->options);
        else if (s.is_input_closed && s.session.out.len == 0)
            break;
        else
            pump_io(&s, true);
    }
    mcp_session_fini(&s.session);
    lookup_cache_free(s.cache);
    return signals_exit_or(CLI_EXIT_OK);
}
