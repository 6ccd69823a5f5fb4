/* The front page, and the lists by number, year, status, title, author and series. Runs on the threads of web.c. */
#include "pages.h"

#include "p2pdi/common/html/site.h"
#include "p2pdi/library/store/library.h"
#include "p2pdi/peer/catalog/catalog.h"
#include "p2pdi/peer/catalog/select.h"
#include "p2pdi/rfc/cite/pattern.h"

#include <stdio.h>
#include <stdlib.h>

#define NEWEST_COUNT 12
#define PAGE_ROWS 100
#define NUMBERS_STEP 1000
#define NUMBER_LINKS_MAX 40 /* maximum links under "By number" on the front page */
#define LIST_TITLE_SIZE 400
#define YEAR_FIRST 1968
#define YEAR_COUNT 200
#define CHECKED_BOX "<label><input type=\"checkbox\" checked name="

/* The RFCs that this peer or another one holds, in ascending order. */
struct rfc_listing {
    struct listing_entry {
        uint32_t rfc;
        unsigned year;
        enum rfc_status status;
        enum pattern_grade title_match;
        enum rfc_standing standing;
        bool is_local, has_title;
    } *entries;
    size_t count, local_count;
    size_t undescribed_count; /* RFCs of other peers whose year and status are unknown */
    size_t hidden_count;      /* RFCs omitted because other titles match the filter better */
    struct lookup_gaps gaps;
};

static bool add_local_rfc(void *local, const struct rfc_entry *e)
{
    (void)number_set_add(local, e->rfc);
    return true;
}

static bool add_card_rfc(void *local, const struct card_brief *card)
{
    (void)number_set_add(local, card->rfc);
    return true;
}

/* Asks the peers for the briefs of their RFCs that the local metadata does not cover. */
static enum di_err add_remote_briefs(struct rfc_listing *s, const struct render_context *source,
                                     struct briefs *briefs)
{
    struct number_set missing = {0};
    enum di_err err = DI_OK;
    for (const struct listing_entry *b = s->entries; b < s->entries + s->count; b++)
        if (!b->is_local && briefs_get(briefs, b->rfc).rfc == 0)
            (void)number_set_add(&missing, b->rfc);
    if (missing.count > 0)
        err = lookup_briefs(source->lookup, &(struct briefs_query){.rfcs = &missing}, briefs,
                            &s->gaps);
    for (size_t i = 0; i < missing.count; i++)
        if (briefs_get(briefs, missing.numbers[i]).rfc == 0)
            s->undescribed_count++;
    number_set_fini(&missing);
    return err;
}

/* is_filtered: the caller selects by year or status. It frees s->entries, even on failure. */
static enum di_err listing_fill(struct rfc_listing *s, const struct render_context *source,
                                bool is_filtered)
{
    struct number_set local = {0}, all = {0};
    struct rfc_numbers elsewhere = {0};
    struct briefs briefs = {0};
    catalog_walk(source->catalog, RFC_SCOPE_OWN, NULL, add_local_rfc, &local);
    /* Not only the missing ones: a withheld text is not missing, and must leave no gap. */
    enum di_err err = select_offered(source->catalog, &elsewhere);
    if (err == DI_OK && source->has_second_library)
        err = lookup_cards(source->lookup, NULL, add_card_rfc, &local);
    number_set_add_all(&all, &local);
    for (size_t i = 0; i < elsewhere.count; i++)
        (void)number_set_add(&all, elsewhere.items[i]);
    *s = (struct rfc_listing){.local_count = local.count};
    if (err == DI_OK &&
        (all.has_failed || (s->entries = calloc(all.count + 1, sizeof *s->entries)) == NULL))
        err = DI_NOMEM;
    for (; err == DI_OK && s->count < all.count; s->count++)
        s->entries[s->count] =
            (struct listing_entry){.rfc = all.numbers[s->count],
                                   .is_local = number_set_has(&local, all.numbers[s->count])};
    numbers_fini(&elsewhere);
    number_set_fini(&local);
    number_set_fini(&all);
    if (err != DI_OK)
        return err;
    err = lookup_briefs(source->lookup,
                        &(struct briefs_query){.first_rfc = 1, .last_rfc = RFC_NUMBER_MAX}, &briefs,
                        &s->gaps);
    if (err == DI_OK && is_filtered)
        err = add_remote_briefs(s, source, &briefs);
    for (struct listing_entry *b = s->entries; b < s->entries + s->count; b++) {
        const struct brief brief = briefs_get(&briefs, b->rfc);
        b->year = brief.year;
        b->status = brief.status;
        b->standing = briefs_standing(&briefs, b->rfc);
    }
    briefs_fini(&briefs);
    return err;
}

