/* Predicts the minimum duration of future runs. Pure. */
#include "forecast.h"

#include "bound.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"

/*
 * The target duration of a fair repeat of the experiment: at most three minutes, less a margin for
 * bytes that are downloaded twice.
 */
#define FAIR_REPEAT_MAX_US (176 * CLOCK_US_PER_S)

/*
 * Sums the bounds of all runs, assuming that each document has size_bytes (0: their actual sizes).
 */
static int64_t sum_bounds(const struct experiment_config *cfg, const struct documents *docs,
                          const struct experiment *e, uint64_t size_bytes)
{
    uint64_t share_bytes[EXPERIMENT_PEERS_MAX] = {0};
    int64_t us = 0;

    for (size_t i = 0; i < docs->count; i++)
        share_bytes[i / docs->group_size] += size_bytes != 0 ? size_bytes : docs->list[i].bytes;
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++) {
        if ((cfg->task_mask & EXPERIMENT_BIT(t)) != 0)
            us += bound_predict_us(e, t, share_bytes);
    }
    return us * (int64_t)cfg->repeat_count;
}

int64_t forecast_min_duration_us(const struct experiment_config *cfg, const struct documents *docs,
                                 const struct experiment *e)
{
    return sum_bounds(cfg, docs, e, 0);
}

/*
 * Returns the largest document size in whole kB that keeps the runs short enough, or 0 if there is
 * none.
 */
static uint64_t largest_fitting_doc_size(const struct experiment_config *cfg,
                                         const struct documents *docs, const struct experiment *e)
{
    const int64_t us_per_kb = sum_bounds(cfg, docs, e, 1000) + 1;
    /* The guests have agreed to the current total size, so the new documents must be smaller. */
    const uint64_t max_kb = (docs->total_bytes - 1) / docs->count / 1000;
    const uint64_t bytes = 1000 * DI_MIN((uint64_t)(FAIR_REPEAT_MAX_US / us_per_kb), max_kb);

    return bytes >= EXPERIMENT_SIZE_MIN ? bytes : 0;
}

void forecast_repeats(const struct experiment_config *cfg, const struct documents *docs,
                      bool can_resize, struct experiment *e)
{
    struct experiment next = *e;

    if (e->lost_computer != 0) {
        next.computer_count--;
        for (size_t c = e->lost_computer; c < next.computer_count; c++)
            next.computer[c] = e->computer[c + 1];
        /* No forecast for a single computer, where the peers may use compression. */
        if (next.computer_count > 1)
            e->min_us_without_lost_computer = forecast_min_duration_us(cfg, docs, &next);
    }
    next.up_bps = experiment_fair_up_bps(e);
    if (next.up_bps == 0)
        return;
    if (can_resize && forecast_min_duration_us(cfg, docs, &next) > FAIR_REPEAT_MAX_US)
        e->fair_repeat.size_bytes = largest_fitting_doc_size(cfg, docs, &next);
    e->fair_repeat.min_duration_us = sum_bounds(cfg, docs, &next, e->fair_repeat.size_bytes);
}
