/* Says in sentences what the answers lack. Run by the thread that asks. */
#include "consult_impl.h"

#include <assert.h>
#include <stdio.h>

#define MISSING "something may be missing: "
#define NAMED_MAX 5 /* RFCs in a sentence */

static void say(struct consult_gaps *g, const char *fmt, ...) DI_PRINTF(2, 3);
static void say(struct consult_gaps *g, const char *fmt, ...)
{
    va_list values;
    assert(g->count < CONSULT_GAPS_MAX);
    va_start(values, fmt);
    (void)vsnprintf(g->sentences[g->count++], CONSULT_SENTENCE_SIZE, fmt, values);
    va_end(values);
}

static void say_count(struct consult_gaps *g, size_t count, const char *one, const char *several)
{
    if (count > 0)
        say(g, MISSING "%zu %s", count, count == 1 ? one : several);
}

/* Says "RFC 7 ONE" or "RFCs 7, 8, 9 and 2 more SEVERAL". */
static void say_rfcs(struct consult_gaps *g, const char *before, const struct number_set *rfcs,
                     const char *one, const char *several)
{
    struct buf names;
    if (rfcs->count == 0)
        return;
    buf_init(&names, CONSULT_SENTENCE_SIZE);
    for (size_t i = 0; i < rfcs->count && i < NAMED_MAX; i++)
        buf_printf(&names, "%s%u", i > 0 ? ", " : "", rfcs->at[i]);
    if (rfcs->count > NAMED_MAX)
        buf_printf(&names, " and %zu more", rfcs->count - NAMED_MAX);
    say(g, "%s%s %.*s %s", before, rfcs->count == 1 ? "RFC" : "RFCs", (int)names.len,
        buf_bytes(&names), rfcs->count == 1 ? one : several);
    buf_fini(&names);
}

static void say_peers(const struct consult *c, struct consult_gaps *g)
{
    const struct others *o = c->from.others;
    size_t silent = 0, busy = 0, indexing = 0;
    for (const struct other *p = o->at; p < o->at + o->count; p++) {
        silent += p->state == OTHER_SILENT;
        busy += p->state == OTHER_BUSY || p->was_busy;
        indexing += p->holdings.is_indexing || p->was_indexing;
        g->has_unable |= p->state == OTHER_UNABLE;
    }
    g->is_early |= indexing + c->starting > 0;
    say_count(g, silent, "peer did not answer in time", "peers did not answer in time");
    say_count(g, busy, "peer has too many questions", "peers have too many questions");
    say_count(g, indexing, "peer is still indexing", "peers are still indexing");
    say_count(g, c->starting, "peer is still reading its library",
              "peers are still reading their libraries");
    if (c->has_asked_few)
        say(g, MISSING "only %d of %zu peers were asked", OTHERS_MAX, c->peer_count);
}

static void say_index(const struct consult *c, struct consult_gaps *g)
{
    struct fulltext *f = c->from.fulltext;
    const size_t cut = c->has_searched ? fulltext_cut(f) : 0;
    say_count(g, fulltext_unread(f), "text could not be read", "texts could not be read");
    if (cut > 0)
        say(g, MISSING "of %zu long text%s only the first %zu MiB are searched", cut,
            cut == 1 ? "" : "s", FULLTEXT_TEXT_MAX >> 20);
}

static void say_cards(const struct consult *c, struct consult_gaps *g)
{
    if (cards_are_stale(c->from.cards))
        say(g, MISSING "new titles or errata are still being read");
    for (enum cards_part part = CARDS_INDEX; part <= CARDS_ERRATA; part++) {
        const char *trouble = (c->parts & part) ? cards_trouble(c->from.cards, part) : NULL;
        if (trouble != NULL)
            say(g, "%s", trouble);
    }
}

static const char *why_not_kept(const struct consult *c, enum di_err err)
{
    return c->cfg.state == NULL ? "there is none" : di_err_text(err);
}

void consult_gaps(struct consult *c, struct consult_gaps *out)
{
    char limit[48];
    *out = (struct consult_gaps){
        .has_texts = c->from.cards != NULL && cards_has_texts(c->from.cards),
        .has_index = c->from.fulltext != NULL,
        .is_indexing = c->from.is_partial,
        .is_unchecked = c->is_unchecked || c->unlisted != 0,
        .is_early = c->lacks_index,
        .lacks_later = c->uncompared.count > 0,
    };
    if (c->unlisted != 0)
        say(out, "the text of RFC %u is unchecked: the signed list does not name it", c->unlisted);
    if (c->is_unchecked)
        say(out, "titles, status, successors or errata are unchecked: the signed list does not "
                 "vouch for them");
    say_rfcs(out, "", &c->differing, "here differs from the signed list, and is not shown",
             "here differ from the signed list, and are not shown");
    say_rfcs(out, "", &c->unread, "here cannot be read", "here cannot be read");
    say_rfcs(out, MISSING, &c->uncompared, "is not at hand, so no section was compared with it",
             "are not at hand, so no section was compared with them");
    if (c->lacks_index)
        say(out, MISSING "the texts are still being indexed");
    if (c->from.others != NULL)
        say_peers(c, out);
    if (c->from.fulltext != NULL)
        say_index(c, out);
    (void)snprintf(limit, sizeof limit, "only the first %zu MiB are read", INFO_TEXT_MAX >> 20);
    say_rfcs(out, MISSING "of ", &c->cut, limit, limit);
    if (c->from.cards != NULL)
        say_cards(c, out);
    if (c->index_err != DI_OK)
        say(out, MISSING "the search index cannot be kept in the state directory: %s",
            why_not_kept(c, c->index_err));
    else if (c->cards_err != DI_OK)
        say(out, "titles and errata cannot be kept in the state directory: %s",
            why_not_kept(c, c->cards_err));
}
