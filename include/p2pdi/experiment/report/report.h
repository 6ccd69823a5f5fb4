/*
 * Formats the results of `p2pdi experiment`. The functions append to a buffer; check buf_status for
 * errors. Any thread. All are pure, except the three with a `dir` parameter, which access the disk.
 */
#ifndef P2PDI_REPORT_REPORT_H
#define P2PDI_REPORT_REPORT_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/stats/experiment.h"

#include <limits.h>

/* ---- text ------------------------------------------------------------------------------------ */

/*
 * Writes the whole report for a terminal: the question and its answer, the tables of each run, and
 * the result. If `files` is set, also writes a line for each document.
 */
void report_text(struct buf *out, const struct experiment *e, bool files);

/* Writes only the table of results and the answer. The experiment must be complete. */
void report_brief(struct buf *out, const struct experiment *e);

/* Writes the part of the report that a guest shows: the computers, the bounds and the result. */
void report_guest_summary(struct buf *out, const struct experiment *e);

/*
 * Writes the closing text of the demo: the times of the finished tasks if `lists_times`, the answer,
 * and commands to try next. `program` is the name by which the user called p2pdi.
 */
void report_demo_summary(struct buf *out, const struct experiment *e, const char *program,
                         bool lists_times);

/* ---- files ----------------------------------------------------------------------------------- */

/*
 * Writes a row for each downloaded document. The header (on one line) is:
 *    task,peer,order,rfc,holder,bytes,wire_bytes,us,cumulative_us,at_us,published_at_us,own_us,
 *    cumulative_own_us
 */
void report_csv_files(struct buf *out, const struct experiment *e);
/*
 * Writes each peer's download time in microseconds, by holder. The header is
 * task,peer,P0..Pn,total,elapsed,own_total. The cells add up to own_total; total includes waits.
 */
void report_csv_matrix(struct buf *out, const struct experiment *e);
/* Writes a row for each run, repeats included. Header: task,repeat,slowest_us */
void report_csv_runs(struct buf *out, const struct experiment *e);
/* Writes report.txt. Unlike report_text, it includes the recorded messages and omits the tips. */
void report_text_file(struct buf *out, const struct experiment *e);
/* Writes the whole report as a self-contained HTML page. */
void report_html(struct buf *out, const struct experiment *e);
/* Writes all results as one JSON object on one line. */
void report_json(struct buf *out, const struct experiment *e);
/* Writes the members of report_json's object, without the braces, "v" and "event". */
void report_json_members(struct buf *out, const struct experiment *e);
/* Plots the seconds since the start against the number of RFCs, with a curve for each peer. */
void report_svg_run(struct buf *out, const struct experiment *e, enum experiment_task task);
/* Draws a bar for the time of each task, with a mark at the minimum time that the links allowed. */
void report_svg_totals(struct buf *out, const struct experiment *e);

/*
 * Checks that report_write can write to `dir`; call it before the lengthy experiment. Creates `dir`
 * if it is missing, and sets *was_created so that the caller can remove it if there is no report.
 * Sets `why` on failure.
 */
enum di_err report_prepare_dir(const char *dir, bool *was_created, char why[DI_LONG_WHY_SIZE]);
/*
 * Moves the files of an earlier report in `dir` to a new subdirectory. Sets `archive_dir` to its
 * path, or to "" if there is no earlier report. Sets `why` on failure.
 */
enum di_err report_archive_previous(const char *dir, char archive_dir[PATH_MAX],
                                    char why[DI_LONG_WHY_SIZE]);
/*
 * Writes report.txt, report.html, report.json, files.csv, matrix.csv, runs.csv, TASK.svg for each
 * task and totals.svg to `dir`, which is created if it is missing. Replaces an earlier report, and
 * removes its plots of other tasks. On failure, `why` names the file.
 */
enum di_err report_write(const struct experiment *e, const char *dir, char why[DI_LONG_WHY_SIZE]);

/* ---- progress -------------------------------------------------------------------------------- */

/*
 * Writes a title line and a progress bar for each downloading peer, as far as they fit into `columns`
 * and `rows`. Writes no cursor movements.
 */
void report_progress(struct buf *out, const struct experiment_progress *p, size_t columns,
                     size_t rows);
/* Describes the current step, such as "[2/4] Task 3, swarm: downloading". */
#define REPORT_STEP_SIZE 128
void report_format_step(char out[REPORT_STEP_SIZE], const struct experiment_progress *p);
/* Returns the label of a phase, such as "downloading". */
const char *report_phase_text(enum experiment_phase phase);

#endif