/* ---- rows ------------------------------------------------------------------------------------ */

void put_status_tags(struct buf *out, enum rfc_status status, enum rfc_standing standing,
                     unsigned year)
{
    const bool is_obsolete = standing == RFC_STANDING_OBSOLETE;
    bool is_standard = !is_obsolete && (status == RFC_STATUS_INTERNET_STANDARD ||
                                        status == RFC_STATUS_BEST_CURRENT_PRACTICE);
    if (is_obsolete)
        html_printf(out, "<span class=\"tag obsolete\">Obsolete</span> ");
    else if (standing == RFC_STANDING_UPDATED)
        html_printf(out, "<span class=\"tag updated\">Updated</span> ");
    if (status != RFC_STATUS_UNKNOWN)
        html_printf(out, "<span class=\"tag%s\">%s</span> ", is_standard ? " standard" : "",
                    rfc_status_text(status));
    if (year != 0)
        html_printf(out, "%u", year);
}

void put_gap_notices(struct buf *out, const struct lookup_gaps *gaps)
{
    for (size_t i = 0; i < gaps->warning_count; i++)
        html_printf(out, "<p class=\"notice\">Note: %s.</p>\n", gaps->warnings[i]);
    if (gaps->is_standing_unknown)
        html_printf(out, "<p class=\"faint\">Note: %s.</p>\n", RFC_UNKNOWN_SENTENCE);
}

void find_title(const struct render_context *source, uint32_t rfc, char out[RFC_TITLE_SIZE])
{
    if (!lookup_title(source->lookup, rfc, false, out))
        catalog_title(source->catalog, rfc, out);
}

enum library_format first_local_format(struct library *library, uint32_t rfc)
{
    for (enum library_format f = 0; f < LIBRARY_FORMATS; f++) {
        const struct library_doc *doc = library_get(library, rfc, f);

        if (doc != NULL) {
            library_doc_unref(doc);
            return f;
        }
    }
    return LIBRARY_FORMATS;
}

static void put_entry(struct buf *out, const struct render_context *source,
                      const struct listing_entry *b)
{
    char title[RFC_TITLE_SIZE];
    const enum library_format format = first_local_format(source->library, b->rfc);
    const bool has_no_plain_text = format != LIBRARY_TXT && format != LIBRARY_FORMATS;
    find_title(source, b->rfc, title);
    html_printf(out, "<li><span class=\"number\">RFC %u</span> ", b->rfc);
    /* Link straight to the file, since the RFC's page would contain only this link. */
    if (has_no_plain_text && title[0] == '\0')
        html_printf(out, "<a href=\"rfc/rfc%u.%s\">rfc%u.%s</a>", b->rfc,
                    library_format_suffix(format), b->rfc, library_format_suffix(format));
    else
        html_printf(out, "<a href=\"read/%u\"%s>%s</a>", b->rfc, b->is_local ? "" : " rel=nofollow",
                    title[0] != '\0' ? title : "Untitled");
    html_printf(out, " <span class=\"about\">");
    if (!b->is_local)
        html_printf(out, "on another peer ");
    else if (has_no_plain_text)
        html_printf(out, "no local plain-text copy ");
    put_status_tags(out, b->status, b->standing, b->year);
    html_printf(out, "</span></li>\n");
}

static void put_listing_notices(struct buf *out, const struct render_context *source,
                                const struct rfc_listing *s)
{
    if (source->has_unknown_holdings)
        html_printf(out, "<p class=\"notice\">Note: RFCs on other peers may be missing, because a "
                         "peer or the registration server is not responding.</p>\n");
    put_gap_notices(out, &s->gaps);
}

