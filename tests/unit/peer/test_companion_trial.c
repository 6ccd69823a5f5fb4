/* When a slow download of a companion tries another holder, in virtual time. */
#include "../../support/test.h"

#include "../../../src/peer/companion_sync/trial.h"

#define MS INT64_C(1000)
#define STEP_US (10 * MS)
#define SIZE 3000000

/* Rates are in bytes per second. There is always another holder with the rival's rate. */
struct line {
    uint64_t rate, rival_rate, down_rate;
    int64_t trip_us;
};

struct outcome {
    bool has_rival_won;
    uint64_t wasted_bytes;
};

static struct trial_meter request(const struct line *l, int64_t *now_us)
{
    struct trial_meter m = {.begun_us = *now_us};

    trial_on_bytes(&m, 0, *now_us + l->trip_us);
    *now_us += 2 * l->trip_us;
    trial_on_head(&m, SIZE, *now_us);
    return m;
}

/* Lets one step of time pass. Returns whether bytes are still missing. */
static bool receive(struct trial_meter *m, uint64_t rate, int64_t *now_us)
{
    *now_us += STEP_US;
    trial_on_bytes(m, rate * STEP_US / (1000 * MS), *now_us);
    return m->here_bytes < SIZE;
}

static struct outcome download(struct line l)
{
    struct outcome o = {0};
    int64_t now_us = 1000 * MS;
    struct trial_meter m = request(&l, &now_us);

    while (!o.has_rival_won && receive(&m, l.rate, &now_us)) {
        const int64_t allowance_us = trial_allowance_us(&m, l.down_rate, now_us);

        if (allowance_us == 0)
            continue;
        struct trial_meter trial = request(&l, &now_us);

        while (!o.has_rival_won && trial_keeps_up(&trial, allowance_us, now_us))
            o.has_rival_won = !receive(&trial, l.rival_rate, &now_us);
        o.wasted_bytes += trial.here_bytes;
        trial_on_end(&m, &trial, now_us);
    }
    return o;
}

TEST(a_much_faster_holder_wins)
{
    assert_true(download((struct line){60000, 600000, 0, MS}).has_rival_won);
    assert_true(download((struct line){60000, 600000, 0, 600 * MS}).has_rival_won);
    assert_true(download((struct line){60000, 600000, 600000, MS}).has_rival_won);
}

TEST(trials_waste_little_if_the_own_line_is_the_narrow_one)
{
    for (int64_t trip_us = MS; trip_us < 1000 * MS; trip_us *= 5) {
        const struct outcome o = download((struct line){60000, 60000, 0, trip_us});

        assert_false(o.has_rival_won);
        assert_in_range(o.wasted_bytes, 1, SIZE / 10);
    }
}

TEST(a_quick_download_and_one_at_its_limit_have_no_trials)
{
    assert_int_equal(download((struct line){2000000, 20000000, 0, MS}).wasted_bytes, 0);
    assert_int_equal(download((struct line){60000, 60000, 60000, MS}).wasted_bytes, 0);
}

TEST(a_holder_that_refuses_the_connection_is_not_tried_again_immediately)
{
    int64_t now_us = 1000 * MS;
    struct trial_meter m = request(&(struct line){.trip_us = MS}, &now_us);
    const int64_t begun_us = now_us;
    int64_t trials = 0;

    while (receive(&m, 60000, &now_us)) {
        if (trial_allowance_us(&m, 0, now_us) > 0) {
            trials++;
            trial_on_end(&m, &(struct trial_meter){.begun_us = now_us}, now_us);
        }
    }
    assert_in_range(trials, 1, (now_us - begun_us) / (1000 * MS));
}
