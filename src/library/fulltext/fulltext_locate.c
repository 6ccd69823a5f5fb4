/*
 * Finds the best passage of each result by the places of the words in the index, and reads a line of
 * context from there. Run by the thread that opened the index.
 */
#include "fulltext_impl.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/coding.h"
#include "p2pdi/common/rfc/head.h"

#include <stdlib.h>
#include <string.h>

#define LEAD_BYTES 50 /* of context before the first word that matches */

struct passage {
    uint32_t words[TEXT_COLUMNS];
    size_t from, size_bytes;
    struct slice number, title;
    double score;
};

struct locating {
    struct fulltext *f;
    const struct search_query *query;
    struct search_hit *const *hits;
    size_t count;
    struct buf unpacked; /* the passages of one text */
    size_t text_bytes;
    struct passage *at;
    size_t passage_count, cap;
};

static uint32_t take_number(struct slice *line)
{
    uint32_t n = 0;
    return text_parse_u32(slice_split(*line, '\t', line), UINT32_MAX / 2, &n) ? n : 0;
}

static void read_passages(struct locating *l, uint32_t rfc)
{
    struct db *db = &l->f->db;
    sqlite3_stmt *row = db_ask(db, "SELECT packed FROM passages WHERE rfc = ?", "u", rfc);
    buf_clear(&l->unpacked);
    while (db_next(db, row))
        if (coding_decode(sqlite3_column_blob(row, 0), (size_t)sqlite3_column_bytes(row, 0),
                          &l->unpacked) == DI_PROTOCOL)
            db_fail(db, DI_CORRUPT);
    struct slice rest = {buf_bytes(&l->unpacked), l->unpacked.len};
    struct slice size = slice_split(rest, '\n', &rest);
    size_t from = 0;
    l->text_bytes = take_number(&size);
    l->passage_count = 0;
    while (rest.n > 0 && ARRAY_ROOM(l->at, l->passage_count, l->cap)) {
        struct slice line = slice_split(rest, '\n', &rest);
        struct passage *p = &l->at[l->passage_count++];
        *p = (struct passage){.from = from};
        for (enum text_column c = TEXT_ABSTRACT; c < TEXT_COLUMNS; c++)
            p->words[c] = take_number(&line);
        p->size_bytes = take_number(&line);
        p->number = slice_split(line, '\t', &p->title);
        from += p->size_bytes;
    }
}

/* What n places of a term in that column of a passage are worth. */
static double worth(const struct passage *p, int column, double n)
{
    if (column == TEXT_HEADINGS) /* the more of the heading it is, the better */
        return 0.8 + 0.8 / p->words[column];
    double often = n / (n + 0.6 + p->words[column] / 400.0);
    return column == TEXT_REST ? 0.05 * often : often;
}

/* The places of a term come in the order of the columns, and in each in the order of the text. */
static void score_term(struct locating *l, const Fts5ExtensionApi *api, Fts5Context *fts, int term,
                       double weight)
{
    Fts5PhraseIter places;
    int column = -1, word = 0;
    (void)api->xPhraseFirst(fts, term, &places, &column, &word);
    for (int c = TEXT_ABSTRACT; c < TEXT_COLUMNS; c++) {
        int64_t end = 0;
        while (column >= 0 && column < c)
            api->xPhraseNext(fts, &places, &column, &word);
        for (struct passage *p = l->at; p < l->at + l->passage_count && column == c; p++) {
            unsigned n = 0;
            for (end += p->words[c]; column == c && word < end; n++)
                api->xPhraseNext(fts, &places, &column, &word);
            if (n > 0 && p->words[c] > 0)
                p->score += weight * worth(p, c, n);
        }
    }
}

