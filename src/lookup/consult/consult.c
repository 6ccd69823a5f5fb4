/* Opens the sources of a question, and names long waits. Run by the thread that asks. */
#include "consult_impl.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/lookup/fulltext/indexer.h"

#include <stdlib.h>

#define LONG_US CLOCK_US_PER_S
#define FILES 2 /* the cards and the index */

void consult_step(struct consult *c, const char *sentence)
{
    c->step = sentence;
    c->step_us = clock_mono_us();
}

/* Everything that waits or works calls this many times a second. */
static bool is_cancelled(void *arg)
{
    struct consult *c = arg;
    if (c->step != NULL && c->cfg.waiting != NULL && clock_mono_us() - c->step_us > LONG_US) {
        c->cfg.waiting(c->cfg.arg, c->step);
        c->step = NULL;
    }
    c->is_cancelled |= c->cfg.is_cancelled != NULL && c->cfg.is_cancelled(c->cfg.arg);
    return c->is_cancelled;
}

enum di_err consult_new(const struct consult_config *cfg, struct consult **out)
{
    struct consult *c = calloc(1, sizeof *c);
    if (c == NULL)
        return DI_NOMEM;
    c->cfg = *cfg;
    c->libraries[CONSULT_FIRST].path = cfg->library;
    c->libraries[CONSULT_SECOND].path = cfg->second;
    c->place = (struct search_place){cfg->state, cfg->library, is_cancelled, c};
    *out = c;
    return DI_OK;
}

static void close_files(struct consult *c)
{
    fulltext_close(c->from.fulltext);
    cards_close(c->from.cards);
    number_set_fini(&c->pending);
    c->from = (struct search){.others = c->from.others};
    c->has_tried_index = false;
}

void consult_free(struct consult *c)
{
    if (c == NULL)
        return;
    close_files(c);
    others_free(c->from.others);
    number_set_fini(&c->libraries[CONSULT_FIRST].texts);
    number_set_fini(&c->libraries[CONSULT_SECOND].texts);
    number_set_fini(&c->differing);
    number_set_fini(&c->unread);
    number_set_fini(&c->cut);
    number_set_fini(&c->uncompared);
    free(c->peers);
    free(c);
}

/* ---- the cards ------------------------------------------------------------------------------- */

void consult_turn_to(struct consult *c, enum consult_which which)
{
    if (c->cfg.library == c->libraries[which].path)
        return;
    close_files(c);
    c->parts = 0;
    c->place.library = c->cfg.library = c->libraries[which].path;
}

/* If another thread writes cards.db, or if it cannot be kept, the cards are made in memory. */
static enum di_err open_cards(struct consult *c, unsigned parts)
{
    const unsigned how = CARDS_NO_WAIT | (c->cfg.takes_earlier ? CARDS_EARLIER_WILL_DO : 0U);
    if (c->cfg.library == NULL || (parts & ~c->parts) == 0)
        return DI_OK;
    close_files(c);
    parts |= c->parts;
    consult_step(c, "reading the titles and errata of the library");
    const unsigned of_file = c->cfg.skips_listing ? parts & ~(unsigned)CARDS_TEXTS : parts;
    const enum di_err file_err =
        c->cfg.state == NULL ? DI_INVALID : cards_open(&c->place, of_file | how, &c->from.cards);
    enum di_err err = file_err;
    if (err != DI_OK && err != DI_CANCELLED)
        err = cards_open(&c->place, parts | CARDS_IN_MEMORY, &c->from.cards);
    c->cards_err = err == DI_OK && file_err != DI_IN_USE ? file_err : DI_OK;
    c->parts = err == DI_OK ? parts : 0;
    return err == DI_NOT_FOUND ? DI_OK : err; /* there is no library */
}

enum di_err consult_ask(struct consult *c, unsigned parts,
                        enum di_err (*ask)(struct consult *c, void *arg), void *arg)
{
    enum di_err err = DI_CORRUPT;
    for (int tries = 0; tries <= FILES && err == DI_CORRUPT; tries++) {
        err = open_cards(c, parts);
        consult_step(c, NULL);
        if (err == DI_OK)
            err = ask(c, arg);
        consult_step(c, NULL);
        if (search_status(&c->from) != DI_OK) {
            err = search_status(&c->from);
            close_files(c);
            c->parts = 0;
        }
        /* The indexer has no deadline, so it can finish what this question could not. */
        if (err == DI_CORRUPT || c->is_cancelled)
            indexer_hurry(c->cfg.indexer);
    }
    return c->is_cancelled ? DI_CANCELLED : err;
}

/* ---- other peers ----------------------------------------------------------------------------- */

static bool add_peer(void *arg, const struct wire_peer_row *row)
{
    struct consult *c = arg;
    if (!ARRAY_ROOM(c->peers, c->peer_count, c->peer_cap))
        return false;
    c->peers[c->peer_count++] = *row;
    return true;
}

struct others *consult_others(struct consult *c, enum consult_need need)
{
    if (!c->has_walked && c->cfg.walk_peers != NULL) {
        c->has_walked = true;
        c->cfg.walk_peers(c->cfg.arg, need, add_peer, c);
        if (c->peer_count > 0)
            c->from.others = others_new(&c->cfg, &c->place, c->peers, c->peer_count);
    }
    consult_step(c, c->from.others != NULL ? "waiting for other peers" : NULL);
    return c->from.others;
}
