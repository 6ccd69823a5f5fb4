/* See reader.h. */
#include "p2pdi/front/reader/reader.h"

#include "p2pdi/front/widget/hints.h"
#include "p2pdi/rfc/changes.h"
#include "p2pdi/rfc/draft.h"

#include <stdio.h>
#include <string.h>

#define SHIFT 8
#define WIDE 72 /* cells of a header that has room for the status in words */

void reader_init(struct reader *r)
{
    *r = (struct reader){.page = 20}; /* a guess for keys that come before the first drawing */
}

/* The help and the page about a download are made for their width. */
static void break_lines(struct reader *r, int cells)
{
    flow_fini(&r->flow);
    r->text = r->document->text;
    r->at.cells = cells;
    if (r->document->styles != NULL || !flow_is_needed(cells))
        return;
    if (flow_init(&r->flow, r->text, cells) == DI_OK)
        r->text = &r->flow.text;
    else
        flow_fini(&r->flow); /* the user can still scroll sideways */
}

void reader_fit(struct reader *r, int cells)
{
    size_t *const lines[] = {&r->at.top, &r->at.reach, &r->found_line};
    size_t spots[sizeof(lines) / sizeof(lines[0])];

    if (cells == r->at.cells)
        return;
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++)
        spots[i] = flow_spot(&r->flow, *lines[i]);
    r->at.has_link = r->at.has_link && !flow_is_needed(cells) && !flow_is_needed(r->at.cells);
    break_lines(r, cells);
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++)
        *lines[i] = flow_row(&r->flow, spots[i]);
}

void reader_go(struct reader *r, const struct reader_place *at)
{
    r->at = *at;
    break_lines(r, at->cells);
    reader_fit(r, r->body.w);
}

bool reader_show_again(struct reader *r, struct document *d, const struct reader_place *at)
{
    struct rfc_section place;
    const bool has_place = rfc_anchor_lines(d->text, at->section, &place);
    const bool lacks_section = !has_place && at->section[0] != '\0';

    document_free(r->document);
    r->document = d;
    reader_go(r, at);
    r->shift = 0;
    r->has_found = false;
    r->contents = false;
    r->at.section[0] = '\0';
    if (has_place)
        reader_jump(r, flow_row_of_line(&r->flow, place.line));
    return !lacks_section;
}

void reader_remember(struct reader *r)
{
    if (r->document != NULL) {
        if (r->depth == READER_STACK)
            memmove(r->stack, r->stack + 1, --r->depth * sizeof(r->stack[0]));
        r->stack[r->depth] = r->at;
        r->stack[r->depth++].rfc = r->document->rfc;
    }
}

void reader_show(struct reader *r, struct document *d)
{
    reader_remember(r);
    reader_show_again(r, d, &(struct reader_place){0});
}

bool reader_back(struct reader *r, struct reader_place *out)
{
    if (r->depth == 0)
        return false;
    *out = r->stack[--r->depth];
    return true;
}

void reader_close(struct reader *r)
{
    document_free(r->document);
    flow_fini(&r->flow);
    r->document = NULL;
    r->text = NULL;
    r->depth = 0;
    r->search[0] = '\0';
}

/* ---- moving ---------------------------------------------------------------------------------- */

static size_t last_top(const struct reader *r)
{
    size_t count = r->text->count, last = count > r->page ? count - r->page : 0;

    return r->at.reach > last && r->at.reach < count ? r->at.reach : last;
}

void reader_jump(struct reader *r, size_t line)
{
    r->at.top = r->at.reach = line;
    r->at.has_link = false;
}

size_t *reader_position(struct reader *r)
{
    return r->contents ? &r->contents_at : &r->at.top;
}

static void go_to(struct reader *r, size_t top)
{
    r->at.top = top < last_top(r) ? top : last_top(r);
}

static bool is_visible(const struct reader *r, size_t line)
{
    return line >= r->at.top && line < r->at.top + r->page;
}

