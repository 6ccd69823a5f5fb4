/*
 * Maps paths to pages, parses their parameters, and writes the JSON pages. Runs on the worker
 * threads and the threads of web.c.
 */
#include "routes.h"

#include "markup.h"
#include "pages.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/json_write.h"
#include "p2pdi/common/html/site.h"
#include "p2pdi/rfc/text/scan_helpers.h"
#include "p2pdi/web/web.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VALUE_SIZE 1024
#define JSON "application/json"
#define TEXT "text/plain; charset=utf-8"

static void end_object(struct buf *out)
{
    json_write_object_end(out);
    buf_append_char(out, '\n');
}

static void write_gaps(struct buf *out, const struct lookup_gaps *gaps)
{
    json_write_array_begin(out, "gaps");
    for (size_t i = 0; i < gaps->warning_count; i++)
        json_write_text(out, NULL, gaps->warnings[i]);
    json_write_array_end(out);
}

static enum di_err write_holdings(const struct page_request *v, const struct render_context *source,
                                  struct buf *out)
{
    struct holdings held = {0};
    (void)v;
    const enum di_err err = lookup_holdings(source->lookup, &held);
    json_write_object_begin(out, NULL);
    search_json_write_holdings(out, &held);
    end_object(out);
    holdings_fini(&held);
    return err;
}

static enum di_err write_scores(const struct page_request *v, const struct render_context *source,
                                struct buf *out)
{
    struct scores scores = {0};
    const enum di_err err =
        lookup_scores(source->lookup, &v->search.query, v->accepts_spelling_proposals, &scores);
    json_write_object_begin(out, NULL);
    search_json_write_scores(out, &scores);
    end_object(out);
    scores_fini(&scores);
    return err;
}

static enum di_err write_search(const struct page_request *v, const struct render_context *source,
                                struct buf *out)
{
    struct search_results results;
    struct lookup_gaps gaps;
    enum di_err err =
        v->rfcs.count > 0
            ? lookup_describe_hits(source->lookup, &v->search.query, &v->rfcs, &results, &gaps)
            : lookup_search(source->lookup, &v->search, &results, &gaps);
    json_write_object_begin(out, NULL);
    json_write_bool(out, "indexing", gaps.is_indexing);
    search_json_write_results(out, &v->search.query, &results);
    write_gaps(out, &gaps);
    end_object(out);
    free(results.hits);
    return err;
}

static enum di_err write_info(const struct page_request *v, const struct render_context *source,
                              struct buf *out)
{
    const struct lookup_rfc *doc = source->doc;
    const enum di_err err = lookup_open(source->lookup, LOOKUP_CONTENTS, source->doc);
    json_write_object_begin(out, NULL);
    search_json_write_info(out, &doc->info);
    write_gaps(out, &doc->gaps);
    end_object(out);
    if (err != DI_OK)
        return err;
    if (doc->info.absence == RFC_NOT_ISSUED && v->is_from_peer)
        return DI_OK;
    return doc->info_err;
}

static enum di_err write_cards(const struct page_request *v, const struct render_context *source,
                               struct buf *out)
{
    const struct briefs_query q = {.series = v->series,
                                   .series_number = v->series_number,
                                   .rfcs = v->rfcs.count > 0 ? &v->rfcs : NULL,
                                   .first_rfc = v->first_rfc,
                                   .last_rfc = v->last_rfc != 0 ? v->last_rfc : RFC_NUMBER_MAX};
    struct briefs briefs = {0};
    struct lookup_gaps gaps;
    const enum di_err err = lookup_briefs(source->lookup, &q, &briefs, &gaps);
    json_write_object_begin(out, NULL);
    search_json_write_briefs(out, &briefs);
    end_object(out);
    briefs_fini(&briefs);
    return err;
}

static enum di_err write_notes(const struct page_request *v, const struct render_context *source,
                               struct buf *out)
{
    const enum di_err err = lookup_open(source->lookup, LOOKUP_NOTES, source->doc);
    (void)v;
    json_write_object_begin(out, NULL);
    search_json_write_notes(out, &source->doc->notes);
    end_object(out);
    return err;
}

static enum di_err write_notes_batch(const struct page_request *v,
                                     const struct render_context *source, struct buf *out)
{
    enum di_err err = DI_OK;
    json_write_object_begin(out, NULL);
    json_write_array_begin(out, "notes");
    for (size_t i = 0; i < v->rfcs.count && err == DI_OK; i++) {
        struct lookup_rfc doc = {.rfc = v->rfcs.numbers[i]};
        err = lookup_open(source->lookup, LOOKUP_NOTES, &doc);
        json_write_object_begin(out, NULL);
        json_write_u64(out, "rfc", doc.rfc);
        search_json_write_notes(out, &doc.notes);
        json_write_object_end(out);
        lookup_close(&doc);
    }
    json_write_array_end(out);
    end_object(out);
    return err;
}

