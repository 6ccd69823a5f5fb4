/*
 * Shows a local peer or RS that runs without a dashboard, and forwards the user's requests to it
 * (viewers.h). The "top-local" thread receives; the main thread draws and sends requests.
 */
#include "p2pdi/front/top/top.h"

#include "p2pdi/front/batch/batch.h"
#include "p2pdi/front/dashboard/search_worker.h"
#include "p2pdi/front/dashboard/top_screen.h"
#include "p2pdi/front/dashboard/viewers.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/net/local.h"
#include "p2pdi/front/dashboard/snapshot_codec.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MESSAGE_MAX ((size_t)1 << 30)
#define READ_BYTES ((size_t)64 << 10)

struct top_daemon {
    struct top_screen screen; /* must be first: it is the context of all callbacks */
    int fd;
    struct thread thread;
    struct buf in;                /* received bytes; "top-local" thread only */
    uint32_t last_request_serial; /* number of the last request; main thread only */
    /* The fields below are guarded by screen.lock. */
    enum di_err close_reason;       /* why the connection ended; DI_OK while it is open */
    struct viewer_message response; /* header of the last response */
    char *response_body;            /* body of the last response, or NULL */
};

/* ---- receiving ------------------------------------------------------------------------------- */

static enum di_err store_response_locked(struct top_daemon *d, const struct viewer_message *head,
                                         const char *bytes)
{
    char *copy = malloc((size_t)head->len + 1);

    if (copy == NULL)
        return DI_NOMEM;
    memcpy(copy, bytes, (size_t)head->len);
    copy[head->len] = '\0';
    free(d->response_body);
    d->response_body = copy;
    d->response = *head;
    return DI_OK;
}

/* Processes all complete messages in the receive buffer. */
static enum di_err process_messages(struct top_daemon *d)
{
    struct viewer_message head;
    enum di_err err = DI_OK;

    while (err == DI_OK && d->in.len >= sizeof(head)) {
        const char *bytes = buf_bytes(&d->in) + sizeof(head);

        memcpy(&head, buf_bytes(&d->in), sizeof(head));
        if (head.len > MESSAGE_MAX)
            return DI_PROTOCOL;
        if (d->in.len - sizeof(head) < head.len)
            return DI_OK;
        lock_acquire(&d->screen.lock);
        if (head.request == VIEWER_WATCH)
            err = snapshot_codec_read(&d->screen.board, (struct slice){bytes, (size_t)head.len});
        else
            err = store_response_locked(d, &head, bytes);
        if (err == DI_OK && head.request == VIEWER_WATCH)
            d->screen.has_data = true;
        top_screen_notify_locked(&d->screen);
        lock_release(&d->screen.lock);
        buf_consume(&d->in, sizeof(head) + (size_t)head.len);
    }
    return err;
}

/* Receives messages until the daemon closes the connection, or the main thread shuts it down. */
static void receiver_main(void *arg)
{
    struct top_daemon *d = arg;
    struct pollfd p = {.fd = d->fd, .events = POLLIN};
    enum di_err err = DI_OK;

    while (err == DI_OK) {
        char *to = buf_reserve(&d->in, READ_BYTES);
        ssize_t n = to == NULL ? 0 : read(d->fd, to, READ_BYTES);

        buf_commit(&d->in, n > 0 ? (size_t)n : 0);
        if (n > 0)
            err = process_messages(d);
        else if (n == 0 || (errno != EAGAIN && errno != EINTR))
            err = DI_CLOSED;
        else if (poll(&p, 1, -1) < 0 && errno != EINTR)
            err = DI_IO;
    }
    lock_acquire(&d->screen.lock);
    d->screen.is_finished = true;
    d->close_reason = err;
    top_screen_notify_locked(&d->screen);
    lock_release(&d->screen.lock);
}

/* ---- requests -------------------------------------------------------------------------------- */

