/*
 * Asks neighbours for single documents, so that these do not wait for a whole index: that of 10,000
 * documents takes minutes on a slow line. Any thread.
 */
#include "ask_single.h"

#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/lookup.h"
#include "p2pdi/common/client/originals.h"
#include "p2pdi/peer/discover/neighbours.h"
#include "p2pdi/peer/download/download.h"

#include "merge.h"

/* For this many documents a short index is less work. If the index is long, a round trip is lost. */
#define INDEX_FROM 16

/* Most answer at once. Those that were silent get more time. */
static int64_t prompt_us(const struct query *query, const struct claim *claim)
{
    if (query->prompt_us != 0)
        return query->prompt_us;
    return timeout_of(claim->is_silent ? WAIT_CALL : WAIT_PROMPT);
}

static void on_found(void *arg, struct wire_index_row *row, struct slice head)
{
    struct queries *q = arg;
    (void)head;
    merge_document(q, row);
}

/*
 * An idle connection may be closed by now, and a holder may close one after any answer: then a new
 * one is tried for the rest.
 */
static enum di_err look_up(struct queries *q, const struct addr *peer, const struct query *query,
                           struct claim *claim)
{
    const struct numbers *rfcs = query->few;
    struct peer_env *env = q->env;
    struct lookup rest = {
        .rfcs = rfcs->n, .count = rfcs->count, .head_bytes = 1, .found = on_found, .arg = q};
    int64_t now_us = clock_mono_us(), connect_us = now_us + claim->connect_us;
    int64_t deadline_us = now_us + prompt_us(query, claim);
    struct client *c = downloads_borrow(q->downloads, peer);
    bool is_new = false;
    enum di_err err = DI_CLOSED;
    for (size_t answers = 0; err == DI_CLOSED && (!is_new || answers > 0);) {
        answers = 0;
        if (c == NULL || !client_is_idle_alive(c)) {
            client_close(c);
            c = NULL;
            is_new = true;
            err = client_open(&env->sink, peer, CLIENT_BUFFER, env->stop.waker,
                              connect_us < deadline_us ? connect_us : deadline_us, &c);
        }
        /* Connecting may take seconds, in which the neighbour may have left. */
        if (c != NULL)
            err = neighbours_may_ask(q->neighbours, peer)
                      ? client_look_up(c, &rest, deadline_us, &answers)
                      : DI_CANCELLED;
        if (err == DI_CLOSED && !neighbours_may_ask(q->neighbours, peer))
            err = DI_CANCELLED;
        rest.rfcs += answers;
        rest.count -= answers;
        claim->heard = claim->heard || answers > 0;
    }
    if (err == DI_OK) /* the downloads will ask for the documents */
        downloads_keep(q->downloads, c);
    else
        client_close(c);
    return err;
}

/* false: it is long, or another thread is waiting for it. */
static bool ask_short_index(struct queries *q, const struct addr *peer, const struct numbers *rfcs,
                            int64_t first_us)
{
    int64_t now_us = clock_mono_us();
    bool changed = false;
    struct call_limits limits = {.deadline_us = now_us + timeout_of(WAIT_CALL),
                                 .first_us = now_us + first_us,
                                 .waker = q->env->stop.waker,
                                 .rows_max = 2 * rfcs->count};
    enum di_err err = query_one(q, peer, RFC_SCOPE_OWN, &limits, NULL, &changed);
    return err != DI_LIMIT && err != DI_IN_USE;
}

void ask_for_documents(struct queries *q, const struct addr *peer, const struct query *query)
{
    const struct numbers *rfcs = query->few;
    enum di_err err = DI_PROTOCOL;
    struct claim claim = {.hurries_firewalled = query->limits.hurries_firewalled};
    if (!originals_has(q->env->sink.originals, peer)) {
        if (neighbours_lookup_begin(q->neighbours, peer, &claim) != DI_OK ||
            (rfcs->count >= INDEX_FROM && !claim.is_silent &&
             ask_short_index(q, peer, rfcs, prompt_us(query, &claim))))
            return;
        err = look_up(q, peer, query, &claim);
        neighbours_lookup_end(q->neighbours, peer, err, &claim);
    }
    if (err == DI_PROTOCOL) { /* it does not know such requests */
        bool changed = false;
        struct call_limits limits = {.deadline_us = clock_mono_us() + timeout_of(WAIT_CALL),
                                     .waker = q->env->stop.waker};
        (void)query_one(q, peer, RFC_SCOPE_OWN, &limits, NULL, &changed);
    }
}
