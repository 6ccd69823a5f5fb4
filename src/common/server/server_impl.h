/*
 * Internal declarations of the worker-pool server. Each file calls only files below it:
 *
 *      server.c          starts and stops the server, and delivers responses to parked requests
 *      listener.c        the event loop: accepts, waits for events and checks the deadlines
 *      tunnel_reverse.c  opens a peer's end of tunnels
 *      tunnel_socket.c   copies the bytes of tunnels at the registration server
 *      tether.c          keeps a connection open after its last response
 *      handover.c        moves a connection into or out of a server
 *      worker_pool.c     the worker threads and their job queue
 *      conn_io.c         a connection's state machine: sends, serves and reads until it would block
 *      respond.c         the calls with which the service responds to a request
 *      uploads.c         counts the uploads that are still running
 *      conn.c            a connection's slot, owner and deadline
 *      throttle.c        the token bucket that limits sending
 *      conn_queue.c      a queue of connections
 *      accept.c          the listening socket
 *      output.c          the bytes that a connection still has to send
 *
 * All bytes pass through net/link.c, which adds TLS.
 */
#ifndef P2PDI_SERVER_IMPL_H
#define P2PDI_SERVER_IMPL_H

#include "accept.h"
#include "output.h"

#include "p2pdi/common/base/bucket.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/quota.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/net/waker.h"
#include "p2pdi/common/server/server.h"
#include "p2pdi/common/server/uploads.h"

#include <stdatomic.h>

/* ---- conn_queue.c: a FIFO queue of connections, linked by server_conn.next ------------------- */

struct conn_queue {
    struct server_conn *first; /* NULL if the queue is empty */
    struct server_conn **tail;
};
void conn_queue_init(struct conn_queue *q);
void conn_queue_add(struct conn_queue *q, struct server_conn *c);
/* Removes and returns the first connection, or NULL if the queue is empty. */
struct server_conn *conn_queue_pop(struct conn_queue *q);

/* ---- conn.c ---- */

/*
 * A connection has one owner at a time, the thread that made it BUSY. Only the owner touches its
 * socket, its input and its output.
 *
 *       FREE --open--> BUSY --release--> IDLE --claim--> BUSY --close--> FREE
 *
 * Events for a BUSY connection accumulate in server_conn.pending_events. The owner cannot release
 * the connection until it has handled them, so no event is lost, although the poller is
 * edge-triggered.
 */
enum conn_state { CONN_FREE, CONN_IDLE, CONN_BUSY };

/* Set in server_conn.pending_events, beside POLLER_*, when server_conn.response is set. */
#define CONN_EVENT_RESPONSE (1U << 8)

/* How often the listener wakes up while a short timeout runs, or while a worker is being woken. */
#define SERVER_FAST_CHECK_US (50 * CLOCK_US_PER_MS)

/*
 * What a connection waits for, for how long, and what the listener does at the deadline. The
 * timeout restarts with each phase, and whenever a message, a body or a response is complete.
 *
 *    phase      waits for                 at most                       then the listener
 *    IDLE       the next message          idle_timeout_us               closes
 *    HANDSHAKE  the rest of a handshake   head_timeout_us               closes
 *    HEAD       the rest of a message     head_timeout_us               refuses, then closes
 *               or a pause that ends it   SERVER_PAUSE_US after the     treats it as complete
 *                                         latest byte
 *    SKIP       a body to discard         head_timeout_us, more for     closes
 *                                         a long body
 *    SEND       room in the socket        send_check_interval_us; again closes
 *                                         if read at send_rate_min
 *    DELAYED    server_conn_send_delayed  100 ms                        queues the delayed part
 *    PARKED     server_respond            for ever; 2 s if the client   closes, notifies service
 *                                         has half-closed
 *    LINGER     the client's close        2 s                           closes
 */
enum server_phase {
    PHASE_NEW, /* matches no real phase, so server_conn_release restarts the timeout */
    PHASE_IDLE,
    PHASE_HANDSHAKE,
    PHASE_HEAD,
    PHASE_SKIP,
    PHASE_SEND,
    PHASE_DELAYED,
    PHASE_PARKED,
    PHASE_LINGER
};

