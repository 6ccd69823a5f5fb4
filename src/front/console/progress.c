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
#define STALL_CHECK_US CLOCK_US_PER_S /* interval between stall checks if no bar is drawn */

bool progress_is_supported(void)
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
        text_format_duration_us(left_s * CLOCK_US_PER_S, out);
}

static uint64_t average_rate(const struct progress_state *s)
{
    double seconds = s->elapsed_us > 0 ? (double)s->elapsed_us / 1e6 : 1e-6;
    uint64_t new_bytes =
        s->received.bytes > s->resumed.bytes ? s->received.bytes - s->resumed.bytes : 0;
    return (uint64_t)((double)new_bytes / seconds);
}

/*
 * Formats the line while the total is unknown: the documents found so far, and the progress of
 * receiving the peers' indexes and other lists.
 */
static void format_unknown_total(char out[PROGRESS_LINE_SIZE], size_t columns,
                                 const struct progress_state *s)
{
    char size[TEXT_HUMAN_SIZE], rate[TEXT_HUMAN_SIZE], line[PROGRESS_LINE_SIZE];
    int used = 0;
    if (s->total_count > 0) {
        text_format_bytes(s->received.bytes, size);
        text_format_bytes(average_rate(s), rate);
        used =
            snprintf(line, sizeof(line), "%zu of at least %zu file%s  %s  %s/s  ",
                     s->finished_count, s->total_count, s->total_count == 1 ? "" : "s", size, rate);
    }
    size_t at = used > 0 ? (size_t)used : 0;
    if (s->growth.list_bytes > 0) {
        text_format_bytes(s->growth.list_received_bytes, size);
        text_format_bytes(s->growth.list_bytes, rate);
        snprintf(line + at, sizeof(line) - at, "receiving metadata: %s of %s", size, rate);
    } else {
        snprintf(line + at, sizeof(line) - at, "looking for holders");
    }
    snprintf(out, PROGRESS_LINE_SIZE, "%.*s", columns > 1 ? (int)columns - 1 : 0, line);
}

/*
 * Returns the maximum line length in bytes. The last column stays empty, so that the line does not
 * wrap.
 */
static size_t line_limit(size_t columns)
{
    return columns > 0 && columns < PROGRESS_LINE_SIZE ? columns - 1 : 79;
}

static void format_stalled(char out[PROGRESS_LINE_SIZE], size_t columns,
                           const struct progress_state *s)
{
    char size[TEXT_HUMAN_SIZE], silent[TEXT_HUMAN_SIZE];

    text_format_bytes(s->received.bytes, size);
    format_eta(silent, s->stalled_us);
    snprintf(out, PROGRESS_LINE_SIZE, "%zu/%zu files  %s  waiting for %s: no data for %s",
             s->finished_count, s->total_count, size, s->stalled_holder, silent);
    out[line_limit(columns)] = '\0';
}

static void format_bar(char out[PROGRESS_LINE_SIZE], size_t columns, const struct progress_state *s)
{
    char size[TEXT_HUMAN_SIZE], rate[TEXT_HUMAN_SIZE], eta[TEXT_HUMAN_SIZE] = "-";
    double total = (double)s->total_count;
    double received = DI_MIN(s->received.documents, total);
    double new_documents = received - s->resumed.documents;
    text_format_bytes(s->received.bytes, size);
    text_format_bytes(average_rate(s), rate);
    if (new_documents > 0)
        format_eta(eta, (int64_t)((double)s->elapsed_us * (total - received) / new_documents));
    int used = snprintf(out, PROGRESS_LINE_SIZE, "%zu/%zu files  %s  %s/s  eta %s  ",
                        s->finished_count, s->total_count, size, rate, eta);
    size_t end = used < 0 ? 0 : (size_t)used;
    size_t max_len = line_limit(columns);
    if (end + 12 <= max_len) {
        size_t room = max_len - end - 2;
        size_t filled = (size_t)((double)room * received / total);
        out[end++] = '[';
        memset(out + end, '#', filled);
        memset(out + end + filled, '.', room - filled);
        end += room;
        out[end++] = ']';
    }
    out[DI_MIN(end, max_len)] = '\0';
}

void progress_format(char out[PROGRESS_LINE_SIZE], size_t columns, const struct progress_state *s)
{
    if (s->stalled_holder[0] != '\0')
        format_stalled(out, columns, s);
    else if (s->total_count == 0 || s->growth.is_growing)
        format_unknown_total(out, columns, s);
    else
        format_bar(out, columns, s);
}

/* Totals of the downloads in progress. */
struct running_totals {
    struct progress_amount received, resumed;
    struct addr holder; /* the source of one of the downloads in progress */
};

static void add_to_sum(struct progress_amount *sum, uint64_t bytes, uint64_t size_bytes)
{
    sum->bytes += bytes;
    if (size_bytes > 0)
        sum->documents += (double)bytes / (double)size_bytes;
}

