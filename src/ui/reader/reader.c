/* Navigation and search within a document. UI thread only. */
#include "p2pdi/ui/reader/reader.h"

#include "reader_impl.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/cite/address.h"
#include "p2pdi/rfc/cite/draft.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#define SCROLL_X_STEP 8
#define SCROLL_X_MAX 200

void reader_init(struct reader *r)
{
    *r = (struct reader){.page_lines = 20}; /* a guess, for keys pressed before the first draw */
}

/* Reflows an RFC for a narrow terminal. The help and the download page already fit. */
static void rebuild_flow(struct reader *r, int cells)
{
    flow_fini(&r->flow);
    r->text = r->document->text;
    r->location.width_cells = cells;
    r->hit_sentence = (struct rfc_phrase){0};
    if (r->document->line_styles != NULL || !flow_is_needed(cells))
        return;
    if (flow_init(&r->flow, r->text, cells) == DI_OK)
        r->text = &r->flow.text;
    else
        flow_fini(&r->flow); /* fall back to horizontal scrolling */
}

void reader_reflow(struct reader *r, int cells)
{
    size_t *const lines[] = {&r->location.top_line, &r->location.jump_target, &r->match_line};
    size_t positions[ARRAY_COUNT(lines)];

    if (cells == r->location.width_cells)
        return;
    for (size_t i = 0; i < ARRAY_COUNT(lines); i++)
        positions[i] = flow_position_of_row(&r->flow, *lines[i]);
    if (flow_is_needed(cells) || flow_is_needed(r->location.width_cells))
        r->location.has_selected_link = false;
    rebuild_flow(r, cells);
    for (size_t i = 0; i < ARRAY_COUNT(lines); i++)
        *lines[i] = flow_row_of_position(&r->flow, positions[i]);
}

void reader_go_to_location(struct reader *r, const struct reader_location *at)
{
    r->location = *at;
    rebuild_flow(r, at->width_cells);
    reader_reflow(r, r->body.w);
}

bool reader_replace_document(struct reader *r, struct document *d, const struct reader_location *at)
{
    struct rfc_section place;
    const bool has_place = rfc_anchor_find_lines(d->text, at->section, &place);
    const bool is_section_missing = !has_place && at->section[0] != '\0';

    document_free(r->document);
    r->document = d;
    reader_go_to_location(r, at);
    r->scroll_x = 0;
    r->has_match = false;
    r->is_toc_open = false;
    r->location.section[0] = '\0';
    r->location.should_open_at_hit = false;
    if (has_place)
        reader_jump_to_line(r, flow_row_of_line(&r->flow, place.line));
    return !is_section_missing;
}

void reader_push_history(struct reader *r)
{
    if (r->document == NULL)
        return;
    if (r->history_count == READER_HISTORY_MAX) {
        r->history_count--;
        memmove(r->history, r->history + 1, r->history_count * sizeof(r->history[0]));
    }
    r->history[r->history_count] = r->location;
    r->history[r->history_count].rfc = r->document->rfc;
    r->history_count++;
}

void reader_show(struct reader *r, struct document *d)
{
    reader_push_history(r);
    reader_replace_document(r, d, &(struct reader_location){0});
}

bool reader_pop_history(struct reader *r, struct reader_location *out)
{
    if (r->history_count == 0)
        return false;
    *out = r->history[--r->history_count];
    return true;
}

void reader_close(struct reader *r)
{
    document_free(r->document);
    flow_fini(&r->flow);
    r->document = NULL;
    r->text = NULL;
    r->history_count = 0;
    r->search_text[0] = '\0';
}

/* ---- navigation ------------------------------------------------------------------------------ */

size_t reader_max_top_line(const struct reader *r)
{
    const size_t count = r->text->count;
    const size_t last = count > r->page_lines ? count - r->page_lines : 0;

    return r->location.jump_target > last && r->location.jump_target < count
               ? r->location.jump_target
               : last;
}

void reader_jump_to_line(struct reader *r, size_t line)
{
    r->location.top_line = r->location.jump_target = line;
    r->has_match = false;
    r->location.has_selected_link = false;
}

size_t *reader_search_position(struct reader *r)
{
    return r->is_toc_open ? &r->toc_cursor : &r->location.top_line;
}

static void scroll_to(struct reader *r, size_t top)
{
    r->location.top_line = DI_MIN(top, reader_max_top_line(r));
}

bool reader_is_line_visible(const struct reader *r, size_t line)
{
    return line >= r->location.top_line && line < r->location.top_line + r->page_lines;
}

static bool is_match_visible(const struct reader *r)
{
    return r->has_match && reader_is_line_visible(r, r->match_line);
}

/* Scrolls the line into view, a little below the top. */
static void scroll_into_view(struct reader *r, size_t line)
{
    if (!reader_is_line_visible(r, line))
        scroll_to(r, line > r->page_lines / 4 ? line - r->page_lines / 4 : 0);
}

