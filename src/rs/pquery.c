/*
 * PQUERY: all active peers, what changed since a version, or no answer until something changes
 * (PROTOCOL.md "Changes"). A worker answers at once or parks the connection; the listener answers
 * long polls.
 */
#include "internal.h"

#include "p2pdi/common/wire/line.h"

#include <string.h>

#define HEAD_MAX ((size_t)4096)
#define LINE_ROWS 64 /* more do not fit into the pickle that the original's clients read */

/* What a PQUERY asks for; kept while its connection is parked. */
struct question {
    bool close;
    uint32_t self; /* peer id of the client, 0: it sent no cookie */
    uint16_t port; /* where the client listens; 0: it does not say, and is not told its TTL */
    struct sha256 cookie;
    uint64_t limit;
    bool all_holds;       /* the client has sent "Holds: all" */
    struct list_key rows; /* with the version that it has seen, and where it reaches the RS */
    struct addr remote;
};

struct answer {
    int status;
    uint32_t ttl_s; /* the client's */
    size_t active;  /* how many others */
    char version[PAGE_VERSION_SIZE];
    bool delta;
    size_t rows;
    struct service_body body;
};

/* How many others are active, the client's TTL, and the version of both. */
static void count(struct rs *rs, const struct question *k, struct answer *a)
{
    struct registry *g = rs->registry;
    struct peer_record self;
    lock_acquire(&g->lock);
    struct registry_time t = registry_tick_locked(g);
    peer_index_version(g->index, a->version);
    a->active = peer_index_active(g->index);
    if (k->self != 0 &&
        peer_index_find(g->index, &k->cookie, t.mono_us, t.wall_s, &self) == DI_OK) {
        a->active -= self.active;
        if (self.addr.port == k->port)
            a->ttl_s = registry_is_shadowed_locked(g, &self, &k->remote) ? PEER_TTL_S : self.ttl_s;
    }
    lock_release(&g->lock);
}

static void drop_rows(struct answer *a)
{
    service_page_unref(a->body.page);
    a->body = (struct service_body){0};
    a->rows = 0;
}

/* All rows or what changed, but not the client's own row. */
static enum di_err get_rows(struct rs *rs, const struct question *k, const struct list_key *key,
                            int64_t asked_us, struct answer *a)
{
    drop_rows(a);
    enum di_err err = list_cache_get(rs->service.lists, key, asked_us, &a->body.page);
    if (err == DI_OK)
        a->rows = rs_list_but(a->body.page, k->self, &a->body);
    return err;
}

/*
 * Makes the answer as things stand. 304: nothing changed that the client may see. The list may be
 * newer than the counts, or older: Index-Version is that of the list. With 204 the client forgets
 * all peers, so its version must be that of the counts.
 */
static enum di_err answer_make(struct rs *rs, const struct question *k, int64_t asked_us,
                               struct answer *a)
{
    const struct list_key everybody = {.kind = RS_LIST_ROWS, .local = k->rows.local};
    enum di_err err = DI_OK;
    *a = (struct answer){.status = 304};
    count(rs, k, a);
    if (strcmp(k->rows.since, a->version) == 0)
        return DI_OK;
    if (k->rows.since[0] != '\0') {
        err = get_rows(rs, k, &k->rows, asked_us, a);
        if (err != DI_OK)
            return err;
        a->delta = service_page_text(a->body.page)->len > 0 && a->rows <= RS_OWN_ROWS_MAX;
    }
    bool is_nothing = a->delta && a->rows == 0;
    if (a->active == 0 && !is_nothing) {
        drop_rows(a);
        a->status = 204;
        return DI_OK;
    }
    a->status = is_nothing ? 304 : 200;
    if (k->limit != 0 && (k->limit <= RS_OWN_ROWS_MAX || k->limit < a->active)) {
        size_t n = k->limit < RS_OWN_ROWS_MAX ? (size_t)k->limit : RS_OWN_ROWS_MAX;
        err = rs_list_sample(rs->registry, n, k->self, &k->rows.local, k->all_holds, &a->body.page);
        if (err == DI_OK)
            a->rows = rs_list_but(a->body.page, 0, &a->body);
        return err;
    }
    if (!a->delta) {
        err = get_rows(rs, k, &everybody, asked_us, a);
        if (err != DI_OK)
            return err;
        a->active = a->rows;
        a->status = a->active == 0 ? 204 : 200;
    }
    memcpy(a->version, service_page_about(a->body.page)->version, sizeof(a->version));
    if (a->status != 200)
        drop_rows(a);
    return DI_OK;
}

