/* Writes the experiment's report, and the demo's closing text, for an 80-column terminal. Pure. */
#include "page.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/experiment/report/report.h"

/* Writes the result. It comes last in the report, so that it stays visible on a terminal. */
static void put_result(struct page *p, const struct experiment *e)
{
    put_computers_table(p, e);
    if (experiment_completed_count(e) == 0)
        return;
    put_bounds_table(p, e);
    page_heading(p, "Result");
    put_summary_table(p, e);
    put_explanation(p, e);
    put_comparisons(p, e);
}

void report_guest_summary(struct buf *out, const struct experiment *e)
{
    struct page p;

    page_init(&p, out, PAGE_TEXT);
    put_result(&p, e);
    page_fini(&p);
}

static void put_report(struct page *p, const struct experiment *e, bool files)
{
    page_heading(p, PAGE_TITLE);
    put_experiment_question(p, e);
    put_verdict(p, e);
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++) {
        if (e->runs[t] != NULL)
            put_task_results(p, e, t, files);
    }
    put_interrupted_run(p, e);
    put_time_sums(p, e);
    if (p->is_saved_report) {
        put_recorded_indexes(p, e);
        put_recorded_messages(p, e);
    }
    put_setup_section(p, e);
    put_result(p, e);
}

void report_text(struct buf *out, const struct experiment *e, bool files)
{
    struct page p;

    page_init(&p, out, PAGE_TEXT);
    put_report(&p, e, files);
    page_fini(&p);
}

void report_brief(struct buf *out, const struct experiment *e)
{
    struct page p;

    page_init(&p, out, PAGE_TEXT);
    page_heading(&p, PAGE_TITLE);
    put_summary_table(&p, e);
    if (e->up_bps != 0) {
        page_printf(&p, "In this experiment, %s.", link_limits_text(e).s);
        page_paragraph(&p);
    }
    put_verdict(&p, e);
    page_fini(&p);
}

void report_text_file(struct buf *out, const struct experiment *e)
{
    struct page p;

    page_init(&p, out, PAGE_TEXT);
    p.is_saved_report = true;
    put_report(&p, e, true);
    page_fini(&p);
}

/* Lists the finished tasks, each with its title, its time and a description. */
static void put_tasks(struct buf *out, const struct experiment *e)
{
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++) {
        if (e->runs[t] != NULL)
            buf_printf(out,
                       "\n%s: %s until the last peer finished\n"
                       "%s\n",
                       experiment_task_title(t), seconds_text_short(run_totals(e, t).slowest_us).s,
                       experiment_task_description(t));
    }
}

void report_demo_summary(struct buf *out, const struct experiment *e, const char *program,
                         bool lists_times)
{
    static const struct {
        const char *arguments, *description;
    } next[] = {
        {"experiment --out R", "run all tasks, with tables and plots"},
        {"rs", "start a registration server"},
        {"peer --share rfcs", "share ./rfcs (f: search, Enter: read)"},
        {"get 90001 --share mine", "download a document into ./mine"},
    };
    char rate[TEXT_HUMAN_SIZE];
    struct page p;

    page_init(&p, out, PAGE_TEXT);
    text_format_bytes(e->up_bps, rate);
    buf_printf(out,
               "What you saw: a registration server and %zu peers, all on this machine.\n"
               "Peers downloaded %zu document%s each, with uploads limited to %s/s.\n",
               e->peer_count, e->files_per_peer, e->files_per_peer == 1 ? "" : "s", rate);
    if (lists_times)
        put_tasks(out, e);
    put_interrupted_run(&p, e);
    put_demo_answer(&p, e);
    page_fini(&p);
    buf_append_str(out,
                   "\nWhat to try next (run each of the last three in a separate terminal):\n");
    for (size_t i = 0; i < ARRAY_COUNT(next); i++)
        buf_printf(out, "  %s %-22s  %s\n", program, next[i].arguments, next[i].description);
}
