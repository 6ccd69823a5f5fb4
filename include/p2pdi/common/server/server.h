/*
 * Serves a TCP port with one listener thread and a fixed pool of worker threads. The protocol is
 * implemented by the "service", a struct of callbacks.
 *
 * The listener runs an event loop (edge-triggered epoll on Linux). It accepts connections, reads
 * what has arrived and asks the service where the message ends. A connection is queued for the
 * workers only once it has a complete message. A worker serves the message and sends without ever
 * waiting for the client. When the socket is full, the listener waits until it is writable and
 * queues the connection again. So an idle, slow or hostile client costs memory, never a worker.
 *
 * A request can be "parked": serve() returns without a response, and server_respond supplies it
 * later. Long polls work this way.
 *
 * At the connection limit, the listener accepts further connections, refuses them with
 * SERVER_REFUSE_BUSY and closes them. It refuses an address that connects too often with
 * SERVER_REFUSE_LIMIT. When connections or descriptors run out, accepting pauses for 10 to 100 ms.
 *
 * send_rate_max counts all bytes handed to the kernel, heads included. Connections with pending
 * output are served round-robin, 10 ms worth of that rate at a time. So a short response waits for
 * one turn of each connection ahead of it. An idle server accumulates a burst of at most 20 ms.
 *
 * With keys (net/keys.h) a client may begin with a TLS handshake, which a worker performs. The
 * service sees the same messages either way, and can call server_conn_has_key.
 *
 * The server maintains these counters: connections_*, handshakes_failed, accept_paused, requests
 * (calls of serve()) and bytes_*.
 */
#ifndef P2PDI_SERVER_SERVER_H
#define P2PDI_SERVER_SERVER_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/text.h"
#include "p2pdi/common/stats/counters.h"

#include <stddef.h>
#include <stdint.h>

struct server;
struct server_conn;

/* Bytes that the server borrows. It calls release(arg) exactly once, from any thread. */
struct server_shared_bytes {
    const void *bytes;
    size_t len;
    void (*release)(void *arg);
    void *arg;
};
#define SERVER_SHARED_MAX 2 /* maximum number of shared pieces per server_respond */

/*
 * Reads exactly len bytes of a response body, starting at offset, into out. Returns false on
 * failure. May be called from any thread, and must not block for long.
 */
typedef bool server_read_fn(void *arg, uint64_t offset, void *out, size_t len);

/*
 * A handle to a parked connection. The server ignores the handle once that connection has closed.
 */
struct server_token {
    uint32_t slot;
    uint32_t generation;
};

/* The result of the find_frame() callback. */
enum frame_status { FRAME_INCOMPLETE, FRAME_COMPLETE, FRAME_MALFORMED };
/* Filled in by the service's find_frame callback; zeroed by the server before each message. */
struct server_frame {
    size_t scanned_bytes; /* bytes searched so far; private to the service */
    size_t message_len;   /* with FRAME_COMPLETE: how many bytes to hand to serve() */
    uint64_t discard_len; /* with FRAME_COMPLETE: the length of a body to read and discard */
    /*
     * With FRAME_INCOMPLETE: treat the input as a complete message if the client pauses for
     * SERVER_PAUSE_US, or closes its end.
     */
    bool can_end_by_pause;
};
#define SERVER_PAUSE_US ((int64_t)150000)

enum server_refusal {
    SERVER_REFUSE_BAD,     /* find_frame() returned FRAME_MALFORMED */
    SERVER_REFUSE_TIMEOUT, /* the message was not complete in time (status 408) */
    SERVER_REFUSE_BUSY,    /* too many connections are open (status 503) */
    SERVER_REFUSE_LIMIT    /* the client's address connects too often (status 429) */
};

/* The protocol that a server speaks. All callbacks must be quick and never block. */
struct server_callbacks {
    /*
     * Finds the end of the message that starts at data, and changes nothing but *f. The listener or
     * a worker calls it.
     */
    enum frame_status (*find_frame)(void *ctx, struct server_frame *f, const char *data,
                                    size_t len);
    /*
     * Serves one complete message, on a worker. It must respond with server_conn_send_* or defer
     * the response with server_conn_park. It may call server_conn_close_after_send.
     */
    void (*serve)(void *ctx, struct server_conn *c, const char *message, size_t len);
    /*
     * Appends to out the error response that the client gets before its connection closes. data is
     * what the client has sent so far. Called by the listener or a worker.
     */
    void (*write_refusal)(void *ctx, enum server_refusal why, const char *data, size_t len,
                          struct buf *out);
    /*
     * Passes the input and the response to the service after write_refusal(), for logging. Not
     * called for clients that are rejected on accept. Called by the listener or a worker. May be
     * NULL.
     */
    void (*on_refused)(void *ctx, struct server_conn *c, const struct buf *data,
                       const struct buf *response);
    /*
     * Receives the head of a deferred response, if server_conn_label_parked has given its request a
     * label. Called by the listener or a worker, always after `serve` has returned. May be NULL.
     */
    void (*on_parked_response)(void *ctx, uint64_t label, const struct buf *head);
    /* The listener calls this when a connection closes while its request is parked. May be NULL. */
    void (*on_parked_closed)(void *ctx, struct server_token token);
    /*
     * The listener calls this once a second while connections are open, and after server_wake.
     * May be NULL.
     */
    void (*tick)(void *ctx, int64_t now_us);
};

