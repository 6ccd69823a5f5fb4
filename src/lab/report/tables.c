/* The tables of the report, each with its legend. Pure. */
#include "page.h"

#include "p2pdi/common/html/html.h"

#include <stdio.h>

#define MATRIX_PEERS_MAX 8 /* more columns fit neither a terminal nor a sheet of paper */

static void put_fact(struct page *p, const char *name, const char *value)
{
    if (p->format == PAGE_HTML)
        html_put(p->out, "<dl><dt>%s</dt><dd>%s</dd></dl>\n", name, value);
    else
        buf_printf(p->out, "%-9s  %s\n", name, value);
}

void put_setup(struct page *p, const struct experiment *e)
{
    char when[TEXT_RFC3339_SIZE], program[160];

    text_format_rfc3339(e->started_s, when);
    snprintf(program, sizeof(program), "p2pdi %s, seed %llu, %s", e->version,
             (unsigned long long)e->seed, when);
    put_fact(p, "Documents", e->documents);
    put_fact(p, e->computers == 0 ? "Machine" : "Leader", e->machine);
    put_fact(p, "Links", links_text(e).s);
    put_fact(p, "Program", program);
    if (e->lost != 0) {
        page_say(p, "The experiment is incomplete: %s.", e->failure);
        page_paragraph(p);
    }
}

static int64_t largest_skew_us(const struct experiment *e)
{
    int64_t most = e->interrupted == NULL ? 0 : e->interrupted->skew_us;

    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++)
        most = e->runs[t] != NULL && e->runs[t]->skew_us > most ? e->runs[t]->skew_us : most;
    return most;
}

/* "-" if the experiment failed before that link was measured. */
static struct value_text speed_text(uint64_t bps)
{
    if (bps == 0)
        return (struct value_text){"-"};
    return digits_text((int64_t)bps, 1000000);
}

void put_computers(struct page *p, const struct experiment *e)
{
    bool is_wide = p->format == PAGE_HTML;

    if (e->computers == 0)
        return;
    page_heading(p, "Computers and links");
    page_say(p, "Computer\t%sPeers\tUp\tDown\n", is_wide ? "System\t" : "");
    for (size_t c = 0; c < e->computers; c++) {
        const struct experiment_computer *it = &e->computer[c];

        page_say(p, "%s%s\t", it->name, c == 0 ? ", leader" : "");
        if (is_wide)
            page_say(p, "%s\t", it->machine);
        for (size_t i = c; i < e->peers; i += e->computers)
            page_say(p, "%sP%zu", i == c ? "" : " ", i);
        page_say(p, "\t%s\t%s\n", speed_text(it->up_bps).s, speed_text(it->down_bps).s);
    }
    page_table(p, is_wide ? 3 : 2);
    page_say(p,
             "Up, Down: MB a second (1 MB/s is 8 Mbit/s), measured to and from the leader before "
             "the start. No link can seem faster than the leader's. ");
    if (e->computers < e->peers)
        page_say(p, "Peers of one computer share its link, but do not need it for each other. ");
    if (largest_skew_us(e) > 0)
        page_say(p,
                 "Each computer measures by its own clock, from its start signal. These signals "
                 "arrived at most %s apart.",
                 seconds_text_short(largest_skew_us(e)).s);
    page_legend(p);
}

static void files_table(struct page *p, const struct experiment *e,
                        const struct experiment_run *run)
{
    page_say(p, "Peer\tNo.\tRFC\tFrom\tBytes\tOn wire\tTime\tCumulative\tClock\n");
    for (size_t i = 0; i < e->peers; i++) {
        int64_t cumulative = 0;

        for (size_t k = 0; k < run->peer[i].count; k++) {
            const struct experiment_file *f = &run->peer[i].files[k];

            cumulative += f->us;
            page_say(p, "P%zu\t%zu\t%u\tP%u\t%llu\t%llu\t%s\t%s\t%s\n", i, k + 1, f->rfc, f->holder,
                     (unsigned long long)f->bytes, (unsigned long long)f->wire_bytes,
                     seconds_digits(f->us).s, seconds_digits(cumulative).s,
                     seconds_digits(f->at_us).s);
        }
    }
    page_table(p, 1);
    page_say(p, "On wire: bytes after any compression. Time: seconds from the request until the "
                "file was there. Cumulative: the sum of these. Clock: seconds since the start.");
    page_legend(p);
}

#define ELAPSED_LEGEND "Elapsed: seconds from the start until it had them all on its disk."

