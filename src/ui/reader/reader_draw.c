/* Draws the reader, and handles mouse clicks. UI thread only. */
#include "reader_impl.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/cite/draft.h"
#include "p2pdi/rfc/notes/word_diff.h"
#include "p2pdi/ui/widget/column.h"
#include "p2pdi/ui/widget/hints.h"

#include <stdio.h>
#include <string.h>

#define WIDE_HEADER_CELLS 72 /* from this width on, the header spells out the status */

/* Returns the screen column, relative to the body, of a byte in a line. */
static int byte_to_column(const struct reader *r, const char *text, size_t byte)
{
    char before[1024];

    snprintf(before, sizeof(before), "%.*s", (int)byte, text);
    return text_width_cells(before) - r->scroll_x;
}

bool reader_handle_click(struct reader *r, int y, int x)
{
    size_t row = (size_t)(y - r->body.y), line = r->location.top_line + row;

    if (y < r->body.y || y >= r->body.y + r->body.h)
        return false;
    if (r->is_toc_open) {
        if (r->toc_top + row < r->text->section_count) {
            r->toc_cursor = r->toc_top + row;
            reader_handle_key(r, KEY_DO_FOLLOW);
        }
        return false;
    }
    if (line >= r->text->count)
        return false;

    size_t n;
    const struct rfc_link *links = rfc_text_line_links(r->text, line, &n);

    for (size_t i = 0; i < n; i++) {
        int at = r->body.x + byte_to_column(r, r->text->lines[line].text, links[i].from);

        if (x < at || x >= at + (int)(links[i].to - links[i].from))
            continue;
        r->location.has_selected_link = true;
        r->location.link_line = line;
        r->location.link_index = i;
        return true;
    }
    return false;
}

/* Redraws part of a line in another style. */
static void draw_line_span(const struct reader *r, size_t line, size_t from, size_t to,
                           unsigned style)
{
    const char *text = r->text->lines[line].text;
    const int cell = byte_to_column(r, text, from);
    const int x = DI_MAX(cell, 0);
    char part[RFC_LINE_SIZE];

    (void)snprintf(part, sizeof(part), "%.*s", (int)(to - from), text + from);
    if (reader_is_line_visible(r, line))
        draw_scrolled_text(r->body.y + (int)(line - r->location.top_line), r->body.x + x,
                           r->body.w - x, style, part, x - cell, NULL);
}

static void draw_links(const struct reader *r, size_t line)
{
    size_t n;
    const struct rfc_link *links = rfc_text_line_links(r->text, line, &n);

    for (size_t i = 0; i < n; i++) {
        bool is_selected = r->location.has_selected_link && r->location.link_line == line &&
                           r->location.link_index == i;

        draw_line_span(r, line, links[i].from, links[i].to,
                       STYLE_LINK | (is_selected ? STYLE_REVERSE : 0));
    }
}

/* Highlights the words that an erratum changes. */
static void draw_erratum_changes(const struct reader *r, size_t line, unsigned style)
{
    const struct rfc_line *l = &r->text->lines[line];
    const char *marks = rfc_notes_change_marks(r->text, line);

    style |= l->note == RFC_NOTE_EDITORIAL ? STYLE_UNDERLINE : STYLE_REVERSE;
    for (size_t from = 0, to = 0; marks != NULL && from < l->len; from = to + 1) {
        for (to = from; to < l->len && marks[to] == RFC_CHANGED;)
            to++;
        if (to > from)
            draw_line_span(r, line, from, to, style);
    }
}

static unsigned line_style(const struct reader *r, size_t line)
{
    static const unsigned note_styles[] = {
        [RFC_NOTE_NONE] = STYLE_TEXT,       [RFC_NOTE_VERIFIED] = STYLE_GOOD,
        [RFC_NOTE_EDITORIAL] = STYLE_DIM,   [RFC_NOTE_UNVERIFIED] = STYLE_BUSY,
        [RFC_NOTE_SUCCESSORS] = STYLE_BUSY, [RFC_NOTE_LIMIT] = STYLE_BUSY};
    const struct document *d = r->document;
    const struct rfc_section *s = rfc_text_section_at(r->text, line);
    unsigned style = d->line_styles != NULL ? (unsigned char)d->line_styles[line]
                                            : note_styles[r->text->lines[line].note];
    const bool is_match = r->search_text[0] != '\0' && r->has_match && r->match_line == line;
    const bool begins_sentence = r->hit_sentence.to != 0 && r->hit_sentence.line == line;

    if (s != NULL && line < s->line + s->heading_lines)
        style |= STYLE_BOLD;
    if (is_match && !begins_sentence)
        style |= STYLE_BOLD | STYLE_UNDERLINE;
    return style;
}

