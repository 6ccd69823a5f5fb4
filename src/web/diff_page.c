/* Writes the page that compares an RFC or a section with its successor. Runs on the threads of web.c. */
#include "markup.h"
#include "pages.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/html/site.h"

#include <stdio.h>
#include <string.h>

static void put_location(struct buf *out, const struct rfc_finding *location, bool has_title)
{
    html_printf(out, "<a href=\"%u", location->rfc);
    markup_fragment(out, location->section);
    html_printf(out, "\">%u%s%s</a>", location->rfc, location->section[0] != '\0' ? "#" : "",
                location->section);
    if (location->title[0] != '\0' && (has_title || location->section[0] == '\0'))
        html_printf(out, " %s", location->title);
}

static void put_locations(struct buf *out, const struct rfc_diff_item *item)
{
    if (item->old_location.rfc != 0)
        put_location(out, &item->old_location, true);
    for (size_t i = 0; i < item->later_count; i++) {
        if (i > 0 || item->old_location.rfc != 0)
            html_printf(out, i > 0 ? ", " : " → ");
        put_location(out, &item->later_locations[i],
                     strcmp(item->later_locations[i].title, item->old_location.title) != 0);
    }
}

/*
 * Writes a diff with its change markers as HTML. Each line is a <p>, so that a long line wraps at
 * its own indentation.
 */
static void put_marked_diff(struct buf *out, const char *s)
{
    bool is_deletion = false;
    html_printf(out, "<div class=\"words\">");
    while (*s != '\0') {
        const size_t indent = strspn(s, " ");
        html_printf(out, "<p><span>%.*s</span><span>", (int)indent, s);
        s += indent;
        while (*s != '\0' && *s != '\n') {
            const size_t n = strcspn(s, "\n" RFC_DIFF_MARKS);
            if (n > 0) {
                html_text(out, (struct slice){s, n});
                s += n;
            } else if (*s == RFC_DIFF_END) {
                buf_append_str(out, is_deletion ? "</del>" : "</ins>");
                s++;
            } else {
                is_deletion = *s == RFC_DIFF_REMOVED;
                buf_append_str(out, is_deletion ? "<del>" : "<ins>");
                s++;
            }
        }
        html_printf(out, "</span></p>\n");
        if (*s == '\n')
            s++;
    }
    html_printf(out, "</div>\n");
}

/* Returns the word for a kind of change that the summaries use. */
static const char *change_label(const char *type)
{
    static const char *const labels[][2] = {
        {"came", "added"}, {"went", "removed"}, {"level", "changed level"}};

    for (size_t i = 0; i < ARRAY_COUNT(labels); i++)
        if (strcmp(type, labels[i][0]) == 0)
            return labels[i][1];
    return type;
}

/* Writes the tag for the kind of change. In the overview it links to the section's comparison. */
static void put_change_tag(struct buf *out, const struct page_request *v,
                           const struct rfc_diff_item *item)
{
    const struct rfc_finding *old = &item->old_location;

    if (item->kind != RFC_DIFF_ROW || old->rfc == 0) {
        html_printf(out, "<span class=\"tag %s\">%s</span> ", item->change_type,
                    change_label(item->change_type));
        return;
    }
    html_printf(out, "<a class=\"tag %s\" href=\"%u-diff?section=", item->change_type, old->rfc);
    html_url_component(out, slice_of(old->section[0] != '\0' ? old->section : old->title));
    if (v->compare_with.rfc != 0)
        html_printf(out, "&amp;against=%u", v->compare_with.rfc);
    html_printf(out, "\">%s</a> ", item->change_type);
}

static void put_diff_item(struct buf *out, const struct page_request *v,
                          const struct rfc_diff_item *item)
{
    const bool is_listed = item->kind == RFC_DIFF_ROW || item->kind == RFC_DIFF_REQUIREMENT;
    const char *tag = item->kind == RFC_DIFF_TEXT ? "h3" : "h2";

    if (item->kind == RFC_DIFF_NOTE) {
        html_printf(out, "<p class=\"remark\">%s</p>\n", item->summary);
    } else if (is_listed) {
        html_printf(out, "<p class=\"row\">");
        put_change_tag(out, v, item);
        html_printf(out, "<span>");
        put_locations(out, item);
        html_printf(out, " <small>%s</small></span></p>\n", item->summary);
    } else {
        html_printf(out, "<%s>", tag);
        put_locations(out, item);
        html_printf(out, "</%s>\n<p class=\"faint\">", tag);
        if (item->change_type[0] != '\0')
            put_change_tag(out, v, item);
        html_printf(out, "%s</p>\n", item->summary);
    }
    if (item->text != NULL)
        put_marked_diff(out, item->text);
}

enum di_err diff_page(const struct page_request *v, const struct render_context *source,
                      struct buf *out)
{
    struct lookup_rfc *doc = source->doc;
    char title[64];

    doc->diff_request =
        (struct rfc_diff_request){v->section, v->compare_with.rfc, v->compare_with.anchor};

    const enum di_err err = lookup_open(source->lookup, LOOKUP_DIFF, doc);

    (void)snprintf(title, sizeof title, "What changed since RFC %u", v->rfc);

    const struct site_page page = {.title = title, .root_path = "../"};

    site_begin(out, &page);
    html_printf(out,
                "<main id=\"main\" class=\"reader diff\"><h1>What changed since <a href=\"%u\">RFC "
                "%u</a></h1>\n",
                v->rfc, v->rfc);
    put_gap_notices(out, &doc->gaps);
    if (doc->text == NULL)
        html_printf(out, "<p class=\"notice\">The text of this RFC is not available.</p>\n");
    if (doc->diff.failure[0] != '\0')
        html_printf(out, "<p class=\"notice\">Cannot compare: %s.</p>\n", doc->diff.failure);
    for (size_t i = 0; i < doc->diff.count; i++)
        put_diff_item(out, v, &doc->diff.items[i]);
    if (v->section[0] != '\0')
        html_printf(out, "<p class=\"pages\"><a href=\"%u-diff\">All sections</a></p>\n", v->rfc);
    html_printf(out, "</main>\n");
    site_end(out, &page);
    return err == DI_OK && doc->diff.count == 0 ? DI_NOT_FOUND : err;
}
