/* Says in sentences which arrangement was faster, and why. Pure. */
#include "page.h"

#include <string.h>

/* A run that takes longer than this, in percent of its bound, was held up by more than the links. */
#define NEAR_BOUND 150
/* A run that takes less than this percentage of its bound shows that the links were measured too slow. */
#define BELOW_BOUND 90

static bool is_compared(const struct experiment *e, enum experiment_task task)
{
    return task != EXPERIMENT_CENTRALISED && e->runs[task] != NULL &&
           e->runs[EXPERIMENT_CENTRALISED] != NULL;
}

/* Was every run of task a faster than every run of task b, and do their printed times differ? */
static bool is_faster(const struct experiment *e, enum experiment_task a, enum experiment_task b)
{
    struct run_totals fast = run_totals(e, a), slow = run_totals(e, b);

    return fast.most_us < slow.least_us &&
           strcmp(seconds_digits(fast.slowest_us).s, seconds_digits(slow.slowest_us).s) != 0;
}

/*
 * Compares a task with the centralised one. The ratio is always the task's time over the centralised
 * time.
 */
static void say_verdict(struct page *p, const struct experiment *e, enum experiment_task task)
{
    int64_t us = run_totals(e, task).slowest_us;
    int64_t central_us = run_totals(e, EXPERIMENT_CENTRALISED).slowest_us;
    struct value_text it = seconds_digits(us), central = seconds_digits(central_us);
    struct value_text ratio = digits_text(us, central_us);
    const char *name = system_name(task);

    if (is_faster(e, task, EXPERIMENT_CENTRALISED))
        page_say(p, "%s was faster than centralised: it took %s s against %s s, %s times as long.",
                 name, it.s, central.s, ratio.s);
    else if (is_faster(e, EXPERIMENT_CENTRALISED, task))
        page_say(
            p, "Centralised was faster than %c%s, which took %s s against %s s, %s times as long.",
            text_lower(name[0]), name + 1, it.s, central.s, ratio.s);
    else if (strcmp(it.s, central.s) == 0)
        page_say(p, "%s and centralised were equally fast: %s s.", name, it.s);
    else
        page_say(p,
                 "%s and centralised showed no difference: %s s against %s s, but their ranges "
                 "overlap.",
                 name, it.s, central.s);
}

/* Says which peers sent how many bytes in a task. */
static void say_senders(struct page *p, const struct experiment *e, enum experiment_task task)
{
    struct run_totals it = run_totals(e, task);
    struct value_text all = bytes_text(it.wire_bytes);
    size_t busiest = 0;

    for (size_t i = 1; i < e->peers; i++)
        if (it.sent[i] > it.sent[busiest])
            busiest = i;
    if (task == EXPERIMENT_CENTRALISED)
        page_say(p, "With one server, P0 sent all %s, and the other peers sent nothing. ", all.s);
    else if (task == EXPERIMENT_BEST)
        page_say(p, "In the best case all peers sent at once: the busiest, P%zu, sent %s of %s. ",
                 busiest, bytes_text(it.sent[busiest]).s, all.s);
    else if (task == EXPERIMENT_WORST)
        page_say(p, "In the worst case one peer sent at a time, as a server does, %s in all. ",
                 all.s);
    else
        page_say(p, "In the swarm P0 sent about %s of %s, and the other peers passed on the rest. ",
                 bytes_text(it.sent[0]).s, all.s);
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

void put_question(struct page *p, const struct experiment *e)
{
    page_say(p,
             "A peer is a program that can both download and serve documents. There are %zu peers, "
             "and each downloader needs %zu documents. Do they get them sooner from one server, "
             "or from each "
             "other? In this experiment %s.",
             e->peers, e->files, links_text(e).s);
    page_paragraph(p);
    if (e->failure[0] != '\0') {
        page_say(p, "The experiment is incomplete: %s.", e->failure);
        page_paragraph(p);
    }
}

static void put_tunnels(struct page *p, const struct experiment *e)
{
    uint64_t bytes = 0, all_bytes = 0;
    size_t carried = 0;

    for (size_t c = 0; c < e->computers; c++)
        if (e->computer[c].is_carried)
            carried++;
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++) {
        bytes += experiment_carried_bytes(e->runs[t]);
        if (e->runs[t] != NULL)
            all_bytes += run_totals(e, t).wire_bytes;
    }
    if (carried == 0)
        return;
    page_say(p,
             "%zu of the %zu computers could not be reached directly by all others. So %s of %s "
             "passed through the leader on the way between peers of other computers. ",
             carried, e->computers, bytes_text(bytes).s, bytes_text(all_bytes).s);
    if (experiment_is_unfair(e))
        page_say(p, "The leader's link then limited the peers, as it limits one server.");
    else
        page_say(p, "The leader's link had room for that.");
    page_paragraph(p);
}

