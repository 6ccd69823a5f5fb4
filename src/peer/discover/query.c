/* RFCQuery: asks a peer for its index. Any thread. */
#include "p2pdi/peer/discover/query.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/peer/catalog/catalog.h"
#include "p2pdi/peer/companion_sync/companion_sync.h"
#include "p2pdi/peer/discover/neighbours.h"
#include "p2pdi/peer/download/download.h"

#include "merge.h"
#include "polls.h"

#include <string.h>

#define IN_USE_US (10 * CLOCK_US_PER_MS) /* pause while another thread asks the same peer */

static enum di_err connect(struct queries *q, const struct addr *to,
                           const struct call_limits *limits, int64_t connect_us, size_t cap,
                           struct client **out)
{
    int64_t until_us = clock_mono_us() + connect_us;
    int64_t first_us = limits->first_us != 0 ? limits->first_us : limits->deadline_us;
    return client_open(&q->env->sink, to, cap, limits->waker,
                       until_us < first_us ? until_us : first_us, out);
}

/* Notes what an answer with that Index-Version shows about the peer's long polls. */
static void judge_poll(struct claim *claim, bool is_poll, const char *version)
{
    const bool has_changes = claim->rows > 0 && strcmp(version, claim->since) != 0;
    const bool was_held = is_poll && clock_mono_us() - claim->asked_us >= POLL_QUIET_US;
    const bool is_first = claim->since[0] == '\0' && version[0] != '\0';
    claim->knows_polls = !claim->is_whole && (has_changes || was_held);
    claim->is_futile = is_poll && !claim->knows_polls && !is_first;
}

/*
 * kept: the caller's connection; NULL: one of the downloads, which may use it as soon as the answer
 * is here. *reused: there was one already.
 */
static enum di_err ask(struct queries *q, const struct addr *from, enum rfc_scope scope,
                       const struct call_limits *limits, struct client **kept, struct claim *claim,
                       bool *changed, bool *reused)
{
    char *version = claim->since;
    char host[ADDR_HOST_SIZE];
    bool own = scope == RFC_SCOPE_OWN;
    struct wire_request request = {.method = WIRE_GET_INDEX, .scope_own = own};
    addr_format_host(from, host);
    request.host = slice_of(host);
    request.accept = q->env->cfg.compress != PEER_COMPRESS_NEVER ? WIRE_ZSTD : 0;
    if (own && version[0] != '\0') {
        request.since = slice_of(version);
        request.wait_s = limits->wait_s;
        request.takes_numbers = !claim->needs_rows;
    } else {
        request.limit = limits->rows_max;
        request.port = own && request.limit == 0 ? env_offered_port(q->env) : 0;
        request.has_port = request.port != 0;
    }
    struct client *shared = kept == NULL ? downloads_borrow(q->downloads, from) : NULL;
    struct client **link = kept != NULL ? kept : &shared;
    if (shared != NULL)
        client_limit(shared, NULL); /* the limit does not delay an index, but counts it: below */
    *reused = *link != NULL;
    struct reply reply;
    size_t cap = kept != NULL ? CALL_BUFFER : CLIENT_BUFFER;
    enum di_err err = *reused ? DI_OK : connect(q, from, limits, claim->connect_us, cap, link);
    /* Connecting may take seconds, in which the neighbour may have left. */
    if (err == DI_OK && !neighbours_may_ask(q->neighbours, from)) {
        client_close(*link);
        *link = NULL;
        err = DI_CLOSED;
    }
    if (err == DI_OK) {
        request.scope_own = own = own || client_is_tunnel(*link); /* it tells no more there */
        if (q->env->has_far_server && client_rtt_us(*link) >= RTT_FAR_US && !q->env->cfg.is_manual)
            request.has_port = false; /* a relay takes three round trips */
        err = client_call(&q->env->sink, from, &request, limits, link, &reply);
        claim->heard = reply.head.status != 0;
    }
    if (err != DI_OK)
        return err;
    char now[CHANGES_VERSION_SIZE];
    changes_copy_version(now, reply.head.index_version);
    if (reply.head.companions.p != NULL)
        err =
            companion_sync_on_heard(q->companion_sync, from, reply.head.companions, limits->waker);
    if (err != DI_OK) {
        reply_fini(&reply);
        return err;
    }
    if (kept == NULL) /* the downloads will ask for the documents that are merged below */
        downloads_keep(q->downloads, reply_release(&reply));
    net_limit_spend(q->env->down, reply.body.len);
    if (reply.head.has_dictionary)
        downloads_on_dictionary(q->downloads, from, &reply.head.dictionary);
    *changed = reply.head.status == 200;
    claim->is_whole = *changed && !reply.head.delta;
    switch (reply.head.status) {
    case 200:
        if ((reply.head.delta && request.since.p == NULL) ||
            (reply.head.has_only_numbers && !request.takes_numbers))
            err = explain_answer(from, "the index has a Delta that was not asked for");
        else
            err = merge_answer(q, from, own, &reply, &claim->rows);
        break;
    case 304:
        if (request.since.p == NULL)
            err = reply_unexpected(&reply, from, "GET RFC-Index without Since");
        else
            catalog_renew(q->catalog, from);
        break;
    case 302:
        err = DI_BUSY;
        break;
    default:
        err = reply.head.status == 416 && request.limit > 0
                  ? DI_LIMIT
                  : reply_unexpected(&reply, from, "GET RFC-Index");
    }
    judge_poll(claim, limits->wait_s > 0, now);
    /* Keeps only the version of its own rows: a table of all that it knows has another one. */
    if ((*changed && err != DI_OK && err != DI_NOT_FOUND) || !own)
        version[0] = '\0';
    else if (err == DI_OK && now[0] != '\0')
        memcpy(version, now, sizeof(now));
    if (kept != NULL)
        *kept = reply_release(&reply);
    reply_fini(&reply);
    return err;
}

