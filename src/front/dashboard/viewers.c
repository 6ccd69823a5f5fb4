/*
 * Sends snapshots to `p2pdi top` over a local socket, and answers its requests. Runs in the thread
 * "viewers"; the main thread and the thread "signals" start and stop it.
 */
#include "p2pdi/front/dashboard/viewers.h"

#include "p2pdi/front/console/signals.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/base/version.h"
#include "p2pdi/common/net/local.h"
#include "p2pdi/front/dashboard/snapshot_codec.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define VIEWERS_MAX 8
#define FRAME_US (100 * CLOCK_US_PER_MS)
#define REQUEST_MAX ((size_t)16 << 20)
#define MESSAGE_MAX ((size_t)1 << 30)
#define READ_BYTES 4096

struct viewer {
    int fd;
    bool watches;          /* the viewer has subscribed to snapshots */
    struct buf in;         /* the part of a request that has come */
    struct buf out;        /* the bytes that wait for room in the socket */
    struct snapshot *seen; /* the last snapshot that was sent; NULL: none yet */
};

struct viewers {
    struct viewers_config cfg;
    int listener;

    struct lock lock; /* guards what follows */
    struct thread thread;
    bool running, stop;

    /* Only the thread "viewers" uses the rest. */
    struct viewer viewer[VIEWERS_MAX];
    size_t count;
    bool begun;        /* cfg.begin was called, and cfg.end has not succeeded */
    int64_t looked_us; /* when the last snapshot was taken */
    bool news;         /* something has changed since the last snapshot */
    bool busy;         /* downloads are running; their progress causes no wake-up */
};

/* ---- messages -------------------------------------------------------------------------------- */

static void greet(const struct viewers *v, struct viewer *w)
{
    char address[ADDR_TEXT_SIZE];

    addr_format(&v->cfg.addr, address);
    buf_printf(&w->out, "%s %s %08" PRIx32 " %s %s %s\n", VIEWERS_GREETING, p2pdi_version(),
               snapshot_codec_layout(), v->cfg.screen.kind == TUI_RS ? "rs" : "peer", address,
               v->cfg.place);
}

static void send_snapshot(struct viewer *w, struct snapshot *s)
{
    struct viewer_message head = {.request = VIEWER_WATCH};
    size_t at = w->out.len;

    buf_append(&w->out, &head, sizeof(head));
    snapshot_codec_write(&w->out, w->seen, s);
    if (buf_status(&w->out) != DI_OK)
        return; /* send_to closes the connection */
    head.len = w->out.len - at - sizeof(head);
    memcpy(w->out.data + w->out.start + at, &head, sizeof(head));
    snapshot_unref(w->seen);
    atomic_fetch_add(&s->refs, 1);
    w->seen = s;
}

static void answer(struct viewer *w, const struct viewer_message *request, enum di_err err,
                   const void *bytes, size_t len)
{
    struct viewer_message head = *request;

    head.err = (uint32_t)err;
    head.len = len;
    buf_append(&w->out, &head, sizeof(head));
    buf_append(&w->out, bytes, len);
}

/* ---- requests -------------------------------------------------------------------------------- */

static void answer_cancel(const struct tui_config *screen, struct viewer *w,
                          const struct viewer_message *m, const char *sent)
{
    const size_t len = (size_t)m->len;
    void *ranges = malloc(len + 1);

    if (ranges == NULL)
        return;
    memcpy(ranges, sent, len); /* `sent` may be misaligned */
    const struct tui_cancelled c =
        screen->cancel(screen->ctx, ranges, len / sizeof(struct rfc_range));
    /* The `top` of 1.6.0 reads any answer that is longer than the count as 0. */
    answer(w, m, DI_OK, &c, c.count > 0 ? sizeof(c.count) : sizeof(c.count) + 1);
    free(ranges);
}

static void answer_open(const struct tui_config *screen, struct viewer *w,
                        const struct viewer_message *m)
{
    char *bytes = NULL;
    size_t len = 0;
    const enum di_err err = screen->open(screen->ctx, m->number, &bytes, &len);

    answer(w, m, err, bytes, err == DI_OK ? len : 0);
    free(bytes);
}

