/* Opens the sources of a question, and reports long waits. Run by the thread that asks. */
#include "lookup_impl.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/lookup/fulltext/indexer.h"

#include <stdio.h>
#include <stdlib.h>

#define WHOLE_TEXTS 9000
#define FILES 4 /* the cards and the index of two libraries */

void lookup_step(struct lookup *c, const char *sentence)
{
    c->step = sentence;
    c->step_us = clock_mono_us();
}

/* Everything that waits or works calls this many times a second. */
static bool is_cancelled(void *arg)
{
    struct lookup *c = arg;
    if (c->step != NULL && c->cfg.waiting != NULL &&
        clock_mono_us() - c->step_us > timeout_scaled(WAIT_TELL_STEP)) {
        c->cfg.waiting(c->cfg.arg, c->step);
        c->step = NULL;
    }
    c->is_cancelled |= c->cfg.is_cancelled != NULL && c->cfg.is_cancelled(c->cfg.arg);
    return c->is_cancelled;
}

enum di_err lookup_new(const struct lookup_config *cfg, struct lookup **out)
{
    struct lookup *c = calloc(1, sizeof *c);
    if (c == NULL)
        return DI_NOMEM;
    c->cfg = *cfg;
    for (struct lookup_library *l = c->libraries; l < c->libraries + LOOKUP_LIBRARIES; l++)
        l->place = (struct search_place){cfg->state, NULL, is_cancelled, c};
    c->libraries[LOOKUP_FIRST].place.library = cfg->library;
    c->libraries[LOOKUP_FIRST].indexer = cfg->indexer;
    c->libraries[LOOKUP_SECOND].place.library = cfg->second;
    c->at = c->libraries;
    c->lacks = &c->unsaid;
    c->is_trusting = cards_are_judged();
    if (c->is_trusting && cfg->may_keep_signed && cfg->state != NULL &&
        snprintf(c->signed_dir, sizeof c->signed_dir, "%s/signed", cfg->state) <
            (int)sizeof c->signed_dir)
        c->libraries[LOOKUP_SIGNED].place.library = c->signed_dir;
    *out = c;
    return DI_OK;
}

void lookup_close_files(struct lookup_library *l)
{
    fulltext_close(l->from.fulltext);
    cards_close(l->from.cards);
    number_set_fini(&l->pending);
    l->from = (struct search){0};
    l->has_tried_index = false;
    l->parts = 0;
}

void lookup_free(struct lookup *c)
{
    if (c == NULL)
        return;
    for (size_t i = 0; i < LOOKUP_LIBRARIES; i++)
        lookup_close_files(&c->libraries[i]);
    remote_peers_free(c->others);
    free(c->peers);
    free(c);
}

/* ---- the cards ------------------------------------------------------------------------------- */

/* If another thread writes cards.db, or if it cannot be kept, the cards are made in memory. */
enum di_err lookup_open_cards(struct lookup *c, struct lookup_library *l, unsigned parts)
{
    const unsigned how = CARDS_NO_WAIT | (c->cfg.takes_earlier ? CARDS_EARLIER_WILL_DO : 0U);
    /* A peer's indexer lists only the peer's own library. */
    const bool skips_listing =
        c->cfg.skips_listing && (l == c->libraries || c->cfg.indexer == NULL);
    if (l->place.library == NULL || (parts & ~l->parts) == 0)
        return DI_OK;
    parts |= l->parts;
    lookup_close_files(l);
    lookup_step(c, "loading the library's titles and errata");
    const unsigned of_file = skips_listing ? parts & ~(unsigned)CARDS_TEXTS : parts;
    const enum di_err file_err =
        c->cfg.state == NULL ? DI_INVALID : cards_open(&l->place, of_file | how, &l->from.cards);
    enum di_err err = file_err;
    if (err != DI_OK && err != DI_CANCELLED)
        err = cards_open(&l->place, parts | CARDS_IN_MEMORY, &l->from.cards);
    lookup_step(c, NULL);
    l->cards_err = err == DI_OK && file_err != DI_IN_USE ? file_err : DI_OK;
    l->parts = err == DI_OK ? parts : 0;
    c->has_texts |= err == DI_OK && cards_has_texts(l->from.cards);
    return err == DI_NOT_FOUND ? DI_OK : err; /* there is no library */
}

