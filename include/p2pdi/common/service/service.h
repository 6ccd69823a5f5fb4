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
    struct server_conn *conn;
    struct wire_request *wire;
    struct slice message; /* the request's raw bytes */
    int64_t now_us;
    /* For the dashboards: the id of the sending peer (0: unknown), and the answer's status. */
    uint32_t peer;
    int status;
    bool waits; /* service_wait has parked the request */
};

/* What differs between the server of a peer and that of the RS. */
struct service_role {
    const char *name; /* "peer" or "rs": names the threads, and labels the metrics */
    /* The handler of each method. NULL: the client gets 405, with the text `elsewhere`. */
    void (*handler[WIRE_METHOD_COUNT])(struct service_request *q);
    const char *elsewhere;
    /*
     * Replaces what a client is told about an error (503 or 500) where there is more to say. May be
     * NULL.
     */
    void (*fault)(struct wire_fault *fault, enum di_err err);
    /*
     * A worker calls this after each request, except a successful long poll. understood: the
     * request could be parsed. May be NULL.
     */
    void (*served)(const struct service_request *q, bool understood);
    /* The listener calls this once a second and after server_wake. May be NULL. */
    void (*tick)(struct service *s, int64_t now_us);
    /*
     * The listener calls this after `tick`, for each waiting long poll. It answers if something has
     * changed or the poll has expired. false: the poll keeps waiting. All polls of this round may
     * share a list whose writing began after round_us.
     */
    bool (*answer_poll)(struct service *s, struct server_token token, const void *request,
                        bool expired, int64_t round_us);
    int list_level; /* the zstd level for whole lists */
};

struct service {
    const struct service_role *role;
    void *owner; /* points to a struct rs or a struct serve */
    struct stats_counters *stats;
    struct service_tracer *tracer;
    bool is_plain; /* nothing is sent compressed */
    struct list_cache *lists;
    struct waiters *waiters;
    struct server *server; /* set before the first request comes */
};

/*
 * Makes s->lists and s->waiters; the caller has set the fields before these. Afterwards call
 * service_fini, also after an error.
 */
enum di_err service_init(struct service *s, const struct list_source *lists) DI_MUST_CHECK;
/* Starts listening. Sets cfg.name and cfg.message_max itself. why gets a sentence on failure. */
enum di_err service_start(struct service *s, struct server_config cfg, char why[DI_WHY_SIZE])
    DI_MUST_CHECK;
/* Accepts no more connections. Answers that are being sent get grace_us to finish. */
void service_stop(struct service *s, int64_t grace_us);
void service_fini(struct service *s);

/* Callbacks for struct server_callbacks. Listener or worker thread; no state. */
enum frame_status service_frame(void *ctx, struct server_frame *f, const char *data, size_t len);
void service_refuse(void *ctx, enum server_refusal why, const char *data, size_t len,
                    struct buf *out);

/* ---- traces ---------------------------------------------------------------------------------- */

/* A request and its outcome. */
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
    /*
     * Reports each exchange to a dashboard's log; may be NULL. Several threads may call it at once.
     */
    _Atomic(void (*)(void *watcher, const struct service_exchange *x)) watch;
    _Atomic(void *) watcher;
    _Atomic(uint64_t) polls; /* automatic requests for changes, sent or received */
};
/* Reports the exchange to t->watch. A long poll is only counted. Any thread. */
void service_trace_exchange(struct service_tracer *t, struct service_exchange x);
/* Traces a received head that cannot be framed, up to its empty line. t may be NULL. */
void service_trace_broken(struct service_tracer *t, const struct addr *remote, struct slice bytes);
/* Traces a message's head and body. body and t may be NULL. Any thread. */
void service_trace(struct service_tracer *t, bool received, const struct addr *remote,
                   const char *head, size_t head_len, const char *body, size_t body_len);

/* ---- answers --------------------------------------------------------------------------------- */

/* What follows the head of an answer. */
struct service_body {
    struct service_page *page; /* NULL: the answer has no body */
    /* The bytes to send, within the page's text or its compressed form. */
    struct slice part[SERVER_SHARED_MAX];
    bool is_coded; /* the parts are compressed, so traces show the page's text instead */
};
/* Chooses the content coding for a page or list, by what the request accepts. */
enum coding service_coding(const struct wire_request *r);
/*
 * Returns the whole page as a body in coding *c. If the page stays uncompressed
 * (shared_body_coded), sets *c to CODING_IDENTITY.
 */
struct service_body service_encode(const struct service *s, struct service_page *page,
                                   enum coding *c);

/*
 * Begins the head of an answer to r, unless r is a parked framed request: the status line, Date
 * over HTTP, and Connection. End it with wire_head_end.
 */
void service_head_begin(struct buf *head, const struct wire_request *r, int status);
/* Appends Content-Encoding and, over HTTP, Vary. */
void service_coding_fields(struct buf *head, enum wire_form form, enum coding c);
/* Formats a whole error answer to r. */
void service_error_format(struct buf *out, const struct wire_request *r,
                          const struct wire_fault *fault);

/* Only worker threads call the following functions. */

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
void service_close_if_asked(struct server_conn *c, const struct wire_request *r);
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
    unsigned kind; /* the list's `kind` in struct list_key */
    const char *type;
};
/*
 * Answers an HTTP GET or HEAD of a list in `paths`, of /metrics, or of a file that pages use.
 * local: our own address, for lists that contain it.
 */
void service_send_path(struct service_request *q, const struct service_path *paths, size_t count,
                       const struct addr *local);

/* Any thread. Like service_send, for a parked connection. */
void service_answer(struct service *s, struct server_token token, const struct addr *remote,
                    struct buf *head, const struct service_body *body);
/* Answers a parked HTTP request like service_send_page. */
void service_answer_page(struct service *s, struct server_token token, const struct addr *remote,
                         const struct wire_request *r, const char *type, struct service_page *page);
/* Like service_send_failure, for a parked connection of a peer. */
void service_answer_failure(struct service *s, struct server_token token, const struct addr *remote,
                            enum di_err err);

/*
 * Worker thread. Parks the connection for at most wait_us, until role->answer_poll answers the
 * request, of which it keeps a copy. Answers with 503 if too many wait. False: no memory, and
 * nothing is done. Check for changes again afterwards, and call server_wake if there are any:
 * they may have come before the request was added.
 */
bool service_wait(struct service_request *q, int64_t wait_us, const void *request, size_t size);

#endif
