/* A connection's output queue. Not locked: only the connection's owner uses it. */
#ifndef P2PDI_SERVER_OUTPUT_H
#define P2PDI_SERVER_OUTPUT_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/net/link.h"
#include "p2pdi/common/server/server.h"

/*
 * A part of a response, len bytes long. If `bytes` is NULL, read() fetches them starting at offset.
 */
struct server_piece {
    const char *bytes;
    server_read_fn *read;
    uint64_t offset;
    uint64_t len;
    void (*release)(void *arg); /* called once the piece is sent or dropped; may be NULL */
    void *arg;
};

struct server_output {
    struct server_piece *pieces; /* unsent pieces are in [first_unsent, count) */
    size_t first_unsent, count, cap;
    uint64_t unsent_bytes;
    bool has_failed; /* out of memory: a piece was lost, so the output is invalid */
};

/* Releases the unsent pieces, and leaves the output empty and reusable. */
void server_output_fini(struct server_output *o);

/* Appends the piece and takes ownership: its release() will be called, even if out of memory. */
void server_output_add(struct server_output *o, const struct server_piece *p);
void server_output_add_shared(struct server_output *o, const struct server_shared_bytes *s);
/*
 * Appends b, takes ownership of its memory and leaves it empty. If b is in an error state, sets
 * has_failed.
 */
void server_output_add_buf(struct server_output *o, struct buf *b);

static inline bool server_output_is_empty(const struct server_output *o)
{
    return o->unsent_bytes == 0 && !o->has_failed;
}

/*
 * Sends at most max bytes, and adds their number to *sent. max must not be 0. Returns NET_IO_DONE
 * once all output, or max bytes, have been sent. NET_IO_ENDED: a piece could not be read.
 * NET_IO_BROKEN also means that memory ran out.
 */
enum net_io server_output_send(struct server_output *o, struct net_link *l, uint64_t max,
                               uint64_t *sent);

#endif
