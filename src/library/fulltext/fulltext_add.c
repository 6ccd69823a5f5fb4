/* Turns one text into rows of the full-text index. Run by the thread that updates it. */
#include "fulltext_impl.h"

#include "p2pdi/common/base/coding.h"
#include "p2pdi/common/rfc/head.h"

#include <stdlib.h>
#include <string.h>

/* So many words around a citation tell what the text calls the RFC. "TCP/IP" or "4.2.1" is one. */
#define WORDS_BEFORE 4
#define WORDS_AFTER 2
#define NEAR_BYTES 256 /* no farther, or each link in a long line would cost that line */

static void append_folded(struct buf *out, struct slice text, uint32_t *words)
{
    char *room = text.n == 0 ? NULL : buf_reserve(out, text.n + 1);
    if (room != NULL)
        buf_commit(out, query_fold(text, room, words));
}

static struct slice held_by(const struct buf *b)
{
    return (struct slice){buf_bytes(b), b->len};
}

/* FTS5 folds ASCII as we do, so most text needs only to have its words counted. */
static void append_words(struct buf *out, struct slice text, uint32_t *words)
{
    if (query_count_ascii(text, words))
        buf_append(out, text.p, text.n);
    else
        append_folded(out, text, words);
}

static enum text_column column_of(const struct rfc_line *line)
{
    switch (line->part) {
    case RFC_PART_BODY:
        return TEXT_BODY;
    case RFC_PART_HEADING:
        return TEXT_HEADINGS;
    case RFC_PART_ABSTRACT:
        return TEXT_ABSTRACT;
    default:
        return TEXT_REST;
    }
}

/* Takes that many lines off the front of a text, and returns their size. */
static size_t take_lines(struct slice *text, uint32_t count)
{
    size_t before = text->n;
    for (uint32_t i = 0; i < count && text->n > 0; i++)
        (void)slice_split(*text, '\n', text);
    return before - text->n;
}

/*
 * Passage 0 is what stands before the first heading. `rest` is the text from this passage on, and
 * `run` gathers lines of one column.
 */
static void add_passage(const struct rfc_text *t, size_t number, struct buf columns[TEXT_COLUMNS],
                        struct slice *rest, struct buf *run, struct buf *passages)
{
    const struct rfc_section *section = number == 0 ? NULL : &t->sections[number - 1];
    size_t first = number == 0 ? 0 : section->line;
    size_t end = number < t->section_count ? t->sections[number].line : t->count;
    uint32_t words[TEXT_COLUMNS] = {0};
    for (size_t i = first; i < end; i++) {
        const struct rfc_line *line = &t->lines[i];
        enum text_column c = column_of(line);
        buf_append(run, line->text + line->indent, (size_t)(line->len - line->indent));
        buf_append_char(run, ' ');
        if ((i + 1 == end || column_of(line + 1) != c) && buf_status(run) == DI_OK) {
            append_words(&columns[c], held_by(run), &words[c]);
            buf_clear(run);
        }
    }
    uint32_t from = number == 0 ? 1 : t->lines[first].source;
    uint32_t to = end < t->count ? t->lines[end].source : t->lines[t->count - 1].source + 1;
    buf_printf(passages, "%u\t%u\t%u\t%u\t%zu\t%s\t%s\n", words[TEXT_ABSTRACT],
               words[TEXT_HEADINGS], words[TEXT_BODY], words[TEXT_REST],
               take_lines(rest, to - from), number == 0 ? "" : section->number,
               number == 0 ? "" : section->title);
}

static void add_text(struct fulltext *f, int64_t row, const char *title, const struct rfc_text *t,
                     struct slice bytes, struct buf *packed)
{
    struct buf columns[TEXT_COLUMNS], run, plain, passages;
    struct slice rest = titles_plain(bytes, &plain);
    uint32_t words = 0;
    for (enum text_column c = 0; c < TEXT_COLUMNS; c++)
        buf_init(&columns[c], SIZE_MAX / 2);
    (void)buf_reserve(&columns[TEXT_BODY], bytes.n); /* or it is copied whenever it grows */
    buf_init(&run, SIZE_MAX / 2);
    buf_init(&passages, PASSAGES_MAX / 2); /* those that do not fit count as the last that does */
    buf_printf(&passages, "%zu\n", rest.n);
    append_folded(&columns[TEXT_TITLE], slice_of(title), &words);
    for (size_t i = 0; i <= t->section_count && t->count > 0; i++)
        add_passage(t, i, columns, &rest, &run, &passages);
    db_fail(&f->db, buf_status(&run));
    for (enum text_column c = 0; c < TEXT_COLUMNS; c++)
        db_fail(&f->db, buf_status(&columns[c]));
    (void)db_run(&f->db,
                 "INSERT INTO texts (rowid, title, abstract, headings, body, rest)"
                 " VALUES (?, ?, ?, ?, ?, ?)",
                 "ittttt", row, held_by(&columns[0]), held_by(&columns[1]), held_by(&columns[2]),
                 held_by(&columns[3]), held_by(&columns[4]));
    db_fail(&f->db, coding_encode(CODING_ZSTD, CODING_LEVEL_FAST, buf_bytes(&passages),
                                  passages.len, packed));
    for (enum text_column c = 0; c < TEXT_COLUMNS; c++)
        buf_fini(&columns[c]);
    buf_fini(&run);
    buf_fini(&plain);
    buf_fini(&passages);
}

