/*
 * The server code shared by the RS and peers: it receives requests, dispatches them to handlers,
 * sends responses and traces, and manages long polls.
 */
#ifndef P2PDI_SERVICE_SERVICE_H
#define P2PDI_SERVICE_SERVICE_H

#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/server/server.h"
#include "p2pdi/common/service/list_cache.h"
#include "p2pdi/common/service/waiters.h"
#include "p2pdi/common/stats/counters.h"
#include "p2pdi/common/stats/rows.h"
#include "p2pdi/common/wire/message.h"

struct service;

/* A request that a worker is serving. */
struct service_request {
    struct service *service;
    struct server_conn *conn;
    struct wire_request *parsed;
    struct slice message; /* the request's raw bytes */
    int64_t now_us;
    /* For the dashboards: the id of the sending peer (0: unknown), and the response status. */
    uint32_t peer_id;
    int status;
    bool is_parked; /* the response is deferred (service_park_request) */
    /* Receives the start of the response, up to its capacity. NULL: no dashboard needs it. */
    char *response_head;
    size_t response_head_len;
};
#define SERVICE_HEAD_CAP 2048 /* the capacity of service_request.response_head */

/* The parts that differ between a peer's server and the RS. */
struct service_role {
    const char *name; /* "peer" or "rs": names the threads, and labels the metrics */
    /* The handler for each method. If NULL, the client gets 405 with wrong_role_text. */
    void (*handler[WIRE_METHOD_COUNT])(struct service_request *q);
    const char *wrong_role_text;
    /* Customises an error response (503 or 500) if the role has more detail. May be NULL. */
    void (*customise_fault)(struct wire_fault *fault, enum di_err err);
    /*
     * A worker calls this after each request, except a successful long poll. `understood` is false
     * for a malformed request. May be NULL.
     */
    void (*on_served)(const struct service_request *q, bool understood);
    /* See on_parked_response in struct server_callbacks. May be NULL if no request gets a label. */
    void (*on_parked_response)(struct service *s, uint64_t label, struct slice head);
    /* The listener calls this once a second and after server_wake. May be NULL. */
    void (*tick)(struct service *s, int64_t now_us);
    /*
     * The listener calls this after `tick`, for each pending long poll. It responds if something
     * has changed or the poll has expired; otherwise it returns false, and the poll keeps waiting.
     * All polls of this round may share a list whose build started after round_us.
     */
    bool (*complete_poll)(struct service *s, struct server_token token, const void *request,
                          bool expired, int64_t round_us);
    int list_zstd_level; /* for full lists, not deltas */
};

struct service {
    const struct service_role *role;
    void *owner; /* points to a struct rs or a struct serve */
    struct stats_counters *stats;
    struct service_tracer *tracer;
    bool is_compression_off; /* never compress responses */
    struct list_cache *list_cache;
    struct waiters *waiters;
    struct server *server; /* set before the first request arrives */
};

/*
 * Creates s->list_cache and s->waiters; the caller must have set the preceding fields. Call
 * service_fini afterwards, even after an error.
 */
enum di_err service_init(struct service *s, const struct list_source *lists);
/*
 * Starts listening. Overrides cfg.thread_prefix and cfg.message_max_bytes. On failure, `why`
 * receives a message.
 */
enum di_err service_start(struct service *s, struct server_config cfg, char why[DI_WHY_SIZE]);
/* Stops accepting connections. Responses in progress get grace_us to finish. */
void service_stop(struct service *s, int64_t grace_us);
void service_fini(struct service *s);

/* Callbacks for struct server_callbacks. Listener or worker thread; no state. */
enum frame_status service_frame_request(void *ctx, struct server_frame *f, const char *data,
                                        size_t len);
void service_format_refusal(void *ctx, enum server_refusal why, const char *data, size_t len,
                            struct buf *out);

/* ---- traces ---------------------------------------------------------------------------------- */

/* A request and its outcome. */
struct service_exchange {
    bool is_incoming;
    struct addr remote; /* the remote side's listening address; port 0 if unknown */
    const struct wire_request *request;
    int status; /* 0 if no response arrived; see err */
    enum di_err err;
    struct slice request_head, response_head; /* as on the wire, unmasked; empty: unknown */
};

/* Traces each message that is received or sent, with cookies and passwords masked. */
struct service_tracer {
    /* NULL: messages are not traced, and nothing is copied. */
    void (*trace)(void *arg, bool received, const struct addr *remote, const char *bytes,
                  size_t len);
    void *arg;
    struct lock lock; /* serialises calls to `trace` */
    /*
     * Reports each exchange to a dashboard's log; may be NULL. Several threads may call it at once.
     */
    _Atomic(void (*)(void *watcher, const struct service_exchange *x)) on_exchange;
    _Atomic(void *) exchange_arg;
    _Atomic(bool) keeps_heads;    /* the heads of exchanges are kept for a dashboard */
    _Atomic(uint64_t) poll_count; /* automatic requests for changes, sent or received */
};
/* Reports the exchange to t->on_exchange. A long poll is only counted. Any thread. */
void service_trace_exchange(struct service_tracer *t, struct service_exchange x);
/* Traces a received head that cannot be framed, up to its empty line. t may be NULL. */
void service_trace_malformed(struct service_tracer *t, const struct addr *remote,
                             struct slice bytes);