/*
 * Crawlers may fetch the files in /rfc/, but not the pages that are expensive to render. Nor may they
 * fetch index.tsv and index.json, which some host names refuse; `wget -m` would then fail.
 */
static enum di_err write_robots(const struct page_request *v, const struct render_context *source,
                                struct buf *out)
{
    (void)v;
    (void)source;
    buf_append_str(out, "User-agent: *\nDisallow: /read/\nDisallow: /info/\nDisallow: /list\n"
                        "Disallow: /search\nDisallow: /index.tsv\nDisallow: /index.json\n");
    return DI_OK;
}

/* lftp requests the parent directory of each link, and fails if it does not exist. */
static enum di_err write_read_url_hint(const struct page_request *v,
                                       const struct render_context *source, struct buf *out)
{
    (void)v;
    (void)source;
    buf_append_str(out, "Append an RFC number to this URL, as in read/9110.\n");
    return DI_OK;
}

/*
 * Writes search results, or the page of a series if the query is just its name. Links to a series
 * use such a search, since peers of every version support it.
 */
static enum di_err write_search_or_series_page(const struct page_request *v,
                                               const struct render_context *source, struct buf *out)
{
    const struct search_query *q = &v->search.query;
    const bool is_series = q->series != RFC_SERIES_NONE &&
                           rfc_location_trim(slice_of(q->typed_text)).n == q->series_span.len;
    const enum di_err err = is_series ? series_page(v, source, out) : DI_NOT_FOUND;
    return err == DI_NOT_FOUND ? search_page(v, source, out) : err;
}

/* Within an RFC, a dotted word such as "8.3" or "X.509" is a section only if the text has it. */
static enum di_err write_search_unless_section(const struct page_request *v,
                                               const struct render_context *source, struct buf *out)
{
    const struct rfc_text *t = source->doc->text;
    for (size_t i = 0; t != NULL && i < t->section_count; i++)
        if (strcmp(t->sections[i].number, v->section) == 0)
            return DI_EXISTS;
    return search_page(v, source, out);
}

/* NEEDS_LATER_RFCS lets other peers search the RFC if this peer has no index of it. */
static const struct route dotted_word_route = {
    "/search", NULL, SITE_CONTENT_TYPE,
    NEEDS_SEARCH_TERMS | NEEDS_TEXT | NEEDS_PEERS | NEEDS_LATER_RFCS, write_search_unless_section};

static const struct route routes[] = {
    {"/", NULL, SITE_CONTENT_TYPE, NEEDS_PEERS, front_page},
    {"/list", NULL, SITE_CONTENT_TYPE, NEEDS_PEERS, list_page},
    {"/search", NULL, SITE_CONTENT_TYPE, NEEDS_SEARCH_TERMS | NEEDS_PEERS,
     write_search_or_series_page},
    {"/read/", "", SITE_CONTENT_TYPE, NEEDS_TEXT | NEEDS_PEERS, read_page},
    {"/read/", "-compared", SITE_CONTENT_TYPE, NEEDS_TEXT | NEEDS_PEERS | NEEDS_LATER_RFCS,
     read_page_with_successors},
    {"/read/", "-diff", SITE_CONTENT_TYPE, NEEDS_TEXT | NEEDS_PEERS | NEEDS_LATER_RFCS, diff_page},
    {"/read/", ".txt", TEXT, NEEDS_TEXT | NEEDS_PEERS, read_as_text},
    {"/read/", NULL, TEXT, NEEDS_ONLY_CARDS, write_read_url_hint},
    {"/search.json", NULL, JSON, NEEDS_SEARCH_TERMS | NEEDS_PEERS, write_search},
    {"/info/", ".json", JSON, NEEDS_PEERS, write_info},
    {"/holdings.json", NULL, JSON, NEEDS_INDEX, write_holdings},
    {"/scores.json", NULL, JSON, NEEDS_INDEX | NEEDS_SEARCH_TERMS, write_scores},
    {"/cards.json", NULL, JSON, NEEDS_ONLY_CARDS, write_cards},
    {"/notes/", ".json", JSON, NEEDS_ONLY_CARDS, write_notes},
    {"/notes.json", NULL, JSON, NEEDS_ONLY_CARDS, write_notes_batch},
    {"/robots.txt", NULL, TEXT, 0, write_robots},
    {"/opensearch.xml", NULL, "application/opensearchdescription+xml", NEEDS_ORIGIN,
     opensearch_description},
};

