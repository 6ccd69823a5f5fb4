/*
 * GET RFC-Index (PROTOCOL.md "Changes"): all rows, what changed since a version, or no answer until
 * something changes. A worker answers at once or parks the connection; the listener answers long
 * polls.
 */
#include "internal.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/server/tunnel.h"
#include "p2pdi/library/companion/trust.h"

#include <string.h>

#define HEAD_MAX ((size_t)2048)
/* Clients stop polling a peer that answers 304 sooner: they take it for one that cannot wait. */
#define HELD_MIN_US CLOCK_US_PER_S

/* What a client asks for; kept while its connection is parked. */
struct index_query {
    enum serve_wait what;
    struct list_key rows; /* with the version that the client has; empty: it wants all rows */
    struct addr remote;
    struct addr relay_to; /* relay_client */
    bool takes_numbers;
    bool close;
    enum coding coding;
    enum wire_form form;
    int64_t asked_us;
    uint64_t companions; /* how often they had changed by then */
};

static uint64_t count_companion_changes(const struct serve *s)
{
    return s->env->library != NULL ? companions_changes(library_companions(s->env->library)) : 0;
}

/* All rows, or what changed if that is asked for and possible. */
static enum di_err get_rows(struct service *s, const struct index_query *k, int64_t asked_us,
                            struct service_page **out)
{
    struct list_key key = k->rows;
    if (k->takes_numbers)
        key.kind = PEER_LIST_OWN_NUMBERS;
    for (;;) {
        const enum di_err err = list_cache_get(s->lists, &key, asked_us, out);
        if (err != DI_OK || key.since[0] == '\0' || service_page_text(*out)->len > 0)
            return err;
        service_page_unref(*out);
        if (key.kind == k->rows.kind)
            key.since[0] = '\0';
        key.kind = k->rows.kind;
    }
}

static bool is_news(struct service_page *page)
{
    const struct page_about *about = service_page_about(page);
    return !about->delta || about->count > 0;
}

/*
 * Formats the answer's head, and returns what follows it: nothing behind a 304, if there is no
 * news.
 */
static struct service_body make_answer(const struct service *s, const struct index_query *k,
                                       struct service_page *page, struct buf *head)
{
    const struct page_about *about = service_page_about(page);
    enum coding c = k->coding;
    struct service_body body = {0};
    if (is_news(page))
        body = service_encode(s, page, &c);
    buf_init(head, HEAD_MAX);
    if (k->form == WIRE_LINE)
        return body; /* the pickle alone */
    wire_head_begin(head, WIRE_FRAMED, body.page != NULL ? 200 : 304);
    wire_head_field(head, "Index-Version", about->version);
    serve_tell_companions(s->owner, head);
    if (!catalog_is_scanned(((const struct serve *)s->owner)->catalog))
        wire_head_field_u64(head, "Retry-After", WIRE_RETRY_AFTER_S); /* more will be found */
    if (body.page != NULL) {
        if (about->delta)
            wire_head_field(head, "Delta", about->has_only_numbers ? "numbers" : "yes");
        else if (c != CODING_IDENTITY)
            coded_tell_dictionary(s->owner, head);
        if (!about->has_only_numbers)
            wire_head_field(head, "Content-Type", "text/tab-separated-values; charset=utf-8");
        if (!about->delta &&
            relay_announce(s->owner, &k->relay_to, body.part[0], WIRE_RELAYED_INDEX_MAX, head))
            body = (struct service_body){0};
        else
            wire_head_field_u64(head, "Content-Length", body.part[0].n);
        service_coding_fields(head, WIRE_FRAMED, c);
    }
    service_head_end(head, k->close);
    return body;
}

/* Has something changed since that version? Without one: is the first scan over? */
static bool has_changed(struct serve *s, const struct list_key *key, const char *seen)
{
    char version[PAGE_VERSION_SIZE];
    if (seen == NULL)
        return catalog_is_scanned(s->catalog);
    (void)peer_lists.look(s, key, version);
    return strcmp(version, seen) != 0;
}

/* Parks the connection until there is news, or until wait_us is over. False: no memory. */
static bool wait_for_news(struct service_request *q, const struct index_query *k, const char *seen,
                          int64_t wait_us)
{
    if (!service_wait(q, wait_us, k, sizeof(*k)))
        return false;
    /*
     * Something may have changed between our look and the parking. Otherwise the listener need not
     * look at all long polls because of one more.
     */
    if (has_changed(serve_of(q), &k->rows, seen))
        net_server_wake(q->service->server);
    return true;
}

