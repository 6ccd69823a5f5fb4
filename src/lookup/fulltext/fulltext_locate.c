/*
 * Finds the best sections of each hit, with their headings and quotes. Run by the thread that
 * opened the index.
 */
#include "fulltext_impl.h"
#include "quotes.h"

#include "p2pdi/common/base/coding.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/text_file.h"
#include "p2pdi/rfc/extract/definitions.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct section_locator {
    struct fulltext *index;
    const struct search_query *query;
    const double *weights;

    /* The fields below belong to the current hit's text. */
    uint32_t rfc;
    struct passages passages;
    struct buf headings;
    int fd;             /* the text's file; -1 if it must be read whole */
    size_t text_offset; /* the text's offset in the file, after a byte order mark */
    struct buf file;    /* the whole file; read only when needed */
    struct slice text;
    struct quote_finder quotes;
    /* The sections that the hit may show, in the order of their best passages. */
    uint32_t sections[QUESTION_PASSAGES_MAX + 1];
    size_t section_count;
};

static void read_headings(struct section_locator *l)
{
    struct db *db = &l->index->db;
    sqlite3_stmt *row = db_query(db, "SELECT headings FROM passages WHERE rfc = ?", "u", l->rfc);
    buf_clear(&l->headings);
    while (db_next_row(db, row)) {
        const struct slice packed = db_blob(row, 0);
        enum di_err err = coding_decode(packed.p, packed.n, &l->headings);
        db_fail(db, err == DI_PROTOCOL || err == DI_LIMIT ? DI_CORRUPT : err);
    }
}

/* Returns the title of a section, and its number in *number. */
static struct slice section_heading(const struct section_locator *l, uint32_t section,
                                    struct slice *number)
{
    struct slice rest = buf_slice(&l->headings), line = SLICE(""), title;
    for (uint32_t i = 0; i < section; i++)
        line = rest.n > 0 ? slice_split(rest, '\n', &rest) : SLICE("");
    *number = slice_split(line, '\t', &title);
    return title.p != NULL ? title : SLICE("");
}

static struct slice read_whole_text(struct section_locator *l)
{
    if (l->text.p == NULL) {
        enum di_err err = cards_read_text(l->index->cards, l->rfc, &l->file);
        db_fail(&l->index->db, err == DI_NOMEM ? err : DI_OK);
        l->text = text_skip_bom(buf_slice(&l->file));
    }
    return l->text;
}

/*
 * Reads one passage; falls back to the whole file if it is a link or has changed.
 */
static struct slice read_passage(struct section_locator *l, const struct passage *p,
                                 struct buf *room)
{
    char *bytes = l->fd >= 0 && l->text.p == NULL ? buf_reserve(room, p->size_bytes) : NULL;
    const ssize_t got =
        bytes == NULL ? -1
                      : pread(l->fd, bytes, p->size_bytes, (off_t)(l->text_offset + p->offset));
    if (got >= 0)
        return (struct slice){bytes, (size_t)got};
    const struct slice text = read_whole_text(l);
    if (p->offset > text.n || p->size_bytes > text.n - p->offset)
        return SLICE("");
    return (struct slice){text.p + p->offset, p->size_bytes};
}

static bool has_text(const struct passage *p)
{
    return p->word_counts[TEXT_ABSTRACT] + p->word_counts[TEXT_BODY] > 0;
}

/* Returns the terms in the heading of the passage's section, and in the headings above it. */
static unsigned find_heading_terms(const struct section_locator *l, const struct passage *p)
{
    struct slice number;
    unsigned terms = 0;
    uint32_t level = UINT32_MAX;
    for (size_t i = (size_t)(p - l->passages.items) + 1; i-- > 0 && level > 1;) {
        const struct passage *above = &l->passages.items[i];
        if (above->level == 0 || above->level >= level)
            continue;
        level = above->level;
        terms |= query_find_terms(&l->quotes.stems, section_heading(l, above->section, &number));
    }
    return terms;
}