static bool route_matches(const struct route *r, struct slice path, uint32_t *rfc)
{
    if (r->suffix == NULL)
        return slice_equal(path, slice_of(r->prefix));
    size_t before = strlen(r->prefix), after = strlen(r->suffix);
    return path.n > before + after && memcmp(path.p, r->prefix, before) == 0 &&
           memcmp(path.p + path.n - after, r->suffix, after) == 0 &&
           text_parse_u32((struct slice){path.p + before, path.n - before - after}, RFC_NUMBER_MAX,
                          rfc) &&
           *rfc != 0;
}

static const char *parse_list_parameter(struct slice name, struct slice value,
                                        struct page_request *v)
{
    if (slice_equal(name, SLICE("from")) && !text_parse_u32(value, RFC_NUMBER_MAX, &v->first_rfc))
        return "'from' must be an RFC number";
    if (slice_equal(name, SLICE("to")) && !text_parse_u32(value, RFC_NUMBER_MAX, &v->last_rfc))
        return "'to' must be an RFC number";
    if (slice_equal(name, SLICE("series")) &&
        (v->series = rfc_series_parse(value, &v->series_number)) == RFC_SERIES_NONE)
        return "'series' must be a name such as BCP14";
    if (slice_equal(name, SLICE("year")) && !text_parse_u32(value, 9999, &v->year))
        return "'year' must be a year, such as 1999";
    if (slice_equal(name, SLICE("since")) && value.n > 0 &&
        !text_parse_u32(value, 9999, &v->since_year))
        return "'since' must be a year, such as 1999";
    if (slice_equal(name, SLICE("title")))
        (void)text_sanitise(v->title, sizeof v->title, slice_trim(value));
    if (slice_equal(name, SLICE("author")))
        (void)text_sanitise(v->author, sizeof v->author, slice_trim(value));
    if (!slice_equal(name, SLICE("status")))
        return NULL;
    v->has_status = true;
    v->status = rfc_status_parse(value);
    return slice_equal_nocase(value, slice_of(rfc_status_text(v->status)))
               ? NULL
               : "'status' must be an RFC status, such as Internet+Standard";
}

static bool is_no(struct slice value)
{
    return slice_equal(value, SLICE("0")) || slice_equal_nocase(value, SLICE("no")) ||
           slice_equal_nocase(value, SLICE("false")) || slice_equal_nocase(value, SLICE("off"));
}

/* Returns an error message, or NULL on success. Unknown parameters are ignored. */
static const char *parse_parameter(struct slice name, struct slice value, struct page_request *v)
{
    uint32_t limit = 0;
    if (slice_equal(name, SLICE("q")) && query_parse(value, &v->search.query) != DI_OK)
        return "'q' must not be longer than 256 bytes";
    if (slice_equal(name, SLICE("current")))
        v->search.only_current = !is_no(value);
    if (slice_equal(name, SLICE("jump")))
        v->must_list_results = is_no(value);
    if (slice_equal(name, SLICE("rfcs")) &&
        (v->rfcs.count > 0 || !number_set_parse(&v->rfcs, value) ||
         v->rfcs.count > SEARCH_LIMIT_MAX))
        return "'rfcs' must list at most 100 numbers, in ascending order";
    if (slice_equal(name, SLICE("rfcs")) || slice_equal(name, SLICE("own")))
        v->is_from_peer = true;
    if (slice_equal(name, SLICE("propose")))
        v->accepts_spelling_proposals = true;
    if (slice_equal(name, SLICE("in")) && !text_parse_u32(value, RFC_NUMBER_MAX, &v->within_rfc))
        return "'in' must be an RFC number";
    if (slice_equal(name, SLICE("section")))
        (void)text_sanitise(v->section, sizeof v->section, value);
    if (slice_equal(name, SLICE("hit")))
        (void)text_sanitise(v->highlight_text, sizeof v->highlight_text, value);
    if (slice_equal(name, SLICE("against")) &&
        (rfc_location_parse(value, &v->compare_with) == RFC_LOCATION_NONE ||
         v->compare_with.rfc == 0))
        return "'against' must be an RFC or a section, such as 9110%238.3";
    if (!slice_equal(name, SLICE("limit")))
        return parse_list_parameter(name, value, v);
    if (!text_parse_u32(value, SEARCH_LIMIT_MAX, &limit) || limit == 0)
        return "'limit' must be a number between 1 and 100";
    v->search.limit = limit;
    return NULL;
}

