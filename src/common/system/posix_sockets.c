/* Implements sockets.h with calls that every POSIX system has, and getifaddrs. Any thread. */
#include "p2pdi/common/system/sockets.h"

#include <ifaddrs.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#define CLOCK_JUMP_US 1000000 /* smaller steps are ordinary clock adjustments */

const int system_send_more = 0;
const bool system_shares_multicast_groups = false;

/* Makes a new socket non-blocking and close-on-exec. On failure closes it, and returns -1. */
static int configure_socket(int fd)
{
    if (fd < 0 || (fcntl(fd, F_SETFD, FD_CLOEXEC) == 0 && fcntl(fd, F_SETFL, O_NONBLOCK) == 0))
        return fd;
    close_if_open(fd);
    return -1;
}

int system_socket(int family, int type)
{
    system_lock_fd_creation(true);
    const int fd = configure_socket(socket(family, type, 0));
    system_lock_fd_creation(false);
    return fd;
}

int system_accept(int fd, struct sockaddr *from, socklen_t *len)
{
    system_lock_fd_creation(true);
    const int accepted = configure_socket(accept(fd, from, len));
    system_lock_fd_creation(false);
    return accepted;
}

void system_socket_hint(int fd, enum socket_hint hint)
{
    (void)fd, (void)hint;
}

/*
 * Returns what a read would find: POLLER_READABLE, POLLER_EOF, POLLER_BROKEN, or 0 for nothing yet.
 */
static unsigned peek_socket(int fd)
{
    char byte;
    const ssize_t n = recv(fd, &byte, 1, MSG_PEEK);

    if (n < 0)
        return errno == EAGAIN || errno == EINTR ? 0 : POLLER_BROKEN;
    return n > 0 ? POLLER_READABLE : POLLER_EOF;
}

struct tcp_status system_tcp_status(int fd)
{
    return (struct tcp_status){.is_open = (peek_socket(fd) & (POLLER_EOF | POLLER_BROKEN)) == 0};
}

/* ---- poller ---------------------------------------------------------------------------------- */

/*
 * A watched descriptor. An event disarms it; otherwise poll would report a connection repeatedly
 * while a worker serves it.
 */
struct poller_entry {
    uint64_t id;
    short events;
    bool is_armed, is_level_triggered;
    bool is_polled; /* in the running poll(), and unchanged since it began */
};

struct poller {
    struct wake_fd wake_fd; /* interrupts the running poll() */
    struct pollfd *fds;     /* the array for poll(); only the waiting thread uses it */
    size_t start_fd;        /* the descriptor to start with, for round-robin fairness */
    pthread_mutex_t lock;
    struct poller_entry *entries; /* by descriptor */
    size_t count;
    bool is_polling;
};

struct poller *poller_new(void)
{
    struct poller *p = calloc(1, sizeof(*p));

    if (p == NULL || wake_fd_open(&p->wake_fd) != 0) {
        free(p);
        return NULL;
    }
    (void)pthread_mutex_init(&p->lock, NULL);
    return p;
}

void poller_free(struct poller *p)
{
    if (p == NULL)
        return;
    wake_fd_close(p->wake_fd);
    (void)pthread_mutex_destroy(&p->lock);
    free(p->entries);
    free(p->fds);
    free(p);
}

static int set_entry(struct poller *p, size_t fd, struct poller_entry entry)
{
    struct poller_entry *more = NULL;
    const size_t count = fd + 64;

    (void)pthread_mutex_lock(&p->lock);
    if (fd >= p->count && (more = realloc(p->entries, count * sizeof(*more))) != NULL) {
        memset(more + p->count, 0, (count - p->count) * sizeof(*more));
        p->entries = more;
        p->count = count;
    }
    const bool fits = fd < p->count;
    /* Interrupt the running poll() even for a removal, since it could keep the socket open. */
    if (fits && p->is_polling && (entry.is_armed || p->entries[fd].is_polled)) {
        p->is_polling = false;
        wake_fd_signal(p->wake_fd);
    }
    if (fits)
        p->entries[fd] = entry;
    (void)pthread_mutex_unlock(&p->lock);
    return fits ? 0 : -1;
}

int poller_watch(struct poller *p, int fd, uint64_t id, unsigned wants, uint32_t *watch_state)
{
    struct poller_entry e = {
        .id = id, .is_armed = true, .is_level_triggered = (wants & POLLER_LEVEL_TRIGGERED) != 0};

    if (wants & POLLER_READABLE || (wants & POLLER_EOF && peek_socket(fd) != POLLER_READABLE))
        e.events |= POLLIN;
    if (wants & POLLER_WRITABLE)
        e.events |= POLLOUT;
    *watch_state = wants;
    return set_entry(p, (size_t)fd, e);
}

