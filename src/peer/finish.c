/*
 * Runs the last steps of a get or of a resumed queue: compares the copies here with other peers'
 * editions, replaces flawed copies, and gets the companions. The caller's thread.
 */
#include "finish.h"
#include "missed.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/lookup.h"
#include "p2pdi/library/companion/trust.h"
#include "p2pdi/library/store/library.h"

#include <stdlib.h>

/* A neighbour's time to answer is a fixed time, plus this multiple of the server's time. */
#define GLANCE_JOINS 4
/*
 * The least time between two calls of finish_run while no document comes. Without it, a locked file
 * would cause a run each second.
 */
#define AGAIN_US (10 * CLOCK_US_PER_S)

/* Are these copies few, and do they all end as a whole text does? */
static bool look_whole(struct peer *p, const struct numbers *held)
{
    bool are_whole = held->count <= LOOKUP_MAX;
    for (size_t i = 0; i < held->count && are_whole; i++)
        are_whole = copies_look_whole(&p->env, held->n[i]);
    return are_whole;
}

/*
 * Asks which editions others have of these documents, which are here. Without any documents it asks for
 * whole indexes. Neighbours that fail are left out.
 */
static void ask_about_held(struct peer *p, const struct numbers *held, int64_t joining_us)
{
    const int64_t now_us = clock_mono_us();
    struct query query =
        purpose_query(held->count > 0 ? ASK_EDITIONS : ASK_EDITIONS_OF_QUEUE, now_us);
    struct query brief = purpose_query(ASK_EDITIONS_OF_WHOLE, now_us);
    brief.limits.first_us += GLANCE_JOINS * joining_us;
    if (joining_us > 0 && brief.limits.first_us < query.limits.first_us && look_whole(p, held))
        query = brief;
    if (held->count > 0 && held->count <= LOOKUP_MAX)
        query.few = held;
    (void)query_many(&p->queries, &query);
    downloads_close_unused(p->downloads);
}

static void list_cut(struct peer *p, const struct peer_get *what, struct numbers *out)
{
    size_t count = 0;
    select_held(p->catalog, what, out);
    for (size_t i = 0; i < out->count && !trust_is_strict(); i++)
        if (!copies_look_whole(&p->env, out->n[i]))
            out->n[count++] = out->n[i];
    out->count = count;
}

static bool is_one_busy(struct peer *p)
{
    struct sched_tried silent[PEER_SILENT_MAX] = {0};
    (void)neighbours_silent(p->neighbours, NULL, silent, PEER_SILENT_MAX);
    for (size_t i = 0; i < PEER_SILENT_MAX; i++)
        if (silent[i].why == SCHED_BUSY)
            return true;
    return false;
}

/*
 * If texts here look truncated, it asks for better copies, and waits some seconds. It asks the
 * neighbours that have not answered since since_us. It also asks those whose last answer failed,
 * because their earlier answers may have been about other documents.
 */
static void ask_about_cut(struct peer *p, const struct peer_get *what, int64_t since_us)
{
    struct query query = purpose_query(ASK_ABOUT_CUT, clock_mono_us());
    struct numbers cut = {0};
    list_cut(p, what, &cut);
    query.whom.since_us = since_us;
    query.few = cut.count <= LOOKUP_MAX ? &cut : NULL;
    while (cut.count > 0 && clock_mono_us() < query.limits.deadline_us) {
        (void)query_many(&p->queries, &query);
        if (!is_one_busy(p) ||
            stop_sleep(&p->env.stop, clock_mono_us() + TIMEOUT_RETRY_US) != DI_OK)
            break;
    }
    numbers_fini(&cut);
}

/* Asks the neighbours for their editions of the copies here, unless the search has done so. */
static void ask_for_editions(struct peer *p, struct finish *f)
{
    /* The downloads began with one server's peers. Another server's peers may have other editions. */
    if (f->is_early && (waits_result(p->waits, f->get).done > 0 || !look_whole(p, &f->held))) {
        numbers_fini(&f->held);
        select_held(p->catalog, f->what, &f->held);
        (void)purpose_ask_servers(&p->queries,
                                  look_whole(p, &f->held) ? LIST_FOR_MORE : LIST_FOR_VERDICT);
        f->joining_us = 0;
    }
    if (f->held.count > 0 || f->needs_indexes)
        ask_about_held(p, &f->held, f->joining_us);
    const bool has_waited_for_all = !f->needs_indexes && !missed_has_tunnel(p, f->what) &&
                                    !select_is_final(p->catalog, f->what);
    if (!has_waited_for_all)
        ask_about_cut(p, f->what, f->start_us);
}

