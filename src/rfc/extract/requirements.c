/*
 * Finds requirements: splits paragraphs into sentences, and keeps those with MUST, MAY and so on.
 * Pure.
 */
#include "p2pdi/rfc/extract/requirements.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/notes/errata_place.h"
#include "p2pdi/rfc/text/blocks.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TEXT_SIZE 2048      /* buffer for a sentence and its list; longer text is truncated */
#define LEAD_IN_SIZE 512    /* a list's introduction is repeated before each item if it fits here */
#define KEY_WORD_LIST_MIN 5 /* a sentence with this many distinct key words merely lists them */
#define QUOTE_MATCH_MIN                                                                            \
    20 /* consecutive letters an erratum must share with a sentence to quote it */
#define ABBREVIATIONS "e.g.|i.e.|eg.|ie.|cf.|vs.|viz.|sec.|fig.|al.|U.S."
#define ELLIPSIS " [...]"

/* The first match wins, so "MUST NOT" must come before "MUST". */
static const struct key_word {
    const char *word;
    int strength;
} key_words[] = {{"MUST NOT", 3},        {"MUST", 3},        {"SHALL NOT", 3}, {"SHALL", 3},
                 {"REQUIRED", 3},        {"SHOULD NOT", 2},  {"SHOULD", 2},    {"MAY", 1},
                 {"NOT RECOMMENDED", 2}, {"RECOMMENDED", 2}, {"OPTIONAL", 1}};

#define KEY_WORD_COUNT ARRAY_COUNT(key_words)

struct requirement_scanner {
    const struct rfc_text *text;
    const struct rfc_block *block, *blocks_end;
    struct rfc_erratum_place *errata_places;
    size_t line, end_line;      /* the lines of the current paragraph */
    char lead_in[LEAD_IN_SIZE]; /* the sentence that introduces the current list, or "" */
    size_t lead_in_indent;
    rfc_requirement_fn *callback;
    void *arg;
};

/* ---- key words ------------------------------------------------------------------------------- */

static bool is_name_char(char c)
{
    return is_alnum(c) || c == '_' || c == '-';
}

static const struct key_word *key_word_at(const char *text, const char *s)
{
    if (!is_upper(*s) || (s > text && (is_alnum(s[-1]) || s[-1] == '_' || s[-1] == '#')))
        return NULL;
    if (s - text >= 5 && strncmp(s - 5, "\"NOT ", 5) == 0)
        return NULL;
    for (const struct key_word *k = key_words; k < key_words + KEY_WORD_COUNT; k++) {
        const size_t n = strlen(k->word);

        if (strncmp(s, k->word, n) != 0 || (is_name_char(s[n]) && scan_word(s + n, "--|- ") == 0))
            continue;
        if (s > text && strchr("\"'", s[-1]) != NULL && s[n + strspn(s + n, ",.")] == s[-1])
            return NULL;
        /* Skips "MUST ( cn )" and "MAY CONTAIN {" in directory schemas, and dates like "MAY 1990". */
        return scan_word(s + n, " ( | CONTAIN {| 19| 20") > 0 ? NULL : k;
    }
    return NULL;
}

struct slice rfc_key_word_next(const char *text, const char *from)
{
    for (; *(from += strcspn(from, "MNORS")) != '\0'; from++) {
        const struct key_word *k = key_word_at(text, from);

        if (k != NULL)
            return (struct slice){from, strlen(k->word)};
    }
    return (struct slice){from, 0};
}

static bool explains_key_words(const char *sentence, int different)
{
    return different >= KEY_WORD_LIST_MIN || (different > 1 && strstr(sentence, "2119") != NULL) ||
           strstr(sentence, "are to be interpreted as de") != NULL;
}

/* Returns the strongest key word of a sentence, or NULL if the sentence is not a requirement. */
static const char *strongest_key_word(const char *s, bool is_preformatted)
{
    const struct key_word *best = NULL;
    unsigned seen = 0;

    for (struct slice w = {s, 0}; (w = rfc_key_word_next(s, w.p + w.n)).n > 0;) {
        const struct key_word *k = key_word_at(s, w.p);

        /* In ASN.1, OPTIONAL ends a field. */
        if (is_preformatted && *w.p == 'O' && w.p[w.n] != '.' &&
            (w.p[w.n] != ' ' || strchr("},-", w.p[w.n + 1]) != NULL))
            continue;
        seen |= 1U << (k - key_words);
        if (best == NULL || k->strength > best->strength)
            best = k;
    }
    if (best == NULL || explains_key_words(s, __builtin_popcount(seen)))
        return NULL;
    return best->word;
}

