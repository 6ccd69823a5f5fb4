/*
 * Sends and receives on a non-blocking socket, with or without TLS. Runs on the thread that owns
 * the connection.
 */
#include "p2pdi/common/net/link.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/net/connect.h"
#include "p2pdi/common/net/key_use.h"
#include "p2pdi/common/net/tls.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>

/* ---- the raw socket -------------------------------------------------------------------------- */

static enum net_io receive_with_flags(int fd, int flags, void *bytes, size_t cap, size_t *got)
{
    ssize_t n;

    do
        n = recv(fd, bytes, cap, flags);
    while (n < 0 && errno == EINTR);
    *got = (size_t)DI_MAX(n, 0);
    if (n < 0)
        return errno == EAGAIN ? NET_IO_WANTS_READ : NET_IO_BROKEN;
    return n == 0 ? NET_IO_ENDED : NET_IO_DONE;
}

static enum net_io peek_byte(int fd, uint8_t *byte)
{
    size_t got;

    return receive_with_flags(fd, MSG_PEEK | MSG_DONTWAIT, byte, 1, &got);
}

static enum net_io raw_receive(struct net_link *l, void *bytes, size_t cap, size_t *got)
{
    enum net_io result = receive_with_flags(l->fd, 0, bytes, cap, got);

    l->is_drained = *got < cap;
    return result;
}

static enum net_io raw_send(struct net_link *l, struct iovec *v, size_t count, bool has_more,
                            size_t *taken)
{
    struct msghdr m = {.msg_iov = v};
    size_t total = 0;
    ssize_t n;

    for (size_t i = 0; i < count; i++, m.msg_iovlen++)
        total += v[i].iov_len;
    do
        n = sendmsg(l->fd, &m, MSG_NOSIGNAL | (has_more ? system_send_more : 0));
    while (n < 0 && errno == EINTR);
    *taken = (size_t)DI_MAX(n, 0);
    l->sent_bytes += *taken;
    if (n < 0 && errno != EAGAIN)
        return NET_IO_BROKEN;
    return *taken < total ? NET_IO_WANTS_WRITE : NET_IO_DONE;
}

struct iovec net_link_iovec(const void *bytes, size_t len)
{
    struct iovec v = {.iov_len = len};

    memcpy(&v.iov_base, &bytes, sizeof(bytes));
    return v;
}

/* ---- through TLS ----------------------------------------------------------------------------- */

bool net_link_is_flushed(const struct net_link *l)
{
    return l->tls == NULL || tls_output(l->tls)->len == 0;
}

static enum net_io flush_tls_output(struct net_link *l, bool has_more)
{
    if (net_link_is_flushed(l))
        return NET_IO_DONE;

    struct buf *output = tls_output(l->tls);
    struct iovec v = net_link_iovec(buf_bytes(output), output->len);
    size_t taken;
    enum net_io result = raw_send(l, &v, 1, has_more, &taken);

    buf_consume(output, taken);
    if (output->len == 0)
        buf_fini(output);
    return result;
}

enum net_io net_link_flush(struct net_link *l)
{
    return flush_tls_output(l, false);
}

/* Encrypts and sends TLS_BATCH_BYTES at a time, so a slow reader costs only that much memory. */
static enum net_io secure_send(struct net_link *l, const struct iovec *v, size_t count,
                               bool has_more, size_t *taken)
{
    enum net_io result = flush_tls_output(l, false);
    size_t room = TLS_BATCH_BYTES;

    *taken = 0;
    for (size_t i = 0, at = 0; result == NET_IO_DONE && i < count;) {
        size_t len = DI_MIN(v[i].iov_len - at, room);

        if (len > 0 && !tls_write(l->tls, (const char *)v[i].iov_base + at, len))
            return NET_IO_BROKEN;
        *taken += len;
        room -= len;
        at += len;
        if (at == v[i].iov_len) {
            i++;
            at = 0;
        }
        if (room == 0 || i == count) {
            result = flush_tls_output(l, has_more || i < count);
            room = TLS_BATCH_BYTES;
        }
    }
    return result;
}

/* Has all input been read, including OpenSSL's buffer, which the poller cannot see? */
static bool is_all_read(const struct net_link *l)
{
    return l->is_drained && !tls_has_pending(l->tls);
}

static enum net_io secure_receive(struct net_link *l, char *bytes, size_t cap, size_t *got)
{
    enum net_io result;

