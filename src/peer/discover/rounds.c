/* One round of questions, and what the next one remembers of it. */
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/client/lookup.h"
#include "p2pdi/peer/catalog/catalog.h"
#include "p2pdi/peer/catalog/select.h"
#include "p2pdi/peer/discover/neighbours.h"
#include "p2pdi/peer/discover/query.h"
#include "p2pdi/peer/download/download.h"
#include "p2pdi/peer/join/rs_client.h"

#include "polls.h"
#include "rounds.h"

#include <string.h>

/* The longest pauses, while nothing changes or is missing; the second while a user only watches. */
#define QUIET_ROUND_US (16 * CLOCK_US_PER_S)
#define WATCH_ROUND_US (60 * CLOCK_US_PER_S)
/* A sample of the peers is asked for again after that time: the RS does not tell changes of it. */
#define SAMPLE_EVERY_US (60 * CLOCK_US_PER_S)
/* sync tries again to get what could not be had. The pause doubles while that is in vain. */
#define AGAIN_FIRST_US (2 * CLOCK_US_PER_S)
#define AGAIN_LAST_US (60 * CLOCK_US_PER_S)
/* Before a document has no holder left, the downloads have tried the last one for about so long. */
#define TRIED_US (40 * CLOCK_US_PER_S)
/*
 * Neighbours that a round asks besides the partners. While documents are coming, it asks one for each
 * idle thread at most. It asks more while something lacks a holder.
 */
#define ASKED_BESIDES 4
#define ASKED_IN_NEED 48

void rounds_on_new_list(struct rounds *r)
{
    r->again_us = r->again_pause_us = 0;
}

/* Is it time to try again for what is missing? At once if fewer are missing than before. */
static bool is_time_again(struct rounds *r, size_t missing)
{
    int64_t now_us = clock_mono_us();
    if (missing < r->missing)
        r->again_us = r->again_pause_us = 0;
    r->missing = missing;
    if (missing == 0 || now_us < r->again_us)
        return false;
    int64_t pause_us = r->again_pause_us == 0 ? AGAIN_FIRST_US : 2 * r->again_pause_us;
    r->again_pause_us = pause_us < AGAIN_LAST_US ? pause_us : AGAIN_LAST_US;
    r->again_us = now_us + r->again_pause_us;
    return true;
}

void rounds_want_missing(struct rounds *r)
{
    struct downloads *d = r->with->downloads;
    struct numbers missing = {0};
    if (!downloads_wants_all(d))
        return;
    enum di_err err = select_known(r->with->catalog, 1, WIRE_RFC_MAX, NULL, &missing);
    downloads_leave_out_refused(d, &missing);
    if (err == DI_OK && is_time_again(r, missing.count))
        err = downloads_want(d, &missing);
    numbers_fini(&missing);
    if (err != DI_OK)
        emit_trouble(r->with->env, "what is missing cannot be planned", err);
}

/* Doubles the pause until the next round while nothing changes and nothing is missing. */
static void set_pause(struct rounds *r)
{
    struct downloads *d = r->with->downloads;
    int64_t most_us = downloads_wants_all(d) || r->rs_silent ? QUIET_ROUND_US : WATCH_ROUND_US;
    char version[CHANGES_VERSION_SIZE];
    catalog_version(r->with->catalog, RFC_SCOPE_ALL, version);
    bool quiet = strcmp(version, r->version) == 0 && downloads_pending(d) == 0;
    memcpy(r->version, version, sizeof(version));
    int64_t pause_us = quiet ? 2 * r->pause_us : ROUND_EVERY_US;
    r->pause_us = pause_us < most_us ? pause_us : most_us;
}

static void ask_rs(struct rounds *r)
{
    bool changed = false;
    struct patience patience = {.deadline_us = clock_mono_us() + PEER_CALL_US,
                                .waker = r->with->env->stop.waker};
    r->listed_us = clock_mono_us();
    if (r->rs_silent) /* a server that was silent before gets little time */
        patience.first_us = clock_mono_us() + PEER_PROMPT_US;
    enum di_err err = neighbours_refresh(r->with->neighbours, &patience, false, &changed);
    if (err == DI_OK) {
        r->rs_silent = false;
    } else if (!r->rs_silent && err != DI_CANCELLED) {
        r->rs_silent = true;
        (void)rs_report(r->with->rs,
                        neighbours_active(r->with->neighbours) == 0
                            ? "no news of other peers"
                            : "no news of other peers; going on with those known",
                        err);
    }
    if (changed)
        rounds_on_new_list(r);
}

