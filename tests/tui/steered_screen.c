/* Keeps a dashboard drawing while its clock is stopped. The screen's thread. */
#include "steered.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/system/host.h"
#include "p2pdi/ui/tui/tui.h"

/* Paces a second copy of the screen's loop, for which each slice is a second. */
static int64_t drawing_clock_us(void)
{
    return host_clock_us(HOST_CLOCK_AWAKE) * (CLOCK_US_PER_S / SLICE_US);
}

typeof(tui_run) draw_without_rest;
#define clock_mono_us drawing_clock_us
#define tui_run draw_without_rest
#define app_draw draw_and_note
#include "../../src/ui/tui/tui.c" /* NOLINT(bugprone-suspicious-include) */
#undef clock_mono_us
#undef tui_run
#undef app_draw

void app_draw(struct app *a);

WRAP(tui_run);

static const struct tui_config *shown;
static size_t shown_index;
static bool has_drawn = true; /* since the last snapshot that was counted */

void draw_and_note(struct app *a)
{
    app_draw(a);
    has_drawn = true;
}

static int64_t screen_clock_us(void *ctx)
{
    (void)ctx;
    return steering->now_us;
}

/* A dashboard may take two snapshots without drawing. Then the second one does not count. */
static struct snapshot *count_look(void *ctx)
{
    if (has_drawn)
        steering->looks[shown_index]++;
    has_drawn = false;
    return shown->get_snapshot(ctx);
}

enum di_err steered_tui_run(const struct tui_config *cfg, char why[DI_WHY_SIZE])
{
    const char *index = getenv("STEERED_SCREEN");
    struct tui_config stopped = *cfg;

    if (index == NULL)
        return real_tui_run(cfg, why);
    shown = cfg;
    shown_index = strtoul(index, NULL, 10);
    stopped.mono_us = screen_clock_us;
    stopped.get_snapshot = count_look;
    return draw_without_rest(&stopped, why);
}
