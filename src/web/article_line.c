/* Writes one line of an RFC as HTML: its anchors, links, key words and the search hit. Pure. */
#include "article_line.h"

#include "markup.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/extract/requirements.h"

#include <string.h>

/* ---- anchors --------------------------------------------------------------------------------- */

const char *article_id_at(const struct article *a, size_t line)
{
    size_t count = 0;
    const struct rfc_anchor *first = rfc_anchors_at(&a->anchors, line, &count);

    if (count > 1 && strncmp(first->id, "page-", 5) == 0)
        first++;
    return count > 0 ? first->id : "";
}

void article_find_link_targets(struct article *a)
{
    const struct rfc_text *t = a->text;

    for (size_t i = 0; i < t->link_count; i++) {
        const struct rfc_link *l = &t->links[i];
        if (l->rfc == 0 &&
            (l->kind == RFC_LINK_CITATION || article_id_at(a, l->target_line)[0] == '\0'))
            a->is_link_target[l->target_line] = true;
    }
    for (size_t i = 0; i < t->section_count; i++)
        a->is_link_target[t->sections[i].line] = article_id_at(a, t->sections[i].line)[0] == '\0';
}

void article_put_href(const struct article *a, size_t line)
{
    const char *id = article_id_at(a, line);

    html_printf(a->out, " href=\"#");
    html_url_component(a->out, slice_of(id));
    if (id[0] == '\0')
        html_printf(a->out, "line-%u", a->text->lines[line].source_line);
    html_printf(a->out, "\">");
}

void article_put_anchors(struct article *a, size_t line)
{
    const struct rfc_anchors *all = &a->anchors;

    for (; a->anchors_written < all->count && all->items[a->anchors_written].line <= line;
         a->anchors_written++)
        if (all->items[a->anchors_written].id != a->heading_id)
            html_printf(a->out, "<span id=\"%s\"></span>", all->items[a->anchors_written].id);
    if (a->is_link_target[line])
        html_printf(a->out, "<span id=\"line-%u\"></span>", a->text->lines[line].source_line);
    if (a->hit.line == line)
        html_printf(a->out, "<span id=\"hit\"></span>");
}

/* ---- words ----------------------------------------------------------------------------------- */

/* Writes n bytes of a line, and highlights those that belong to the search hit. */
static void put_text(const struct article *a, size_t line, const char *at, size_t n)
{
    const char *text = a->text->lines[line].text;
    size_t from = (size_t)(at - text), to = from + n;
    const size_t first = line == a->hit.line ? DI_MAX(a->hit.from, from) : from;
    const size_t end = line == a->hit.last_line ? DI_MIN(a->hit.to, to) : to;

    if (a->hit.line <= line && line <= a->hit.last_line && first < end) {
        html_printf(a->out, "%.*s<mark>%.*s</mark>", (int)(first - from), text + from,
                    (int)(end - first), text + first);
        from = end;
    }
    html_text(a->out, (struct slice){text + from, to - from});
}

static bool is_capital(char c)
{
    return c >= 'A' && c <= 'Z';
}

/* A quick filter: a line without two adjacent capitals cannot contain a key word like MUST. */
static bool has_adjacent_capitals(const char *s, size_t n)
{
    for (size_t i = 2; i < n; i += 2)
        if (is_capital(s[i]) && (is_capital(s[i - 1]) || is_capital(s[i + 1])))
            return true;
    return false;
}

static bool ends_with(const struct rfc_line *l, const char *word)
{
    return l->len >= strlen(word) && strcmp(l->text + l->len - strlen(word), word) == 0;
}

static bool ends_with_modal(const struct rfc_line *l)
{
    return ends_with(l, "MUST") || ends_with(l, "SHOULD") || ends_with(l, "SHALL");
}

