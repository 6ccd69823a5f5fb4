/*
 * Asks the full-text index which RFCs match a query, and how well (docs/SEARCH.md, "Ranking"). Run by
 * the thread that opened it.
 */
#include "fulltext_impl.h"

#include "p2pdi/common/base/array.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define CALLED_FEW 5  /* so many that others call so are scored though they lack a word */
#define SHORTLIST 200 /* so many of the best by their text have a chance, and by what others say */

void match_append(struct buf *out, const char *between, const struct query_term *t)
{
    /* Folded words have no quotes. */
    buf_printf(out, "%s\"%s\"%s", out->len > 0 ? between : "", t->words, t->is_prefix ? "*" : "");
}

const char *match_end(struct fulltext *f, struct buf *match)
{
    buf_append_char(match, '\0');
    db_fail(&f->db, buf_status(match));
    return buf_bytes(match);
}

void fulltext_define(struct fulltext *f, const char *name, fts5_extension_function function,
                     void *arg)
{
    fts5_api *api = NULL;
    sqlite3_stmt *stmt = db_ask(&f->db, "SELECT fts5(?)", "");
    if (stmt != NULL)
        (void)sqlite3_bind_pointer(stmt, 1, (void *)&api, "fts5_api_ptr", NULL);
    while (db_next(&f->db, stmt))
        continue;
    if (api == NULL || api->xCreateFunction(api, name, arg, function, NULL) != SQLITE_OK)
        db_fail(&f->db, DI_NOMEM);
}

/* ---- the score of a text --------------------------------------------------------------------- */

/* What is the same for all rows of one MATCH. */
struct weights {
    bool is_set;
    double of_heading;
    double of_term[QUERY_TERMS_MAX]; /* their sum is 1 */
    double mean_words[TEXT_COLUMNS];
};

static int count_row(const Fts5ExtensionApi *api, Fts5Context *fts, void *count)
{
    (void)api, (void)fts;
    ++*(int64_t *)count;
    return SQLITE_OK;
}

static int set_weights(const Fts5ExtensionApi *api, Fts5Context *fts, struct weights *w)
{
    sqlite3_int64 rows = 0, words = 0;
    int terms = api->xPhraseCount(fts), rc = api->xRowCount(fts, &rows);
    double sum = 0;
    for (int c = 0; c < TEXT_COLUMNS && rc == SQLITE_OK; c++) {
        rc = api->xColumnTotalSize(fts, c, &words);
        w->mean_words[c] = ((double)words + 1) / ((double)rows + 1);
    }
    for (int i = 0; i < terms && rc == SQLITE_OK; i++) {
        int64_t with = 0;
        if (terms > 1)
            rc = api->xQueryPhrase(fts, i, &with, count_row);
        w->of_term[i] = log1p((fabs((double)(rows - with)) + 0.5) / ((double)with + 0.5));
        sum += w->of_term[i];
    }
    for (int i = 0; i < terms; i++)
        w->of_term[i] /= sum;
    /* A section that has the whole query as its name is likely to define it. */
    w->of_heading = terms == 1 ? 0.7 : 0.2;
    w->is_set = true;
    return rc;
}

/* Returns the length of a column of this row, over the mean. */
static double length_of(const Fts5ExtensionApi *api, Fts5Context *fts, enum text_column c)
{
    const struct weights *w = api->xUserData(fts);
    int words = 0;
    (void)api->xColumnSize(fts, (int)c, &words);
    return words / w->mean_words[c];
}

static double score_term(const Fts5ExtensionApi *api, Fts5Context *fts, int term)
{
    double n[TEXT_COLUMNS] = {0};
    Fts5PhraseIter places;
    int column = -1, word = 0;
    (void)api->xPhraseFirst(fts, term, &places, &column, &word);
    for (; column >= 0 && column < TEXT_REST; api->xPhraseNext(fts, &places, &column, &word))
        n[column]++;
    const struct weights *w = api->xUserData(fts);
    double score = n[TEXT_BODY] / (n[TEXT_BODY] + 2) +
                   w->of_heading * n[TEXT_HEADINGS] / (n[TEXT_HEADINGS] + 1);
    if (n[TEXT_TITLE] > 0)
        score +=
            0.5 * n[TEXT_TITLE] / (n[TEXT_TITLE] + 0.25 + 0.75 * length_of(api, fts, TEXT_TITLE));
    if (n[TEXT_ABSTRACT] > 0)
        score += 0.5 * n[TEXT_ABSTRACT] /
                 (n[TEXT_ABSTRACT] + 0.5 + 0.5 * length_of(api, fts, TEXT_ABSTRACT));
    return score;
}

