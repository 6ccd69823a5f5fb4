/*
 * Counts how long client connections wait in vain. It adds the times that they asked for, so a busy machine does not
 * lengthen them. A test that includes this links with -Wl,--wrap=system_poll.
 */
#ifndef TESTS_UNIT_WAITED_H
#define TESTS_UNIT_WAITED_H

#include "p2pdi/common/base/clock.h"

#include <poll.h>

/* The sum of the waits that ran out, in all threads. Set it to 0 to begin. */
static _Atomic(int64_t) waited_us;

int __real_system_poll(struct pollfd *fds, size_t count, int64_t wait_us);
int __wrap_system_poll(struct pollfd *fds, size_t count, int64_t wait_us);

int __wrap_system_poll(struct pollfd *fds, size_t count, int64_t wait_us)
{
    int ready = __real_system_poll(fds, count, wait_us);

    if (ready == 0)
        waited_us += wait_us;
    return ready;
}

#endif
