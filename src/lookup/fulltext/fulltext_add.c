/*
 * Turns one text into rows of the full-text index. Run by the thread that updates it; a "parse"
 * thread may run pending_text_parse.
 */
#include "fulltext_impl.h"

#include "p2pdi/common/base/coding.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/text_file.h"
#include "p2pdi/lookup/cards/words.h"

#include <stdlib.h>
#include <string.h>

/*
 * A section is split into passages at the first empty line after this many bytes, or else after
 * twice as many.
 */
#define PASSAGE_BYTES 3000
/*
 * Bytes searched for words on each side of a link. Without a limit, each link in a long line would
 * scan the whole line.
 */
#define NEAR_BYTES 128

/*
 * How many words around a link are indexed as a description of its target. "TCP/IP" or "4.2.1" is
 * one word.
 */
struct word_window {
    unsigned words_before, words_after;
};
static const struct word_window citation_window = {4, 2}, section_window = {8, 3};

struct text_rows {
    const struct rfc_text *text;
    /*
     * The links being indexed: internal ones in the first pass, links to other RFCs in the second.
     */
    const struct rfc_link **links;
    size_t link_count, next_link;
    size_t link_words_budget;    /* bytes of link context that may still be indexed */
    struct slice remaining_text; /* starts at the next passage */
    size_t passage_count;
    uint32_t side_section_level; /* level of the enclosing is_side_section heading; 0: none */
    struct buf columns[TEXT_COLUMNS], passages, headings;
    struct buf scratch; /* collects consecutive lines of one column */
};

static void append_folded(struct buf *out, struct slice text, uint32_t *words)
{
    char *room = text.n == 0 ? NULL : buf_reserve(out, text.n + 1);
    if (room != NULL)
        buf_commit(out, words_fold(text, room, words));
}

/* ---- links ----------------------------------------------------------------------------------- */

/* Returns up to *wanted words from the end of a text, and subtracts their number from *wanted. */
static struct slice last_words(struct slice text, unsigned *wanted)
{
    size_t from = text.n;
    for (; from > 0 && *wanted > 0 && text.n - from < NEAR_BYTES; from--) {
        const bool begins_word = text.p[from - 1] != ' ' && (from == 1 || text.p[from - 2] == ' ');
        if (begins_word)
            --*wanted;
    }
    return (struct slice){text.p + from, text.n - from};
}

static struct slice first_words(struct slice text, unsigned wanted)
{
    text.n = DI_MIN(text.n, (size_t)NEAR_BYTES);
    struct slice rest = text;
    for (; wanted > 0 && rest.n > 0; wanted--)
        (void)slice_split(slice_trim(rest), ' ', &rest);
    return (struct slice){text.p, text.n - rest.n};
}

/* Appends the words around a link, and its label if that is a name such as [SMTP]. */
static void append_link_words(struct text_rows *a, const struct rfc_link *link,
                              struct word_window reach, struct buf *out, uint32_t *words)
{
    const struct rfc_line *line = &a->text->lines[link->line];
    const char *label = link->reference != NULL ? link->reference->label : "";
    struct slice parts[4] = {{0}};
    parts[1] = last_words((struct slice){line->text, link->from}, &reach.words_before);
    if (link->line > 0)
        parts[0] = last_words((struct slice){line[-1].text, line[-1].len}, &reach.words_before);
    parts[2] = first_words((struct slice){line->text + link->to, (size_t)(line->len - link->to)},
                           reach.words_after);
    if (strncmp(label, "RFC", 3) != 0 && !text_is_digit(label[0]))
        parts[3] = slice_of(label);
    for (size_t i = 0; i < 4 && parts[i].n <= a->link_words_budget; i++) {
        a->link_words_budget -= parts[i].n;
        append_folded(out, parts[i], words);
    }
}

static bool links_to_own_section(const struct rfc_text *t, const struct rfc_link *link)
{
    return link->kind == RFC_LINK_SECTION && link->rfc == 0 &&
           t->lines[link->line].part == RFC_PART_BODY;
}