void poller_remove_before_close(struct poller *p, int fd)
{
    (void)set_entry(p, (size_t)fd, (struct poller_entry){0});
}

void poller_remove(struct poller *p, int fd)
{
    poller_remove_before_close(p, fd);
}

/* Fills p->fds, starting with the wake_fd. Returns the count, or 0 if out of memory. */
static nfds_t fill_pollfds_locked(struct poller *p)
{
    struct pollfd *fds = realloc(p->fds, (p->count + 1) * sizeof(*fds));
    nfds_t n = 0;

    if (fds == NULL)
        return 0;
    p->fds = fds;
    fds[n++] = (struct pollfd){.fd = p->wake_fd.fd, .events = POLLIN};
    for (size_t i = 0; i < p->count; i++) {
        const size_t fd = (p->start_fd + i) % p->count;

        p->entries[fd].is_polled = p->entries[fd].is_armed;
        if (p->entries[fd].is_armed)
            fds[n++] = (struct pollfd){.fd = (int)fd, .events = p->entries[fd].events};
    }
    return n;
}

/*
 * Translates poll's events. macOS reports POLLHUP to a reader on a half-close, even though the
 * remote side may still be reading.
 */
static unsigned translate_events(const struct pollfd *f)
{
    const unsigned writable = f->revents & POLLOUT ? POLLER_WRITABLE : 0;

    if (f->revents & (POLLERR | POLLNVAL) || (f->revents & POLLHUP && !(f->events & POLLIN)))
        return POLLER_BROKEN;
    if (f->revents & (POLLIN | POLLHUP))
        return writable | POLLER_READABLE | peek_socket(f->fd);
    return writable;
}

int poller_wait(struct poller *p, struct poller_event out[POLLER_EVENTS], int timeout_ms)
{
    int n = 0;

    (void)pthread_mutex_lock(&p->lock);
    const nfds_t count = fill_pollfds_locked(p);
    p->is_polling = true;
    (void)pthread_mutex_unlock(&p->lock);
    if (count == 0 || poll(p->fds, count, timeout_ms) < 0)
        return -1;
    /* The lock prevents other threads from closing a socket before peek_socket(). */
    (void)pthread_mutex_lock(&p->lock);
    p->is_polling = false;
    if (p->fds[0].revents != 0)
        wake_fd_clear(p->wake_fd);
    for (const struct pollfd *f = p->fds + 1; f < p->fds + count && n < POLLER_EVENTS; f++) {
        struct poller_entry *e = &p->entries[f->fd];

        if (f->revents == 0 || !e->is_polled)
            continue;
        out[n++] = (struct poller_event){e->id, e->is_level_triggered ? POLLER_READABLE
                                                                      : translate_events(f)};
        e->is_armed = e->is_level_triggered;
        p->start_fd = (size_t)f->fd + 1;
    }
    (void)pthread_mutex_unlock(&p->lock);
    return n;
}

/* ---- address changes and system sleep -------------------------------------------------------- */

static void read_machine_state(struct machine_watch *w)
{
    struct ifaddrs *all = NULL;

    w->wall_offset_us = host_clock_us(CLOCK_REALTIME) - host_clock_us(HOST_CLOCK_AWAKE);
    if (getifaddrs(&all) != 0)
        return;
    w->address_hash = 0;
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
        const int family = i->ifa_addr != NULL ? i->ifa_addr->sa_family : AF_UNSPEC;
        if (family != AF_INET && family != AF_INET6)
            continue;
        const size_t len =
            family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);

        for (size_t at = 0; at < len; at++)
            w->address_hash =
                w->address_hash * 257 + ((const uint8_t *)i->ifa_addr)[at] + i->ifa_flags;
    }
    freeifaddrs(all);
}

int machine_watch_start(struct machine_watch *w)
{
    *w = (struct machine_watch){.routes_fd = -1, .clock_fd = -1};
    read_machine_state(w);
    return 0;
}

bool machine_watch_wait(struct machine_watch *w, int settle_ms, int end_fd, bool *woke)
{
    struct pollfd end = {.fd = end_fd, .events = POLLIN};

    for (;;) {
        const struct machine_watch before = *w;
        const int ready = poll(&end, 1, 2 * settle_ms);

        if (ready > 0 || (ready < 0 && errno != EINTR))
            return false;
        read_machine_state(w);
        *woke = llabs(w->wall_offset_us - before.wall_offset_us) > CLOCK_JUMP_US;
        if (*woke || w->address_hash != before.address_hash)
            return poll(&end, 1, settle_ms) <= 0;
    }
}