/* What happens to a connection once its output is sent. */
enum server_close_mode {
    CLOSE_MODE_NONE,
    CLOSE_MODE_NORMAL, /* close the connection; first discard any input that is unread */
    /* Discard input until the client closes, since a reset could destroy the response. */
    CLOSE_MODE_LINGER
};

/* The response to a parked request. */
struct server_response {
    struct buf head;
    struct server_shared_bytes pieces[SERVER_SHARED_MAX]; /* sent after head */
    size_t piece_count;
    bool is_requeued_request; /* head holds the request, to be passed to serve() again */
};
void server_response_free(struct server_response *a);

struct server_conn {
    struct lock lock;
    /* The lock guards the fields from here to upload_until_us. */
    enum conn_state state;
    uint32_t generation;     /* incremented each time the slot is reused */
    unsigned pending_events; /* POLLER_* and CONN_EVENT_RESPONSE, for the owner */
    struct server_response response;
    int64_t deadline_us; /* when the connection times out; valid in the state CONN_IDLE */
    enum server_upload_end upload_end;
    int64_t upload_until_us; /* upload end time; INT64_MAX: not yet known; 0: no upload */

    /*
     * The fields below belong to the thread that owns the connection. In the state CONN_IDLE there
     * is no owner, and a thread that holds the lock may read them.
     */
    struct server *server;
    struct server_conn *next; /* the next connection in the same conn_queue */
    struct net_link link;
    struct addr remote;
    struct addr local; /* our end's address; its port is 0 until server_conn_local looks it up */
    struct buf in;
    struct server_output out;
    struct buf delayed_output; /* bytes to send 100 ms after the rest of the response */
    struct server_frame frame; /* if message_len > 0, the input starts with a full message */
    /*
     * Input still to be discarded: the rest of a request body, or the remaining limit of a
     * lingering close.
     */
    uint64_t discard_left_bytes;
    _Atomic(uint64_t)
        *sent_counter; /* the service's counter of sent bytes (server_conn_count_sent), or NULL */
    uint64_t send_allowance_bytes; /* bytes that the rate limit still lets this connection send */
    bool is_sender;                /* counted in server_throttle.sender_count */
    enum server_phase phase;
    int64_t phase_start_us; /* when the current phase began */
    uint64_t
        acked_bytes_at_start; /* bytes that the client had acknowledged when PHASE_SEND began */
    uint64_t discard_bytes_at_start; /* bytes of input to discard when the current phase began */
    enum server_close_mode close_mode;
    uint32_t watched_events;    /* the events that poller_watch has registered */
    bool is_readable;           /* input may be waiting, and the poller will not report it again */
    bool is_write_blocked;      /* the socket's send buffer is full */
    bool is_half_closed;        /* the client has shut down its sending side */
    bool is_broken_or_detached; /* the connection must be closed */
    bool is_parked;             /* a request waits for server_respond */
    uint64_t parked_label;      /* see server_conn_label_parked; 0: none */
    bool is_lingering;          /* output is sent; discarding input until the client closes */
    bool is_refused; /* the output is a short refusal, which the listener may send itself */
    bool is_tether;  /* a duplicate of the socket keeps the TCP connection open */
    bool is_tunnel;  /* the client came through a tunnel; only the listener sets this */
};

/*
 * Creates a connection that takes ownership of fd. Only the listener may call this, and it owns the
 * new connection. Returns NULL, and leaves fd open, if all slots are in use.
 */
struct server_conn *server_conn_open(struct server *s, int fd, const struct addr *remote);
/*
 * Closes c and frees its slot. Only the owner may call this. Only the listener may close a parked
 * connection.
 */
void server_conn_close(struct server_conn *c);

/*
 * Posts `events` to c, unless the connection of that generation has closed. Returns true if c had
 * no owner; the caller then owns c. Moves *response (which may be NULL) to c, unless c already
 * holds one. Any thread.
 */
bool server_conn_claim(struct server_conn *c, uint32_t generation, unsigned events,
                       struct server_response *response);
/*
 * Makes the listener the owner of c, if c has no owner and its deadline is not after now_us.
 * Returns true on success.
 */
bool server_conn_claim_expired(struct server_conn *c, int64_t now_us);
/*
 * Applies the events and the response that server_conn_claim posted to c. Only c's owner may call
 * this.
 */
void server_conn_apply_posted(struct server_conn *c);
/*
 * Registers c with the poller, sets its deadline, and gives up ownership. Returns false if new
 * events have arrived; the caller then still owns c and must handle them.
 */