static bool has_section(const struct section_locator *l, uint32_t section)
{
    for (size_t i = 0; i < l->section_count; i++)
        if (l->sections[i] == section)
            return true;
    return false;
}

/* Returns p or, if it is a heading without text of its own, its first subsection with text. */
static const struct passage *skip_bare_headings(const struct section_locator *l,
                                                const struct passage *p)
{
    while (p->word_counts[TEXT_HEADINGS] > 0 && !has_text(p) &&
           p + 1 < l->passages.items + l->passages.count && p[1].level > p->level)
        p++;
    return p;
}

/* Offers `section` to the hit, to be quoted from passage p without its first `skipped` bytes. */
static void offer_passage(struct section_locator *l, uint32_t section, const struct passage *p,
                          size_t skipped, double score)
{
    struct slice number;
    struct buf room;
    if (!has_section(l, section))
        l->sections[l->section_count++] = section;
    buf_init(&room, FULLTEXT_TEXT_MAX);
    struct quote_source source = {.text = read_passage(l, p, &room),
                                  .passage = (uint32_t)(p - l->passages.items),
                                  .section = section,
                                  .heading_terms = find_heading_terms(l, p),
                                  .is_side_section = p->is_side_section,
                                  .score = score};
    if (p->level > 0 && skipped == 0)
        source.heading = section_heading(l, p->section, &number);
    if (skipped < source.text.n)
        source.text = (struct slice){source.text.p + skipped, source.text.n - skipped};
    db_fail(&l->index->db, quotes_add_passage(&l->quotes, &source));
    buf_fini(&room);
}

/* Returns the first passage of the section that the query names; NULL: there is none. */
static const struct passage *find_named_passage(struct section_locator *l)
{
    struct rfc_text *t = NULL;
    if (l->query->anchor[0] == '\0' || l->query->rfcs[0] != l->rfc)
        return NULL;
    const struct rfc_cancel cancel = {l->index->db.context.is_cancelled, l->index->db.context.arg};
    db_fail(&l->index->db, rfc_text_new_cancellable(l->rfc, read_whole_text(l), cancel, &t));
    const struct rfc_section *s = t == NULL ? NULL : rfc_anchor_find(t, l->query->anchor);
    const size_t section = s == NULL ? 0 : (size_t)(s - t->sections) + 1;
    rfc_text_free(t);
    for (size_t i = 0; i < l->passages.count && section != 0; i++)
        if (l->passages.items[i].section == section)
            return &l->passages.items[i];
    return NULL;
}

/* Returns the passage that contains the byte offset `at`, or NULL. */
static const struct passage *passage_at(const struct section_locator *l, uint32_t at)
{
    for (size_t i = 0; i < l->passages.count; i++)
        if (at - l->passages.items[i].offset < l->passages.items[i].size_bytes)
            return &l->passages.items[i];
    return NULL;
}

/*
 * Returns the abstract, else the first passage with text under a heading, else the first with text
 * at all, or NULL.
 */
static const struct passage *find_opening_passage(const struct passages *passages)
{
    const struct passage *first = NULL;
    for (size_t i = 0; i < passages->count; i++)
        if (passages->items[i].word_counts[TEXT_ABSTRACT] > 0)
            return &passages->items[i];
    for (size_t i = 0; i < passages->count; i++) {
        const struct passage *p = &passages->items[i];
        if (!has_text(p))
            continue;
        if (p->section > 0)
            return p;
        if (first == NULL)
            first = p;
    }
    return first;
}

/* Is the passage in the acknowledgements, addresses, references or an IANA section? */
static bool is_boilerplate(const struct section_locator *l, const struct passage *p)
{
    static const char headings[] =
        "acknowledgements|acknowledgments|contributors|author's|authors'|editor's|editors'|iana";
    char title[RFC_TITLE_SIZE];
    struct slice number;
    if (!has_text(p) && p->word_counts[TEXT_HEADINGS] == 0)
        return true;
    while (p > l->passages.items && p->level != 1)
        p--;
    (void)text_sanitise(title, sizeof title, section_heading(l, p->section, &number));
    return rfc_kind_match_phrase(headings, title) > 0;
}

