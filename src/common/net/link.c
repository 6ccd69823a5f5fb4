/* Sends and receives the bytes of a connection. The thread that owns the connection runs it. */
#include "link.h"

#include "connect.h"

#include <errno.h>
#include <linux/sockios.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

enum net_io net_link_receive(struct net_link *l, void *bytes, size_t cap, size_t *got)
{
    ssize_t n;

    do
        n = recv(l->fd, bytes, cap, 0);
    while (n < 0 && errno == EINTR);
    *got = n > 0 ? (size_t)n : 0;
    l->is_drained = *got < cap;
    if (n < 0)
        return errno == EAGAIN ? NET_IO_WANTS_READ : NET_IO_BROKEN;
    return n == 0 ? NET_IO_ENDED : NET_IO_DONE;
}

struct iovec net_link_vector(const void *bytes, size_t len)
{
    struct iovec v = {.iov_len = len};

    memcpy(&v.iov_base, &bytes, sizeof(bytes));
    return v;
}

enum net_io net_link_send(struct net_link *l, struct iovec *v, size_t count, bool is_more,
                          size_t *taken)
{
    struct msghdr m = {.msg_iov = v};
    size_t asked = 0;
    ssize_t n;

    for (size_t i = 0; i < count; i++, m.msg_iovlen++)
        asked += v[i].iov_len;
    do
        n = sendmsg(l->fd, &m, MSG_NOSIGNAL | (is_more ? MSG_MORE : 0));
    while (n < 0 && errno == EINTR);
    *taken = n > 0 ? (size_t)n : 0;
    l->sent += *taken;
    if (n < 0 && errno != EAGAIN)
        return NET_IO_BROKEN;
    return *taken < asked ? NET_IO_WANTS_WRITE : NET_IO_DONE;
}

bool net_link_is_quiet(const struct net_link *l)
{
    char byte;

    return recv(l->fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 0 && errno == EAGAIN;
}

uint64_t net_link_taken(const struct net_link *l)
{
    int queued = 0;

    if (ioctl(l->fd, SIOCOUTQ, &queued) != 0 || queued < 0)
        return l->sent;
    return l->sent > (uint64_t)queued ? l->sent - (uint64_t)queued : 0;
}

void net_link_end(struct net_link *l)
{
    (void)shutdown(l->fd, SHUT_WR);
}

void net_link_close(struct net_link *l)
{
    close_if_open(l->fd);
    l->fd = -1;
}