static enum di_err query_once(struct queries *q, const struct addr *from, enum rfc_scope scope,
                              const struct call_limits *limits, struct client **kept, bool *changed,
                              bool *reused)
{
    struct claim claim = {.hurries_firewalled = limits->hurries_firewalled};
    struct call_limits now = *limits;
    *changed = *reused = false;
    const bool is_first = !neighbours_dealings(q->neighbours, from).asked;
    enum di_err err = neighbours_claim(q->neighbours, from, &claim);
    if (err != DI_OK)
        return err;
    /* Other peers wait for the end of a round: it gives little time to one that was silent before.
     * A poll may take its time. */
    if (claim.is_silent && now.first_us == 0 && now.wait_s == 0)
        now.first_us = clock_mono_us() + timeout_of(WAIT_PROMPT);
    err = ask(q, from, scope, &now, kept, &claim, changed, reused);
    /* A proxy cuts a long poll that is silent for too long. A plain question shows whether the peer
     * is still there. */
    if (err == DI_CLOSED && now.wait_s > 0 && clock_mono_us() - claim.asked_us >= POLL_QUIET_US) {
        now.wait_s = 0;
        now.deadline_us = clock_mono_us() + timeout_of(WAIT_CALL);
        err = ask(q, from, scope, &now, kept, &claim, changed, reused);
    }
    claim.needs_rows = *changed && err == DI_NOT_FOUND;
    if (claim.needs_rows)
        err = ask(q, from, scope, &now, kept, &claim, changed, reused);
    /* These are no failures of the peer. */
    bool is_declined = (err == DI_LIMIT && now.rows_max > 0) || (err != DI_OK && now.is_glance);
    claim.is_dropped = err == DI_CANCELLED;
    neighbours_unclaim(q->neighbours, from, is_declined ? DI_CANCELLED : err, &claim);
    if (is_first && err == DI_OK && q->on_first_index != NULL)
        q->on_first_index(q->arg);
    return err;
}

enum di_err query_one(struct queries *q, const struct addr *from, enum rfc_scope scope,
                      const struct call_limits *limits, struct client **kept, bool *changed)
{
    bool reused = false;
    enum di_err err = query_once(q, from, scope, limits, kept, changed, &reused);
    if (err != DI_CLOSED || !reused)
        return err;
    /* The peer may close an idle connection: tries a new one, unless the peer has left. */
    enum di_err again = query_once(q, from, scope, limits, kept, changed, &reused);
    return again == DI_ACCESS ? err : again;
}

enum di_err query_in_turn(struct queries *q, const struct addr *from, enum rfc_scope scope,
                          const struct call_limits *limits)
{
    struct call_limits now = *limits;
    bool changed = false;
    enum di_err err = DI_OK;
    while ((err = query_one(q, from, scope, &now, NULL, &changed)) == DI_IN_USE) {
        if (clock_mono_us() >= now.deadline_us)
            return DI_TIMEOUT;
        if (stop_sleep(&q->env->stop, clock_mono_us() + IN_USE_US) != DI_OK)
            return DI_CANCELLED;
        now.first_us = now.deadline_us;
    }
    return err;
}