/* As the original's table of the distributed system. */
static void matrix_table(struct page *p, const struct experiment *e,
                         const struct experiment_run *run)
{
    page_say(p, "Time");
    for (size_t i = 0; i < e->peers; i++)
        page_say(p, "\tP%zu", i);
    page_say(p, "\tTotal\tElapsed\n");
    for (size_t i = 0; i < e->peers; i++) {
        const struct experiment_peer *peer = &run->peer[i];

        if (peer->count == 0)
            continue;
        page_say(p, "P%zu", i);
        for (size_t holder = 0; holder < e->peers; holder++)
            page_say(p, "\t%s", seconds_digits(peer_sum_from_us(peer, holder)).s);
        page_say(p, "\t%s\t%s\n", seconds_digits(peer_sum_us(peer)).s,
                 seconds_digits(peer->elapsed_us).s);
    }
    page_table(p, 1);
    page_say(p, "Seconds that the peer of the row waited for files from the peer of the column. "
                "Total: their sum; files that came at the same time all count. " ELAPSED_LEGEND);
    page_legend(p);
}

/* As the original's table of the centralised system. */
static void peers_table(struct page *p, const struct experiment *e,
                        const struct experiment_run *run)
{
    page_say(p, "Peer\tTime\tElapsed\tFiles\tBytes\n");
    for (size_t i = 0; i < e->peers; i++) {
        const struct experiment_peer *peer = &run->peer[i];
        uint64_t bytes = 0;

        for (size_t k = 0; k < peer->count; k++)
            bytes += peer->files[k].bytes;
        if (peer->count > 0)
            page_say(p, "P%zu\t%s\t%s\t%zu\t%s\n", i, seconds_digits(peer_sum_us(peer)).s,
                     seconds_digits(peer->elapsed_us).s, peer->count, bytes_text(bytes).s);
    }
    page_table(p, 1);
    page_say(p, "Time: seconds that the peer waited for its files, added up. " ELAPSED_LEGEND);
    page_legend(p);
}

void put_task(struct page *p, const struct experiment *e, enum experiment_task task, bool files)
{
    page_heading(p, experiment_task_title(task));
    page_say(p, "%s", experiment_task_line(task));
    if (e->repeats[task] > 1)
        page_say(p, " Of %zu runs, this is the one with the median time.", e->repeats[task]);
    page_paragraph(p);
    if (files)
        files_table(p, e, e->runs[task]);
    if (task == EXPERIMENT_CENTRALISED || e->peers > MATRIX_PEERS_MAX)
        peers_table(p, e, e->runs[task]);
    else
        matrix_table(p, e, e->runs[task]);
}

void put_interrupted(struct page *p, const struct experiment *e)
{
    const struct experiment_run *run = e->interrupted;
    char title[120];

    if (run == NULL)
        return;
    snprintf(title, sizeof(title), "%s: interrupted after %s", experiment_task_title(run->task),
             seconds_text_short(run->interrupted_us).s);
    page_heading(p, title);
    page_say(p, "%s %s", experiment_task_line(run->task),
             experiment_run_us(run) == 0 ? "No document had come." : "This had come:");
    page_paragraph(p);
    if (experiment_run_us(run) > 0)
        peers_table(p, e, run);
}

void put_summary(struct page *p, const struct experiment *e)
{
    bool has_range = false, has_two_medians = false, has_bound = false;

    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++) {
        has_range = has_range || e->repeats[t] > 1;
        has_two_medians = has_two_medians || (e->repeats[t] > 0 && e->repeats[t] % 2 == 0);
        has_bound = has_bound || (e->runs[t] != NULL && e->runs[t]->bound_us > 0);
    }
    page_say(p, "Arrangement\tTime%s%s\tMoved\tSum\n", has_range ? "\tRange" : "",
             has_bound ? "\tBound\tRatio" : "");
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++) {
        if (e->runs[t] == NULL)
            continue;

        struct run_totals it = run_totals(e, t);
        int64_t bound_us = e->runs[t]->bound_us;

        page_say(p, "%s\t%s", system_name(t), seconds_digits(it.slowest_us).s);
        if (has_range)
            page_say(p, "\t%s-%s", seconds_digits(it.least_us).s, seconds_digits(it.most_us).s);
        if (has_bound)
            page_say(p, "\t%s\t%s", seconds_digits(bound_us).s,
                     digits_text(it.slowest_us, bound_us).s);
        page_say(p, "\t%s\t%s\n", bytes_text(it.wire_bytes).s, seconds_digits(it.sum_us).s);
    }
    page_table(p, 1);
    page_say(p, "Time: seconds until the slowest peer had everything%s%s. ",
             has_range ? ", the median of the runs" : "",
             has_two_medians ? " (the faster of the two in the middle)" : "");
    if (has_range)
        page_say(p, "Range: the fastest and the slowest run. ");
    if (has_bound)
        page_say(p, "Bound: the least time that the links allowed (the fluid bound). Ratio: Time "
                    "divided by Bound. ");
    page_say(p,
             "Moved: bytes that all peers received. Sum: the seconds of all files added up, as the "
             "original report did.");
    page_legend(p);
}
