/*
 * Lists the documents of the peers and of the libraries here, for `ls`. Run by the thread that asks.
 */
#include "survey.h"

#include "p2pdi/library/store/library.h"
#include "p2pdi/rfc/cite/pattern.h"

/* ---- the libraries --------------------------------------------------------------------------- */

struct own_offers {
    struct survey *survey;
    struct offers *offers;
    bool has_any; /* a library was listed, and has documents */
};

static bool on_own(void *arg, const struct rfc_entry *e)
{
    struct own_offers *own = arg;
    struct survey *s = own->survey;
    own->has_any = true;
    return number_set_has(&s->offered, e->rfc) || survey_add(s, own->offers, e);
}

struct lack_question {
    const struct survey *survey;
    bool has_more;
};

static void note_text(void *arg, uint32_t rfc, const char *name)
{
    struct lack_question *q = arg;
    const struct survey *s = q->survey;
    bool is_asked = s->few_count == 0;
    (void)name;
    for (size_t i = 0; i < s->few_count; i++)
        is_asked |= s->few[i] == rfc;
    q->has_more |= is_asked && !number_set_has(&s->offered, rfc);
}

/*
 * Adds a library's documents. If there are peers, it is read only if it has a text that no peer
 * offers.
 */
static enum di_err add_library(struct own_offers *own, const struct lookup_library *l)
{
    const struct survey *s = own->survey;
    struct lack_question q = {s, s->consult->peer_count == 0};
    bool are_offered = s->few_count > 0;
    for (size_t i = 0; i < s->few_count; i++)
        are_offered &= number_set_has(&s->offered, s->few[i]);
    if (l->place.library == NULL || are_offered)
        return DI_OK;
    if (!q.has_more)
        (void)!library_walk_texts(l->place.library, note_text, NULL, &q);
    return q.has_more ? lookup_list_own(s->consult, l, on_own, own) : DI_OK;
}

/* ---- the answer ------------------------------------------------------------------------------ */

/*
 * Visits the matching offers. With --trust, local titles replace the peers' titles. Returns whether
 * some title is unchecked.
 */
static bool visit_offers(struct survey *s, const struct offers *o, struct lookup_holders *h,
                         const struct number_set *of_author, struct number_set *visited)
{
    struct lookup *c = s->consult;
    bool has_loose_title = false;
    if (o->count > 0 && !s->lacks_memory)
        s->lacks_memory = !h->begin(h->arg, o->holders, o->holder_count);
    for (size_t i = 0; i < o->count && !s->lacks_memory; i++) {
        struct rfc_entry e = {.rfc = o->at[i].rfc,
                              .ttl_s = o->at[i].ttl_s,
                              .attrs = o->at[i].facts,
                              .own = o->holder_count == 0,
                              .title = o->at[i].title};
        char title[RFC_TITLE_SIZE];
        if ((h->author != NULL && !number_set_has(of_author, e.rfc)) ||
            briefs_get(&h->briefs, e.rfc).year < h->since)
            continue;
        const bool is_known = c->is_trusting && lookup_find_title(c, e.rfc, title);
        if (is_known)
            e.title = title;
        if (h->pattern.n > 0 && !pattern_fits(h->pattern, e.rfc, e.title))
            continue;
        if (!e.own)
            e.holder = o->holders[0];
        has_loose_title |= c->is_trusting && !is_known && (!e.own || !cards_is_listed(e.rfc));
        (void)number_set_add(visited, e.rfc);
        s->lacks_memory = !h->visit(h->arg, &e);
    }
    return has_loose_title;
}

/* --since needs the years before the offers are visited. */
static enum di_err find_years(struct survey *s, struct lookup_holders *h)
{
    struct number_set rfcs = {0};
    enum di_err err = DI_OK;
    for (const struct offers *o = s->offers; o != NULL; o = o->next)
        for (size_t i = 0; i < o->count; i++)
            (void)number_set_add(&rfcs, o->at[i].rfc);
    if (rfcs.count > 0)
        err = lookup_find_briefs(s->consult, &(struct briefs_question){.rfcs = &rfcs}, &h->briefs);
    for (size_t i = 0; i < rfcs.count; i++)
        if (briefs_get(&h->briefs, rfcs.numbers[i]).year == 0)
            s->consult->lacks->undated++;
    s->lacks_memory |= rfcs.failed;
    number_set_fini(&rfcs);
    return err;
}

enum di_err lookup_holders(struct lookup *c, struct lookup_holders *h)
{
    struct survey s = {.consult = c, .question = h};
    struct own_offers own = {.survey = &s};
    struct number_set rfcs = {0}, of_author = {0};
    bool has_loose_title = false;
    const bool skips_listing = c->cfg.skips_listing;
    /* If no rfc-index.txt has an RFC, only its first page tells the authors and the year. */
    if (h->author != NULL || h->since != 0)
        c->cfg.skips_listing = false;
    lookup_begin(c, &h->gaps);
    enum di_err err = survey_run(&s);
    if (err == DI_OK && (own.offers = survey_new_offers(&s)) == NULL)
        err = DI_NOMEM;
    for (enum lookup_which which = LOOKUP_FIRST; which <= LOOKUP_SECOND && err == DI_OK; which++)
        err = add_library(&own, &c->libraries[which]);
    if (err == DI_OK && h->author != NULL)
        err = lookup_find_author(c, h->author, &of_author);
    if (err == DI_OK && h->since != 0)
        err = find_years(&s, h);
    c->cfg.skips_listing = skips_listing;
    for (struct offers *o = s.offers; o != NULL && err == DI_OK; o = o->next) {
        has_loose_title |= visit_offers(&s, o, h, &of_author, &rfcs);
        offers_clear(o); /* the caller has copies */
    }
    if (rfcs.count > 0 && h->since == 0) /* a failure only leaves out years and statuses */
        (void)!lookup_find_briefs(c, &(struct briefs_question){.rfcs = &rfcs}, &h->briefs);
    lookup_judge_list(c, &rfcs, &h->briefs);
    err = lookup_end(c, &h->gaps, s.lacks_memory ? DI_NOMEM : err);
    if (has_loose_title && !h->briefs.is_unchecked)
        lookup_say(&h->gaps,
                   "some titles could not be verified because the signed list does not cover them");
    h->briefs.is_unchecked |= has_loose_title;
    h->has_own = own.has_any;
    survey_name_silent(&s, h);
    number_set_fini(&rfcs);
    number_set_fini(&of_author);
    survey_fini(&s);
    return err;
}