/* Handles a viewer's request. An RS answers only VIEWER_WATCH, since it lacks the other callbacks. */
static void on_request(struct viewers *v, struct viewer *w, const struct viewer_message *m,
                       const char *sent)
{
    const struct tui_config *screen = &v->cfg.screen;

    if (m->request == VIEWER_WATCH) {
        if (!v->begun)
            v->begun = v->cfg.begin(screen->ctx);
        w->watches = v->begun;
        if (!v->begun)
            net_local_hang_up(w->fd);
    } else if (!v->begun || screen->kind != TUI_PEER) {
        return;
    } else if (m->request == VIEWER_COMMAND && m->len > 0 && sent[m->len - 1] == '\0') {
        screen->command(screen->ctx, sent);
    } else if (m->request == VIEWER_CHOOSE) {
        screen->choose(screen->ctx, m->number);
    } else if (m->request == VIEWER_FETCH) {
        screen->fetch(screen->ctx, m->number);
    } else if (m->request == VIEWER_CANCEL) {
        answer_cancel(screen, w, m, sent);
    } else if (m->request == VIEWER_OPEN) {
        answer_open(screen, w, m);
    } else if (m->request == VIEWER_FETCHED) {
        struct tui_fetch fetch;

        screen->fetched(screen->ctx, m->number, &fetch);
        answer(w, m, DI_OK, &fetch, sizeof(fetch));
    }
}

/* ---- connections ----------------------------------------------------------------------------- */

static void drop(struct viewers *v, size_t i)
{
    struct viewer *w = &v->viewer[i];

    close(w->fd);
    buf_fini(&w->in);
    buf_fini(&w->out);
    snapshot_unref(w->seen);
    *w = v->viewer[--v->count];
}

/* Reads from a viewer, and handles its complete requests. false: the viewer is gone. */
static bool receive(struct viewers *v, struct viewer *w)
{
    struct viewer_message m;
    char *to = buf_reserve(&w->in, READ_BYTES);
    ssize_t n = to == NULL ? 0 : read(w->fd, to, READ_BYTES);

    if (n <= 0)
        return n < 0 && (errno == EAGAIN || errno == EINTR);
    buf_commit(&w->in, (size_t)n);
    while (w->in.len >= sizeof(m)) {
        memcpy(&m, buf_bytes(&w->in), sizeof(m));
        if (m.len > REQUEST_MAX)
            return false;
        if (w->in.len - sizeof(m) < m.len)
            break;
        on_request(v, w, &m, buf_bytes(&w->in) + sizeof(m));
        buf_consume(&w->in, sizeof(m) + (size_t)m.len);
    }
    return true;
}

/* Sends as much as the socket takes. false: the viewer is gone, or there is no memory. */
static bool send_to(struct viewer *w)
{
    while (w->out.len > 0 && buf_status(&w->out) == DI_OK) {
        ssize_t n = write(w->fd, buf_bytes(&w->out), w->out.len);

        if (n < 0 && errno != EINTR)
            return errno == EAGAIN;
        buf_consume(&w->out, n > 0 ? (size_t)n : 0);
    }
    if (buf_status(&w->out) != DI_OK)
        return false;
    buf_fini(&w->out); /* the first message may have been large */
    return true;
}

/*
 * Accepts new viewers. false: the thread should end. If a viewer connects after that, a signal
 * starts the thread again.
 */
static bool take_viewers(struct viewers *v)
{
    int fd = -1;

    lock_acquire(&v->lock);
    while (!v->stop && (fd = net_local_accept(v->listener)) >= 0) {
        if (v->count == VIEWERS_MAX) {
            close(fd);
            continue;
        }
        struct viewer *w = &v->viewer[v->count++];
        *w = (struct viewer){.fd = fd};
        buf_init(&w->in, REQUEST_MAX);
        buf_init(&w->out, MESSAGE_MAX);
        greet(v, w);
    }
    if (v->count == 0 && v->begun)
        v->begun = !v->cfg.end(v->cfg.screen.ctx);
    v->running = !v->stop && (v->count > 0 || v->begun);
    bool goes_on = v->running;
    lock_release(&v->lock);
    return goes_on;
}

/* ---- the thread ------------------------------------------------------------------------------ */

/* Returns when the next snapshot is due; INT64_MAX while no viewer is ready for one. */
static int64_t next_look_us(const struct viewers *v)
{
    bool ready = false;

    for (size_t i = 0; i < v->count; i++) {
        const struct viewer *w = &v->viewer[i];

        if (!w->watches || w->out.len > 0)
            continue;
        if (w->seen == NULL)
            return 0;
        ready = true;
    }
    if (!ready)
        return INT64_MAX;
    return v->looked_us + (v->news || v->busy ? FRAME_US : CLOCK_US_PER_S);
}

