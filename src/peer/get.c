/*
 * peer_get and peer_sync. A get asks who has what, and downloads each document as soon as a holder
 * is known: a neighbour that answers late delays only what nobody else has. The caller's thread;
 * the thread "asking" asks the neighbours meanwhile.
 */
#include "parts.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/client/client.h"
#include "p2pdi/common/client/lookup.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

/* Neighbours that are asked at the beginning, besides the partners. */
#define ASKED_FIRST 48
/* So long an RS may be silent: a network may be gone for 30 s. */
#define OUTAGE_US (40 * CLOCK_US_PER_S)
#define JOIN_US (2 * CLOCK_US_PER_S) /* the RS tries for a second to connect to this peer */
/* While they answer, a get looks that often for documents that it did not know, or less often if
 * looking takes long. */
#define LOOK_EVERY_US (20 * CLOCK_US_PER_MS)
#define LOOK_SHARE 10

static struct patience patience_now(struct peer *p)
{
    return (struct patience){.deadline_us = clock_mono_us() + PEER_CALL_US,
                             .waker = p->env.stop.waker};
}

/* ---- asking the neighbours ------------------------------------------------------------------- */

struct asking {
    struct peer *peer;
    const struct peer_get *what;
    struct numbers few; /* the documents, if they are asked for one by one; else empty */
    int64_t start_us;
    struct thread thread;
    _Atomic(bool) done; /* all have answered or failed, or need not be asked */
};

/* Lists the documents that are not here, if they are few. */
static void list_few(struct peer *p, const struct peer_get *what, struct numbers *out)
{
    size_t count = what->all ? SIZE_MAX : 0;
    for (size_t i = 0; i < what->count && count <= LOOKUP_MAX; i++)
        count += what->ranges[i].last - what->ranges[i].first + 1;
    for (size_t i = 0; i < what->count && count <= LOOKUP_MAX; i++)
        for (uint32_t n = what->ranges[i].first; n <= what->ranges[i].last; n++)
            if (!catalog_has(p->catalog, n))
                numbers_add(out, n);
    if (out->err != DI_OK)
        numbers_fini(out);
}

static bool is_index_known(struct peer *p)
{
    struct catalog_counts n;
    catalog_count(p->catalog, &n);
    return n.entries > n.owned && neighbours_have_told(p->neighbours);
}

/* Asks neighbours who have not answered yet. again: each was asked before, and gets more time. */
static enum di_err ask_some(struct asking *a, bool again)
{
    struct peer *p = a->peer;
    struct patience patience = patience_now(p);
    const struct addr *only = a->what->has_from ? &a->what->from : NULL;
    bool changed = false;
    if (a->few.count > 0)
        return query_documents(&p->queries, only, a->few.n, a->few.count, ASKED_FIRST, a->start_us);
    if (only != NULL)
        return query_one(&p->queries, only, RFC_SCOPE_OWN, &patience, NULL, &changed);
    if (again)
        return query_failed(&p->queries, RFC_SCOPE_OWN, &patience);
    patience.first_us = clock_mono_us() + PEER_PROMPT_US;
    return query_all(&p->queries, RFC_SCOPE_OWN, ASKED_FIRST, true, &patience);
}

/* Are there neighbours that were not asked, and may they be needed? */
static bool has_more_to_ask(const struct asking *a)
{
    return !a->what->has_from && !neighbours_all_asked(a->peer->neighbours, a->start_us) &&
           (a->few.count > 0 || !is_index_known(a->peer));
}

/* Waits a second if a neighbour that failed may answer soon. false: none may. */
static bool wait_for_failed(const struct asking *a)
{
    struct peer *p = a->peer;
    const struct addr *only = a->what->has_from ? &a->what->from : NULL;
    struct patience patience = patience_now(p);
    bool changed = false;
    patience.first_us = clock_mono_us() + PEER_PROMPT_US;
    return neighbours_refresh(p->neighbours, &patience, false, &changed) != DI_CANCELLED &&
           neighbours_may_answer(p->neighbours, only, a->start_us) &&
           stop_sleep(&p->env.stop, clock_mono_us() + CLOCK_US_PER_S) == DI_OK;
}

static void ask_all(void *arg)
{
    struct asking *a = arg;
    struct neighbours *n = a->peer->neighbours;
    bool again = false, more = true;
    while (more && !select_is_final(a->peer->catalog, a->what)) {
        enum di_err err = ask_some(a, again);
        if (err == DI_CANCELLED || err == DI_NOMEM)
            break;
        if (has_more_to_ask(a)) {
            again = false;
        } else {
            more = neighbours_any_failed(n) && !select_is_final(a->peer->catalog, a->what) &&
                   (wait_for_failed(a) || !again);
            again = true;
        }
    }
    a->done = true;
    neighbours_tell_news(n);
}

static void asking_begin(struct asking *a)
{
    a->done = false;
    if (thread_start(&a->thread, "asking", ask_all, a) != DI_OK)
        ask_all(a);
}

/* ---- joining --------------------------------------------------------------------------------- */