/*
 * Does the link cite another RFC? Links in the header and boilerplate are ignored, since every
 * boilerplate cites the same few RFCs.
 */
static bool links_to_other_rfc(const struct rfc_text *t, const struct rfc_link *link)
{
    enum rfc_part part = t->lines[link->line].part;
    return link->rfc != 0 && link->rfc != t->rfc && link->rfc < CITED_END &&
           part != RFC_PART_BOILERPLATE && part != RFC_PART_HEAD;
}

static int compare_targets(const void *a, const void *b)
{
    const struct rfc_link *x = *(const struct rfc_link *const *)a;
    const struct rfc_link *y = *(const struct rfc_link *const *)b;
    if (x->rfc != y->rfc)
        return x->rfc < y->rfc ? -1 : 1;
    if (x->rfc == 0 && x->target_line != y->target_line)
        return x->target_line < y->target_line ? -1 : 1;
    if (x != y)
        return x < y ? -1 : 1;
    return 0;
}

static void choose_links(struct text_rows *a,
                         bool (*is_wanted)(const struct rfc_text *, const struct rfc_link *))
{
    a->link_count = 0;
    a->link_words_budget = a->text->size_bytes;
    for (size_t i = 0; i < a->text->link_count; i++)
        if (is_wanted(a->text, &a->text->links[i]))
            a->links[a->link_count++] = &a->text->links[i];
    qsort((void *)a->links, a->link_count, sizeof(const struct rfc_link *), compare_targets);
}

static void add_cite(struct db *db, int64_t row, uint32_t cited, uint32_t section)
{
    (void)db_run(db, "INSERT OR IGNORE INTO cite VALUES (?, ?, ?)", "uui", cited, section, row);
}

static void add_citations(struct db *db, struct text_rows *a, int64_t row)
{
    uint32_t words = 0;
    choose_links(a, links_to_other_rfc);
    buf_clear(&a->scratch);
    for (size_t i = 0; i < a->link_count && db_can_continue(db); i++) {
        const struct rfc_link *link = a->links[i];
        /* Skip the context of a link in the reference list, where it is just the end of a title. */
        if (link->kind == RFC_LINK_SECTION)
            add_cite(db, row, link->rfc, passage_section_key(link->section));
        else if (a->text->lines[link->line].part != RFC_PART_REFERENCES)
            append_link_words(a, link, citation_window, &a->scratch, &words);
        if (i + 1 < a->link_count && a->links[i + 1]->rfc == link->rfc)
            continue;
        add_cite(db, row, link->rfc, 0);
        db_fail(db, buf_status(&a->scratch));
        (void)db_run(db, "INSERT INTO called (rowid, words) VALUES (?, ?)", "it",
                     row << CITED_BITS | link->rfc, buf_slice(&a->scratch));
        buf_clear(&a->scratch);
    }
}

/* ---- passages -------------------------------------------------------------------------------- */

static enum text_column line_column(const struct rfc_line *line)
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

/* Appends and counts words. ASCII is copied unfolded, since FTS5 folds it just as we do. */
static void append_words(struct buf *out, struct slice text, uint32_t *words)
{
    if (words_count_ascii(text, words))
        buf_append(out, text.p, text.n);
    else
        append_folded(out, text, words);
}

/* Skips `count` lines at the start of a text, and returns their size. */
static uint32_t skip_lines(struct slice *text, uint32_t count)
{
    size_t before = text->n;
    for (uint32_t i = 0; i < count && text->n > 0; i++)
        (void)slice_split(*text, '\n', text);
    return (uint32_t)(before - text->n);
}

/*
 * Adds lines `first` to `end` - 1 as a passage. A non-zero text_at is the offset in the first line
 * at which the heading ends and body text begins.
 */
