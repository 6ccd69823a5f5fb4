/* Time. The program works with monotonic microseconds; wall-clock time is only shown or stored. */
#ifndef P2PDI_BASE_CLOCK_H
#define P2PDI_BASE_CLOCK_H

#include <stdckdint.h>
#include <stdint.h>

#define CLOCK_US_PER_S INT64_C(1000000)
#define CLOCK_US_PER_MS INT64_C(1000)

/* Monotonic time in microseconds. Any thread. */
int64_t clock_mono_us(void);
/* Returns the CPU time used by the calling thread. */
int64_t clock_thread_cpu_us(void);

/* Adds a duration, which is not negative, to a time. A sum that is too large becomes INT64_MAX. */
static inline int64_t clock_add_us(int64_t time_us, int64_t duration_us)
{
    int64_t sum_us = 0;
    return ckd_add(&sum_us, time_us, duration_us) ? INT64_MAX : sum_us;
}

/* Time since 1970, UTC. Any thread. */
int64_t clock_wall_us(void);
int64_t clock_wall_s(void);

/* Sleeps for 20 ms before a retry, so that a failing loop does not spin. Any thread. */
void clock_retry_sleep(void);

#endif