static bool has_address(struct peer *p)
{
    bool has = false, is_silent = false;
    for (size_t i = 0; i < rs_client_count(p->rs); i++)
        has = has || rs_client_address(p->rs, i, &is_silent).port != 0;
    return has;
}

/* Registers if need be, and asks the RS for peers. */
static enum di_err ask_rs(struct peer *p, bool joining, int64_t first_us)
{
    struct patience patience = patience_now(p);
    bool changed = false;
    enum di_err err = DI_OK;
    if (joining) {
        registrar_begin(p->registrar);
        /* After that the RS leaves this peer out of its list. A failure shows below, and at the end. */
        err = registrar_await(p->registrar, clock_mono_us() + JOIN_US);
    }
    if (err == DI_REFUSED)
        return err;
    patience.first_us = clock_mono_us() + first_us;
    return neighbours_refresh(p->neighbours, &patience, false, &changed);
}

/* If the network seems to be gone, it goes on trying for a while. */
static enum di_err find_peers(struct peer *p, bool joining, bool once)
{
    int64_t until_us = clock_mono_us() + OUTAGE_US;
    enum di_err err = ask_rs(p, joining, PEER_PROMPT_US);
    bool is_told = false;
    while ((err == DI_TIMEOUT || err == DI_UNREACHABLE) && !once && has_address(p) &&
           clock_mono_us() < until_us) {
        if (!is_told)
            log_write(LOG_WARN, "the registration server does not answer: %s; trying for %d s",
                      di_err_text(err), (int)(OUTAGE_US / CLOCK_US_PER_S));
        is_told = true;
        if (stop_sleep(&p->env.stop, clock_mono_us() + CLOCK_US_PER_S) != DI_OK)
            return DI_CANCELLED;
        err = ask_rs(p, joining, PEER_CALL_US);
    }
    return err;
}

/*
 * Asks the RS for peers if none are known, and lets the registrar register. once: does not wait until
 * a silent RS answers. *joining: end_joining has to be called.
 */
static enum di_err begin_joining(struct peer *p, bool once, bool *joining)
{
    *joining = !p->env.cfg.only_downloads && !registrar_is_registered(p->registrar);
    if (neighbours_active(p->neighbours) == 0) {
        enum di_err err = find_peers(p, *joining, once);
        if (err != DI_OK) {
            *joining = false;
            (void)rs_report(p->rs, "joining failed", err);
        }
        if (err != DI_OK && neighbours_active(p->neighbours) == 0)
            return err;
    } else if (*joining) {
        registrar_begin(p->registrar);
    }
    return stop_is_requested(&p->env.stop) ? DI_CANCELLED : DI_OK;
}

/* A failure is reported, but does not end the get: the documents may all be here. */
static void end_joining(struct peer *p)
{
    enum di_err err = registrar_await(p->registrar, clock_mono_us() + PEER_CALL_US);
    (void)rs_report(p->rs, "registering failed", err);
}

/* ---- peer_get -------------------------------------------------------------------------------- */

/*
 * Asks the neighbours who has what, if that is needed. A get of given numbers does not wait for
 * answers: the seeker asks, and the first holder that answers is used.
 */
static void find_holders(struct peer *p, const struct peer_get *what, struct asking *asking)
{
    if (select_is_final(p->catalog, what) ||
        (!what->has_from && is_index_known(p) && !neighbours_any_failed(p->neighbours)))
        return;
    list_few(p, what, &asking->few);
    asking_begin(asking);
}

/* The get waits for these documents from now on. Its first ones need a pool. */
static enum di_err wait_for(struct peer *p, struct wait *get, const struct numbers *sorted,
                            bool serial)
{
    struct pool *pool = get->pool;
    enum di_err err = DI_OK;
    if (pool != NULL)
        return waits_extend(p->waits, get, pool, sorted);
    err = serial ? downloads_serial_pool(p->downloads, &pool) : downloads_pool(p->downloads, &pool);
    if (err != DI_OK)
        return err;
    err = waits_extend(p->waits, get, pool, sorted);
    if (err != DI_OK && serial)
        downloads_serial_pool_end(p->downloads, pool);
    return err;
}

/* order: as the user asked for them; sorted: the same, ascending. */
static enum di_err download(struct peer *p, struct wait *get, const struct numbers *order,
                            const struct numbers *sorted, const struct peer_get *what)
{
    bool is_first = get->pool == NULL;
    enum di_err err = wait_for(p, get, sorted, what->serial);
    if (err != DI_OK)
        return err;
    downloads_allow(p->downloads, order);
    err =
        downloads_plan(p->downloads, get->pool, order, sorted, what->has_from ? &what->from : NULL);
    if (downloads_lack_holders(p->downloads))
        seeker_look(p->seeker); /* a round before it polls */
    if (is_first)
        seeker_need(p->seeker, true);
    return err;
}

/*
 * Begins to download the documents that the get means and does not wait for yet. last: also those
 * that no known peer has, for which the seeker then asks all.
 */
