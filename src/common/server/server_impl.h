/*
 * The insides of a server. Each file calls only files below it in this list:
 *
 *     server.c      starts and stops it; answers to parked requests enter here
 *     listener.c    the thread that accepts, waits for events and watches the deadlines
 *     tunnel_pickup.c, handover.c    connections that do not come from accepting
 *     worker_pool.c the worker threads, which serve and send
 *     conn_io.c     what a thread does with a connection until it would have to wait
 *     answer.c      what the service may do with a connection while it serves
 *     conn.c        one connection: who owns it, what it waits for, its end
 *     rate_out.c    who may send next under a limit
 *     queue.c       connections in a line
 *     accept.c, output.c, link.c, keys.c, tls.c, waker.c, sockaddr.c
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

#include <stdatomic.h>

/* ---- queue.c: connections in a line, first in, first out; linked by net_conn.next ---- */

struct net_queue {
    struct net_conn *first; /* NULL: empty */
    struct net_conn **end;
};
void net_queue_init(struct net_queue *q);
void net_queue_add(struct net_queue *q, struct net_conn *c);
/* NULL: empty. */
struct net_conn *net_queue_take(struct net_queue *q);

/* ---- conn.c ---- */

/*
 * A connection has one owner at a time, the thread that made it BUSY. Only the owner touches its
 * socket, its input and its output.
 *
 *     FREE --open--> BUSY --release--> IDLE --claim--> BUSY --close--> FREE
 *
 * Whatever happens to a BUSY connection is kept as news. Its owner cannot release it before it has
 * looked at them. So no event is lost, though the poller tells each only once.
 */
enum net_state { NET_FREE, NET_IDLE, NET_BUSY };

/* News are those of the poller, and this: net_conn.answer holds the answer to a parked request. */
#define NEWS_ANSWER (1U << 8)

/*
 * What a connection waits for, for how long, and what the listener does then. The time starts anew
 * with each phase, and whenever a message, a body or an answer is complete.
 *
 *     phase    waits for                 at most                        then
 *     IDLE     the next message          idle_us                        closes
 *     SHAKE    the rest of a handshake   head_us                        closes
 *     HEAD     the rest of a message     head_us                        refuses, then closes
 *              or a pause that ends it   NET_PAUSE_US, from each byte   takes it as whole
 *     SKIP     a body to throw away      head_us, more for a long one   closes
 *     SEND     room in the socket        send_us; again if the client   closes
 *                                        took send_rate_min meanwhile
 *     LATER    net_conn_send_later       100 ms                         sends on
 *     PARKED   net_server_answer         for ever; 2 s if the client    closes, tells the service
 *                                        sends no more
 *     LINGER   the client's end          2 s                            closes
 */
#define NET_LOOK_US (50 * CLOCK_US_PER_MS)
enum net_phase {
    PHASE_NEW, /* the time starts anew */
    PHASE_IDLE,
    PHASE_SHAKE,
    PHASE_HEAD,
    PHASE_SKIP,
    PHASE_SEND,
    PHASE_LATER,
    PHASE_PARKED,
    PHASE_LINGER
};

/* What happens once the output is sent. */
enum net_ending {
    ENDING_NONE,
    ENDING_CLOSE, /* close; linger if the client has sent more */
    ENDING_LINGER /* read on and throw away: a reset could overtake the answer */
};

/* The answer to a parked request. */
struct net_answer {
    struct buf head;
    struct net_shared pieces[NET_SHARED_MAX]; /* behind it */
    size_t count;
    bool is_request; /* head is the request itself, to be served once more */
};
void net_answer_free(struct net_answer *a);

struct net_conn {
    struct lock lock;
    /* Below: under lock. */
    enum net_state state;
    uint32_t generation; /* counts the connections that had this slot */
    unsigned news;
    struct net_answer answer;
    int64_t deadline_us; /* while IDLE */
    bool has_upload;     /* an upload has begun, and net_server_uploads has not yet seen its end */

