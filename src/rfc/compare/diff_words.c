/* Splits sections into paragraphs, and merges two texts into one with the changes marked. Pure. */
#include "diff_impl.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/notes/word_diff.h"
#include "p2pdi/rfc/text/blocks.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <stdlib.h>
#include <string.h>

/*
 * Up to this many equal words between longer changes are treated as a chance match, and count as
 * changed.
 */
#define CHANCE_MATCH_WORDS_MAX 3

/* ---- paragraphs ------------------------------------------------------------------------------ */

static bool has_only_vertical_bars(const struct rfc_line *l)
{
    return l->text[strspn(l->text, " |")] == '\0';
}

enum di_err diff_find_paragraphs(struct diff_text *t)
{
    const struct rfc_line *lines = t->text->lines;
    struct rfc_block *blocks = NULL;
    size_t count = 0;

    t->continues_paragraph = calloc(t->text->count + 1, sizeof(*t->continues_paragraph));

    const enum di_err err =
        t->continues_paragraph == NULL ? DI_NOMEM : rfc_blocks_find(t->text, &blocks, &count);

    for (size_t i = 0; i < count; i++)
        for (size_t line = blocks[i].line + 1; line < blocks[i].end; line++)
            t->continues_paragraph[line] = blocks[i].kind != RFC_BLOCK_PREFORMATTED &&
                                           !has_only_vertical_bars(&lines[line]) &&
                                           !has_only_vertical_bars(&lines[line - 1]);
    free(blocks);
    return err;
}

void diff_append_part(struct buf *out, const struct diff_part *p, bool has_heading)
{
    const struct diff_text *t = p->owner;
    const struct rfc_section *s = p->section;
    const struct rfc_line *lines = t->text->lines;
    const size_t first = s->line + (has_heading || s->body_offset > 0 ? 0 : s->heading_lines);
    size_t end = p->end_line;

    while (end > first && lines[end - 1].len == 0)
        end--;
    for (size_t i = first; i < end; i++) {
        const char *text = lines[i].text + (i == s->line && !has_heading ? s->body_offset : 0);

        if (lines[i].part == RFC_PART_CONTENTS && s->number[0] == '\0' &&
            (lines[i].len == 0 || lines[i].text[lines[i].len - 1] != '.' ||
             is_toc_entry(&lines[i]) || text_is_digit(*line_after_indent(&lines[i]))))
            continue;
        if (i > first && t->continues_paragraph[i]) {
            buf_append_str(out, rfc_line_joins_next(&lines[i - 1]) ? "" : " ");
            text += strspn(text, " |");
        } else if (out->len > 0) {
            buf_append_str(out, i == first && lines[i].len > 0 ? "\n\n" : "\n");
        }
        buf_append_str(out, text);
    }
}

/* ---- words ----------------------------------------------------------------------------------- */

struct word_list {
    struct word {
        struct slice prefix, text; /* `prefix` is the white space and bullets before the word */
    } *words;
    uint64_t *hashes;
    bool *is_unchanged;
    size_t count, cap;
};

static void word_list_fini(struct word_list *s)
{
    free(s->words);
    free(s->hashes);
    free(s->is_unchanged);
}

static bool begins_line(const struct word_list *s, size_t i)
{
    return i == 0 || i >= s->count ||
           memchr(s->words[i].prefix.p, '\n', s->words[i].prefix.n) != NULL;
}

/* Skips white space, and bars and bullets at the left margin, whose style differs between RFCs. */
static const char *skip_word_prefix(const char *p, const char *end, bool is_margin)
{
    for (; p < end; p++) {
        const bool is_bullet =
            end - p > 2 && strchr("o*-+", *p) != NULL && memcmp(p + 1, "  ", 2) == 0;

        if (*p != ' ' && *p != '\n' && !(is_margin && (*p == '|' || is_bullet)))
            break;
        is_margin |= *p == '\n';
    }
    return p;
}

static bool split_words(struct slice text, struct word_list *s)
{
    for (const char *p = text.p, *end = p + text.n, *lead = p; p < end; lead = p) {
        const char *word = p = skip_word_prefix(p, end, p == text.p);

        while (p < end && *p != ' ' && *p != '\n')
            p++;
        if (!ARRAY_ROOM(s->words, s->count, s->cap))
            return false;
        if (p > word)
            s->words[s->count++] =
                (struct word){{lead, (size_t)(word - lead)}, {word, (size_t)(p - word)}};
    }
    s->hashes = calloc(s->count + 1, sizeof(*s->hashes));
    s->is_unchanged = calloc(s->count + 1, sizeof(*s->is_unchanged));
    for (size_t i = 0; i < s->count && s->hashes != NULL; i++)
        s->hashes[i] = word_diff_hash_word(s->words[i].text);
    return s->hashes != NULL && s->is_unchanged != NULL;
}

