/*
 * Preloaded, it takes the monotonic clock from the file that STOPPED_CLOCK names; stopped.py moves it.
 * Each wait ends after a moment, so that its thread looks at the clock again. The file also counts the
 * waits, which tells when the program has nothing left to do. Any thread.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/select.h>
#include <sys/syscall.h>
#include <unistd.h>

#define MOMENT_MS 5
#define MOMENT_NS (MOMENT_MS * 1000000L)
#define THREADS_MAX 250

int stopped_gettime(clockid_t clock, struct timespec *out) __asm__("clock_gettime");
int brief_poll(struct pollfd *fds, nfds_t count) __asm__("poll");
int brief_ppoll(struct pollfd *fds, nfds_t count) __asm__("ppoll");
int brief_pselect(int count, fd_set *input) __asm__("pselect");
int brief_epoll(int fd, struct epoll_event *events, int count) __asm__("epoll_wait");
int brief_sigwait(const sigset_t *signals, int *out) __asm__("sigwait");
int brief_wait(pthread_cond_t *cond, pthread_mutex_t *mutex) __asm__("pthread_cond_wait");
int brief_timedwait(pthread_cond_t *cond, pthread_mutex_t *mutex,
                    const struct timespec *until) __asm__("pthread_cond_timedwait");

static struct {
    _Atomic(int64_t) now_us, wakeups, threads;
    struct {
        _Atomic(int64_t) id, idle_waits;
    } thread[THREADS_MAX];
} *shared;

__attribute__((constructor)) static void begin(void)
{
    const char *path = getenv("STOPPED_CLOCK");

    if (path == NULL)
        abort();

    const int fd = open(path, O_RDWR | O_CLOEXEC);

    shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (shared == MAP_FAILED)
        abort();
    close(fd);
}

/* Counts a wait that has ended with so many events, and returns that number. */
static int count_wait(int events)
{
    static thread_local int64_t place = -1;

    if (place < 0) {
        place = shared->threads++;
        if (place >= THREADS_MAX)
            abort();
        shared->thread[place].id = gettid();
    }
    if (events == 0)
        shared->thread[place].idle_waits++;
    else
        shared->wakeups++;
    return events;
}

int stopped_gettime(clockid_t clock, struct timespec *out)
{
    if (clock != CLOCK_MONOTONIC || shared == NULL)
        return (int)syscall(SYS_clock_gettime, clock, out);

    const int64_t us = shared->now_us;

    *out = (struct timespec){us / 1000000, us % 1000000 * 1000};
    return 0;
}

int brief_poll(struct pollfd *fds, nfds_t count)
{
    return count_wait(
        (int)syscall(SYS_ppoll, fds, count, &(struct timespec){0, MOMENT_NS}, NULL, 0));
}

int brief_ppoll(struct pollfd *fds, nfds_t count)
{
    return brief_poll(fds, count);
}

int brief_pselect(int count, fd_set *input)
{
    return count_wait(select(count, input, NULL, NULL, &(struct timeval){0, MOMENT_NS / 1000}));
}

int brief_epoll(int fd, struct epoll_event *events, int count)
{
    return count_wait(epoll_pwait(fd, events, count, MOMENT_MS, NULL));
}

int brief_sigwait(const sigset_t *signals, int *out)
{
    do
        *out = sigtimedwait(signals, NULL, &(struct timespec){0, MOMENT_NS});
    while (count_wait(*out > 0) == 0);
    return 0;
}

int brief_wait(pthread_cond_t *cond, pthread_mutex_t *mutex)
{
    struct timespec until = {0};

    (void)syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &until);
    until.tv_sec += (until.tv_nsec + MOMENT_NS) / 1000000000;
    until.tv_nsec = (until.tv_nsec + MOMENT_NS) % 1000000000;
    (void)count_wait(pthread_cond_clockwait(cond, mutex, CLOCK_MONOTONIC, &until) == 0);
    return 0;
}

int brief_timedwait(pthread_cond_t *cond, pthread_mutex_t *mutex, const struct timespec *until)
{
    if (until->tv_sec * INT64_C(1000000) + until->tv_nsec / 1000 <= shared->now_us)
        return ETIMEDOUT;
    return brief_wait(cond, mutex);
}