static enum di_err compare_copies(struct peer *p, struct finish *f)
{
    struct peer_result *r = &f->get->result;
    struct copies_result checked = {0};

    if (!f->has_asked)
        ask_for_editions(p, f);
    const enum di_err err = copies_check(
        p->copies, f->what, f->follows_vote ? COPIES_REPLACE_ALL : COPIES_REPLACE_FLAWED, &checked);
    if (err != DI_OK && err != DI_CANCELLED)
        emit_trouble(&p->env, "the copies here were not checked", err);
    r->differing = checked.differing;
    r->replaced += checked.replaced;
    r->last_flawed = checked.last_flawed;
    r->last_undecided = checked.last_undecided;
    return err;
}

/*
 * Gets the companions, such as rfc-index.txt, and waits a while for a holder that restarts. Returns
 * the bit 1 << c for each companion c that is still lacking.
 */
static unsigned get_companions(struct peer *p, const struct peer_get *what,
                               const struct get_wait *get)
{
    unsigned lacking = companion_sync_get(p->companion_sync);
    const int64_t until_us = clock_mono_us() + SCHED_RETURN_US;
    if (lacking == 0 || what->timeout == SCHED_NO_WAIT || waits_result(p->waits, get).failed > 0)
        return lacking;
    seeker_need(p->seeker, true); /* the holder may return at another port */
    while (lacking != 0 && clock_mono_us() < until_us &&
           companion_sync_retry_lost(p->companion_sync) &&
           stop_sleep(&p->env.stop, clock_mono_us() + CLOCK_US_PER_S) == DI_OK)
        lacking = companion_sync_get(p->companion_sync);
    seeker_need(p->seeker, false);
    return lacking;
}

enum di_err finish_run(struct peer *p, struct finish *f)
{
    if (waits_cancels(p->waits) != f->get->cancels)
        return DI_OK;
    enum di_err err = DI_OK;
    if (!f->what->has_from)
        err = compare_copies(p, f);
    if (err == DI_OK && f->wants_companions)
        f->get->result.companions = get_companions(p, f->what, f->get);
    return err;
}

enum di_err finish_await(struct peer *p, struct finish *f)
{
    const bool is_endless = f->what->timeout >= SCHED_ENDLESS;
    size_t last_done = 0;
    int64_t again_us = 0;
    for (;;) {
        if (!is_endless && f->get->pool != NULL && library_is_away(p->env.library))
            /* A script does not wait for a disk that is gone. */
            downloads_fail(p->downloads, f->get->pool, &f->get->rfcs);
        const enum di_err err = waits_await(p->waits, f->get);
        if (err != DI_BUSY)
            return err;
        const size_t done = waits_result(p->waits, f->get).done;
        if (downloads_are_paused(p->downloads) || library_is_away(p->env.library))
            continue;
        if (done == last_done && clock_mono_us() < again_us)
            continue;
        (void)finish_run(p, f);
        last_done = done;
        again_us = clock_mono_us() + AGAIN_US;
    }
}

/* Does another holder that answers have the same bytes as the copy here? */
static bool is_confirmed(struct peer *p, uint32_t rfc)
{
    const struct library_doc *doc = library_get(p->env.library, rfc, LIBRARY_TXT);
    const struct numbers one = {.n = &rfc, .count = 1};
    struct holding *offers = NULL;
    size_t count = 0;
    bool is_same = false;
    if (doc == NULL || select_offers(p->catalog, &one, &offers, &count) != DI_OK)
        count = 0;
    for (size_t i = 0; i < count && !is_same; i++) {
        const bool serves_this_library = offers[i].holder.port == p->env.cfg.twin_port;
        if (!serves_this_library && sha256_equal(&offers[i].sha256, &doc->sha256))
            is_same = neighbours_silent(p->neighbours, &offers[i].holder, NULL, 0) == 0;
    }
    free(offers);
    library_doc_unref(doc);
    return is_same;
}

void finish_list_doubtful(struct peer *p, const struct peer_get *what, const struct numbers *fresh,
                          struct numbers *out)
{
    size_t count = 0;
    list_cut(p, what, out);
    for (size_t i = 0; i < out->count; i++)
        if (numbers_have(fresh, out->n[i]) || !is_confirmed(p, out->n[i]))
            out->n[count++] = out->n[i];
    out->count = count;
}
