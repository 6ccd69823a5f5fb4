/* Clocks, randomness and what else the system says of itself. In the world's one thread. */
#include "world_impl.h"

#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>

/* The linker calls these in place of the system's functions. */
int __wrap_clock_gettime(clockid_t clock, struct timespec *out);
void __wrap_clock_retry_sleep(void);
int __wrap_getentropy(void *bytes, size_t len);
int __wrap_getrlimit(int what, struct rlimit *out);
long __wrap_sysconf(int what);
int __wrap_sched_getaffinity(pid_t pid, size_t size, cpu_set_t *set);
int __wrap_gethostname(char *name, size_t size);
int __wrap_uname(struct utsname *out);
int __wrap_malloc_trim(size_t pad);
const char *__wrap_p2pdi_version(void);
void __wrap_warn_short_body(const struct addr *from, uint64_t came, uint64_t length);
void __wrap_warn_bad_sha256(const struct addr *from, uint32_t rfc, bool has_field);
enum di_err __wrap_warn_bad_response(const struct addr *from, const char *fmt, ...);

int __wrap_clock_gettime(clockid_t clock, struct timespec *out)
{
    int64_t us = w.now_us;

    const struct host *h = w.current == NULL ? NULL : task_proc()->host;

    if (clock == CLOCK_REALTIME)
        us += (WALL_S + (h == NULL ? 0 : h->wall_offset_s)) * SECOND;
    else if (clock == CLOCK_THREAD_CPUTIME_ID && w.has_fast_processors)
        us = 0;
    else if (h != NULL)
        us += w.cfg->plant == PLANT_CLOCK ? h->jumps * 86400 * SECOND : -h->slept_us;
    *out = (struct timespec){.tv_sec = us / SECOND, .tv_nsec = us % SECOND * 1000};
    return 0;
}

void __wrap_clock_retry_sleep(void)
{
    int64_t until_us = w.now_us + 20000;

    while (w.now_us < until_us)
        (void)task_wait(&until_us, NULL, until_us);
}

int __wrap_getentropy(void *bytes, size_t len)
{
    for (size_t i = 0; i < len; i++)
        ((char *)bytes)[i] = (char)prng_next(&w.prng);
    return 0;
}

int __wrap_getrlimit(int what, struct rlimit *out)
{
    (void)what;
    *out = (struct rlimit){.rlim_cur = 1024, .rlim_max = 1024};
    return 0;
}

long __wrap_sysconf(int what)
{
    (void)what;
    return 2;
}

int __wrap_sched_getaffinity(pid_t pid, size_t size, cpu_set_t *set)
{
    (void)pid;
    memset(set, 0, size);
    CPU_SET(0, set);
    CPU_SET(1, set);
    return 0;
}

int __wrap_gethostname(char *name, size_t size)
{
    (void)snprintf(name, size, "host%u", task_proc()->host->at);
    return 0;
}

int __wrap_uname(struct utsname *out)
{
    *out = (struct utsname){.sysname = "World", .release = "1"};
    return 0;
}

int __wrap_malloc_trim(size_t pad)
{
    (void)pad;
    return 0;
}

/* A process warns once for each address, so a replay would lack the steps of that warning. */
void __wrap_warn_short_body(const struct addr *from, uint64_t came, uint64_t length)
{
    (void)from, (void)came, (void)length;
}

void __wrap_warn_bad_sha256(const struct addr *from, uint32_t rfc, bool has_field)
{
    (void)from, (void)rfc, (void)has_field;
}

enum di_err __wrap_warn_bad_response(const struct addr *from, const char *fmt, ...)
{
    (void)from, (void)fmt;
    return DI_PROTOCOL;
}

/* The version is part of messages, and their lengths decide a run. The commit must not change it. */
const char *__wrap_p2pdi_version(void)
{
    return "1.0.0+the-simulation";
}