static void put_parameter(struct buf *out, const char *name, const char *value)
{
    if (value[0] == '\0')
        return;
    html_printf(out, "&amp;%s=", name);
    html_url_component(out, slice_of(value));
}

/* Begins a link to a list, leaving the href attribute open. */
static void begin_list_link(struct buf *out, const struct page_request *list)
{
    html_printf(out, "<a href=\"list?from=%u", list->first_rfc);
    if (list->year != 0)
        html_printf(out, "&amp;year=%u", list->year);
    if (list->since_year != 0)
        html_printf(out, "&amp;since=%u", list->since_year);
    put_parameter(out, "status", list->has_status ? rfc_status_text(list->status) : "");
    put_parameter(out, "title", list->title);
    put_parameter(out, "author", list->author);
}

static void put_filter_form(struct buf *out, const struct page_request *v)
{
    char since[16];
    (void)snprintf(since, sizeof since, "%.0u", v->since_year);
    html_printf(out,
                "<form class=\"search\" action=\"list\" aria-label=\"Filter the list\">"
                "<input name=\"title\" value=\"%s\" aria-label=\"Title\" placeholder=\"Title\">"
                "<input name=\"author\" value=\"%s\" aria-label=\"Author\" placeholder=\"Surname\">"
                "<input name=\"since\" value=\"%s\" aria-label=\"Published since (year)\" "
                "placeholder=\"Since\" "
                "pattern=\"[0-9]{4}\" inputmode=\"numeric\">",
                v->title, v->author, since);
    if (v->year != 0)
        html_printf(out, CHECKED_BOX "\"year\" value=\"%u\">%u</label>", v->year, v->year);
    if (v->has_status)
        html_printf(out, CHECKED_BOX "\"status\" value=\"%s\">%s</label>",
                    rfc_status_text(v->status), rfc_status_text(v->status));
    html_printf(out, "<button>List</button></form>\n");
}

/* ---- the front page -------------------------------------------------------------------------- */

static void put_number_links(struct buf *out, const struct rfc_listing *s)
{
    html_printf(out, "<h2>By number</h2>\n<ul class=\"choices\">\n");
    for (size_t i = 0, shown = 0; i < s->count && shown < NUMBER_LINKS_MAX; i++) {
        uint32_t step = s->entries[i].rfc / NUMBERS_STEP;
        if (i > 0 && step == s->entries[i - 1].rfc / NUMBERS_STEP)
            continue;
        uint32_t first = step == 0 ? 1 : step * NUMBERS_STEP;
        html_printf(out, "<li><a href=\"list?from=%u\">from %u</a></li>\n", first, first);
        shown++;
    }
    html_printf(out, "</ul>\n");
}

static void put_status_and_year_links(struct buf *out, const struct rfc_listing *s)
{
    size_t by_status[RFC_STATUS_COUNT] = {0}, dated = 0;
    bool has_year[YEAR_COUNT] = {0}, has_status = false, are_counts_whole = true;
    for (const struct listing_entry *b = s->entries; b != NULL && b < s->entries + s->count; b++) {
        if (b->is_local || b->year != 0) /* otherwise its holder was not asked */
            by_status[b->status % RFC_STATUS_COUNT]++;
        else
            are_counts_whole = false;
        has_status |= b->status != RFC_STATUS_UNKNOWN;
        if (b->year - YEAR_FIRST < YEAR_COUNT) {
            has_year[b->year - YEAR_FIRST] = true;
            dated++;
        }
    }
    if (has_status) {
        html_printf(out, "<h2>By status</h2>\n<ul class=\"choices\">\n");
        for (unsigned i = 1; i <= RFC_STATUS_COUNT; i++) {
            enum rfc_status status = i % RFC_STATUS_COUNT; /* the unknown status comes last */
            if (by_status[status] == 0)
                continue;
            html_printf(out, "<li>");
            begin_list_link(
                out, &(struct page_request){.first_rfc = 1, .has_status = true, .status = status});
            html_printf(out, "\">%s", rfc_status_text(status));
            if (are_counts_whole)
                html_printf(out, " <span class=\"number\">%zu</span>", by_status[status]);
            html_printf(out, "</a></li>\n");
        }
        html_printf(out, "</ul>\n");
    }
    if (dated > 0) {
        html_printf(out, "<h2>By year</h2>\n<ul class=\"choices\">\n");
        for (unsigned year = YEAR_FIRST + YEAR_COUNT; year-- > YEAR_FIRST;)
            if (has_year[year - YEAR_FIRST])
                html_printf(out, "<li><a href=\"list?year=%u\">%u</a></li>\n", year, year);
        html_printf(out, "</ul>\n");
    }
}

