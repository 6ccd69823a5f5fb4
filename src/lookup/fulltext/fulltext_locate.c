/*
 * Finds the best sections of each hit, with their headings and a snippet. Run by the thread that
 * opened the index.
 */
#include "fulltext_impl.h"
#include "snippet.h"

#include "p2pdi/common/base/coding.h"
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

static unsigned find_terms_in(const struct search_query *q, struct slice text)
{
    struct slice found;
    unsigned terms = 0;
    for (unsigned more = 0; (more = query_find_next_term(q, &text, &found)) != 0;)
        terms |= more;
    return terms;
}

static bool has_text(const struct passage *p)
{
    return p->word_counts[TEXT_ABSTRACT] + p->word_counts[TEXT_BODY] > 0;
}

/*
 * Adds the passage's section to the hit. The snippet ignores the first `skipped` bytes of the
 * passage.
 */
static void add_section(struct section_locator *l, const struct passage *p, size_t skipped,
                        struct search_hit *hit)
{
    struct hit_section *out = &hit->sections[hit->section_count++];
    struct slice number, title = section_heading(l, p->section, &number);
    struct snippet_request request = {l->query, l->weights, 0, {0}};
    struct buf room;
    (void)text_sanitise(out->number, sizeof out->number, number);
    (void)text_sanitise(out->title, sizeof out->title, title);
    request.title_terms =
        find_terms_in(l->query, title) | find_terms_in(l->query, slice_of(hit->title));
    /* If the heading has no text of its own, take the snippet from its first subsection. */
    while (skipped == 0 && p->word_counts[TEXT_HEADINGS] > 0 && !has_text(p) &&
           p + 1 < l->passages.items + l->passages.count && p[1].level > p->level)
        p++;
    if (p->level > 0 && skipped == 0)
        request.heading = section_heading(l, p->section, &number);
    buf_init(&room, FULLTEXT_TEXT_MAX);
    struct slice text = read_passage(l, p, &room);
    if (skipped < text.n)
        text = (struct slice){text.p + skipped, text.n - skipped};
    db_fail(&l->index->db, snippet_write(&request, text, out));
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

/* Adds passage_score to the hit's last section, and re-sorts it, no higher than index `top`. */
static void rank_last_section(struct search_hit *hit, double passage_score, size_t top)
{
    size_t at = hit->section_count - 1;
    struct hit_section last = hit->sections[at];
    last.score += passage_score;
    for (; at > top && hit->sections[at - 1].score < last.score; at--)
        hit->sections[at] = hit->sections[at - 1];
    hit->sections[at] = last;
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

static void fill_sections(struct section_locator *l, const struct score *score,
                          const struct defined *defined, struct search_hit *hit)
{
    l->rfc = hit->rfc;
    fulltext_load_passages(l->index, l->rfc, &l->passages);
    read_headings(l);
    if (cards_open_text(l->index->cards, l->rfc, l->passages.text_bytes, &l->fd, &l->text_offset) !=
        DI_OK)
        l->fd = -1;
    const struct passage *first = find_opening_passage(&l->passages),
                         *named = find_named_passage(l);
    const bool is_subject = named == NULL && first != NULL && should_show_opening(score, defined);
    if (is_subject)
        named = first;
    if (named != NULL) {
        add_section(l, named, 0, hit);
    } else if (defined != NULL) {
        named = passage_at(l, defined->offset);
        if (named != NULL)
            add_section(l, named, defined->offset - named->offset, hit);
    }
    for (size_t i = 0; i < score->passage_count && hit->section_count < HIT_SECTIONS_MAX; i++) {
        if (score->passages[i] >= l->passages.count)
            continue;
        const struct passage *p = &l->passages.items[score->passages[i]];
        if ((named != NULL && p->section == named->section) || (is_subject && is_boilerplate(l, p)))
            continue;
        add_section(l, p, 0, hit);
        if (l->query->is_question)
            rank_last_section(hit, score->passage_scores[i], named != NULL ? 1 : 0);
    }
    /* If no section matched, show the start of the RFC. */
    if (hit->section_count == 0 && first != NULL)
        add_section(l, first, 0, hit);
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
    db_run_script(&f->db, "BEGIN"); /* otherwise each statement locks the file */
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
    db_end(&f->db);
    buf_fini(&l.headings);
    passages_fini(&l.passages);
}