enum di_err lookup_ask(struct lookup *c, unsigned parts, lookup_ask_fn *ask, void *arg)
{
    enum di_err err = DI_CORRUPT;
    for (int tries = 0; tries <= FILES && err == DI_CORRUPT; tries++) {
        err = lookup_open_cards(c, c->at, parts);
        if (err == DI_OK && ask != NULL)
            err = ask(c, arg);
        lookup_step(c, NULL);
        for (struct lookup_library *l = c->libraries; l < c->libraries + LOOKUP_LIBRARIES; l++)
            if (search_status(&l->from) != DI_OK) {
                err = search_status(&l->from);
                lookup_close_files(l);
            }
        /* The indexer has no deadline, so it can finish what this question could not. */
        if (err == DI_CORRUPT || c->is_cancelled)
            indexer_hurry(c->cfg.indexer);
    }
    return c->is_cancelled ? DI_CANCELLED : err;
}

bool lookup_is_whole(struct lookup *c)
{
    struct number_set texts = {0};
    for (size_t i = 0; i < LOOKUP_LIBRARIES; i++)
        cards_texts(c->libraries[i].from.cards, &texts);
    const bool is_whole = texts.count >= WHOLE_TEXTS;
    number_set_fini(&texts);
    return is_whole;
}

/* ---- other peers ----------------------------------------------------------------------------- */

static bool add_peer(void *arg, const struct wire_peer_row *row)
{
    struct lookup *c = arg;
    if (!ARRAY_ROOM(c->peers, c->peer_count, c->peer_cap))
        return false;
    c->peers[c->peer_count++] = *row;
    return true;
}

static struct remote_peers *walk_by(struct lookup *c, lookup_walk_fn *walk, enum lookup_need need)
{
    if (walk != NULL && c->walked != walk) {
        remote_peers_free(c->others);
        c->peer_count = 0;
        c->walked = walk;
        c->is_vouched = walk(c->cfg.arg, &(struct lookup_walk){need, c->has_texts, add_peer, c});
        c->others = c->peer_count > 0
                        ? remote_peers_new(&c->cfg, &c->at->place, c->peers, c->peer_count)
                        : NULL;
    }
    lookup_step(c, c->others != NULL ? "waiting for other peers" : NULL);
    return c->others;
}

struct remote_peers *lookup_others(struct lookup *c, enum lookup_need need)
{
    return walk_by(c, c->walked != NULL ? c->walked : c->cfg.walk_peers, need);
}

struct remote_peers *lookup_search_peers(struct lookup *c, enum lookup_need need)
{
    if (c->cfg.walk_search_peers == NULL)
        return NULL;
    struct remote_peers *o = walk_by(c, c->cfg.walk_search_peers, need);
    c->lacks->has_kept_words = !c->is_vouched;
    return o;
}

bool lookup_next_unheard(const struct lookup *c, size_t *at, char name[ADDR_TEXT_SIZE])
{
    for (; c->others != NULL && !c->is_cancelled && *at < c->others->count; ++*at) {
        const struct remote_peer *p = &c->others->at[*at];

        addr_format(&p->addr, name);
        if (p->state == OTHER_SILENT || p->state == OTHER_NO_TUNNEL || p->has_ignored_ls)
            return true;
    }
    return false;
}

enum di_err lookup_run_round(struct lookup *c, struct lookup_round *r)
{
    r->others = c->others;
    const enum di_err err =
        remote_peers_run_round(&c->cfg, &c->at->place, c->peers, c->peer_count, r);
    return err == DI_OK && c->is_cancelled ? DI_CANCELLED : err;
}