/* Sends a request. If the socket buffer is full, waits for up to WAIT_DAEMON. */
static enum di_err send_request(struct top_daemon *d, enum viewer_request type, uint32_t number,
                                const void *bytes, size_t len)
{
    struct viewer_message head = {
        .request = type, .number = number, .serial = ++d->last_request_serial, .len = len};
    int64_t until_us = clock_mono_us() + timeout_scaled(WAIT_DAEMON);
    struct pollfd p = {.fd = d->fd, .events = POLLOUT};
    struct buf out;

    buf_init(&out, MESSAGE_MAX);
    buf_append(&out, &head, sizeof(head));
    buf_append(&out, bytes, len);
    enum di_err err = buf_status(&out);
    while (out.len > 0 && err == DI_OK) {
        ssize_t n = write(d->fd, buf_bytes(&out), out.len);

        if (n >= 0)
            buf_consume(&out, (size_t)n);
        else if (errno != EAGAIN && errno != EINTR)
            err = DI_CLOSED;
        else if (clock_mono_us() >= until_us || poll(&p, 1, 100) < 0)
            err = DI_TIMEOUT;
    }
    buf_fini(&out);
    return err;
}

/*
 * Sends a request and waits for its response, skipping late responses to earlier requests. The
 * caller frees *response, which is NULL after an error.
 */
static enum di_err round_trip(struct top_daemon *d, enum viewer_request type, uint32_t number,
                              const void *bytes, size_t len, char **response, size_t *response_len)
{
    int64_t until_us = clock_mono_us() + timeout_scaled(WAIT_DAEMON);
    enum di_err err = send_request(d, type, number, bytes, len);

    *response = NULL;
    *response_len = 0;
    lock_acquire(&d->screen.lock);
    while (err == DI_OK && d->response.serial != d->last_request_serial)
        if (d->screen.is_finished)
            err = DI_CLOSED;
        else if (!cond_wait_until(&d->screen.changed, &d->screen.lock, until_us))
            err = DI_TIMEOUT;
    if (err == DI_OK)
        err = d->response.err <= DI_CANCELLED ? (enum di_err)d->response.err : DI_PROTOCOL;
    if (err == DI_OK) {
        *response = d->response_body;
        *response_len = (size_t)d->response.len;
        d->response_body = NULL;
    }
    lock_release(&d->screen.lock);
    return err;
}

/* ---- dashboard callbacks --------------------------------------------------------------------- */

/* Does the line contain a `quit` command? It closes this dashboard, not the daemon. */
static bool has_quit_command(const char *line)
{
    struct batch_iter t = {.rest = slice_of(line)};
    struct slice one;
    bool quits = false;

    while (!quits && batch_iter_next(&t, &one)) {
        struct batch_command c;
        char why[BATCH_WHY_SIZE];
        const char *hint = NULL;

        quits = batch_command_parse(one, &c, why, &hint) == DI_OK && c.verb == BATCH_QUIT;
        batch_command_fini(&c);
    }
    return quits;
}

static void on_command(void *ctx, const char *line)
{
    struct top_daemon *d = ctx;

    /* If sending fails, the connection ends, which the receiving thread notices. */
    (void)send_request(d, VIEWER_COMMAND, 0, line, strlen(line) + 1);
    if (!has_quit_command(line))
        return;
    lock_acquire(&d->screen.lock);
    d->screen.is_finished = true;
    lock_release(&d->screen.lock);
}

static void on_select_peer(void *ctx, uint32_t peer)
{
    (void)send_request(ctx, VIEWER_CHOOSE, peer, NULL, 0);
}

static struct tui_cancel_result on_cancel(void *ctx, const struct rfc_range *ranges,
                                          size_t range_count)
{
    char *bytes = NULL;
    size_t len = 0;
    struct tui_cancel_result c = {0};

    if (round_trip(ctx, VIEWER_CANCEL, 0, ranges, range_count * sizeof(*ranges), &bytes, &len) ==
            DI_OK &&
        len >= sizeof(c.count))
        memcpy(&c.count, bytes, sizeof(c.count));
    c.ends_get_all = len > sizeof(c.count) && bytes[sizeof(c.count)] != 0;
    free(bytes);
    return c;
}