static void head_make(const struct question *k, const struct answer *a, struct buf *head)
{
    buf_init(head, HEAD_MAX);
    wire_head_begin(head, WIRE_FRAMED, a->status);
    if (k->self != 0 && k->port != 0)
        wire_head_field_u64(head, "TTL", a->ttl_s);
    wire_head_field_u64(head, "Active-Peers", a->active);
    wire_head_field(head, "Index-Version", a->version);
    if (a->status == 200) {
        if (a->delta)
            wire_head_field(head, "Delta", "yes");
        wire_head_field(head, "Content-Type", "text/tab-separated-values; charset=utf-8");
        wire_head_field_u64(head, "Content-Length", a->body.part[0].n + a->body.part[1].n);
    }
    service_head_end(head, k->close);
}

/* Parks the connection until there is news, or until wait_s is over. False: no memory. */
static bool wait_for_news(struct service_request *q, const struct question *k, const char *seen,
                          unsigned wait_s)
{
    struct answer now;
    if (!service_wait(q, wait_s * CLOCK_US_PER_S, k, sizeof(*k)))
        return false;
    /*
     * Something may have changed between our look and the parking. Otherwise the listener need not
     * look at all long polls because of one more.
     */
    count(rs_of(q), k, &now);
    if (strcmp(now.version, seen) != 0)
        net_server_wake(q->service->server);
    return true;
}

/*
 * Answers in the one-line form. The clients of the original find themselves in the list, and need
 * no cookie that is known here.
 */
static void send_pickle(struct service_request *q)
{
    struct service_page *page = NULL;
    struct buf head, pickle;
    const struct addr local = rs_list_local(q->conn);
    enum di_err err = rs_list_sample(rs_of(q)->registry, LINE_ROWS, 0, &local, false, &page);
    if (err != DI_OK) {
        service_send_failure(q, err);
        return;
    }
    const struct buf *rows = service_page_text(page);
    buf_init(&head, HEAD_MAX);
    buf_init(&pickle, (size_t)2 * WIRE_LINE_PEERS_MAX);
    rs_line_answer(&head, q, 0);
    wire_pickle_peers(&pickle, buf_slice(rows));
    service_trace(q->service->tracer, false, net_conn_remote(q->conn), buf_bytes(&pickle),
                  pickle.len, NULL, 0);
    service_send(q, &head, NULL);
    net_conn_send_later(q->conn, &pickle);
    service_page_unref(page);
}

/*
 * The client that owns the cookie is not in its own list. PQUERY renews its TTL, but does not make
 * it active again.
 */
void rs_on_pquery(struct service_request *q)
{
    const struct wire_request *w = q->wire;
    struct question k = {
        .close = w->close,
        .limit = w->limit,
        .all_holds = slice_equal_nocase(w->holds, SLICE("all")),
        .port = w->has_port ? w->port : 0,
        .rows = {.kind = RS_LIST_ROWS, .local = rs_list_local(q->conn)},
        .remote = *net_conn_remote(q->conn),
    };
    changes_copy_version(k.rows.since, w->since); /* a longer one is none of ours */
    if (w->has_cookie) {
        struct peer_record self = {0};
        enum di_err err = registry_renew(rs_of(q)->registry, w, NULL, &self);
        if (err != DI_OK && err != DI_CLOSED && w->form != WIRE_LINE) {
            service_send_failure(q, err);
            return;
        }
        q->peer = k.self = self.peer;
        k.cookie = self.cookie;
    }
    if (w->form == WIRE_LINE) {
        STATS_ADD(q->service->stats, pquery_total, 1);
        send_pickle(q);
        return;
    }

    struct answer a;
    enum di_err err = answer_make(rs_of(q), &k, q->now_us, &a);
    if (err != DI_OK) {
        service_page_unref(a.body.page);
        service_send_failure(q, err);
        return;
    }
    STATS_ADD(q->service->stats, pquery_total, 1);
    q->status = a.status;
    if (a.status != 304 || w->wait_s == 0 || !wait_for_news(q, &k, a.version, w->wait_s)) {
        struct buf head;
        head_make(&k, &a, &head);
        service_send(q, &head, &a.body);
    }
    service_page_unref(a.body.page);
}

/* ---- long polls ------------------------------------------------------------------------------ */

bool rs_answer_poll(struct service *s, struct net_token token, const void *request, bool expired,
                    int64_t round_us)
{
    const struct question *k = request;
    struct answer a;
    struct buf head;
    enum di_err err = answer_make(s->owner, k, round_us, &a);
    bool is_ready = expired || err != DI_OK || a.status != 304;
    if (err != DI_OK) {
        service_answer_failure(s, token, &k->remote, err);
    } else if (is_ready) {
        head_make(k, &a, &head);
        service_answer(s, token, &k->remote, &head, &a.body);
    }
    service_page_unref(a.body.page);
    return is_ready;
}
