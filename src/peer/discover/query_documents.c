/*
 * Asks a neighbour whether it holds single documents, so that their downloads need not wait for a
 * whole index. An index of 10,000 documents takes minutes on a slow link. Any thread.
 */
#include "query_documents.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/doc_probe.h"
#include "p2pdi/common/client/originals.h"
#include "p2pdi/peer/discover/purpose.h"
#include "p2pdi/peer/download/download.h"

#include "merge.h"

/*
 * From this many wanted documents on, we first ask for the peer's index, provided that it is short.
 * That is less work than single requests, but wastes a round trip if the index is long.
 */
#define INDEX_FROM 16

/* Returns how long the peer may take to answer. A peer that was not reached last time gets longer. */
static int64_t prompt_us(const struct call_limits *limits, const struct neighbour_request *claim)
{
    if (limits->first_byte_us != 0)
        return limits->first_byte_us - claim->asked_us;
    return timeout_scaled(claim->was_unreached ? WAIT_CALL : WAIT_PROMPT);
}

static void on_found(void *arg, struct wire_index_row *row, struct slice head)
{
    struct queries *q = arg;
    (void)head;
    merge_document(q, row);
}

/*
 * Asks the peer for each document of `rfcs`. An idle connection may have closed, and a peer may
 * close a connection after any answer. The remaining requests then go over a new connection.
 */
static enum di_err look_up(struct queries *q, const struct addr *peer, const struct numbers *rfcs,
                           const struct call_limits *limits, struct neighbour_request *claim)
{
    struct peer_env *env = q->env;
    struct doc_probe rest = {
        .rfcs = rfcs->n, .count = rfcs->count, .head_bytes = 1, .on_found = on_found, .arg = q};
    int64_t now_us = clock_mono_us(), connect_us = now_us + claim->connect_us;
    int64_t deadline_us = now_us + prompt_us(limits, claim);
    struct client *c = downloads_take_idle_conn(q->downloads, peer);
    bool is_new = false;
    enum di_err err = DI_CLOSED;
    size_t answers;
    do {
        answers = 0;
        c = client_if_alive(c);
        if (c == NULL) {
            is_new = true;
            err = client_open(&env->sink, peer, CLIENT_BUFFER, env->stop.waker,
                              DI_MIN(connect_us, deadline_us), &c);
        }
        /* Connecting may take seconds, in which the neighbour may have left. */
        if (c != NULL) {
            claim->has_accepted = true;
            if (neighbours_may_ask(q->neighbours, peer))
                err = client_probe_documents(c, &rest, deadline_us, &answers);
            else
                err = DI_CANCELLED;
        }
        if (err == DI_CLOSED && !neighbours_may_ask(q->neighbours, peer))
            err = DI_CANCELLED;
        rest.rfcs += answers;
        rest.count -= answers;
        if (answers > 0)
            claim->heard = true;
    } while (err == DI_CLOSED && (!is_new || answers > 0));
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
static bool ask_short_index(struct queries *q, const struct addr *peer, const struct numbers *rfcs,
                            int64_t first_us)
{
    struct query query = {.scope = RFC_SCOPE_OWN, .limits = purpose_limits(q->env, ASK_FEW)};
    query.limits.first_byte_us = clock_mono_us() + first_us;
    query.limits.rows_max = 2 * rfcs->count;
    const enum di_err err = query_in_turn(q, peer, &query);
    return err != DI_LIMIT && err != DI_IN_USE;
}

void ask_for_documents(struct queries *q, const struct addr *peer, const struct query *query)
{
    const struct numbers *rfcs = query->few;
    const struct call_limits *limits = &query->limits;
    enum di_err err = DI_PROTOCOL;
    struct neighbour_request claim = {.hurries_firewalled = limits->should_hurry_firewalled,
                                      .get_us = query->get_us};
    if (!originals_has(q->env->sink.originals, peer)) {
        if (neighbours_lookup_begin(q->neighbours, peer, &claim) != DI_OK)
            return;
        const bool prefers_index = rfcs->count >= INDEX_FROM && !claim.was_unreached;
        if (prefers_index && ask_short_index(q, peer, rfcs, prompt_us(limits, &claim)))
            return;
        err = look_up(q, peer, rfcs, limits, &claim);
        neighbours_lookup_end(q->neighbours, peer, err, &claim);
    }
    /* The peer cannot be asked for single documents, or hangs up on one that it cannot read. */
    if (err == DI_PROTOCOL || (err == DI_CLOSED && claim.has_accepted)) {
        const struct query for_index = {.scope = RFC_SCOPE_OWN,
                                        .limits = purpose_limits(q->env, ASK_NAMED)};
        (void)query_in_turn(q, peer, &for_index);
    }
}
