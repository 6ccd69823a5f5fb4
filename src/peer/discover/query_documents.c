/*
 * Asks a neighbour whether it holds individual documents, so that their downloads need not wait for
 * a full index. An index of 10,000 documents takes minutes on a slow network. Any thread.
 */
#include "query_documents.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/doc_probe.h"
#include "p2pdi/common/client/originals.h"
#include "p2pdi/peer/discover/purpose.h"
#include "p2pdi/peer/download/download.h"

#include "index_merge.h"

/*
 * With at least this many wanted documents, try the peer's index first. A short index is cheaper
 * than individual requests, but a long one is refused, which wastes a round trip.
 */
#define PREFER_INDEX_MIN 16

/* Returns the response timeout, which is longer for a peer that was unreachable last time. */
static int64_t response_timeout_us(const struct call_limits *limits,
                                   const struct neighbour_request *claim)
{
    if (limits->first_byte_deadline_us != 0)
        return limits->first_byte_deadline_us - claim->sent_at_us;
    return timeout_scaled(claim->was_unreachable ? WAIT_CALL : WAIT_PROMPT);
}

static void on_document_found(void *arg, struct wire_index_row *row, struct slice head)
{
    struct query_context *q = arg;
    (void)head;
    merge_document(q, row);
}

/*
 * Asks the peer for each document of `rfcs`. An idle connection may have closed, and a peer may
 * close a connection after any response. The remaining requests then use a new connection.
 */
static enum di_err probe_documents(struct query_context *q, const struct addr *peer,
                                   const struct rfc_numbers *rfcs, const struct call_limits *limits,
                                   struct neighbour_request *claim)
{
    struct peer_env *env = q->env;
    struct doc_probe rest = {.rfcs = rfcs->items,
                             .count = rfcs->count,
                             .prefix_bytes = 1,
                             .on_found = on_document_found,
                             .arg = q};
    int64_t now_us = clock_mono_us(), connect_us = now_us + claim->connect_timeout_us;
    int64_t deadline_us = now_us + response_timeout_us(limits, claim);
    struct client *c = downloads_take_idle_conn(q->downloads, peer);
    bool is_new = false;
    enum di_err err = DI_CLOSED;
    size_t responses;
    do {
        responses = 0;
        c = client_keep_if_alive(c);
        if (c == NULL) {
            is_new = true;
            err = client_open(&env->client_env, peer, CLIENT_BUFFER, env->stop.waker,
                              DI_MIN(connect_us, deadline_us), &c);
        }
        /* Connecting may take seconds, during which the neighbour may have left. */
        if (c != NULL) {
            claim->has_connected = true;
            if (neighbours_may_ask(q->neighbours, peer))
                err = client_probe_documents(c, &rest, deadline_us, &responses);
            else
                err = DI_CANCELLED;
        }
        if (err == DI_CLOSED && !neighbours_may_ask(q->neighbours, peer))
            err = DI_CANCELLED;
        rest.rfcs += responses;
        rest.count -= responses;
        if (responses > 0)
            claim->has_responded = true;
    } while (err == DI_CLOSED && (!is_new || responses > 0));
    if (err == DI_OK) /* keep the connection for downloading the documents */
        downloads_put_idle_conn(q->downloads, c);
    else
        client_close(c);
    return err;
}

/*
 * Asks for the peer's index, unless it has over twice as many rows as `rfcs`. Returns false if the
 * index is too long, or if another thread is asking the peer.
 */
static bool request_short_index(struct query_context *q, const struct addr *peer,
                                const struct rfc_numbers *rfcs, int64_t first_us)
{
    struct query query = {.scope = RFC_SCOPE_OWN, .limits = purpose_limits(q->env, ASK_FEW)};
    query.limits.first_byte_deadline_us = clock_mono_us() + first_us;
    query.limits.rows_max = 2 * rfcs->count;
    const enum di_err err = query_one_in_turn(q, peer, &query);
    return err != DI_LIMIT && err != DI_IN_USE;
}

void query_documents(struct query_context *q, const struct addr *peer, const struct query *query)
{
    const struct rfc_numbers *rfcs = query->probe_rfcs;
    const struct call_limits *limits = &query->limits;
    enum di_err err = DI_PROTOCOL;
    struct neighbour_request claim = {.has_short_firewall_timeout =
                                          limits->has_short_firewall_timeout,
                                      .job_start_us = query->job_start_us};
    if (!originals_uses_line_form(q->env->client_env.originals, peer)) {
        if (neighbours_probe_begin(q->neighbours, peer, &claim) != DI_OK)
            return;
        const bool prefers_index = rfcs->count >= PREFER_INDEX_MIN && !claim.was_unreachable;
        if (prefers_index &&
            request_short_index(q, peer, rfcs, response_timeout_us(limits, &claim)))
            return;
        err = probe_documents(q, peer, rfcs, limits, &claim);
        neighbours_probe_end(q->neighbours, peer, err, &claim);
    }
    /*
     * Fall back to requesting the index if the peer does not support per-document queries, or
     * disconnects when it cannot read a document.
     */
    if (err == DI_PROTOCOL || (err == DI_CLOSED && claim.has_connected)) {
        const struct query for_index = {.scope = RFC_SCOPE_OWN,
                                        .limits = purpose_limits(q->env, ASK_NAMED)};
        (void)query_one_in_turn(q, peer, &for_index);
    }
}
