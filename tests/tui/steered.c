/* Replaces clocks, waits and connect() in a p2pdi that a test steers. Any thread. */
#include "../support/test.h"

#include "steered.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/system/host.h"
#include "p2pdi/common/system/sockets.h"
#include "p2pdi/library/store/library.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/mman.h>

int program_main(int argc, char **argv);
#define main program_main
#include "../../src/front/cli/main.c" /* NOLINT(bugprone-suspicious-include) */
#undef main

WRAP(clock_mono_us);
WRAP(clock_wall_us);
WRAP(clock_wall_s);
WRAP(host_cond_wait);
WRAP(system_poll);
WRAP(poller_wait);
WRAP(library_part_append);
WRAP(library_part_verify);
int real_connect(int fd, const struct sockaddr *to, socklen_t len) __asm__("__real_connect");
int steered_connect(int fd, const struct sockaddr *to, socklen_t len) __asm__("__wrap_connect");

struct steering *steering;
static bool is_program; /* false in the test, whose own clock always runs */

/* ---- time ------------------------------------------------------------------------------------ */

static bool is_stopped(void)
{
    return is_program && steering->now_us != 0;
}

int64_t steered_clock_mono_us(void)
{
    return is_stopped() ? steering->now_us : real_clock_mono_us();
}

int64_t steered_clock_wall_us(void)
{
    if (is_stopped())
        return steering->now_us + steering->wall_ahead_s * CLOCK_US_PER_S;
    return real_clock_wall_us();
}

int64_t steered_clock_wall_s(void)
{
    return steered_clock_wall_us() / CLOCK_US_PER_S;
}

int steered_host_cond_wait(pthread_cond_t *cond, pthread_mutex_t *mutex, int64_t deadline_us)
{
    if (!is_stopped())
        return real_host_cond_wait(cond, mutex, deadline_us);
    const int rc = real_host_cond_wait(cond, mutex, real_clock_mono_us() + SLICE_US);
    return steering->now_us < deadline_us ? 0 : rc;
}

int steered_system_poll(struct pollfd *fds, size_t count, int64_t wait_us)
{
    return real_system_poll(fds, count, is_stopped() && wait_us > 0 ? SLICE_US : wait_us);
}

int steered_poller_wait(struct poller *p, struct poller_event out[POLLER_EVENTS], int timeout_ms)
{
    return real_poller_wait(p, out, is_stopped() && timeout_ms > 0 ? SLICE_MS : timeout_ms);
}

/* ---- obstacles ------------------------------------------------------------------------------- */

int steered_connect(int fd, const struct sockaddr *to, socklen_t len)
{
    struct sockaddr_in in = {0};

    if (to->sa_family == AF_INET)
        memcpy(&in, to, sizeof(in));
    if (is_program && in.sin_port != 0 && ntohs(in.sin_port) == steering->closed_port) {
        errno = ECONNREFUSED;
        return -1;
    }
    return real_connect(fd, to, len);
}

enum di_err steered_library_part_append(struct library_part *p, const void *bytes, size_t len)
{
    return steering->is_disk_full ? DI_NO_SPACE : real_library_part_append(p, bytes, len);
}

enum di_err steered_library_part_verify(struct library_part *p)
{
    const int number = ++steering->downloads;

    while (number > steering->downloads_max)
        clock_retry_sleep();
    return real_library_part_verify(p);
}

void steered_hold_after(int downloads)
{
    steering->downloads = 0;
    steering->downloads_max = downloads;
}

/* ---- the start ------------------------------------------------------------------------------- */

static bool map_steering(int fd)
{
    if (fd < 0 || ftruncate(fd, sizeof(*steering)) != 0)
        return false;
    steering = mmap(NULL, sizeof(*steering), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    close(fd);
    return steering != MAP_FAILED;
}

int steered_main(int argc, char **argv)
{
    const char *file = getenv("STEERING"), *tmp = getenv("TMPDIR");
    char path[PATH_MAX], self[PATH_MAX];

    is_program = file != NULL;
    if (is_program) {
        static char name[] = "p2pdi";

        /* The demo prints this name. With the checkout's path, its lines would wrap and scroll. */
        program_invocation_name = name;
        return map_steering(open(file, O_RDWR | O_CLOEXEC)) ? program_main(argc, argv) : 1;
    }
    snprintf(path, sizeof(path), "%s/steering-XXXXXX", tmp != NULL ? tmp : "/tmp");
    if (!map_steering(mkstemp(path)) || realpath(argv[0], self) == NULL)
        return 1;
    setenv("STEERING", path, 1);
    setenv("P2PDI", self, 1);
    steered_hold_after(INT_MAX);
    const int failed = test_run();
    unlink(path);
    return failed;
}
