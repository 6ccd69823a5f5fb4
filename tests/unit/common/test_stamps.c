/* Counting registrations of the last 30 days. */
#include "../../support/test.h"

#include "p2pdi/common/base/random.h"

#include "../../../src/common/index/day_counts.h"

#define DAY INT64_C(86400)
#define WALL (INT64_C(20000) * DAY)

TEST(registrations_count_for_30_days)
{
    struct day_counts s = {0}, restored = {0};
    struct registration_stamp stored[PEER_STAMPS_MAX];
    struct prng prng;
    int64_t at[500], wall_s = WALL;

    prng_seed(&prng, 5);
    for (size_t i = 0; i < 500; i++) {
        at[i] = wall_s;
        day_counts_add(&s, wall_s, 1);
        wall_s += (int64_t)prng_below(&prng, DAY / 5);
    }
    for (size_t i = 0, n = day_counts_copy(&s, stored); i < n; i++)
        day_counts_add(&restored, stored[i].time_s, stored[i].registration_count);
    for (int64_t now_s = wall_s; now_s < wall_s + 32 * DAY; now_s += DAY / 7) {
        uint32_t expected = 0;

        for (size_t i = 0; i < 500; i++)
            expected += at[i] / DAY > now_s / DAY - 30;
        assert_int_equal(day_counts_total(&s, now_s), expected);
        assert_int_equal(day_counts_total(&restored, now_s), expected);
    }
    assert_true(restored.last_registered_s == at[499]);
    day_counts_fini(&s);
    day_counts_fini(&restored);
}

TEST(after_a_clock_is_set_back_registrations_still_run_out)
{
    struct day_counts s = {0};

    day_counts_add(&s, WALL + 1000 * DAY, 2);
    day_counts_add(&s, WALL, 1);
    assert_int_equal(day_counts_total(&s, WALL + 29 * DAY), 3);
    assert_int_equal(day_counts_total(&s, WALL + 30 * DAY), 0);
    day_counts_fini(&s);
}

TEST(absurd_stored_registrations_do_no_harm)
{
    struct day_counts s = {0};
    struct registration_stamp stored[PEER_STAMPS_MAX];

    day_counts_add(&s, INT64_MAX, UINT32_MAX);
    day_counts_add(&s, INT64_MIN, UINT32_MAX);
    assert_int_equal(day_counts_total(&s, 0), UINT32_MAX);
    assert_int_equal(day_counts_copy(&s, stored), 1);
    day_counts_fini(&s);
}

TEST(a_registration_before_1970_counts_as_one_at_its_start)
{
    struct day_counts s = {0};

    day_counts_add(&s, -5, 1);
    assert_int_equal(s.last_registered_s, 0);
    day_counts_fini(&s);
}