/* Finds the next BCP 14 key word in a line, or a "NOT" that a line break has split from one. */
static struct slice next_key_word(const struct rfc_text *t, const struct rfc_line *l,
                                  const char *at)
{
    const bool begins_with_not =
        at == l->text + l->indent && strncmp(at, "NOT", 3) == 0 && strchr(" ,.:", at[3]) != NULL;
    if (begins_with_not && l > t->lines && ends_with_modal(l - 1))
        return (struct slice){at, 3};
    const struct slice key = rfc_key_word_next(l->text, at);
    const struct rfc_line *next = l + 1;
    const bool ends_with_not = key.n == 0 && key.p - at >= 3 && ends_with(l, " NOT");
    if (ends_with_not && next < t->lines + t->count &&
        strncmp(next->text + next->indent, "RECOMMENDED", 11) == 0)
        return (struct slice){key.p - 3, 3};
    return key;
}

/* Writes bytes from..to of a line. In prose, BCP 14 key words are highlighted. */
static void put_with_key_words(const struct article *a, size_t line, size_t from, size_t to)
{
    const struct rfc_line *l = &a->text->lines[line];
    const char *at = l->text + from, *end = l->text + to;
    if (!a->is_prose || !has_adjacent_capitals(at, to - from)) {
        put_text(a, line, at, to - from);
        return;
    }

    for (;;) {
        const struct slice key = next_key_word(a->text, l, at);
        if (key.n == 0 || key.p + key.n > end)
            break;
        put_text(a, line, at, (size_t)(key.p - at));
        html_printf(a->out, "<b class=\"bcp14\">");
        put_text(a, line, key.p, key.n);
        html_printf(a->out, "</b>");
        at = key.p + key.n;
    }
    put_text(a, line, at, (size_t)(end - at));
}

void article_put_with_links(const struct article *a, size_t line, size_t from, size_t to)
{
    const char *text = a->text->lines[line].text;
    size_t count = 0;
    const struct rfc_link *l = rfc_text_line_links(a->text, line, &count);

    for (; count > 0; count--, l++) {
        if (l->from < from || l->to > to)
            continue;
        put_with_key_words(a, line, from, l->from);
        if (l->rfc == 0) {
            html_printf(a->out, "<a");
            article_put_href(a, l->target_line);
        } else {
            markup_begin_link(a->out, l->rfc, l->section, &a->extras->tooltips);
        }
        put_text(a, line, text + l->from, (size_t)(l->to - l->from));
        html_printf(a->out, "</a>");
        from = l->to;
    }
    if (from < to)
        put_with_key_words(a, line, from, to);
}

void article_put_with_urls(struct article *a, size_t line, size_t from, size_t end)
{
    const struct rfc_line *l = &a->text->lines[line];
    struct rfc_url *w = &a->last_url;

    while (from < end) {
        const bool is_continued = w->line < line && line <= w->last_line && from <= l->indent;
        const bool has_url =
            is_continued || (rfc_url_find(a->text, line, from, w) && w->from < end);
        if (!has_url)
            break;
        const size_t first = w->line == line ? w->from : l->indent;
        const size_t to = w->last_line == line ? w->to : l->len;

        article_put_with_links(a, line, from, first);
        html_printf(a->out, "<a href=\"%s\" rel=\"noreferrer\">", w->text);
        put_text(a, line, l->text + first, to - first);
        html_printf(a->out, "</a>");
        from = to;
    }
    article_put_with_links(a, line, from, end);
}

void article_put_line_end(const struct article *a, size_t line)
{
    const struct rfc_line *l = &a->text->lines[line];
    const struct rfc_url *w = &a->last_url;

    if (w->last_line > line) /* a URL continues on the next line */
        return;
    const bool ends_with_url = w->last_line == line && w->to == l->len;
    if (rfc_line_joins_next(l) && !ends_with_url)
        return;
    const bool is_in_hit = a->hit.line <= line && line < a->hit.last_line;
    html_printf(a->out, is_in_hit ? "<mark>\n</mark>" : "\n");
}
