/*
 * Wraps the prose of an RFC for a narrow terminal, and shifts its diagrams, tables and code left.
 * Pure.
 */
#include "p2pdi/ui/reader/flow.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/notes/annotations.h"
#include "p2pdi/rfc/text/blocks.h"
#include "p2pdi/ui/widget/cells.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CELLS_MIN 24      /* below this width, scrolling sideways is easier */
#define CELLS_WIDE 80     /* from this width on, the lines of RFCs and errata fit as they are */
#define RFC_PAGE_WIDTH 72 /* the width for which RFCs are formatted */
#define FULL_LINE_LEN 64  /* a line counts as full if the next word would reach this length */
#define MARK_LEN (sizeof(RFC_NOTE_MARK) - 1)

struct flow_writer {
    const struct rfc_text *source;
    struct flow *flow;
    int width_cells;
    struct buf bytes;        /* the text of all rows, each NUL-terminated */
    struct buf change_marks; /* one mark per byte of `bytes`, up to the last erratum */
    size_t lines_cap, positions_cap;
    size_t row_start; /* the offset of the last row in `bytes` */
    int row_cells;    /* cells used so far in the last row */
    bool is_out_of_memory;
};

static size_t make_position(size_t line, size_t byte)
{
    return line * RFC_LINE_SIZE + byte;
}

static void end_row(struct flow_writer *w)
{
    struct rfc_text *t = &w->flow->text;

    if (t->count == 0 || w->is_out_of_memory)
        return;
    t->lines[t->count - 1].len = (uint16_t)(w->bytes.len - w->row_start);
    buf_append_char(&w->bytes, '\0');
}

/* Begins a row with RFC_NOTE_MARK if has_mark is set, followed by `indent` spaces. */
static void begin_row(struct flow_writer *w, size_t line, size_t byte, bool has_mark, int indent)
{
    struct rfc_text *t = &w->flow->text;

    end_row(w);
    w->is_out_of_memory = w->is_out_of_memory || !ARRAY_ROOM(t->lines, t->count, w->lines_cap) ||
                          !ARRAY_ROOM(w->flow->source_positions, t->count, w->positions_cap);
    if (w->is_out_of_memory)
        return;
    w->flow->source_positions[t->count] = make_position(line, byte);
    t->lines[t->count++] = w->source->lines[line];
    w->row_start = w->bytes.len;
    buf_printf(&w->bytes, "%s%*s", has_mark ? RFC_NOTE_MARK : "", indent, "");
    w->row_cells = (int)(w->bytes.len - w->row_start);
}

static void pad_marks(struct flow_writer *w)
{
    buf_printf(&w->change_marks, "%*s", (int)(w->bytes.len - w->change_marks.len), "");
}

/*
 * Appends part of a line to the last row, along with its change marks and the links that start in
 * it.
 */
static void append_span(struct flow_writer *w, size_t line, size_t from, size_t to)
{
    struct rfc_text *t = &w->flow->text;
    size_t count = 0, at = w->bytes.len - w->row_start;
    const struct rfc_link *links = rfc_text_line_links(w->source, line, &count);
    const char *marks = rfc_notes_change_marks(w->source, line);

    for (size_t i = 0; i < count && !w->is_out_of_memory; i++) {
        struct rfc_link link = links[i];

        if (link.from < from || link.from >= to)
            continue;
        link.line = t->count - 1;
        link.to = (uint16_t)(at + DI_MIN((size_t)link.to, to) - from);
        link.from = (uint16_t)(at + link.from - from);
        t->links[t->link_count++] = link;
    }
    if (marks != NULL && !w->is_out_of_memory) {
        pad_marks(w);
        buf_append(&w->change_marks, marks + from, to - from);
    }
    buf_append(&w->bytes, w->source->lines[line].text + from, to - from);
}

/* ---- prose ----------------------------------------------------------------------------------- */

/* Returns the offset of the first word in a line. */
static size_t first_word_offset(const struct rfc_line *l)
{
    size_t mark = l->note != RFC_NOTE_NONE && l->len > MARK_LEN ? MARK_LEN : 0;

    return mark + strspn(l->text + mark, " ");
}

/* Returns the end offset of the word at `from`. A link such as "Section 5" counts as one word. */
static size_t word_end(const struct rfc_text *t, size_t line, size_t from)
{
    const char *text = t->lines[line].text;
    size_t count = 0, to = from + strcspn(text + from, " ");
    const struct rfc_link *links = rfc_text_line_links(t, line, &count);

    for (size_t i = 0; i < count; i++)
        if (links[i].from < to && links[i].to > to)
            to = links[i].to + strcspn(text + links[i].to, " ");
    return to;
}

