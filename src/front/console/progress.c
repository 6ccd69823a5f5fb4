/* Shows the progress of `get`. The thread "progress" draws; the peer's threads update the counts. */
#include "p2pdi/front/console/progress.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define REDRAW_US (100 * CLOCK_US_PER_MS)
#define LOOK_US CLOCK_US_PER_S /* interval of the checks for a stall, if no bar is drawn */

bool progress_is_wanted(void)
{
    const char *term = getenv("TERM");
    return isatty(STDERR_FILENO) == 1 && term != NULL && strcmp(term, "dumb") != 0;
}

void progress_terminal_size(size_t *columns, size_t *rows)
{
    struct winsize w;
    bool known = ioctl(STDERR_FILENO, TIOCGWINSZ, &w) == 0 && w.ws_col > 0 && w.ws_row > 0;

    *columns = known ? w.ws_col : 80;
    *rows = known ? w.ws_row : 24;
}

/* Formats the time left without fractions of a second, which would only flicker. */
static void format_eta(char out[TEXT_HUMAN_SIZE], int64_t left_us)
{
    int64_t left_s = (left_us + CLOCK_US_PER_S - 1) / CLOCK_US_PER_S;
    if (left_s < 60)
        snprintf(out, TEXT_HUMAN_SIZE, "%ds", (int)left_s);
    else
        text_human_duration_us(left_s * CLOCK_US_PER_S, out);
}

static uint64_t rate_of(const struct progress_state *s)
{
    double seconds = s->elapsed_us > 0 ? (double)s->elapsed_us / 1e6 : 1e-6;
    uint64_t came = s->here.bytes > s->before.bytes ? s->here.bytes - s->before.bytes : 0;
    return (uint64_t)((double)came / seconds);
}

/*
 * Formats the line while the total is unknown: the documents found so far, and the progress of
 * receiving the peers' indexes and other lists.
 */
static void format_growing(char out[PROGRESS_LINE_SIZE], size_t columns,
                           const struct progress_state *s)
{
    char size[TEXT_HUMAN_SIZE], rate[TEXT_HUMAN_SIZE], line[PROGRESS_LINE_SIZE];
    int used = 0;
    if (s->total > 0) {
        text_human_bytes(s->here.bytes, size);
        text_human_bytes(rate_of(s), rate);
        used = snprintf(line, sizeof(line), "%zu of at least %zu file%s  %s  %s/s  ", s->finished,
                        s->total, s->total == 1 ? "" : "s", size, rate);
    }
    size_t at = used > 0 ? (size_t)used : 0;
    if (s->outlook.list_bytes > 0) {
        text_human_bytes(s->outlook.list_here, size);
        text_human_bytes(s->outlook.list_bytes, rate);
        snprintf(line + at, sizeof(line) - at, "receiving metadata: %s of %s", size, rate);
    } else {
        snprintf(line + at, sizeof(line) - at, "looking for holders");
    }
    snprintf(out, PROGRESS_LINE_SIZE, "%.*s", columns > 1 ? (int)columns - 1 : 0, line);
}

/* Returns the most bytes of a line. The last column stays free, so that the line does not wrap. */
static size_t line_limit(size_t columns)
{
    return columns > 0 && columns < PROGRESS_LINE_SIZE ? columns - 1 : 79;
}

static void format_stalled(char out[PROGRESS_LINE_SIZE], size_t columns,
                           const struct progress_state *s)
{
    char size[TEXT_HUMAN_SIZE], silent[TEXT_HUMAN_SIZE];

    text_human_bytes(s->here.bytes, size);
    format_eta(silent, s->silent_us);
    snprintf(out, PROGRESS_LINE_SIZE, "%zu/%zu files  %s  waiting for %s: no data for %s",
             s->finished, s->total, size, s->awaited, silent);
    out[line_limit(columns)] = '\0';
}

static void format_bar(char out[PROGRESS_LINE_SIZE], size_t columns, const struct progress_state *s)
{
    char size[TEXT_HUMAN_SIZE], rate[TEXT_HUMAN_SIZE], eta[TEXT_HUMAN_SIZE] = "-";
    double total = (double)s->total;
    double here = DI_MIN(s->here.documents, total);
    double came = here - s->before.documents;
    text_human_bytes(s->here.bytes, size);
    text_human_bytes(rate_of(s), rate);
    if (came > 0)
        format_eta(eta, (int64_t)((double)s->elapsed_us * (total - here) / came));
    int used = snprintf(out, PROGRESS_LINE_SIZE, "%zu/%zu files  %s  %s/s  eta %s  ", s->finished,
                        s->total, size, rate, eta);
    size_t end = used < 0 ? 0 : (size_t)used;
    size_t most = line_limit(columns);
    if (end + 12 <= most) {
        size_t room = most - end - 2;
        size_t filled = (size_t)((double)room * here / total);
        out[end++] = '[';
        memset(out + end, '#', filled);
        memset(out + end + filled, '.', room - filled);
        end += room;
        out[end++] = ']';
    }
    out[DI_MIN(end, most)] = '\0';
}

void progress_format(char out[PROGRESS_LINE_SIZE], size_t columns, const struct progress_state *s)
{
    if (s->awaited[0] != '\0')
        format_stalled(out, columns, s);
    else if (s->total == 0 || s->outlook.grows)
        format_growing(out, columns, s);
    else
        format_bar(out, columns, s);
}

