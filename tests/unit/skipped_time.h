/*
 * Lets a test skip time. It needs -Wl,--wrap=clock_mono_us,--wrap=clock_wall_s,--wrap=cond_wait_until.
 * A thread that is waiting notices the skip when it wakes up.
 */
#ifndef TESTS_UNIT_SKIPPED_TIME_H
#define TESTS_UNIT_SKIPPED_TIME_H

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/thread.h"

static _Atomic(int64_t) skipped_s;

int64_t real_mono_us(void) __asm__("__real_clock_mono_us");
int64_t real_wall_s(void) __asm__("__real_clock_wall_s");
bool real_wait(struct cond *c, struct lock *l, int64_t until_us) __asm__("__real_cond_wait_until");
int64_t later_mono_us(void) __asm__("__wrap_clock_mono_us");
int64_t later_wall_s(void) __asm__("__wrap_clock_wall_s");
bool later_wait(struct cond *c, struct lock *l, int64_t until_us) __asm__("__wrap_cond_wait_until");

int64_t later_mono_us(void)
{
    return real_mono_us() + skipped_s * CLOCK_US_PER_S;
}

int64_t later_wall_s(void)
{
    return real_wall_s() + skipped_s;
}

bool later_wait(struct cond *c, struct lock *l, int64_t until_us)
{
    const int64_t real_us = until_us - skipped_s * CLOCK_US_PER_S;

    return real_wait(c, l, real_us > 0 ? real_us : 0);
}

#endif
