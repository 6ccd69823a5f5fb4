/* The pieces that a connection has to send. The thread that owns the connection runs it. */
#include "output.h"

#include "p2pdi/common/base/array.h"

#include <stdlib.h>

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

/*
 * Sends at most max bytes in one call: pieces in memory together with the first part of one that
 * has to be read, into chunk. *taken is how many the link took.
 */
static enum net_io send_pieces(const struct net_output *o, struct net_link *l, uint64_t max,
                               char *chunk, size_t *taken)
{
    struct iovec v[VECTORS];
    size_t count = 0, asked = 0;
    bool has_read = false;

    for (size_t i = o->first; i < o->count && count < VECTORS && asked < max && !has_read; i++) {
        const struct net_piece *p = &o->pieces[i];
        uint64_t left = max - asked;
        size_t len = (size_t)(p->len < left ? p->len : left);
        const char *bytes = p->bytes;

        if (bytes == NULL) {
            len = len < READ_BYTES ? len : READ_BYTES;
            has_read = p->read(p->arg, p->offset, chunk, len);
            if (!has_read)
                break; /* what is before it is good: the next call finds this piece first */
            bytes = chunk;
        }
        v[count++] = net_link_vector(bytes, len);
        asked += len;
    }
    if (count == 0)
        return NET_IO_BROKEN; /* what was announced cannot be kept */
    /* A small packet may wait for the rest, but not for what max holds back. */
    return net_link_send(l, v, count, asked < o->size && asked < max, taken);
}

static enum net_io send_reading(const struct net_output *o, struct net_link *l, uint64_t max,
                                size_t *taken)
{
    char chunk[READ_BYTES];

    return send_pieces(o, l, max, chunk, taken);
}

/* Most answers are in memory: they do without the large chunk, whose pages cost time. */
static enum net_io send_some(const struct net_output *o, struct net_link *l, uint64_t max,
                             size_t *taken)
{
    for (size_t i = o->first; i < o->count; i++)
        if (o->pieces[i].bytes == NULL)
            return send_reading(o, l, max, taken);
    return send_pieces(o, l, max, NULL, taken);
}

enum net_io net_output_send(struct net_output *o, struct net_link *l, uint64_t max, uint64_t *sent)
{
    enum net_io result = net_link_flush(l);

    while (result == NET_IO_DONE && !o->failed && o->size > 0 && max > 0) {
        size_t taken = 0;

        result = send_some(o, l, max, &taken);
        *sent += taken;
        max -= taken;
        drop(o, taken);
    }
    return o->failed ? NET_IO_BROKEN : result;
}