/* ---- errata ---------------------------------------------------------------------------------- */

/* Copies only letters and digits, since people rewrap and mark up the text that they quote. */
static size_t copy_alnum(const char *s, char out[TEXT_SIZE])
{
    size_t n = 0;

    for (; *s != '\0' && n < TEXT_SIZE; s++)
        if (is_alnum(*s))
            out[n++] = *s;
    return n;
}

static bool erratum_quotes(const struct rfc_erratum *e, const char *sentence)
{
    char old[TEXT_SIZE], ours[TEXT_SIZE];
    const size_t old_len = copy_alnum(e->original_text, old), len = copy_alnum(sentence, ours);
    const size_t shorter = DI_MIN(old_len, len);
    const size_t run = DI_MIN(shorter, QUOTE_MATCH_MIN);

    for (size_t i = 0; run > 0 && i + run <= len; i++)
        if (memmem(old, old_len, ours + i, run) != NULL)
            return true;
    return false;
}

/*
 * Adds the verified errata that quote a requirement. `end` is the line after its paragraph or list.
 */
static void add_errata(const struct requirement_scanner *f, size_t end, struct rfc_requirement *r)
{
    for (const struct rfc_erratum_place *p = f->errata_places;
         p->erratum != NULL && r->erratum_count < RFC_REQUIREMENT_ERRATA_MAX; p++) {
        const bool is_near = p->placement == RFC_PLACED_BY_SECTION
                                 ? r->section != NULL && r->section->line == p->line
                                 : p->line < end && p->end > f->line;

        if (is_near && p->erratum->state == RFC_ERRATUM_VERIFIED &&
            !rfc_text_is_cancelled(f->text, 0) && erratum_quotes(p->erratum, r->text))
            r->errata[r->erratum_count++] = p->erratum->id;
    }
}

/* ---- sentences ------------------------------------------------------------------------------- */

/* Does a sentence end with this word? The word must be followed by a space. */
static bool ends_sentence(struct slice word, bool is_first)
{
    const char *end = word.p + word.n, *stop = end - 1;

    while (stop > word.p && strchr(")\"'", *stop) != NULL)
        stop--;
    if (stop == word.p || strchr(".?!", *stop) == NULL || stop[-1] == '.')
        return false;
    if (is_first && strspn(word.p, "0123456789.") == word.n)
        return false;
    if (scan_word(*word.p == '(' ? word.p + 1 : word.p, ABBREVIATIONS) > 0)
        return false;
    /*
     * A following lower-case word may start a new sentence, unless this word could be an
     * abbreviation.
     */
    return !is_lower(end[1]) || (word.n > 3 && memchr(word.p, '.', word.n) == end - 1 &&
                                 scan_word(word.p, "etc.|resp.|approx.|max.|min.|incl.") == 0);
}

/* Returns the length of the first sentence of a paragraph. */
static size_t sentence_length(const char *s)
{
    for (const char *word = s;;) {
        const size_t n = strcspn(word, " ");

        if (word[n] == '\0' || (n > 0 && ends_sentence((struct slice){word, n}, word == s)))
            return (size_t)(word + n - s);
        word += n + 1;
    }
}

/* Is the block a list item or example under a paragraph whose indentation is `indent`? */
static bool is_nested_under_indent(const struct rfc_text *t, const struct rfc_block *b,
                                   size_t indent)
{
    const char *s = line_after_indent(&t->lines[b->line]);
    const bool is_item = b->marker_len > 0 || (s[0] != '\0' && !is_upper(s[0]) && s[1] == ' ');

    return b->kind != RFC_BLOCK_HEADING && (b->indent > indent || (b->indent == indent && is_item));
}

static size_t paragraph_text_indent(const struct requirement_scanner *f)
{
    return f->text->lines[f->end_line - 1].indent +
           (f->end_line - f->line == 1 ? f->block->marker_len : 0U);
}

/* Does the last sentence of the paragraph continue in a list or an example? */
static bool introduces_list(const struct requirement_scanner *f, char last)
{
    if (last == ':' || last == '.')
        return last == ':';
    return f->block->kind == RFC_BLOCK_PARAGRAPH && f->block + 1 < f->blocks_end &&
           is_nested_under_indent(f->text, f->block + 1, paragraph_text_indent(f));
}