/* Should the hit show the start of the RFC? Not if a section clearly defines the queried name. */
static bool should_show_opening(const struct score *score, const struct defined *defined)
{
    return score->is_subject &&
           (defined == NULL || (!defined->is_certain && defined->strength < RFC_SCORE_HEADING));
}

/* Offers the section at which the hit must open, if there is one. Is that the start of the RFC? */
static bool offer_first_section(struct section_locator *l, const struct score *score,
                                const struct defined *defined)
{
    const struct passage *p = find_named_passage(l);
    const bool is_subject = p == NULL && should_show_opening(score, defined);
    size_t skipped = 0;
    if (is_subject) {
        p = find_opening_passage(&l->passages);
    } else if (p == NULL && defined != NULL) {
        p = passage_at(l, defined->offset);
        skipped = p != NULL ? defined->offset - p->offset : 0;
    }
    if (p != NULL)
        offer_passage(l, p->section, skipped == 0 ? skip_bare_headings(l, p) : p, skipped,
                      score->passage_scores[0]);
    return is_subject && p != NULL;
}

/* Offers the best passages, except those of a section that was offered before. */
static void offer_best_passages(struct section_locator *l, const struct score *score,
                                bool is_subject)
{
    const bool is_question = l->query->is_question, has_first = l->section_count > 0;
    for (size_t i = 0; i < score->passage_count; i++) {
        if (score->passages[i] >= l->passages.count)
            continue;
        const struct passage *p = &l->passages.items[score->passages[i]];
        if ((has_first && p->section == l->sections[0]) || (is_subject && is_boilerplate(l, p)))
            continue;
        /* For a question, the subsections compete on their own. */
        if (is_question)
            offer_passage(l, p->section, p, 0, score->passage_scores[i]);
        else if (l->section_count < HIT_SECTIONS_MAX)
            offer_passage(l, p->section, skip_bare_headings(l, p), 0, 0);
    }
}

/*
 * Sorts the sections after the first `fixed` by their sentences. The section that was first stays
 * among those shown, since its updates may decide the order of the hits. Returns its new index.
 */
static size_t sort_sections(struct section_locator *l, size_t fixed)
{
    const uint32_t ranked = l->sections[0];
    size_t at = 0;
    quotes_sort_sections(&l->quotes, l->sections + fixed, l->section_count - fixed);
    while (at + 1 < HIT_SECTIONS_MAX && l->sections[at] != ranked)
        at++;
    l->sections[at] = ranked;
    return at;
}

static void write_sections(struct section_locator *l, struct search_hit *hit)
{
    hit->section_count = DI_MIN(l->section_count, (size_t)HIT_SECTIONS_MAX);
    for (size_t i = 0; i < hit->section_count; i++) {
        struct hit_section *out = &hit->sections[i];
        struct slice number, title = section_heading(l, l->sections[i], &number);
        (void)text_sanitise(out->number, sizeof out->number, number);
        (void)text_sanitise(out->title, sizeof out->title, title);
    }
    quotes_write(&l->quotes, l->sections, hit);
}

static void fill_sections(struct section_locator *l, const struct score *score,
                          const struct defined *defined, struct search_hit *hit)
{
    l->rfc = hit->rfc;
    l->section_count = 0;
    fulltext_load_passages(l->index, l->rfc, &l->passages);
    read_headings(l);
    if (cards_open_text(l->index->cards, l->rfc, l->passages.text_bytes, &l->fd, &l->text_offset) !=
        DI_OK)
        l->fd = -1;
    quotes_init(&l->quotes, l->query, l->weights, hit->title);
    const bool is_subject = offer_first_section(l, score, defined);
    const size_t fixed = l->section_count;
    offer_best_passages(l, score, is_subject);
    /* If no section matched, show the start of the RFC. */
    const struct passage *first = l->section_count == 0 ? find_opening_passage(&l->passages) : NULL;
    if (first != NULL)
        offer_passage(l, first->section, first, 0, 0);
    if (l->query->is_question && l->section_count > 0)
        hit->ranked_section = sort_sections(l, fixed);
    write_sections(l, hit);
    quotes_fini(&l->quotes);
    if (l->fd >= 0)
        (void)close(l->fd);
    buf_fini(&l->file);
    l->text = (struct slice){0};
}

