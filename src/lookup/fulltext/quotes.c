/* Scores the sentences in some passages of one RFC, and quotes the best. Pure. */
#include "quotes.h"

#include "fulltext_impl.h"

#include "p2pdi/lookup/query/forms.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define QUOTED_TERM_FACTOR 2 /* a term that the user has put in quotes weighs more */
#define QUOTES_BYTES_MAX 560 /* per section: about eight rows of a terminal */
/* A sentence is not worth reading if its score is this far below the best of its RFC. */
#define SCORE_RANGE 5.0

/* ---- scoring --------------------------------------------------------------------------------- */

void quotes_init(struct quote_finder *f, const struct search_query *q, const double *weights,
                 const char *title)
{
    *f = (struct quote_finder){.stems = *q};
    query_stem(&f->stems);
    for (size_t i = 0; i < q->term_count; i++)
        f->weights[i] = q->terms[i].is_quoted ? QUOTED_TERM_FACTOR * weights[i] : weights[i];
    f->title_terms = query_find_terms(&f->stems, slice_of(title));
    f->reads_wording =
        q->term_count > 0 && (q->is_question || q->asks_amount) && !query_asks_for_definition(q);
    sentences_init(&f->sentences);
}

void quotes_fini(struct quote_finder *f)
{
    sentences_fini(&f->sentences);
}

static float share(const struct quote_finder *f, unsigned terms)
{
    return (float)sum_weights(f->weights, terms);
}

/* Sets the cues of a sentence. Its passage must be the last that was added. */
static void set_cues(const struct quote_finder *f, const struct quote_source *source,
                     struct sentence *s)
{
    const unsigned context = source->heading_terms | f->title_terms;
    s->cues[CUE_SENTENCE] = share(f, s->terms);
    s->cues[CUE_EARLY] = share(f, s->early_terms);
    if (s + 1 < f->sentences.items + f->sentences.count)
        s->cues[CUE_NEXT] = share(f, s[1].terms & ~s->terms);
    if (s->ordinal > 0)
        s->cues[CUE_PREVIOUS] = share(f, s[-1].terms & ~s->terms);
    s->cues[CUE_COVERED] = share(f, s->terms | context);
    s->cues[CUE_PARAGRAPH] = share(f, s->paragraph_terms | context);
    s->cues[CUE_TITLE] = share(f, f->title_terms);
    s->cues[CUE_PASSAGE] = (float)source->score;
    s->cues[CUE_ASIDE] = source->is_side_section;
    s->cues[CUE_OPENS] = s->opens_paragraph;
    /* An answer tends to come early, but keywords are wanted wherever most of them stand. */
    if (f->stems.is_question)
        s->cues[CUE_POSITION] = log1pf((float)s->ordinal);
    if (f->reads_wording)
        cues_set_wording(&f->stems, sentence_text(&f->sentences, s), s->cues);
}

enum di_err quotes_add_passage(struct quote_finder *f, const struct quote_source *source)
{
    const size_t first = f->sentences.count;
    const enum di_err err = sentences_add(&f->sentences, &f->stems, source->text, source->heading,
                                          source->heading_terms | f->title_terms);
    for (size_t i = first; i < f->sentences.count; i++) {
        struct sentence *s = &f->sentences.items[i];
        s->section = source->section;
        s->passage = source->passage;
        s->ordinal = (uint32_t)(i - first);
        set_cues(f, source, s);
        s->score = cues_score(s->cues);
    }
    return err;
}

void hit_set_quote_bonus(struct search_hit *hit, double extra_score)
{
    const float cues[CUE_COUNT] = {[CUE_EXTRA_SCORE] = (float)extra_score,
                                   [CUE_OBSOLETE] = hit->is_obsolete};
    hit->quote_bonus = cues_score(cues);
}

/* Returns the odds that one of the section's sentences answers, times a constant. */
static double section_odds(const struct sentences *all, uint32_t section)
{
    double odds = 0;
    for (size_t i = 0; i < all->count; i++)
        if (all->items[i].section == section)
            odds += exp(all->items[i].score);
    return odds;
}

void quotes_sort_sections(const struct quote_finder *f, uint32_t *sections, size_t count)
{
    double odds[QUESTION_PASSAGES_MAX + 1];
    for (size_t i = 0; i < count; i++) {
        const uint32_t section = sections[i];
        const double own = section_odds(&f->sentences, section);
        size_t at = i;
        for (; at > 0 && odds[at - 1] < own; at--) {
            sections[at] = sections[at - 1];
            odds[at] = odds[at - 1];
        }
        sections[at] = section;
        odds[at] = own;
    }
}

/* ---- joining quotes -------------------------------------------------------------------------- */

/* Returns the index of the best quote in the bit mask `among`, or quote_count if there is none. */
static size_t best_quote_among(const struct hit_section *s, unsigned among)
{
    size_t best = s->quote_count;
    for (size_t i = 0; i < s->quote_count; i++)
        if ((among >> i & 1) != 0 &&
            (best == s->quote_count || s->quotes[i].score > s->quotes[best].score))
            best = i;
    return best;
}