/* The SQL function score(texts). */
static void score_row(const Fts5ExtensionApi *api, Fts5Context *fts, sqlite3_context *result,
                      int argc, sqlite3_value **argv)
{
    struct weights *w = api->xUserData(fts);
    int rc = w->is_set ? SQLITE_OK : set_weights(api, fts, w);
    double score = 0;
    (void)argc, (void)argv;
    for (int i = 0; i < api->xPhraseCount(fts) && rc == SQLITE_OK; i++)
        score += w->of_term[i] * score_term(api, fts, i);
    if (rc == SQLITE_OK)
        sqlite3_result_int(result, 1 + (int)(1000 * score));
    else
        sqlite3_result_error_code(result, rc);
}

/* ---- a query --------------------------------------------------------------------------------- */

struct scoring {
    struct fulltext *f;
    struct weights weights;
    struct buf match;
    struct number_set rfcs;
    struct score *all; /* in the order of rfcs */
    size_t cap;
};

/* Finds or makes the score of an RFC. NULL: there is no memory. */
static struct score *score_of(struct scoring *s, uint32_t rfc)
{
    size_t i = number_set_place(&s->rfcs, rfc);
    if (number_set_has(&s->rfcs, rfc))
        return &s->all[i];
    if (!ARRAY_ROOM(s->all, s->rfcs.count, s->cap) || !number_set_add(&s->rfcs, rfc)) {
        db_fail(&s->f->db, DI_NOMEM);
        return NULL;
    }
    memmove(s->all + i + 1, s->all + i, (s->rfcs.count - 1 - i) * sizeof *s->all);
    s->all[i] = (struct score){.rfc = rfc};
    return &s->all[i];
}

static const char *match_terms(struct scoring *s, const struct query_term *terms, size_t count,
                               const char *between)
{
    buf_clear(&s->match);
    for (size_t i = 0; i < count; i++)
        match_append(&s->match, between, &terms[i]);
    return match_end(s->f, &s->match);
}

static void add_scores(struct scoring *s, sqlite3_stmt *rows)
{
    while (db_next(&s->f->db, rows)) {
        struct score *score = score_of(s, row_rfc(sqlite3_column_int64(rows, 0)));
        if (score != NULL)
            score->text += db_u32(rows, 1);
    }
}

/* Adds the scores of the texts that have these terms. */
static void score_texts(struct scoring *s, const struct query_term *terms, size_t count,
                        const char *between)
{
    s->weights.is_set = false;
    add_scores(
        s,
        db_ask(&s->f->db,
               "SELECT rowid, score(texts) FROM texts WHERE texts MATCH ? AND +rowid NOT IN dead",
               "s", match_terms(s, terms, count, between)));
}

/* Counts the texts that cite an RFC with all the words, in any order. */
static void count_called(struct scoring *s, const struct search_query *q)
{
    struct db *db = &s->f->db;
    buf_clear(&s->match);
    for (const struct query_term *t = q->terms; t < q->terms + q->count; t++)
        for (struct slice rest = slice_of(t->words); rest.p != NULL;) {
            struct slice word = slice_split(rest, ' ', &rest);
            buf_printf(&s->match, "\"%.*s\"%s ", (int)word.n, word.p,
                       t->is_prefix && rest.p == NULL ? "*" : "");
        }
    sqlite3_stmt *rows =
        db_ask(db, "SELECT rowid FROM called WHERE called MATCH ? AND rowid >> ? NOT IN dead", "su",
               match_end(s->f, &s->match), CITED_BITS);
    while (db_next(db, rows)) {
        struct score *score = score_of(s, db_u32(rows, 0) % CITED_END);
        if (score != NULL)
            score->called++;
    }
}

static int by_text(const void *a, const void *b)
{
    const struct score *x = a, *y = b;
    return x->text != y->text ? (x->text < y->text ? 1 : -1) : (x->rfc < y->rfc ? 1 : -1);
}

static int by_called(const void *a, const void *b)
{
    const struct score *x = a, *y = b;
    return x->called != y->called ? (x->called < y->called ? 1 : -1) : by_text(a, b);
}

