/*
 * Records which clients download documents, in a table with LRU eviction. Workers and the listener
 * write the table, and any thread may read it.
 */
#include "internal.h"

#include "p2pdi/common/base/minmax.h"

#include <string.h>

/*
 * Returns the client's entry. A new client replaces the one that asked longest ago. from_port,
 * unless it is 0, tells clients with the same address apart.
 */
static struct client_place *find_place_locked(struct serve_clients *c, const struct addr *client,
                                              uint16_t from_port)
{
    struct client_place *oldest = &c->at[0];

    lock_assert_held(&c->lock);
    for (struct client_place *p = c->at; p < c->at + SERVE_CLIENTS_MAX; p++) {
        const bool is_same_port = from_port == 0 || p->port == from_port;

        if (p->asked > 0 && addr_equal(&p->addr, client) && is_same_port)
            return p;
        if (p->asked < oldest->asked)
            oldest = p;
        if (p->asked == 0) /* this entry is unused, and so are all later ones */
            break;
    }
    oldest->addr = *client;
    oldest->port = from_port;
    oldest->documents = 0;
    memset(oldest->answers, 0, sizeof(oldest->answers));
    atomic_store_explicit(&oldest->sent, 0, memory_order_relaxed);
    return oldest;
}

/* Returns the entry of q's client, and counts the bytes that q's connection sends from now on. */
static struct client_place *begin_request_locked(struct serve_clients *c, struct service_request *q)
{
    struct addr client = *server_conn_remote(q->conn);
    const uint16_t from_port = client.port;
    /* A peer may leave out its listening port, so that we do not redirect it. */
    const bool is_unnamed = q->wire->form == WIRE_FRAMED && !q->wire->has_port;

    client.port = q->wire->has_port ? q->wire->port : 0;
    struct client_place *p = find_place_locked(c, &client, is_unnamed ? from_port : 0);
    p->asked = ++c->asked;
    server_conn_count_sent(q->conn, &p->sent);
    return p;
}

void clients_on_companion(struct service_request *q, const char *name)
{
    struct serve_clients *c = &serve_of(q)->clients;

    c->companions++;
    lock_acquire(&c->lock);
    begin_request_locked(c, q)->companion = name;
    lock_release(&c->lock);
    server_conn_begin_upload(q->conn,
                             q->wire->form == WIRE_HTTP ? UPLOAD_EXPIRES : UPLOAD_UNTIL_CLOSE);
}

void clients_on_document(struct service_request *q, uint32_t rfc, uint64_t answer_bytes)
{
    struct serve_clients *c = &serve_of(q)->clients;
    const uint16_t from_port = server_conn_remote(q->conn)->port;

    lock_acquire(&c->lock);
    struct client_place *p = begin_request_locked(c, q);
    p->companion = NULL;
    if (p->port != from_port)
        memset(p->answers, 0, sizeof(p->answers));
    if (p->documents == 0 || p->rfc != rfc) /* a further range is not a further document */
        p->documents++;
    p->rfc = rfc;
    p->port = from_port;
    memmove(p->answers + 1, p->answers, sizeof(p->answers) - sizeof(p->answers[0]));
    p->answers[0].rfc = rfc;
    p->answers[0].end = DI_MAX(p->answers[1].end, atomic_load(&p->sent)) + answer_bytes;
    lock_release(&c->lock);
    server_conn_begin_upload(q->conn,
                             q->wire->form == WIRE_HTTP ? UPLOAD_EXPIRES : UPLOAD_UNTIL_CLOSE);
}

uint64_t serve_files_asked(struct serve *s)
{
    return (uint64_t)STATS_GET(&s->env->stats, getrfc_total) + s->clients.companions;
}

struct server_uploads serve_uploads(struct serve *s)
{
    return server_uploads(s->service.server);
}

void serve_list_clients(struct serve *s, struct serve_client out[SERVE_CLIENTS_MAX])
{
    struct serve_clients *c = &s->clients;

    lock_acquire(&c->lock);
    for (size_t i = 0; i < SERVE_CLIENTS_MAX; i++) {
        const struct client_place *p = &c->at[i];

        out[i] = (struct serve_client){.addr = p->addr,
                                       .rfc = p->rfc,
                                       .documents = p->documents,
                                       .sent_bytes =
                                           atomic_load_explicit(&p->sent, memory_order_relaxed)};
        for (size_t k = 0; k < CLIENT_ANSWERS && p->answers[k].end > out[i].sent_bytes; k++) {
            if (out[i].rfc != p->answers[k].rfc) /* the later document is still waiting */
                out[i].documents--;
            out[i].rfc = p->answers[k].rfc;
            out[i].is_under_way = true;
        }
        if (!out[i].is_under_way)
            out[i].companion = p->companion;
    }
    lock_release(&c->lock);
}

struct service_tracer *serve_tracer(struct serve *s)
{
    return s->service.tracer;
}