static void put_proposal(struct page *p, const struct experiment *e)
{
    char time[EXPERIMENT_TIME_SIZE];

    page_say(p, "For a fair comparison, repeat the experiment with --up %juk",
             (uintmax_t)experiment_fair_up_bps(e) / 1000);
    if (e->fair.size_bytes != 0)
        page_say(p, " and documents of %ju kB", (uintmax_t)e->fair.size_bytes / 1000);
    page_say(p, ". ");
    if (e->fair.least_us != 0)
        page_say(p, "That takes at least %s.", experiment_time_text(e->fair.least_us, time));
    page_paragraph(p);
    if (e->fair.command[0] != '\0')
        page_command(p, e->fair.command);
}

/* Says how the network has affected the comparison, and what helps. */
static void put_network(struct page *p, const struct experiment *e)
{
    put_tunnels(p, e);
    if (e->shares_channel) {
        page_say(
            p, "The peers were much slower than their links. The likely cause is a shared channel, "
               "as on Wi-Fi, where only one computer sends at a time. What peers send each other "
               "crosses that channel twice. What a server on a cable sends crosses it once.");
        page_paragraph(p);
    }
    if (experiment_fair_up_bps(e) != 0)
        put_proposal(p, e);
}

void put_answer(struct page *p, const struct experiment *e)
{
    size_t compared = 0, wins = 0, losses = 0;

    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++) {
        if (!is_compared(e, t))
            continue;
        compared++;
        if (is_faster(e, t, EXPERIMENT_CENTRALISED))
            wins++;
        if (is_faster(e, EXPERIMENT_CENTRALISED, t))
            losses++;
    }
    if (compared == 0)
        page_say(p, "An answer needs the times of centralised and of another arrangement.");
    else if (experiment_is_unfair(e))
        page_say(p, "Answer: none, since this network did not allow a fair comparison.");
    else if (wins > 0)
        page_say(p, "Answer: from each other%s.",
                 wins < compared ? ", but not in every arrangement" : "");
    else if (losses == compared)
        page_say(p, "Answer: from one server.");
    else
        page_say(p, "Answer: neither way was clearly faster.");
    page_paragraph(p);
    /* The text report has its verdicts, which also describe the network, only at its end. */
    if (p->format == PAGE_TEXT)
        put_network(p, e);
    if (compared > 0 && e->up_bps == 0 && e->computers == 0) {
        page_say(p, "No link was limited: on one machine this compares processors, disk and "
                    "waiting, not networks. --up 1m gives each peer an uplink, and --machines 6 "
                    "uses real ones.");
        page_paragraph(p);
    }
}

void put_verdicts(struct page *p, const struct experiment *e)
{
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++) {
        if (is_compared(e, t) && !experiment_is_unfair(e)) {
            say_verdict(p, e, t);
            page_paragraph(p);
        }
    }
    put_network(p, e);
}

void put_explanation(struct page *p, const struct experiment *e)
{
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++) {
        if (e->runs[t] == NULL)
            continue;
        say_senders(p, e, t);
        if (experiment_carried_bytes(e->runs[t]) > 0)
            page_say(p, "%s passed through the leader. ",
                     bytes_text(experiment_carried_bytes(e->runs[t])).s);
        say_bound(p, e->runs[t]);
        page_paragraph(p);
    }
    if (experiment_runs(e) > 1 && e->repeats[EXPERIMENT_CENTRALISED] == 1) {
        page_say(
            p, "Each arrangement ran once. --repeat 5 shows whether a small difference is chance.");
        page_paragraph(p);
    }
}
