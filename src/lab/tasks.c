/* Defines what each peer holds and downloads in each task of the experiment. Pure. */
#include "tasks.h"

bool plan_is_distributed(enum experiment_task task)
{
    return task == EXPERIMENT_BEST || task == EXPERIMENT_WORST;
}

struct plan_share plan_share(enum experiment_task task, size_t peer, size_t peers,
                             size_t group_size)
{
    if (plan_is_distributed(task))
        return (struct plan_share){peer * group_size, group_size};
    return (struct plan_share){0, peer == 0 ? peers * group_size : 0};
}

bool plan_downloads(enum experiment_task task, size_t peer)
{
    return plan_is_distributed(task) || peer != 0;
}

size_t plan_rounds(enum experiment_task task, size_t peers)
{
    if (task == EXPERIMENT_BEST)
        return peers - 1;
    return task == EXPERIMENT_WORST ? peers : 1;
}

bool plan_get(enum experiment_task task, size_t round, size_t peer, size_t peers,
              struct plan_get *out)
{
    if (!plan_is_distributed(task)) {
        out->from = task == EXPERIMENT_CENTRALISED ? 0 : PLAN_ANYONE;
        out->only_group = PLAN_ALL_BUT_OWN;
        return peer != 0;
    }
    /* In the best case each round is another permutation: every peer asks one and serves one. */
    out->from = task == EXPERIMENT_BEST ? (peer + round + 1) % peers : round;
    out->only_group = out->from;
    return out->from != peer;
}
