/*
 * Declares what the files of the worker-pool server share. Each file calls only files below it:
 *
 *     server.c          starts and stops the server, and takes the answers to parked requests
 *     listener.c        the event loop: accepts, waits for events and checks the deadlines
 *     tunnel_reverse.c   opens a peer's end of tunnels
 *     tunnel_socket.c   copies the bytes of tunnels at the registration server
 *     tether.c          keeps a connection open after its last answer
 *     handover.c        moves a connection into or out of a server
 *     worker_pool.c     the worker threads and their job queue
 *     conn_io.c         a connection's state machine: sends, serves and reads until it would block
 *     respond.c          the calls by which the service answers a request
 *     uploads.c         counts the uploads that are still running
 *     conn.c            a connection's slot, owner and deadline
 *     throttle.c        the token bucket that limits sending
 *     conn_queue.c           a queue of connections
 *     accept.c          the listening socket
 *     output.c          the bytes that a connection still has to send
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

/* ---- conn_queue.c: a queue of connections, first in, first out; linked by net_conn.next ---- */

struct conn_queue {
    struct server_conn *first; /* NULL if the queue is empty */
    struct server_conn **end;
};
void conn_queue_init(struct conn_queue *q);
void conn_queue_add(struct conn_queue *q, struct server_conn *c);
/* Removes and returns the first connection, or NULL if the queue is empty. */
struct server_conn *conn_queue_take(struct conn_queue *q);

/* ---- conn.c ---- */

/*
 * A connection has one owner at a time, the thread that made it BUSY. Only the owner touches its
 * socket, its input and its output.
 *
 *     FREE --open--> BUSY --release--> IDLE --claim--> BUSY --close--> FREE
 *
 * Events for a BUSY connection collect in net_conn.news. The owner cannot release the connection
 * before it has handled them. So no event is lost, although the poller is edge-triggered.
 */
enum conn_state { CONN_FREE, CONN_IDLE, CONN_BUSY };

/* A bit in net_conn.news, beside the POLLER_* events: net_conn.answer holds an answer. */
#define NEWS_ANSWER (1U << 8)

/* How often the listener wakes up while a short timeout runs, or while a worker is being woken. */
#define SERVER_LOOK_US (50 * CLOCK_US_PER_MS)

/*
 * What a connection waits for, for how long, and what the listener does at the deadline. The timeout
 * restarts with each phase, and whenever a message, a body or an answer is complete.
 *
 *     phase    waits for                 at most                        then the listener
 *     IDLE     the next message          idle_us                        closes
 *     SHAKE    the rest of a handshake   head_us                        closes
 *     HEAD     the rest of a message     head_us                        refuses, then closes
 *              or a pause that ends it   SERVER_PAUSE_US, from each byte   takes the message as whole
 *     SKIP     a body to throw away      head_us, more for a long one   closes
 *     SEND     room in the socket        send_us; again if the client   closes
 *                                        read at send_rate_min
 *     LATER    server_conn_send_later       100 ms                         has the delayed part sent
 *     PARKED   server_respond         for ever; 2 s if the client    closes, tells the service
 *                                        sends no more
 *     LINGER   the client's close        2 s                            closes
 */
enum server_phase {
    PHASE_NEW, /* differs from every real phase, so server_conn_release restarts the timeout */
    PHASE_IDLE,
    PHASE_SHAKE,
    PHASE_HEAD,
    PHASE_SKIP,
    PHASE_SEND,
    PHASE_LATER,
    PHASE_PARKED,
    PHASE_LINGER
};

/* What happens to a connection once its output is sent. */
enum server_ending {
    ENDING_NONE,
    ENDING_CLOSE, /* close the connection; first discard any input that is unread */
    /* Discard input until the client closes, since a reset could destroy the answer. */
    ENDING_LINGER
};

/* The answer to a parked request. */
struct server_answer {
    struct buf head;
    struct server_shared pieces[SERVER_SHARED_MAX]; /* sent after head */
    size_t count;
    bool is_request; /* head holds no answer but the request, for serve() to handle again */
};
void server_answer_free(struct server_answer *a);

struct server_conn {
    struct lock lock;
    /* The lock guards the fields from here to upload_until_us. */
    enum conn_state state;
    uint32_t generation; /* counts the connections that had this slot */
    unsigned news;       /* events that the owner has yet to handle: POLLER_*, NEWS_ANSWER */
    struct server_answer answer;
    int64_t deadline_us; /* when the connection times out; valid in the state CONN_IDLE */
    enum server_upload_end upload_end;
    int64_t upload_until_us; /* when the upload ends; INT64_MAX: not known yet; 0: there is none */