static void draw_phrase(const struct reader *r, const struct rfc_phrase *p, unsigned style)
{
    for (size_t line = p->line; line <= p->last_line && p->to > 0; line++) {
        const struct rfc_line *l = &r->text->lines[line];
        const size_t from = line == p->line ? p->from : strspn(l->text, " ");
        const size_t to = line == p->last_line ? p->to : l->len;
        const unsigned emphasis = line_style(r, line) & (STYLE_BOLD | STYLE_UNDERLINE);

        draw_line_span(r, line, from, to, style | emphasis);
    }
}

static void draw_document(const struct reader *r, struct rect body)
{
    const size_t top = r->location.top_line;
    const size_t end = DI_MIN(top + r->page_lines, r->text->count);

    for (size_t line = top; line < end; line++)
        draw_scrolled_text(body.y + (int)(line - top), body.x, body.w, line_style(r, line),
                           r->text->lines[line].text, r->scroll_x, NULL);
    draw_phrase(r, &r->hit_sentence, STYLE_BOLD);
    for (size_t line = top; line < end; line++) {
        struct rfc_phrase p = {.last_line = line};

        while (p.last_line == line && reader_find_in_line(r, line, p.to, &p) != 0)
            draw_phrase(r, &p, STYLE_MATCH);
        draw_links(r, line);
        draw_erratum_changes(r, line, line_style(r, line));
    }
}

static void draw_toc(struct reader *r, struct rect body)
{
    const struct rfc_text *t = r->text;
    size_t page = (size_t)body.h;
    char row[ROW_SIZE];

    if (r->toc_cursor < r->toc_top)
        r->toc_top = r->toc_cursor;
    if (r->toc_cursor >= r->toc_top + page)
        r->toc_top = r->toc_cursor - page + 1;
    for (size_t i = 0; i < page && r->toc_top + i < t->section_count; i++) {
        const struct rfc_section *s = &t->sections[r->toc_top + i];
        bool is_selected = r->toc_top + i == r->toc_cursor;
        unsigned style = STYLE_TEXT | (is_selected ? STYLE_REVERSE : 0);
        int indent = 1 + 2 * s->depth;

        draw_blank(body.y + (int)i, body.x, body.w, style);
        draw_scrolled_text(body.y + (int)i, body.x + indent, body.w - indent, style,
                           reader_format_toc_row(s, row), 0, r->search_text);
    }
}

/* Writes the RFC's name, year and status for a header of w cells. */
static void format_header_text(const struct reader *r, int w, char out[ROW_SIZE])
{
    const struct document *d = r->document;
    const char *status = "";
    char year[16] = "";

    if (d->notes.year != 0)
        snprintf(year, sizeof(year), "  %u", d->notes.year);
    if (d->notes.status != RFC_STATUS_UNKNOWN)
        status = w < WIDE_HEADER_CELLS ? format_status(d->notes.status)
                                       : rfc_status_text(d->notes.status);

    const char *gap = *status != '\0' ? "  " : "";
    const char *unchecked = d->has_unverified_notes ? "  (unchecked)" : "";
    const char *contents = r->is_toc_open ? "  contents" : "";
    const char *unknown = d->is_obsolescence_unknown ? "  " RFC_UNKNOWN_BRIEF : "";

    snprintf(out, ROW_SIZE, " %s%s%s%s%s%s%s", rfc_name(d->rfc).text, year, gap, status, unchecked,
             contents, unknown);
}

