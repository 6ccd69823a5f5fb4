/* When the bytes that the leader carries make a run unfair, for cases that can be worked out by hand. */
#include "../../support/test.h"

#include "../../../src/experiment/bound.h"

#define PEERS 4
#define MB UINT64_C(1000000)

/* Each peer has --up 1m and a share of 1 MB. The guests reach each other only through the leader. */
static void expect_bound(enum experiment_task task, uint64_t up_bps, uint64_t down_bps, int64_t ms,
                         bool is_unfair)
{
    struct experiment e = {.peer_count = PEERS, .up_bps = MB, .computer_count = PEERS};
    struct experiment_file files[PEERS][PEERS];
    struct experiment_run run = {.task = task};

    for (uint32_t i = 0; i < PEERS; i++) {
        e.computer[i].up_bps = e.computer[i].down_bps = 100 * MB;
        run.tunnel_masks[i] = 0xe;
        run.peer[i].files = files[i];
        for (uint32_t from = 0; from < PEERS; from++)
            if (from != i)
                files[i][run.peer[i].file_count++] =
                    (struct experiment_file){.holder_index = from,
                                             .bytes = MB,
                                             .wire_bytes = MB,
                                             .is_relayed = i > 0 && from > 0};
    }
    e.computer[0].up_bps = up_bps;
    e.computer[0].down_bps = down_bps;
    bound_compute(&e, &run, PEERS * MB);
    assert_int_equal(run.lower_bound_us / 1000, ms);
    assert_int_equal(run.is_tunnel_limited, is_unfair);
}

/* In each of three rounds the leader sends its own share, and carries two others. */
TEST(the_best_case_is_unfair_once_the_leader_costs_over_two_percent)
{
    expect_bound(EXPERIMENT_BEST, 3 * MB, 3 * MB, 3000, false);
    expect_bound(EXPERIMENT_BEST, 2970000, 3 * MB, 3030, false);
    expect_bound(EXPERIMENT_BEST, 2900000, 3 * MB, 3103, true);
    expect_bound(EXPERIMENT_BEST, 3 * MB, 2900000, 3103, true);
}

/* P0 sends 4 MB, but its computer's link carries 3 MB for each guest. */
TEST(in_the_swarm_the_leader_carries_each_copy)
{
    expect_bound(EXPERIMENT_SWARM, 3 * MB, 3 * MB, 4000, false);
    expect_bound(EXPERIMENT_SWARM, 2 * MB, 3 * MB, 4500, true);
}