struct server_config {
    struct addr listen_addr;        /* port 0 picks a free port; the host :: includes IPv4 */
    unsigned worker_count;          /* 0 counts as 1 */
    unsigned connections_max;       /* capped by the descriptor limit; 0: use that cap */
    size_t message_max_bytes;       /* an incomplete head of this size is refused */
    int64_t idle_timeout_us;        /* the timeout between two messages; 0: 60 s */
    int64_t head_timeout_us;        /* the timeout from a head's first byte to its last; 0: 10 s */
    int64_t send_check_interval_us; /* interval of the send_rate_min check; 0: 10 s */
    uint64_t send_rate_min;         /* bytes/s; a slower reader is disconnected; 0: 100 */
    uint64_t send_rate_max;         /* bytes/s over all connections; 0: no limit */
    const char *thread_prefix;      /* for thread names; at most 8 characters */
    struct addr *bound_addr; /* receives the bound address before a thread starts; may be NULL */
    bool *listen_failed;     /* set to true if the port cannot be opened; may be NULL */
};

/*
 * Binds the port and starts the threads. Sets *out before the first callback runs. Copies service
 * and cfg. On failure, writes an error message into why, and returns DI_IN_USE, DI_ACCESS,
 * DI_UNREACHABLE (this machine has no such address), DI_LIMIT or DI_NOMEM.
 */
enum di_err server_start(const struct server_config *cfg, const struct server_callbacks *service,
                         void *ctx, struct stats_counters *stats, struct server **out,
                         char why[160]);
/* Returns the listening address, including the actual port if port 0 was requested. */
const struct addr *server_addr(const struct server *s);
/* Changes send_rate_max, even for responses in progress. Any thread. */
void server_set_rate_limit(struct server *s, uint64_t rate);
/* Is send_rate_max above 0? Any thread. */
bool server_has_rate_limit(const struct server *s);
/* Has send_rate_max been delaying responses for most of the recent past? Any thread. */
bool server_is_throttled(struct server *s);
/*
 * Stops accepting and closes idle connections. Requests in progress get at most grace_us to finish;
 * the server does not wait for parked requests. Then it closes all connections and joins its
 * threads.
 *
 * Afterwards no callback runs, and server_respond only frees its buffer. So the caller can stop the
 * threads that still produce responses before it calls server_free. Must not be called from a
 * callback.
 */
void server_stop(struct server *s, int64_t grace_us);
/* Frees a stopped server. s may be NULL. */
void server_free(struct server *s);

/* ---- called by serve() on the connection it was given ---------------------------------------- */

const struct addr *server_conn_remote(const struct server_conn *c);
const struct addr *server_conn_local(struct server_conn *c);
/* Has the client proved that it has one of our keys? */
bool server_conn_has_key(const struct server_conn *c);
/* Returns the round-trip time to the client as the kernel measures it, or 0 if it is unknown. */
int64_t server_conn_rtt_us(const struct server_conn *c);
/*
 * Queues b for sending. Takes ownership of its memory, and leaves it empty. If b is in an error
 * state, the connection is closed.
 */
void server_conn_send_buf(struct server_conn *c, struct buf *b);
/* Queues bytes for sending, without a copy. Borrows them until it calls release(arg). */
void server_conn_send_shared(struct server_conn *c, const void *bytes, size_t len,
                             void (*release)(void *arg), void *arg);
/*
 * Queues len bytes, starting at offset, for sending. The server fetches them in chunks from
 * read(arg, ...) whenever the socket is writable. If read fails, the connection closes early.
 * Borrows arg until it calls release(arg).
 */
void server_conn_send_from_reader(struct server_conn *c, server_read_fn *read, uint64_t offset,
                                  uint64_t len, void (*release)(void *arg), void *arg);
/*
 * Sends b 100 ms after the rest of the response, for clients that expect b in a separate recv().
 * Call it at most once per request. Takes the buffer's memory.
 */
void server_conn_send_delayed(struct server_conn *c, struct buf *b);
/* Adds all bytes that c sends from now on to the counter *sent, which must outlive the server. */
void server_conn_count_sent(struct server_conn *c, _Atomic(uint64_t) *sent);
/* Closes the connection once everything is sent, including the response to a parked request. */
void server_conn_close_after_send(struct server_conn *c);
/*
 * Hands the connection to the server `to`, which serves the current message and all later ones.
 * Call it instead of responding. The connection must not use TLS.
 */
void server_conn_hand_over(struct server_conn *c, struct server *to);
/*
 * Defers the response until server_respond is called with the returned token. Later messages on
 * this connection wait until then.
 */
struct server_token server_conn_park(struct server_conn *c);
/* Gives a parked request a nonzero label for on_parked_response. Ignored if it is not parked. */
void server_conn_label_parked(struct server_conn *c, uint64_t label);

/* ---- any thread ------------------------------------------------------------------------------ */

/*
 * Responds to a parked request with head followed by count shared pieces, at most
 * SERVER_SHARED_MAX. Takes head's memory, and always releases the pieces. The connection's later
 * messages are served next. May be called before the serve() that parked the request has returned.
 *
 * The server ignores a token whose connection has closed. It closes a parked connection two seconds
 * after the client has shut down its sending side.
 */
void server_respond(struct server *s, struct server_token token, struct buf *head,
                    const struct server_shared_bytes *pieces, size_t count);
/*
 * Passes a parked request to serve() again, as if it had just arrived. Copies request, which must
 * be the complete message that serve() received.
 */
void server_serve_again(struct server *s, struct server_token token, struct slice request);
/* Makes the listener call the service's tick() immediately. Calls may be coalesced. */
void server_wake(struct server *s);

#endif