static void put_front_page(struct buf *out, const struct render_context *source,
                           const struct rfc_listing *s)
{
    const struct site_page page = {
        .title = "RFC library", .root_path = "./", .is_front_page = true, .can_be_crawled = true};
    site_begin(out, &page);
    html_printf(out, "<main id=\"main\"><h1>Search ");
    site_write_count(out, s->count, "RFC");
    html_printf(out, "</h1>\n");
    site_write_search_box(out, &page);
    html_printf(out, "<p class=\"faint\">Enter an RFC number, keywords, a <code>\"whole "
                     "phrase\"</code> or a <code>prefix*</code>.");
    if (s->local_count < s->count) {
        html_printf(out, " The total includes ");
        site_write_count(out, s->count - s->local_count, "RFC");
        html_printf(out, " held by other peers.");
    }
    html_printf(out, "</p>\n");
    put_listing_notices(out, source, s);
    if (s->count == 0) {
        html_printf(
            out, "<p class=\"notice\">This peer has no RFCs yet and has not found any on "
                 "other peers. To download them from the RFC Editor, run <code>p2pdi "
                 "update</code> with the same <code>--share</code> directory as this peer.</p>\n");
    } else {
        html_printf(out, "<h2>Latest RFCs</h2>\n<ol class=\"rfcs\">\n");
        for (size_t i = 1; i <= s->count && i <= NEWEST_COUNT; i++)
            put_entry(out, source, &s->entries[s->count - i]);
        html_printf(out, "</ol>\n");
        html_printf(out, "<h2>By title or author</h2>\n");
        put_filter_form(out, &(struct page_request){0});
        put_number_links(out, s);
        put_status_and_year_links(out, s);
    }
    html_printf(out, "</main>\n");
    site_end(out, &page);
}

enum di_err front_page(const struct page_request *v, const struct render_context *source,
                       struct buf *out)
{
    struct rfc_listing s;
    enum di_err err = listing_fill(&s, source, false);
    (void)v;
    if (err == DI_OK)
        put_front_page(out, source, &s);
    free(s.entries);
    return err;
}

/* ---- lists ----------------------------------------------------------------------------------- */

static bool filters_by_brief(const struct page_request *v)
{
    return v->year != 0 || v->since_year != 0 || v->has_status;
}

static void put_page_link(struct buf *out, const struct page_request *v, uint32_t first,
                          const char *rel, const char *text)
{
    struct page_request other = *v;
    other.first_rfc = first;
    begin_list_link(out, &other);
    html_printf(out, "\" rel=\"%s\">%s</a>\n", rel, text);
}

/* Writes a title that names each filter, such as "RFCs by Postel since 1990: Historic". */
static void write_list_title(const struct page_request *v, char out[LIST_TITLE_SIZE])
{
    struct buf text;
    buf_init(&text, LIST_TITLE_SIZE);
    buf_append_str(&text, "RFCs");
    if (v->title[0] != '\0')
        buf_printf(&text, " matching \"%s\"", v->title);
    if (v->author[0] != '\0')
        buf_printf(&text, " by %s", v->author);
    if (v->year != 0)
        buf_printf(&text, " from %u", v->year);
    if (v->since_year != 0)
        buf_printf(&text, " since %u", v->since_year);
    if (v->has_status)
        buf_printf(&text, ": %s", rfc_status_text(v->status));
    (void)text_sanitise(out, LIST_TITLE_SIZE, buf_slice(&text));
    buf_fini(&text);
}

