/*
 * Shows the demo on a terminal. The "experiment" thread runs the experiment and reports its
 * progress; the main thread draws. The experiment thread must live until the end, because the peer
 * processes die with the thread that started them.
 */
#include "p2pdi/front/dashboard/demo.h"

#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/dashboard/top_screen.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/system/system.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/*
 * Rates are averaged over this many samples. Documents are counted in batches as they reach the
 * disk, so a shorter window would make a steady sender appear to exceed its limit.
 */
#define RATE_SAMPLES 6
#define SAMPLE_US (500 * CLOCK_US_PER_MS)

#define KEPT_RUN 2 /* the demo ends with the curves of this run, which is task 2 */

/* Cumulative bytes received and sent by each peer at `at_us`. */
struct traffic_sample {
    int64_t at_us;
    uint64_t down_bytes[EXPERIMENT_PEERS_MAX], up_bytes[EXPERIMENT_PEERS_MAX];
};

struct demo_run {
    struct top_screen screen; /* must be first: it is the context of all callbacks */
    struct experiment_runner *runner;
    enum demo_kind kind;
    struct experiment *out;
    char *why;
    enum di_err err;
    struct wake_fd interrupt; /* signalled to interrupt the experiment */
    struct thread thread;
    /* The fields below are guarded by screen.lock. */
    struct traffic_sample samples[RATE_SAMPLES]; /* a ring buffer of the latest samples */
    size_t sample_count;                         /* the number of samples taken in this run */
    enum experiment_task kept_task; /* the task of KEPT_RUN, or of the last run before it */
};

/* ---- experiment thread ----------------------------------------------------------------------- */

/* Clears the snapshot builder for a new run, but keeps the durations of earlier runs. */
static void begin_run_locked(struct demo_run *d, const struct experiment_progress *p)
{
    struct snap_demo *s = &d->screen.board.content.demo;

    lock_assert_held(&d->screen.lock);
    if (p->run_number <= KEPT_RUN)
        d->kept_task = p->task;
    rows_clear(&d->screen.board.content.transfers);
    d->screen.board.content.peer.job_start_us = 0;
    memset(s->peer, 0, sizeof(s->peer));
    s->start_us = 0;
    s->duration_us[p->task] = 0; /* discard the time of an earlier run of the same task */
    s->task = p->task;
    s->run_number = p->run_number;
    s->run_count = p->run_count;
    s->min_duration_us = p->min_duration_us;
    s->peer_count = p->peer_count;
    s->files_per_peer = p->files_per_peer;
    s->up_limit_bps = p->up_bps;
    for (size_t i = 0; i < p->peer_count && p->peer[i].computer != NULL; i++) {
        struct slice address, name = slice_split(slice_of(p->peer[i].computer), '(', &address);

        text_sanitise(s->peer[i].computer, sizeof(s->peer[i].computer), slice_trim(name));
    }
}

/* Adds a point to the peer's curve for each new document. */
static void add_documents_locked(struct demo_run *d, size_t peer, size_t count, int64_t at_us)
{
    lock_assert_held(&d->screen.lock);
    for (; count > 0; count--) {
        struct snap_transfer *t = rows_append(&d->screen.board.content.transfers);

        if (t == NULL)
            return; /* out of memory; the curve just misses a point */
        t->from_peer_id = (uint32_t)peer;
        t->state = SNAP_TRANSFER_DONE;
        t->end_us = at_us;
    }
}

static void update_rates_locked(struct demo_run *d, const struct experiment_progress *p,
                                int64_t now_us)
{
    const struct traffic_sample *old =
        &d->samples[d->sample_count < RATE_SAMPLES ? 0 : d->sample_count % RATE_SAMPLES];
    struct traffic_sample now = {.at_us = now_us};
    uint64_t us = (uint64_t)(now_us - old->at_us);

    lock_assert_held(&d->screen.lock);
    if (now_us - d->samples[(d->sample_count - 1) % RATE_SAMPLES].at_us < SAMPLE_US)
        return;
    for (size_t i = 0; i < p->peer_count; i++) {
        struct snap_demo_peer *to = &d->screen.board.content.demo.peer[i];

        now.down_bytes[i] = p->peer[i].bytes;
        now.up_bytes[i] = p->peer[i].sent_bytes;
        to->down_bps = (now.down_bytes[i] - old->down_bytes[i]) * CLOCK_US_PER_S / us;
        to->up_bps = (now.up_bytes[i] - old->up_bytes[i]) * CLOCK_US_PER_S / us;
    }
    d->samples[d->sample_count++ % RATE_SAMPLES] = now;
}

