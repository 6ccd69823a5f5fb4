/*
 * Asks neighbours for single documents, so that these do not wait for a whole index: that of 10,000
 * documents takes minutes on a slow line. Any thread.
 */
#include "p2pdi/common/client/lookup.h"

#include "p2pdi/common/client/at_once.h"
#include "p2pdi/common/client/originals.h"
#include "p2pdi/peer/discover/neighbours.h"
#include "p2pdi/peer/download/download.h"

#include "merge.h"

#include <stdlib.h>

/* A neighbour that has just answered need not be asked again. */
#define AGAIN_US (5 * CLOCK_US_PER_S)
/* For this many documents a short index is less work. If the index is long, a round trip is lost. */
#define INDEX_FROM 16

struct search {
    struct queries *q;
    const struct addr *peers;
    const uint32_t *rfcs;
    size_t count;
};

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
static enum di_err look_up(const struct search *s, const struct addr *peer, struct claim *claim)
{
    struct peer_env *env = s->q->env;
    struct lookup rest = {
        .rfcs = s->rfcs, .count = s->count, .head_bytes = 1, .found = on_found, .arg = s->q};
    /* Most answer at once. Those that were silent get more time. */
    int64_t now_us = clock_mono_us(), connect_us = now_us + claim->connect_us;
    int64_t deadline_us = now_us + (claim->is_silent ? PEER_CALL_US : PEER_PROMPT_US);
    struct client *c = downloads_borrow(s->q->downloads, peer);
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
        if (c != NULL)
            err = client_look_up(c, &rest, deadline_us, &answers);
        rest.rfcs += answers;
        rest.count -= answers;
        claim->heard = claim->heard || answers > 0;
    }
    if (err == DI_OK) /* the downloads will ask for the documents */
        downloads_keep(s->q->downloads, c);
    else
        client_close(c);
    return err;
}

/* false: it is long, or another thread is waiting for it. */
static bool ask_short_index(const struct search *s, const struct addr *peer)
{
    int64_t now_us = clock_mono_us();
    bool changed = false;
    struct patience patience = {.deadline_us = now_us + PEER_CALL_US,
                                .first_us = now_us + PEER_PROMPT_US,
                                .waker = s->q->env->stop.waker,
                                .rows_max = 2 * s->count};
    enum di_err err = query_one(s->q, peer, RFC_SCOPE_OWN, &patience, NULL, &changed);
    return err != DI_LIMIT && err != DI_IN_USE;
}

static void ask_one(void *arg, size_t i)
{
    const struct search *s = arg;
    const struct addr *peer = &s->peers[i];
    struct queries *q = s->q;
    enum di_err err = DI_PROTOCOL;
    struct claim claim = {0};
    if (stop_is_requested(&q->env->stop))
        return;
    if (!originals_has(q->env->sink.originals, peer)) {
        if (neighbours_lookup_begin(q->neighbours, peer, &claim) != DI_OK ||
            (s->count >= INDEX_FROM && !claim.is_silent && ask_short_index(s, peer)))
            return;
        err = look_up(s, peer, &claim);
        neighbours_lookup_end(q->neighbours, peer, err, &claim);
    }
    if (err == DI_PROTOCOL) { /* it does not know such requests */
        bool changed = false;
        struct patience patience = {.deadline_us = clock_mono_us() + PEER_CALL_US,
                                    .waker = q->env->stop.waker};
        (void)query_one(q, peer, RFC_SCOPE_OWN, &patience, NULL, &changed);
    }
}

enum di_err query_documents(struct queries *q, const struct addr *only, const uint32_t *rfcs,
                            size_t count, size_t others, int64_t since_us)
{
    struct search s = {.q = q, .peers = only, .rfcs = rfcs, .count = count};
    struct addr *peers = NULL;
    size_t peer_count = 0;
    int64_t recent_us = clock_mono_us() - AGAIN_US;
    if (only != NULL) {
        ask_one(&s, 0);
        return stop_is_requested(&q->env->stop) ? DI_CANCELLED : DI_OK;
    }
    enum di_err err = neighbours_list_unheard(
        q->neighbours, since_us > recent_us ? since_us : recent_us, others, &peers, &peer_count);
    if (err != DI_OK)
        return err;
    s.peers = peers;
    at_once_run(&(struct at_once){.count = peer_count, .ask = ask_one, .arg = &s});
    free(peers);
    return stop_is_requested(&q->env->stop) ? DI_CANCELLED : DI_OK;
}
