/* Says in sentences which arrangement was faster, and why. Pure. */
#include "page.h"

#include <string.h>

/* A run that takes longer than this, in percent of its bound, was held up by more than the links. */
#define NEAR_BOUND 150
/* One that is faster than this shows that the links were measured too slow. */
#define BELOW_BOUND 90

static bool is_compared(const struct experiment *e, enum experiment_task task)
{
    return task != EXPERIMENT_CENTRALISED && e->runs[task] != NULL &&
           e->runs[EXPERIMENT_CENTRALISED] != NULL;
}

static void say_verdict(struct page *p, const struct experiment *e, enum experiment_task task)
{
    struct run_totals central = run_totals(e, EXPERIMENT_CENTRALISED), other = run_totals(e, task);
    bool other_wins = other.slowest_us < central.slowest_us;
    const struct run_totals *fast = other_wins ? &other : &central;
    const struct run_totals *slow = other_wins ? &central : &other;
    const char *loser = system_name(other_wins ? EXPERIMENT_CENTRALISED : task);
    struct value_text fast_s = seconds_digits(fast->slowest_us);
    struct value_text slow_s = seconds_digits(slow->slowest_us);

    if (strcmp(fast_s.s, slow_s.s) == 0)
        page_say(p, "%s and centralised were equally fast: %s s. ", system_name(task), fast_s.s);
    else if (fast->most_us >= slow->least_us)
        page_say(p,
                 "%s and centralised showed no difference: %s s against %s s, but their ranges "
                 "overlap. ",
                 system_name(task), seconds_digits(other.slowest_us).s,
                 seconds_digits(central.slowest_us).s);
    else
        page_say(p, "%s was faster than %c%s: %s s against %s s, %s times as fast. ",
                 system_name(other_wins ? task : EXPERIMENT_CENTRALISED), text_lower(loser[0]),
                 loser + 1, fast_s.s, slow_s.s, digits_text(slow->slowest_us, fast->slowest_us).s);
}

/* In the distributed tasks P0 downloads, too. */
static void say_work(struct page *p, const struct experiment *e, enum experiment_task task)
{
    struct run_totals central = run_totals(e, EXPERIMENT_CENTRALISED), other = run_totals(e, task);

    if (other.files == central.files || other.bytes == 0)
        return;

    double share = (double)central.bytes / (double)other.bytes;

    page_say(p,
             "The %s case had %s times as many bytes to deliver, in %zu files against %zu, because "
             "P0 downloads too. At its pace, the centralised work would take %s s. ",
             task == EXPERIMENT_BEST ? "best" : "worst",
             digits_text((int64_t)other.bytes, (int64_t)central.bytes).s, other.files,
             central.files, seconds_digits((int64_t)((double)other.slowest_us * share)).s);
}

/* Says who had to send how much. */
static void say_senders(struct page *p, const struct experiment *e, enum experiment_task task)
{
    struct run_totals it = run_totals(e, task);
    struct value_text all = bytes_text(it.wire_bytes);
    size_t busiest = 0;

    for (size_t i = 1; i < e->peers; i++)
        busiest = it.sent[i] > it.sent[busiest] ? i : busiest;
    if (task == EXPERIMENT_CENTRALISED)
        page_say(p, "Centralised, P0 sent all %s, and the other peers sent nothing. ", all.s);
    else if (task == EXPERIMENT_BEST)
        page_say(p, "In the best case all peers sent at once: the busiest, P%zu, sent %s of %s. ",
                 busiest, bytes_text(it.sent[busiest]).s, all.s);
    else if (task == EXPERIMENT_WORST)
        page_say(p, "In the worst case one peer sent at a time, as a server does, %s in all. ",
                 all.s);
    else
        page_say(p, "In the swarm P0 sent %s of %s, and the other peers passed on %s. ",
                 bytes_text(it.sent[0]).s, all.s, bytes_text(it.wire_bytes - it.sent[0]).s);
}

/* Says whether the links explain the time. */
static void say_bound(struct page *p, const struct experiment_run *run)
{
    int64_t us = experiment_run_us(run);

    if (run->bound_us == 0)
        return;
    page_say(p,
             "The links allowed %s s at best, and it took %s s: ", seconds_digits(run->bound_us).s,
             seconds_digits(us).s);
    if (us * 100 < run->bound_us * BELOW_BOUND)
        page_say(p, "they were faster than this bound assumes. ");
    else if (us * 100 <= run->bound_us * NEAR_BOUND)
        page_say(p, "the links set the pace. ");
    else
        page_say(p, "much of the time went to waiting for answers, to processors and disks, or to "
                    "links that were shared. ");
}

static void put_caveats(struct page *p, const struct experiment *e)
{
    if (e->runs[EXPERIMENT_CENTRALISED] == NULL || experiment_runs(e) < 2)
        return;
    if (e->up_bps == 0 && e->computers == 0) {
        page_say(p, "No link was limited: on one machine this compares processors, disk and "
                    "waiting, not networks. --up 1m gives each peer an uplink, and --machines 6 "
                    "uses real ones.");
        page_paragraph(p);
    }
    if (e->repeats[EXPERIMENT_CENTRALISED] <= 1) {
        page_say(p, "Each task ran once. --repeat 5 shows whether a small difference is chance.");
        page_paragraph(p);
    }
}

void put_verdicts(struct page *p, const struct experiment *e)
{
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++) {
        if (is_compared(e, t)) {
            say_verdict(p, e, t);
            page_paragraph(p);
        }
    }
}

void put_explanation(struct page *p, const struct experiment *e)
{
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++) {
        if (e->runs[t] == NULL)
            continue;
        if (is_compared(e, t))
            say_verdict(p, e, t);
        say_senders(p, e, t);
        say_bound(p, e->runs[t]);
        if (is_compared(e, t))
            say_work(p, e, t);
        page_paragraph(p);
    }
    put_caveats(p, e);
}