/* Scrolls the line into view, a little below the top. */
static void show_line(struct reader *r, size_t line)
{
    if (!is_visible(r, line))
        go_to(r, line > r->page / 4 ? line - r->page / 4 : 0);
}

/* Goes to the next link, or the one before, around the end. */
static void choose_link(struct reader *r, bool forward)
{
    size_t count = r->text->count, line = forward ? r->at.top : r->at.top + r->page - 1;
    bool from_chosen = r->at.has_link && is_visible(r, r->at.link_line);

    if (from_chosen)
        line = r->at.link_line;
    else if (line >= count)
        line = count - 1;
    for (size_t i = 0; i <= count; i++) {
        size_t n;

        (void)rfc_text_links(r->text, line, &n);

        size_t at = forward ? 0 : n - 1; /* not below n if there is none */

        if (i == 0 && from_chosen)
            at = r->at.link_index + (forward ? 1 : (size_t)-1);
        if (at < n) {
            r->at.has_link = true;
            r->at.link_line = line;
            r->at.link_index = at;
            show_line(r, line);
            return;
        }
        line = (line + (forward ? 1 : count - 1)) % count;
    }
}

const struct rfc_link *reader_link(const struct reader *r)
{
    size_t n;
    const struct rfc_link *links = rfc_text_links(r->text, r->at.link_line, &n);

    return r->at.has_link && is_visible(r, r->at.link_line) && r->at.link_index < n
               ? &links[r->at.link_index]
               : NULL;
}

bool reader_next_erratum(struct reader *r)
{
    const struct rfc_text *t = r->text;
    size_t above = r->page / 4; /* lines of what it corrects */
    size_t start = r->has_found && is_visible(r, r->found_line) ? r->found_line + 1 : r->at.top;

    for (size_t i = 0; i < t->count; i++) {
        size_t line = (start + i) % t->count;
        const struct rfc_line *l = &t->lines[line];

        if (rfc_notes_marks(t, line) != NULL && l->len > 0 && (line == 0 || l[-1].len == 0)) {
            r->has_found = true;
            r->found_line = line;
            go_to(r, line > above ? line - above : 0);
            return true;
        }
    }
    return false;
}

#define ROW_SIZE (RFC_TITLE_SIZE + RFC_SECTION_SIZE + 16)
/* Writes the row of the contents for a section, and returns it. */
static const char *row_of(const struct rfc_section *s, char out[ROW_SIZE])
{
    snprintf(out, ROW_SIZE, "%s%s%s%s", s->is_appendix && s->depth == 0 ? "Appendix " : "",
             s->number, s->number[0] != '\0' ? ".  " : "", s->title);
    return out;
}

/* Counts what a search looks at: the lines, or the rows of the contents. */
static size_t search_count(const struct reader *r)
{
    return r->contents ? r->text->section_count : r->text->count;
}

static bool has_search(const struct reader *r, size_t i)
{
    const struct rfc_text *t = r->text;
    char row[ROW_SIZE];

    return strcasestr(r->contents ? row_of(&t->sections[i], row) : t->lines[i].text, r->search) !=
           NULL;
}

static size_t search_start(const struct reader *r, bool from_here)
{
    const struct rfc_text *t = r->text;
    const struct rfc_section *named = rfc_text_section(t, r->search); /* "4.2", and not "14.2" */

    if (r->contents)
        return from_here && named != NULL && r->search[strcspn(r->search, "0123456789")] != '\0'
                   ? (size_t)(named - t->sections)
                   : r->contents_at;
    return r->has_found && is_visible(r, r->found_line) ? r->found_line : r->at.top;
}

bool reader_search(struct reader *r, bool forward, bool from_here)
{
    size_t count = search_count(r), start = search_start(r, from_here);

    if (r->search[0] == '\0' || count == 0)
        return false;
    for (size_t i = from_here ? 0 : 1; i <= count; i++) {
        size_t at = (forward ? start + i : start + count - i % count) % count;

        if (!has_search(r, at))
            continue;
        if (r->contents) {
            r->contents_at = at;
        } else {
            r->has_found = true;
            r->found_line = at;
            show_line(r, at);
        }
        return true;
    }
    return false;
}

