/* Moves and searches in a document. In the thread of tui_run. */
#include "p2pdi/ui/reader/reader.h"

#include "reader_impl.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/cite/address.h"
#include "p2pdi/rfc/cite/draft.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#define SHIFT 8
#define SHIFT_MAX 200

void reader_init(struct reader *r)
{
    *r = (struct reader){.page = 20}; /* a guess for keys that come before the first drawing */
}

/* Wraps an RFC for a narrow screen. The help and the page about a download fit already. */
static void break_lines(struct reader *r, int cells)
{
    flow_fini(&r->flow);
    r->text = r->document->text;
    r->at.cells = cells;
    r->sentence = (struct rfc_phrase){0};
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
    if (flow_is_needed(cells) || flow_is_needed(r->at.cells))
        r->at.has_link = false;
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
    r->at.is_hit = false;
    if (has_place)
        reader_jump(r, flow_row_of_line(&r->flow, place.line));
    return !lacks_section;
}

void reader_remember(struct reader *r)
{
    if (r->document == NULL)
        return;
    if (r->depth == READER_STACK) {
        r->depth--;
        memmove(r->stack, r->stack + 1, r->depth * sizeof(r->stack[0]));
    }
    r->stack[r->depth] = r->at;
    r->stack[r->depth].rfc = r->document->rfc;
    r->depth++;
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

size_t reader_last_top(const struct reader *r)
{
    const size_t count = r->text->count;
    const size_t last = count > r->page ? count - r->page : 0;

    return r->at.reach > last && r->at.reach < count ? r->at.reach : last;
}

void reader_jump(struct reader *r, size_t line)
{
    r->at.top = r->at.reach = line;
    r->has_found = false;
    r->at.has_link = false;
}

size_t *reader_position(struct reader *r)
{
    return r->contents ? &r->contents_at : &r->at.top;
}

static void go_to(struct reader *r, size_t top)
{
    r->at.top = DI_MIN(top, reader_last_top(r));
}

bool reader_is_visible(const struct reader *r, size_t line)
{
    return line >= r->at.top && line < r->at.top + r->page;
}

static bool is_match_visible(const struct reader *r)
{
    return r->has_found && reader_is_visible(r, r->found_line);
}

/* Scrolls the line into view, a little below the top. */
static void show_line(struct reader *r, size_t line)
{
    if (!reader_is_visible(r, line))
        go_to(r, line > r->page / 4 ? line - r->page / 4 : 0);
}

/* Chooses the next or previous link, wrapping around. */
static void choose_link(struct reader *r, bool forward)
{
    const size_t count = r->text->count;
    size_t line = forward ? r->at.top : r->at.top + r->page - 1;
    bool from_chosen = r->at.has_link && reader_is_visible(r, r->at.link_line);

    if (from_chosen)
        line = r->at.link_line;
    else if (line >= count)
        line = count - 1;
    for (size_t i = 0; i <= count; i++) {
        size_t n;

        (void)rfc_text_links(r->text, line, &n);

        size_t at = forward ? 0 : n - 1; /* at >= n if the line has no link */

        if (i == 0 && from_chosen)
            at = forward ? r->at.link_index + 1 : r->at.link_index - 1;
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

    if (!r->at.has_link || !reader_is_visible(r, r->at.link_line) || r->at.link_index >= n)
        return NULL;
    return &links[r->at.link_index];
}

bool reader_next_erratum(struct reader *r)
{
    const struct rfc_text *t = r->text;
    /* Lines of the corrected text that stay visible above the erratum. */
    size_t above = r->page / 4;
    size_t start = is_match_visible(r) ? r->found_line + 1 : r->at.top;

    for (size_t i = 0; i < t->count; i++) {
        size_t line = (start + i) % t->count;
        const struct rfc_line *l = &t->lines[line];
        const bool begins_paragraph = l->len > 0 && (line == 0 || l[-1].len == 0);

        if (begins_paragraph && rfc_notes_marks(t, line) != NULL) {
            r->has_found = true;
            r->found_line = line;
            go_to(r, line > above ? line - above : 0);
            return true;
        }
    }
    return false;
}

const char *reader_row_of(const struct rfc_section *s, char out[ROW_SIZE])
{
    const char *prefix = s->is_appendix && s->depth == 0 ? "Appendix " : "";
    const char *gap = s->number[0] != '\0' ? ".  " : "";

    snprintf(out, ROW_SIZE, "%s%s%s%s", prefix, s->number, gap, s->title);
    return out;
}

/* Counts what a search looks at: the lines, or the rows of the contents. */
static size_t search_count(const struct reader *r)
{
    return r->contents ? r->text->section_count : r->text->count;
}

unsigned reader_find(const struct reader *r, size_t line, size_t from, struct rfc_phrase *out)
{
    const struct rfc_line *l = &r->text->lines[line];
    char two[2 * RFC_LINE_SIZE]; /* a term may go on in the next line */
    struct slice found;

    if (r->term == 0 || r->search[0] == '\0')
        return rfc_phrase_find(r->text, line, from, slice_of(r->search), out) ? UINT_MAX : 0;
    snprintf(two, sizeof(two), "%s %s", l->text + from, line + 1 < r->text->count ? l[1].text : "");

    const unsigned terms = query_find(&r->query, &(struct slice){two, strlen(two)}, &found);

    if (terms == 0)
        return 0;
    from += (size_t)(found.p - two);
    *out = (struct rfc_phrase){line, from, line, from + found.n};
    if (out->to > l->len)
        *out = (struct rfc_phrase){line, from, line + 1, out->to - l->len - 1};
    return from < l->len ? terms : 0;
}

static unsigned terms_in(const struct reader *r, size_t line)
{
    struct rfc_phrase p = {.last_line = line};
    unsigned all = 0, terms = 0;

    while (p.last_line == line && (terms = reader_find(r, line, p.to, &p)) != 0)
        all |= terms;
    return all;
}

static bool has_search(const struct reader *r, size_t i)
{
    char row[ROW_SIZE];

    if (r->contents)
        return strcasestr(reader_row_of(&r->text->sections[i], row), r->search) != NULL;
    return (terms_in(r, i) & (r->term != 0 ? r->term : UINT_MAX)) != 0;
}

/* Is a term that occurs in `lines` lines better to search for than one in `best_lines` lines? */
static bool is_better_term(size_t lines, size_t best_lines)
{
    if (best_lines < 2)
        return lines > best_lines;
    return lines >= 2 && lines < best_lines;
}

/*
 * Sets the search to the snippet's rarest query term that occurs in at least two lines. A common
 * term like "TCP" would match nearly every line of its RFC.
 */
static void search_rarest(struct reader *r, const struct search_query *q, struct slice snippet)
{
    size_t lines[QUERY_TERMS_MAX] = {0}, best = 0;
    unsigned shown = 0;
    struct slice found;

    r->query = *q;
    query_stem(&r->query);
    while (snippet.n > 0)
        shown |= query_find(&r->query, &snippet, &found);
    r->term = shown != 0 ? shown : UINT_MAX;
    (void)text_clean(r->search, sizeof(r->search), slice_of(q->typed));
    for (size_t line = 0; line < r->text->count; line++) {
        const unsigned terms = terms_in(r, line) & r->term;

        for (size_t i = 0; i < q->term_count; i++)
            if ((terms & (1U << i)) != 0)
                lines[i]++;
    }
    for (size_t i = 0; i < q->term_count; i++)
        if (is_better_term(lines[i], lines[best]))
            best = i;
    r->term = 1U << best;
    (void)text_clean(
        r->search, sizeof(r->search),
        (struct slice){q->typed + q->terms[best].typed.offset, q->terms[best].typed.len});
}

void reader_show_hit(struct reader *r, const struct search_query *q, const char *context)
{
    struct rfc_phrase p;

    if (q->term_count == 0) /* the query has no words, and only names an RFC or a section */
        return;
    search_rarest(r, q, slice_of(context));
    if (!rfc_phrase_find_hit(r->text, r->at.top, r->text->count, slice_of(context), &p))
        return;
    r->sentence = p;
    if (p.line > r->at.top + r->page / 2) /* otherwise the heading stays in sight */
        reader_jump(r, p.line - r->page / 4);
    r->has_found = true;
    r->found_line = p.line;
}

static size_t search_start(const struct reader *r, bool from_here)
{
    if (!r->contents)
        return is_match_visible(r) ? r->found_line : r->at.top;

    /* A search for "4.2" starts at that section, although "14.2" matches too. */
    const struct rfc_section *named = rfc_text_section(r->text, r->search);
    const bool has_digit = strpbrk(r->search, "0123456789") != NULL;

    if (from_here && named != NULL && has_digit)
        return (size_t)(named - r->text->sections);
    return r->contents_at;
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

const struct rfc_section *reader_section(const struct reader *r)
{
    return rfc_text_section_at(r->text, is_match_visible(r) ? r->found_line : r->at.top);
}

void reader_cite(const struct reader *r, char out[READER_CITATION_SIZE])
{
    const struct rfc_section *s =
        r->contents ? &r->text->sections[r->contents_at] : reader_section(r);
    const uint32_t rfc = r->document->rfc;
    const char *number = s != NULL ? s->number : "";
    const bool is_section = text_is_digit(number[0]);
    char place[2 * RFC_SECTION_SIZE] = "", anchor[2 * RFC_SECTION_SIZE] = "";

    if (number[0] != '\0') {
        snprintf(place, sizeof(place), ", %s %s", is_section ? "Section" : "Appendix", number);
        snprintf(anchor, sizeof(anchor), "#%s-%s", is_section ? "section" : "appendix", number);
    }
    if (draft_text(rfc) != NULL)
        snprintf(out, READER_CITATION_SIZE, "%s%s", rfc_name(rfc).text, place);
    else
        snprintf(out, READER_CITATION_SIZE, "RFC %u%s, " RFC_PUBLIC_LINK "%s", rfc, place, rfc,
                 anchor);
}

static size_t heading_here(const struct reader *r)
{
    const struct rfc_section *s = reader_section(r);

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
        r->shift = DI_MAX(r->shift - SHIFT, 0);
        return true;
    case KEY_DO_RIGHT:
        if (r->shift < SHIFT_MAX)
            r->shift += SHIFT;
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
        return keys_move(action, page_step(r), reader_last_top(r), &r->at.top);
    }
}
