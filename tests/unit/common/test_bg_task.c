/* Work in the background. */
/* ld: -Wl,--wrap=cond_wait_until,--wrap=clock_mono_us */
#include "../../support/test.h"

#include "p2pdi/common/base/bg_task.h"
#include "p2pdi/common/base/clock.h"

#include <stdlib.h>
#include <sys/resource.h>

static _Atomic(unsigned) pauses;
static _Atomic(unsigned) busy_pauses; /* somebody is served during each of the next so many */
static _Atomic(int64_t) now_us = 1, begun_us;

int64_t __wrap_clock_mono_us(void);
int64_t __wrap_clock_mono_us(void)
{
    return now_us;
}

/* Each wait runs out at once. */
bool __wrap_cond_wait_until(struct cond *c, struct lock *l, int64_t until_us);
bool __wrap_cond_wait_until(struct cond *c, struct lock *l, int64_t until_us)
{
    (void)c;
    (void)l;
    now_us = until_us;
    pauses++;
    if (busy_pauses > 0) {
        busy_pauses--;
        bg_task_record_request();
    }
    return false;
}

static unsigned pauses_of_a_step(struct bg_task *c, unsigned served)
{
    pauses = 0;
    while (served-- > 0)
        bg_task_record_request();
    bg_task_yield(c);
    return pauses;
}

TEST(work_pauses_once_for_each_step_during_which_somebody_was_served)
{
    struct bg_task c;

    bg_task_init(&c, NULL, NULL);
    c.due_at_us = INT64_MAX; /* as during the work */
    assert_int_equal(pauses_of_a_step(&c, 0), 0);
    assert_int_equal(pauses_of_a_step(&c, 100), 1);
    assert_int_equal(pauses_of_a_step(&c, 1), 1);
    assert_int_equal(pauses_of_a_step(&c, 0), 0);
    bg_task_on_change(&c); /* the work ends soon, and does not wait for that */
    assert_int_equal(pauses_of_a_step(&c, 1), 0);
    bg_task_fini(&c);
}

static bool note_beginning(void *arg)
{
    (void)arg;
    begun_us = now_us;
    return false;
}

/* Returns the seconds until the work begins. busy: during how many pauses somebody is served. */
static int64_t delay_s(unsigned patience_s, unsigned busy, bool is_hurried)
{
    const int64_t start_us = now_us;
    struct bg_task c;

    busy_pauses = busy;
    bg_task_init(&c, note_beginning, NULL);
    c.max_wait_s = patience_s;
    if (is_hurried)
        bg_task_run_now(&c);
    assert_int_equal(bg_task_start(&c, "chore"), DI_OK);
    WAIT_UNTIL(!bg_task_is_pending(&c));
    bg_task_fini(&c);
    busy_pauses = 0;
    return (begun_us - start_us) / CLOCK_US_PER_S;
}

TEST(patient_work_begins_when_nobody_is_served_or_its_patience_ends_or_it_is_hurried)
{
    const int64_t rest_s = delay_s(0, 100, false);

    assert_int_equal(delay_s(10, 3, false), rest_s + 3);
    assert_int_equal(delay_s(10, 100, false), rest_s + 10);
    assert_int_equal(delay_s(10, 100, true), 0);
}

static bool note_niceness(void *arg)
{
    *(int *)arg = getpriority(PRIO_PROCESS, 0); /* on Linux, that of the calling thread */
    return false;
}

static int niceness_of_work(void)
{
    struct bg_task c;
    int niceness = 0;

    bg_task_init(&c, note_niceness, &niceness);
    assert_int_equal(bg_task_start(&c, "chore"), DI_OK);
    WAIT_UNTIL(!bg_task_is_pending(&c));
    bg_task_fini(&c);
    return niceness;
}

TEST(work_has_the_lowest_priority_except_in_tests)
{
    assert_int_equal(setenv("P2PDI_KEEP_PRIORITY", "yes", 1), 0);
    assert_int_equal(niceness_of_work(), getpriority(PRIO_PROCESS, 0));
    assert_int_equal(unsetenv("P2PDI_KEEP_PRIORITY"), 0);
    assert_int_equal(niceness_of_work(), 19);
}