static void put_list(struct buf *out, const struct page_request *v,
                     const struct render_context *source, const struct rfc_listing *s)
{
    char title[LIST_TITLE_SIZE];
    size_t first = 0;
    while (first < s->count && s->entries[first].rfc < v->first_rfc)
        first++;
    size_t end = s->count - first > PAGE_ROWS ? first + PAGE_ROWS : s->count;
    write_list_title(v, title);
    const struct site_page page = {.title = title, .root_path = "./"};
    site_begin(out, &page);
    html_printf(out, "<main id=\"main\"><h1>%s</h1>\n", title);
    put_filter_form(out, v);
    html_printf(out, "<p class=\"faint\">");
    if (first < end) {
        html_printf(out, "%zu to %zu of ", first + 1, end);
        site_write_count(out, s->count, "RFC");
        html_printf(out, ", sorted by number.</p>\n<ol class=\"rfcs\">\n");
        for (size_t i = first; i < end; i++)
            put_entry(out, source, &s->entries[i]);
        html_printf(out, "</ol>\n");
    } else {
        html_printf(out, "No matching RFCs.</p>\n");
    }
    if (s->hidden_count > 0)
        html_printf(
            out,
            "<p class=\"faint\">Results that match only part of a word are hidden (%zu). To "
            "include them, add <code>*</code> to your search term.</p>\n",
            s->hidden_count);
    if (s->undescribed_count > 0) {
        html_printf(out, "<p class=\"notice\">Note: the year and status of ");
        site_write_count(out, s->undescribed_count, "RFC");
        html_printf(out, " on other peers are unknown, so this list may be incomplete.</p>\n");
    }
    put_listing_notices(out, source, s);
    html_printf(out, "<nav class=\"pages\" aria-label=\"Pages\">\n");
    if (first > 0)
        put_page_link(out, v, s->entries[first > PAGE_ROWS ? first - PAGE_ROWS : 0].rfc, "prev",
                      "Previous page");
    if (end < s->count)
        put_page_link(out, v, s->entries[end].rfc, "next", "Next page");
    html_printf(out, "</nav></main>\n");
    site_end(out, &page);
}

struct title_filter {
    struct slice words;
    struct listing_entry *next; /* cards arrive in the order of the entries */
};

static void match_title(struct listing_entry *b, struct slice words, const char *title)
{
    b->title_match = pattern_matches(words, b->rfc, title) ? pattern_grade(words, b->rfc, title)
                                                           : PATTERN_GRADES;
    b->has_title = title[0] != '\0';
}

static bool match_card_title(void *arg, const struct card_brief *card)
{
    struct title_filter *f = arg;
    while (f->next->rfc < card->rfc)
        f->next++;
    match_title(f->next, f->words, card->title);
    return true;
}

/* Matches the titles on the local cards in one query, which is much faster than find_title. */
static void match_card_titles(struct rfc_listing *s, struct lookup *lookup, struct slice words)
{
    struct number_set rfcs = {0};
    for (size_t i = 0; i < s->count; i++)
        (void)number_set_add(&rfcs, s->entries[i].rfc);
    (void)lookup_cards(lookup, &rfcs, match_card_title, &(struct title_filter){words, s->entries});
    number_set_fini(&rfcs);
}

/* Keeps only the RFCs whose titles best match `words`, as `p2pdi ls` does on a terminal. */
static void filter_by_title(struct rfc_listing *s, const struct render_context *source,
                            struct slice words)
{
    size_t by_grade[PATTERN_GRADES + 1] = {0}, kept = 0;
    enum pattern_grade best = PATTERN_GRADES;
    match_card_titles(s, source->lookup, words);
    for (size_t i = 0; i < s->count; i++) {
        struct listing_entry *b = &s->entries[i];
        char title[RFC_TITLE_SIZE];
        if (!b->has_title) {
            find_title(source, b->rfc, title);
            match_title(b, words, title);
        }
        by_grade[b->title_match]++;
        if (b->title_match < best)
            best = b->title_match;
    }
    for (size_t i = 0; i < s->count && best < PATTERN_GRADES; i++)
        if (s->entries[i].title_match == best)
            s->entries[kept++] = s->entries[i];
    s->hidden_count = s->count - by_grade[PATTERN_GRADES] - kept;
    s->count = kept;
}

