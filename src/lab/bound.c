/*
 * The least time that the links allow. --up limits each peer. A computer's link limits its peers
 * together, but not what they send to each other. Pure.
 */
#include "bound.h"

#include "tasks.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>

/* How many bytes each peer sends, and how many leave and enter each computer. */
struct load {
    double peer_up[EXPERIMENT_PEERS_MAX];
    double up[EXPERIMENT_COMPUTERS_MAX], down[EXPERIMENT_COMPUTERS_MAX];
};

/* Makes this link the busiest if it needs longer. With bps 0 it is unknown or unlimited. */
DI_PRINTF(4, 5)
static void compare(struct experiment_link *busiest, double bytes, uint64_t bps, const char *name,
                    ...)
{
    int64_t us = bps == 0 ? 0 : llround(1e6 * bytes / (double)bps);
    va_list ap;

    if (us <= busiest->us)
        return;
    *busiest = (struct experiment_link){.bytes = (uint64_t)llround(bytes), .bps = bps, .us = us};
    va_start(ap, name);
    vsnprintf(busiest->name, sizeof(busiest->name), name, ap);
    va_end(ap);
}

static struct experiment_link busiest_of(const struct experiment *e, const struct load *l)
{
    struct experiment_link busiest = {.name = "none"};

    for (size_t i = 0; i < e->peers; i++)
        compare(&busiest, l->peer_up[i], e->up_bps, "from P%zu", i);
    /* The first peer of a computer has the computer's number. */
    for (size_t c = 0; c < e->computers; c++) {
        compare(&busiest, l->up[c], e->computer[c].up_bps, "from P%zu's computer", c);
        compare(&busiest, l->down[c], e->computer[c].down_bps, "to P%zu's computer", c);
    }
    return busiest;
}

/* Bytes on the wire that a peer got from a holder, or from PLAN_ANYONE. */
static double received(const struct experiment_peer *p, size_t holder)
{
    double bytes = 0;

    for (size_t k = 0; k < p->count; k++) {
        if (holder == PLAN_ANYONE || p->files[k].holder == holder)
            bytes += (double)p->files[k].wire_bytes;
    }
    return bytes;
}

/* For a task that says who sends what to whom. */
static struct experiment_link busiest_in_round(const struct experiment *e,
                                               const struct experiment_run *run, size_t round)
{
    struct load l = {0};
    struct plan_get get;

    for (size_t i = 0; i < e->peers; i++) {
        if (!plan_get(run->task, round, i, e->peers, &get))
            continue;

        double bytes = received(&run->peer[i], get.from);
        size_t from = experiment_computer_of(e, get.from), to = experiment_computer_of(e, i);

        l.peer_up[get.from] += bytes;
        l.up[from] += from == to ? 0 : bytes;
        l.down[to] += from == to ? 0 : bytes;
    }
    return busiest_of(e, &l);
}

/* What several peers need, each document counted once. Each lacks all but a share of its own. */
struct need {
    size_t peers;
    double bytes;
};

static void add_need(struct need *n, double peer_bytes, double all_bytes)
{
    n->bytes = ++n->peers == 1 ? peer_bytes : all_bytes;
}

/*
 * Any peer may pass on what it has. P0 has to send each document once, each computer has to receive
 * it once, and all uplinks together have to carry all copies.
 */
static struct experiment_link busiest_in_swarm(const struct experiment *e,
                                               const struct experiment_run *run, uint64_t all_bytes)
{
    struct need all = {0}, elsewhere = {0}, here[EXPERIMENT_COMPUTERS_MAX] = {0};
    struct load l = {0};
    double wire = 0, plain = 0, crossing = 0;
    uint64_t uplinks_bps = 0;

    for (size_t i = 1; i < e->peers; i++) {
        wire += received(&run->peer[i], PLAN_ANYONE);
        for (size_t k = 0; k < run->peer[i].count; k++)
            plain += (double)run->peer[i].files[k].bytes;
    }

    double all_wire = (double)all_bytes * wire / fmax(plain, 1);

    for (size_t i = 1; i < e->peers; i++) {
        double bytes = received(&run->peer[i], PLAN_ANYONE);
        size_t c = experiment_computer_of(e, i);

        add_need(&all, bytes, all_wire);
        if (c != 0) {
            add_need(&elsewhere, bytes, all_wire);
            add_need(&here[c], bytes, all_wire);
        }
    }
    l.peer_up[0] = all.bytes;
    l.up[0] = elsewhere.bytes;
    for (size_t c = 0; c < e->computers; c++) {
        l.down[c] = here[c].bytes;
        crossing += here[c].bytes;
        uplinks_bps += e->computer[c].up_bps;
    }

    struct experiment_link busiest = busiest_of(e, &l);

    compare(&busiest, wire, e->up_bps * e->peers, "from all peers");
    compare(&busiest, crossing, uplinks_bps, "from all computers");
    return busiest;
}

void bound_set(const struct experiment *e, struct experiment_run *run, uint64_t all_bytes)
{
    run->rounds = plan_rounds(run->task, e->peers);
    run->bound_us = 0;
    for (size_t round = 0; round < run->rounds; round++) {
        run->busiest[round] = run->task == EXPERIMENT_SWARM ? busiest_in_swarm(e, run, all_bytes)
                                                            : busiest_in_round(e, run, round);
        run->bound_us += run->busiest[round].us;
    }
}