/* Where no word matches, the first passage that says something will do. */
static const struct passage *best_passage(const struct locating *l)
{
    const struct passage *best = NULL;
    for (const struct passage *p = l->at; p < l->at + l->passage_count; p++)
        if (best == NULL ? p->score > 0 || p->words[TEXT_ABSTRACT] + p->words[TEXT_BODY] > 0
                         : p->score > best->score)
            best = p;
    return best;
}

/* ---- a line of context ----------------------------------------------------------------------- */

/* Reads the whole file only if it is a link, has changed, or must be decoded. */
static void read_passage(const struct locating *l, const struct passage *p, uint32_t rfc,
                         struct buf *out)
{
    struct buf file, plain;
    if (cards_read_part(l->f->cards, rfc, l->text_bytes, p->from, p->size_bytes, out) == DI_OK)
        return;
    buf_init(&file, FULLTEXT_TEXT_MAX);
    bool is_read = cards_read_text(l->f->cards, rfc, &file) == DI_OK;
    struct slice text = titles_plain((struct slice){buf_bytes(&file), file.len}, &plain);
    if (is_read && p->from <= text.n && p->size_bytes <= text.n - p->from)
        buf_append(out, text.p + p->from, p->size_bytes);
    buf_fini(&plain);
    buf_fini(&file);
}

/* Joins the lines behind the heading, with single blanks. */
static void join_lines(const struct rfc_text *t, bool has_heading, struct buf *out)
{
    size_t first = 0;
    while (has_heading && first < t->count && t->lines[first].len > 0)
        first++;
    for (size_t i = first < t->count ? first : 0; i < t->count; i++)
        for (struct slice rest = slice_of(t->lines[i].text); rest.n > 0;) {
            struct slice word = slice_split(rest, ' ', &rest);
            buf_append(out, word.p, word.n);
            bool is_broken = rest.n == 0 && word.n > 1 && word.p[word.n - 1] == '-';
            if (word.n > 0 && !is_broken)
                buf_append_char(out, ' ');
        }
}

/* Returns the place from which the most different terms stand within one line. */
static size_t best_place(const struct search_query *q, struct slice text)
{
    struct slice rest = text, found, other;
    size_t best = 0;
    int most = 0;
    while (most < (int)q->count && query_find(q, &rest, &found) >= 0) {
        size_t left = text.n - (size_t)(found.p - text.p), room = HIT_TEXT_SIZE / 3;
        struct slice near = {found.p, left < found.n + room ? left : found.n + room};
        unsigned terms = 0;
        for (int term = 0; (term = query_find(q, &near, &other)) >= 0;)
            terms |= 1U << term;
        if (__builtin_popcount(terms) > most) {
            most = __builtin_popcount(terms);
            best = (size_t)(found.p - text.p);
        }
    }
    return best;
}

/* Begins with the sentence if that is near, and ends with a word. */
static void cut_line(struct slice text, size_t place, char out[HIT_TEXT_SIZE])
{
    size_t from = place;
    while (from > 0 && place - from < LEAD_BYTES &&
           (from < 2 || memcmp(text.p + from - 2, ". ", 2) != 0))
        from--;
    bool is_inside = from > 0 && place - from == LEAD_BYTES;
    while (is_inside && from < place && text.p[from - 1] != ' ')
        from++;
    size_t lead = is_inside ? text_clean(out, HIT_TEXT_SIZE, SLICE("...")) : 0;
    size_t len = text_clean(out + lead, HIT_TEXT_SIZE - lead - 3,
                            slice_trim((struct slice){text.p + from, text.n - from}));
    char *blank = strrchr(out, ' ');
    if (len + 1 < text.n - from)
        memcpy(blank != NULL ? blank : out + lead + len, "...", 4);
}