/* ---- citations ------------------------------------------------------------------------------- */

/* Returns the last words of a text, and takes their number off *wanted. */
static struct slice last_words(struct slice text, unsigned *wanted)
{
    size_t from = text.n;
    for (; from > 0 && *wanted > 0 && text.n - from < NEAR_BYTES; from--)
        *wanted -= text.p[from - 1] != ' ' && (from == 1 || text.p[from - 2] == ' ');
    return (struct slice){text.p + from, text.n - from};
}

static struct slice first_words(struct slice text, unsigned wanted)
{
    text.n = text.n < NEAR_BYTES ? text.n : NEAR_BYTES;
    struct slice rest = text;
    for (; wanted > 0 && rest.n > 0; wanted--)
        (void)slice_split(slice_trim(rest), ' ', &rest);
    return (struct slice){text.p, text.n - rest.n};
}

/* Appends the words around a citation, and its label if that is a name such as [SMTP]. */
static void append_calling(const struct rfc_text *t, const struct rfc_link *link, struct buf *out)
{
    const struct rfc_line *line = &t->lines[link->line];
    unsigned before = WORDS_BEFORE;
    uint32_t words = 0;
    append_folded(out, last_words((struct slice){line->text, link->from}, &before), &words);
    if (link->line > 0)
        append_folded(out, last_words((struct slice){line[-1].text, line[-1].len}, &before),
                      &words);
    const struct slice after = {line->text + link->to, (size_t)(line->len - link->to)};
    append_folded(out, first_words(after, WORDS_AFTER), &words);
    const char *label = link->reference != NULL ? link->reference->label : "";
    if (strncmp(label, "RFC", 3) != 0 && !text_is_digit(label[0]))
        append_folded(out, slice_of(label), &words);
}

/* Every RFC's boilerplate cites the same few. */
static bool is_citation(const struct rfc_text *t, const struct rfc_link *link)
{
    enum rfc_part part = t->lines[link->line].part;
    return link->kind == RFC_LINK_CITATION && link->rfc != 0 && link->rfc != t->rfc &&
           link->rfc < CITED_END && part != RFC_PART_BOILERPLATE && part != RFC_PART_HEAD;
}

static int by_cited(const void *a, const void *b)
{
    const struct rfc_link *x = *(const struct rfc_link *const *)a;
    const struct rfc_link *y = *(const struct rfc_link *const *)b;
    return (x->rfc > y->rfc) - (x->rfc < y->rfc);
}

static void add_citations(struct fulltext *f, int64_t row, const struct rfc_text *t)
{
    const struct rfc_link **links = calloc(t->link_count + 1, sizeof(const struct rfc_link *));
    size_t count = 0;
    struct buf words;
    if (links == NULL) {
        db_fail(&f->db, DI_NOMEM);
        return;
    }
    for (size_t i = 0; i < t->link_count; i++)
        if (is_citation(t, &t->links[i]))
            links[count++] = &t->links[i];
    qsort((void *)links, count, sizeof(const struct rfc_link *), by_cited);
    buf_init(&words, FULLTEXT_TEXT_MAX);
    for (size_t i = 0; i < count && db_goes_on(&f->db); i++) {
        uint32_t cited = links[i]->rfc;
        /* In the list of references, the words before the number are the end of a title. */
        if (t->lines[links[i]->line].part != RFC_PART_REFERENCES)
            append_calling(t, links[i], &words);
        if (i + 1 < count && links[i + 1]->rfc == cited)
            continue;
        (void)db_run(&f->db, "INSERT INTO cite VALUES (?, ?)", "ui", cited, row);
        (void)db_run(&f->db, "INSERT INTO called (rowid, words) VALUES (?, ?)", "it",
                     row << CITED_BITS | cited, held_by(&words));
        buf_clear(&words);
    }
    buf_fini(&words);
    free((void *)links);
}

void fulltext_add(struct fulltext *f, int64_t row, const char *title, struct slice bytes,
                  struct buf *passages)
{
    struct rfc_text *t = NULL;
    enum di_err err = rfc_text_new(row_rfc(row), bytes, &t);
    db_fail(&f->db, err);
    if (err != DI_OK)
        return;
    add_text(f, row, title, t, bytes, passages);
    add_citations(f, row, t);
    rfc_text_free(t);
}
