/*
 * Builds a report page as plain text or HTML. Callers accumulate text with page_printf, and then
 * emit it as a paragraph, a table or a legend. Pure.
 */
#ifndef P2PDI_REPORT_PAGE_H
#define P2PDI_REPORT_PAGE_H

#include "internal.h"

enum page_format { PAGE_TEXT, PAGE_HTML };

struct page {
    struct buf *out;
    enum page_format format;
    bool is_saved_report;    /* report file: includes the recorded messages, omits the tips */
    struct buf pending_text; /* collected by page_printf; its errors propagate to `out` */
};

void page_init(struct page *p, struct buf *out, enum page_format format);
void page_fini(struct page *p);
void page_printf(struct page *p, const char *fmt, ...) DI_PRINTF(2, 3);

void page_heading(struct page *p, const char *title);
/* Writes a command on one line, so that it can be copied. */
void page_command(struct page *p, const char *command);
/* Writes the collected text as a paragraph. */
void page_paragraph(struct page *p);
/*
 * Writes the collected text as a table. Tabs separate the cells, and a newline ends a row. The
 * first row holds the headings. The first text_columns columns are left-aligned; the others hold
 * numbers.
 */
void page_table(struct page *p, size_t text_columns);
/* Writes the collected text as the legend of the previous table. */
void page_legend(struct page *p);
/* Writes a request and its response verbatim under a title. */
void page_exchange(struct page *p, const char *title, struct slice request, struct slice response);

/* Defined in recording.c; used only for saved reports. */
/* Writes the recorded peer index and RFC index, or the reason why nothing was recorded. */
void put_recorded_indexes(struct page *p, const struct experiment *e);
/* Writes the recorded messages, if there are any. */
void put_recorded_messages(struct page *p, const struct experiment *e);

/* Defined in tables.c. */
void put_setup_section(struct page *p, const struct experiment *e);
void put_computers_table(struct page *p, const struct experiment *e);
/* Writes the table of the peers of a finished task. With `files`, also lists each document. */
void put_task_results(struct page *p, const struct experiment *e, enum experiment_task task,
                      bool files);
/* Writes the partial results of the interrupted task, if any. */
void put_interrupted_run(struct page *p, const struct experiment *e);
/* Writes a table with a row for each finished task. At least one task must have finished. */
void put_summary_table(struct page *p, const struct experiment *e);
/* Shows how each task's lower bound was computed, if any bound is known. */
void put_bounds_table(struct page *p, const struct experiment *e);
/* Explains the Sum column, and compares it with Time for each finished task. */
void put_time_sums(struct page *p, const struct experiment *e);

/* Defined in explain.c. */
#define PAGE_TITLE "Which is faster: one server or peer-to-peer?"
/* States the experiment's question, and whether the experiment is incomplete. */
void put_experiment_question(struct page *p, const struct experiment *e);
/* Answers the experiment's question in one sentence, and warns if the links were not the bottleneck. */
void put_verdict(struct page *p, const struct experiment *e);
/* Answers the question for the demo, with ratios but no times. Text pages only. */
void put_demo_answer(struct page *p, const struct experiment *e);
/*
 * Compares each task with the centralised one, unless the latter did not run or tunnels made the
 * comparison unfair. Also describes the network's effects.
 */
void put_comparisons(struct page *p, const struct experiment *e);
/*
 * Describes for each task which peers sent how much, and whether the link rates explain its time.
 */
void put_explanation(struct page *p, const struct experiment *e);

#endif
