/*
 * Counts how long client connections wait in vain. It adds the times that they asked for, so a busy machine does not
 * lengthen them. A test that includes this links with -Wl,--wrap=ppoll,--wrap=__ppoll_chk.
 */
#ifndef TESTS_UNIT_WAITED_H
#define TESTS_UNIT_WAITED_H

#include "p2pdi/common/base/clock.h"

#include <poll.h>
#include <signal.h>
#include <time.h>

/* The sum of the waits that ran out, in all threads. Set it to 0 to begin. */
static _Atomic(int64_t) waited_us;

int __real_ppoll(struct pollfd *fds, nfds_t count, const struct timespec *most,
                 const sigset_t *mask);
int __wrap_ppoll(struct pollfd *fds, nfds_t count, const struct timespec *most,
                 const sigset_t *mask);
int __wrap___ppoll_chk(struct pollfd *fds, nfds_t count, const struct timespec *most,
                       const sigset_t *mask, size_t size);

int __wrap_ppoll(struct pollfd *fds, nfds_t count, const struct timespec *most,
                 const sigset_t *mask)
{
    int ready = __real_ppoll(fds, count, most, mask);

    if (ready == 0)
        waited_us += most->tv_sec * CLOCK_US_PER_S + most->tv_nsec / 1000;
    return ready;
}

/* What _FORTIFY_SOURCE makes of some calls. */
int __wrap___ppoll_chk(struct pollfd *fds, nfds_t count, const struct timespec *most,
                       const sigset_t *mask, size_t size)
{
    (void)size;
    return __wrap_ppoll(fds, count, most, mask);
}

#endif
