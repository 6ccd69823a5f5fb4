/* Asks other peers at the same time. The caller's thread waits for the threads "ask N". */
#include "remote_peers_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/net/unreached.h"
#include "p2pdi/common/wire/line.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ANSWER_MAX ((size_t)1 << 20)
#define AGAIN_NAPS 4
#define HOLDERS_ENOUGH 2 /* peers asked for each RFC: if one fails, the other answers */

/* One question to the peers. */
struct round {
    struct lookup_round all;
    struct remote_peers *others;
    const struct number_set *held; /* the local RFCs; NULL: the peers are not asked for holdings */
    bool has_answer;          /* this library has an answer, so the peers' timeout starts at once */
    bool is_any_reply_enough; /* even a 404 starts the timeout for the other peers */
    enum urgency stake;
    /* The peers with a finished search index that got the question. others->lock guards them. */
    const struct remote_peer *asked[PEER_SAMPLE_MAX];
    size_t asked_count;
};

struct remote_peers *remote_peers_new(const struct lookup_config *cfg,
                                      const struct search_place *place,
                                      const struct wire_peer_row *peers, size_t count)
{
    struct remote_peers *o = calloc(1, sizeof *o);
    if (o == NULL)
        return NULL;
    o->cfg = cfg;
    o->peers = peers;
    o->place = place;
    lock_init(&o->lock);
    for (; o->count < count && o->count < PEER_SAMPLE_MAX; o->count++) {
        struct remote_peer *p = &o->at[o->count];
        const bool is_classic = strcmp(peers[o->count].version, WIRE_LINE_VERSION) == 0;
        p->addr = peers[o->count].addr;
        p->state = is_classic ? OTHER_UNABLE : OTHER_WAITED_FOR;
        buf_init(&p->question, WIRE_HEAD_MAX);
        buf_init(&p->answer, ANSWER_MAX);
    }
    return o;
}

void remote_peers_free(struct remote_peers *o)
{
    if (o == NULL)
        return;
    for (struct remote_peer *p = o->at; p < o->at + o->count; p++) {
        holdings_fini(&p->holdings);
        buf_fini(&p->question);
        buf_fini(&p->answer);
    }
    lock_fini(&o->lock);
    free(o);
}

bool remote_peers_cover(const struct remote_peers *o, const struct number_set *rfcs)
{
    const struct number_set *finished[PEER_SAMPLE_MAX];
    size_t count = 0;
    for (const struct remote_peer *p = o->at; p < o->at + o->count; p++)
        if (p->state == OTHER_ANSWERED && !p->holdings.is_indexing)
            finished[count++] = &p->holdings.rfcs;
    bool covers = true;
    for (size_t i = 0; i < rfcs->count && covers; i++) {
        covers = false;
        for (size_t k = 0; k < count && !covers; k++)
            covers = number_set_has(finished[k], rfcs->numbers[i]);
    }
    return covers;
}

/* Pauses before a peer that is busy or indexes is asked again. false: it is too late for that. */
static bool tries_again(int64_t began_us)
{
    if (clock_mono_us() > began_us + timeout_scaled(WAIT_GLANCE))
        return false;
    for (int i = 0; i < AGAIN_NAPS; i++)
        clock_retry_sleep();
    return true;
}

static int64_t request_ends_us(void)
{
    return clock_mono_us() + timeout_for(NULL, URGENCY_CORRECTNESS);
}

static enum di_err fetch(const struct round *r, struct remote_peer *p, struct slice path,
                         int64_t began_us)
{
    enum di_err err = DI_OK;
    do {
        buf_clear(&p->answer);
        err = oneshot_page(r->all.asker, &p->addr, path, request_ends_us(), &p->answer);
    } while (err == DI_BUSY && tries_again(began_us));
    return err;
}