/* Limits an indentation to a fifth of the width, to leave room for the words. */
static int clamp_indent(const struct flow_writer *w, size_t indent)
{
    return (int)DI_MIN(indent, (size_t)w->width_cells / 5);
}

/* Word-wraps the lines [first, end) into rows. `indent` applies to all rows but the first. */
static void write_wrapped(struct flow_writer *w, size_t first, size_t end, size_t indent)
{
    const struct rfc_line *lines = w->source->lines;
    const bool is_note = lines[first].note != RFC_NOTE_NONE;
    const size_t mark = is_note ? MARK_LEN : 0;
    const int room = w->width_cells - (int)mark - clamp_indent(w, indent - mark);
    char word[RFC_LINE_SIZE];
    int gap = 0;

    begin_row(w, first, 0, is_note, clamp_indent(w, first_word_offset(&lines[first]) - mark));
    for (size_t line = first; line < end; line++) {
        const char *text = lines[line].text;

        for (size_t from = first_word_offset(&lines[line]); from < lines[line].len;) {
            snprintf(word, sizeof(word), "%.*s", (int)(word_end(w->source, line, from) - from),
                     text + from);
            word[text_fitting_len(word, room)] = '\0'; /* split overlong words (URLs) */

            const size_t to = from + strlen(word);
            const size_t spaces = strspn(text + to, " ");
            const int cells = text_width_cells(word);
            const bool is_first = line == first && from == first_word_offset(&lines[first]);
            /* Zero-width characters take no cells, so limit the bytes too. */
            const bool is_row_full = w->row_cells + gap + cells > w->width_cells ||
                                     w->bytes.len - w->row_start >= RFC_LINE_SIZE;

            if (is_row_full && !is_first) {
                begin_row(w, line, from, is_note, clamp_indent(w, indent - mark));
                gap = 0;
            }
            buf_printf(&w->bytes, "%*s", gap, "");
            append_span(w, line, from, to);
            w->row_cells += gap + cells;
            gap = DI_MIN((int)spaces, 2);
            from = to + spaces;
        }
        gap = rfc_line_joins_next(&lines[line]) ? 0 : 1;
    }
}

/* Is the line prose, and not part of a table, a drawing or code? */
static bool is_prose(const struct rfc_line *l)
{
    static const char *const layout_signs[] = {"    ", "---", "+-", ". . .", "...."};
    const char *words = l->text + first_word_offset(l);

    if (l->len == 0 || (l->note != RFC_NOTE_NONE && l->len <= MARK_LEN))
        return false;
    if (strpbrk(words, "|={}\\") != NULL)
        return false;
    for (size_t i = 0; i < ARRAY_COUNT(layout_signs); i++)
        if (strstr(words, layout_signs[i]) != NULL)
            return false;
    return true;
}

/* ---- diagrams, tables and code --------------------------------------------------------------- */

static int excess_cells(const struct flow_writer *w, size_t line)
{
    return text_width_cells(w->source->lines[line].text) - w->width_cells;
}

/* Copies a line, dropping up to `excess` of the spaces that start at offset gap_at. */
static void write_line(struct flow_writer *w, size_t line, size_t gap_at, int excess)
{
    const struct rfc_line *l = &w->source->lines[line];
    const int kept = gap_at > 0 ? 2 : 0; /* keep two spaces between columns */
    const int dropped = DI_MIN((int)strspn(l->text + gap_at, " ") - kept, excess);

    begin_row(w, line, 0, false, 0);
    append_span(w, line, 0, gap_at);
    append_span(w, line, gap_at + (size_t)DI_MAX(dropped, 0), l->len);
}

/*
 * Fits a line of the RFC's first-page header (two columns or a centred title) by dropping spaces.
 */
