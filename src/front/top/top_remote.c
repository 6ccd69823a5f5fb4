/*
 * Shows a remote peer or RS, using its responses to ordinary requests: its peer list or its index.
 * The "top-remote" thread long-polls for changes, "reader-fetch" downloads the document that the
 * user opens, and the main thread draws.
 */
#include "p2pdi/front/top/top.h"

#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/dashboard/top_screen.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/oneshot.h"
#include "p2pdi/common/net/keys.h"
#include "p2pdi/common/net/stream.h"
#include "p2pdi/lookup/lookup.h"
#include "p2pdi/peer/peer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LONG_POLL_S 10 /* how long the remote end may hold a long poll */
/* The full peer list is fetched at this interval, since a renewed TTL does not end a long poll. */
#define FULL_LIST_INTERVAL_US (15 * CLOCK_US_PER_S)
#define FULL_INDEX_INTERVAL_US (60 * CLOCK_US_PER_S)
#define RETRY_DELAY_US (5 * CLOCK_US_PER_S) /* delay after a failed request */
#define ADDRESSES_MAX 8
#define BUSY_TRIES 10

/* The last document that the user opened. */
struct remote_document {
    uint32_t rfc; /* 0: none. Only the main thread changes rfc, is_cancelled and thread. */
    atomic_bool is_cancelled;
    struct thread thread;
    /* The fields below are guarded by screen.lock. */
    bool is_done;
    bool has_signed_list; /* a signed list is in use, and may rule out the peer's copy */
    enum di_err err;
    char *bytes;
    size_t len;
};

struct top_remote {
    struct top_screen screen; /* must be first: it is the context of all callbacks */
    struct remote_document document;
    struct events *trace_events; /* NULL: messages are not traced */
    struct oneshot *client;
    struct thread thread;
    struct addr addr;
    bool is_rs;
    bool should_stop; /* guarded by the screen's lock */
    /* Once the "top-remote" thread is running, only it uses the fields below. */
    struct oneshot_poll_state poll_state;
    int64_t last_full_list_us;          /* when the full list was last requested */
    struct snap_builder incoming_board; /* collects the list that is being received */
    bool is_out_of_memory;              /* some rows could not be added */
};

/* ---- received lists -------------------------------------------------------------------------- */

static bool add_peer_record(void *arg, const struct wire_peer_row *from)
{
    struct top_remote *f = arg;
    struct snap_record *row = rows_append(&f->incoming_board.content.records);

    f->is_out_of_memory = row == NULL;
    if (row != NULL)
        *row = (struct snap_record){.peer_id = from->peer_id,
                                    .registration_count = from->registration_count,
                                    .addr = from->addr,
                                    .is_active = from->is_active,
                                    .is_dead = from->is_dead,
                                    .allows_tunnels = from->tunnel.tag != 0,
                                    .reachable = (enum snap_reachable)from->reachable,
                                    .expires_at_us = clock_mono_us() + from->ttl_s * CLOCK_US_PER_S,
                                    .last_registered_s = from->last_registered_s};
    return row != NULL;
}

/*
 * Finds or adds the holder's row. An index has no peer IDs, so holders are numbered in order of
 * appearance. Returns NULL if out of memory.
 */
static struct snap_peer *find_or_add_holder(struct rows *peers, const struct addr *a)
{
    for (size_t i = 0; i < peers->count; i++)
        if (addr_equal(&((const struct snap_peer *)rows_at(peers, i))->addr, a))
            return rows_edit(peers, i);

    struct snap_peer *p = rows_append(peers);

    if (p != NULL)
        *p = (struct snap_peer){.peer_id = (uint32_t)peers->count, .addr = *a};
    return p;
}

/* Returns the last row if it is for this RFC, or else appends a row. NULL if out of memory. */
static struct snap_rfc *find_or_add_document(struct rows *rfcs, const struct wire_index_row *from)
{
    struct snap_rfc *row = rfcs->count == 0 ? NULL : rows_edit(rfcs, rfcs->count - 1);

