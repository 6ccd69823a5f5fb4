/*
 * Builds FTS5 match expressions. They contain only folded words, so user input is never parsed as
 * syntax.
 */
#include "fulltext_impl.h"

#define LIGHT_WORDS_MAX 24

bool match_is_expensive(const struct search_query *q)
{
    size_t words = 0;
    for (size_t i = 0; i < q->term_count; i++)
        words += q->forms[i].is_prefix ? LIGHT_WORDS_MAX + 1 : q->forms[i].word_count;
    return words > LIGHT_WORDS_MAX;
}

void match_append_any_form(struct buf *out, const struct search_query *q, const bool *forms)
{
    const char *between = "";
    for (size_t i = 0; i < q->form_count; i++)
        if (forms == NULL || forms[i]) {
            buf_printf(out, "%s\"%s\"%s", between, query_form_words(q, i),
                       q->forms[i].is_prefix ? "*" : "");
            between = " OR ";
        }
}

/*
 * Appends the words of a form one by one: the table `called` stores no positions, so it cannot
 * match phrases.
 */
static void append_words(struct buf *out, const struct search_query *q, size_t form)
{
    for (struct slice rest = slice_of(query_form_words(q, form)); rest.p != NULL;) {
        struct slice word = slice_split(rest, ' ', &rest);
        buf_printf(out, " \"%.*s\"%s", (int)word.n, word.p,
                   q->forms[form].is_prefix && rest.p == NULL ? "*" : "");
    }
}

void match_append_citations(struct buf *out, const struct search_query *q, const bool *forms,
                            unsigned terms)
{
    const char *between = "(";
    for (size_t term = 0; term < q->term_count; term++) {
        if ((terms >> term & 1) == 0)
            continue;
        buf_append_str(out, between);
        between = " AND (";
        append_words(out, q, term);
        for (size_t i = q->term_count; i < q->form_count; i++)
            if ((q->forms[i].terms >> term & 1) != 0 && (forms == NULL || forms[i])) {
                buf_append_str(out, " OR");
                append_words(out, q, i);
            }
        buf_append_char(out, ')');
    }
}

const char *match_finish(struct fulltext *f, struct buf *match)
{
    buf_append_char(match, '\0');
    db_fail(&f->db, buf_status(match));
    return buf_bytes(match);
}

/* Pass `f` as the user data, since a prepared statement would keep the `arg` of an earlier call. */
void match_register_function(struct fulltext *f, const char *name, fts5_extension_function function,
                             void *arg)
{
    fts5_api *api = NULL;
    f->match_arg = arg;
    sqlite3_stmt *stmt = db_query(&f->db, "SELECT fts5(?)", "");
    if (stmt != NULL)
        (void)sqlite3_bind_pointer(stmt, 1, (void *)&api, "fts5_api_ptr", NULL);
    while (db_next_row(&f->db, stmt))
        continue;
    if (api == NULL || api->xCreateFunction(api, name, f, function, NULL) != SQLITE_OK)
        db_fail(&f->db, DI_NOMEM);
}

void *match_arg(const Fts5ExtensionApi *api, Fts5Context *fts)
{
    return ((struct fulltext *)api->xUserData(fts))->match_arg;
}

bool row_is_dead(struct fulltext *f, int64_t row)
{
    return db_run(&f->db, "SELECT 1 FROM dead WHERE row = ?", "i", row) != 0;
}