static bool passes_filters(const struct listing_entry *b, const struct page_request *v,
                           const struct number_set *author_rfcs)
{
    if ((v->year != 0 && b->year != v->year) || b->year < v->since_year)
        return false;
    if (v->has_status && b->status != v->status)
        return false;
    return v->author[0] == '\0' || number_set_has(author_rfcs, b->rfc);
}

enum di_err list_page(const struct page_request *v, const struct render_context *source,
                      struct buf *out)
{
    struct rfc_listing s;
    struct number_set author_rfcs = {0};
    size_t kept = 0;
    enum di_err err = listing_fill(&s, source, filters_by_brief(v));
    if (err == DI_OK && v->author[0] != '\0')
        err = lookup_by_author(source->lookup, v->author, &author_rfcs, &s.gaps);
    for (size_t i = 0; i < s.count; i++)
        if (passes_filters(&s.entries[i], v, &author_rfcs))
            s.entries[kept++] = s.entries[i];
    s.count = kept;
    if (v->title[0] != '\0')
        filter_by_title(&s, source, slice_of(v->title));
    if (err == DI_OK)
        put_list(out, v, source, &s);
    number_set_fini(&author_rfcs);
    free(s.entries);
    return err;
}

/* ---- a series -------------------------------------------------------------------------------- */

static void put_series(struct buf *out, const struct page_request *v,
                       const struct render_context *source, const struct briefs *parts,
                       const struct lookup_gaps *gaps)
{
    const struct search_query *q = &v->search.query;
    char name[32], title[RFC_TITLE_SIZE];
    (void)snprintf(name, sizeof name, "%s %u", rfc_series_text(q->series), q->series_number);
    const struct site_page page = {.title = name, .root_path = "./"};
    site_begin(out, &page);
    html_printf(out, "<main id=\"main\"><h1>%s</h1>\n<p class=\"faint\">This document consists of ",
                name);
    site_write_count(out, parts->count, "RFC");
    html_printf(out, ".</p>\n<ol class=\"rfcs\">\n");
    for (const struct brief *b = parts->items;
         b < parts->items + parts->count && b < parts->items + PAGE_ROWS; b++) {
        const enum rfc_standing standing = briefs_standing(parts, b->rfc);
        if (standing == RFC_STANDING_OBSOLETE && v->search.only_current)
            continue;
        html_printf(out,
                    "<li><span class=\"number\">RFC %u</span> <a href=\"read/%u\">%s</a> "
                    "<span class=\"about\">",
                    b->rfc, b->rfc,
                    lookup_title(source->lookup, b->rfc, true, title) ? title : "Untitled");
        put_status_tags(out, b->status, standing, b->year);
        html_printf(out, "</span></li>\n");
    }
    html_printf(out, "</ol>\n");
    put_gap_notices(out, gaps);
    html_printf(out, "</main>\n");
    site_end(out, &page);
}

/*
 * A query by series does not return the successors of its RFCs, so a second query fetches them by
 * number.
 */
enum di_err series_page(const struct page_request *v, const struct render_context *source,
                        struct buf *out)
{
    const struct briefs_query series = {.series = v->search.query.series,
                                        .series_number = v->search.query.series_number};
    struct number_set rfcs = {0};
    struct briefs parts = {0};
    struct lookup_gaps gaps;
    enum di_err err = lookup_briefs(source->lookup, &series, &parts, &gaps);
    for (size_t i = 0; i < parts.count; i++)
        (void)number_set_add(&rfcs, parts.items[i].rfc);
    if (err == DI_OK && rfcs.count == 0)
        err = DI_NOT_FOUND;
    if (err == DI_OK)
        err = lookup_briefs(source->lookup, &(struct briefs_query){.rfcs = &rfcs}, &parts, &gaps);
    if (err == DI_OK)
        put_series(out, v, source, &parts, &gaps);
    number_set_fini(&rfcs);
    briefs_fini(&parts);
    return err;
}
