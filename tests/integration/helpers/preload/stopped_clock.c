/*
 * Preloaded into p2pdi, this stops all clocks but the date. The file $STOPPED_CLOCK holds the time in
 * microseconds, and the test advances it (stand_ins.py). Any thread.
 */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#define US_PER_S INT64_C(1000000)
#define NS_PER_S 1000000000
#define LOOK_NS 50000000 /* the interval between two readings of the clock */

static _Atomic(int64_t) *now_us;

__attribute__((constructor)) static void map_clock(void)
{
    const char *path = getenv("STOPPED_CLOCK");
    if (path == NULL)
        abort();
    const int fd = open(path, O_RDWR | O_CLOEXEC);
    void *mapped = mmap(NULL, sizeof(*now_us), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (mapped == MAP_FAILED)
        abort();
    now_us = mapped;
    (void)close(fd);
}

int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
    if (clock_id == CLOCK_REALTIME || clock_id == CLOCK_REALTIME_COARSE || now_us == NULL) {
        (void)timespec_get(tp, TIME_UTC);
        return 0;
    }
    /* A thread uses no processor time while the test advances the clock. */
    const int64_t us = clock_id == CLOCK_THREAD_CPUTIME_ID ? 0 : *now_us;
    *tp = (struct timespec){.tv_sec = us / US_PER_S, .tv_nsec = us % US_PER_S * 1000};
    return 0;
}

int pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *mutex,
                           const struct timespec *abstime)
{
    struct timespec soon;

    if (*now_us >= abstime->tv_sec * US_PER_S + abstime->tv_nsec / 1000)
        return ETIMEDOUT;
    (void)timespec_get(&soon, TIME_UTC);
    soon.tv_sec += (soon.tv_nsec + LOOK_NS) / NS_PER_S;
    soon.tv_nsec = (soon.tv_nsec + LOOK_NS) % NS_PER_S;
    (void)pthread_cond_clockwait(cond, mutex, CLOCK_REALTIME, &soon);
    return 0; /* a wait may end without a reason */
}