static enum di_err on_read_document(void *ctx, uint32_t rfc, char **bytes, size_t *len)
{
    return round_trip(ctx, VIEWER_OPEN, rfc, NULL, 0, bytes, len);
}

static void on_fetch(void *ctx, uint32_t rfc)
{
    (void)send_request(ctx, VIEWER_FETCH, rfc, NULL, 0);
}

static void on_fetch_status(void *ctx, uint32_t rfc, struct tui_fetch_status *out)
{
    char *bytes = NULL;
    size_t len = 0;

    *out = (struct tui_fetch_status){.rfc = rfc};
    enum di_err err = round_trip(ctx, VIEWER_FETCH_STATUS, rfc, NULL, 0, &bytes, &len);
    /* Validate the two bool members before copying: a byte other than 0 or 1 would be invalid. */
    if (err == DI_OK && len == sizeof(*out) &&
        (bytes[offsetof(struct tui_fetch_status, is_done)] & ~1) == 0 &&
        (bytes[offsetof(struct tui_fetch_status, is_receiving)] & ~1) == 0)
        memcpy(out, bytes, sizeof(*out));
    out->why[sizeof(out->why) - 1] = '\0';
    free(bytes);
}

/* ---- setup and teardown ---------------------------------------------------------------------- */

/* Reports why the dashboard closed, if the user did not close it. */
static enum cli_exit report_disconnect(struct events *e, const struct daemon *daemon,
                                       enum di_err end)
{
    const char *name = daemon->is_rs ? "registration server" : "peer";

    if (end == DI_CLOSED) {
        events_info(e, "the %s has exited", name);
        return CLI_EXIT_OK;
    }
    return events_fail(e, CLI_EXIT_OPEN, "p2pdi top", di_err_text(end), "cannot monitor the %s",
                       name);
}

enum cli_exit top_daemon_show(struct events *e, const struct daemon *daemon, const char *state)
{
    struct top_daemon *d = calloc(1, sizeof(*d));
    struct tui_config cfg = {.kind = daemon->is_rs ? TUI_RS : TUI_PEER,
                             .title = daemon->directory,
                             .submit_command = on_command,
                             .cancel_downloads = on_cancel,
                             .select_peer = on_select_peer,
                             .read_document = on_read_document,
                             .start_fetch = on_fetch,
                             .fetch_status = on_fetch_status};
    enum cli_exit code = CLI_EXIT_OK;

    if (d == NULL)
        return report_disconnect(e, daemon, DI_NOMEM);
    d->fd = daemon->fd;
    buf_init(&d->in, MESSAGE_MAX);
    enum di_err err = top_screen_init(&d->screen);
    if (err == DI_OK)
        err = send_request(d, VIEWER_WATCH, 0, NULL, 0);
    if (err == DI_OK)
        err = thread_start(&d->thread, "top-local", receiver_main, d);
    if (err == DI_OK) {
        const struct search_worker_config worker_config = {.state_dir = state,
                                                           .library = daemon->directory,
                                                           .has_search_index = true,
                                                           .wake = d->screen.wake};
        struct search_worker *search_worker =
            daemon->is_rs ? NULL : search_worker_new(&worker_config, &cfg);
        code = top_screen_run(&d->screen, e, &cfg);
        search_worker_free(search_worker);
        lock_acquire(&d->screen.lock);
        err = d->close_reason;
        lock_release(&d->screen.lock);
    }
    net_local_hang_up(d->fd);
    thread_join(&d->thread);
    if (err != DI_OK && code == CLI_EXIT_OK)
        code = report_disconnect(e, daemon, err);
    top_screen_fini(&d->screen);
    buf_fini(&d->in);
    free(d->response_body);
    free(d);
    return code;
}