void reader_matches(const struct reader *r, size_t *at, size_t *of)
{
    *at = *of = 0;
    for (size_t i = 0; i < search_count(r); i++) {
        if (!has_search(r, i))
            continue;
        ++*of;
        if (i <= (r->contents ? r->contents_at : r->found_line))
            *at = *of;
    }
}

/* The heading that the first visible line belongs to. */
static size_t heading_here(const struct reader *r)
{
    const struct rfc_section *s = rfc_text_section_at(r->text, r->at.top);

    return s == NULL ? 0 : (size_t)(s - r->text->sections);
}

/* A page down leaves one line of the page before. */
static size_t page_step(const struct reader *r)
{
    return r->page > 1 ? r->page - 1 : 1;
}

static bool contents_key(struct reader *r, enum key_action action)
{
    switch (action) {
    case KEY_DO_FOLLOW:
        reader_jump(r, r->text->sections[r->contents_at].line);
        r->contents = false;
        return true;
    case KEY_DO_CONTENTS:
    case KEY_DO_BACK:
    case KEY_DO_CLOSE:
    case KEY_DO_RETURN:
        r->contents = false;
        return true;
    default:
        return keys_move(action, page_step(r), r->text->section_count - 1, &r->contents_at);
    }
}

bool reader_key(struct reader *r, enum key_action action)
{
    if (r->contents)
        return contents_key(r, action);
    switch (action) {
    case KEY_DO_LEFT:
        r->shift = r->shift > SHIFT ? r->shift - SHIFT : 0;
        return true;
    case KEY_DO_RIGHT:
        r->shift += r->shift < 200 ? SHIFT : 0;
        return true;
    case KEY_DO_LINK_NEXT:
    case KEY_DO_LINK_PREV:
        if (r->text->count > 0)
            choose_link(r, action == KEY_DO_LINK_NEXT);
        return true;
    case KEY_DO_CONTENTS:
        r->contents = r->text->section_count > 0;
        r->contents_at = heading_here(r);
        return true;
    default:
        return keys_move(action, page_step(r), last_top(r), &r->at.top);
    }
}

/* ---- drawing --------------------------------------------------------------------------------- */

/* Returns the cell of the body in which a byte of a line stands. */
static int cell_of(const struct reader *r, const char *text, size_t byte)
{
    char before[1024];

    snprintf(before, sizeof(before), "%.*s", (int)byte, text);
    return text_cells(before) - r->shift;
}

bool reader_click(struct reader *r, int y, int x)
{
    size_t row = (size_t)(y - r->body.y), line = r->at.top + row;

    if (y < r->body.y || y >= r->body.y + r->body.h)
        return false;
    if (r->contents) {
        if (r->contents_top + row < r->text->section_count) {
            r->contents_at = r->contents_top + row;
            contents_key(r, KEY_DO_FOLLOW);
        }
        return false;
    }
    if (line >= r->text->count)
        return false;

    size_t n;
    const struct rfc_link *links = rfc_text_links(r->text, line, &n);

    for (size_t i = 0; i < n; i++) {
        int at = r->body.x + cell_of(r, r->text->lines[line].text, links[i].from);

        if (x < at || x >= at + (int)(links[i].to - links[i].from))
            continue;
        r->at.has_link = true;
        r->at.link_line = line;
        r->at.link_index = i;
        return true;
    }
    return false;
}

/* Draws some bytes of a line again, in another style. */
static void draw_part(const struct reader *r, size_t line, size_t from, size_t to, unsigned style)
{
    const char *text = r->text->lines[line].text;
    const int x = cell_of(r, text, from);
    char part[RFC_LINE_SIZE];

    (void)snprintf(part, sizeof(part), "%.*s", (int)(to - from), text + from);
    if (x >= 0 && x < r->body.w)
        draw_text(r->body.y + (int)(line - r->at.top), r->body.x + x, r->body.w - x, style, part);
}