/* Returns the first line after the list or example that the current paragraph introduces. */
static size_t list_end(const struct requirement_scanner *f)
{
    const size_t indent = paragraph_text_indent(f);
    size_t end = f->block->end;

    for (const struct rfc_block *b = f->block + 1;
         b < f->blocks_end && end - f->end_line < TEXT_SIZE &&
         (is_nested_under_indent(f->text, b, indent) ||
          (end == f->end_line && b->kind != RFC_BLOCK_HEADING));
         b++)
        end = b->end;
    return end;
}

/*
 * Records where the list's items begin. The list ends before the line `end`, and appears in r->text
 * from `offset`.
 */
static void find_items(const struct requirement_scanner *f, size_t end, size_t offset,
                       struct rfc_requirement *r)
{
    const size_t len = strlen(r->text);
    size_t outer_indent = SIZE_MAX;
    char before[TEXT_SIZE];

    for (const struct rfc_block *b = f->block + 1;
         b < f->blocks_end && b->line < end && r->item_count < RFC_REQUIREMENT_ITEMS_MAX; b++) {
        if (b->marker_len == 0 &&
            scan_word(line_after_indent(&f->text->lines[b->line]), "* |o |- ") == 0)
            continue;
        join_lines(f->text, f->end_line, b->line, before, sizeof(before));
        size_t at = offset + strlen(before);

        if (at + 8 >= TEXT_SIZE || at >= len) /* the text is truncated before this item */
            return;
        at += strspn(r->text + at, " ");
        outer_indent = DI_MIN(outer_indent, (size_t)b->indent);
        r->items[r->item_count++] =
            (struct rfc_requirement_item){(uint16_t)at, .is_nested = b->indent > outer_indent};
    }
}

static void report_requirement(const struct requirement_scanner *f, const char *sentence,
                               bool has_lead_in, bool is_open)
{
    char text[TEXT_SIZE + sizeof(ELLIPSIS)] = "";
    struct rfc_requirement r = {
        .rfc = f->text->rfc,
        .section = rfc_text_section_at(f->text, f->line),
        .level = strongest_key_word(sentence, f->block->kind == RFC_BLOCK_PREFORMATTED),
        .text = text};
    size_t n = 0, end = f->end_line;

    if (r.level == NULL)
        return;
    if (has_lead_in)
        n = (size_t)snprintf(text, sizeof(text), "%s" ELLIPSIS " ", f->lead_in);
    n += text_sanitise(text + n, TEXT_SIZE - n, slice_of(sentence));
    if (is_open && (end = list_end(f)) > f->end_line && n + 8 < TEXT_SIZE) {
        text[n++] = ' ';
        join_lines(f->text, f->end_line, end, text + n, TEXT_SIZE - n);
        find_items(f, end, n, &r);
        n += strlen(text + n);
    }
    if (n + 8 >= TEXT_SIZE)
        memcpy(text + n, ELLIPSIS, sizeof(ELLIPSIS));
    add_errata(f, end, &r);
    f->callback(f->arg, &r);
}

/* Reports the requirements in the paragraph s. Writes a NUL into s after each sentence. */
static void read_sentences(struct requirement_scanner *f, char *s)
{
    /* An item may continue its list's introduction: "A proxy that gets it: * MUST close ..." */
    bool has_lead_in = f->lead_in[0] != '\0' && (is_lower(*s) || key_word_at(s, s) != NULL) &&
                       f->block->marker_len > 0 && !f->block->has_term;

    for (bool is_last = false; !is_last && *s != '\0'; has_lead_in = false) {
        const size_t n = sentence_length(s);

        is_last = s[n] == '\0';
        s[n] = '\0';

        const bool is_open = is_last && introduces_list(f, s[n - 1]);

        /* A title such as "REQUIRED Attributes" is not a sentence. */
        if (f->block->kind != RFC_BLOCK_HEADING || !is_alnum(s[n - 1]) || f->end_line - f->line > 1)
            report_requirement(f, s, has_lead_in, is_open);
        if (is_open && f->lead_in[0] == '\0' && n < LEAD_IN_SIZE) {
            memcpy(f->lead_in, s, n + 1);
            f->lead_in_indent = paragraph_text_indent(f);
        }
        s += n + 1;
    }
}

/* ---- paragraphs ------------------------------------------------------------------------------ */

