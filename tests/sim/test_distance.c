/* Peers relieve the first holder at any distance. The real scheduler runs in virtual time (pipes.h). */
#include "../support/test.h"

#include "pipes.h"

static void assert_shares(struct pipes_config c)
{
    static const unsigned peers[] = {3, 6, 12}, trips_ms[] = {0, 20, 100};

    for (size_t i = 0; i < 3; i++) {
        for (size_t k = 0; k < 3; k++) {
            struct pipes_result r;

            c.peers = peers[i];
            c.trip_us = INT64_C(1000) * trips_ms[k];
            pipes_run(&c, &r);
            print_message("%u RFCs, %u peers, %u ms: %.2f copies in %.1f s\n", c.docs, c.peers,
                          trips_ms[k], r.left_first, r.last_s);
            assert_int_equal(r.complete, r.wanting);
            assert_true(r.left_first <=
                        (c.peers == 3 ? 1.5 : 2)); /* two receivers need at most two */
        }
    }
}

TEST(the_first_holder_sends_at_most_two_copies)
{
    for (uint64_t seed = 1; seed <= 4; seed++) {
        const bool were_running = seed % 2 == 1;

        assert_shares((struct pipes_config){
            .seed = seed, .task = 1, .docs = 60, .rate_bps = 2e6, .were_running = were_running});
        assert_shares((struct pipes_config){
            .seed = seed, .task = 1, .docs = 600, .rate_bps = 20e6, .were_running = were_running});
    }
}