static void write_header_line(struct flow_writer *w, size_t line)
{
    const struct rfc_line *l = &w->source->lines[line];
    const char *gap = strstr(l->text + l->indent, "  ");
    const size_t gap_at = gap != NULL ? (size_t)(gap - l->text) : 0;
    const int spaces = (int)strspn(l->text + gap_at, " ");
    const int excess = excess_cells(w, line);
    const char *right = l->text + gap_at + spaces;
    const int spare = w->width_cells - text_width_cells(right);
    const bool is_centred =
        l->indent > 0 && abs(l->indent + l->len - RFC_PAGE_WIDTH) <= RFC_PAGE_WIDTH / 8;

    if (spare < 0 || gap_at > (size_t)w->width_cells) {
        write_wrapped(w, line, line + 1, 2);
    } else if (gap == NULL && is_centred) {
        write_line(w, line, 0, spaces - spare / 2);
    } else if (gap == NULL || excess <= spaces - 2) {
        write_line(w, line, gap_at, excess);
    } else {
        begin_row(w, line, 0, false, 0);
        append_span(w, line, 0, gap_at);
        begin_row(w, line, gap_at, false, spare);
        append_span(w, line, (size_t)(right - l->text), l->len);
    }
}

/* Does `next` continue the paragraph of `l`? Only a line that is full can be continued. */
static bool is_continued(const struct rfc_line *l, const struct rfc_line *next)
{
    const size_t next_word = strcspn(next->text + first_word_offset(next), " ");

    if (l->len + next_word < FULL_LINE_LEN || l->part == RFC_PART_CONTENTS)
        return false;
    return is_prose(next) && next->note == l->note &&
           first_word_offset(next) == first_word_offset(l);
}

/* Returns the line after the paragraph that begins at `first`, but at most `end`. */
static size_t paragraph_end(const struct rfc_line *lines, size_t first, size_t end)
{
    size_t line = first + 1;

    while (line < end && is_continued(&lines[line - 1], &lines[line]))
        line++;
    return line;
}

static bool is_all_prose(const struct rfc_line *lines, size_t first, size_t end)
{
    for (size_t line = first; line < end; line++)
        if (!is_prose(&lines[line]))
            return false;
    return true;
}

/*
 * Writes a run of lines between two empty lines. If all are prose, they are wrapped. Otherwise only
 * the prose of notes is wrapped, and the other lines move left by `shift`.
 */
static void write_line_group(struct flow_writer *w, size_t first, size_t end, int shift)
{
    const struct rfc_line *lines = w->source->lines;
    const bool are_prose = is_all_prose(lines, first, end);
    size_t line = first;

    while (line < end) {
        const struct rfc_line *l = &lines[line];
        const bool is_note = l->note != RFC_NOTE_NONE;
        size_t next = line + 1;

        if (l->part == RFC_PART_HEAD && !is_note) {
            write_header_line(w, line);
        } else if (are_prose || (is_note && is_prose(l))) {
            size_t indent = first_word_offset(l);

            next = paragraph_end(lines, line, end);
            /*
             * A one-line paragraph among other lines, such as a list item, gets a hanging indent.
             */
            if (next == line + 1 && end - first > 1 && !is_note)
                indent += 2;
            write_wrapped(w, line, next, indent);
        } else {
            write_line(w, line, 0, shift);
        }
        line = next;
    }
}

/* Returns how far to shift a block left: enough to fit its widest line, but not past the margin. */
static int block_shift(const struct flow_writer *w, const struct rfc_block *b)
{
    int needed = 0, possible = INT_MAX;

    for (size_t line = b->line; line < b->end; line++) {
        const struct rfc_line *l = &w->source->lines[line];

        needed = DI_MAX(needed, excess_cells(w, line));
        if (l->len > 0 && l->note == RFC_NOTE_NONE)
            possible = DI_MIN(possible, l->indent);
    }
    return DI_MIN(needed, possible);
}

/* Returns the end of the run of non-empty lines at `first`. An empty line is a run by itself. */
static size_t line_group_end(const struct rfc_line *lines, size_t first, size_t end)
{
    size_t line = first + 1;

    if (lines[first].len == 0)
        return line;
    while (line < end && lines[line].len > 0)
        line++;
    return line;
}

/* Writes a diagram, a table or code. All its lines move left together, so it keeps its shape. */
static void write_preformatted(struct flow_writer *w, const struct rfc_block *b)
{
    const int shift = block_shift(w, b);
    size_t line = b->line;

    while (line < b->end) {
        const size_t end = line_group_end(w->source->lines, line, b->end);

        write_line_group(w, line, end, shift);
        line = end;
    }
}

/* ---- the whole text -------------------------------------------------------------------------- */