static void add_passage(struct text_rows *a, struct passage p, size_t first, size_t end,
                        size_t text_at)
{
    const struct rfc_text *t = a->text;
    const bool runs_on =
        text_at > 0 && first < end && line_column(&t->lines[first]) == TEXT_HEADINGS;
    if (runs_on) {
        const struct rfc_line *line = &t->lines[first];
        append_folded(&a->columns[TEXT_HEADINGS], (struct slice){line->text, text_at},
                      &p.word_counts[TEXT_HEADINGS]);
        append_folded(&a->columns[TEXT_BODY], slice_of(line->text + text_at),
                      &p.word_counts[TEXT_BODY]);
    }
    for (size_t i = runs_on ? first + 1 : first; i < end; i++) {
        const struct rfc_line *line = &t->lines[i];
        enum text_column c = line_column(line);
        buf_append(&a->scratch, line->text + line->indent, (size_t)(line->len - line->indent));
        buf_append_char(&a->scratch, ' ');
        if ((i + 1 == end || line_column(line + 1) != c) && buf_status(&a->scratch) == DI_OK) {
            append_words(&a->columns[c], buf_slice(&a->scratch), &p.word_counts[c]);
            buf_clear(&a->scratch);
        }
    }
    for (; a->next_link < a->link_count && a->links[a->next_link]->target_line < end;
         a->next_link++)
        append_link_words(a, a->links[a->next_link], section_window, &a->columns[TEXT_LINKS],
                          &p.word_counts[TEXT_LINKS]);
    uint32_t from = a->passage_count == 0 ? 1 : t->lines[first].source_line;
    uint32_t to =
        end < t->count ? t->lines[end].source_line : t->lines[t->count - 1].source_line + 1;
    p.size_bytes = skip_lines(&a->remaining_text, to > from ? to - from : 0);
    passages_append(&a->passages, &p);
    a->passage_count++;
}

/*
 * Returns the end of the passage that begins at line `first`. A short remainder of the section is
 * included in the passage.
 */
static size_t passage_end(const struct rfc_text *t, size_t first, size_t end)
{
    size_t bytes = 0, cut = 0;
    for (size_t i = first; i < end; i++) {
        const struct rfc_line *line = &t->lines[i];
        if (cut != 0 && bytes > PASSAGE_BYTES / 3)
            return cut;
        if (cut == 0 && bytes > PASSAGE_BYTES && line->len > 0 &&
            line->source_line != line[-1].source_line &&
            (line[-1].len == 0 || bytes > (size_t)2 * PASSAGE_BYTES)) {
            cut = i;
            bytes = 0;
        }
        bytes += (size_t)(line->len - line->indent);
    }
    return end;
}

/*
 * Is the section an appendix, or about security or privacy? Such sections mention many terms that
 * the main text defines.
 */
static bool is_side_section(const struct rfc_section *s, const char *folded_title)
{
    return s->is_appendix || strstr(folded_title, "security considerations") != NULL ||
           strstr(folded_title, "privacy considerations") != NULL;
}

/*
 * Adds a section's passages; section 0 is the text before the first heading. Returns false at the
 * end of the text.
 */
static bool add_section(struct text_rows *a, size_t number)
{
    const struct rfc_text *t = a->text;
    size_t first = 0, end = number < t->section_count ? t->sections[number].line : t->count;
    struct passage p = {0};
    if (number > 0) {
        const struct rfc_section *s = &t->sections[number - 1];
        char folded[RFC_TITLE_SIZE + 2];
        first = s->line;
        p.level = (uint32_t)s->depth + 1;
        p.section_key = passage_section_key(s->number);
        folded[words_fold(slice_of(s->title), folded, &p.word_counts[TEXT_TITLE])] = '\0';
        if (a->side_section_level >= p.level)
            a->side_section_level = 0;
        if (a->side_section_level == 0 && is_side_section(s, folded))
            a->side_section_level = p.level;
        p.is_side_section = a->side_section_level != 0;
        if (a->headings.len + sizeof *s < HEADINGS_MAX)
            buf_printf(&a->headings, "%s\t%s\n", s->number, s->title);
    }
    do {
        size_t next = a->passage_count + 1 < PASSAGES_MAX ? passage_end(t, first, end) : t->count;
        add_passage(a, p, first, next, p.level > 0 ? t->sections[number - 1].body_offset : 0);
        p.level = 0;
        first = next;
    } while (first < end);
    return first < t->count;
}

