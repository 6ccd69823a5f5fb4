/* Reads the monotonic clock, the wall clock and a thread's processor time. Any thread. */
#include "p2pdi/common/base/clock.h"

#include "p2pdi/common/system/host.h"

#include <time.h>

int64_t clock_mono_us(void)
{
    return host_clock_us(HOST_CLOCK_AWAKE);
}

int64_t clock_thread_cpu_us(void)
{
    struct timespec t = {0};
    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return t.tv_sec * CLOCK_US_PER_S + t.tv_nsec / 1000;
}

int64_t clock_wall_us(void)
{
    return host_clock_us(CLOCK_REALTIME);
}

int64_t clock_wall_s(void)
{
    return clock_wall_us() / CLOCK_US_PER_S;
}

void clock_retry_sleep(void)
{
    struct timespec t = {.tv_nsec = 20000000};
    (void)nanosleep(&t, NULL);
}
