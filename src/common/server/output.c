/*
 * Queues a connection's output as pieces, and sends them with scatter-gather I/O. Runs on the
 * thread that owns the connection.
 */
#include "output.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"

#include <stdlib.h>

#define IOVECS_MAX 64
#define READ_BYTES ((size_t)128 << 10)

static void release_piece(const struct server_piece *p)
{
    if (p->release != NULL)
        p->release(p->arg);
}

void server_output_fini(struct server_output *o)
{
    for (size_t i = o->first_unsent; i < o->count; i++)
        release_piece(&o->pieces[i]);
    free(o->pieces);
    *o = (struct server_output){0};
}

void server_output_add(struct server_output *o, const struct server_piece *p)
{
    if (p->len > 0 && ARRAY_ROOM(o->pieces, o->count, o->cap)) {
        o->pieces[o->count++] = *p;
        o->unsent_bytes += p->len;
        return;
    }
    if (p->len > 0)
        o->has_failed = true;
    release_piece(p);
}

void server_output_add_shared(struct server_output *o, const struct server_shared_bytes *s)
{
    server_output_add(o,
                      &(struct server_piece){
                          .bytes = s->bytes, .len = s->len, .release = s->release, .arg = s->arg});
}

void server_output_add_buf(struct server_output *o, struct buf *b)
{
    if (buf_status(b) != DI_OK) {
        o->has_failed = true;
        buf_fini(b);
        return;
    }

    char *bytes;
    size_t len;
    char *block = buf_detach(b, &bytes, &len);

    server_output_add(
        o, &(struct server_piece){.bytes = bytes, .len = len, .release = free, .arg = block});
}

/* Removes n sent bytes from the front of the output, and releases the pieces that are finished. */
static void consume_sent(struct server_output *o, uint64_t n)
{
    o->unsent_bytes -= n;
    while (n > 0) {
        struct server_piece *p = &o->pieces[o->first_unsent];

        if (n < p->len) {
            p->len -= n;
            p->offset += n;
            if (p->bytes != NULL)
                p->bytes += n;
            return;
        }
        n -= p->len;
        release_piece(p);
        o->first_unsent++;
    }
    if (o->first_unsent == o->count)
        server_output_fini(o);
}

/*
 * Sends at most max bytes in one call. Gathers the in-memory pieces up to the first piece with a
 * read callback, and adds the start of that piece, read into `chunk`. Sets *taken to the number of
 * bytes consumed.
 */
static enum net_io send_pieces(const struct server_output *o, struct net_link *l, uint64_t max,
                               char *chunk, size_t *taken)
{
    struct iovec v[IOVECS_MAX];
    size_t count = 0, total = 0;
    bool has_read = false;

    for (size_t i = o->first_unsent; i < o->count && count < IOVECS_MAX && total < max && !has_read;
         i++) {
        const struct server_piece *p = &o->pieces[i];
        size_t len = (size_t)DI_MIN(p->len, max - total);
        const char *bytes = p->bytes;

        if (bytes == NULL) {
            len = DI_MIN(len, READ_BYTES);
            has_read = p->read(p->arg, p->offset, chunk, len);
            /* After a failed read, send the earlier pieces. The next call retries the read. */
            if (!has_read)
                break;
            bytes = chunk;
        }
        v[count++] = net_link_iovec(bytes, len);
        total += len;
    }
    if (count == 0)
        return NET_IO_ENDED; /* a read failed, so the response cannot be completed */

    /*
     * Let the kernel delay a small packet only if more output remains and `max` allows sending it.
     */
    const bool more_follows = total < o->unsent_bytes && total < max;

    return net_link_send(l, v, count, more_follows, taken);
}

static enum net_io send_with_read_buffer(const struct server_output *o, struct net_link *l,
                                         uint64_t max, size_t *taken)
{
    char chunk[READ_BYTES];

    return send_pieces(o, l, max, chunk, taken);
}

/*
 * Sends the next bytes. The large stack buffer is used only for output that has to be read, because
 * touching its pages costs time, and most responses are in memory.
 */
static enum net_io send_some(const struct server_output *o, struct net_link *l, uint64_t max,
                             size_t *taken)
{
    for (size_t i = o->first_unsent; i < o->count; i++)
        if (o->pieces[i].bytes == NULL)
            return send_with_read_buffer(o, l, max, taken);
    return send_pieces(o, l, max, NULL, taken);
}

enum net_io server_output_send(struct server_output *o, struct net_link *l, uint64_t max,
                               uint64_t *sent)
{
    enum net_io result = net_link_flush(l);

    while (result == NET_IO_DONE && !o->has_failed && o->unsent_bytes > 0 && max > 0) {
        size_t taken = 0;

        result = send_some(o, l, max, &taken);
        *sent += taken;
        max -= taken;
        consume_sent(o, taken);
    }
    return o->has_failed ? NET_IO_BROKEN : result;
}