bool server_conn_release(struct server_conn *c);

/* Returns what c has to wait for next. Only c's owner may call this. */
enum server_phase server_conn_phase(const struct server_conn *c);
/* Returns c's handle for the poller and for server_respond. Only c's owner may call this. */
struct server_token server_conn_token(const struct server_conn *c);

/* ---- throttle.c ---- */

/*
 * A token bucket that limits the server's send rate. A connection takes one quantum of bytes at a
 * time. If the bucket is too low, the connection joins a queue, which the listener serves as the
 * bucket refills. The queue owns its connections, so no deadline runs and no thread waits.
 */
struct server_throttle {
    /* Bytes that a connection may send in one turn; 0: no limit. Written under lock. */
    _Atomic(uint64_t) quantum_bytes;
    atomic_bool was_limited; /* a limit has been set before, so connections may be waiting */
    struct lock lock;
    /* The lock guards the fields below. */
    struct bucket bucket;
    /* A delay begins when the bucket is empty, and ends when no connection has bytes to send. */
    struct bucket_throttle delays;
    struct conn_queue waiting;
    unsigned sender_count; /* connections that are sending or waiting for their turn */
};
void server_throttle_init(struct server_throttle *t, uint64_t rate);
void server_throttle_fini(struct server_throttle *t);
/* Sets the limit in bytes/s; 0 removes it. Any thread. Wake the listener afterwards. */
void server_throttle_set(struct server_throttle *t, uint64_t rate);

/*
 * Gives c its next allowance of bytes to send. Returns false if c has to wait for its turn. Only
 * c's owner may call this.
 */
bool server_throttle_acquire(struct server_throttle *t, struct server_conn *c);
/*
 * Puts c into the throttle's queue, which takes over the caller's ownership of c. Returns true if
 * the queue was empty; the caller must then wake the listener.
 */
bool server_throttle_enqueue(struct server_throttle *t, struct server_conn *c);
/* Puts c's unused allowance back into the bucket. c's owner calls this when c stops sending. */
void server_throttle_return_allowance(struct server_throttle *t, struct server_conn *c);
/* Charges the limit for n bytes that were sent without an allowance. Any thread. */
void server_throttle_spend(struct server_throttle *t, uint64_t n);

/*
 * Gives an allowance to as many waiting connections as the limit permits, and moves them to jobs.
 * The listener calls this.
 */
void server_throttle_grant(struct server_throttle *t, int64_t now_us, struct conn_queue *jobs);
/* Returns when the next waiting connection may send, or INT64_MAX if none waits. */
int64_t server_throttle_next_grant_us(struct server_throttle *t);
/* Removes the first waiting connection, for the listener to close. Returns NULL if none waits. */
struct server_conn *server_throttle_pop_waiting(struct server_throttle *t);

/* ---- conn_io.c ---- */

/*
 * Sends, serves and reads on c, which the caller owns, until c would block. Then releases c and
 * returns false.
 *
 * Returns true if a worker has to continue; the caller still owns c and must put it into the pool's
 * queue. That happens because the listener never serves, and sends only refusals. A worker also
 * stops after a few milliseconds, so that other connections get their turn.
 */
bool server_conn_run_io(struct server_conn *c, bool is_listener);
/*
 * Handles the two deadlines that are not errors: a pause has ended a message, or the delayed part
 * of a response is due. Returns false for any other deadline. Only c's owner may call this.
 */
bool server_conn_resume_at_deadline(struct server_conn *c, int64_t now_us);
/* Queues the error response for `why`, after which c closes. Only c's owner may call this. */
void server_conn_refuse(struct server_conn *c, enum server_refusal why);

/* ---- worker_pool.c ---- */

struct worker_pool {
    struct thread *workers;
    unsigned worker_count;
    unsigned concurrency; /* how many workers can run at a time: the number of processors */
    struct lock lock;
    /* The lock guards the fields below. */
    struct cond wake, drained;
    struct conn_queue jobs;   /* connections with work to do; the queue owns them */
    unsigned idle_count;      /* workers without a job */
    bool is_waking;           /* an idle worker has been signalled, and has not woken up yet */
    int64_t last_wakeup_us;   /* when an idle worker was last signalled */
    bool is_listener_waiting; /* the listener waits on `drained` for the job queue to empty */
    bool should_stop;
};