    /*
     * The fields from here on belong to the thread that owns the connection. In the state CONN_IDLE
     * there is no owner, and a thread that holds the lock may read them.
     */
    struct server *server;
    struct server_conn *next; /* the next connection in the same net_queue */
    struct net_link link;
    struct addr remote;
    struct addr local; /* our end's address; its port is 0 until server_conn_local looks it up */
    struct buf in;
    struct server_output out;
    struct buf later;          /* bytes to send 100 ms after the rest of the answer */
    struct server_frame frame; /* if message_len > 0, the input begins with a whole message */
    /*
     * How much input is still to be discarded: the rest of a request's body, or the most that a
     * lingering close reads.
     */
    uint64_t skip_left;
    _Atomic(uint64_t) *count; /* the service's counter of sent bytes (server_conn_count), or NULL */
    uint64_t allowance;       /* bytes that the rate limit still lets this connection send */
    bool sharing;             /* net_throttle.sharing counts this connection as a sender */
    enum server_phase phase;
    int64_t since_us;        /* when the current phase began */
    uint64_t taken_at_start; /* bytes that the client had acknowledged when PHASE_SEND began */
    uint64_t skip_at_start;  /* bytes of input to discard when the current phase began */
    enum server_ending ending;
    uint32_t watched; /* poller_watch notes here which events it has registered */
    bool readable;    /* input may be waiting, and the poller will not report it again */
    bool blocked;     /* the socket's send buffer is full */
    bool half_closed; /* the client has shut down its sending side */
    bool gone;        /* the connection is broken or detached, and must be closed */
    bool parked;      /* a request waits for server_respond */
    bool lingering;   /* all is sent, and input is discarded until the client closes */
    bool refused;     /* the output is a short refusal, which the listener may send itself */
    bool is_tether;   /* a duplicate of the socket keeps the TCP connection open */
    bool is_tunnel;   /* the client came through a tunnel; only the listener sets this */
};

/*
 * Makes a connection of fd, and takes fd. Only the listener may call this, and it owns the new
 * connection. Returns NULL, and leaves fd open, if all slots are in use.
 */
struct server_conn *server_conn_open(struct server *s, int fd, const struct addr *remote);
/*
 * Closes c and frees its slot. Only the owner may call this. Only the listener may close a parked
 * connection.
 */
void server_conn_close(struct server_conn *c);

/*
 * Posts the events in news to c, unless the connection of that generation has closed. Returns true
 * if c had no owner; the caller then owns c. Moves *answer to c and empties it, unless c holds an
 * answer already. answer may be NULL. Any thread.
 */
bool server_conn_claim(struct server_conn *c, uint32_t generation, unsigned news,
                       struct server_answer *answer);
/*
 * Makes the listener the owner of c, if c has no owner and its deadline is not after now_us.
 * Returns whether the listener got c.
 */
bool server_conn_claim_late(struct server_conn *c, int64_t now_us);
/*
 * Applies the events and the answer that server_conn_claim has posted to c. Only c's owner may call
 * this.
 */
void server_conn_apply_posted(struct server_conn *c);
/*
 * Has the poller watch c, sets c's deadline, and ends the caller's ownership. Returns false if new
 * events have come; the caller then still owns c and must handle them.
 */
bool server_conn_release(struct server_conn *c);

/* Returns what c has to wait for next. Only c's owner may call this. */
enum server_phase server_conn_phase(const struct server_conn *c);
/* Returns c's handle for the poller and for server_respond. Only c's owner may call this. */
struct server_token server_conn_token(const struct server_conn *c);

/* ---- throttle.c ---- */

/*
 * A token bucket that limits what a server sends. A connection takes one "portion" of bytes at a
 * time. If the bucket has no portion, the connection joins a queue, and the listener hands out
 * portions as the bucket refills. The queue owns its connections, so no deadline runs and no thread
 * waits.
 */
struct server_throttle {
    /* Bytes that a connection may send in one turn; 0: no limit. Written under lock. */
    _Atomic(uint64_t) portion;
    atomic_bool was_limited; /* a limit was set at some time, so connections may be waiting */
    struct lock lock;
    /* The lock guards the fields from here on. */
    struct bucket bucket;
    /* A delay begins when the bucket is empty, and ends when no connection has bytes to send. */
    struct bucket_delays delays;
    struct conn_queue waiting;
    unsigned sharing; /* how many connections are sending, or wait for their turn */
};
void server_throttle_init(struct server_throttle *t, uint64_t rate);
void server_throttle_fini(struct server_throttle *t);
/* Sets the limit in bytes/s; 0 removes it. Any thread. Wake the listener afterwards. */
void server_throttle_set(struct server_throttle *t, uint64_t rate);

/*
 * Gives c its next allowance of bytes to send. Returns false if c has to wait for its turn. Only
 * c's owner may call this.
 */
bool server_throttle_take(struct server_throttle *t, struct server_conn *c);
/*
 * Puts c into the throttle's queue, which takes over the caller's ownership of c. Returns true if
 * the queue was empty; the caller must then wake the listener.
 */
bool server_throttle_wait(struct server_throttle *t, struct server_conn *c);
/* Puts c's unused allowance back into the bucket. c's owner calls this when c stops sending. */
void server_throttle_return(struct server_throttle *t, struct server_conn *c);
/* Charges the limit for n bytes that were sent without an allowance. Any thread. */
void server_throttle_spend(struct server_throttle *t, uint64_t n);

/*
 * Gives an allowance to as many waiting connections as the limit permits, and moves them to jobs.
 * The listener calls this.
 */
