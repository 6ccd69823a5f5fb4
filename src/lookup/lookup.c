/* Opens the sources for a query, and reports long waits. Runs on the calling thread. */
#include "lookup_impl.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/state/libraries.h"
#include "p2pdi/lookup/fulltext/indexer.h"

#include <stdio.h>
#include <stdlib.h>

#define DB_FILE_COUNT 4 /* the cards and the index of two libraries */

void lookup_begin_step(struct lookup *c, const char *sentence)
{
    c->step_message = sentence;
    c->step_start_us = clock_mono_us();
}

/* Polled many times per second by all long-running work and waits. */
static bool is_cancelled(void *arg)
{
    struct lookup *c = arg;
    if (c->step_message != NULL && c->cfg.on_waiting != NULL &&
        clock_mono_us() - c->step_start_us > timeout_scaled(WAIT_REPORT_STEP)) {
        c->cfg.on_waiting(c->cfg.arg, c->step_message);
        c->step_message = NULL;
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
        l->context = (struct search_context){cfg->state_dir, NULL, is_cancelled, c};
    c->libraries[LOOKUP_FIRST].context.library_dir = cfg->library;
    c->libraries[LOOKUP_FIRST].indexer = cfg->indexer;
    c->libraries[LOOKUP_SECOND].context.library_dir = cfg->second_library;
    c->current_library = c->libraries;
    c->gap_flags = &c->ignored_gap_flags;
    c->is_trusting = cards_trust_is_on();
    if (c->is_trusting && cfg->may_cache_signed_metadata && cfg->state_dir != NULL &&
        snprintf(c->signed_dir, sizeof c->signed_dir, "%s/signed", cfg->state_dir) <
            (int)sizeof c->signed_dir)
        c->libraries[LOOKUP_SIGNED].context.library_dir = c->signed_dir;
    *out = c;
    return DI_OK;
}

void lookup_close_files(struct lookup_library *l)
{
    fulltext_close(l->sources.fulltext);
    cards_close(l->sources.cards);
    number_set_fini(&l->unindexed_rfcs);
    l->sources = (struct search_sources){0};
    l->has_tried_fulltext = false;
    l->open_parts = 0;
}

void lookup_drop_texts(struct lookup *c)
{
    while (c->text_count > 0)
        buf_fini(&c->texts[--c->text_count].bytes);
    free(c->texts);
    c->texts = NULL;
    c->text_cap = 0;
}

void lookup_release_peers(struct lookup *c)
{
    lookup_forget_expected(c);
    briefs_fini(&c->peer_briefs);
    lookup_drop_texts(c);
    if (c->remote != NULL)
        remote_peers_release(c->remote);
}

void lookup_free(struct lookup *c)
{
    if (c == NULL)
        return;
    for (size_t i = 0; i < LOOKUP_LIBRARIES; i++)
        lookup_close_files(&c->libraries[i]);
    lookup_release_peers(c);
    remote_peers_free(c->remote);
    free(c->peers);
    free(c);
}

/* ---- the cards ------------------------------------------------------------------------------- */

/* If another thread is writing cards.db, or it cannot be stored, the cards are built in memory. */
enum di_err lookup_open_cards(struct lookup *c, struct lookup_library *l, unsigned parts)
{
    const unsigned flags = CARDS_NO_WAIT | (c->cfg.accepts_stale_cards ? CARDS_ACCEPT_STALE : 0U) |
                           (c->cfg.is_for_web_page ? 0U : CARDS_FOR_OWNER);
    /* A peer's indexer lists only the peer's own library. */
    const bool skips_listing =
        c->cfg.skips_library_scan && (l == c->libraries || c->cfg.indexer == NULL);
    if (l->context.library_dir == NULL || (parts & ~l->open_parts) == 0)
        return DI_OK;
    parts |= l->open_parts;
    lookup_close_files(l);
    lookup_begin_step(c, "loading the library's titles and errata");
    const unsigned file_parts = skips_listing ? parts & ~(unsigned)CARDS_TEXTS : parts;
    const enum di_err file_err =
        c->cfg.state_dir == NULL ? DI_INVALID
                                 : cards_open(&l->context, file_parts | flags, &l->sources.cards);
    enum di_err err = file_err;
    if (err != DI_OK && err != DI_CANCELLED)
        err = cards_open(&l->context, parts | (flags & CARDS_FOR_OWNER) | CARDS_IN_MEMORY,
                         &l->sources.cards);
    lookup_begin_step(c, NULL);
    l->cards_err = err == DI_OK && file_err != DI_IN_USE ? file_err : DI_OK;
    l->open_parts = err == DI_OK ? parts : 0;
    c->has_texts |= err == DI_OK && cards_has_texts(l->sources.cards);
    return err == DI_NOT_FOUND ? DI_OK : err; /* a missing library is not an error */
}

enum di_err lookup_run_query(struct lookup *c, unsigned parts, lookup_query_fn *query, void *arg)
{
    enum di_err err = DI_CORRUPT;
    for (int tries = 0; tries <= DB_FILE_COUNT && err == DI_CORRUPT; tries++) {
        err = lookup_open_cards(c, c->current_library, parts);
        if (err == DI_OK && query != NULL)
            err = query(c, arg);
        lookup_begin_step(c, NULL);
        for (struct lookup_library *l = c->libraries; l < c->libraries + LOOKUP_LIBRARIES; l++)
            if (search_sources_status(&l->sources) != DI_OK) {
                err = search_sources_status(&l->sources);
                lookup_close_files(l);
            }
        /* The indexer has no deadline, so it can finish what this query could not. */
        if (err == DI_CORRUPT || c->is_cancelled)
            indexer_run_now(c->cfg.indexer);
    }
    return c->is_cancelled ? DI_CANCELLED : err;
}

bool lookup_has_full_library(struct lookup *c)
{
    struct number_set texts = {0};
    for (size_t i = 0; i < LOOKUP_LIBRARIES; i++)
        cards_list_texts(c->libraries[i].sources.cards, &texts);
    const bool is_full = texts.count >= LOOKUP_FULL_LIBRARY_TEXTS;
    number_set_fini(&texts);
    return is_full;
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

static struct remote_peers *load_peers(struct lookup *c, lookup_walk_fn *walk,
                                       enum lookup_need need)
{
    if (walk != NULL && c->used_walk_fn != walk) {
        remote_peers_free(c->remote);
        c->peer_count = 0;
        c->used_walk_fn = walk;
        c->has_all_peers =
            walk(c->cfg.arg, &(struct lookup_peer_walk){need, c->has_texts, add_peer, c});
        c->remote = c->peer_count > 0 ? remote_peers_new(&c->cfg, &c->current_library->context,
                                                         c->peers, c->peer_count)
                                      : NULL;
    }
    lookup_begin_step(c, c->remote != NULL ? "waiting for other peers" : NULL);
    return c->remote;
}

struct remote_peers *lookup_get_peers(struct lookup *c, enum lookup_need need)
{
    return load_peers(c, c->used_walk_fn != NULL ? c->used_walk_fn : c->cfg.walk_peers, need);
}

struct remote_peers *lookup_get_search_peers(struct lookup *c, enum lookup_need need)
{
    if (c->cfg.walk_search_peers == NULL)
        return NULL;
    struct remote_peers *o = load_peers(c, c->cfg.walk_search_peers, need);
    c->gap_flags->has_withheld_query = !c->has_all_peers;
    return o;
}

bool lookup_next_unresponsive(const struct lookup *c, size_t *at, char name[ADDR_TEXT_SIZE])
{
    for (; c->remote != NULL && !c->is_cancelled && *at < c->remote->count; ++*at) {
        const struct remote_peer *p = &c->remote->items[*at];

        addr_format(&p->addr, name);
        if (p->state == REMOTE_SILENT || p->state == REMOTE_NO_TUNNEL || p->has_missed_listing)
            return true;
    }
    return false;
}

void lookup_load_base_index(const struct lookup *c, struct buf *table)
{
    for (size_t i = 0; i < LOOKUP_LIBRARIES && table->len == 0; i++)
        state_index_load(c->cfg.state_dir, c->libraries[i].context.library_dir, table);
}

enum di_err lookup_run_round(struct lookup *c, struct lookup_round *r)
{
    r->peers = c->remote;
    const enum di_err err =
        remote_peers_run_round(&c->cfg, &c->current_library->context, c->peers, c->peer_count, r);
    return err == DI_OK && c->is_cancelled ? DI_CANCELLED : err;
}