static void draw_links(const struct reader *r, size_t line)
{
    size_t n;
    const struct rfc_link *links = rfc_text_links(r->text, line, &n);

    for (size_t i = 0; i < n; i++) {
        bool chosen = r->at.has_link && r->at.link_line == line && r->at.link_index == i;

        draw_part(r, line, links[i].from, links[i].to, STYLE_LINK | (chosen ? STYLE_REVERSE : 0));
    }
}

/* Sets off the words that an erratum changes. */
static void draw_changes(const struct reader *r, size_t line, unsigned style)
{
    const struct rfc_line *l = &r->text->lines[line];
    const char *marks = rfc_notes_marks(r->text, line);

    style |= l->note == RFC_NOTE_EDITORIAL ? STYLE_UNDERLINE : STYLE_REVERSE;
    for (size_t from = 0, to = 0; marks != NULL && from < l->len; from = to + 1) {
        for (to = from; to < l->len && marks[to] == RFC_CHANGED;)
            to++;
        if (to > from)
            draw_part(r, line, from, to, style);
    }
}

static unsigned style_of(const struct reader *r, size_t line)
{
    static const unsigned of_note[] = {
        [RFC_NOTE_NONE] = STYLE_TEXT,       [RFC_NOTE_VERIFIED] = STYLE_GOOD,
        [RFC_NOTE_EDITORIAL] = STYLE_DIM,   [RFC_NOTE_UNVERIFIED] = STYLE_BUSY,
        [RFC_NOTE_SUCCESSORS] = STYLE_BUSY, [RFC_NOTE_LIMIT] = STYLE_BUSY};
    const struct document *d = r->document;
    const struct rfc_section *s = rfc_text_section_at(r->text, line);
    unsigned style =
        d->styles != NULL ? (unsigned char)d->styles[line] : of_note[r->text->lines[line].note];

    if (s != NULL && line < s->line + s->heading_lines)
        style |= STYLE_BOLD;
    if (r->search[0] != '\0' && r->has_found && r->found_line == line)
        style |= STYLE_BOLD | STYLE_UNDERLINE;
    return style;
}

static void draw_document(const struct reader *r, struct rect body)
{
    const struct rfc_text *t = r->text;

    for (size_t i = 0; i < (size_t)body.h && r->at.top + i < t->count; i++) {
        size_t line = r->at.top + i;
        int y = body.y + (int)i;

        draw_text_from(y, body.x, body.w, style_of(r, line), t->lines[line].text, r->shift,
                       r->search);
        draw_links(r, line);
        draw_changes(r, line, style_of(r, line));
    }
}

static void draw_contents(struct reader *r, struct rect body)
{
    const struct rfc_text *t = r->text;
    size_t page = (size_t)body.h;
    char row[ROW_SIZE];

    if (r->contents_at < r->contents_top)
        r->contents_top = r->contents_at;
    if (r->contents_at >= r->contents_top + page)
        r->contents_top = r->contents_at - page + 1;
    for (size_t i = 0; i < page && r->contents_top + i < t->section_count; i++) {
        const struct rfc_section *s = &t->sections[r->contents_top + i];
        bool chosen = r->contents_top + i == r->contents_at;
        unsigned style = STYLE_TEXT | (chosen ? STYLE_REVERSE : 0);
        int indent = 1 + 2 * s->depth;

        draw_blank(body.y + (int)i, body.x, body.w, style);
        draw_text_from(body.y + (int)i, body.x + indent, body.w - indent, style, row_of(s, row), 0,
                       r->search);
    }
}