void server_throttle_grant(struct server_throttle *t, int64_t now_us, struct conn_queue *jobs);
/* Returns when the next waiting connection may send, or INT64_MAX if none waits. */
int64_t server_throttle_when(struct server_throttle *t);
/* Removes the first waiting connection, for the listener to close. Returns NULL if none waits. */
struct server_conn *server_throttle_drop(struct server_throttle *t);

/* ---- conn_io.c ---- */

/*
 * Sends, serves and reads on c, which the caller owns, until c would block. Then gives c up and
 * returns false.
 *
 * Returns true if a worker has to go on; the caller still owns c and must put it into the pool's
 * queue. That happens because the listener never serves, and sends only refusals. A worker also
 * stops after a few milliseconds, so that other connections get their turn.
 */
bool server_conn_work(struct server_conn *c, bool is_listener);
/*
 * Handles the two deadlines that are no error: a pause has ended a message, or the delayed part of
 * an answer is due. Returns false for any other deadline. Only c's owner may call this.
 */
bool server_conn_continue(struct server_conn *c, int64_t now_us);
/* Queues the error answer for `why`, after which c closes. Only c's owner may call this. */
void server_conn_refuse(struct server_conn *c, enum server_refusal why);

/* ---- worker_pool.c ---- */

struct worker_pool {
    struct thread *workers;
    unsigned count;
    unsigned at_once; /* how many workers can run at a time: the number of processors */
    struct lock lock;
    /* The lock guards the fields from here on. */
    struct cond wake, drained;
    struct conn_queue jobs; /* connections with work to do; the queue owns them */
    unsigned idle;          /* workers without a job */
    bool waking;            /* an idle worker has been signalled, and has not woken up yet */
    int64_t waking_us;      /* when an idle worker was last signalled */
    bool listener_waits;    /* the listener waits on `drained` for the job queue to empty */
    bool stop;
};

/* Starts the worker threads. name is the prefix of the threads' names. */
enum di_err worker_pool_start(struct worker_pool *p, unsigned workers, const char *name)
    DI_MUST_CHECK;
/* Lets each worker finish its current job, and joins the workers. */
void worker_pool_stop(struct worker_pool *p);
void worker_pool_free(struct worker_pool *p);

/* Moves all of jobs to the pool's queue. Returns whether it woke a worker. Any thread. */
bool worker_pool_push(struct worker_pool *p, struct conn_queue *jobs);
/* Adds c to the pool's queue. Returns whether it woke a worker. Any thread. */
bool worker_pool_add(struct worker_pool *p, struct server_conn *c);
/* Removes a job that is left after worker_pool_stop, for the listener to close. NULL: none is left. */
struct server_conn *worker_pool_drop(struct worker_pool *p);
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
struct server_adopted {
    struct server_adopted *next;
    int fd;
    struct addr remote;
    struct buf in;
    bool is_tunnel;
};

/*
 * Takes the socket out of c and returns it, without its TLS. The server then frees c's slot. Only
 * c's owner may call this.
 */
int server_conn_detach(struct server_conn *c);
/*
 * Makes s serve the connected socket fd, and takes fd. Copies received, the bytes that were read
 * from fd already. For a tunnel, received is NULL. Any thread.
 */
void server_adopt(struct server *s, int fd, const struct addr *remote, const struct buf *received);
/*
 * Removes the oldest connection that server_adopt has queued. Returns false if there is none.
 */
bool server_take_adopted(struct server *s, struct server_adopted *out);

/* ---- tunnel_reverse.c ---- */

struct server_pickups;
/* Joins the thread that opens tunnels, and frees p. The server must be stopping. NULL is fine. */
void server_pickups_free(struct server_pickups *p);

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
    struct quota arrivals; /* limits how often each address may connect */
    struct server_throttle throttle;
    struct worker_pool pool;
    struct thread listener;
    _Atomic(bool) tick; /* server_wake has asked for a call of the service's tick() */
    /*
     * Until this time, the listener thread checks the connections for timeouts every SERVER_LOOK_US,
     * because some connection has a deadline that the usual, rarer checks would notice too late.
     */
    _Atomic(int64_t) look_until_us;
    _Atomic(bool) stopping; /* server_stop sets this once it has written stop_us */
    int64_t stop_us;        /* when a stopping server gives up on unfinished answers */
    _Atomic(bool) allows_tunnels;
    _Atomic(bool) cuts_tunnels; /* asks the listener to close all open tunnels */

    struct server_conn *conns; /* an array of cfg.connections_max slots */
    _Atomic(uint32_t) used; /* how many slots of `conns` are initialised; the listener raises it */
    _Atomic(uint64_t) uploads_begun;
    _Atomic(unsigned) open;
    struct lock lock;
    /* The lock guards the fields from here on. */
    struct conn_queue free; /* the slots of closed connections, for reuse */
    struct server_adopted *adopted;
    struct server_pickups *pickups; /* NULL until the server has to open its first tunnel */
};

/* Runs the listener's event loop until the server stops. arg is the struct server. */
void listener_run(void *arg);

/* Works like server_conn_expire_upload, for a caller that holds c->lock. */
void server_conn_expire_upload_locked(struct server_conn *c);

#endif
