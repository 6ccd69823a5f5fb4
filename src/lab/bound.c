/*
 * The least time that the links allow. --up limits each peer. A computer's link limits its peers
 * together, but not what they send to each other. Pure.
 */
#include "bound.h"

#include "tasks.h"

#include <math.h>

/* Bytes that cross each limit. */
struct load {
    double peer_up[EXPERIMENT_PEERS_MAX];
    double up[EXPERIMENT_COMPUTERS_MAX], down[EXPERIMENT_COMPUTERS_MAX];
};

/* 0 if the rate is unknown or unlimited. */
static double seconds(double bytes, uint64_t bps)
{
    return bps == 0 ? 0 : bytes / (double)bps;
}

/* The time of the link that has most to do. */
static double load_seconds(const struct experiment *e, const struct load *l)
{
    double most = 0;

    for (size_t i = 0; i < e->peers; i++)
        most = fmax(most, seconds(l->peer_up[i], e->up_bps));
    for (size_t c = 0; c < e->computers; c++) {
        most = fmax(most, seconds(l->up[c], e->computer[c].up_bps));
        most = fmax(most, seconds(l->down[c], e->computer[c].down_bps));
    }
    return most;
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
static double round_seconds(const struct experiment *e, const struct experiment_run *run,
                            size_t round)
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
    return load_seconds(e, &l);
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
static double swarm_seconds(const struct experiment *e, const struct experiment_run *run,
                            uint64_t all_bytes)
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
    return fmax(load_seconds(e, &l),
                fmax(seconds(wire, e->up_bps * e->peers), seconds(crossing, uplinks_bps)));
}

int64_t bound_us(const struct experiment *e, const struct experiment_run *run, uint64_t all_bytes)
{
    double sum = 0;

    if (run->task == EXPERIMENT_SWARM)
        return llround(1e6 * swarm_seconds(e, run, all_bytes));
    for (size_t round = 0; round < plan_rounds(run->task, e->peers); round++)
        sum += round_seconds(e, run, round);
    return llround(1e6 * sum);
}