static void draw_header(const struct reader *r, struct rect header)
{
    const struct document *d = r->document;
    unsigned style = STYLE_HEAD | STYLE_REVERSE;
    char text[ROW_SIZE], year[16] = "";

    draw_blank(header.y, header.x, header.w, style);
    if (d->rfc == 0) {
        draw_text(header.y, header.x, header.w, style,
                  header.w < WIDE ? " P2P-DI: help  (q closes)"
                                  : " P2P-DI: help        (Esc or q closes, / searches)");
        return;
    }
    if (d->notes.year != 0)
        snprintf(year, sizeof(year), "  %u", d->notes.year);

    const char *status = d->notes.status == RFC_STATUS_UNKNOWN ? ""
                         : header.w < WIDE                     ? rfc_status_brief(d->notes.status)
                                                               : rfc_status_text(d->notes.status);

    snprintf(text, sizeof(text), " %s%s%s%s%s%s", rfc_name(d->rfc).text, year,
             *status != '\0' ? "  " : "", status, d->is_unchecked ? "  (unchecked)" : "",
             r->contents ? "  contents" : "");

    int n = draw_text(header.y, header.x, header.w, style, text);
    const struct rfc_section *s = rfc_text_section_at(r->text, r->at.top);

    if (s != NULL && !r->contents)
        n += draw_text(header.y, header.x + n + 2, header.w - n - 9, STYLE_TEXT | STYLE_REVERSE,
                       row_of(s, text));
    if (d->waiting)
        return;
    snprintf(text, sizeof(text), " %3zu%% ", last_top(r) > 0 ? r->at.top * 100 / last_top(r) : 100);
    if (header.w > n + 8)
        draw_text(header.y, header.x + header.w - 6, 6, style, text);
}

/* This line stays while the text scrolls. */
static void draw_standing(const struct rfc_notes *notes, struct rect line)
{
    const bool is_obsolete = notes->current.count > 0;
    const unsigned style = (is_obsolete ? STYLE_BAD | STYLE_BOLD : STYLE_BUSY) | STYLE_REVERSE;
    const char *words = is_obsolete ? " OBSOLETE: replaced by " : " UPDATED by ";
    struct buf text;

    buf_init(&text, 4096);
    buf_append_str(&text, words);
    rfc_notes_list(&text, is_obsolete ? &notes->current : &notes->updated_by);
    buf_append_char(&text, '\0');
    draw_blank(line.y, line.x, line.w, style);
    draw_text(line.y, line.x, line.w, style, buf_status(&text) == DI_OK ? buf_bytes(&text) : words);
    buf_fini(&text);
}

static unsigned hints_of(const struct reader *r)
{
    const struct rfc_notes *notes = &r->document->notes;
    size_t unverified = rfc_notes_unverified(notes);

    if (r->contents)
        return HINTS_CONTENTS;
    return HINTS_READER | (unverified > 0 ? (unsigned)HINTS_UNVERIFIED : 0U) |
           (notes->errata_count > (r->at.all_errata ? 0 : unverified) ? (unsigned)HINTS_ERRATA
                                                                      : 0U);
}

void reader_draw(struct reader *r, struct rect all)
{
    const struct document *d = r->document;
    bool has_keys = d->rfc != 0 && !d->waiting; /* else the text names them */
    bool has_header = all.h >= 3, has_footer = all.h >= 4 && has_keys;
    bool has_notice = all.h >= 5 && d->notes.current.count + d->notes.updated_by.count > 0;
    int above = has_header + has_notice;

    r->body = (struct rect){all.y + above, all.x, all.h - above - has_footer, all.w};
    r->page = r->body.h > 0 ? (size_t)r->body.h : 1;
    reader_fit(r, all.w);
    go_to(r, r->at.top);
    if (has_header)
        draw_header(r, (struct rect){all.y, all.x, 1, all.w});
    if (has_notice)
        draw_standing(&d->notes, (struct rect){all.y + 1, all.x, 1, all.w});
    if (r->contents)
        draw_contents(r, r->body);
    else
        draw_document(r, r->body);
    if (has_footer)
        hints_draw((struct rect){all.y + all.h - 1, all.x, 1, all.w}, hints_of(r), NULL);
}
