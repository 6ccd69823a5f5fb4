/* The experiment's report as text tables for a terminal of 80 columns. Pure. */
#include "internal.h"

#include "p2pdi/lab/report/report.h"

#include <ctype.h>

#define COLUMNS 80

static void format_heading(struct buf *out, const struct experiment *e)
{
    char when[TEXT_RFC3339_SIZE];

    text_format_rfc3339(e->started_s, when);
    buf_printf(out, "P2P-DI experiment: %zu peers, %zu files each\n", e->peers, e->files);
    buf_printf(out, "Documents  %s\n", e->documents);
    buf_printf(out, "Machine    %s\n", e->machine);
    buf_printf(out, "Links      %s\n", links_text(e).s);
    buf_printf(out, "Program    p2pdi %s, seed %llu, %s\n", e->version, (unsigned long long)e->seed,
               when);
}

/* Every document of every peer: its number, holder, size, own time, cumulative time. */
static void files_table(struct buf *out, const struct experiment *e, enum experiment_task task)
{
    const struct experiment_run *run = e->runs[task];

    buf_append_str(out, "Peer   No.    RFC  From      Bytes     On wire       Time  Cumulative"
                        "      Clock\n");
    for (size_t i = 0; i < e->peers; i++) {
        const struct experiment_peer *p = &run->peer[i];
        int64_t cumulative = 0;

        for (size_t k = 0; k < p->count; k++) {
            const struct experiment_file *f = &p->files[k];

            cumulative += f->us;
            buf_printf(out, "P%-3zu %5zu  %5u  P%-3u  %9llu  %10llu  %9s  %10s  %9s\n", i, k + 1,
                       f->rfc, f->holder, (unsigned long long)f->bytes,
                       (unsigned long long)f->wire_bytes, seconds_text(f->us, 6).s,
                       seconds_text(cumulative, 6).s, seconds_text(f->at_us, 6).s);
        }
    }
}

/* Columns of seconds, all of one width and one number of decimals. */
struct cell_format {
    unsigned decimals;
    int width;
};

/*
 * A column for each peer, the total and the elapsed time, two blanks before each, one more before
 * the last. As many decimals as leave the table within the screen, but three at least.
 */
static struct cell_format matrix_layout(const struct experiment *e, enum experiment_task task)
{
    struct cell_format l = {.decimals = 6};
    int64_t largest = 0;
    int whole = 1;

    for (size_t i = 0; i < e->peers; i++) {
        const struct experiment_peer *p = &e->runs[task]->peer[i];
        int64_t sum = peer_sum_us(p);

        largest = sum > largest ? sum : largest;
        largest = p->elapsed_us > largest ? p->elapsed_us : largest;
    }
    for (int64_t s = seconds_round(largest, 3) / 1000000; s >= 10; s /= 10)
        whole++;
    for (;; l.decimals--) {
        l.width = whole + 1 + (int)l.decimals;
        if (4 + (int)(e->peers + 2) * (l.width + 2) + 1 <= COLUMNS || l.decimals == 3)
            return l;
    }
}

static void put_cell(struct buf *out, struct cell_format l, int64_t us)
{
    buf_printf(out, "  %*s", l.width, us == 0 ? "0" : seconds_text(us, l.decimals).s);
}

void report_matrix(struct buf *out, const struct experiment *e, enum experiment_task task)
{
    struct cell_format l = matrix_layout(e, task);
    int elapsed_width = l.width > 7 ? l.width : 7;

    buf_printf(out, "%-4s", "Time");
    for (size_t i = 0; i < e->peers; i++)
        buf_printf(out, "  %*sP%zu", l.width - (i < 10 ? 2 : 3), "", i);
    buf_printf(out, "  %*s   %*s\n", l.width, "Total", elapsed_width, "Elapsed");

    for (size_t i = 0; i < e->peers; i++) {
        const struct experiment_peer *p = &e->runs[task]->peer[i];
        int64_t total = 0;

        if (p->count == 0)
            continue;
        buf_printf(out, "P%-3zu", i);
        for (size_t holder = 0; holder < e->peers; holder++) {
            int64_t cell = seconds_round(peer_sum_from_us(p, holder), l.decimals);

            total += cell;
            put_cell(out, l, cell);
        }
        put_cell(out, l, total);
        buf_printf(out, "   %*s\n", elapsed_width, seconds_text(p->elapsed_us, l.decimals).s);
    }
}

/* Peer | Time: as the original's table of the centralised system. */
static void peers_table(struct buf *out, const struct experiment *e,
                        const struct experiment_run *run)
{
    buf_append_str(out, "Peer       Time    Elapsed  Files  Bytes\n");
    for (size_t i = 0; i < e->peers; i++) {
        const struct experiment_peer *p = &run->peer[i];
        char human[TEXT_HUMAN_SIZE];
        uint64_t bytes = 0;

        if (p->count == 0)
            continue;
        for (size_t k = 0; k < p->count; k++)
            bytes += p->files[k].bytes;
        text_human_bytes(bytes, human);
        buf_printf(out, "P%-3zu  %9s  %9s  %5zu  %5s\n", i, seconds_text(peer_sum_us(p), 6).s,
                   seconds_text(p->elapsed_us, 6).s, p->count, human);
    }
}