/* Sends a new snapshot to each viewer that has read the last one. */
static void look(struct viewers *v)
{
    v->looked_us = clock_mono_us();
    v->news = false;
    struct snapshot *s = v->cfg.screen.snapshot(v->cfg.screen.ctx);
    if (s == NULL)
        return;
    v->busy = s->content.peer.active > 0;
    for (size_t i = 0; i < v->count; i++) {
        struct viewer *w = &v->viewer[i];

        if (w->watches && w->out.len == 0 && (w->seen == NULL || w->seen->version != s->version))
            send_snapshot(w, s);
    }
    snapshot_unref(s);
}

static int poll_timeout_ms(const struct viewers *v)
{
    const int64_t next_us = next_look_us(v);
    const int64_t left_us = next_us - clock_mono_us();

    if (v->count == 0) /* the viewers are gone, but one of their commands still runs */
        return 1000;
    if (next_us == INT64_MAX)
        return -1;
    return left_us <= 0 ? 0 : (int)(left_us / 1000) + 1;
}

/* Waits for the sockets, a wake-up, or the time of the next snapshot. Then reads and writes. */
static void wait_and_answer(struct viewers *v)
{
    struct pollfd fds[VIEWERS_MAX + 2] = {{.fd = v->listener, .events = POLLIN},
                                          {.fd = v->cfg.wake.fd, .events = POLLIN}};
    const int timeout_ms = poll_timeout_ms(v);

    for (size_t i = 0; i < v->count; i++)
        fds[i + 2] = (struct pollfd){
            .fd = v->viewer[i].fd, .events = (short)(v->viewer[i].out.len > 0 ? POLLOUT : POLLIN)};
    if (poll(fds, (nfds_t)v->count + 2, timeout_ms) < 0 && errno != EINTR)
        clock_retry_sleep();
    if (fds[1].revents != 0) {
        wake_fd_clear(v->cfg.wake);
        v->news = true;
    }
    for (size_t i = v->count; i-- > 0;) {
        bool readable = (fds[i + 2].revents & ~POLLOUT) != 0;

        if ((readable && !receive(v, &v->viewer[i])) || !send_to(&v->viewer[i]))
            drop(v, i);
    }
}

static void serve(void *arg)
{
    struct viewers *v = arg;

    while (take_viewers(v)) {
        if (clock_mono_us() >= next_look_us(v))
            look(v);
        wait_and_answer(v);
    }
    while (v->count > 0)
        drop(v, v->count - 1);
}

/* Called when a viewer connects. Starts the thread, unless it is running already. */
static void on_ready(void *arg)
{
    struct viewers *v = arg;

    lock_acquire(&v->lock);
    if (!v->running && !v->stop) {
        thread_join(&v->thread); /* the previous thread has ended, or is about to */
        v->running = thread_start(&v->thread, "viewers", serve, v) == DI_OK;
    }
    lock_release(&v->lock);
}

/* ---- start and end --------------------------------------------------------------------------- */

enum di_err viewers_start(const struct viewers_config *cfg, struct viewers **out)
{
    struct viewers *v = calloc(1, sizeof(*v));

    if (v == NULL)
        return DI_NOMEM;
    v->cfg = *cfg;
    lock_init(&v->lock);
    signals_on_ready(on_ready, v);
    lock_acquire(&v->lock); /* on_ready waits until the socket is known */
    enum di_err err = net_local_listen(cfg->state, VIEWERS_SOCKET, &v->listener);
    lock_release(&v->lock);
    if (err == DI_OK) {
        *out = v;
        return err;
    }
    signals_on_ready(NULL, NULL);
    lock_fini(&v->lock);
    free(v);
    return err;
}

void viewers_stop(struct viewers *v)
{
    if (v == NULL)
        return;
    signals_on_ready(NULL, NULL);
    lock_acquire(&v->lock);
    v->stop = true;
    lock_release(&v->lock);
    wake_fd_signal(v->cfg.wake);
    thread_join(&v->thread);
    net_local_close(v->listener, v->cfg.state, VIEWERS_SOCKET);
    lock_fini(&v->lock);
    free(v);
}
