/* What a connection still has to send. Not locked: it belongs to the connection's owner. */
#ifndef P2PDI_SERVER_OUTPUT_H
#define P2PDI_SERVER_OUTPUT_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/net/link.h"
#include "p2pdi/common/server/server.h"

/* len bytes at bytes or, if that is NULL, those that read brings from offset on. */
struct net_piece {
    const char *bytes;
    net_read_fn *read;
    uint64_t offset;
    uint64_t len;
    void (*release)(void *arg); /* called once it is sent, or never will be; may be NULL */
    void *arg;
};

struct net_output {
    struct net_piece *pieces; /* those from first to count are to be sent */
    size_t first, count, cap;
    uint64_t size; /* bytes in them */
    bool failed;   /* memory was short: what is here is not what was meant */
};

/* Releases what was not sent. The output is empty and usable again. */
void net_output_fini(struct net_output *o);

/* Takes the piece: its release will be called, even if memory is short. */
void net_output_add(struct net_output *o, const struct net_piece *p);
void net_output_share(struct net_output *o, const struct net_shared *s);
/* Takes the buffer's memory and leaves it empty. A buffer in error makes the output fail. */
void net_output_take(struct net_output *o, struct buf *b);

static inline bool net_output_is_empty(const struct net_output *o)
{
    return o->size == 0 && !o->failed;
}

/*
 * Sends at most max bytes, which is not 0. *sent is added to. NET_IO_DONE: all is sent, or as much as
 * was allowed. NET_IO_BROKEN: also if something could not be read, or memory was short.
 */
enum net_io net_output_send(struct net_output *o, struct net_link *l, uint64_t max, uint64_t *sent);

#endif
