/* The pieces that a connection has to send. The thread that owns the connection runs it. */
#include "output.h"

#include "p2pdi/common/base/array.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define VECTORS 64
#define READ_BYTES ((size_t)128 << 10)

static void release(const struct net_piece *p)
{
    if (p->release != NULL)
        p->release(p->arg);
}

void net_output_fini(struct net_output *o)
{
    for (size_t i = o->first; i < o->count; i++)
        release(&o->pieces[i]);
    free(o->pieces);
    *o = (struct net_output){0};
}

void net_output_add(struct net_output *o, const struct net_piece *p)
{
    if (p->len > 0 && ARRAY_ROOM(o->pieces, o->count, o->cap)) {
        o->pieces[o->count++] = *p;
        o->size += p->len;
        return;
    }
    o->failed = o->failed || p->len > 0;
    release(p);
}

void net_output_share(struct net_output *o, const struct net_shared *s)
{
    net_output_add(o, &(struct net_piece){
                          .bytes = s->bytes, .len = s->len, .release = s->release, .arg = s->arg});
}

void net_output_take(struct net_output *o, struct buf *b)
{
    if (buf_status(b) != DI_OK) {
        o->failed = true;
        buf_fini(b);
        return;
    }

    char *bytes;
    size_t len;
    char *block = buf_detach(b, &bytes, &len);

    net_output_add(o,
                   &(struct net_piece){.bytes = bytes, .len = len, .release = free, .arg = block});
}

/* n bytes of the first pieces were sent. */
static void drop(struct net_output *o, uint64_t n)
{
    o->size -= n;
    while (n > 0) {
        struct net_piece *p = &o->pieces[o->first];

        if (n < p->len) {
            p->len -= n;
            p->offset += n;
            if (p->bytes != NULL)
                p->bytes += n;
            return;
        }
        n -= p->len;
        release(p);
        o->first++;
    }
    if (o->first == o->count)
        net_output_fini(o);
}

/* The system's vector has no const, though what it points at is only read. */
static struct iovec vector_of(const void *bytes, size_t len)
{
    struct iovec v = {.iov_len = len};

    memcpy(&v.iov_base, &bytes, sizeof(bytes));
    return v;
}

/*
 * Sends at most max bytes in one call: pieces in memory together with the first part of one that
 * has to be read, into chunk. Returns how many were sent, or -1 with errno; *asked is how many there
 * were to send.
 */
static ssize_t send_pieces(const struct net_output *o, int fd, uint64_t max, char *chunk,
                           size_t *asked)
{
    struct iovec v[VECTORS];
    struct msghdr m = {.msg_iov = v};
    bool has_read = false;

    *asked = 0;
    for (size_t i = o->first; i < o->count && m.msg_iovlen < VECTORS && *asked < max && !has_read;
         i++) {
        const struct net_piece *p = &o->pieces[i];
        uint64_t left = max - *asked;
        size_t len = (size_t)(p->len < left ? p->len : left);
        const char *bytes = p->bytes;

        if (bytes == NULL) {
            len = len < READ_BYTES ? len : READ_BYTES;
            has_read = p->read(p->arg, p->offset, chunk, len);
            if (!has_read)
                break; /* what is before it is good: the next call finds this piece first */
            bytes = chunk;
        }
        v[m.msg_iovlen++] = vector_of(bytes, len);
        *asked += len;
    }
    if (m.msg_iovlen == 0) {
        errno = EIO; /* what was announced cannot be kept */
        return -1;
    }

    /* A small packet may wait for the rest, but not for what max holds back. */
    int flags = MSG_NOSIGNAL | (*asked < o->size && *asked < max ? MSG_MORE : 0);
    ssize_t n;

    do
        n = sendmsg(fd, &m, flags);
    while (n < 0 && errno == EINTR);
    return n;
}

static ssize_t send_reading(const struct net_output *o, int fd, uint64_t max, size_t *asked)
{
    char chunk[READ_BYTES];

    return send_pieces(o, fd, max, chunk, asked);
}

/* Most answers are in memory: they do without the large chunk, whose pages cost time. */
static ssize_t send_some(const struct net_output *o, int fd, uint64_t max, size_t *asked)
{
    for (size_t i = o->first; i < o->count; i++)
        if (o->pieces[i].bytes == NULL)
            return send_reading(o, fd, max, asked);
    return send_pieces(o, fd, max, NULL, asked);
}

enum net_sent net_output_send(struct net_output *o, int fd, uint64_t max, uint64_t *sent)
{
    while (!o->failed && o->size > 0 && max > 0) {
        size_t asked;
        ssize_t n = send_some(o, fd, max, &asked);

        if (n < 0)
            return errno == EAGAIN ? NET_SENT_FULL : NET_SENT_BROKEN;
        *sent += (uint64_t)n;
        max -= (uint64_t)n;
        drop(o, (uint64_t)n);
        if ((size_t)n < asked)
            return NET_SENT_FULL;
    }
    return o->failed ? NET_SENT_BROKEN : NET_SENT;
}