/* Starts the worker threads. name is the prefix of the threads' names. */
enum di_err worker_pool_start(struct worker_pool *p, unsigned workers, const char *name);
/* Lets each worker finish its current job, and joins the workers. */
void worker_pool_stop(struct worker_pool *p);
void worker_pool_free(struct worker_pool *p);

/* Moves all of jobs to the pool's queue. Returns whether it woke a worker. Any thread. */
bool worker_pool_add_all(struct worker_pool *p, struct conn_queue *jobs);
/* Adds c to the pool's queue. Returns whether it woke a worker. Any thread. */
bool worker_pool_add(struct worker_pool *p, struct server_conn *c);
/* Pops a job left over after worker_pool_stop, for the listener to close; NULL if none. */
struct server_conn *worker_pool_pop_leftover(struct worker_pool *p);
/*
 * Holds the listener back until the job queue is empty, for a millisecond at most. If the listener
 * read further messages while jobs wait, it would only compete with the workers for the processors.
 *
 * Returns true, without waiting, if a worker has just been signalled for the only job. The listener
 * must then call again soon, in case that worker does not wake up.
 */
bool worker_pool_wait_drained(struct worker_pool *p);

/* ---- handover.c ---- */

/* A connection that the listener is to serve as if it had accepted it. */
struct server_adopted_conn {
    struct server_adopted_conn *next;
    int fd;
    struct addr remote;
    struct buf in;
    bool is_tunnel;
};

/*
 * Detaches the socket from c and returns it, without TLS. The server then frees c's slot. Only c's
 * owner may call this.
 */
int server_conn_detach(struct server_conn *c);
/*
 * Makes s serve the connected socket fd, and takes ownership of fd. Copies `received`, the bytes
 * already read from fd, which is NULL for a tunnel. Any thread.
 */
void server_adopt(struct server *s, int fd, const struct addr *remote, const struct buf *received);
/*
 * Removes the oldest connection that server_adopt has queued. Returns false if there is none.
 */
bool server_pop_adopted(struct server *s, struct server_adopted_conn *out);

/* ---- tunnel_reverse.c ---- */

struct tunnel_dialer;
/*
 * Joins the thread that opens tunnels, and frees p, which may be NULL. The server must be stopping.
 */
void tunnel_dialer_free(struct tunnel_dialer *p);

/* ---- the server ---- */

struct server {
    struct server_config cfg; /* with the defaults filled in */
    struct server_callbacks service;
    void *ctx;
    struct stats_counters *stats;
    struct addr addr;
    struct poller *poller;
    struct net_waker *waker; /* ends the listener's wait */
    struct server_acceptor acceptor;
    struct quota connect_quota; /* limits how often each address may connect */
    struct server_throttle throttle;
    struct worker_pool pool;
    struct thread listener;
    _Atomic(bool) is_tick_requested; /* server_wake has requested a call of tick() */
    /*
     * Until this time, the listener checks for timeouts every SERVER_FAST_CHECK_US, because some
     * connection has a deadline that the regular sweep would notice too late.
     */
    _Atomic(int64_t) fast_check_until_us;
    _Atomic(bool) is_stopping; /* server_stop sets this once it has written stop_deadline_us */
    int64_t stop_deadline_us;  /* when a stopping server abandons unfinished responses */
    _Atomic(bool) allows_tunnels;
    _Atomic(bool) should_close_tunnels; /* asks the listener to close all open tunnels */

    struct server_conn *conns; /* an array of cfg.connections_max slots */
    _Atomic(uint32_t)
        slots_used; /* initialised slots in `conns`; only the listener increments it */
    _Atomic(uint64_t) uploads_started_count;
    _Atomic(unsigned) open_count;
    struct lock lock;
    /* The lock guards the fields below. */
    struct conn_queue free_slots; /* the slots of closed connections, for reuse */
    struct server_adopted_conn *adopted_conns;
    struct tunnel_dialer *dialer; /* NULL until the server has to open its first tunnel */
};

/* Runs the listener's event loop until the server stops. arg is the struct server. */
void listener_run(void *arg);

/* Works like server_conn_expire_upload, for a caller that holds c->lock. */
void server_conn_expire_upload_locked(struct server_conn *c);

#endif
