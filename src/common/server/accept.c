/*
 * Opens the listening socket and accepts connections, with exponential backoff when descriptors run
 * out. The thread that starts the server opens the socket; then only the listener uses it.
 */
#include "accept.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/net/connect.h"
#include "p2pdi/common/net/sockaddr.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/*
 * Maximum unsent bytes that the kernel buffers per client. Without this limit the kernel would copy
 * megabytes for each slow reader.
 */
#define UNSENT_MAX (256 << 10)
#define BACKLOG 4096
#define PAUSE_MIN_US (10 * CLOCK_US_PER_MS)
#define PAUSE_MAX_US (100 * CLOCK_US_PER_MS)

static int open_spare(void)
{
    return open("/dev/null", O_RDONLY | O_CLOEXEC);
}

void server_limit_unsent(int fd)
{
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &(int){UNSENT_MAX}, sizeof(int));
}

static bool set_option(int fd, int level, int option, int value)
{
    return setsockopt(fd, level, option, &value, sizeof(value)) == 0;
}

static bool set_listening_options(int fd, int family)
{
    if (!set_option(fd, SOL_SOCKET, SO_REUSEADDR, 1))
        return false;
    if (family == AF_INET6 && !set_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0))
        return false;
    /* Accepted sockets inherit these two options from the listening socket. */
    return set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1) &&
           set_option(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, UNSENT_MAX);
}

/* Returns the listening socket, or -1 with errno set. */
static int bind_and_listen(const struct addr *a)
{
    struct sockaddr_storage sa;
    socklen_t len = sockaddr_from_addr(a, &sa);
    int fd = system_socket(sa.ss_family, SOCK_STREAM);

    if (fd < 0)
        return -1;
    if (!set_listening_options(fd, sa.ss_family) || bind(fd, (struct sockaddr *)&sa, len) != 0 ||
        listen(fd, BACKLOG) != 0) {
        close_if_open(fd);
        return -1;
    }
    return fd;
}

static bool is_ipv6_missing(int errnum)
{
    return errnum == EAFNOSUPPORT || errnum == EADDRNOTAVAIL || errnum == EPROTONOSUPPORT;
}

enum di_err server_acceptor_open(struct server_acceptor *a, const struct addr *listen,
                                 struct addr *bound, char why[SERVER_WHY_SIZE])
{
    struct sockaddr_storage sa;
    socklen_t len = sizeof(sa);
    enum di_err err;
    struct addr links[CONNECT_MAX];
    size_t count = connect_expand_zones(listen, links);
    const bool is_dual_stack = addr_is_any(listen) && !addr_is_ipv4(listen);

    *a = (struct server_acceptor){.fd = -1, .spare_fd = -1};
    for (size_t i = 0; i < count && a->fd < 0; i++)
        a->fd = bind_and_listen(&links[i]);
    if (a->fd < 0 && is_dual_stack && is_ipv6_missing(errno)) {
        struct addr any4 = addr_ipv4(0, 0, 0, 0, listen->port);

        a->fd = bind_and_listen(&any4);
    }
    if (a->fd < 0 || getsockname(a->fd, (struct sockaddr *)&sa, &len) != 0)
        goto fail;
    if (!sockaddr_to_addr(&sa, bound)) {
        errno = EAFNOSUPPORT;
        goto fail;
    }
    addr_set_zone(bound, sockaddr_zone(&sa));
    a->spare_fd = open_spare();
    if (a->spare_fd < 0)
        goto fail;
    return DI_OK;

fail:
    err = di_err_from_errno(errno);
    char text[ADDR_TEXT_SIZE];

    addr_format(listen, text);
    snprintf(why, SERVER_WHY_SIZE, "cannot listen on %s: %s", text, strerror(errno));
    server_acceptor_close(a);
    return err == DI_OK ? DI_IO : err;
}

void server_acceptor_close(struct server_acceptor *a)
{
    close_if_open(a->fd);
    close_if_open(a->spare_fd);
    a->fd = a->spare_fd = -1;
}

/* Does this error of accept() concern only one connection, so that the next call may succeed? */
static bool is_transient_accept_error(int errnum)
{
    switch (errnum) {
    case EINTR:
    case ECONNABORTED:
    case EPROTO:
    case EPERM:
    case ENETDOWN:
    case ENOPROTOOPT:
    case EHOSTDOWN:
    case EHOSTUNREACH:
    case EOPNOTSUPP:
    case ENETUNREACH:
        return true;
    default:
        /* ENONET cannot be a case label: on some systems it equals one of the other errors. */
        return errnum == ENONET;
    }
}

static int accept_one(struct server_acceptor *a, struct addr *remote)
{
    struct sockaddr_storage sa;

    for (int tries = 0; tries < 16; tries++) {
        socklen_t len = sizeof(sa);
        int fd = system_accept(a->fd, (struct sockaddr *)&sa, &len);

        if (fd >= 0 && sockaddr_to_addr(&sa, remote))
            return fd;
        if (fd >= 0)
            close(fd);
        else if (!is_transient_accept_error(errno))
            return -1;
    }
    errno = EAGAIN;
    return -1;
}

enum server_accept_result server_acceptor_accept(struct server_acceptor *a, int *fd,
                                                 struct addr *remote)
{
    *fd = accept_one(a, remote);
    if (*fd >= 0)
        return ACCEPTED;
    if (errno == EAGAIN)
        return ACCEPTED_NONE;
    if ((errno == EMFILE || errno == ENFILE) && a->spare_fd >= 0) {
        close(a->spare_fd);
        a->spare_fd = -1;
        *fd = accept_one(a, remote);
        if (*fd >= 0)
            return ACCEPTED_SPARE;
        a->spare_fd = open_spare();
    }
    return ACCEPTED_FAILED;
}

void server_acceptor_restore_spare(struct server_acceptor *a)
{
    if (a->spare_fd < 0)
        a->spare_fd = open_spare();
}

void server_acceptor_pause(struct server_acceptor *a, struct poller *p, int64_t now_us)
{
    if (a->pause_duration_us == 0)
        a->pause_duration_us = PAUSE_MIN_US;
    else
        a->pause_duration_us = DI_MIN(2 * a->pause_duration_us, PAUSE_MAX_US);
    a->resume_at_us = now_us + a->pause_duration_us;
    a->is_paused =
        poller_watch(p, a->fd, EVENT_LISTEN, POLLER_LEVEL_TRIGGERED, &a->watched_events) == 0;
}

void server_acceptor_resume(struct server_acceptor *a, struct poller *p)
{
    if (a->is_paused &&
        poller_watch(p, a->fd, EVENT_LISTEN, POLLER_LEVEL_TRIGGERED | POLLER_READABLE,
                     &a->watched_events) == 0)
        a->is_paused = false;
}