size_t hit_best_quote(const struct hit_section *s)
{
    return best_quote_among(s, HIT_QUOTES_ALL);
}

void hit_join_quotes(const struct hit_section *s, unsigned chosen, struct hit_excerpt *out)
{
    const size_t best = best_quote_among(s, chosen);
    char *end = out->text;
    *end = '\0';
    out->best_sentence = s->best_sentence;
    if (s->quote_count == 0)
        memcpy(out->text, s->snippet, sizeof s->snippet);
    for (size_t i = 0; i < s->quote_count; i++) {
        const struct hit_quote *q = &s->quotes[i];
        if ((chosen >> i & 1) == 0)
            continue;
        if (end > out->text)
            end =
                stpcpy(end, q->is_adjacent && (chosen >> (i - 1) & 1) != 0 ? " " : RFC_PHRASE_GAP);
        if (i == best)
            out->best_sentence =
                (struct query_span){(uint16_t)(end - out->text), (uint16_t)strlen(q->text)};
        end = stpcpy(end, q->text);
    }
}

/* ---- choosing -------------------------------------------------------------------------------- */

/* Some sentences of one section. */
struct sentence_choice {
    const struct sentence *items[HIT_QUOTES_MAX];
    size_t count, bytes;
};

static bool is_chosen(const struct sentence_choice *c, const struct sentence *s)
{
    for (size_t i = 0; i < c->count; i++)
        if (c->items[i] == s)
            return true;
    return false;
}

/* Returns the section's best sentence that can still be added to the choice, or NULL. */
static const struct sentence *find_best(const struct sentences *all, uint32_t section,
                                        const struct sentence_choice *c)
{
    const struct sentence *best = NULL;
    for (size_t i = 0; i < all->count && c->count < HIT_QUOTES_MAX; i++) {
        const struct sentence *s = &all->items[i];
        if (s->section == section && (best == NULL || s->score > best->score) &&
            c->bytes + s->len <= QUOTES_BYTES_MAX && !is_chosen(c, s))
            best = s;
    }
    return best;
}

static bool stands_before(const struct sentence *a, const struct sentence *b)
{
    return a->passage != b->passage ? a->passage < b->passage : a->ordinal < b->ordinal;
}

/* Adds a sentence, keeping the choice in the order of the text. */
static void choose(struct sentence_choice *c, const struct sentence *s)
{
    size_t at = c->count++;
    for (; at > 0 && stands_before(s, c->items[at - 1]); at--)
        c->items[at] = c->items[at - 1];
    c->items[at] = s;
    c->bytes += s->len + strlen(RFC_PHRASE_GAP);
}

/* Quotes the best sentence of a section, and the next best that reach `score_min` and fit. */
static void write_quotes(const struct sentences *all, uint32_t section, double score_min,
                         struct hit_section *out)
{
    struct sentence_choice c = {0};
    for (const struct sentence *s;
         (s = find_best(all, section, &c)) != NULL && (c.count == 0 || s->score >= score_min);)
        choose(&c, s);
    for (size_t i = 0; i < c.count; i++) {
        const struct sentence *s = c.items[i];
        struct hit_quote *q = &out->quotes[i];
        sentence_write(all, s, q->text);
        q->is_adjacent = i > 0 && s->ordinal > 0 && c.items[i - 1] + 1 == s;
        q->score = fmax(s->score, HIT_SCORE_MIN);
    }
    out->quote_count = c.count;
}

/* Writes the best quotes that fit in the snippet. */
static void write_snippet(struct hit_section *s)
{
    struct hit_excerpt excerpt;
    unsigned chosen = 0, untried = HIT_QUOTES_ALL;
    for (size_t i; (i = best_quote_among(s, untried)) < s->quote_count; untried &= ~(1U << i)) {
        hit_join_quotes(s, chosen | 1U << i, &excerpt);
        if (strlen(excerpt.text) >= sizeof s->snippet)
            continue;
        chosen |= 1U << i;
        memcpy(s->snippet, excerpt.text, strlen(excerpt.text) + 1);
        s->best_sentence = excerpt.best_sentence;
    }
}

void quotes_write(const struct quote_finder *f, const uint32_t *sections, struct search_hit *hit)
{
    const struct sentences *all = &f->sentences;
    double top_score = -INFINITY;
    for (size_t i = 0; i < all->count; i++)
        top_score = fmax(top_score, all->items[i].score);
    for (size_t i = 0; i < hit->section_count; i++) {
        struct hit_section *out = &hit->sections[i];
        const struct sentence *best = find_best(all, sections[i], &(struct sentence_choice){0});
        if (f->stems.is_question) {
            out->score = fmax(log(section_odds(all, sections[i])), HIT_SCORE_MIN);
            write_quotes(all, sections[i], top_score - SCORE_RANGE, out);
            write_snippet(out);
        } else if (best != NULL) {
            sentence_write_onwards(all, best, out->snippet);
        }
    }
}
