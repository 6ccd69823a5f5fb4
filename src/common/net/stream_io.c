/*
 * Blocking I/O with deadlines, on a stream's non-blocking socket. Each call tries its I/O first, and
 * waits in poll_until only if it must. Runs on the thread that uses the stream.
 */
#include "receive_limit.h"
#include "stream_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/net/connect.h"
#include "p2pdi/common/net/waker.h"

#include <errno.h>

/*
 * Waits until fd has one of events, or an error that the next I/O call will report. With an fd of
 * -1, it only sleeps until the deadline. The stream's waker cancels the wait.
 */
static enum di_err wait_for(const struct net_stream *s, int fd, short events, int64_t deadline_us)
{
    struct pollfd fds[2] = {
        {.fd = fd, .events = events},
        {.fd = s->cancel == NULL ? -1 : net_waker_fd(s->cancel), .events = POLLIN},
    };

    enum di_err err = poll_until(fds, 2, deadline_us);

    if (err == DI_OK && fds[1].revents != 0)
        return DI_CANCELLED;
    return err;
}

/* Waits until the rate limit lets the stream receive, and adds that time to *deadline_us. */
static enum di_err wait_for_limit(const struct net_stream *s, int64_t *deadline_us)
{
    if (s->limit == NULL)
        return DI_OK;

    const int64_t now_us = clock_mono_us();

    if (s->resume_at_us <= now_us)
        return DI_OK;
    *deadline_us = clock_add_us(*deadline_us, s->resume_at_us - now_us);

    enum di_err err = wait_for(s, -1, 0, s->resume_at_us);

    return err == DI_TIMEOUT ? DI_OK : err;
}

enum di_err stream_wait_or_fail(const struct net_stream *s, enum net_io result, int64_t deadline_us)
{
    if (result == NET_IO_ENDED)
        return DI_CLOSED;
    if (result == NET_IO_BROKEN)
        return socket_error(errno);
    return wait_for(s, s->link.fd, result == NET_IO_WANTS_READ ? POLLIN : POLLOUT, deadline_us);
}

static bool is_cancelled(const struct net_stream *s)
{
    return s->cancel != NULL && net_waker_is_awake(s->cancel);
}

enum di_err stream_transmit(struct net_stream *s, const void *bytes, size_t len,
                            int64_t deadline_us)
{
    const char *at = bytes;

    for (;;) {
        struct iovec v = net_link_iovec(at, len);
        size_t taken;

        if (is_cancelled(s))
            return DI_CANCELLED;

        enum net_io result = net_link_send(&s->link, &v, 1, false, &taken);

        if (result == NET_IO_DONE)
            return DI_OK;

        enum di_err err = stream_wait_or_fail(s, result, deadline_us);

        if (err != DI_OK)
            return err;
        at += taken;
        len -= taken;
    }
}

enum di_err stream_receive(struct net_stream *s, void *bytes, size_t cap, size_t *got,
                           int64_t deadline_us)
{
    *got = 0;
    if (s->limit != NULL)
        cap = (size_t)DI_MIN(cap, net_limit_read_max(s->limit));
    for (;;) {
        enum di_err err = wait_for_limit(s, &deadline_us);

        if (err != DI_OK)
            return err;
        if (is_cancelled(s))
            return DI_CANCELLED;

        enum net_io result = net_link_receive(&s->link, bytes, cap, got);

        if (result == NET_IO_DONE) {
            if (s->limit != NULL)
                s->resume_at_us = net_limit_charge(s->limit, &s->has_limit_share, *got);
            return DI_OK;
        }
        /* While this stream has no input, the other streams get its share of the rate limit. */
        net_limit_mark_idle(s->limit, &s->has_limit_share);
        err = stream_wait_or_fail(s, result, deadline_us);
        if (err != DI_OK)
            return err;
    }
}