    /* Below: the owner's. */
    struct net_server *server;
    struct net_conn *next; /* in the queue that owns it */
    struct net_link link;
    struct addr remote;
    struct addr local; /* port 0: not asked for yet */
    struct buf in;
    struct net_output out;
    struct buf later;         /* to be sent 100 ms after out */
    struct net_frame frame;   /* message_len > 0: a whole message is at the front of in */
    uint64_t skip_left;       /* bytes to throw away: of a body or, lingering, at most */
    _Atomic(uint64_t) *count; /* see net_conn_count; NULL: nobody counts */
    uint64_t allowance;       /* bytes that the server's limit lets it send */
    bool sharing;             /* the limit counts it among those that send */
    enum net_phase phase;
    int64_t since_us; /* start of the phase */
    uint64_t mark;    /* then: bytes that the client had taken, or that were to be skipped */
    enum net_ending ending;
    uint32_t watched; /* see poller_watch */
    bool readable;    /* the link may have something that the poller will not tell of */
    bool blocked;     /* the socket is full */
    bool half_closed; /* the client sends no more */
    bool gone;        /* broken: to be closed */
    bool parked;      /* waits for net_server_answer */
    bool lingering;   /* everything is sent; see ENDING_LINGER */
    bool refused;     /* the output is a refusal, which is short: the listener may send it */
    bool is_tether;   /* another descriptor keeps the connection open */
    bool is_tunnel;   /* only the listener writes it */
};

/* Listener. An open connection, owned by the caller; takes fd. NULL: there are too many. */
struct net_conn *net_conn_open(struct net_server *s, int fd, const struct addr *remote);
/* Owner; of a parked connection the listener. Closes it and gives the slot back. */
void net_conn_close(struct net_conn *c);

/*
 * Any thread. Leaves news for the connection of that generation, if it is still open; true: it was
 * IDLE, and the caller owns it from here on. Takes what is in answer (NULL: none) if the connection
 * can have it.
 */
bool net_conn_claim(struct net_conn *c, uint32_t generation, unsigned news,
                    struct net_answer *answer);
/* Listener. The same for a connection whose deadline has passed by then. */
bool net_conn_claim_late(struct net_conn *c, int64_t now_us);
/* Owner. Takes the news in. */
void net_conn_hear(struct net_conn *c);
/*
 * Owner. Asks the poller for events and gives the connection up. false: there are news, it is still the
 * caller's.
 */
bool net_conn_release(struct net_conn *c);

/* Owner. */
enum net_phase net_conn_phase(const struct net_conn *c);
/* Owner. Names it for the poller and for net_server_answer. */
struct net_token net_conn_token(const struct net_conn *c);

/* ---- rate_out.c ---- */

/*
 * The limit of what a server sends. A connection gets a portion of it at a time; if there is none
 * it joins a queue, from which the listener hands out portions as time brings them. The queue owns
 * it meanwhile, so no deadline runs and no thread waits.
 */
struct net_throttle {
    _Atomic(uint64_t) portion; /* 0: no limit; written under lock */
    atomic_bool was_limited;   /* ever, so a connection may be waiting */
    struct lock lock;
    /* Below: under lock. */
    struct bucket bucket;
    struct net_queue waiting;
    unsigned sharing; /* connections that are sending, or wait for a portion */
};
void net_throttle_init(struct net_throttle *t, uint64_t rate);
void net_throttle_fini(struct net_throttle *t);
/* Any thread. Wake the listener afterwards. */
void net_throttle_set(struct net_throttle *t, uint64_t rate);

/* Owner. A portion for c at once; false: it has to wait. */
bool net_throttle_take(struct net_throttle *t, struct net_conn *c);
/*
 * Owner, who gives c up to the queue. true: it is the first there, which the listener does not know
 * yet.
 */
bool net_throttle_wait(struct net_throttle *t, struct net_conn *c);
/* Owner. c has nothing to send: what is left of its portion goes back. */
void net_throttle_return(struct net_throttle *t, struct net_conn *c);
/* Any thread. n bytes were sent without asking. */
void net_throttle_spend(struct net_throttle *t, uint64_t n);

/* Listener. Moves those that get a portion to jobs. */
void net_throttle_grant(struct net_throttle *t, int64_t now_us, struct net_queue *jobs);
/* Listener. When the next portion is due; INT64_MAX: nobody waits. */
int64_t net_throttle_when(struct net_throttle *t);
/* Listener, which owns it then. The first that waits, without a portion; NULL: nobody. */
struct net_conn *net_throttle_drop(struct net_throttle *t);

/* ---- conn_io.c ---- */

/*
 * Owner. Sends, serves and reads until the connection would have to wait, and gives it up. true:
 * there is more to do, for a worker; c is still the caller's, to be put into the pool's queue. The
 * listener leaves serving and sending (but for refusals) to the workers; a worker leaves off after
 * a few milliseconds, so that others come next.
 */