/* Sums over the downloads in progress. */
struct running {
    struct progress_sum here, before;
    struct addr holder; /* the source of one of the downloads in progress */
};

static void add(struct progress_sum *sum, uint64_t bytes, uint64_t size_bytes)
{
    sum->bytes += bytes;
    if (size_bytes > 0)
        sum->documents += (double)bytes / (double)size_bytes;
}

static bool add_running(void *arg, const struct peer_transfer *t)
{
    struct running *running = arg;
    if (t->done)
        return true;
    add(&running->here, t->have_bytes, t->size_bytes);
    add(&running->before, t->before_bytes, t->size_bytes);
    running->holder = t->holder;
    return true;
}

uint64_t progress_bytes(struct progress *p, uint64_t running)
{
    lock_acquire(&p->lock);
    uint64_t bytes = p->bytes + running;
    lock_release(&p->lock);
    if (bytes > p->shown)
        p->shown = bytes;
    return p->shown;
}

/*
 * Puts the awaited holder into s if no data has arrived for a while. Without a bar, prints that
 * once for each stall.
 */
static void look_for_silence(struct progress *p, const struct running *running,
                             struct progress_state *s)
{
    struct sched_tried silent = {.holder = running->holder};
    uint64_t came = s->here.bytes + s->outlook.list_here + s->finished;
    int64_t now_us = clock_mono_us();
    if (came != p->came || p->moved_us == 0) {
        p->came = came;
        p->moved_us = now_us;
        p->is_told = false;
    }
    s->silent_us = now_us - p->moved_us;
    bool is_coming = running->holder.port != 0;
    if (s->silent_us < timeout_scaled(WAIT_TELL_SILENT) ||
        (!is_coming && peer_silent(p->peer, &silent, 1) == 0))
        return;
    addr_format(&silent.holder, s->awaited);
    if (!p->has_bar && is_coming && !p->is_told)
        events_say(p->events, "waiting for %s: no data received for %d s", s->awaited,
                   (int)(s->silent_us / CLOCK_US_PER_S));
    p->is_told = true;
}

static void draw(struct progress *p)
{
    char line[PROGRESS_LINE_SIZE];
    struct peer_status status;
    struct running running = {0};
    size_t columns = 0, rows = 0;

    peer_status(p->peer, &status);
    peer_walk_transfers(p->peer, add_running, &running);
    uint64_t shown = p->shown;
    running.here.bytes = progress_bytes(p, running.here.bytes);
    lock_acquire(&p->lock);
    size_t finished = p->finished;
    lock_release(&p->lock);
    running.here.documents += (double)finished;
    /* After a broken connection, bytes from this same run must not count as resumed. */
    if (running.before.bytes > p->before.bytes && running.before.bytes > shown)
        p->before = running.before;
    /* A document that is being stored is neither finished nor pending, so keep the largest sum. */
    if (finished + status.pending > p->total)
        p->total = finished + status.pending;
    struct progress_state state = {.finished = finished,
                                   .total = p->total,
                                   .here = running.here,
                                   .before = p->before,
                                   .elapsed_us = clock_mono_us() - p->start_us,
                                   .outlook =
                                       downloads_queue_growth(peer_modules(p->peer).downloads)};
    look_for_silence(p, &running, &state);
    if (!p->has_bar)
        return;
    progress_terminal_size(&columns, &rows);
    progress_format(line, columns, &state);
    events_bar(p->events, slice_of(line));
}

static void run(void *arg)
{
    struct progress *p = arg;
    bool stop = false;

    while (!stop) {
        draw(p);
        int64_t next_us = clock_mono_us() + (p->has_bar ? REDRAW_US : LOOK_US);
        lock_acquire(&p->lock);
        while (!p->stop && cond_wait_until(&p->wake, &p->lock, next_us))
            ;
        stop = p->stop;
        lock_release(&p->lock);
    }
}

void progress_init(struct progress *p, struct events *e)
{
    *p = (struct progress){.events = e};
    lock_init(&p->lock);
    cond_init(&p->wake);
}

enum di_err progress_start(struct progress *p, struct peer *peer, bool has_bar)
{
    lock_acquire(&p->lock); /* p may have been used for an earlier download */
    p->stop = p->is_told = false;
    p->finished = p->total = 0;
    p->bytes = p->shown = p->came = 0;
    lock_release(&p->lock);
    p->before = (struct progress_sum){0};
    p->moved_us = 0;
    p->peer = peer;
    p->has_bar = has_bar;
    p->start_us = clock_mono_us();
    return thread_start(&p->thread, "progress", run, p);
}

void progress_stop(struct progress *p)
{
    lock_acquire(&p->lock);
    p->stop = true;
    cond_signal(&p->wake);
    lock_release(&p->lock);
    thread_join(&p->thread);
    if (p->has_bar)
        events_bar(p->events, (struct slice){"", 0});
}

void progress_fini(struct progress *p)
{
    cond_fini(&p->wake);
    lock_fini(&p->lock);
}

void progress_on_event(struct progress *p, const struct peer_event *ev)
{
    if (ev->kind != PEER_EV_DONE && ev->kind != PEER_EV_FAILED)
        return;
    lock_acquire(&p->lock);
    p->finished++;
    if (ev->kind == PEER_EV_DONE)
        p->bytes += ev->bytes;
    lock_release(&p->lock);
}
