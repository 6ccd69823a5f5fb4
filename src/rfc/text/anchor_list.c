/*
 * Generates the same anchors for a text as the RFC Editor and the datatracker. Pure.
 *
 * xml2rfc names sections, figures, tables and paragraphs; rfc2html names the pages and references
 * of older texts. The plain text does not have the XML source's markup, so custom anchors are
 * unavailable, and a section's paragraphs are counted from their layout.
 */
#include "p2pdi/rfc/text/anchor.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/text/blocks.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <search.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Paragraphs are listed last, so a text over this limit loses only paragraph anchors. */
#define ANCHORS_MAX 32768
#define NAME_LEN 32     /* a "name-..." anchor is truncated to this length */
#define NAME_LEN_MAX 40 /* a duplicate name may grow to this length to become unique */
#define NAME_REPEATS_MAX 99
#define NOTE_LINES_MAX 12 /* of ordinary prose between a drawing and its caption */
#define XML2RFC_INDENT 3  /* the indentation of xml2rfc's paragraphs */

/* Where a text puts its captions. Many texts have them below figures, but above tables. */
enum caption_side { CAPTION_UNKNOWN, CAPTION_ABOVE, CAPTION_BELOW };

struct anchor_builder {
    const struct rfc_text *text;
    struct rfc_anchors anchors; /* never reallocated, so `used_ids` can point into it */
    void *used_ids;             /* tsearch tree of ids; each id is the first member of its anchor */
    uint8_t
        *suffixes_tried; /* for each anchor: how many suffixes ("-2", "-3") were tried on its id */
    const struct rfc_block *blocks, *blocks_end;
    unsigned margin;  /* the indentation of ordinary paragraphs */
    size_t free_line; /* the line after the last heading or caption; no figure begins before it */
    size_t list_end;  /* the line after the last entry in a table of figures */
    enum caption_side figure_side, table_side; /* as the earlier captions have shown */
    enum di_err err;
};