static void write_block(struct flow_writer *w, const struct rfc_block *b)
{
    const struct rfc_line *lines = w->source->lines, *last = &lines[b->end - 1];
    bool has_note = false;

    for (size_t line = b->line; line < b->end; line++)
        has_note = has_note || lines[line].note != RFC_NOTE_NONE;

    const bool is_underlined_heading = b->kind == RFC_BLOCK_HEADING && !is_prose(last);

    if (has_note || b->kind == RFC_BLOCK_PREFORMATTED || b->kind == RFC_BLOCK_ASIDE ||
        is_underlined_heading)
        write_preformatted(w, b);
    else if (b->kind == RFC_BLOCK_HEADING)
        write_wrapped(w, b->line, b->end, b->indent + 3U);
    else if (b->end - b->line == 1)
        write_wrapped(w, b->line, b->end, (size_t)last->indent + b->marker_len);
    else
        write_wrapped(w, b->line, b->end, last->indent);
}

static void remap_line_references(struct flow *f, const char *bytes)
{
    struct rfc_text *t = &f->text;

    for (size_t i = 0; i < t->count; i++) {
        t->lines[i].text = bytes;
        bytes += t->lines[i].len + 1;
    }
    for (struct rfc_link *l = t->links; l < t->links + t->link_count; l++)
        l->target_line = flow_row_of_line(f, l->target_line);
    for (struct rfc_section *s = t->sections; s < t->sections + t->section_count; s++) {
        const size_t last =
            flow_row_of_position(f, make_position(s->line + s->heading_lines, 0) - 1);

        s->line = flow_row_of_line(f, s->line);
        s->heading_lines = last + 1 - s->line;
        s->end = flow_row_of_position(f, make_position(s->end, 0) - 1) + 1;
    }
}

bool flow_is_needed(int cells)
{
    return cells >= CELLS_MIN && cells < CELLS_WIDE;
}

enum di_err flow_init(struct flow *f, const struct rfc_text *original, int cells)
{
    struct flow_writer w = {.source = original, .flow = f, .width_cells = cells};
    struct rfc_block *blocks = NULL;
    size_t count = 0, len = 0;
    char *bytes = NULL;

    f->text = (struct rfc_text){.rfc = original->rfc,
                                .sections =
                                    calloc(original->section_count + 1, sizeof(struct rfc_section)),
                                .section_count = original->section_count,
                                .sections_by_number = original->sections_by_number,
                                .numbered_count = original->numbered_count,
                                .links = calloc(original->link_count + 1, sizeof(struct rfc_link))};
    if (f->text.sections == NULL || f->text.links == NULL ||
        rfc_blocks_find(original, &blocks, &count) != DI_OK)
        return DI_NOMEM;
    for (size_t i = 0; i < original->section_count; i++)
        f->text.sections[i] = original->sections[i];
    buf_init(&w.bytes, INT_MAX);
    buf_init(&w.change_marks, INT_MAX);
    for (size_t line = 0, i = 0; line < original->count;) {
        if (i < count && blocks[i].line == line) {
            write_block(&w, &blocks[i]);
            line = blocks[i++].end;
        } else {
            write_line(&w, line++, 0, 0);
        }
    }
    end_row(&w);
    free(blocks);
    w.is_out_of_memory = w.is_out_of_memory || buf_status(&w.bytes) != DI_OK;
    if (!w.is_out_of_memory)
        pad_marks(&w);
    w.is_out_of_memory = w.is_out_of_memory || buf_status(&w.change_marks) != DI_OK;
    f->text.note_marks = buf_detach(&w.change_marks, &bytes, &len);
    f->text.note_bytes = buf_detach(&w.bytes, &bytes, &len);
    if (w.is_out_of_memory)
        return DI_NOMEM;
    remap_line_references(f, bytes);
    return DI_OK;
}

void flow_fini(struct flow *f)
{
    free(f->text.lines);
    free(f->text.sections);
    free(f->text.links);
    free(f->text.note_bytes);
    free(f->text.note_marks);
    free(f->source_positions);
    *f = (struct flow){0};
}

size_t flow_position_of_row(const struct flow *f, size_t row)
{
    if (f->text.count == 0)
        return make_position(row, 0);
    return f->source_positions[DI_MIN(row, f->text.count - 1)];
}

size_t flow_row_of_position(const struct flow *f, size_t position)
{
    size_t low = 0, high = f->text.count;

    if (f->text.count == 0)
        return position / RFC_LINE_SIZE;
    while (high - low > 1) {
        size_t middle = (low + high) / 2;

        if (f->source_positions[middle] <= position)
            low = middle;
        else
            high = middle;
    }
    return low;
}

size_t flow_row_of_line(const struct flow *f, size_t line)
{
    return flow_row_of_position(f, make_position(line, 0));
}