static void read_context(struct locating *l, const struct passage *p, struct search_hit *hit)
{
    struct buf bytes, joined;
    struct rfc_text *t = NULL;
    buf_init(&bytes, 2 * FULLTEXT_TEXT_MAX); /* decoding may double a text */
    buf_init(&joined, FULLTEXT_TEXT_MAX);
    read_passage(l, p, hit->rfc, &bytes);
    if (bytes.len > 0 &&
        rfc_text_new(hit->rfc, (struct slice){buf_bytes(&bytes), bytes.len}, &t) == DI_OK) {
        join_lines(t, p > l->at, &joined);
        struct slice text = {buf_bytes(&joined), joined.len};
        cut_line(text, best_place(l->query, text), hit->text);
    }
    rfc_text_free(t);
    buf_fini(&joined);
    buf_fini(&bytes);
}

static void describe(struct locating *l, struct search_hit *hit)
{
    const struct passage *p = best_passage(l);
    if (p == NULL)
        return;
    (void)text_clean(hit->section, sizeof hit->section, p->number);
    (void)text_clean(hit->section_title, sizeof hit->section_title, p->title);
    /* A heading may have nothing but subsections under it. */
    while (p->words[TEXT_HEADINGS] > 0 && p->words[TEXT_BODY] == 0 &&
           p + 1 < l->at + l->passage_count)
        p++;
    read_context(l, p, hit);
}

/* The SQL function locate(texts). The whole query is the last phrase, and counts as all others. */
static void locate_row(const Fts5ExtensionApi *api, Fts5Context *fts, sqlite3_context *result,
                       int argc, sqlite3_value **argv)
{
    struct locating *l = api->xUserData(fts);
    uint32_t rfc = row_rfc(api->xRowid(fts));
    (void)result, (void)argc, (void)argv;
    read_passages(l, rfc);
    for (int i = 0; i < api->xPhraseCount(fts); i++)
        score_term(l, api, fts, i, (size_t)i == l->query->count ? i : 1);
    for (size_t i = 0; i < l->count; i++)
        if (l->hits[i]->rfc == rfc && l->hits[i]->text[0] == '\0')
            describe(l, l->hits[i]);
}

/* Describes those hits that have no text yet, and in which a term stands. */
static void locate(struct locating *l, const struct search_query *q)
{
    struct buf match, sql;
    size_t lacking = 0;
    l->query = q;
    buf_init(&match, MATCH_MAX);
    buf_init(&sql, MATCH_MAX);
    for (size_t i = 0; i < q->count; i++)
        match_append(&match, " OR ", &q->terms[i]);
    if (q->count > 1)
        match_append(&match, " OR ", &q->whole);
    /* With "+", FTS5 passes all rows once. Else it gathers the words of a prefix for each hit. */
    buf_printf(&sql,
               "SELECT locate(texts) FROM texts WHERE texts MATCH ? AND %srowid IN"
               " (SELECT row FROM doc WHERE rfc IN (",
               memchr(buf_bytes(&match), '*', match.len) != NULL ? "+" : "");
    for (size_t i = 0; i < l->count; i++)
        if (l->hits[i]->text[0] == '\0')
            buf_printf(&sql, "%s%u", lacking++ > 0 ? ", " : "", l->hits[i]->rfc);
    buf_append_str(&sql, "))");
    if (lacking > 0 && q->count > 0)
        db_run_once(&l->f->db, match_end(l->f, &sql), match_end(l->f, &match));
    buf_fini(&sql);
    buf_fini(&match);
}

void fulltext_locate(struct fulltext *f, const struct search_query *q,
                     struct search_hit *const *hits, size_t count)
{
    struct locating l = {.f = f, .hits = hits, .count = count};
    struct search_query loose;
    buf_init(&l.unpacked, PASSAGES_MAX);
    fulltext_define(f, "locate", locate_row, &l);
    locate(&l, q);
    if (query_loosen(q, &loose))
        locate(&l, &loose);
    for (size_t i = 0; i < count; i++)
        if (hits[i]->text[0] == '\0') {
            read_passages(&l, hits[i]->rfc);
            describe(&l, hits[i]);
        }
    buf_fini(&l.unpacked);
    free(l.at);
}
