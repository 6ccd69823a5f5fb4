/* Asks other peers at the same time. The caller's thread waits for the threads "ask N". */
#include "others_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/wire/line.h"

#include <stdlib.h>
#include <string.h>

#define ANSWER_MAX ((size_t)1 << 20)
#define ASK_US (4 * CLOCK_US_PER_S)
#define AGAIN_US (400 * CLOCK_US_PER_MS) /* so long a peer that is busy or indexes is asked again */
#define AGAIN_NAPS 4
#define HOLDERS_ENOUGH 2 /* of each RFC: if one of them fails, the other answers */

enum di_err others_new(peer_trace_fn *trace, void *trace_arg, struct others **out)
{
    struct others *o = calloc(1, sizeof *o);
    if (o == NULL)
        return DI_NOMEM;
    o->trace = trace;
    o->trace_arg = trace_arg;
    lock_init(&o->lock);
    *out = o;
    return DI_OK;
}

void others_free(struct others *o)
{
    if (o == NULL)
        return;
    for (struct other *p = o->at; p < o->at + o->count; p++) {
        holdings_fini(&p->holdings);
        buf_fini(&p->question);
        buf_fini(&p->answer);
    }
    lock_fini(&o->lock);
    free(o);
}

bool others_add(void *arg, const struct wire_peer_row *row)
{
    struct others *o = arg;
    if (o->count == OTHERS_MAX)
        return false;
    struct other *p = &o->at[o->count++];
    p->addr = row->addr;
    p->state = strcmp(row->version, WIRE_LINE_VERSION) == 0 ? OTHER_UNABLE : OTHER_WAITED_FOR;
    buf_init(&p->question, WIRE_HEAD_MAX);
    buf_init(&p->answer, ANSWER_MAX);
    return o->count < OTHERS_MAX;
}

size_t others_count(const struct others *o)
{
    return o->count;
}

void others_give_up(struct others *o, const struct addr *peer)
{
    for (struct other *p = o->at; p < o->at + o->count; p++)
        if (addr_equal(&p->addr, peer))
            p->state = OTHER_SILENT;
}

bool others_is_silent(const struct others *o, const struct addr *peer)
{
    for (const struct other *p = o->at; p < o->at + o->count; p++)
        if (addr_equal(&p->addr, peer))
            return p->state == OTHER_SILENT;
    return false;
}

static void cancel_round(void *arg)
{
    asker_cancel(((struct others *)arg)->asker);
}

void others_cancel(struct others *o)
{
    lock_acquire(&o->lock);
    o->is_cancelled = true;
    if (o->asker != NULL)
        cancel_round(o);
    lock_release(&o->lock);
}

struct others_report others_report(const struct others *o)
{
    struct others_report r = {0};
    for (const struct other *p = o->at; p < o->at + o->count; p++) {
        r.silent += p->state == OTHER_SILENT;
        r.busy += p->state == OTHER_BUSY;
        r.unable += p->state == OTHER_UNABLE;
        r.indexing += p->holdings.is_indexing;
    }
    return r;
}

bool others_cover(const struct others *o, const struct number_set *rfcs)
{
    bool covers = true;
    for (size_t i = 0; i < rfcs->count && covers; i++) {
        covers = false;
        for (const struct other *p = o->at; p < o->at + o->count && !covers; p++)
            covers = p->state == OTHER_ANSWERED && !p->holdings.is_indexing &&
                     number_set_has(&p->holdings.rfcs, rfcs->at[i]);
    }
    return covers;
}

/* Waits a moment, unless it is too late for another try. */
static bool tries_again(int64_t began_us)
{
    if (clock_mono_us() > began_us + AGAIN_US)
        return false;
    for (int i = 0; i < AGAIN_NAPS; i++)
        clock_nap();
    return true;
}

static enum di_err fetch(struct others *o, struct other *p, struct slice path, int64_t began_us)
{
    enum di_err err = DI_OK;
    do {
        buf_clear(&p->answer);
        err = asker_page(o->asker, &p->addr, path, began_us + ASK_US, &p->answer);
    } while (err == DI_BUSY && tries_again(began_us));
    return err;
}

