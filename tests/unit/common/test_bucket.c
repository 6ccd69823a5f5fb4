/* The token bucket in virtual time: rate, capacity, debts, extremes. */
#include "../../support/test.h"

#include "p2pdi/common/base/bucket.h"
#include "p2pdi/common/base/clock.h"

#define START INT64_C(123456789)

/* Bytes that a caller gets that takes portions whenever they are there, and looks every step_us. */
static uint64_t taken_in(uint64_t rate, int64_t step_us, int64_t time_us)
{
    struct bucket b;
    uint64_t sum = 0;

    bucket_init(&b, rate, START);
    for (int64_t t = 0; t <= time_us; t += step_us)
        while (bucket_take(&b, bucket_chunk_size(&b), START + t))
            sum += bucket_chunk_size(&b);
    return sum;
}

TEST(the_rate_holds_however_often_bytes_are_taken)
{
    static const uint64_t rates[] = {1000, 33333, 500000, 2000000, 125000000, 10000000000};
    static const int64_t steps_us[] = {1, 7, 1000, 9999, 10000};

    for (size_t i = 0; i < sizeof(rates) / sizeof(rates[0]); i++) {
        for (size_t j = 0; j < sizeof(steps_us) / sizeof(steps_us[0]); j++) {
            struct bucket b;
            int64_t time_us = steps_us[j] < 1000 ? CLOCK_US_PER_S : 10 * CLOCK_US_PER_S;
            uint64_t due = rates[i] * (uint64_t)(time_us / CLOCK_US_PER_S);
            uint64_t sum = taken_in(rates[i], steps_us[j], time_us);

            bucket_init(&b, rates[i], 0);
            /*
             * It starts with a portion; at the end less than one is left, or one look is missing.
             */
            assert_true(sum <= due + bucket_chunk_size(&b));
            assert_true(sum + bucket_chunk_size(&b) + rates[i] * (uint64_t)steps_us[j] / 1000000 >=
                        due);
        }
    }
}

/* Waiting exactly until bucket_ready_time is enough, and a microsecond less is not. */
TEST(it_says_when)
{
    struct bucket b;
    int64_t now_us = START;

    bucket_init(&b, 777777, now_us);
    for (int i = 0; i < 1000; i++) {
        uint64_t n = 1 + (uint64_t)i * 13 % bucket_chunk_size(&b);

        while (bucket_take(&b, n, now_us))
            ;
        int64_t at_us = bucket_ready_time(&b, n);
        assert_true(at_us > now_us);
        assert_false(bucket_take(&b, n, at_us - 1));
        assert_true(bucket_take(&b, n, at_us));
        now_us = at_us;
    }
    /* A thousand such waits have lost nothing to rounding. */
    assert_true(bucket_ready_time(&b, 0) <= now_us);
}

TEST(a_pause_saves_little)
{
    struct bucket b;
    uint64_t sum = 0;

    bucket_init(&b, 1000000, START);
    while (bucket_take(&b, 100, START + 3600 * CLOCK_US_PER_S))
        sum += 100;
    assert_int_equal(sum, 20000);
}

/* bucket_set_burst lets a caller come late. */
TEST(a_late_caller_loses_nothing)
{
    struct bucket b;

    bucket_init(&b, 1000000, START);
    bucket_set_burst(&b, 500000, START);
    assert_true(bucket_take(&b, 10000, START));
    assert_true(bucket_take(&b, 15000, START + 400000));
    assert_true(bucket_take(&b, 15000, START + 400000));
    bucket_set_burst(&b, BUCKET_PAUSE_US, START + 400000);
    assert_int_equal(b.tokens, 20000 * INT64_C(1000000));
    bucket_set_burst(&b, 500000, START + 1000000);
    assert_int_equal(b.tokens, 20000 * INT64_C(1000000)); /* not for the time before */
}

TEST(debts_are_paid_first)
{
    struct bucket b;

    bucket_init(&b, 100000, START);
    bucket_spend(&b, 1500 + 100000, START); /* the first portion, and a second's worth */
    assert_int_equal(bucket_ready_time(&b, 0), START + CLOCK_US_PER_S);
    assert_false(bucket_take(&b, 1, START + CLOCK_US_PER_S));
    assert_true(bucket_take(&b, 1, START + CLOCK_US_PER_S + 10));
}

TEST(returned_bytes_can_be_taken_again)
{
    struct bucket b;

    bucket_init(&b, 100000, START);
    assert_true(bucket_take(&b, 1500, START));
    bucket_return(&b, 1000);
    assert_false(bucket_take(&b, 1001, START));
    assert_true(bucket_take(&b, 1000, START));
    for (int i = 0; i < 100; i++)
        bucket_return(&b, 1500);
    assert_true(bucket_take(&b, 3000, START));
    assert_false(bucket_take(&b, 1, START)); /* not more than it holds */
}

TEST(time_never_runs_back)
{
    struct bucket b;

    bucket_init(&b, 100000, START);
    assert_true(bucket_take(&b, 1500, START));
    assert_false(bucket_take(&b, 1, START - CLOCK_US_PER_S));
    assert_false(bucket_take(&b, 1, START));
    assert_true(bucket_take(&b, 1, START + 10));
}

TEST(no_rate_is_no_limit)
{
    struct bucket b;

    bucket_init(&b, 0, START);
    for (int i = 0; i < 1000; i++)
        assert_true(bucket_take(&b, UINT64_C(1) << 40, START));
    bucket_spend(&b, UINT64_C(1) << 40, START);
    assert_int_equal(bucket_ready_time(&b, 1), START);
}

TEST(extremes_do_not_overflow)
{
    struct bucket b;

    bucket_init(&b, UINT64_MAX, 0);
    assert_true(b.bytes_per_s == BUCKET_RATE_MAX);
    assert_true(bucket_take(&b, 1, INT64_MAX / 2));
    assert_true(b.tokens > 0 && b.tokens <= b.capacity);
    bucket_spend(&b, BUCKET_RATE_MAX, INT64_MAX / 2);
    assert_true(b.tokens < 0);
    assert_true(bucket_take(&b, 1, INT64_MAX));
}

/* In each of 100 rounds of 10 ms, the limit delays the sender for delay_us. Returns the time. */
static int64_t delay_rounds(struct bucket_throttle *d, int64_t now_us, int64_t delay_us)
{
    for (int i = 0; i < 100; i++, now_us += 10000) {
        bucket_throttle_record(d, true, now_us);
        bucket_throttle_record(d, false, now_us + delay_us);
    }
    return now_us;
}

TEST(delays_prevail_only_while_they_take_most_of_the_time)
{
    struct bucket_throttle d = {0};
    int64_t now_us = START;

    assert_false(bucket_throttle_is_active(&d, now_us));
    now_us = delay_rounds(&d, now_us, 3000);
    bucket_throttle_record(&d, true, now_us);
    assert_false(bucket_throttle_is_active(&d, now_us + 3000)); /* even at the end of a burst */
    now_us = delay_rounds(&d, now_us, 9000);
    assert_true(bucket_throttle_is_active(&d, now_us)); /* even at the end of a gap */

    now_us += 60 * CLOCK_US_PER_S;
    assert_false(bucket_throttle_is_active(&d, now_us));
    bucket_throttle_record(&d, true, now_us);
    assert_true(bucket_throttle_is_active(&d, now_us + 1000)); /* the long rest does not count */
}
