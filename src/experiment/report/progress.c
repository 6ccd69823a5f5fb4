/* Draws the progress bars of a run. Pure. */
#include "p2pdi/experiment/report/report.h"

#include "p2pdi/common/base/minmax.h"

#include <stdio.h>

#define BAR_MIN 10
#define BAR_MAX 50
#define LABEL_COLUMNS 23 /* columns for the peer's name, the brackets, "9999/9999" and the bytes */

const char *report_phase_text(enum experiment_phase phase)
{
    static const char *const texts[] = {
        [EXPERIMENT_PREPARING] = "starting the peers",
        [EXPERIMENT_RUNNING] = "downloading",
        [EXPERIMENT_CHECKING] = "checking every file",
        [EXPERIMENT_MEASURING] = "measuring the links",
    };

    return texts[phase];
}

void report_format_step(char out[REPORT_STEP_SIZE], const struct experiment_progress *p)
{
    if (p->phase == EXPERIMENT_MEASURING)
        snprintf(out, REPORT_STEP_SIZE, "%s", report_phase_text(p->phase));
    else
        snprintf(out, REPORT_STEP_SIZE, "[%zu/%zu] %s: %s", p->run_number, p->run_count,
                 experiment_task_title(p->task), report_phase_text(p->phase));
}

static size_t bar_width(size_t columns)
{
    if (columns < LABEL_COLUMNS + BAR_MIN)
        return BAR_MIN;
    return DI_MIN(columns - LABEL_COLUMNS, (size_t)BAR_MAX);
}

static void put_bar(struct buf *out, size_t done, size_t total, size_t width)
{
    size_t filled = total == 0 ? 0 : width * DI_MIN(done, total) / total;

    buf_append_char(out, '[');
    for (size_t i = 0; i < width; i++)
        buf_append_char(out, i < filled ? '#' : '.');
    buf_append_char(out, ']');
}

void report_progress(struct buf *out, const struct experiment_progress *p, size_t columns,
                     size_t rows)
{
    char duration[TEXT_HUMAN_SIZE] = "", step[REPORT_STEP_SIZE], line[256];

    if (p->phase == EXPERIMENT_RUNNING)
        text_format_duration_us(p->elapsed_us, duration);
    report_format_step(step, p);
    snprintf(line, sizeof(line), "%s %s", step, duration);
    buf_printf(out, "%.*s\n", (int)columns, line);

    const size_t width = bar_width(columns);

    for (size_t i = 0, lines = 1; i < p->peer_count && lines < rows; i++) {
        char bytes[TEXT_HUMAN_SIZE];

        if (!p->peer[i].is_downloader)
            continue;
        text_format_bytes(p->peer[i].bytes, bytes);
        buf_printf(out, "P%-2zu ", i);
        put_bar(out, p->peer[i].done_count, p->files_per_peer, width);
        buf_printf(out, " %4zu/%-4zu %6s\n", p->peer[i].done_count, p->files_per_peer, bytes);
        lines++;
    }
}
