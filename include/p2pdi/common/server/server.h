/*
 * The server side of a port: one listener thread and a fixed number of workers.
 *
 * The listener accepts connections, reads what is there and asks the service where the message
 * ends. Only a whole message makes a connection a job for the workers. A worker serves it and sends
 * without ever waiting for the client. When the socket is full, the listener waits for room and
 * queues the connection again. So an idle, slow or hostile client costs memory, never a worker.
 *
 * A request can be parked: serve() returns without an answer, and net_server_answer brings it
 * later. Clients use this to wait for news (long polls).
 *
 * With all connections in use, further ones are accepted, refused with NET_REFUSE_BUSY and closed.
 * So are those of an address that connects too often, with NET_REFUSE_LIMIT. When descriptors run out,
 * accepting pauses for 10 to 100 ms.
 *
 * The limit send_rate_max counts all bytes handed to the system, heads included. Connections that
 * have something to send get portions of 10 ms of it, one after the other. So a short answer waits
 * for one portion of each connection that was there before. Unused time is kept for 20 ms at most.
 *
 * With keys (keys.h) a client may begin with a TLS handshake, which a worker does. The service sees
 * the same messages either way, and asks net_conn_has_key.
 *
 * Counted here: connections_*, handshakes_failed, accept_paused, requests (calls of serve()), bytes_*.
 */
#ifndef P2PDI_SERVER_SERVER_H
#define P2PDI_SERVER_SERVER_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/text.h"
#include "p2pdi/common/stats/counters.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct net_server;
struct net_conn;

/* Bytes that the server borrows until it calls release(arg): from any thread, exactly once. */
struct net_shared {
    const void *bytes;
    size_t len;
    void (*release)(void *arg);
    void *arg;
};
#define NET_SHARED_MAX 2 /* behind one answer */

/*
 * Brings all of the len bytes at offset into out, or returns false. Any thread; must not block for
 * long.
 */
typedef bool net_read_fn(void *arg, uint64_t offset, void *out, size_t len);

/* Names a parked connection. Once that has closed, the token names none. */
struct net_token {
    uint32_t slot;
    uint32_t generation;
};

enum net_verdict { NET_MORE, NET_WHOLE, NET_BAD };
/* Filled by the service's frame callback; zeroed by the server before each message. */
struct net_frame {
    size_t scanned;     /* for the service: how far it has looked */
    size_t message_len; /* NET_WHOLE: bytes to hand to serve() */
    uint64_t skip_len;  /* NET_WHOLE: bytes after it that are read and thrown away */
    bool ends_by_pause; /* NET_MORE: it is whole if nothing comes for NET_PAUSE_US, or ever again */
};
#define NET_PAUSE_US ((int64_t)150000)

enum net_refusal {
    NET_REFUSE_BAD,     /* frame() said NET_BAD */
    NET_REFUSE_TIMEOUT, /* the message was not whole in time: 408 */
    NET_REFUSE_BUSY,    /* too many connections: 503 */
    NET_REFUSE_LIMIT    /* too many in a short time from this address: 429 */
};

/* What a program puts behind a port. All callbacks must be quick and never block. */
struct net_service {
    /* Listener or worker. Pure: where does the message that starts at data end? */
    enum net_verdict (*frame)(void *ctx, struct net_frame *f, const char *data, size_t len);
    /* Worker. Answers by net_conn_send*, or net_conn_park; may call net_conn_close_after. */
    void (*serve)(void *ctx, struct net_conn *c, const char *message, size_t len);
    /* Listener or worker. Appends the answer to give before closing; data is what came so far. */
    void (*refuse)(void *ctx, enum net_refusal why, const char *data, size_t len, struct buf *out);
    /* Listener or worker. Sees that data and answer, if the connection was admitted. May be NULL. */
    void (*refused)(void *ctx, struct net_conn *c, const struct buf *data,
                    const struct buf *answer);
    /* Listener. A parked connection has closed. May be NULL. */
    void (*dropped)(void *ctx, struct net_token token);
    /* Listener, once a second while connections are open and after net_server_wake. May be NULL. */
    void (*tick)(void *ctx, int64_t now_us);
};

