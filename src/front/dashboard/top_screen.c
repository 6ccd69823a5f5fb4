/* Shows a dashboard whose data another thread supplies. The main thread draws. */
#include "p2pdi/front/dashboard/top_screen.h"

#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/dashboard/screen.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/state/state.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

/* How long to wait for the first snapshot. A server with a million records takes seconds. */
#define FIRST_SNAPSHOT_TIMEOUT_US (30 * CLOCK_US_PER_S)

enum di_err top_screen_init(struct top_screen *s)
{
    *s = (struct top_screen){0};
    lock_init(&s->lock);
    cond_init(&s->changed);
    snap_builder_init(&s->board);
    return wake_fd_open(&s->wake) != 0 ? di_err_from_errno(errno) : DI_OK;
}

void top_screen_fini(struct top_screen *s)
{
    snap_builder_fini(&s->board);
    cond_fini(&s->changed);
    lock_fini(&s->lock);
    wake_fd_close(s->wake);
}

void top_screen_notify_locked(struct top_screen *s)
{
    lock_assert_held(&s->lock);
    cond_broadcast(&s->changed);
    wake_fd_signal(s->wake);
}

static void on_signal(void *arg)
{
    struct top_screen *s = arg;

    lock_acquire(&s->lock);
    top_screen_notify_locked(s);
    lock_release(&s->lock);
}

static struct snapshot *get_snapshot(void *ctx)
{
    struct top_screen *s = ctx;

    lock_acquire(&s->lock);
    struct snapshot *now = snap_builder_snapshot(&s->board);
    lock_release(&s->lock);
    return now;
}

static bool is_stopping(void *ctx)
{
    struct top_screen *s = ctx;

    lock_acquire(&s->lock);
    bool is_finished = s->is_finished;
    lock_release(&s->lock);
    return is_finished || signals_exit_code() != 0;
}

void top_screen_configure(struct top_screen *s, struct tui_config *cfg)
{
    cfg->in_fd = STDIN_FILENO;
    cfg->out_fd = STDOUT_FILENO;
    cfg->wake_fd = s->wake.fd;
    cfg->ctx = s;
    cfg->get_snapshot = get_snapshot;
    cfg->should_stop = is_stopping;
}

enum cli_exit top_screen_run(struct top_screen *s, struct events *e, struct tui_config *cfg)
{
    char root[STATE_PATH_SIZE];
    const bool has_root = state_default_root(root) == DI_OK && access(root, W_OK) == 0;
    bool is_in_time = true;
    int64_t until_us = clock_mono_us() + FIRST_SNAPSHOT_TIMEOUT_US;
    enum cli_exit code = CLI_EXIT_OK;

    top_screen_configure(s, cfg);
    cfg->is_attached = true;
    cfg->is_nested = getenv(SCREEN_NESTED_ENV) != NULL;
    screen_set_completions(cfg);
    signals_set_exit_callback(on_signal, s);
    lock_acquire(&s->lock);
    while (is_in_time && !s->has_data && !s->is_finished && signals_exit_code() == 0)
        is_in_time = cond_wait_until(&s->changed, &s->lock, until_us);
    bool should_show = s->has_data && !s->is_finished;
    lock_release(&s->lock);
    if (!is_in_time)
        code = events_fail(e, CLI_EXIT_USAGE, "", "the peer or server is not responding",
                           "cannot show the dashboard");
    else if (!should_show || signals_exit_code() != 0)
        code = signals_exit_or(code);
    else {
        if (s->on_line != NULL)
            events_redirect(e, s->on_line, s);
        code = screen_run(e, cfg, has_root ? root : NULL);
    }
    signals_set_exit_callback(NULL, NULL);
    return code;
}
