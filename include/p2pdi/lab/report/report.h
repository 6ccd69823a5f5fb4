/*
 * What `p2pdi experiment` shows and writes. All functions append to a buffer, whose error sticks
 * (buf_status), and read plain data: pure, any thread. Only report_prepare and report_write touch
 * the disk.
 */
#ifndef P2PDI_REPORT_REPORT_H
#define P2PDI_REPORT_REPORT_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/stats/experiment.h"

/* ---- text ------------------------------------------------------------------------------------ */

/* The whole report for a terminal: question and answer, tables of each run, result; files: also a
 * line for each document. */
void report_text(struct buf *out, const struct experiment *e, bool files);

/* Its computers and its closing part: what a guest shows. */
void report_result(struct buf *out, const struct experiment *e);

/* The end of the demo, or of what there was of it: the tasks that were seen to their ends (one at
 * least), the sentences, and what to try next with program, the name by which we were called. */
void report_demo(struct buf *out, const struct experiment *e, const char *program);

/* ---- files ----------------------------------------------------------------------------------- */

/* One row a document. Header: task,peer,order,rfc,holder,bytes,wire_bytes,us,cumulative_us,at_us,
 * published_us */
void report_csv_files(struct buf *out, const struct experiment *e);
/* One row a downloading peer. Header: task,peer,P0..Pn,total,elapsed; microseconds */
void report_csv_matrix(struct buf *out, const struct experiment *e);
/* One row a run, repeats included. Header: task,repeat,slowest_us */
void report_csv_runs(struct buf *out, const struct experiment *e);
/* The whole report as a page that needs no other file. */
void report_html(struct buf *out, const struct experiment *e);
/* One object on one line with everything in it. */
void report_json(struct buf *out, const struct experiment *e);
/* The same without braces, "v" and "event". */
void report_json_members(struct buf *out, const struct experiment *e);
/* Cumulative seconds against number of RFCs, a curve for each peer. */
void report_svg_run(struct buf *out, const struct experiment *e, enum experiment_task task);
/* A bar for the time of each task, with a mark at its bound. */
void report_svg_totals(struct buf *out, const struct experiment *e);

/*
 * Can report_write write into dir? It is made if it is missing, and *made says so: for rmdir, if
 * there will be no report. Asked before an experiment, which takes its time. why on failure.
 */
enum di_err report_prepare(const char *dir, bool *made, char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;
/*
 * Writes report.txt, report.html, report.json, files.csv, matrix.csv, runs.csv, TASK.svg for each
 * task and totals.svg into dir, which is made if it is missing. Replaces an earlier report, and
 * removes its plots of other tasks. why names the file on failure.
 */
enum di_err report_write(const struct experiment *e, const char *dir, char why[DI_LONG_WHY_SIZE])
    DI_MUST_CHECK;

/* ---- while it runs --------------------------------------------------------------------------- */

/*
 * Bars for that many columns and rows: a title line and one line for each downloading peer, as far
 * as there is room, no cursor movement.
 */
void report_progress(struct buf *out, const struct experiment_progress *p, size_t columns,
                     size_t rows);
/* "[2/4] Task 3, swarm: downloading" */
#define REPORT_STEP_SIZE 128
void report_step(char out[REPORT_STEP_SIZE], const struct experiment_progress *p);
/* "downloading" */
const char *report_phase_text(enum experiment_phase phase);

#endif
