/* Work in the background. */
/* ld: -Wl,--wrap=cond_wait_until */
#include "../../support/test.h"

#include "p2pdi/common/base/chore.h"

static unsigned pauses;

/* Each wait runs out at once. */
bool __wrap_cond_wait_until(struct cond *c, struct lock *l, int64_t until_us);
bool __wrap_cond_wait_until(struct cond *c, struct lock *l, int64_t until_us)
{
    (void)c;
    (void)l;
    (void)until_us;
    pauses++;
    return false;
}

static unsigned pauses_of_a_step(struct chore *c, unsigned served)
{
    pauses = 0;
    while (served-- > 0)
        chore_on_serving();
    chore_yield(c);
    return pauses;
}

TEST(work_pauses_once_for_each_step_during_which_somebody_was_served)
{
    struct chore c;

    chore_init(&c, NULL, NULL);
    c.due_us = INT64_MAX; /* as during the work */
    assert_int_equal(pauses_of_a_step(&c, 0), 0);
    assert_int_equal(pauses_of_a_step(&c, 100), 1);
    assert_int_equal(pauses_of_a_step(&c, 1), 1);
    assert_int_equal(pauses_of_a_step(&c, 0), 0);
    chore_on_change(&c); /* the work ends soon, and does not wait for that */
    assert_int_equal(pauses_of_a_step(&c, 1), 0);
    chore_fini(&c);
}