/* Fills the columns and passages of the text. Leaves the compressed headings in a->scratch. */
static enum di_err fill_columns(struct text_rows *a, const char *title)
{
    uint32_t words = 0;
    /* Preallocate the largest column, to avoid copying it as it grows. */
    (void)buf_reserve(&a->columns[TEXT_BODY], a->remaining_text.n);
    append_folded(&a->columns[TEXT_TITLE], slice_of(title), &words);
    passages_begin(&a->passages, a->remaining_text.n);
    choose_links(a, links_to_own_section);
    for (size_t i = 0;
         a->text->count > 0 && !rfc_text_is_cancelled(a->text, i) && add_section(a, i); i++)
        continue;
    return coding_encode(CODING_ZSTD, CODING_LEVEL_FAST, buf_bytes(&a->headings), a->headings.len,
                         &a->scratch);
}

void fulltext_add_text(struct fulltext *f, int64_t row, const struct pending_text *n)
{
    struct db *db = &f->db;
    struct text_rows *a = n->rows;
    db_fail(db, buf_status(&a->passages));
    db_fail(db, buf_status(&a->headings));
    for (enum text_column c = 0; c < TEXT_COLUMNS; c++)
        db_fail(db, buf_status(&a->columns[c]));
    (void)db_run(db,
                 "INSERT INTO texts (rowid, title, abstract, headings, body, rest, links)"
                 " VALUES (?, ?, ?, ?, ?, ?, ?)",
                 "itttttt", row, buf_slice(&a->columns[0]), buf_slice(&a->columns[1]),
                 buf_slice(&a->columns[2]), buf_slice(&a->columns[3]), buf_slice(&a->columns[4]),
                 buf_slice(&a->columns[5]));
    (void)db_run(db, "REPLACE INTO passages VALUES (?, ?, ?)", "ubb", a->text->rfc,
                 buf_slice(&a->passages), buf_slice(&a->scratch));
    add_citations(db, a, row);
}

static void each_buf(struct text_rows *a, void (*apply)(struct buf *))
{
    for (enum text_column c = 0; c < TEXT_COLUMNS; c++)
        apply(&a->columns[c]);
    apply(&a->passages);
    apply(&a->headings);
    apply(&a->scratch);
}

static void init_unbounded(struct buf *b)
{
    buf_init(b, SIZE_MAX / 2);
}

void pending_text_parse(void *new_text)
{
    struct pending_text *n = new_text;
    n->err = rfc_text_new_cancellable(n->rfc, pending_text_bytes(n), n->cancel, &n->parsed);
    n->plain_text = text_skip_bom(pending_text_bytes(n));
    if (n->err == DI_OK)
        definitions_extract(n);
    if (n->err != DI_OK)
        return;
    mentions_extract(n);
    n->rows = malloc(sizeof *n->rows);
    if (n->rows != NULL) {
        *n->rows = (struct text_rows){
            .text = n->parsed,
            .links = calloc(n->parsed->link_count + 1, sizeof(const struct rfc_link *)),
            .remaining_text = n->plain_text};
        each_buf(n->rows, init_unbounded);
    }
    n->err = n->rows != NULL && n->rows->links != NULL ? fill_columns(n->rows, n->title) : DI_NOMEM;
}

void pending_text_fini(struct pending_text *n)
{
    thread_join(&n->thread);
    if (n->rows != NULL) {
        each_buf(n->rows, buf_fini);
        free((void *)n->rows->links);
    }
    free(n->rows);
    rfc_text_free(n->parsed);
    buf_fini(&n->file);
    buf_fini(&n->definitions);
    buf_fini(&n->mentions);
}