static bool has_words(const struct rfc_line *l)
{
    const char *s = line_after_indent(l);

    while (*s != '\0' && !is_alnum(*s))
        s++;
    return *s != '\0';
}

/* Returns the line after the current paragraph. Each row of a table counts as a paragraph. */
static size_t paragraph_end(const struct requirement_scanner *f)
{
    size_t end = f->line + 1;

    for (; end < f->block->end && has_words(&f->text->lines[end]); end++) {
        const char *s = line_after_indent(&f->text->lines[end]);

        if (*s == '|' && s[1 + strspn(s + 1, " ")] != '|' && strchr(s + 1, '|') != NULL)
            break;
    }
    return end;
}

/* Joins a term or a heading with the block that continues its sentence. Returns the new count. */
static size_t join_continued_blocks(const struct rfc_text *t, struct rfc_block *blocks,
                                    size_t count)
{
    size_t n = 0;

    for (const struct rfc_block *b = blocks; b != NULL && b < blocks + count; b++) {
        const char *s = line_after_indent(&t->lines[b->line]);

        if (n > 0 && blocks[n - 1].end == b->line && b->marker_len == 0 &&
            b->kind != RFC_BLOCK_HEADING && (is_lower(*s) || key_word_at(s, s) != NULL))
            blocks[n - 1].end = b->end;
        else
            blocks[n++] = *b;
    }
    return n;
}

/* Treats the "|" before each line of an aside as indentation. */
static void hide_aside_bars(const struct rfc_text *t, const struct rfc_block *b,
                            struct rfc_line *copy)
{
    for (size_t i = b->line; i < b->end; i++)
        copy[i].indent = (uint16_t)strspn(t->lines[i].text, " |");
}

static enum di_err read_block(struct requirement_scanner *f)
{
    const struct rfc_line *lines = f->text->lines;

    if (!is_nested_under_indent(f->text, f->block, f->lead_in_indent))
        f->lead_in[0] = '\0';
    for (f->line = f->block->line; f->line < f->block->end; f->line = f->end_line) {
        f->end_line = f->line + 1;
        if (!has_words(&lines[f->line]) || lines[f->line].part > RFC_PART_ABSTRACT)
            continue;
        f->end_line = paragraph_end(f);

        size_t size = 8;

        for (size_t i = f->line; i < f->end_line; i++)
            size += lines[i].len + 1U;

        char *paragraph = malloc(size);

        if (paragraph == NULL)
            return DI_NOMEM;
        join_lines(f->text, f->line, f->end_line, paragraph, size);

        char *s = paragraph + strnlen(paragraph, f->block->has_term ? 0 : f->block->marker_len);

        read_sentences(f, s + strspn(s, " "));
        free(paragraph);
    }
    return DI_OK;
}

enum di_err rfc_requirements_find(const struct rfc_text *t, const struct rfc_section *within,
                                  const struct rfc_notes *notes, rfc_requirement_fn *each,
                                  void *arg)
{
    struct rfc_text view = *t; /* gets its own copy of the lines, which hide_aside_bars changes */
    struct requirement_scanner f = {.text = &view, .callback = each, .arg = arg};
    struct rfc_block *blocks = NULL;
    size_t count = 0;

    view.lines = calloc(t->count + 1, sizeof(*view.lines));

    enum di_err err = view.lines == NULL ? DI_NOMEM : rfc_blocks_find(t, &blocks, &count);

    if (err == DI_OK)
        err = rfc_errata_place(t, notes->errata, notes->errata_count, &f.errata_places);
    if (view.lines != NULL && t->count > 0)
        memcpy(view.lines, t->lines, t->count * sizeof(*view.lines));
    for (size_t i = 0; i < count; i++)
        if (blocks[i].kind == RFC_BLOCK_ASIDE)
            hide_aside_bars(t, &blocks[i], view.lines);
    count = join_continued_blocks(t, blocks, count);
    for (size_t i = 0; i < count && err == DI_OK; i++) {
        f.block = &blocks[i];
        f.blocks_end = blocks + count;
        if (within == NULL || (f.block->line >= within->line && f.block->line < within->end))
            err = rfc_text_is_cancelled(t, i) ? DI_CANCELLED : read_block(&f);
    }
    free(blocks);
    free(view.lines);
    free(f.errata_places);
    return err == DI_OK && rfc_text_is_cancelled(t, 0) ? DI_CANCELLED : err;
}