/* Does the peer hold more documents than that, or may it find more? */
static bool holds_more(struct serve *s, uint64_t limit)
{
    struct catalog_counts n;
    bool is_scanned = catalog_is_scanned(s->catalog); /* before the look */
    catalog_count(s->catalog, &n);
    return !is_scanned || n.owned > limit;
}

/* A client that wants only to hear of the signed list asks with a low limit. */
static void decline(struct service_request *q)
{
    struct buf head;
    if (trust_serial() == 0) {
        service_send_error(q, 416, "more documents than Limit");
        return;
    }
    buf_init(&head, HEAD_MAX);
    service_head_begin(&head, q->wire, 416);
    serve_tell_companions(serve_of(q), &head);
    wire_head_field_u64(&head, "Content-Length", 0);
    wire_head_end(&head);
    service_send(q, &head, NULL);
}

void serve_index(struct service_request *q)
{
    struct serve *s = serve_of(q);
    const struct wire_request *w = q->wire;
    const struct addr *local = net_conn_local(q->conn);
    struct service_page *page = NULL;
    struct buf head;
    q->wire->scope_own |= net_conn_is_tunnel(q->conn);
    struct index_query k = {
        .what = SERVE_WAIT_INDEX,
        .rows = {.kind = w->form == WIRE_LINE ? PEER_LIST_PICKLE
                         : w->scope_own       ? PEER_LIST_OWN_ROWS
                                              : PEER_LIST_ROWS,
                 .local = serve_address(s, local)},
        .remote = *net_conn_remote(q->conn),
        .relay_to = relay_client(q),
        .close = w->close,
        .coding = coded_list(q),
        .form = w->form,
        .asked_us = q->now_us,
        .companions = count_companion_changes(s),
    };
    changes_copy_version(k.rows.since, w->since); /* a longer one is none of ours */
    k.takes_numbers = w->takes_numbers && w->scope_own && k.rows.since[0] != '\0';

    STATS_ADD(&s->env->stats, rfcquery_total, 1);
    if (!net_conn_is_tunnel(q->conn))
        s->events.reached_at(s->events.arg, local);
    if (w->limit > 0 && w->scope_own && holds_more(s, w->limit)) {
        decline(q);
        return;
    }
    /* A peer that has just started would seem to hold less than it does. */
    if (k.rows.since[0] == '\0' && !catalog_is_scanned(s->catalog) &&
        wait_for_news(q, &k, NULL, SERVE_SCAN_US))
        return;
    enum di_err err = get_rows(q->service, &k, q->now_us, &page);
    if (err != DI_OK) {
        service_send_failure(q, err);
    } else if (!is_news(page) && w->wait_s > 0 &&
               wait_for_news(q, &k, service_page_about(page)->version,
                             w->wait_s * CLOCK_US_PER_S)) {
        service_page_unref(page);
    } else {
        const struct service_body body = make_answer(q->service, &k, page, &head);
        service_send(q, &head, &body);
        service_page_unref(page);
    }
}

/* ---- long polls ------------------------------------------------------------------------------ */

bool serve_answer_index(struct service *s, struct net_token token, const void *request,
                        bool expired, int64_t round_us)
{
    const struct index_query *k = request;
    struct serve *serve = s->owner;
    struct service_page *page = NULL;
    struct buf head;
    if (k->rows.since[0] == '\0' && !catalog_is_scanned(serve->catalog) && !expired)
        return false;
    enum di_err err = get_rows(s, k, round_us, &page);
    /* Nobody wakes the listener for companions: it looks at all polls once a second. */
    bool is_ready =
        expired || err != DI_OK || is_news(page) ||
        (k->companions != count_companion_changes(serve) && round_us >= k->asked_us + HELD_MIN_US);
    if (err != DI_OK) {
        service_answer_failure(s, token, &k->remote, err);
    } else if (is_ready) {
        const struct service_body body = make_answer(s, k, page, &head);
        service_answer(s, token, &k->remote, &head, &body);
    }
    service_page_unref(page);
    return is_ready;
}

void serve_on_change(struct serve *s)
{
    /* While the peer starts and stops it has no server, and no client waits. */
    if (s->listening && !waiters_is_empty(s->service.waiters))
        net_server_wake(s->service.server);
}