static void on_progress(void *arg, const struct experiment_progress *p)
{
    struct demo_run *d = arg;
    struct snap_demo *s = &d->screen.board.content.demo;
    int64_t now_us = clock_mono_us();

    lock_acquire(&d->screen.lock);
    if (s->run_number != p->run_number)
        begin_run_locked(d, p);
    s->is_running = p->phase == EXPERIMENT_RUNNING;
    s->registered_count = p->registered_count;
    snprintf(s->activity, sizeof(s->activity), "%s", report_phase_text(p->phase));
    if (s->is_running && s->start_us == 0) {
        s->start_us = now_us - p->elapsed_us;
        d->screen.board.content.peer.job_start_us = s->start_us;
        d->samples[0] = (struct traffic_sample){.at_us = s->start_us};
        d->sample_count = 1;
    }
    for (size_t i = 0; i < p->peer_count; i++) {
        struct snap_demo_peer *to = &s->peer[i];

        add_documents_locked(d, i, p->peer[i].done_count - to->done_count,
                             s->start_us + p->elapsed_us);
        to->is_downloader = p->peer[i].is_downloader;
        to->is_relayed = p->peer[i].is_relayed;
        to->done_count = p->peer[i].done_count;
        if (to->is_downloader && to->done_count >= p->files_per_peer && to->end_us == 0)
            to->end_us = p->elapsed_us;
        if (to->end_us > s->duration_us[p->task] && p->phase != EXPERIMENT_RUNNING)
            s->duration_us[p->task] = to->end_us;
        if (!s->is_running)
            to->down_bps = to->up_bps = 0;
    }
    if (s->is_running)
        update_rates_locked(d, p, now_us);
    snap_builder_mark_changed(&d->screen.board);
    top_screen_notify_locked(&d->screen);
    lock_release(&d->screen.lock);
}

/*
 * Plots the kept run from its results, which record when each document arrived. The progress
 * reports count documents only when they are saved, in batches.
 */
static void show_kept_run_locked(struct demo_run *d)
{
    struct snap_content *c = &d->screen.board.content;
    const struct experiment_run *run = d->out->runs[d->kept_task];

    lock_assert_held(&d->screen.lock);
    if (run == NULL)
        return;
    c->demo.task = d->kept_task;
    rows_clear(&c->transfers);
    for (size_t i = 0; i < d->out->peer_count; i++)
        for (size_t k = 0; k < run->peer[i].file_count; k++)
            add_documents_locked(d, i, 1,
                                 c->peer.job_start_us + run->peer[i].files[k].verified_at_us);
}

static void experiment_main(void *arg)
{
    struct demo_run *d = arg;
    struct buf text;

    d->err = experiment_execute(d->runner, d->out, d->why);
    bool stays_open = d->err == DI_OK && d->kind == DEMO_STANDALONE;

    buf_init(&text, (size_t)64 << 10);
    if (stays_open)
        report_demo_summary(&text, d->out, host_program_name(), false);
    lock_acquire(&d->screen.lock);
    struct snap_demo *s = &d->screen.board.content.demo;
    if (stays_open)
        s->comparison = shared_text_new(buf_slice(&text));
    if (stays_open)
        show_kept_run_locked(d);
    /* The bars get the report's times, which are more exact than those of the progress. */
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++)
        if (d->out->runs[t] != NULL)
            s->duration_us[t] = experiment_run_duration_us(d->out->runs[t]);
    s->is_running = false;
    d->screen.is_finished = !stays_open; /* close, so the error or report can be printed */
    snap_builder_mark_changed(&d->screen.board);
    top_screen_notify_locked(&d->screen);
    lock_release(&d->screen.lock);
    buf_fini(&text);
}

/* ---- the main thread ------------------------------------------------------------------------- */

static void on_signal(void *arg)
{
    struct demo_run *d = arg;

    wake_fd_signal(d->interrupt);
    lock_acquire(&d->screen.lock);
    top_screen_notify_locked(&d->screen);
    lock_release(&d->screen.lock);
}

enum di_err demo_show(struct experiment_runner *runner, enum demo_kind kind, struct experiment *out,
                      bool *should_continue, char why[DI_LONG_WHY_SIZE])
{
    struct demo_run *d = calloc(1, sizeof(*d));
    struct tui_config tui = {.kind = TUI_DEMO};
    char tui_why[256] = "";

    if (d == NULL)
        return DI_NOMEM;
    d->runner = runner;
    d->kind = kind;
    d->out = out;
    d->why = why;
    tui.should_continue = should_continue;
    (void)wake_fd_open(&d->interrupt);
    experiment_set_observer(runner, d->interrupt.fd, on_progress, d);
    enum di_err err = top_screen_init(&d->screen);
    d->screen.board.content.demo.is_experiment = kind == DEMO_LEADER;
    if (err == DI_OK && d->interrupt.fd < 0)
        err = DI_LIMIT;
    if (err == DI_OK)
        err = thread_start(&d->thread, "experiment", experiment_main, d);
    if (err == DI_OK) {
        top_screen_configure(&d->screen, &tui);
        signals_set_exit_callback(on_signal, d);
        err = tui_run(&tui, tui_why);
        signals_set_exit_callback(NULL, NULL);
        wake_fd_signal(d->interrupt); /* stop the experiment if it is still running */
        thread_join(&d->thread);
        if (err == DI_INVALID)
            snprintf(why, DI_LONG_WHY_SIZE, "%s", tui_why);
        else
            err = d->err;
    }
    top_screen_fini(&d->screen);
    wake_fd_close(d->interrupt);
    free(d);
    return err;
}
