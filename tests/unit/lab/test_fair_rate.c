/* The --up that a report proposes if the leader's link has limited the peers. */
#include "../../support/test.h"

#include "p2pdi/common/stats/experiment.h"

TEST(all_peers_fill_half_of_the_leaders_slower_direction)
{
    static const struct {
        uint64_t up_bps, down_bps, fair_bps;
    } cases[] = {
        {1200000, 9000000, 100000},       {9000000, 1200000, 100000},
        {1199999, 9000000, 99000},                            /* two digits, rounded down */
        {125000000, 125000000, 10000000}, {5000, 5000, 1000}, /* 0 would be no limit */
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct experiment_run fair = {0}, unfair = {.is_tunnel_limited = true};
        struct experiment e = {
            .peer_count = 6, .computer_count = 3, .runs = {&fair, &fair, &fair, &fair}};

        e.computer[0].up_bps = cases[i].up_bps;
        e.computer[0].down_bps = cases[i].down_bps;
        assert_int_equal(experiment_fair_up_bps(&e), 0);
        e.runs[i % EXPERIMENT_TASKS] = &unfair;
        assert_int_equal(experiment_fair_up_bps(&e), cases[i].fair_bps);
    }
}