static enum di_err get_known(struct peer *p, const struct peer_get *what, struct wait *get,
                             bool last)
{
    struct numbers order = {0}, sorted = {0};
    if (waits_cancels(p->waits) != get->cancels) {
        get->result.cancelled = true;
        return DI_OK;
    }
    enum di_err err = select_wanted(p->catalog, what, !last, &order);
    numbers_remove(&order, &get->rfcs);
    if (err == DI_OK)
        err = numbers_sorted(&order, &sorted);
    if (err == DI_OK && sorted.count > 0)
        err = download(p, get, &order, &sorted, what);
    numbers_fini(&sorted);
    numbers_fini(&order);
    return err;
}

/* May an answer that is under way name more of the documents? */
static bool may_hear_more(struct peer *p, const struct peer_get *what, const struct asking *asking)
{
    if (!asking->done)
        return true;
    /* If all have told of each document, their indexes say no more. */
    return asking->thread.started && asking->few.count == 0 &&
           neighbours_any_asked_first(p->neighbours) && !select_is_final(p->catalog, what);
}

/* Downloads what becomes known, until all neighbours have answered. */
static enum di_err get_while_asking(struct peer *p, const struct peer_get *what, struct wait *get,
                                    const struct asking *asking)
{
    for (;;) {
        bool last = !may_hear_more(p, what, asking);
        uint64_t news = neighbours_news(p->neighbours);
        int64_t start_us = clock_mono_us();
        waits_set_growing(p->waits, get, !last && asking->few.count == 0);
        enum di_err err = get_known(p, what, get, last);
        if (stop_is_requested(&p->env.stop))
            return DI_CANCELLED;
        if (last || err != DI_OK)
            return err;
        int64_t end_us = clock_mono_us(), pause_us = LOOK_SHARE * (end_us - start_us);
        pause_us = pause_us > LOOK_EVERY_US ? pause_us : LOOK_EVERY_US;
        (void)neighbours_wait_news(p->neighbours, news, end_us + pause_us);
    }
}

static enum di_err get_documents(struct peer *p, const struct peer_get *what, struct wait *get)
{
    struct asking asking = {.peer = p, .what = what, .start_us = clock_mono_us(), .done = true};
    waits_add(p->waits, get);
    find_holders(p, what, &asking);
    enum di_err err = get_while_asking(p, what, get, &asking);
    thread_join(&asking.thread);
    numbers_fini(&asking.few);
    if (err == DI_OK)
        err = waits_await(p->waits, get);
    waits_remove(p->waits, get);
    if (get->pool != NULL)
        seeker_need(p->seeker, false);
    if (what->serial && get->pool != NULL)
        downloads_serial_pool_end(p->downloads, get->pool);
    if (err != DI_OK && err != DI_CANCELLED)
        emit_trouble(&p->env, "the downloads were not planned", err);
    return err;
}

enum di_err peer_get(struct peer *p, const struct peer_get *what, struct peer_result *result)
{
    int64_t start_us = clock_mono_us();
    struct wait get = {.cancels = waits_cancels(p->waits)};
    bool joining = false;
    enum di_err err = catalog_wait_scanned(p->catalog);
    if (err == DI_OK && what->has_from)
        neighbours_add_named(p->neighbours, &what->from);
    if (err == DI_OK)
        err = begin_joining(p, what->has_from, &joining);
    if (err == DI_OK || (what->has_from && err != DI_CANCELLED)) /* that holder is known */
        err = get_documents(p, what, &get);
    wait_tell_missing(&get);
    wait_fini(&get);
    if (joining)
        end_joining(p);
    get.result.us = clock_mono_us() - start_us;
    get.result.silent_count = neighbours_silent(p->neighbours, what->has_from ? &what->from : NULL,
                                                get.result.silent, PEER_SILENT_MAX);
    if (get.result.silent_count > 0 && get.result.silent_count >= neighbours_active(p->neighbours))
        get.result.nobody = 0; /* they may well have them */
    emit(&p->env, (struct peer_event){.kind = PEER_EV_COMPLETE,
                                      .files = get.result.done,
                                      .what = p->env.cfg.library,
                                      .bytes = get.result.bytes,
                                      .us = get.result.us});
    *result = get.result;
    return err;
}

size_t peer_silent(struct peer *p, struct sched_tried *out, size_t max)
{
    return neighbours_silent(p->neighbours, NULL, out, max);
}

/* ---- peer_sync ------------------------------------------------------------------------------- */

enum di_err peer_sync(struct peer *p)
{
    bool joining = false;
    enum di_err err = catalog_wait_scanned(p->catalog);
    if (err == DI_OK)
        err = begin_joining(p, true, &joining);
    if (err == DI_TIMEOUT || err == DI_UNREACHABLE)
        err = DI_OK; /* the seeker goes on asking */
    if (err == DI_OK)
        seeker_sync(p->seeker, true);
    if (joining)
        end_joining(p);
    return err;
}

void peer_sync_end(struct peer *p)
{
    seeker_sync(p->seeker, false);
}

void peer_watch(struct peer *p)
{
    seeker_watch(p->seeker, true);
}

void peer_watch_end(struct peer *p)
{
    seeker_watch(p->seeker, false);
}
