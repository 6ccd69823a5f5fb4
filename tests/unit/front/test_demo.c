/* The rates and times that the demo's screen shows, with a made-up experiment. */
/* ld: -Wl,--wrap=experiment_execute,--wrap=experiment_set_observer,--wrap=tui_run,--wrap=clock_mono_us */

#include "../../support/test.h"

#include <semaphore.h>

#include "p2pdi/common/base/clock.h"
#include "p2pdi/front/dashboard/demo.h"
#include "p2pdi/ui/tui/tui.h"

#define LIMIT 4000000 /* bytes a second */
#define REPORTED_US 7994999
#define BATCH_US (400 * CLOCK_US_PER_MS)

static experiment_progress_fn *on_progress;
static void *progress_arg;
static sem_t started, watched;
static int64_t now_us = CLOCK_US_PER_S;

int64_t __wrap_clock_mono_us(void);
enum di_err __wrap_experiment_execute(struct experiment_runner *lab, struct experiment *out,
                                      char *why);
void __wrap_experiment_set_observer(struct experiment_runner *lab, int interrupt_fd,
                                    experiment_progress_fn *fn, void *arg);
enum di_err __wrap_tui_run(const struct tui_config *cfg, char *why);

int64_t __wrap_clock_mono_us(void)
{
    return now_us;
}

void __wrap_experiment_set_observer(struct experiment_runner *lab, int interrupt_fd,
                                    experiment_progress_fn *fn, void *arg)
{
    (void)lab;
    (void)interrupt_fd;
    on_progress = fn;
    progress_arg = arg;
}

/* Only waits: the screen's thread reports the progress, too. */
enum di_err __wrap_experiment_execute(struct experiment_runner *lab, struct experiment *out,
                                      char *why)
{
    static struct experiment_run run = {.peer[1].elapsed_us = REPORTED_US};

    (void)why;
    (void)lab;
    out->runs[EXPERIMENT_CENTRALISED] = &run;
    sem_post(&started);
    sem_wait(&watched);
    return DI_CANCELLED;
}

static int64_t bar_us(const struct tui_config *cfg)
{
    struct snapshot *s = cfg->get_snapshot(cfg->ctx);
    const int64_t us = s->content.demo.duration_us[EXPERIMENT_CENTRALISED];

    snapshot_unref(s);
    return us;
}

/* A peer sends at its limit all the time. What it has sent becomes known in batches. */
enum di_err __wrap_tui_run(const struct tui_config *cfg, char *why)
{
    struct experiment_progress p = {.phase = EXPERIMENT_RUNNING,
                                    .run_number = 1,
                                    .run_count = 1,
                                    .peer_count = 2,
                                    .files_per_peer = 9,
                                    .up_bps = LIMIT};
    uint64_t least = UINT64_MAX;

    (void)why;
    sem_wait(&started);
    for (; p.elapsed_us < 8 * CLOCK_US_PER_S; p.elapsed_us += 50 * CLOCK_US_PER_MS) {
        p.peer[0].sent_bytes =
            (uint64_t)(p.elapsed_us / BATCH_US * BATCH_US) * LIMIT / CLOCK_US_PER_S;
        on_progress(progress_arg, &p);

        struct snapshot *s = cfg->get_snapshot(cfg->ctx);
        uint64_t rate = s->content.demo.peer[0].up_bps;

        assert_in_range(rate, 0, LIMIT / 10 * 11);
        if (p.elapsed_us > 4 * CLOCK_US_PER_S && rate < least)
            least = rate;
        snapshot_unref(s);
        now_us += 50 * CLOCK_US_PER_MS;
    }
    assert_in_range(least, LIMIT / 10 * 8, LIMIT);
    sem_post(&watched);
    WAIT_UNTIL(bar_us(cfg) == REPORTED_US);
    return DI_OK;
}

TEST(no_peer_seems_to_exceed_its_limit_and_the_bars_end_at_the_reported_times)
{
    static struct experiment out;
    char why[512] = "";

    assert_int_equal(sem_init(&started, 0, 0), 0);
    assert_int_equal(sem_init(&watched, 0, 0), 0);
    assert_int_equal(demo_show(NULL, DEMO_STANDALONE, &out, NULL, why), DI_CANCELLED);
}