/* Counts the consecutive changed words from index `from` on. */
static size_t count_changed_words(const struct word_list *s, size_t from)
{
    size_t end = from;

    while (end < s->count && !s->is_unchanged[end])
        end++;
    return end - from;
}

/*
 * Marks short runs of unchanged words between longer changes as changed too. Returns the number of
 * words that remain unchanged.
 */
static size_t drop_chance_matches(struct word_list *a, struct word_list *b)
{
    size_t kept = 0, before = 0; /* the length of the last change */

    for (size_t i = 0, k = 0; i < a->count || k < b->count;) {
        size_t n = 0;

        while (a->is_unchanged[i + n] && b->is_unchanged[k + n])
            n++;

        const size_t removed = count_changed_words(a, i + n), added = count_changed_words(b, k + n);
        const size_t after = DI_MAX(removed, added);
        const bool is_island = n <= CHANCE_MATCH_WORDS_MAX && before > n && after > n;

        memset(a->is_unchanged + i, !is_island, n);
        memset(b->is_unchanged + k, !is_island, n);
        if (!is_island)
            kept += n;
        before = after;
        i += n + removed;
        k += n + added;
    }
    return kept;
}

struct marked_text_writer {
    struct buf *out;
    enum rfc_diff_mark mark; /* the change mark that is open in the output */
};

static void put_word(struct marked_text_writer *m, enum rfc_diff_mark mark, struct slice lead,
                     struct slice text)
{
    if (m->mark != RFC_DIFF_PLAIN && (mark != m->mark || memchr(lead.p, '\n', lead.n) != NULL)) {
        buf_append_char(m->out, RFC_DIFF_END);
        m->mark = RFC_DIFF_PLAIN;
    }
    buf_append(m->out, lead.p, lead.n);
    if (mark != m->mark)
        buf_append_char(m->out, (char)mark);
    buf_append(m->out, text.p, text.n);
    m->mark = mark;
}

/* Merges the two texts, using the line breaks of b. Removed words keep their line breaks from a. */
static void write_merged_text(const struct word_list *a, const struct word_list *b, struct buf *out)
{
    struct marked_text_writer m = {out, RFC_DIFF_PLAIN};

    for (size_t i = 0, k = 0; i < a->count || k < b->count;) {
        const size_t removed = count_changed_words(a, i);
        bool has_line_break = false; /* the removed words started a new line */

        for (const size_t end = i + removed; i < end; i++) {
            has_line_break |= begins_line(a, i);
            put_word(&m, RFC_DIFF_REMOVED, a->words[i].prefix, a->words[i].text);
        }
        if (k == b->count)
            break;

        struct slice lead = b->words[k].prefix;

        if (has_line_break && !begins_line(a, i))
            lead = SLICE(" ");
        else if (has_line_break && k == 0)
            lead = SLICE("\n\n   ");
        put_word(&m, b->is_unchanged[k] ? RFC_DIFF_PLAIN : RFC_DIFF_ADDED, lead, b->words[k].text);
        if (b->is_unchanged[k])
            i++;
        k++;
    }
    put_word(&m, RFC_DIFF_PLAIN, SLICE(""), SLICE(""));
}

struct diff_word_counts diff_words(struct diff *d, struct slice before, struct slice after,
                                   struct buf *marked)
{
    struct word_list a = {0}, b = {0};
    struct diff_word_counts words = {0};
    enum di_err err = split_words(before, &a) && split_words(after, &b) ? DI_OK : DI_NOMEM;
    uint64_t pairs = (uint64_t)DIFF_WORDS_MAX * DIFF_WORDS_MAX;

    if (err == DI_OK) {
        err = word_diff_align((struct hashed_words){a.hashes, a.is_unchanged, a.count},
                              (struct hashed_words){b.hashes, b.is_unchanged, b.count}, &pairs);
        d->work_left -= (int64_t)pairs;
        words = (struct diff_word_counts){a.count, b.count, 0, err == DI_LIMIT};
    }
    if (err == DI_OK)
        words.unchanged_count = drop_chance_matches(&a, &b);
    if (err == DI_OK && marked != NULL)
        write_merged_text(&a, &b, marked);
    if (err == DI_NOMEM)
        d->err = err;
    word_list_fini(&a);
    word_list_fini(&b);
    return words;
}