static void put_sentence(struct buf *out, const struct experiment *e, enum experiment_task task)
{
    struct run_totals central = run_totals(e, EXPERIMENT_CENTRALISED);
    struct run_totals other = run_totals(e, task);
    bool other_wins = other.slowest_us < central.slowest_us;
    const char *winner = system_name(other_wins ? task : EXPERIMENT_CENTRALISED);
    const char *loser = system_name(other_wins ? EXPERIMENT_CENTRALISED : task);
    struct run_totals fast = other_wins ? other : central, slow = other_wins ? central : other;

    if (fast.slowest_us == slow.slowest_us)
        buf_printf(out, "%s and centralised were equally fast: %s s.\n", system_name(task),
                   seconds_text(fast.slowest_us, 6).s);
    else
        buf_printf(out,
                   "%s was faster than %c%s: the slowest peer took\n"
                   "  %s s (P%zu), not %s s (P%zu): %s times as fast, %s s less.\n",
                   winner, tolower((unsigned char)*loser), loser + 1,
                   seconds_text(fast.slowest_us, 6).s, fast.slowest,
                   seconds_text(slow.slowest_us, 6).s, slow.slowest,
                   fast.slowest_us > 0 ? ratio_text(slow.slowest_us, fast.slowest_us).s : "many",
                   seconds_text(slow.slowest_us - fast.slowest_us, 6).s);
}

void report_sentences(struct buf *out, const struct experiment *e)
{
    if (e->runs[EXPERIMENT_CENTRALISED] == NULL)
        return;
    for (enum experiment_task t = EXPERIMENT_BEST; t < EXPERIMENT_TASKS; t++) {
        if (e->runs[t] != NULL)
            put_sentence(out, e, t);
    }
}

/* Warns that a comparison over loopback says nothing about networks. */
static void put_caveat(struct buf *out, const struct experiment *e)
{
    if (e->up_bps != 0 || e->runs[EXPERIMENT_CENTRALISED] == NULL || experiment_runs(e) < 2)
        return;
    buf_append_str(
        out, "No link was limited: on one machine this compares processors, disk and waiting,\n"
             "  not networks. With an uplink for each peer: p2pdi experiment --up 1m\n");
}

/* What had come of the task that the user interrupted. */
static void put_interrupted(struct buf *out, const struct experiment *e)
{
    const struct experiment_run *run = e->interrupted;
    size_t files = 0;

    if (run == NULL)
        return;
    for (size_t i = 0; i < e->peers; i++)
        files += run->peer[i].count;
    buf_printf(out, "\n%s: interrupted after %s\n%s\n\n", experiment_task_title(run->task),
               seconds_text_short(run->interrupted_us).s, experiment_task_line(run->task));
    if (files > 0)
        peers_table(out, e, run);
    else
        buf_append_str(out, "No document had come.\n");
}

/* For each task the slowest peer's time and the sum of all times. */
static void put_totals(struct buf *out, const struct experiment *e)
{
    buf_printf(out, "%-35s  %17s  %17s\n", "Seconds", "Slowest peer", "Sum of all times");
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++) {
        if (e->runs[t] == NULL)
            continue;

        struct run_totals totals = run_totals(e, t);

        buf_printf(out, "%-35s  P%-3zu %12s  %17s\n", experiment_task_title(t), totals.slowest,
                   seconds_text(totals.slowest_us, 6).s, seconds_text(totals.sum_us, 6).s);
    }
}

void report_text(struct buf *out, const struct experiment *e, bool files)
{
    format_heading(out, e);
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++) {
        if (e->runs[t] == NULL)
            continue;
        buf_printf(out, "\n%s\n%s\n\n", experiment_task_title(t), experiment_task_line(t));
        if (files) {
            files_table(out, e, t);
            buf_append_char(out, '\n');
        }
        if (t == EXPERIMENT_CENTRALISED)
            peers_table(out, e, e->runs[t]);
        else
            report_matrix(out, e, t);
    }
    put_interrupted(out, e);
    if (experiment_runs(e) == 0)
        return;
    buf_append_char(out, '\n');
    put_totals(out, e);
    buf_append_char(out, '\n');
    report_sentences(out, e);
    put_caveat(out, e);
}

/* Lists the tasks with the names that the sentences below use. */
static void put_tasks(struct buf *out, const struct experiment *e)
{
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++) {
        if (e->runs[t] != NULL)
            buf_printf(out, "\n%s: %s until the last peer had everything\n%s\n",
                       experiment_task_title(t), seconds_text_short(run_totals(e, t).slowest_us).s,
                       experiment_task_line(t));
    }
}

void report_demo(struct buf *out, const struct experiment *e, const char *program)
{
    static const struct {
        const char *arguments, *what;
    } next[] = {
        {"experiment --up 1m --out R", "all experiments, with tables and plots"},
        {"rs", "a registration server for your network"},
        {"peer --share rfcs", "a peer that shares what lies in ./rfcs"},
        {"get 90001 --share mine", "a document from whoever has it, into ./mine"},
    };

    buf_printf(out,
               "What you saw: a registration server and %zu peers, as processes on this machine.\n"
               "Peers fetched %zu documents each (of %s):\n",
               e->peers, e->files, e->documents);
    put_tasks(out, e);
    put_interrupted(out, e);
    if (e->up_bps != 0) {
        char rate[TEXT_HUMAN_SIZE];

        text_human_bytes(e->up_bps, rate);
        buf_printf(
            out, "\nEach peer was limited to %s a second, so that there was something to watch.\n",
            rate);
    }
    if (experiment_runs(e) > 1) {
        buf_append_char(out, '\n');
        report_sentences(out, e);
    }
    buf_append_str(out, "\nWhat to try next, the last three each in a terminal of its own:\n");
    for (size_t i = 0; i < sizeof(next) / sizeof(next[0]); i++)
        buf_printf(out, "  %s %-26s  %s\n", program, next[i].arguments, next[i].what);
}