    if (row != NULL && row->rfc == from->rfc)
        return row;
    row = rows_append(rfcs);
    if (row != NULL)
        *row = (struct snap_rfc){.rfc = from->rfc,
                                 .size_bytes = from->size_bytes,
                                 .title = shared_text_new(slice_of(from->title))};
    return row;
}

/* Adds a row of the received index, which has one row per RFC and holder, grouped by RFC. */
static bool add_index_row(void *arg, const struct wire_index_row *from)
{
    struct top_remote *f = arg;
    struct snap_content *c = &f->incoming_board.content;
    struct snap_rfc *row = find_or_add_document(&c->rfcs, from);

    f->is_out_of_memory = row == NULL;
    if (row == NULL)
        return false;
    if (addr_equal(&from->holder, &f->addr)) {
        if (row->state != SNAP_RFC_HELD)
            c->peer.held_count++;
        row->state = SNAP_RFC_HELD;
        return true;
    }

    struct snap_peer *holder = find_or_add_holder(&c->peers, &from->holder);

    f->is_out_of_memory = holder == NULL;
    if (holder == NULL)
        return false;
    holder->document_count++;
    if (row->holder_count < SNAP_HOLDERS_MAX)
        row->holder_ids[row->holder_count] = holder->peer_id;
    row->holder_count++;
    return true;
}

/* ---- updating the dashboard ------------------------------------------------------------------ */

/* Moves the rows of `from` into `to`, replacing its contents, and advances its version. */
static void move_rows(struct rows *from, struct rows *to)
{
    from->version += to->version;
    rows_fini(to);
    *to = *from;
    rows_init(from, to->type);
}

static void publish_list(struct top_remote *f)
{
    struct snap_content *c = &f->screen.board.content, *next = &f->incoming_board.content;

    lock_acquire(&f->screen.lock);
    move_rows(&next->records, &c->records);
    move_rows(&next->rfcs, &c->rfcs);
    move_rows(&next->peers, &c->peers);
    c->rs.is_remote_view = c->peer.is_remote_view = true;
    c->rs.addr = c->peer.addr = f->addr;
    c->rs.active_peer_count = c->rs.known_peer_count = c->records.count;
    c->peer.known_count = c->rfcs.count;
    c->peer.held_count = next->peer.held_count;
    snap_builder_mark_changed(&f->screen.board);
    f->screen.has_data = true;
    top_screen_notify_locked(&f->screen);
    lock_release(&f->screen.lock);
}

/* Polls the remote peer list or index, and publishes it if it has changed. */
static enum di_err poll_remote(struct top_remote *f)
{
    int64_t now_us = clock_mono_us();
    int64_t until_us =
        now_us + timeout_scaled(WAIT_CALL) + f->poll_state.long_poll_s * CLOCK_US_PER_S;

    if (now_us - f->last_full_list_us >=
        (f->is_rs ? FULL_LIST_INTERVAL_US : FULL_INDEX_INTERVAL_US)) {
        f->poll_state.version[0] = '\0';
        f->last_full_list_us = now_us;
    }
    snap_builder_fini(&f->incoming_board);
    snap_builder_init(&f->incoming_board);
    f->is_out_of_memory = false;

    enum di_err err;

    if (f->is_rs)
        err = oneshot_poll_peers(f->client, &f->addr, &f->poll_state, until_us, add_peer_record, f);
    else
        err = oneshot_poll_index(f->client, &f->addr, &f->poll_state, until_us, add_index_row, f);
    if (f->is_out_of_memory)
        return DI_NOMEM;
    if (err != DI_OK)
        return err;
    if (f->poll_state.has_changed)
        publish_list(f);
    return DI_OK;
}

static void log_line(struct top_remote *f, enum snap_level level, struct slice text)
{
    lock_acquire(&f->screen.lock);
    snap_builder_log(&f->screen.board, level, clock_wall_s(), text);
    top_screen_notify_locked(&f->screen);
    lock_release(&f->screen.lock);
}