static bool add_running_transfer(void *arg, const struct peer_transfer *t)
{
    struct running_totals *running = arg;
    if (t->is_done)
        return true;
    add_to_sum(&running->received, t->stored_bytes, t->size_bytes);
    add_to_sum(&running->resumed, t->resumed_bytes, t->size_bytes);
    running->holder = t->holder;
    return true;
}

uint64_t progress_update_shown_bytes(struct progress *p, uint64_t running)
{
    lock_acquire(&p->lock);
    uint64_t bytes = p->finished_bytes + running;
    lock_release(&p->lock);
    if (bytes > p->shown_bytes)
        p->shown_bytes = bytes;
    return p->shown_bytes;
}

/*
 * Sets s->stalled_holder if no data has arrived for a while. Without a bar, prints one message per
 * stall.
 */
static void detect_stall(struct progress *p, const struct running_totals *running,
                         struct progress_state *s)
{
    struct sched_attempt silent = {.holder = running->holder};
    uint64_t activity_count = s->received.bytes + s->growth.list_received_bytes + s->finished_count;
    int64_t now_us = clock_mono_us();
    if (activity_count != p->activity_count || p->last_data_us == 0) {
        p->activity_count = activity_count;
        p->last_data_us = now_us;
        p->is_stall_reported = false;
    }
    s->stalled_us = now_us - p->last_data_us;
    bool is_downloading = running->holder.port != 0;
    if (s->stalled_us < timeout_scaled(WAIT_REPORT_SILENT) ||
        (!is_downloading && peer_list_silent(p->peer, &silent, 1) == 0))
        return;
    addr_format(&silent.holder, s->stalled_holder);
    if (!p->has_bar && is_downloading && !p->is_stall_reported)
        events_info(p->events, "waiting for %s: no data received for %d s", s->stalled_holder,
                    (int)(s->stalled_us / CLOCK_US_PER_S));
    p->is_stall_reported = true;
}

static void draw(struct progress *p)
{
    char line[PROGRESS_LINE_SIZE];
    struct peer_status status;
    struct running_totals running = {0};
    size_t columns = 0, rows = 0;

    peer_status(p->peer, &status);
    peer_walk_transfers(p->peer, add_running_transfer, &running);
    uint64_t shown = p->shown_bytes;
    running.received.bytes = progress_update_shown_bytes(p, running.received.bytes);
    lock_acquire(&p->lock);
    size_t finished = p->finished_count;
    lock_release(&p->lock);
    running.received.documents += (double)finished;
    /* Data that this process received before a broken connection must not count as resumed. */
    if (running.resumed.bytes > p->resumed.bytes && running.resumed.bytes > shown)
        p->resumed = running.resumed;
    /* A document that is being stored is neither finished nor pending, so keep the largest sum. */
    if (finished + status.pending_count > p->total_count)
        p->total_count = finished + status.pending_count;
    struct progress_state state = {.finished_count = finished,
                                   .total_count = p->total_count,
                                   .received = running.received,
                                   .resumed = p->resumed,
                                   .elapsed_us = clock_mono_us() - p->start_us,
                                   .growth =
                                       downloads_queue_growth(peer_modules(p->peer).downloads)};
    detect_stall(p, &running, &state);
    if (!p->has_bar)
        return;
    progress_terminal_size(&columns, &rows);
    progress_format(line, columns, &state);
    events_set_bar(p->events, slice_of(line));
}

static void progress_main(void *arg)
{
    struct progress *p = arg;
    bool stop = false;

    while (!stop) {
        draw(p);
        int64_t next_us = clock_mono_us() + (p->has_bar ? REDRAW_US : STALL_CHECK_US);
        lock_acquire(&p->lock);
        while (!p->should_stop && cond_wait_until(&p->wake, &p->lock, next_us))
            ;
        stop = p->should_stop;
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
    lock_acquire(&p->lock); /* reset the state of any earlier download */
    p->should_stop = p->is_stall_reported = false;
    p->finished_count = p->total_count = 0;
    p->finished_bytes = p->shown_bytes = p->activity_count = 0;
    lock_release(&p->lock);
    p->resumed = (struct progress_amount){0};
    p->last_data_us = 0;
    p->peer = peer;
    p->has_bar = has_bar;
    p->start_us = clock_mono_us();
    return thread_start(&p->thread, "progress", progress_main, p);
}

void progress_stop(struct progress *p)
{
    lock_acquire(&p->lock);
    p->should_stop = true;
    cond_signal(&p->wake);
    lock_release(&p->lock);
    thread_join(&p->thread);
    if (p->has_bar)
        events_set_bar(p->events, (struct slice){"", 0});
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
    p->finished_count++;
    if (ev->kind == PEER_EV_DONE)
        p->finished_bytes += ev->bytes;
    lock_release(&p->lock);
}