void web_append_anchor(struct buf *out, const char *anchor)
{
    char number[RFC_SECTION_SIZE];
    if (rfc_anchor_parse_number(anchor, number)) {
        buf_printf(out, "?section=%s", number);
        markup_fragment(out, number);
    } else if (scan_word(anchor, "name-|erratum-|line-") > 0) {
        buf_append_char(out, '#');
        html_url_component(out, slice_of(anchor));
    } else if (anchor[0] != '\0') {
        buf_append_str(out, "?section=");
        html_url_component(out, slice_of(anchor));
        buf_append_str(out, "#hit");
    }
}

void route_redirect(uint32_t rfc, const char *anchor, struct wire_fault *fault)
{
    struct buf rest;
    buf_init(&rest, sizeof fault->text - sizeof "read/99999999");
    web_append_anchor(&rest, anchor);
    wire_fault_set(fault, 302, "read/%u%.*s", rfc, (int)rest.len, buf_bytes(&rest));
    buf_fini(&rest);
}

/* Parses the query again, since the parameter "in" may come after "q". */
static bool restrict_search_to_rfc(uint32_t rfc, struct search_query *q)
{
    char typed[sizeof q->typed_text];
    memcpy(typed, q->typed_text, sizeof typed);
    return query_parse_within(slice_of(typed), rfc, q) == DI_OK;
}

bool route_find(struct slice path, struct slice query, struct page_request *v,
                struct wire_fault *fault)
{
    *v = (struct page_request){.search.limit = SEARCH_LIMIT_DEFAULT};
    fault->status = 0;
    for (size_t i = 0; i < ARRAY_COUNT(routes) && v->route == NULL; i++)
        if (route_matches(&routes[i], path, &v->rfc))
            v->route = &routes[i];
    if (v->route == NULL)
        return false;
    if (v->route->write == front_page) /* the front page ignores the query string */
        return true;
    while (query.p != NULL && fault->status == 0) {
        char decoded[VALUE_SIZE];
        struct slice value, name = slice_split(slice_split(query, '&', &query), '=', &value);
        if (!wire_decode_percent(value, true, decoded, sizeof decoded, &value)) {
            wire_fault_set(fault, 414, "a parameter is too long");
            break;
        }
        const char *error = parse_parameter(name, value, v);
        if (error != NULL)
            wire_fault_set(fault, slice_equal(name, SLICE("q")) ? 414 : 400, "%s", error);
    }
    const struct search_query *q = &v->search.query;
    if (fault->status != 0 || !(v->route->needs & NEEDS_SEARCH_TERMS))
        return true;
    const bool may_redirect = v->route->write == write_search_or_series_page;
    if (v->within_rfc != 0 && !restrict_search_to_rfc(v->within_rfc, &v->search.query))
        wire_fault_set(fault, 414, "'q' is too long");
    else if (may_redirect && q->typed_text[0] == '\0')
        wire_fault_set(fault, 302, "./");
    else if (may_redirect && query_is_location(q) && q->rfc_count == 1 && !v->must_list_results)
        route_redirect(q->rfcs[0], q->anchor, fault);
    else if (q->typed_text[0] == '\0')
        wire_fault_set(fault, 400, "missing search terms; add ?q=WORDS to the URL");
    if (may_redirect && v->within_rfc != 0 && !v->must_list_results && q->quoted_terms == 0 &&
        strchr(q->typed_text, '.') != NULL &&
        rfc_location_parse_section(slice_of(q->typed_text), true, v->section)) {
        v->route = &dotted_word_route;
        v->rfc = v->within_rfc;
    }
    return true;
}

static struct slice find_header(struct slice head, const char *name)
{
    while (head.p != NULL) {
        struct slice value, line = slice_split(slice_split(head, '\n', &head), '\r', &value);
        if (slice_equal_nocase(slice_split(line, ':', &value), slice_of(name)) && value.p != NULL)
            return slice_trim(value);
    }
    return SLICE("");
}

void route_parse_origin(struct slice head, struct page_request *v)
{
    struct slice host = find_header(head, "Host"), prefix = find_header(head, "X-Forwarded-Prefix");
    bool is_secure = slice_equal_nocase(find_header(head, "X-Forwarded-Proto"), SLICE("https"));
    if (host.n == 0)
        host = SLICE("localhost");
    if (prefix.n > 0 && prefix.p[prefix.n - 1] == '/')
        prefix.n--;
    if (prefix.n > 0 && prefix.p[0] != '/')
        prefix.n = 0;
    (void)snprintf(v->origin, sizeof v->origin, "http%s://%.*s%.*s", is_secure ? "s" : "",
                   (int)host.n, host.p, (int)prefix.n, prefix.p);
}