/* Writes a line of --trace output to the log pane. */
static void on_line(void *arg, enum log_level level, struct slice line)
{
    (void)level;
    log_line(arg, SNAP_DEBUG, line);
}

/* Sleeps for `us`. Returns false if the user has quit. */
static bool sleep_unless_stopped(struct top_remote *f, int64_t us)
{
    int64_t until_us = clock_mono_us() + us;

    lock_acquire(&f->screen.lock);
    while (!f->should_stop && cond_wait_until(&f->screen.changed, &f->screen.lock, until_us))
        continue;
    bool should_continue = !f->should_stop;
    lock_release(&f->screen.lock);
    return should_continue;
}

/* Logs the loss or recovery of the connection, and displays the error until it recovers. */
static void report_connection_state(struct top_remote *f, enum di_err err)
{
    struct snap_peer_status *s = &f->screen.board.content.peer;
    char text[160] = "connection restored";

    if (err != DI_OK)
        snprintf(text, sizeof(text), "no response: %s", di_err_text(err));
    lock_acquire(&f->screen.lock);
    shared_text_unref(s->rs_error);
    shared_text_unref(s->rs_hint);
    s->rs_error = s->rs_hint = NULL;
    if (err != DI_OK) {
        s->rs_error = shared_text_new(slice_of(text));
        s->rs_hint = shared_text_new(SLICE("this view is out of date until the responses resume"));
    }
    snap_builder_mark_changed(&f->screen.board);
    lock_release(&f->screen.lock);
    log_line(f, err == DI_OK ? SNAP_INFO : SNAP_WARN, slice_of(text));
}

static void poll_main(void *arg)
{
    struct top_remote *f = arg;
    enum di_err before = DI_OK;

    f->poll_state.long_poll_s = LONG_POLL_S;
    while (sleep_unless_stopped(f, before == DI_OK ? 0 : RETRY_DELAY_US)) {
        int64_t start_us = clock_mono_us();
        enum di_err err = poll_remote(f);

        if (err != before && err != DI_CANCELLED)
            report_connection_state(f, err);
        before = err;
        /* Poll at most once per second, even if each long poll returns immediately. */
        if (err == DI_OK && !sleep_unless_stopped(f, start_us + CLOCK_US_PER_S - clock_mono_us()))
            return;
    }
}

/* ---- dashboard callbacks --------------------------------------------------------------------- */

static void on_command(void *ctx, const char *line)
{
    (void)line;
    log_line(
        ctx, SNAP_RESULT,
        SLICE("this view is read-only; to download RFCs, run p2pdi get with the same options"));
}

static void on_select_peer(void *ctx, uint32_t peer)
{
    (void)ctx;
    (void)peer;
}

static void finish_download_locked(struct top_remote *f, enum di_err err)
{
    f->document.err = err;
    f->document.is_done = true;
    top_screen_notify_locked(&f->screen);
}

static bool walk_single_peer(void *arg, const struct lookup_peer_walk *walk)
{
    const struct top_remote *f = arg;

    (void)walk->visit(walk->arg, &(struct wire_peer_row){.addr = f->addr});
    return true;
}

static bool is_download_cancelled(void *arg)
{
    return ((struct top_remote *)arg)->document.is_cancelled;
}

