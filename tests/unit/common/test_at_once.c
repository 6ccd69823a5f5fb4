/* Asking several at once: who is asked, and when the rest is cancelled. */
#include "../../support/test.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/client/fanout.h"

#define MANY 100 /* more than there are threads at first */
#define NEVER_US (3600 * CLOCK_US_PER_S)

struct crowd {
    struct fanout asking;
    struct lock lock; /* guards all below */
    struct cond changed;
    unsigned asked[MANY];
    size_t arrived;
    bool is_cancelled;
    size_t begun_at_cancel;
};

static void cancel(void *arg)
{
    struct crowd *c = arg;
    lock_acquire(&c->asking.lock);
    c->begun_at_cancel = c->asking.started_count;
    lock_release(&c->asking.lock);
    lock_acquire(&c->lock);
    c->is_cancelled = true;
    cond_broadcast(&c->changed);
    lock_release(&c->lock);
}

static void answer(void *arg, size_t i)
{
    struct crowd *c = arg;
    c->asked[i]++;
    fanout_mark_enough(&c->asking);
}

static void answer_when_all_are_asked(void *arg, size_t i)
{
    struct crowd *c = arg;
    answer(c, i);
    lock_acquire(&c->lock);
    c->arrived++;
    cond_broadcast(&c->changed);
    while (c->arrived < c->asking.count)
        cond_wait(&c->changed, &c->lock);
    lock_release(&c->lock);
}

/* The first one tells enough, but its answer does not end. The others are silent. */
static void hang_until_cancelled(void *arg, size_t i)
{
    struct crowd *c = arg;
    c->asked[i]++;
    if (i == 0)
        fanout_mark_enough(&c->asking);
    lock_acquire(&c->lock);
    while (!c->is_cancelled)
        cond_wait(&c->changed, &c->lock);
    lock_release(&c->lock);
}

/* Checks that each one is asked once, and none in vain. Returns whether any was cancelled. */
static bool run(struct fanout how)
{
    struct crowd c = {.asking = how};
    c.asking.arg = &c;
    lock_init(&c.lock);
    cond_init(&c.changed);
    fanout_run(&c.asking);
    cond_fini(&c.changed);
    lock_fini(&c.lock);
    for (size_t i = 0; i < MANY; i++)
        assert_int_equal(c.asked[i], i < how.count);
    if (c.is_cancelled && how.cancel != NULL)
        assert_int_equal(c.begun_at_cancel, how.count);
    return c.is_cancelled;
}

TEST(each_one_is_asked_once)
{
    assert_false(run((struct fanout){.count = 0, .query = answer, .cancel = cancel}));
    assert_false(run((struct fanout){.count = 1, .query = answer}));
    assert_false(run((struct fanout){.count = MANY, .query = answer}));
}

TEST(late_answers_get_their_time_and_the_call_ends_with_the_last)
{
    struct rtt far = {.rtt_us = NEVER_US};
    assert_false(run((struct fanout){.count = 8,
                                     .query = answer_when_all_are_asked,
                                     .cancel = cancel,
                                     .urgency = URGENCY_CORRECTNESS,
                                     .rtt = &far}));
}

TEST(silent_ones_are_cancelled_once_the_answers_are_enough)
{
    assert_true(run((struct fanout){.count = 1, .query = hang_until_cancelled, .cancel = cancel}));
    assert_true(
        run((struct fanout){.count = MANY, .query = hang_until_cancelled, .cancel = cancel}));
}

TEST(the_caller_works_while_others_ask)
{
    assert_true(
        run((struct fanout){.count = 3, .query = hang_until_cancelled, .while_waiting = cancel}));
}
