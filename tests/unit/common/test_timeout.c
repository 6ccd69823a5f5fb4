/* What connecting shows, and how that changes the waits. */
#include "../../support/test.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"

#include <stdlib.h>

#define FAR_US (600 * CLOCK_US_PER_MS)

static void connect_in(struct rtt *d, int64_t trip_us, enum di_err outcome)
{
    rtt_begin_connect(d);
    (void)rtt_end_connect(d, trip_us, outcome);
}

TEST(a_far_machine_gets_time_to_connect_and_then_to_answer)
{
    struct rtt d = {0};
    timeout_set_factor(1);
    rtt_begin_connect(&d);
    assert_true(timeout_for_urgency(&d, URGENCY_EXTRA_RESULTS) > FAR_US);
    (void)rtt_end_connect(&d, FAR_US, DI_OK);
    connect_in(&d, 0, DI_OK);
    assert_true(timeout_for_urgency(&d, URGENCY_EXTRA_RESULTS) > 3 * FAR_US);
    assert_int_equal(timeout_for_urgency(&d, URGENCY_NONE),
                     timeout_for_urgency(NULL, URGENCY_NONE));
}

TEST(silence_is_no_round_trip)
{
    struct rtt d = {0};
    connect_in(&d, FAR_US, DI_TIMEOUT);
    assert_int_equal(timeout_extra_us(&d), 0);
    assert_false(d.is_last_connect_ok);
}

static bool reads_factor(const char *value)
{
    assert_int_equal(setenv("P2PDI_TIMEOUT_FACTOR", value, 1), 0);
    return timeout_read_factor();
}

TEST(the_factor_lengthens_a_wait_only_if_something_is_at_stake)
{
    for (enum urgency stake = URGENCY_NONE; stake <= URGENCY_CORRECTNESS; stake++) {
        assert_true(reads_factor("1"));
        const int64_t plain_us = timeout_for_urgency(NULL, stake);
        assert_true(reads_factor("100"));
        assert_int_equal(timeout_for_urgency(NULL, stake),
                         (stake == URGENCY_NONE ? 1 : 100) * plain_us);
        assert_true(reads_factor("")); /* like every other variable, an empty one is not set */
        assert_int_equal(timeout_for_urgency(NULL, stake), plain_us);
    }
}