static void draw_header(const struct reader *r, struct rect header)
{
    const struct document *d = r->document;
    unsigned style = STYLE_HEAD | STYLE_REVERSE;
    char text[ROW_SIZE];

    draw_blank(header.y, header.x, header.w, style);
    if (d->rfc == 0) {
        snprintf(text, sizeof(text), " P2P-DI: %s  %s", d->title,
                 header.w < WIDE_HEADER_CELLS ? "(q to close)"
                                              : "  (Esc or q to close, / to search)");
        draw_text(header.y, header.x, header.w, style, text);
        return;
    }
    format_header_text(r, header.w, text);

    int n = draw_text(header.y, header.x, header.w, style, text);
    const struct rfc_section *s = reader_current_section(r);

    if (s != NULL && !r->is_toc_open)
        n += draw_text(header.y, header.x + n + 2, header.w - n - 9, STYLE_TEXT | STYLE_REVERSE,
                       reader_format_toc_row(s, text));
    if (d->is_placeholder)
        return;
    snprintf(text, sizeof(text), " %3zu%% ",
             reader_max_top_line(r) > 0 ? r->location.top_line * 100 / reader_max_top_line(r)
                                        : 100);
    if (header.w > n + 8)
        draw_text(header.y, header.x + header.w - 6, 6, style, text);
}

/* Draws the banner that marks the RFC as obsolete or updated, or its status as out of date. */
static void draw_status_banner(const struct document *d, struct rect line)
{
    const struct rfc_notes *notes = &d->notes;
    const bool is_obsolete = rfc_notes_standing(notes) == RFC_STANDING_OBSOLETE;
    const unsigned style = (is_obsolete ? STYLE_BAD | STYLE_BOLD : STYLE_BUSY) | STYLE_REVERSE;
    const char *words = is_obsolete ? " OBSOLETE: replaced by " : " UPDATED by ";
    char date[48];
    struct buf text;

    snprintf(date, sizeof(date), " %sas of %s ", line.w < WIDE_HEADER_CELLS ? "" : "status ",
             d->stale_index_date);
    if (!is_obsolete && d->stale_index_date[0] != '\0') {
        line.w -= text_width_cells(date);
        draw_text(line.y, line.x + line.w, text_width_cells(date), STYLE_DIM, date);
    }
    if (rfc_notes_standing(notes) < RFC_STANDING_UPDATED)
        return;
    buf_init(&text, 4096);
    buf_append_str(&text, words);
    rfc_notes_append_rfcs(&text, is_obsolete ? &notes->current_replacements : &notes->updated_by);
    buf_append_char(&text, '\0');
    draw_blank(line.y, line.x, line.w, style);
    draw_text(line.y, line.x, line.w, style, buf_status(&text) == DI_OK ? buf_bytes(&text) : words);
    buf_fini(&text);
}

static unsigned footer_hints(const struct reader *r)
{
    const struct rfc_notes *notes = &r->document->notes;
    const size_t unverified = rfc_notes_count_unverified(notes);
    const size_t hidden = r->location.shows_all_errata ? 0 : unverified;
    unsigned hints = HINTS_READER;

    if (r->is_toc_open)
        return HINTS_CONTENTS;
    if (unverified > 0)
        hints |= HINTS_UNVERIFIED;
    if (notes->errata_count > hidden)
        hints |= HINTS_ERRATA;
    return hints;
}

void reader_draw(struct reader *r, struct rect area)
{
    const struct document *d = r->document;
    /* The help and the download page describe their own keys. */
    bool has_keys = d->rfc != 0 && !d->is_placeholder;
    bool has_header = area.h >= 3, has_footer = area.h >= 4 && has_keys;
    bool has_notice = area.h >= 5 && (rfc_notes_standing(&d->notes) >= RFC_STANDING_UPDATED ||
                                      d->stale_index_date[0] != '\0');
    int above = 0;

    if (has_header)
        above++;
    if (has_notice)
        above++;
    r->body = (struct rect){area.y + above, area.x, area.h - above, area.w};
    if (has_footer)
        r->body.h--;
    r->page_lines = (size_t)DI_MAX(r->body.h, 1);
    reader_reflow(r, area.w);
    r->location.top_line = DI_MIN(r->location.top_line, reader_max_top_line(r));
    if (has_header)
        draw_header(r, (struct rect){area.y, area.x, 1, area.w});
    if (has_notice)
        draw_status_banner(d, (struct rect){area.y + 1, area.x, 1, area.w});
    if (r->is_toc_open)
        draw_toc(r, r->body);
    else
        draw_document(r, r->body);
    if (has_footer)
        hints_draw((struct rect){area.y + area.h - 1, area.x, 1, area.w}, footer_hints(r), NULL);
}