bool net_conn_work(struct net_conn *c, bool is_listener);
/*
 * Owner, after a deadline. Does the connection go on, because it was a brief one? Its message is
 * whole, or the rest of its answer is due.
 */
bool net_conn_continue(struct net_conn *c, int64_t now_us);
/* Owner. The next that is sent is the answer that says why this connection ends. */
void net_conn_refuse(struct net_conn *c, enum net_refusal why);

/* ---- worker_pool.c ---- */

struct net_pool {
    struct thread *workers;
    unsigned count;
    unsigned at_once; /* workers that the processors can run together */
    struct lock lock;
    /* Below: under lock. */
    struct cond wake, drained;
    struct net_queue jobs; /* connections with work to do; the queue owns them */
    unsigned idle;         /* workers without a job */
    bool waking;           /* one of them has been signalled and is not up yet */
    int64_t waking_us;     /* since then */
    bool listener_waits;   /* for drained */
    bool stop;
};

/* name: of the threads. */
enum di_err net_pool_start(struct net_pool *p, unsigned workers, const char *name) DI_MUST_CHECK;
/* The workers end after the job they are at; joins them. */
void net_pool_stop(struct net_pool *p);
void net_pool_free(struct net_pool *p);

/* Any thread. Takes all connections from jobs. False: no worker was woken. */
bool net_pool_push(struct net_pool *p, struct net_queue *jobs);
/* The same with one connection. */
bool net_pool_add(struct net_pool *p, struct net_conn *c);
/* Listener, after net_pool_stop. A job that is left over; NULL: none. */
struct net_conn *net_pool_drop(struct net_pool *p);
/*
 * Listener, before it looks for more. Reading further messages while jobs wait for a worker only
 * makes the two take turns on the processor. So it waits until a worker has nothing left, a
 * millisecond at most. true: it did not wait for a single job that a worker is about to take, and
 * has to call this again soon, in case that worker does not wake.
 */
bool net_pool_wait_drained(struct net_pool *p);

/* ---- handover.c ---- */

/* A connection that the listener is to serve as if it had accepted it. */
struct net_adopted {
    struct net_adopted *next;
    int fd;
    struct addr remote;
    struct buf in;
    bool is_tunnel;
};

/* Owner. Returns the socket without its TLS. The server forgets the connection. */
int net_conn_detach(struct net_conn *c);
/* Any thread. Takes fd. received: what has been read from it; NULL: it is a tunnel. */
void net_server_adopt(struct net_server *s, int fd, const struct addr *remote,
                      const struct buf *received);
/* false: there is none. */
bool net_server_take_adopted(struct net_server *s, struct net_adopted *out);

/* ---- tunnel_pickup.c ---- */

struct net_pickups;
/* Once the server is stopping. NULL is fine. */
void net_pickups_free(struct net_pickups *p);

/* ---- the server ---- */

struct net_server {
    struct net_server_config cfg; /* with the defaults filled in */
    struct net_service service;
    void *ctx;
    struct stats_counters *stats;
    struct addr addr;
    struct poller *poller;
    struct net_waker *waker; /* ends the listener's wait */
    struct net_acceptor acceptor;
    struct quota arrivals; /* of connections, for each address */
    struct net_throttle throttle;
    struct net_pool pool;
    struct thread listener;
    _Atomic(bool) tick; /* net_server_wake was called */
    /* Until then the listener looks at the deadlines every NET_LOOK_US: a pause may end a message. */
    _Atomic(int64_t) look_until_us;
    _Atomic(bool) stopping; /* set after stop_us */
    int64_t stop_us;        /* when to give up waiting for answers under way */
    _Atomic(bool) allows_tunnels;
    _Atomic(bool) cuts_tunnels; /* the listener is to close them */

    struct net_conn *conns; /* slots */
    _Atomic(uint32_t) used; /* how many slots of `conns` are initialised; the listener raises it */
    _Atomic(uint64_t) uploads_begun;
    _Atomic(unsigned) open;
    struct lock lock;
    /* Below: under lock. */
    struct net_queue free; /* slots that were used */
    struct net_adopted *adopted;
    struct net_pickups *pickups; /* NULL before the first ring */
};

/* The listener thread. */
void net_listener_run(void *arg);

#endif