/*
 * need: something lacks a holder since then. The answers show whether a neighbour has failed, so
 * errors are ignored.
 */
static enum di_err ask_neighbours(struct rounds *r, bool need, int64_t since_us)
{
    struct queries *p = r->with;
    if (need) /* what all have decides what is given up: this round asks the partners too */
        polls_end(r->polls);
    else /* the partners' news must not wait for the slowest of the others */
        polls_keep(r->polls, POLL_MIN_S);
    int64_t now_us = clock_mono_us();
    /* Most answer at once. A slow one may be the only holder: it gets more time below. */
    struct patience patience = {.deadline_us = now_us + PEER_CALL_US,
                                .first_us = need ? now_us + PEER_PROMPT_US : 0,
                                .waker = r->with->env->stop.waker};
    size_t idle = downloads_count_idle(p->downloads);
    size_t besides = idle < ASKED_BESIDES ? idle : ASKED_BESIDES;
    enum di_err err = query_all(p, RFC_SCOPE_OWN, need ? ASKED_IN_NEED : besides, false, &patience);
    if (!need || err == DI_CANCELLED || !downloads_lack_holders(p->downloads) ||
        !neighbours_all_asked(p->neighbours, since_us) || !neighbours_any_failed(p->neighbours))
        return err;
    patience.deadline_us = patience.first_us = clock_mono_us() + PEER_CALL_US;
    return query_failed(p, RFC_SCOPE_OWN, &patience);
}

/* Asks for the documents that lack a holder, if they are few. Otherwise indexes are quicker. */
static bool find_documents(struct rounds *r, int64_t since_us)
{
    struct downloads *d = r->with->downloads;
    uint32_t rfcs[LOOKUP_MAX];
    size_t count = downloads_lacking(d, rfcs, LOOKUP_MAX);
    if (count == 0 || count > LOOKUP_MAX || downloads_wants_all(d))
        return false;
    (void)query_documents(r->with, NULL, rfcs, count, ASKED_IN_NEED, since_us);
    return true;
}

void rounds_find_helpers(struct rounds *r)
{
    struct numbers wanted = {0};
    ask_rs(r);
    downloads_list(r->with->downloads, 1, WIRE_RFC_MAX, &wanted);
    if (wanted.err == DI_OK && wanted.count > 0 && wanted.count <= LOOKUP_MAX)
        (void)query_documents(r->with, NULL, wanted.n, wanted.count, ASKED_IN_NEED, 0);
    numbers_fini(&wanted);
}

/* Since when has something lacked a holder? */
static int64_t needed_since(struct rounds *r, struct plan_mark plan)
{
    int64_t now_us = clock_mono_us();
    if (!downloads_lack_holders(r->with->downloads))
        r->lacking_us = 0;
    else if (r->lacking_us == 0)
        r->lacking_us = now_us;
    int64_t tried_us = r->lacking_us - TRIED_US;
    return plan.last_us > tried_us ? plan.last_us : tried_us;
}

bool rounds_run(struct rounds *r)
{
    struct downloads *d = r->with->downloads;
    struct neighbours *n = r->with->neighbours;
    struct plan_mark plan = downloads_last_plan(d);
    int64_t since_us = needed_since(r, plan);

    downloads_on_round(d);
    bool few = find_documents(r, plan.last_us);
    bool need = downloads_lack_holders(d);
    if (few && !need)
        return false;
    bool sample = neighbours_is_sample(n);
    if (sample && need && neighbours_all_asked(n, plan.last_us)) {
        /* The whole sample was asked in vain. */
        neighbours_want_all(n);
        sample = false;
    }
    if (need || !sample || clock_mono_us() - r->listed_us >= SAMPLE_EVERY_US)
        ask_rs(r);
    enum di_err err = few ? DI_OK : ask_neighbours(r, need, plan.last_us);
    rounds_want_missing(r);

    /* Without memory no peer can be asked: waiting for holders would gain nothing. */
    bool all_asked = need && !sample && neighbours_all_asked(n, plan.last_us);
    bool again = need;
    if (err == DI_NOMEM || all_asked)
        again = !neighbours_may_answer(n, NULL, since_us) && !downloads_give_up(d, plan);
    downloads_close_unused(d);
    set_pause(r);
    return again;
}