/* Selects the next or previous link, wrapping around. */
static void select_link(struct reader *r, bool forward)
{
    const size_t count = r->text->count;
    size_t line = forward ? r->location.top_line : r->location.top_line + r->page_lines - 1;
    bool from_chosen =
        r->location.has_selected_link && reader_is_line_visible(r, r->location.link_line);

    if (from_chosen)
        line = r->location.link_line;
    else if (line >= count)
        line = count - 1;
    for (size_t i = 0; i <= count; i++) {
        size_t n;

        (void)rfc_text_line_links(r->text, line, &n);

        size_t at = forward ? 0 : n - 1; /* at >= n if the line has no link */

        if (i == 0 && from_chosen)
            at = forward ? r->location.link_index + 1 : r->location.link_index - 1;
        if (at < n) {
            r->location.has_selected_link = true;
            r->location.link_line = line;
            r->location.link_index = at;
            scroll_into_view(r, line);
            return;
        }
        line = (line + (forward ? 1 : count - 1)) % count;
    }
}

const struct rfc_link *reader_selected_link(const struct reader *r)
{
    size_t n;
    const struct rfc_link *links = rfc_text_line_links(r->text, r->location.link_line, &n);

    if (!r->location.has_selected_link || !reader_is_line_visible(r, r->location.link_line) ||
        r->location.link_index >= n)
        return NULL;
    return &links[r->location.link_index];
}

bool reader_next_erratum(struct reader *r)
{
    const struct rfc_text *t = r->text;
    /* Keep some of the text that the erratum corrects visible above it. */
    size_t above = r->page_lines / 4;
    size_t start = is_match_visible(r) ? r->match_line + 1 : r->location.top_line;

    for (size_t i = 0; i < t->count; i++) {
        size_t line = (start + i) % t->count;
        const struct rfc_line *l = &t->lines[line];
        const bool begins_paragraph = l->len > 0 && (line == 0 || l[-1].len == 0);

        if (begins_paragraph && rfc_notes_change_marks(t, line) != NULL) {
            r->has_match = true;
            r->match_line = line;
            scroll_to(r, line > above ? line - above : 0);
            return true;
        }
    }
    return false;
}

const char *reader_format_toc_row(const struct rfc_section *s, char out[ROW_SIZE])
{
    const char *prefix = s->is_appendix && s->depth == 0 ? "Appendix " : "";
    const char *gap = s->number[0] != '\0' ? ".  " : "";

    snprintf(out, ROW_SIZE, "%s%s%s%s", prefix, s->number, gap, s->title);
    return out;
}

/* Returns the number of items to search: lines, or rows of the contents. */
static size_t searchable_item_count(const struct reader *r)
{
    return r->is_toc_open ? r->text->section_count : r->text->count;
}

unsigned reader_find_in_line(const struct reader *r, size_t line, size_t from,
                             struct rfc_phrase *out)
{
    const struct rfc_line *l = &r->text->lines[line];
    char two_lines[2 * RFC_LINE_SIZE]; /* a term may continue on the next line */
    struct slice found;

    if (r->term_mask == 0 || r->search_text[0] == '\0')
        return rfc_phrase_find(r->text, line, from, slice_of(r->search_text), out) ? UINT_MAX : 0;
    snprintf(two_lines, sizeof(two_lines), "%s %s", l->text + from,
             line + 1 < r->text->count ? l[1].text : "");

    const unsigned terms =
        query_find_next_term(&r->query, &(struct slice){two_lines, strlen(two_lines)}, &found);

    if (terms == 0)
        return 0;
    from += (size_t)(found.p - two_lines);
    *out = (struct rfc_phrase){line, from, line, from + found.n};
    if (out->to > l->len)
        *out = (struct rfc_phrase){line, from, line + 1, out->to - l->len - 1};
    return from < l->len ? terms : 0;
}

static unsigned matching_terms(const struct reader *r, size_t line)
{
    struct rfc_phrase p = {.last_line = line};
    unsigned all = 0, terms = 0;

    while (p.last_line == line && (terms = reader_find_in_line(r, line, p.to, &p)) != 0)
        all |= terms;
    return all;
}

static bool matches_search(const struct reader *r, size_t i)
{
    char row[ROW_SIZE];

    if (r->is_toc_open)
        return strcasestr(reader_format_toc_row(&r->text->sections[i], row), r->search_text) !=
               NULL;
    return (matching_terms(r, i) & (r->term_mask != 0 ? r->term_mask : UINT_MAX)) != 0;
}

/*
 * Is a term that occurs in `lines` lines better than the best so far? The rarest term that occurs
 * at least twice wins.
 */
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
static void select_rarest_term(struct reader *r, const struct search_query *q, struct slice snippet)
{
    size_t lines[QUERY_TERMS_MAX] = {0}, best = 0;
    unsigned shown = 0;
    struct slice found;

    r->query = *q;
    query_stem(&r->query);
    while (snippet.n > 0)
        shown |= query_find_next_term(&r->query, &snippet, &found);
    r->term_mask = shown != 0 ? shown : UINT_MAX;
    (void)text_sanitise(r->search_text, sizeof(r->search_text), slice_of(q->typed_text));
    for (size_t line = 0; line < r->text->count; line++) {
        const unsigned terms = matching_terms(r, line) & r->term_mask;

        for (size_t i = 0; i < q->term_count; i++)
            if ((terms & (1U << i)) != 0)
                lines[i]++;
    }
    for (size_t i = 0; i < q->term_count; i++)
        if (is_better_term(lines[i], lines[best]))
            best = i;
    r->term_mask = 1U << best;
    (void)text_sanitise(r->search_text, sizeof(r->search_text),
                        (struct slice){q->typed_text + q->terms[best].typed_span.offset,
                                       q->terms[best].typed_span.len});
}