/* Adds the best in that order, with the RFCs that have replaced them. */
static void shortlist(struct scoring *s, int (*order)(const void *, const void *), size_t most,
                      struct number_set *out)
{
    struct score *sorted = calloc(s->rfcs.count + 1, sizeof *sorted);
    size_t count = 0;
    db_fail(&s->f->db, sorted == NULL ? DI_NOMEM : DI_OK);
    for (size_t i = 0; i < s->rfcs.count && sorted != NULL; i++)
        if ((order == by_text ? s->all[i].text : s->all[i].called) > 0)
            sorted[count++] = s->all[i];
    if (count > most)
        qsort(sorted, count, sizeof *sorted, order);
    for (size_t i = 0; i < count && i < most; i++) {
        struct number_set heirs = {0};
        lineage_follow(cards_lineage(s->f->cards), sorted[i].rfc, LINEAGE_LATER, &heirs);
        number_set_add_all(out, &heirs);
        number_set_fini(&heirs);
    }
    free(sorted);
}

/*
 * Gives the RFCs that others call so most a score for the words that they have. RFC 1918 lacks only
 * the last of "private address ranges". The weights must be those of the query's terms.
 */
static void score_called(struct scoring *s, const struct search_query *q)
{
    struct number_set best = {0};
    /* What is quoted must be there. FTS5 would gather the words of a prefix anew for each row. */
    for (const struct query_term *t = q->terms; t < q->terms + q->count; t++)
        if (t->is_quoted || t->is_prefix)
            return;
    shortlist(s, by_called, CALLED_FEW, &best);
    const char *match = match_terms(s, q->terms, q->count, " OR ");
    for (size_t i = 0; i < best.count; i++) {
        const struct score *score = score_of(s, best.at[i]);
        if (score != NULL && score->text == 0 &&
            !lineage_is_obsolete(cards_lineage(s->f->cards), score->rfc))
            add_scores(s, db_ask(&s->f->db,
                                 "SELECT rowid, score(texts) FROM texts WHERE texts MATCH ?"
                                 " AND rowid = (SELECT row FROM doc WHERE rfc = ?)",
                                 "su", match, score->rfc));
    }
    number_set_fini(&best);
}

static uint32_t count_cited(struct fulltext *f, uint32_t rfc)
{
    struct number_set replaced = {0};
    int64_t count = 0;
    lineage_follow(cards_lineage(f->cards), rfc, LINEAGE_EARLIER, &replaced);
    for (size_t i = 0; i < replaced.count; i++)
        count += db_run(&f->db, "SELECT count FROM cited WHERE rfc = ?", "u", replaced.at[i]);
    number_set_fini(&replaced);
    return (uint32_t)count;
}

/* Returns whether a text has all the words. */
static bool score_all(struct scoring *s, const struct search_query *q)
{
    struct search_query loose;
    score_texts(s, q->terms, q->count, " AND ");
    bool has_all_words = s->rfcs.count > 0;
    if (!has_all_words && query_loosen(q, &loose))
        score_texts(s, loose.terms, loose.count, " AND ");
    if (s->rfcs.count == 0 && q->count > 1 && !q->has_quotes)
        score_texts(s, q->terms, q->count, " OR ");
    count_called(s, q);
    if (has_all_words && q->count > 1) {
        score_called(s, q);
        score_texts(s, &q->whole, 1, "");
    }
    return has_all_words;
}

void fulltext_scores(struct fulltext *f, const struct search_query *q, struct scores *out)
{
    struct scoring s = {.f = f};
    struct number_set best = {0};
    buf_init(&s.match, MATCH_MAX);
    fulltext_define(f, "score", score_row, &s.weights);
    db_script(&f->db, "BEGIN");
    fulltext_held(f, &out->held);
    out->has_all_words = q->count > 0 && score_all(&s, q);
    shortlist(&s, by_text, SHORTLIST, &best);
    shortlist(&s, by_called, SHORTLIST, &best);
    for (size_t i = 0; i < s.rfcs.count; i++)
        if (number_set_has(&best, s.all[i].rfc)) {
            s.all[i].cited = count_cited(f, s.all[i].rfc);
            (void)scores_add(out, s.all[i]);
        }
    db_end(&f->db);
    number_set_fini(&best);
    number_set_fini(&s.rfcs);
    free(s.all);
    buf_fini(&s.match);
}
