/*
 * Records which clients download documents, in a table with LRU eviction. Workers and the listener
 * write the table, and any thread may read it.
 */
#include "internal.h"

#include "p2pdi/common/base/minmax.h"

#include <string.h>

/*
 * Returns the client's entry. A new client replaces the least recently used one. A non-zero
 * from_port distinguishes clients with the same address.
 */
static struct client_entry *find_entry_locked(struct serve_clients *c, const struct addr *client,
                                              uint16_t from_port)
{
    struct client_entry *oldest = &c->entries[0];

    lock_assert_held(&c->lock);
    for (struct client_entry *p = c->entries; p < c->entries + SERVE_CLIENTS_MAX; p++) {
        const bool is_same_port = from_port == 0 || p->source_port == from_port;

        if (p->request_seq > 0 && addr_equal(&p->addr, client) && is_same_port)
            return p;
        if (p->request_seq < oldest->request_seq)
            oldest = p;
        if (p->request_seq == 0) /* this entry is unused, and so are all later ones */
            break;
    }
    oldest->addr = *client;
    oldest->source_port = from_port;
    oldest->document_count = 0;
    memset(oldest->responses, 0, sizeof(oldest->responses));
    atomic_store_explicit(&oldest->sent_bytes, 0, memory_order_relaxed);
    return oldest;
}

/* Returns the entry of q's client, and counts the bytes that q's connection sends from now on. */
static struct client_entry *begin_request_locked(struct serve_clients *c, struct service_request *q)
{
    struct addr client = *server_conn_remote(q->conn);
    const uint16_t from_port = client.port;
    /* A peer may omit its listening port to avoid being redirected. */
    const bool is_unnamed = q->parsed->form == WIRE_FRAMED && !q->parsed->has_port;

    client.port = q->parsed->has_port ? q->parsed->port : 0;
    struct client_entry *p = find_entry_locked(c, &client, is_unnamed ? from_port : 0);
    p->request_seq = ++c->request_seq;
    server_conn_count_sent(q->conn, &p->sent_bytes);
    return p;
}

void clients_on_companion(struct service_request *q, const char *name)
{
    struct serve_clients *c = &serve_from_request(q)->clients;

    c->companion_request_count++;
    lock_acquire(&c->lock);
    begin_request_locked(c, q)->companion_name = name;
    lock_release(&c->lock);
    server_conn_begin_upload(q->conn,
                             q->parsed->form == WIRE_HTTP ? UPLOAD_EXPIRES : UPLOAD_UNTIL_CLOSE);
}

void clients_on_document(struct service_request *q, uint32_t rfc, uint64_t response_bytes)
{
    struct serve_clients *c = &serve_from_request(q)->clients;
    const uint16_t from_port = server_conn_remote(q->conn)->port;

    if (q->parsed->range.kind == WIRE_RANGE_NONE)
        c->document_count++;
    lock_acquire(&c->lock);
    struct client_entry *p = begin_request_locked(c, q);
    p->companion_name = NULL;
    if (p->source_port != from_port)
        memset(p->responses, 0, sizeof(p->responses));
    if (p->document_count == 0 ||
        p->rfc != rfc) /* another range of the same document does not count */
        p->document_count++;
    p->rfc = rfc;
    p->source_port = from_port;
    memmove(p->responses + 1, p->responses, sizeof(p->responses) - sizeof(p->responses[0]));
    p->responses[0].rfc = rfc;
    p->responses[0].end = DI_MAX(p->responses[1].end, atomic_load(&p->sent_bytes)) + response_bytes;
    lock_release(&c->lock);
    server_conn_begin_upload(q->conn,
                             q->parsed->form == WIRE_HTTP ? UPLOAD_EXPIRES : UPLOAD_UNTIL_CLOSE);
}

uint64_t serve_file_request_count(struct serve *s)
{
    return (uint64_t)STATS_GET(&s->env->stats, getrfc_total) + s->clients.companion_request_count;
}

uint64_t serve_sent_document_count(struct serve *s)
{
    return s->clients.document_count;
}

struct server_upload_counts serve_count_uploads(struct serve *s)
{
    return server_uploads(s->service.server);
}

void serve_list_clients(struct serve *s, struct serve_client out[SERVE_CLIENTS_MAX])
{
    struct serve_clients *c = &s->clients;

    lock_acquire(&c->lock);
    for (size_t i = 0; i < SERVE_CLIENTS_MAX; i++) {
        const struct client_entry *p = &c->entries[i];

        out[i] = (struct serve_client){
            .addr = p->addr,
            .rfc = p->rfc,
            .document_count = p->document_count,
            .sent_bytes = atomic_load_explicit(&p->sent_bytes, memory_order_relaxed)};
        for (size_t k = 0; k < CLIENT_RESPONSES && p->responses[k].end > out[i].sent_bytes; k++) {
            if (out[i].rfc != p->responses[k].rfc) /* a later, queued document does not count yet */
                out[i].document_count--;
            out[i].rfc = p->responses[k].rfc;
            out[i].is_sending = true;
        }
        if (!out[i].is_sending)
            out[i].companion_name = p->companion_name;
    }
    lock_release(&c->lock);
}

struct service_tracer *serve_get_tracer(struct serve *s)
{
    return s->service.tracer;
}