void reader_show_hit(struct reader *r, const struct search_query *q, const char *context)
{
    struct rfc_phrase p;

    if (q->term_count == 0) /* the query has no words, and only names an RFC or a section */
        return;
    select_rarest_term(r, q, slice_of(context));
    if (!rfc_phrase_find_hit(r->text, r->location.top_line, r->text->count, slice_of(context), &p))
        return;
    r->hit_sentence = p;
    /* for a nearby hit, keep the heading visible */
    if (p.line > r->location.top_line + r->page_lines / 2)
        reader_jump_to_line(r, p.line - r->page_lines / 4);
    r->has_match = true;
    r->match_line = p.line;
}

static size_t search_start(const struct reader *r, bool from_here)
{
    if (!r->is_toc_open)
        return is_match_visible(r) ? r->match_line : r->location.top_line;

    /* A search for "4.2" starts at section 4.2, even though "14.2" also matches. */
    const struct rfc_section *named = rfc_text_find_section(r->text, r->search_text);
    const bool has_digit = strpbrk(r->search_text, "0123456789") != NULL;

    if (from_here && named != NULL && has_digit)
        return (size_t)(named - r->text->sections);
    return r->toc_cursor;
}

bool reader_search(struct reader *r, bool forward, bool from_here)
{
    size_t count = searchable_item_count(r), start = search_start(r, from_here);

    if (r->search_text[0] == '\0' || count == 0)
        return false;
    for (size_t i = from_here ? 0 : 1; i <= count; i++) {
        size_t at = (forward ? start + i : start + count - i % count) % count;

        if (!matches_search(r, at))
            continue;
        if (r->is_toc_open) {
            r->toc_cursor = at;
        } else {
            r->has_match = true;
            r->match_line = at;
            scroll_into_view(r, at);
        }
        return true;
    }
    return false;
}

void reader_count_matches(const struct reader *r, size_t *current, size_t *total)
{
    *current = *total = 0;
    for (size_t i = 0; i < searchable_item_count(r); i++) {
        if (!matches_search(r, i))
            continue;
        ++*total;
        if (i <= (r->is_toc_open ? r->toc_cursor : r->match_line))
            *current = *total;
    }
}

const struct rfc_section *reader_current_section(const struct reader *r)
{
    return rfc_text_section_at(r->text, is_match_visible(r) ? r->match_line : r->location.top_line);
}

void reader_cite(const struct reader *r, char out[READER_CITATION_SIZE])
{
    const struct rfc_section *s =
        r->is_toc_open ? &r->text->sections[r->toc_cursor] : reader_current_section(r);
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

static size_t current_section_index(const struct reader *r)
{
    const struct rfc_section *s = reader_current_section(r);

    return s == NULL ? 0 : (size_t)(s - r->text->sections);
}

/* Returns the lines to scroll per page, leaving one line of overlap. */
static size_t page_step(const struct reader *r)
{
    return r->page_lines > 1 ? r->page_lines - 1 : 1;
}

static bool handle_toc_key(struct reader *r, enum key_action action)
{
    switch (action) {
    case KEY_DO_FOLLOW:
        reader_jump_to_line(r, r->text->sections[r->toc_cursor].line);
        r->is_toc_open = false;
        return true;
    case KEY_DO_CONTENTS:
    case KEY_DO_BACK:
    case KEY_DO_CLOSE:
    case KEY_DO_RETURN:
        r->is_toc_open = false;
        return true;
    default:
        return keys_apply_movement(action, page_step(r), r->text->section_count - 1,
                                   &r->toc_cursor);
    }
}

bool reader_handle_key(struct reader *r, enum key_action action)
{
    if (r->is_toc_open)
        return handle_toc_key(r, action);
    switch (action) {
    case KEY_DO_LEFT:
        r->scroll_x = DI_MAX(r->scroll_x - SCROLL_X_STEP, 0);
        return true;
    case KEY_DO_RIGHT:
        if (r->scroll_x < SCROLL_X_MAX)
            r->scroll_x += SCROLL_X_STEP;
        return true;
    case KEY_DO_LINK_NEXT:
    case KEY_DO_LINK_PREV:
        if (r->text->count > 0)
            select_link(r, action == KEY_DO_LINK_NEXT);
        return true;
    case KEY_DO_CONTENTS:
        r->is_toc_open = r->text->section_count > 0;
        r->toc_cursor = current_section_index(r);
        return true;
    default:
        return keys_apply_movement(action, page_step(r), reader_max_top_line(r),
                                   &r->location.top_line);
    }
}