static bool is_needed_locked(const struct round *r, const struct remote_peer *peer)
{
    /* The peer's cards may know RFCs that it has not indexed yet. */
    if (peer->holdings.is_indexing && !r->has_answer)
        return true;
    for (size_t i = 0; i < peer->holdings.rfcs.count; i++) {
        uint32_t rfc = peer->holdings.rfcs.numbers[i];
        size_t holders = number_set_has(r->held, rfc) ? HOLDERS_ENOUGH : 0;
        for (size_t k = 0; k < r->asked_count && holders < HOLDERS_ENOUGH; k++) {
            const struct remote_peer *p = r->asked[k];
            const bool is_asked = p->state == OTHER_ASKED || p->state == OTHER_ANSWERED;
            if (is_asked && number_set_has(&p->holdings.rfcs, rfc))
                holders++;
        }
        if (holders < HOLDERS_ENOUGH)
            return true;
    }
    return false;
}

void remote_peers_note_result(const struct remote_peers *o, struct remote_peer *p, enum di_err err)
{
    const struct unreached why = unreached_diagnose(&o->peers[p - o->at], err);

    p->needs_tunnel = why.needs_tunnel && !o->has_accepted[p - o->at];
    if (err == DI_OK)
        p->state = OTHER_ANSWERED;
    else if (err == DI_BUSY)
        p->state = OTHER_BUSY;
    else if (why.cause == UNREACHED_TUNNEL_LIMIT)
        p->state = OTHER_NO_TUNNEL;
    else
        p->state = OTHER_SILENT;
}

/* Learns what the peer holds. Returns whether it is to get the question. */
static bool ask_holdings(struct round *r, struct remote_peer *p, int64_t began_us)
{
    enum di_err err = DI_OK;
    do {
        holdings_fini(&p->holdings);
        err = fetch(r, p, SLICE("/holdings.json"), began_us);
        if (err == DI_OK && !search_json_read_holdings(buf_slice(&p->answer), &p->holdings))
            err = DI_PROTOCOL;
    } while (err == DI_OK && p->holdings.is_indexing && tries_again(began_us));
    lock_acquire(&r->others->lock);
    const bool is_needed = err == DI_OK && is_needed_locked(r, p);
    if (err == DI_OK)
        p->state = is_needed ? OTHER_ASKED : OTHER_NEEDLESS;
    else if (err == DI_NOT_FOUND || err == DI_ACCESS)
        p->state = OTHER_UNABLE;
    else
        remote_peers_note_result(r->others, p, err);
    if (is_needed && !p->holdings.is_indexing)
        r->asked[r->asked_count++] = p;
    lock_release(&r->others->lock);
    buf_fini(&p->answer);
    if (!is_needed) /* the numbers of a whole library take 64 KiB */
        number_set_fini(&p->holdings.rfcs);
    return is_needed;
}

static bool has_words(const struct buf *b, const char *words)
{
    return memmem(buf_bytes(b), b->len, words, strlen(words)) != NULL;
}

/* The notes of version 1.0.0 do not say whether the peer has errata.json. Its info does. */
static void ask_for_errata(const struct round *r, struct remote_peer *p)
{
    char path[64];
    struct buf info;
    if (p->has_told_info || strncmp(buf_bytes(&p->question), "/notes/", 7) != 0 ||
        has_words(&p->answer, ",\"errata_known\":"))
        return;
    (void)snprintf(path, sizeof path, "/info/%.*s", (int)p->question.len - 7,
                   buf_bytes(&p->question) + 7);
    buf_init(&info, ANSWER_MAX);
    p->has_told_info =
        oneshot_page(r->all.asker, &p->addr, slice_of(path), request_ends_us(), &info) == DI_OK;
    p->has_errata = has_words(&info, ",\"errata_known\":true");
    buf_fini(&info);
}

static void ask_one(void *arg, size_t i)
{
    struct round *r = arg;
    struct remote_peer *p = &r->others->at[i];
    const int64_t began_us = clock_mono_us();
    if (r->has_answer)
        fanout_enough(&r->all.asking);
    if (p->question.len == 0 || (r->held != NULL && !ask_holdings(r, p, began_us)))
        return;
    const enum di_err err = fetch(r, p, buf_slice(&p->question), began_us);
    if (err == DI_OK)
        ask_for_errata(r, p);
    lock_acquire(&r->others->lock);
    if (err == DI_NOT_FOUND)
        p->state = OTHER_NEEDLESS;
    else
        remote_peers_note_result(r->others, p, err);
    lock_release(&r->others->lock);
    if (err == DI_OK || (r->is_any_reply_enough && (err == DI_NOT_FOUND || err == DI_ACCESS)))
        fanout_enough(&r->all.asking);
}

