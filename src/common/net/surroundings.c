/*
 * Waits for a netlink socket and a timer. Each address has a route of its own, so routes tell of
 * addresses, too. Addresses themselves are also told of when a router only prolongs them, every few
 * minutes.
 */
#include "p2pdi/common/net/surroundings.h"

#include "connect.h"
#include "sockaddr.h"
#include "waker.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/thread.h"

#include <errno.h>
#include <limits.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define SETTLE_MS 1000 /* one change is told in several messages */

struct net_surroundings {
    net_changed_fn *changed;
    void *arg;
    int routes_fd;
    int clock_fd; /* -1: the system has no such timer */
    struct net_waker *end;
    struct thread thread;
};

static int open_routes(void)
{
    const struct sockaddr_nl groups = {.nl_family = AF_NETLINK,
                                       .nl_groups = RTMGRP_IPV4_ROUTE | RTMGRP_IPV6_ROUTE};
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE);

    if (fd >= 0 && bind(fd, (const struct sockaddr *)&groups, sizeof(groups)) != 0) {
        close_if_open(fd);
        return -1;
    }
    return fd;
}

/* A timer that never runs out, but is cancelled when the clock is set or the machine wakes up. */
static bool arm(int fd)
{
    const struct itimerspec never = {.it_value.tv_sec = INT_MAX};

    return timerfd_settime(fd, TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET, &never, NULL) == 0;
}

static int open_clock(void)
{
    int fd = timerfd_create(CLOCK_REALTIME, TFD_NONBLOCK | TFD_CLOEXEC);

    if (fd >= 0 && !arm(fd)) {
        close(fd);
        return -1;
    }
    return fd;
}

static void read_all(int fd)
{
    char bytes[4096];

    /* ENOBUFS: messages were lost. That there were some is all we want to know. */
    while (recv(fd, bytes, sizeof(bytes), 0) > 0 || errno == ENOBUFS || errno == EINTR)
        ;
}

static void run(void *arg)
{
    struct net_surroundings *s = arg;
    struct pollfd fds[] = {{.fd = net_waker_fd(s->end), .events = POLLIN},
                           {.fd = s->clock_fd, .events = POLLIN},
                           {.fd = s->routes_fd, .events = POLLIN}};

    while (poll(fds, 3, -1) >= 0 || errno == EINTR) {
        uint64_t count;
        bool woke = fds[1].revents != 0;

        if (!woke && fds[2].revents == 0 && fds[0].revents == 0)
            continue;
        if (fds[0].revents != 0 || poll(fds, 1, SETTLE_MS) > 0)
            return;
        read_all(s->routes_fd);
        if (woke) {
            (void)!read(s->clock_fd, &count, sizeof(count));
            if (!arm(s->clock_fd))
                fds[1].fd = -1;
        }
        s->changed(s->arg, woke);
    }
}

enum di_err net_surroundings_watch(net_changed_fn *changed, void *arg,
                                   struct net_surroundings **out)
{
    struct net_surroundings *s = malloc(sizeof(*s));

    if (s == NULL)
        return DI_NOMEM;
    *s = (struct net_surroundings){.changed = changed, .arg = arg, .clock_fd = -1};
    s->routes_fd = open_routes();

    enum di_err err = s->routes_fd < 0 ? di_err_from_errno(errno) : net_waker_new(&s->end);

    if (err == DI_OK) {
        s->clock_fd = open_clock();
        err = thread_start(&s->thread, "surroundings", run, s);
    }
    if (err != DI_OK) {
        net_surroundings_free(s);
        return err;
    }
    *out = s;
    return DI_OK;
}

void net_surroundings_free(struct net_surroundings *s)
{
    if (s == NULL)
        return;
    if (s->end != NULL)
        net_waker_wake(s->end);
    thread_join(&s->thread);
    net_waker_free(s->end);
    close_if_open(s->routes_fd);
    close_if_open(s->clock_fd);
    free(s);
}

bool net_source(const struct addr *to, struct addr *out)
{
    struct sockaddr_storage sa;
    socklen_t len = sockaddr_from_addr(to, &sa);
    int fd = socket(sa.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);

    if (fd < 0)
        return false;

    /* Connecting a datagram socket only looks up the route. */
    bool found = connect(fd, (struct sockaddr *)&sa, len) == 0;

    len = sizeof(sa);
    found =
        found && getsockname(fd, (struct sockaddr *)&sa, &len) == 0 && sockaddr_to_addr(&sa, out);
    close(fd);
    return found;
}
