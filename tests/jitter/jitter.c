/*
 * Stalls threads at random, as a busy machine does, but without using the processors. tests/run
 * preloads this library if JITTER=MS,PERCENT is set, and has checked that value. Any thread.
 *
 * A stall lasts up to MS, and half of all stalls last less than an eighth of that. Afterwards the
 * thread runs freely for so long that it loses at most PERCENT of its time.
 *
 * JITTER=MS,PERCENT,NAME... stalls only the threads whose names begin with a NAME, but for the full
 * MS and at every opportunity. That finds a test which assumes that such a thread has finished.
 */
#undef _FORTIFY_SOURCE /* it would define some of the functions below */

#include <dlfcn.h>
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define CALLS_PER_STALL 40
#define THREAD_NAME_SIZE 16

/* The programs whose threads are stalled, by the beginning of their names. */
static const char *const programs[] = {"p2pdi", "test_", "tool_", "python"};

/* These are set before main. A shell is stalled only before it starts a program. */
static bool stalls_calls, stalls_forks;
static long longest_ms, percent;
static const char *chosen_threads; /* each name follows a comma; NULL: all threads */

static thread_local struct {
    bool is_seeded;
    unsigned seed;
    int64_t free_until_us;
} thread;

typedef void any_fn(void);

/* Finds the C library's function of that name, and keeps it in *known. */
static any_fn *find_real(_Atomic(any_fn *) *known, const char *name)
{
    any_fn *function = atomic_load(known);

    if (function == NULL) {
        const void *symbol = dlsym(RTLD_NEXT, name);
        memcpy(&function, &symbol, sizeof(function));
        atomic_store(known, function);
    }
    return function;
}

#define DECLARE_REAL(type, name, parameters)                                                       \
    static _Atomic(any_fn *) known;                                                                \
    type(*const real) parameters = (type(*) parameters)find_real(&known, #name)

static int64_t clock_us(void)
{
    DECLARE_REAL(int, clock_gettime, (clockid_t, struct timespec *));
    struct timespec now = {0};

    (void)real(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

/* Draws a number from 0 to 1. */
static double draw(void)
{
    if (!thread.is_seeded) {
        thread.seed = (unsigned)clock_us() ^ (unsigned)(uintptr_t)&thread;
        thread.is_seeded = true;
    }
    return (double)rand_r(&thread.seed) / RAND_MAX;
}

static bool is_chosen_thread(void)
{
    char name[THREAD_NAME_SIZE] = "";

    (void)prctl(PR_GET_NAME, name);
    for (const char *comma = chosen_threads; comma != NULL; comma = strchr(comma + 1, ',')) {
        if (strncmp(name, comma + 1, strcspn(comma + 1, ",")) == 0)
            return true;
    }
    return false;
}

static void maybe_stall(void)
{
    if (chosen_threads == NULL && draw() * CALLS_PER_STALL >= 1)
        return;
    if (clock_us() < thread.free_until_us || (chosen_threads != NULL && !is_chosen_thread()))
        return;
    const int errnum = errno;
    const double share = chosen_threads != NULL ? 1 : draw();
    const int64_t stall_us = (int64_t)(share * share * share * 1000 * (double)longest_ms);
    const struct timespec stall = {(time_t)(stall_us / 1000000), (long)(stall_us % 1000000) * 1000};
    int cancel_state = 0;

    /* Taking a lock must not become a point at which the thread can be cancelled. */
    (void)pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &cancel_state);
    (void)nanosleep(&stall, NULL);
    (void)pthread_setcancelstate(cancel_state, NULL);
    thread.free_until_us = clock_us() + stall_us * (100 - percent) / percent;
    errno = errnum;
}

__attribute__((constructor)) static void read_setting(void)
{
    const char *setting = getenv("JITTER"), *name = program_invocation_short_name;

    if (setting == NULL || strchr(setting, ',') == NULL)
        return;
    longest_ms = strtol(setting, NULL, 10);
    percent = strtol(strchr(setting, ',') + 1, NULL, 10);
    chosen_threads = strchr(strchr(setting, ',') + 1, ',');
    if (longest_ms <= 0 || percent <= 0)
        return;
    for (size_t i = 0; i < sizeof(programs) / sizeof(programs[0]); i++) {
        if (strncmp(name, programs[i], strlen(programs[i])) == 0)
            stalls_calls = true;
    }
    stalls_forks = stalls_calls || strcmp(name, "bash") == 0;
}

/* Only the linker sees the real name, since the C libraries declare these functions in different ways. */
#define REPLACE(type, name, parameters)                                                            \
    type stalling_##name parameters __asm__(#name);                                                \
    type stalling_##name parameters

#define STALL_BEFORE(type, name, parameters, ...)                                                  \
    REPLACE(type, name, parameters)                                                                \
    {                                                                                              \
        DECLARE_REAL(type, name, parameters);                                                      \
        if (stalls_calls)                                                                          \
            maybe_stall();                                                                         \
        return real(__VA_ARGS__);                                                                  \
    }

#define STALL_AFTER(type, name, parameters, ...)                                                   \
    REPLACE(type, name, parameters)                                                                \
    {                                                                                              \
        DECLARE_REAL(type, name, parameters);                                                      \
        const type result = real(__VA_ARGS__);                                                     \
        if (stalls_calls)                                                                          \
            maybe_stall();                                                                         \
        return result;                                                                             \
    }

/* Another thread gets there first, or the network or the disk is slow. */
STALL_BEFORE(int, pthread_mutex_lock, (pthread_mutex_t * mutex), mutex)
STALL_BEFORE(int, connect, (int fd, const struct sockaddr *to, socklen_t size), fd, to, size)
STALL_BEFORE(int, fsync, (int fd), fd)
STALL_BEFORE(int, fdatasync, (int fd), fd)

/* What the thread has learnt is old when it acts. */
STALL_AFTER(int, clock_gettime, (clockid_t id, struct timespec *now), id, now)
STALL_AFTER(int, poll, (struct pollfd * fds, nfds_t count, int wait_ms), fds, count, wait_ms)
STALL_AFTER(int, ppoll,
            (struct pollfd * fds, nfds_t count, const struct timespec *wait, const sigset_t *mask),
            fds, count, wait, mask)
STALL_AFTER(int, epoll_wait, (int fd, struct epoll_event *events, int count, int wait_ms), fd,
            events, count, wait_ms)
STALL_AFTER(int, pthread_mutex_unlock, (pthread_mutex_t * mutex), mutex)

/* Others react before the thread has taken its next step. */
STALL_AFTER(int, pthread_create,
            (pthread_t * id, const pthread_attr_t *attributes, void *(*run)(void *), void *arg), id,
            attributes, run, arg)
STALL_AFTER(ssize_t, write, (int fd, const void *bytes, size_t size), fd, bytes, size)
STALL_AFTER(ssize_t, send, (int fd, const void *bytes, size_t size, int flags), fd, bytes, size,
            flags)
STALL_AFTER(ssize_t, sendmsg, (int fd, const struct msghdr *message, int flags), fd, message, flags)

REPLACE(pid_t, fork, (void))
{
    DECLARE_REAL(pid_t, fork, (void));

    if (stalls_forks)
        maybe_stall();
    const pid_t child = real();
    if (child == 0)
        thread.is_seeded = false;
    return child;
}