struct net_server_config {
    struct addr listen;       /* port 0: any; :: listens on IPv4 as well */
    unsigned workers;         /* at least 1 */
    unsigned connections_max; /* 0: from the descriptor limit, never more than that */
    size_t message_max;       /* largest head that frame() may wait for */
    int64_t idle_us;          /* between messages; 0: default 60 s */
    int64_t head_us;          /* first to last byte of a head; 0: default 10 s */
    int64_t send_us;          /* how often a client's pace of reading is checked; 0: default 10 s */
    uint64_t send_rate_min;   /* bytes/s that it must have taken meanwhile; 0: default 100 */
    uint64_t send_rate_max;   /* bytes/s to all connections together; 0: no limit */
    const char *name;         /* of the threads, at most 8 characters */
    struct addr *addr; /* set to what net_server_addr tells, before a thread starts; or NULL */
};

/*
 * Binds and starts the threads; *out is set before the first callback runs. service and cfg are
 * copied. On failure why gets a sentence: DI_IN_USE, DI_ACCESS, DI_UNREACHABLE (no such address
 * here), DI_LIMIT, DI_NOMEM.
 */
enum di_err net_server_start(const struct net_server_config *cfg, const struct net_service *service,
                             void *ctx, struct stats_counters *stats, struct net_server **out,
                             char why[160]) DI_MUST_CHECK;
/* Where it listens (the port that was given for 0). */
const struct addr *net_server_addr(const struct net_server *s);
/* Changes send_rate_max, also for the answers that are being sent. Any thread. */
void net_server_limit(struct net_server *s, uint64_t rate);
/*
 * Stops accepting and closes idle connections. Requests under way may end and their answers be
 * sent, for at most grace_us; parked requests are not waited for. Then closes all and joins the
 * threads. From then on no callback runs, and net_server_answer only frees its buffer: so whatever
 * still brings answers (a store that commits) can be closed before net_server_free. Not from a
 * callback.
 */
void net_server_stop(struct net_server *s, int64_t grace_us);
/* Frees a server that was stopped; NULL is fine. */
void net_server_free(struct net_server *s);

/* ---- called by serve() on the connection it was given ---------------------------------------- */

const struct addr *net_conn_remote(const struct net_conn *c);
const struct addr *net_conn_local(struct net_conn *c);
/* Has the client shown that it has one of our keys? */
bool net_conn_has_key(const struct net_conn *c);
/* How long a packet to the client and its answer take, as the system measures it. 0: not known. */
int64_t net_conn_rtt_us(const struct net_conn *c);
/* Takes the buffer's memory (leaves it empty). A buffer that has failed closes the connection. */
void net_conn_send_buf(struct net_conn *c, struct buf *b);
/* Borrows bytes as struct net_shared says. */
void net_conn_send_shared(struct net_conn *c, const void *bytes, size_t len,
                          void (*release)(void *arg), void *arg);
/*
 * Sends len bytes from offset on. read(arg, ...) brings them piece by piece when there is room for
 * them. If it fails, the connection closes before the end. Borrows arg until release(arg), as
 * above.
 */
void net_conn_send_read(struct net_conn *c, net_read_fn *read, uint64_t offset, uint64_t len,
                        void (*release)(void *arg), void *arg);
/*
 * Sends b 100 ms after the rest, for clients that expect it in a recv() of its own. Once for each
 * request. Takes the buffer's memory.
 */
void net_conn_send_later(struct net_conn *c, struct buf *b);
/* From now on, what is sent on this connection is added to *sent, which outlives the server. */
void net_conn_count(struct net_conn *c, _Atomic(uint64_t) *sent);
/* The connection closes once everything is sent, the answer to a parked request included. */
void net_conn_close_after(struct net_conn *c);
/* In place of an answer: that server goes on with this plain connection, from this message on. */
void net_conn_pass(struct net_conn *c, struct net_server *to);
/* Parks the request: later messages on this connection wait until net_server_answer. */
struct net_token net_conn_park(struct net_conn *c);

/* ---- any thread ------------------------------------------------------------------------------ */

/*
 * Answers a parked request; then the messages behind it are served. Takes the buffer's memory. A
 * token whose connection has closed is ignored. May be called before the serve() that parked has
 * returned. A client that sends no more (it said so, or vanished without a reset) counts as gone
 * after two seconds of being parked. Behind head come count shared pieces, at most NET_SHARED_MAX.
 * The server releases them in any case.
 */
void net_server_answer(struct net_server *s, struct net_token token, struct buf *head,
                       const struct net_shared *pieces, size_t count);
/*
 * Gives a parked request to serve() again, as if it had just come. Copies it: all of the message
 * that serve() got.
 */
void net_server_serve_again(struct net_server *s, struct net_token token, struct slice request);
/* Makes the next tick() come at once; many calls may end in one tick. */
void net_server_wake(struct net_server *s);

#endif