static void cancel_round(void *arg)
{
    oneshot_cancel(((struct lookup_round *)arg)->asker);
}

/* Each round has an asker of its own, since one that was cancelled stays so. */
enum di_err remote_peers_run_round(const struct lookup_config *cfg,
                                   const struct search_place *place,
                                   const struct wire_peer_row *peers, size_t count,
                                   struct lookup_round *r)
{
    const enum di_err err = oneshot_new(cfg->trace, cfg->trace_arg, &r->asker);
    if (err != DI_OK)
        return err;
    oneshot_set_known_peers(r->asker, peers, count);
    if (r->others != NULL)
        oneshot_track_accepts(r->asker, r->others->has_accepted, r->others->count);
    r->asking.cancel = cancel_round;
    if (r->asking.urgency == URGENCY_NONE)
        r->asking.urgency = URGENCY_RESULT;
    r->asking.rtt = oneshot_rtt(r->asker);
    r->asking.arg = r;
    r->asking.is_cancelled = place->is_cancelled;
    r->asking.cancelled_arg = place->arg;
    fanout_run(&r->asking);
    oneshot_free(r->asker);
    return DI_OK;
}

static void run_round(struct round *r)
{
    struct remote_peers *o = r->others;
    r->all.others = o;
    r->all.asking = (struct fanout){.count = o->count, .query = ask_one, .urgency = r->stake};
    if (remote_peers_run_round(o->cfg, o->place, o->peers, o->count, &r->all) != DI_OK)
        for (size_t i = 0; i < o->count; i++)
            o->at[i].state = OTHER_SILENT;
}

static void write_questions(struct remote_peers *o, struct slice path)
{
    for (struct remote_peer *p = o->at; p < o->at + o->count; p++) {
        buf_clear(&p->question);
        p->was_busy |= p->state == OTHER_BUSY;
        p->was_indexing |= p->holdings.is_indexing;
        if (p->state == OTHER_SILENT || p->state == OTHER_NO_TUNNEL || p->state == OTHER_UNABLE)
            continue; /* the peer has failed in an earlier round */
        p->state = OTHER_WAITED_FOR;
        if (!p->is_spare)
            buf_append(&p->question, path.p, path.n);
    }
}

void remote_peers_ask(struct remote_peers *o, const struct number_set *held, bool has_answer,
                      struct slice path)
{
    write_questions(o, path);
    run_round(&(struct round){.others = o, .held = held, .has_answer = has_answer});
}

void remote_peers_ask_again(struct remote_peers *o)
{
    run_round(&(struct round){.others = o});
}

/*
 * Gives the question only to the spare peers of the groups that have not answered. Returns whether
 * there are any.
 */
static bool turn_to_spares(struct remote_peers *o, struct slice path)
{
    bool has_answered[PEER_SAMPLE_MAX] = {false};
    bool has_spares = false;
    for (const struct remote_peer *p = o->at; p < o->at + o->count; p++)
        if (p->state == OTHER_ANSWERED)
            has_answered[p->group] = true;
    for (struct remote_peer *p = o->at; p < o->at + o->count; p++) {
        buf_clear(&p->question);
        if (p->is_spare && p->state == OTHER_WAITED_FOR && !has_answered[p->group]) {
            buf_append(&p->question, path.p, path.n);
            p->is_spare = false;
            has_spares = true;
        }
    }
    return has_spares;
}

void remote_peers_ask_all(struct remote_peers *o, bool has_answer, struct slice path,
                          enum urgency stake)
{
    write_questions(o, path);
    do
        run_round(&(struct round){
            .others = o, .has_answer = has_answer, .is_any_reply_enough = true, .stake = stake});
    while (turn_to_spares(o, path));
}