    *got = 0;
    l->is_drained = false;
    do {
        size_t n;

        result = tls_read(l->tls, bytes + *got, cap - *got, &n);
        *got += n;
    } while (result == NET_IO_DONE && *got < cap && !is_all_read(l));
    l->is_drained = result == NET_IO_WANTS_READ || (result == NET_IO_DONE && is_all_read(l));
    return *got > 0 ? NET_IO_DONE : result;
}

/* ---- opening --------------------------------------------------------------------------------- */

bool net_link_start_tls(struct net_link *l, const struct key *key)
{
    l->tls = tls_new(key, raw_receive, l);
    if (l->tls != NULL)
        l->state = LINK_HANDSHAKE;
    return l->tls != NULL;
}

enum net_io net_link_detect_tls(struct net_link *l)
{
    uint8_t byte = 0;
    enum net_io result = peek_byte(l->fd, &byte);

    if (result != NET_IO_DONE)
        return result;
    if (byte != TLS_HANDSHAKE_BYTE)
        l->state = LINK_PLAIN;
    else if (!net_link_start_tls(l, NULL))
        return NET_IO_BROKEN;
    return NET_IO_DONE;
}

enum net_io net_link_handshake(struct net_link *l)
{
    enum net_io result = tls_handshake(l->tls);
    enum net_io sent =
        flush_tls_output(l, false); /* after a failed handshake, this sends the TLS alert */

    if (result != NET_IO_DONE && result != NET_IO_WANTS_READ)
        return result;
    if (sent != NET_IO_DONE)
        return sent;
    if (result == NET_IO_WANTS_READ)
        return result;
    if (!net_keys_bind_socket(l->fd, tls_key_name(l->tls)))
        return NET_IO_ENDED;
    l->state = LINK_SECURE;
    return NET_IO_DONE;
}

/* ---- an open link ---------------------------------------------------------------------------- */

enum net_io net_link_receive(struct net_link *l, void *bytes, size_t cap, size_t *got)
{
    assert(l->state == LINK_PLAIN || l->state == LINK_SECURE);
    if (l->tls == NULL)
        return raw_receive(l, bytes, cap, got);
    return secure_receive(l, bytes, cap, got);
}

enum net_io net_link_peek(const struct net_link *l, void *bytes, size_t cap, size_t *got)
{
    return receive_with_flags(l->fd, MSG_PEEK, bytes, cap, got);
}

enum net_io net_link_send(struct net_link *l, struct iovec *v, size_t count, bool has_more,
                          size_t *taken)
{
    assert(l->state == LINK_PLAIN || l->state == LINK_SECURE);
    if (l->tls == NULL)
        return raw_send(l, v, count, has_more, taken);
    return secure_send(l, v, count, has_more, taken);
}

/*
 * Any pending byte counts as input, and is not decrypted. This is safe because after the handshake
 * p2pdi sends no TLS records except messages and close_notify.
 */
bool net_link_is_idle_alive(const struct net_link *l)
{
    uint8_t byte;

    return (l->tls == NULL || !tls_has_pending(l->tls)) &&
           peek_byte(l->fd, &byte) == NET_IO_WANTS_READ;
}

uint64_t net_link_acked_bytes(const struct net_link *l)
{
    const uint64_t queued = host_socket_unacked_bytes(l->fd);

    return l->sent_bytes - DI_MIN(queued, l->sent_bytes);
}

/* ---- closing --------------------------------------------------------------------------------- */

/* Sends TLS's close_notify if the socket has room, in one packet with the FIN that follows. */
static void send_close_notify(struct net_link *l)
{
    if (l->state != LINK_SECURE || !net_link_is_flushed(l))
        return;
    tls_queue_close_notify(l->tls);
    (void)flush_tls_output(l, true);
}

void net_link_shutdown(struct net_link *l)
{
    send_close_notify(l);
    (void)shutdown(l->fd, SHUT_WR);
}

void net_link_close(struct net_link *l)
{
    send_close_notify(l);
    net_link_release(l);
}

int net_link_duplicate(const struct net_link *l)
{
    int fd = fcntl(l->fd, F_DUPFD_CLOEXEC, 0);

    if (fd < 0 || l->tls == NULL || net_keys_bind_socket(fd, tls_key_name(l->tls)))
        return fd;
    close_if_open(fd);
    return -1;
}

void net_link_drop_tls(struct net_link *l)
{
    tls_free(l->tls);
    *l = (struct net_link){.fd = l->fd};
}

void net_link_release(struct net_link *l)
{
    tls_free(l->tls);
    if (l->fd >= 0)
        net_keys_unbind_socket(l->fd);
    close_if_open(l->fd);
    *l = (struct net_link){.fd = -1};
}
