/*
 * The parts of a report, each written once for both a terminal and a browser. A part collects text
 * with page_say, and then says what that text is. Pure.
 */
#ifndef P2PDI_REPORT_PAGE_H
#define P2PDI_REPORT_PAGE_H

#include "internal.h"

enum page_format { PAGE_TEXT, PAGE_HTML };

struct page {
    struct buf *out;
    enum page_format format;
    struct buf text; /* collected; its errors stick in out */
};

void page_init(struct page *p, struct buf *out, enum page_format format);
void page_fini(struct page *p);
void page_say(struct page *p, const char *fmt, ...) DI_PRINTF(2, 3);

void page_heading(struct page *p, const char *title);
/* Writes a command on one line, so that it can be copied. */
void page_command(struct page *p, const char *command);
/* Writes the collected text as a paragraph. */
void page_paragraph(struct page *p);
/*
 * Writes it as a table. Tabs stand between the cells of a row, and a newline ends it. The first row
 * has the titles. So many columns at the left are words; the others are numbers.
 */
void page_table(struct page *p, size_t word_columns);
/* Writes it as the legend of the table before it. */
void page_legend(struct page *p);

/* tables.c */
void put_setup(struct page *p, const struct experiment *e);
void put_computers(struct page *p, const struct experiment *e);
/* The peers of a finished task; with files also each document. */
void put_task(struct page *p, const struct experiment *e, enum experiment_task task, bool files);
/* What had come of a task that was cut short, if one was. */
void put_interrupted(struct page *p, const struct experiment *e);
/* A row for each finished task. There is one at least. */
void put_summary(struct page *p, const struct experiment *e);
/* Shows how each bound comes about, if there are any. */
void put_bounds(struct page *p, const struct experiment *e);
/* Introduces the original experiment, and compares its measure with ours. */
void put_original(struct page *p, const struct experiment *e);

/* explain.c */
#define PAGE_TITLE "From one server, or from each other?"
/* Says what the experiment asks, and whether it is incomplete. */
void put_question(struct page *p, const struct experiment *e);
/* Answers in one sentence, and warns if no link was limited. */
void put_answer(struct page *p, const struct experiment *e);
/* Compares each task with the centralised one, if that has run and it is fair. Tells of tunnels. */
void put_verdicts(struct page *p, const struct experiment *e);
/* Says for each task who sent how much, and whether the links explain its time. */
void put_explanation(struct page *p, const struct experiment *e);

#endif