static void download_main(void *arg)
{
    struct top_remote *f = arg;
    const struct lookup_config cfg = {.arg = f,
                                      .walk_peers = walk_single_peer,
                                      .may_fetch_text = true,
                                      .trace = f->trace_events != NULL ? events_trace : NULL,
                                      .trace_arg = f->trace_events,
                                      .is_cancelled = is_download_cancelled};
    struct lookup_rfc doc = {.rfc = f->document.rfc};
    struct lookup *c = NULL;
    enum di_err err = lookup_new(&cfg, &c);

    if (err == DI_OK)
        err = lookup_open(c, LOOKUP_BYTES, &doc);
    if (err == DI_OK)
        err = doc.text_err;
    lock_acquire(&f->screen.lock);
    f->document.len = doc.bytes.len;
    if (err == DI_OK && (f->document.bytes = malloc(doc.bytes.len + 1)) == NULL)
        err = DI_NOMEM;
    if (err == DI_OK)
        memcpy(f->document.bytes, buf_bytes(&doc.bytes), doc.bytes.len);
    f->document.has_signed_list = doc.signed_status != LOOKUP_NOT_TRUSTING;
    finish_download_locked(f, err);
    lock_release(&f->screen.lock);
    lookup_close(&doc);
    lookup_free(c);
}

static void discard_document(struct top_remote *f)
{
    f->document.is_cancelled = true;
    thread_join(&f->document.thread);
    free(f->document.bytes);
    f->document = (struct remote_document){0};
}

static bool is_downloading(struct top_remote *f, uint32_t rfc)
{
    lock_acquire(&f->screen.lock);
    bool result = f->document.rfc == rfc && !f->document.is_done;
    lock_release(&f->screen.lock);
    return result;
}

static void on_fetch(void *ctx, uint32_t rfc)
{
    struct top_remote *f = ctx;

    if (is_downloading(f, rfc))
        return;
    discard_document(f);
    f->document.rfc = rfc;
    const enum di_err err = thread_start(&f->document.thread, "reader-fetch", download_main, f);
    if (err == DI_OK)
        return;
    lock_acquire(&f->screen.lock);
    finish_download_locked(f, err);
    lock_release(&f->screen.lock);
}

/* The dashboard only ever cancels the document that it is waiting for. */
static struct tui_cancel_result on_cancel(void *ctx, const struct rfc_range *ranges, size_t count)
{
    if (count == 0 || !is_downloading(ctx, ranges[0].first))
        return (struct tui_cancel_result){0};
    discard_document(ctx);
    return (struct tui_cancel_result){.count = 1};
}

static void on_fetch_status(void *ctx, uint32_t rfc, struct tui_fetch_status *out)
{
    struct top_remote *f = ctx;

    lock_acquire(&f->screen.lock);
    *out = (struct tui_fetch_status){.rfc = rfc,
                                     .is_done = f->document.is_done || f->document.rfc != rfc};
    if (f->document.rfc != rfc)
        snprintf(out->why, sizeof(out->why), "Another document was opened in the meantime.");
    else if (f->document.err == DI_NOT_FOUND)
        snprintf(out->why, sizeof(out->why), "The peer has no plain-text copy of this RFC%s.",
                 f->document.has_signed_list ? " that matches the signed list" : "");
    else if (f->document.err != DI_OK)
        snprintf(out->why, sizeof(out->why), "Cannot read this RFC: %s.",
                 di_err_text(f->document.err));
    lock_release(&f->screen.lock);
}

/* Transfers ownership of the document to the caller, if it has arrived. */
static enum di_err on_read_document(void *ctx, uint32_t rfc, char **bytes, size_t *len)
{
    struct top_remote *f = ctx;

    if (f->document.rfc != rfc || is_downloading(f, rfc) || f->document.bytes == NULL)
        return DI_NOT_FOUND;
    *bytes = f->document.bytes;
    *len = f->document.len;
    f->document.bytes = NULL;
    return DI_OK;
}

/* ---- setup and teardown ---------------------------------------------------------------------- */

static const char *connection_error_hint(enum di_err err, bool resolved)
{
    if (net_keys_error_hint(err) != NULL)
        return net_keys_error_hint(err);
    if (!resolved)
        return "check the host name, or use an IP address";
    switch (err) {
    case DI_BUSY:
        return "run the same command again later";
    case DI_REFUSED:
        return "check that the port is correct and that p2pdi is running on that host";
    case DI_PROTOCOL:
        return "check the port; to list every peer's port, run p2pdi peers";
    default:
        return "check the network and the firewall on that host";
    }
}

