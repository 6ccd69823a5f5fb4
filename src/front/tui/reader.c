/* See reader.h. */
#include "reader.h"

#include "hints.h"

#include <stdio.h>
#include <string.h>

#define SHIFT 8

void reader_init(struct reader *r)
{
    *r = (struct reader){.page = 20}; /* a guess for keys that come before the first drawing */
}

void reader_show_again(struct reader *r, struct document *d, const struct reader_place *at)
{
    document_free(r->document);
    r->document = d;
    r->at = *at;
    r->shift = 0;
    r->has_found = false;
    r->contents = false;
}

void reader_show(struct reader *r, struct document *d)
{
    if (r->document != NULL) {
        if (r->depth == READER_STACK)
            memmove(r->stack, r->stack + 1, --r->depth * sizeof(r->stack[0]));
        r->stack[r->depth] = r->at;
        r->stack[r->depth++].rfc = r->document->rfc;
    }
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
    r->document = NULL;
    r->depth = 0;
    r->search[0] = '\0';
}

/* ---- moving ---------------------------------------------------------------------------------- */

static size_t last_top(const struct reader *r)
{
    return r->document->text->count > r->page ? r->document->text->count - r->page : 0;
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

/* Goes to the next reference, or the one before, around the end. */
static void choose_link(struct reader *r, bool forward)
{
    size_t count = r->document->text->count, line = forward ? r->at.top : r->at.top + r->page - 1;
    bool from_chosen = r->at.has_link && is_visible(r, r->at.link_line);

    if (from_chosen)
        line = r->at.link_line;
    else if (line >= count)
        line = count - 1;
    for (size_t i = 0; i <= count; i++) {
        size_t n;

        (void)rfc_text_links(r->document->text, line, &n);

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

bool reader_link(const struct reader *r, uint32_t *rfc)
{
    size_t n;
    const struct rfc_link *links = rfc_text_links(r->document->text, r->at.link_line, &n);

    if (!r->at.has_link || !is_visible(r, r->at.link_line) || n <= r->at.link_index ||
        links[r->at.link_index].rfc == 0)
        return false;
    *rfc = links[r->at.link_index].rfc;
    return true;
}

static bool has_search(const struct reader *r, size_t line)
{
    return strcasestr(r->document->text->lines[line].text, r->search) != NULL;
}

bool reader_search(struct reader *r, bool forward, bool from_here)
{
    size_t count = r->document->text->count;
    size_t start = r->has_found && is_visible(r, r->found_line) ? r->found_line : r->at.top;

    if (r->search[0] == '\0' || count == 0)
        return false;
    for (size_t i = from_here ? 0 : 1; i <= count; i++) {
        size_t line = (forward ? start + i : start + count - i % count) % count;

        if (has_search(r, line)) {
            r->has_found = true;
            r->found_line = line;
            show_line(r, line);
            return true;
        }
    }
    return false;
}

void reader_matches(const struct reader *r, size_t *at, size_t *of)
{
    *at = *of = 0;
    for (size_t i = 0; i < r->document->text->count; i++) {
        if (!has_search(r, i))
            continue;
        ++*of;
        if (i <= r->found_line)
            *at = *of;
    }
}

/* The heading that the first visible line belongs to. */
static size_t heading_here(const struct reader *r)
{
    size_t at = 0;

    for (size_t i = 0; i < r->document->text->section_count; i++)
        if (r->document->text->sections[i].line <= r->at.top)
            at = i;
    return at;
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
        go_to(r, r->document->text->sections[r->contents_at].line);
        r->contents = false;
        return true;
    case KEY_DO_CONTENTS:
    case KEY_DO_BACK:
    case KEY_DO_CLOSE:
    case KEY_DO_RETURN:
        r->contents = false;
        return true;
    default:
        return keys_move(action, page_step(r), r->document->text->section_count - 1,
                         &r->contents_at);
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
        if (r->document->text->count > 0)
            choose_link(r, action == KEY_DO_LINK_NEXT);
        return true;
    case KEY_DO_CONTENTS:
        r->contents = r->document->text->section_count > 0;
        r->contents_at = heading_here(r);
        return true;
    default:
        return keys_move(action, page_step(r), last_top(r), &r->at.top);
    }
}

/* ---- drawing --------------------------------------------------------------------------------- */

/* The cell of the body in which a reference begins. */
static int link_cell(const struct reader *r, const char *text, const struct rfc_link *link)
{
    char before[1024];

    snprintf(before, sizeof(before), "%.*s", (int)link->from, text);
    return text_cells(before) - r->shift;
}

bool reader_click(struct reader *r, int y, int x)
{
    size_t row = (size_t)(y - r->body.y), line = r->at.top + row;

    if (y < r->body.y || y >= r->body.y + r->body.h)
        return false;
    if (r->contents) {
        if (r->contents_top + row < r->document->text->section_count) {
            r->contents_at = r->contents_top + row;
            contents_key(r, KEY_DO_FOLLOW);
        }
        return false;
    }
    if (line >= r->document->text->count)
        return false;

    size_t n;
    const struct rfc_link *links = rfc_text_links(r->document->text, line, &n);

    for (size_t i = 0; i < n; i++) {
        int at = r->body.x + link_cell(r, r->document->text->lines[line].text, &links[i]);

        if (x < at || x >= at + (int)(links[i].to - links[i].from))
            continue;
        r->at.has_link = true;
        r->at.link_line = line;
        r->at.link_index = i;
        return true;
    }
    return false;
}

/* Draws the references of a line again, in their own style. */
static void draw_links(const struct reader *r, size_t line, int y, struct rect body)
{
    const char *text = r->document->text->lines[line].text;
    size_t n;
    const struct rfc_link *links = rfc_text_links(r->document->text, line, &n);
    char part[1024];

    for (size_t i = 0; i < n; i++) {
        if (links[i].to >= sizeof(part))
            break;
        int x = link_cell(r, text, &links[i]);
        size_t len = links[i].to - links[i].from;
        bool chosen = r->at.has_link && r->at.link_line == line && r->at.link_index == i;

        memcpy(part, text + links[i].from, len);
        part[len] = '\0';
        if (x >= 0 && x + (int)len <= body.w)
            draw_text(y, body.x + x, (int)len, STYLE_LINK | (chosen ? STYLE_REVERSE : 0), part);
    }
}

static unsigned style_of(const struct reader *r, size_t line, bool is_heading)
{
    const struct document *d = r->document;
    unsigned style = d->styles != NULL ? (unsigned)d->styles[line] : STYLE_TEXT;

    if (is_heading)
        style |= STYLE_BOLD;
    if (r->search[0] != '\0' && r->has_found && r->found_line == line)
        style |= STYLE_BOLD | STYLE_UNDERLINE;
    return style;
}

static void draw_document(const struct reader *r, struct rect body)
{
    const struct document *d = r->document;
    size_t heading = heading_here(r);

    for (size_t i = 0; i < (size_t)body.h && r->at.top + i < d->text->count; i++) {
        size_t line = r->at.top + i;
        int y = body.y + (int)i;

        while (heading < d->text->section_count && d->text->sections[heading].line < line)
            heading++;

        bool is_heading =
            heading < d->text->section_count && d->text->sections[heading].line == line;

        draw_text_from(y, body.x, body.w, style_of(r, line, is_heading), d->text->lines[line].text,
                       r->shift, r->search);
        draw_links(r, line, y, body);
    }
}

static void draw_contents(struct reader *r, struct rect body)
{
    const struct document *d = r->document;
    size_t page = (size_t)body.h;

    if (r->contents_at < r->contents_top)
        r->contents_top = r->contents_at;
    if (r->contents_at >= r->contents_top + page)
        r->contents_top = r->contents_at - page + 1;
    for (size_t i = 0; i < page && r->contents_top + i < d->text->section_count; i++) {
        const struct rfc_section *h = &d->text->sections[r->contents_top + i];
        bool chosen = r->contents_top + i == r->contents_at;
        unsigned style = STYLE_TEXT | (chosen ? STYLE_REVERSE : 0);
        int indent = 1 + 2 * h->depth;

        draw_blank(body.y + (int)i, body.x, body.w, style);
        draw_text(body.y + (int)i, body.x + indent, body.w - indent, style,
                  d->text->lines[h->line].text);
    }
}

static void draw_header(const struct reader *r, struct rect header)
{
    const struct document *d = r->document;
    unsigned style = STYLE_HEAD | STYLE_REVERSE;
    char text[160];

    draw_blank(header.y, header.x, header.w, style);
    if (d->rfc == 0) {
        draw_text(header.y, header.x, header.w, style,
                  " P2P-DI: help        (Esc or q closes, / searches)");
        return;
    }
    snprintf(text, sizeof(text), " RFC %u%s", d->rfc, r->contents ? "  contents" : "");

    int n = draw_text(header.y, header.x, header.w, style, text);

    if (d->text->section_count > 0 && !r->contents)
        n += draw_text(header.y, header.x + n + 2, header.w - n - 9, STYLE_TEXT | STYLE_REVERSE,
                       d->text->lines[d->text->sections[heading_here(r)].line].text);
    if (d->waiting)
        return;
    snprintf(text, sizeof(text), " %3zu%% ", last_top(r) > 0 ? r->at.top * 100 / last_top(r) : 100);
    if (header.w > n + 8)
        draw_text(header.y, header.x + header.w - 6, 6, style, text);
}

void reader_draw(struct reader *r, struct rect all)
{
    bool has_keys = r->document->rfc != 0 && !r->document->waiting; /* else the text names them */
    bool has_header = all.h >= 3, has_footer = all.h >= 4 && has_keys;

    r->body = (struct rect){all.y + has_header, all.x, all.h - has_header - has_footer, all.w};
    r->page = r->body.h > 0 ? (size_t)r->body.h : 1;
    go_to(r, r->at.top);
    if (has_header)
        draw_header(r, (struct rect){all.y, all.x, 1, all.w});
    if (r->contents)
        draw_contents(r, r->body);
    else
        draw_document(r, r->body);
    if (has_footer)
        hints_draw((struct rect){all.y + all.h - 1, all.x, 1, all.w},
                   r->contents ? HINTS_CONTENTS : HINTS_READER, NULL);
}