/*
 * Is the query just this RFC's number? Its hit then shows the beginning of the RFC, not where the
 * number occurs.
 */
static bool is_bare_rfc_query(const struct search_query *q, uint32_t rfc)
{
    return query_is_location(q) && query_names_rfc(q, rfc);
}

/* Finds the best passages for each score whose is_wanted flag is set. */
static void find_passages(struct fulltext *f, const struct search_query *q, const double *weights,
                          struct score *scores, const bool *is_wanted, size_t count)
{
    struct score wanted[SEARCH_LIMIT_MAX];
    size_t n = 0;
    for (size_t i = 0; i < count; i++)
        if (is_wanted[i])
            wanted[n++] = scores[i];
    sections_score(f, q, NULL, weights, wanted, n);
    for (size_t i = 0, k = 0; i < count; i++)
        if (is_wanted[i])
            scores[i] = wanted[k++];
}

/*
 * Copies the RFC's score from `known`. Returns whether its passages still need scoring. The RFC may
 * be missing from `known` if it ranked only through citations in other libraries.
 */
static bool copy_known_score(const struct search_query *q, const struct scores *known, uint32_t rfc,
                             struct score *out)
{
    /* An expensive query gets only one pass over the passages. */
    const bool may_score = !known->has_passages || !match_is_expensive(q);
    *out = (struct score){.rfc = rfc};
    if (is_bare_rfc_query(q, rfc))
        return false;
    for (size_t i = 0; i < known->count; i++)
        if (known->items[i].rfc == rfc) {
            *out = known->items[i];
            return out->text_score > 0 && out->passage_count == 0 && may_score;
        }
    return may_score;
}

void fulltext_locate_sections(struct fulltext *f, const struct search_query *q,
                              const struct scores *known, struct search_hit *const *hits,
                              size_t count)
{
    struct section_locator l = {.index = f, .query = q, .weights = known->weights};
    struct score scores[SEARCH_LIMIT_MAX];
    bool needs_passages[SEARCH_LIMIT_MAX] = {0};
    struct search_query loose = *q;
    double equal[QUERY_TERMS_MAX];
    db_batch_reads(&f->db, true);
    cards_batch_reads(f->cards, true);
    for (size_t i = 0; i < count; i++)
        needs_passages[i] = copy_known_score(q, known, hits[i]->rfc, &scores[i]);
    find_passages(f, q, known->weights, scores, needs_passages, count);
    /*
     * Retry unmatched hits with multi-word terms split: an RFC may be cited as "audio/ogg" although
     * these words are never adjacent in its own text.
     */
    const bool is_loosened = !match_is_expensive(q) && query_split_multiword_terms(&loose);
    for (size_t i = 0; i < count; i++)
        needs_passages[i] =
            is_loosened && scores[i].text_score == 0 && !is_bare_rfc_query(q, scores[i].rfc);
    for (size_t i = 0; i < loose.term_count; i++)
        equal[i] = 1.0 / (double)loose.term_count;
    find_passages(f, &loose, equal, scores, needs_passages, count);
    buf_init(&l.headings, HEADINGS_MAX);
    buf_init(&l.file, FULLTEXT_TEXT_MAX);
    for (size_t i = 0; i < count && db_can_continue(&f->db); i++) {
        l.query = needs_passages[i] ? &loose : q;
        l.weights = needs_passages[i] ? equal : known->weights;
        scores[i].is_subject &= query_may_be_subject(q);
        const bool is_whole = is_bare_rfc_query(q, hits[i]->rfc);
        fill_sections(&l, &scores[i], is_whole ? NULL : scores_find_definition(known, hits[i]->rfc),
                      hits[i]);
    }
    cards_batch_reads(f->cards, false);
    db_batch_reads(&f->db, false);
    buf_fini(&l.headings);
    passages_fini(&l.passages);
}