static enum cli_exit report_failure(struct events *e, const char *name, enum di_err err,
                                    bool resolved)
{
    const char *why = di_err_text(err);

    if (!resolved)
        why = "the host name cannot be resolved";
    else if (err == DI_PROTOCOL)
        why = "the service at that address is not a p2pdi peer or server";
    return events_fail(e, CLI_EXIT_RS, connection_error_hint(err, resolved), why,
                       "cannot monitor %.200s", name);
}

/* Resolves the address, and determines whether a peer or an RS is listening there. */
static enum di_err detect_service(struct top_remote *f, struct slice host, uint16_t port)
{
    struct addr list[ADDRESSES_MAX];
    char name[256];
    size_t count = 0;

    snprintf(name, sizeof(name), "%.*s", (int)(host.n < sizeof(name) ? host.n : 0), host.p);
    enum di_err err =
        net_resolve(host.n == 0 ? "127.0.0.1" : name, port, list, ADDRESSES_MAX, &count);
    if (err != DI_OK || count == 0)
        return err != DI_OK ? err : DI_NOT_FOUND;
    if (count > 1)
        (void)net_prefer_reachable(list, count, clock_mono_us() + timeout_scaled(WAIT_PROMPT));
    f->addr = list[0];
    f->is_rs = true;
    err = poll_remote(f);
    if (err != DI_PROTOCOL)
        return err;
    f->is_rs = false;
    /* A peer that knows very many documents may still be busy generating its index. */
    for (int i = 0; i < BUSY_TRIES && signals_exit_code() == 0; i++) {
        err = poll_remote(f);
        if (err != DI_BUSY)
            break;
        (void)sleep_unless_stopped(f, CLOCK_US_PER_S);
    }
    return err;
}

static void cancel_client(void *arg)
{
    oneshot_cancel(arg);
}

enum cli_exit top_remote_show(const struct options *o, struct events *e, struct slice host,
                              uint16_t port)
{
    struct top_remote *f = calloc(1, sizeof(*f));
    struct tui_config cfg = {.submit_command = on_command,
                             .cancel_downloads = on_cancel,
                             .select_peer = on_select_peer,
                             .read_document = on_read_document,
                             .start_fetch = on_fetch,
                             .fetch_status = on_fetch_status};
    enum cli_exit code = CLI_EXIT_OK;

    if (f == NULL)
        return report_failure(e, o->args[0], DI_NOMEM, true);
    f->last_full_list_us = -FULL_LIST_INTERVAL_US;
    f->trace_events = options_flag(o, OPT_TRACE) ? e : NULL;
    enum di_err err = top_screen_init(&f->screen);
    if (err == DI_OK)
        err =
            oneshot_new(f->trace_events != NULL ? events_trace : NULL, f->trace_events, &f->client);
    if (err == DI_OK) {
        signals_set_exit_callback(cancel_client, f->client);
        err = detect_service(f, host, port);
        signals_set_exit_callback(NULL, NULL);
    }
    cfg.kind = f->is_rs ? TUI_RS : TUI_PEER;
    if (err == DI_OK)
        err = thread_start(&f->thread, "top-remote", poll_main, f);
    if (err == DI_OK) {
        f->screen.on_line = on_line;
        code = top_screen_run(&f->screen, e, &cfg);
    } else {
        code = signals_exit_or(report_failure(e, o->args[0], err, !addr_is_any(&f->addr)));
    }
    lock_acquire(&f->screen.lock);
    f->should_stop = true;
    top_screen_notify_locked(&f->screen);
    lock_release(&f->screen.lock);
    if (f->client != NULL)
        oneshot_cancel(f->client);
    thread_join(&f->thread);
    oneshot_free(f->client);
    discard_document(f);
    top_screen_fini(&f->screen);
    snap_builder_fini(&f->incoming_board);
    free(f);
    return code;
}
