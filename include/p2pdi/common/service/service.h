/*
 * What the RS and a peer have in common as servers: they take requests, give each to its handler,
 * send answers and traces, and keep long polls.
 */
#ifndef P2PDI_SERVICE_SERVICE_H
#define P2PDI_SERVICE_SERVICE_H

#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/server/server.h"
#include "p2pdi/common/service/list_cache.h"
#include "p2pdi/common/service/waiters.h"
#include "p2pdi/common/stats/counters.h"
#include "p2pdi/common/wire/message.h"

struct service;

/* A request that a worker is serving. */
struct service_request {
    struct service *service;
    struct net_conn *conn;
    struct wire_request *wire;
    struct slice message; /* as it came */
    int64_t now_us;
    /* For screens: which peer sent it (0: unknown), how it was answered. */
    uint32_t peer;
    int status;
    bool waits; /* service_wait has parked it */
};

/* In what the two servers differ. */
struct service_role {
    const char *name; /* "peer" or "rs": of the threads, and in metrics */
    /* By method. NULL: only the other server answers it, and the client is told so. */
    void (*handler[WIRE_METHOD_COUNT])(struct service_request *q);
    const char *elsewhere;
    /*
     * Replaces what a client is told about an error (503 or 500) where there is more to say. May be
     * NULL.
     */
    void (*fault)(struct wire_fault *fault, enum di_err err);
    /* Worker, after each request but a good poll; understood: its method is known. May be NULL. */
    void (*served)(const struct service_request *q, bool understood);
    /* Listener, once a second and after net_server_wake. May be NULL. */
    void (*tick)(struct service *s, int64_t now_us);
    /*
     * Listener, after that: answers a request that waits, if there is news or its time is over
     * (expired). False: it waits on. A list whose writing began after round_us will do for all
     * requests of this round.
     */
    bool (*answer_poll)(struct service *s, struct net_token token, const void *request,
                        bool expired, int64_t round_us);
    int list_level; /* at which whole lists are compressed with zstd */
};

struct service {
    const struct service_role *role;
    void *owner; /* struct rs, struct serve */
    struct stats_counters *stats;
    struct service_tracer *tracer;
    bool is_plain; /* nothing is sent compressed */
    struct list_cache *lists;
    struct waiters *waiters;
    struct net_server *server; /* set before the first request comes */
};

/*
 * Fills in lists and waiters; the caller has set what stands above them. Afterwards call
 * service_fini, also after an error.
 */
enum di_err service_init(struct service *s, const struct list_source *lists) DI_MUST_CHECK;
/* Listens. cfg: what the role does not say. why gets a sentence on failure. */
enum di_err service_start(struct service *s, struct net_server_config cfg, char why[DI_WHY_SIZE])
    DI_MUST_CHECK;
/* Accepts no more connections. Answers that are being sent have so long to end. */
void service_stop(struct service *s, int64_t grace_us);
void service_fini(struct service *s);

/* Callbacks for struct net_service. Listener or worker thread; no state. */
enum net_verdict service_frame(void *ctx, struct net_frame *f, const char *data, size_t len);
void service_refuse(void *ctx, enum net_refusal why, const char *data, size_t len, struct buf *out);

/* ---- traces ---------------------------------------------------------------------------------- */

/* A request and what came of it. */
struct service_exchange {
    bool is_received;
    struct addr remote; /* where the other side listens; port 0: it did not say */
    const struct wire_request *request;
    int status; /* 0: no answer came, and err says why */
    enum di_err err;
};

/* Shows each message that is received or sent, with the values of Cookie fields masked. */
struct service_tracer {
    /* NULL: messages are not traced, and nothing is copied. */
    void (*trace)(void *arg, bool received, const struct addr *remote, const char *bytes,
                  size_t len);
    void *arg;
    struct lock lock; /* held during the callback, so that it is called once at a time */
    /* For a screen's log; NULL: nobody looks. Several threads may call it at once. */
    _Atomic(void (*)(void *watcher, const struct service_exchange *x)) watch;
    _Atomic(void *) watcher;
    _Atomic(uint64_t) polls; /* automatic requests for changes, sent or received */
};
/* Any thread. Tells the watcher of the exchange. Only counts a poll. */
void service_tell(struct service_tracer *t, struct service_exchange x);
/* Traces a received head that cannot be framed, up to its empty line. t may be NULL. */
void service_trace_broken(struct service_tracer *t, const struct addr *remote, struct slice bytes);
/* Any thread. A message: its head and its body (may be NULL). t may be NULL, too. */
void service_trace(struct service_tracer *t, bool received, const struct addr *remote,
                   const char *head, size_t head_len, const char *body, size_t body_len);