static int compare_ids(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* Adds an anchor, unless its id is taken or too long. HTML allows no space in an id. */
__attribute__((format(printf, 4, 5))) static void add_anchor(struct anchor_builder *l, size_t line,
                                                             size_t end, const char *format, ...)
{
    va_list args;

    if (l->anchors.count == ANCHORS_MAX)
        return;

    struct rfc_anchor *a = &l->anchors.items[l->anchors.count];

    *a = (struct rfc_anchor){"", (uint32_t)line, (uint32_t)end, (uint32_t)l->anchors.count};
    va_start(args, format);
    const int len = vsnprintf(a->id, sizeof(a->id), format, args);
    va_end(args);
    if (len >= RFC_ID_SIZE)
        return;
    for (char *space = a->id; (space = strchr(space, ' ')) != NULL;)
        *space = '-';

    char *const *found = (char *const *)tsearch(a->id, &l->used_ids, compare_ids);

    if (found == NULL)
        l->err = DI_NOMEM;
    else if (*found == a->id)
        l->anchors.count++;
}

/* ---- names ----------------------------------------------------------------------------------- */

/* Maps a title character to its form in an anchor name, or to 0 if it is dropped. */
static char anchor_name_char(uint32_t c)
{
    static const char from_0xc0[] =
        "aaaaaa.ceeeeiiii.nooooo..uuuuy..aaaaaa.ceeeeiiii.nooooo..uuuuy.y";

    if (c >= 0xc0 && c <= 0xff)
        c = (uint32_t)from_0xc0[c - 0xc0];
    if (c == ' ' || c == 0xa0 || c == '/' || c == '-')
        return '-';
    return (char)(c < 0x80 && (is_alnum((char)c) || c == '_') ? text_lower((char)c) : 0);
}

/* Converts a title to "name-...", truncated at NAME_LEN_MAX, or to "". Ignores trailing spaces. */
static void title_to_anchor_name(const char *title, char out[RFC_ID_SIZE])
{
    const size_t begun = (size_t)snprintf(out, RFC_ID_SIZE, "name-");
    size_t n = begun, kept = begun;

    for (struct slice s = slice_of(title); s.n > 0 && kept <= NAME_LEN_MAX;) {
        uint32_t typed;
        const size_t len = text_utf8_next(s, &typed);
        const char c = anchor_name_char(typed);

        if (c != 0 && (c != '-' || out[n - 1] != '-'))
            out[n++] = c;
        if (c != 0 && typed != ' ')
            kept = n;
        s = (struct slice){s.p + len, s.n - len};
    }
    out[kept > begun ? kept : 0] = '\0';
    out[NAME_LEN_MAX] = '\0';
}

void rfc_anchor_from_title(const char *title, char out[RFC_ID_SIZE])
{
    title_to_anchor_name(title, out);
    out[NAME_LEN] = '\0';
}

/*
 * Adds a title's "name-..." anchor. To make a duplicate unique, uses more of the title, and then a
 * numeric suffix.
 */
static void add_name_anchor(struct anchor_builder *l, size_t line, size_t end, const char *title)
{
    const size_t before = l->anchors.count;
    char name[RFC_ID_SIZE];
    int cut = NAME_LEN;

    title_to_anchor_name(title, name);
    if (name[0] == '\0')
        return;
    do
        add_anchor(l, line, end, "%.*s", cut, name);
    while (l->anchors.count == before && cut++ < (int)strlen(name));
    if (l->anchors.count != before)
        return;

    struct rfc_anchor *const *first =
        (struct rfc_anchor *const *)tfind(name, &l->used_ids, compare_ids);
    uint8_t *tried = first != NULL ? &l->suffixes_tried[*first - l->anchors.items] : NULL;

    while (tried != NULL && l->anchors.count == before && *tried + 2 <= NAME_REPEATS_MAX)
        add_anchor(l, line, end, "%s-%d", name, 2 + (*tried)++);
}

/* ---- sections, figures and tables -------------------------------------------------------------- */

static const char *anchor_prefix(const struct rfc_section *s)
{
    return text_is_digit(s->number[0]) ? "section" : "appendix";
}

static void add_section_anchors(struct anchor_builder *l, const struct rfc_section *s)
{
    static const char *const fixed[][2] = {{"Abstract", "abstract"},
                                           {"Status of This Memo", "status-of-memo"},
                                           {"Copyright Notice", "copyright"},
                                           {"Table of Contents", "toc"},
                                           {"Author's Address|Authors' Addr", "authors-addresses"}};
    const size_t short_len = rfc_section_number_length(s->number);
    const size_t word = scan_word(s->title, "Appendix |Annex ");
    const char *heading = l->text->lines[s->line].text;
    char letter[RFC_SECTION_SIZE];

    if (s->number[0] != '\0')
        add_anchor(l, s->line, s->end, "%s-%s", anchor_prefix(s), s->number);
    add_name_anchor(l, s->line, s->end, s->title);
    if (is_upper(s->number[0]) && heading[0] == s->number[0] && heading[1] == ' ')
        add_name_anchor(l, s->line, s->end, heading); /* "A Grammar" may also be a whole title */
    if (s->number[short_len] != '\0')
        add_anchor(l, s->line, s->end, "%s-%.*s", anchor_prefix(s), (int)short_len, s->number);
    /* The public sites have used both "section-A" and "appendix-A", so an appendix gets both. */
    if (s->number[0] != '\0' && (s->is_appendix || !text_is_digit(s->number[0])))
        add_anchor(l, s->line, s->end, "%s-%s",
                   text_is_digit(s->number[0]) ? "appendix" : "section", s->number);
    /* "6. Appendix A" is cited by its letter. */
    if (word > 0 && scan_section(s->title + word, letter) > 0 &&
        rfc_text_find_section(l->text, letter) == NULL)
        add_anchor(l, s->line, s->end, "appendix-%s", letter);
    for (size_t i = 0; i < ARRAY_COUNT(fixed) && s->number[0] == '\0'; i++)
        if (scan_word(s->title, fixed[i][0]) > 0)
            add_anchor(l, s->line, s->end, "%s", fixed[i][1]);
}

/*
 * Parses "Figure 3: Title" or "Table 3". Returns the text after the number, or NULL if the line is
 * not a caption.
 */
static const char *read_caption(const struct rfc_line *line, char number[RFC_SECTION_SIZE])
{
    const char *s = line_after_indent(line);

    if (*s != 'F' && *s != 'T')
        return NULL;

    const size_t word = scan_word(s, "Figure |Table ");
    const size_t digits = word > 0 ? scan_section(s + word, number) : 0;

    if (digits == 0 || line->part == RFC_PART_CONTENTS)
        return NULL;
    s += word + digits;
    return *s == '\0' || scan_word(s, ":|.| -|  ") > 0 ? s : NULL;
}

/*
 * Is the caption at line..end an entry in a table of figures? It is if it follows the title or
 * another entry of such a table, or if dots lead to a page number.
 */
static bool is_list_entry(const struct anchor_builder *l, size_t line, size_t end)
{
    const struct rfc_line *lines = l->text->lines;

    for (size_t i = line; i < end; i++)
        if (is_toc_entry(&lines[i]) && contains_word(lines[i].text, "....|. . .|.  .  ."))
            return true;
    while (line > 0 && lines[line - 1].len == 0)
        line--;
    return line > 0 &&
           (line == l->list_end ||
            scan_word(line_after_indent(&lines[line - 1]),
                      "List of Figures|List of Tables|Table of Figures|Table of Tables") > 0);
}

/* Returns the first line of a block that has text and is not part of an earlier figure. */
static size_t first_free_line(const struct anchor_builder *l, const struct rfc_block *b)
{
    size_t line = DI_MAX(b->line, l->free_line);

    while (line < b->end && l->text->lines[line].len == 0)
        line++;
    return line;
}

/* Does a drawing follow the caption that ends at line `end` of block b? */
static bool precedes_drawing(const struct anchor_builder *l, const struct rfc_block *b, size_t end)
{
    return b->kind == RFC_BLOCK_PREFORMATTED
               ? end < b->end
               : b + 1 < l->blocks_end && b[1].kind == RFC_BLOCK_PREFORMATTED;
}

static bool ends_with_one_of(const struct rfc_text *t, const struct rfc_block *b, const char *chars)
{
    const struct rfc_line *last = &t->lines[b->end - 1];

    return last->len > 0 && strchr(chars, last->text[last->len - 1]) != NULL;
}

/* Is the block a paragraph of the running text, rather than part of a figure? */
static bool is_running_text(const struct anchor_builder *l, const struct rfc_block *b)
{
    return b->kind != RFC_BLOCK_PREFORMATTED && b->indent <= l->margin &&
           ends_with_one_of(l->text, b, ".:");
}

/* Could a figure's content follow the caption that ends at line `end` of block b? */
static bool precedes_content(const struct anchor_builder *l, const struct rfc_block *b, size_t end)
{
    const struct rfc_block *next = b + 1;

    if (end < b->end)
        return true;
    if (next == l->blocks_end || next->kind == RFC_BLOCK_HEADING)
        return false;

    const bool is_list_item = next->marker_len > 0 && !next->has_term;

    return !is_list_item && !is_running_text(l, next);
}

/*
 * Returns the first line of the figure whose caption is at caption..end in block b. A figure may
 * contain paragraphs that are indented or are not sentences, such as a legend, or may consist of
 * them. A short note may precede the caption, too. A caption above its figure stands alone, because
 * nothing marks the figure's end. Updates *side.
 */
static size_t find_figure_top(const struct anchor_builder *l, const struct rfc_block *b,
                              size_t caption, size_t end, enum caption_side *side)
{
    const bool has_content_below = precedes_content(l, b, end);

    if (*side == CAPTION_ABOVE && has_content_below)
        return caption;

    const bool may_be_above = *side != CAPTION_BELOW && precedes_drawing(l, b, end);
    size_t top = first_free_line(l, b), note_lines = 0;
    bool has_drawing = top < caption;

    while (b > l->blocks && (--b)->end > l->free_line) {
        const size_t first = first_free_line(l, b), lines = b->end - b->line;

        if (b->kind == RFC_BLOCK_PREFORMATTED) {
            top = first < b->end ? first : top;
            has_drawing = true;
        } else if (is_running_text(l, b)) {
            note_lines += lines;
            if (has_drawing || note_lines > NOTE_LINES_MAX || may_be_above)
                break;
        } else if (has_drawing && (lines > 1 || ends_with_one_of(l->text, b, ":"))) {
            break;
        } else if (!has_drawing && note_lines == 0 && !may_be_above) {
            top = first;
        }
    }
    if (has_drawing)
        *side = CAPTION_BELOW;
    else if (*side == CAPTION_UNKNOWN && top == caption && has_content_below)
        *side = CAPTION_ABOVE;
    return top;
}

/* Adds anchors for the captions in a block. Each points to the first line of its figure. */
static void add_caption_anchors(struct anchor_builder *l, const struct rfc_block *b)
{
    const struct rfc_line *lines = l->text->lines;
    const size_t last = b->kind == RFC_BLOCK_PREFORMATTED ? b->end : b->line + 1;
    char number[RFC_SECTION_SIZE], title[RFC_TITLE_SIZE];

    for (size_t i = b->line; i < last; i++) {
        const char *rest = read_caption(&lines[i], number);
        size_t end = i + 1;

        if (rest == NULL)
            continue;
        while (end < b->end && end < i + 4 && lines[end].len > 0)
            end++;
        if (is_list_entry(l, i, end)) {
            while (i + 1 < b->end && lines[i + 1].len > 0)
                i++;
            l->free_line = l->list_end = i + 1;
            continue;
        }

        const bool is_figure = *line_after_indent(&lines[i]) == 'F';
        const size_t top =
            find_figure_top(l, b, i, end, is_figure ? &l->figure_side : &l->table_side);

        add_anchor(l, top, end, "%s-%s", is_figure ? "figure" : "table", number);
        join_lines(l->text, i, end, title, sizeof(title));
        if (*rest == ':')
            add_name_anchor(l, top, end, title + strcspn(title, ":"));
        l->free_line = b->kind == RFC_BLOCK_PREFORMATTED ? end : b->end;
        i = end - 1;
    }
}

/* Adds the anchors of sections, figures and tables. If names collide, the first in the text wins. */
static void add_titled_anchors(struct anchor_builder *l, const struct rfc_block *blocks,
                               size_t count)
{
    for (size_t i = 0; i < count && l->err == DI_OK; i++) {
        if (rfc_text_is_cancelled(l->text, i)) {
            l->err = DI_CANCELLED;
        } else if (blocks[i].kind == RFC_BLOCK_HEADING) {
            add_section_anchors(l, rfc_text_section_at(l->text, blocks[i].line));
            l->free_line = blocks[i].end;
        } else {
            add_caption_anchors(l, &blocks[i]);
        }
    }
}

/* ---- pages and references ---------------------------------------------------------------------- */

static void add_page_anchors(struct anchor_builder *l)
{
    const struct rfc_text *t = l->text;

    for (size_t page = 0, line = 0, end = 0; page < t->page_count; page++, line = end) {
        while (end < t->count && t->lines[end].source_line < t->pages[page].footer_line)
            end++;
        while (line < t->count && t->lines[line].len == 0)
            line++;
        end = DI_MAX(end, line);
        if (line < t->count)
            add_anchor(l, line, end, "page-%s", t->pages[page].number);
    }
}

static void add_reference_anchors(struct anchor_builder *l)
{
    for (size_t i = 0; i < l->text->reference_count; i++) {
        const struct rfc_reference *r = &l->text->references[i];

        if (r->label[0] != '\0')
            add_anchor(l, r->line, r->end, "ref-%s", r->label);
        /*
         * xml2rfc uses the bare label as the id. Add it only if it is capitalised, so that it
         * cannot collide with the web page's own lower-case ids.
         */
        if (is_upper(r->label[0]))
            add_anchor(l, r->line, r->end, "%s", r->label);
    }
}

/* ---- paragraphs -------------------------------------------------------------------------------- */

/* xml2rfc counts a whole list as one paragraph, and gives its items sub-numbers. */
enum list_kind { LIST_NONE, LIST_BULLETS, LIST_NUMBERS, LIST_TERMS };

/* Returns the kind of list that an unindented block belongs to. `next` may be NULL. */
static enum list_kind classify_list(const struct rfc_text *t, const struct rfc_block *b,
                                    const struct rfc_block *next)
{
    const struct rfc_line *first = &t->lines[b->line];
    const char *words = line_after_indent(first);

    if (b->kind != RFC_BLOCK_PARAGRAPH)
        return LIST_NONE;
    if (b->marker_len > 0 && !b->has_term)
        return b->marker_len > 1 && (*words & 0x80) == 0 ? LIST_NUMBERS : LIST_BULLETS;

    const bool is_explained_below =
        next != NULL && next->line == b->end && next->indent > XML2RFC_INDENT;
    const char *gap = strstr(words, "  ");
    const bool is_explained_beside = b->end == b->line + 1 && gap != NULL && gap[-1] == ':';

    if (b->has_term || b->hanging_indent > 0 || is_explained_below || is_explained_beside)
        return LIST_TERMS;
    return LIST_NONE;
}

static void add_paragraph_anchors(struct anchor_builder *l, const struct rfc_block *blocks,
                                  size_t count)
{
    char section[RFC_ID_SIZE] = "", number[RFC_SECTION_SIZE];
    enum list_kind list = LIST_NONE;
    unsigned paragraph = 0, item = 0;

    for (size_t i = 0; i < count; i++) {
        const struct rfc_block *b = &blocks[i];
        const struct rfc_line *first = &l->text->lines[b->line];

        if (b->kind == RFC_BLOCK_HEADING) {
            const struct rfc_section *s = rfc_text_section_at(l->text, b->line);

            section[0] = '\0';
            if (s->number[0] != '\0')
                (void)snprintf(section, sizeof(section), "%s-%s", anchor_prefix(s), s->number);
            paragraph = 0;
            list = LIST_NONE;
            continue;
        }
        if (section[0] == '\0' || first->part == RFC_PART_REFERENCES ||
            (list != LIST_NONE && b->indent > XML2RFC_INDENT) ||
            read_caption(first, number) != NULL)
            continue;

        const enum list_kind before = list;
        const struct rfc_block *next = i + 1 < count ? b + 1 : NULL;

        list = b->indent > XML2RFC_INDENT ? LIST_NONE : classify_list(l->text, b, next);
        /* this block continues the previous paragraph */
        if (list == LIST_NONE && first[-1].len > 0) {
            list = before;
            continue;
        }
        if (list == LIST_NONE || list != before) {
            add_anchor(l, b->line, b->end, "%s-%u", section, ++paragraph);
            item = 0;
        }
        if (b->kind == RFC_BLOCK_ASIDE)
            add_anchor(l, b->line, b->end, "%s-%u.1", section, paragraph);
        if (list == LIST_NONE)
            continue;
        /* In a definition list, the term and its definition count as two items. */
        if (list == LIST_TERMS)
            add_anchor(l, b->line, b->end, "%s-%u.%u", section, paragraph, ++item);
        add_anchor(l, b->line, b->end, "%s-%u.%u", section, paragraph, ++item);
        add_anchor(l, b->line, b->end, "%s-%u.%u.1", section, paragraph, item);
    }
}

/* ---- the list ---------------------------------------------------------------------------------- */

static int compare_by_position(const void *x, const void *y)
{
    const struct rfc_anchor *a = x, *b = y;

    if (a->line != b->line)
        return a->line < b->line ? -1 : 1;
    if (a->rank != b->rank)
        return a->rank < b->rank ? -1 : 1;
    return 0;
}

static int compare_always_equal(const void *a, const void *b)
{
    (void)a, (void)b;
    return 0;
}

enum di_err rfc_anchors_list(const struct rfc_text *t, const struct rfc_block *blocks, size_t count,
                             struct rfc_anchors *out)
{
    uint8_t repeats[ANCHORS_MAX] = {0};
    struct anchor_builder l = {.text = t,
                               .blocks = blocks,
                               .blocks_end = count > 0 ? blocks + count : blocks,
                               .margin = rfc_blocks_margin(blocks, count),
                               .suffixes_tried = repeats,
                               .anchors.items = malloc(ANCHORS_MAX * sizeof(*l.anchors.items))};

    *out = l.anchors;
    if (l.anchors.items == NULL)
        return DI_NOMEM;
    add_titled_anchors(&l, blocks, count);
    add_page_anchors(&l);
    add_reference_anchors(&l);
    add_paragraph_anchors(&l, blocks, count);
    while (l.used_ids != NULL)
        (void)tdelete("", &l.used_ids, compare_always_equal);
    qsort(l.anchors.items, l.anchors.count, sizeof(*l.anchors.items), compare_by_position);
    *out = l.anchors;
    return l.err;
}

const struct rfc_anchor *rfc_anchors_at(const struct rfc_anchors *all, size_t line, size_t *count)
{
    size_t first = 0;

    for (size_t end = all->count; first < end;) {
        const size_t middle = first + (end - first) / 2;

        if (all->items[middle].line < line)
            first = middle + 1;
        else
            end = middle;
    }
    for (*count = 0; first + *count < all->count && all->items[first + *count].line == line;)
        ++*count;
    return all->items + first;
}

bool rfc_anchor_is_figure(const struct rfc_anchor *a)
{
    return scan_word(a->id, "figure-|table-") > 0;
}