static bool is_needed_locked(const struct others *o, const struct other *peer)
{
    if (peer->holdings.is_indexing && !o->has_answer) /* its cards are ahead of its index */
        return true;
    for (size_t i = 0; i < peer->holdings.rfcs.count; i++) {
        uint32_t rfc = peer->holdings.rfcs.at[i];
        size_t holders = number_set_has(o->held, rfc) ? HOLDERS_ENOUGH : 0;
        for (const struct other *p = o->at; p < o->at + o->count && holders < HOLDERS_ENOUGH; p++)
            holders += (p->state == OTHER_ASKED || p->state == OTHER_ANSWERED) &&
                       !p->holdings.is_indexing && number_set_has(&p->holdings.rfcs, rfc);
        if (holders < HOLDERS_ENOUGH)
            return true;
    }
    return false;
}

/* Learns what the peer holds, and returns its new state. */
static enum other_state ask_holdings(struct others *o, struct other *p, int64_t began_us)
{
    enum di_err err = DI_OK;
    do {
        holdings_fini(&p->holdings);
        err = fetch(o, p, SLICE("/holdings.json"), began_us);
        if (err == DI_OK && !search_json_read_holdings(other_answer(p), &p->holdings))
            err = DI_PROTOCOL;
    } while (err == DI_OK && p->holdings.is_indexing && tries_again(began_us));
    lock_acquire(&o->lock);
    enum other_state state = err == DI_NOT_FOUND || err == DI_ACCESS ? OTHER_UNABLE
                             : err == DI_BUSY                        ? OTHER_BUSY
                             : err != DI_OK                          ? OTHER_SILENT
                             : is_needed_locked(o, p)                ? OTHER_ASKED
                                                                     : OTHER_NEEDLESS;
    p->state = state;
    lock_release(&o->lock);
    return state;
}

static void ask_one(void *arg, size_t i)
{
    struct others *o = arg;
    struct other *p = &o->at[i];
    int64_t began_us = clock_mono_us();
    if (o->has_answer)
        at_once_enough(&o->asking);
    if (p->question.len == 0 || (o->held != NULL && ask_holdings(o, p, began_us) != OTHER_ASKED))
        return;
    enum di_err err =
        fetch(o, p, (struct slice){buf_bytes(&p->question), p->question.len}, began_us);
    lock_acquire(&o->lock);
    p->state = err == DI_OK          ? OTHER_ANSWERED
               : err == DI_NOT_FOUND ? OTHER_NEEDLESS
               : err == DI_BUSY      ? OTHER_BUSY
                                     : OTHER_SILENT;
    lock_release(&o->lock);
    if (err == DI_OK || (o->is_any_reply_enough && (err == DI_NOT_FOUND || err == DI_ACCESS)))
        at_once_enough(&o->asking);
}

static void set_asker(struct others *o, struct asker *asker)
{
    lock_acquire(&o->lock);
    o->asker = asker;
    if (asker != NULL && o->is_cancelled)
        cancel_round(o);
    lock_release(&o->lock);
}

static void run_round(struct others *o, int64_t late_us)
{
    struct asker *asker = NULL;
    if (asker_new(o->trace, o->trace_arg, &asker) != DI_OK) {
        for (size_t i = 0; i < o->count; i++)
            o->at[i].state = OTHER_SILENT;
        return;
    }
    o->asking = (struct at_once){
        .count = o->count, .ask = ask_one, .cancel = cancel_round, .late_us = late_us, .arg = o};
    set_asker(o, asker);
    at_once_run(&o->asking);
    set_asker(o, NULL);
    asker_free(asker);
}

static void write_questions(struct others *o, struct slice path)
{
    for (struct other *p = o->at; p < o->at + o->count; p++) {
        buf_clear(&p->question);
        if (p->state == OTHER_SILENT || p->state == OTHER_UNABLE) /* in an earlier round */
            continue;
        p->state = OTHER_WAITED_FOR;
        buf_append(&p->question, path.p, path.n);
    }
}

void others_ask(struct others *o, const struct number_set *held, bool has_answer, struct slice path)
{
    write_questions(o, path);
    o->held = held;
    o->has_answer = has_answer;
    run_round(o, OTHERS_LATE_US);
}

void others_ask_again(struct others *o)
{
    o->held = NULL;
    o->has_answer = false;
    run_round(o, OTHERS_LATE_US);
}

void others_ask_all(struct others *o, bool has_answer, struct slice path, int64_t late_us)
{
    write_questions(o, path);
    o->held = NULL;
    o->has_answer = has_answer;
    o->is_any_reply_enough = true;
    run_round(o, late_us);
    o->is_any_reply_enough = false;
}