/* Traces a message's head and body. body and t may be NULL. Any thread. */
void service_trace(struct service_tracer *t, bool received, const struct addr *remote,
                   const char *head, size_t head_len, const char *body, size_t body_len);
/*
 * Returns the head of a message for a dashboard: sanitised, with cookies and passwords masked, cut
 * if it is long, and with SNAP_LINE_END after each line. The caller gets the reference. Returns NULL
 * if the message is empty or memory runs out. Any thread.
 */
struct shared_text *service_head_text(struct slice message);

/* ---- responses ------------------------------------------------------------------------------- */

/* The body of a response. */
struct service_body {
    struct shared_body *page; /* NULL if the response has no body */
    /* The bytes to send, within the page's text or its compressed form. */
    struct slice parts[SERVER_SHARED_MAX];
    bool is_compressed; /* the parts are compressed, so traces show the page's text instead */
};
/* Chooses the content coding for a page or list, from those that the request accepts. */
enum coding service_choose_coding(const struct wire_request *r);
/*
 * Returns the whole page as a body in coding *c. Sets *c to CODING_IDENTITY if shared_body_encoded
 * leaves the page uncompressed.
 */
struct service_body service_encode_page(const struct service *s, struct shared_body *page,
                                        enum coding *c);

/*
 * Begins the head of a response to r: the status line, Date (HTTP only) and Connection. Not for
 * parked framed requests. End it with wire_head_end.
 */
void service_head_begin(struct buf *head, const struct wire_request *r, int status);
/* Appends Content-Encoding and, over HTTP, Vary. */
void service_append_coding_fields(struct buf *head, enum wire_form form, enum coding c);
/* Formats a complete error response to r. */
void service_format_error(struct buf *out, const struct wire_request *r,
                          const struct wire_fault *fault);

/* Only worker threads call the following functions. */

/* Traces and sends a head, whose body the caller sends next. Takes ownership of head's memory. */
void service_send_head(struct service_request *q, struct buf *head);
/* Sends head and body (may be NULL). Takes ownership of head's memory. */
void service_send(struct service_request *q, struct buf *head, const struct service_body *body);
/*
 * Sends an error response in the same wire format as the request, and closes the connection if
 * PROTOCOL.md "Statuses" requires it.
 */
void service_send_error(struct service_request *q, int status, const char *text);
/* Sends the error response for err: 500 or 503, unless the role's customise_fault changes it. */
void service_send_failure(struct service_request *q, enum di_err err);
/*
 * Closes the connection after the response if the request has `Connection: close`. Call it once the
 * response is queued.
 */
void service_close_if_requested(struct server_conn *c, const struct wire_request *r);
/*
 * Ends a head started by wire_head_begin, adding `Connection: close` if `close` is set. For framed
 * responses that may be deferred.
 */
void service_head_end(struct buf *head, bool close);

/* Responds to an HTTP request with a page, honouring its preconditions and Accept-Encoding. */
void service_send_page(struct service_request *q, const char *type, struct shared_body *page);
/* Like service_send_error, but a browser gets a page with this title and the site's navigation. */
void service_send_error_page(struct service_request *q, int status, const char *title,
                             const char *text);
/* Is the client a browser? As a side effect, the response's Vary field will include Accept. */
bool service_client_is_browser(struct service_request *q);
/* Responds to an HTTP request with 302. The location must not contain control characters. */
void service_send_redirect(struct service_request *q, const char *location);
/* Formats that response, for a parked request. */
void service_format_redirect(struct buf *out, const struct wire_request *r, const char *location);

/* Maps an HTTP path to a list. */
struct service_route {
    const char *path;
    unsigned list_kind; /* the list's `kind` in struct list_key */
    const char *content_type;
    bool has_addresses; /* see gate_address_list_refusal_text */
};
/*
 * Handles an HTTP GET or HEAD for a list in `paths`, for /metrics, or for a static file. `local` is
 * our own address, for lists that contain it.
 */
void service_serve_http_path(struct service_request *q, const struct service_route *paths,
                             size_t count, const struct addr *local);

/* Like service_send, but for a parked connection. Any thread. */
void service_respond_parked(struct service *s, struct server_token token, const struct addr *remote,
                            struct buf *head, const struct service_body *body);
/* Like service_send_page, for a parked HTTP request. */
void service_respond_page(struct service *s, struct server_token token, const struct addr *remote,
                          const struct wire_request *r, const char *type, struct shared_body *page);
/* Like service_send_failure, but for a peer's parked connection. */
void service_respond_failure(struct service *s, struct server_token token,
                             const struct addr *remote, enum di_err err);

/*
 * Parks the connection for at most wait_us, until role->complete_poll responds. The request is
 * copied. Responds with 503 if too many requests are waiting. Returns false, having done nothing,
 * if out of memory. Afterwards, check for changes again and call server_wake if there are any: they
 * may have happened before the request was added. Worker thread.
 */
bool service_park_request(struct service_request *q, int64_t wait_us, const void *request,
                          size_t size);

#endif