/* ---- answers --------------------------------------------------------------------------------- */

/* What follows the head of an answer. */
struct service_body {
    struct service_page *page;         /* NULL: nothing */
    struct slice part[NET_SHARED_MAX]; /* of the page, or its compressed form */
    bool is_coded;                     /* then traces show the page's text */
};
/* The coding in which an HTTP client gets a page, and a peer a list. */
enum coding service_coding(const struct wire_request *r);
/* The whole page in coding *c, or plain, and *c says so (service_page_coded). */
struct service_body service_encode(const struct service *s, struct service_page *page,
                                   enum coding *c);

/*
 * Begins the head of an answer to r, at once or over HTTP: the status line, Date over HTTP, and
 * Connection. End it with wire_head_end.
 */
void service_head_begin(struct buf *head, const struct wire_request *r, int status);
/* Appends Content-Encoding and, over HTTP, Vary. */
void service_coding_fields(struct buf *head, enum wire_form form, enum coding c);
/* Formats a whole error answer to r. */
void service_error_format(struct buf *out, const struct wire_request *r,
                          const struct wire_fault *fault);

/* These are for workers. */

/* Answers with head, whose memory it takes, and body (may be NULL). */
void service_send(struct service_request *q, struct buf *head, const struct service_body *body);
/* Sends an error in the request's form; closes where PROTOCOL.md "Statuses" says so. */
void service_send_error(struct service_request *q, int status, const char *text);
/* Sends an error that says why the server failed. */
void service_send_failure(struct service_request *q, enum di_err err);
/*
 * Closes the connection after the answer if the request says `Connection: close`. Call it once the
 * answer is queued.
 */
void service_close_if_asked(struct net_conn *c, const struct wire_request *r);
/*
 * Ends a head that wire_head_begin began, with `Connection: close` if the request asked for it: for
 * answers in the framed form that may have to wait.
 */
void service_head_end(struct buf *head, bool close);

/* Answers an HTTP request with a page, as its conditions and codings ask. */
void service_send_page(struct service_request *q, const char *type, struct service_page *page);
/* Is the client a browser? From this call on, the Vary of the answer names Accept. */
bool service_is_browser(struct service_request *q);
/* Answers an HTTP request with 302. The location has no control character. */
void service_send_redirect(struct service_request *q, const char *location);

/* A list that HTTP clients find at a path. */
struct service_path {
    const char *path;
    unsigned kind; /* struct list_key */
    const char *type;
};
/*
 * Answers an HTTP GET or HEAD of one of these lists, written for clients at local, of /metrics,
 * or of a file that pages use.
 */
void service_send_path(struct service_request *q, const struct service_path *paths, size_t count,
                       const struct addr *local);

/* Any thread. Like service_send, for a parked connection. */
void service_answer(struct service *s, struct net_token token, const struct addr *remote,
                    struct buf *head, const struct service_body *body);
/* Answers a parked HTTP request like service_send_page. */
void service_answer_page(struct service *s, struct net_token token, const struct addr *remote,
                         const struct wire_request *r, const char *type, struct service_page *page);
/* Like service_send_failure, for a parked connection of a peer. */
void service_answer_failure(struct service *s, struct net_token token, const struct addr *remote,
                            enum di_err err);

/*
 * Worker. Parks the connection for at most wait_us, until role->answer_poll answers the request, of
 * which it keeps a copy. Answers with 503 if too many wait. False: no memory, and nothing is done.
 * Look for news again afterwards, and call net_server_wake if there is some: it may have come
 * before the request was added.
 */
bool service_wait(struct service_request *q, int64_t wait_us, const void *request, size_t size);

#endif
