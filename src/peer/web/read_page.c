/* An RFC as a page, with what is known about it at the top; and as text. The threads of web.c. */
#include "article.h"
#include "pages.h"

#include "p2pdi/common/html/site.h"
#include "p2pdi/library/store/library.h"
#include "p2pdi/peer/catalog/catalog.h"

#include <stdio.h>
#include <string.h>

#define LISTED_MAX 16 /* a longer list of RFCs is folded */

struct reading {
    const struct page_source *from;
    struct rfc_info info;
    struct rfc_notes notes;
    struct rfc_text *text; /* NULL: there is none */
};

static void put_rfcs(struct buf *out, const char *term, const struct number_set *rfcs)
{
    bool is_long = rfcs->count > LISTED_MAX;
    if (rfcs->count == 0)
        return;
    html_put(out, "<dt>%s</dt><dd>", term);
    if (is_long) {
        html_put(out, "<details><summary>");
        site_count(out, rfcs->count, "RFC");
        html_put(out, "</summary>");
    }
    for (size_t i = 0; i < rfcs->count; i++)
        html_put(out, "%s<a href=\"%u\">%u</a>", i > 0 ? ", " : "RFC ", rfcs->at[i], rfcs->at[i]);
    html_put(out, is_long ? "</details></dd>\n" : "</dd>\n");
}

static void put_successors(struct buf *out, const struct reading *r)
{
    const struct number_set *current = &r->info.lists[INFO_CURRENT];
    if (r->info.lists[INFO_OBSOLETED_BY].count == 0)
        return;
    html_put(out, "<div class=\"notice obsolete\"><strong>This RFC is obsolete.</strong>");
    if (current->count > 0)
        html_put(out, " In force in its place:<ul>\n");
    for (size_t i = 0; i < current->count; i++) {
        char title[RFC_TITLE_SIZE];
        if (!consult_title(r->from->consult, current->at[i], title))
            catalog_title(r->from->catalog, current->at[i], title);
        html_put(out, "<li><a href=\"%u\">RFC %u%s%s</a></li>\n", current->at[i], current->at[i],
                 title[0] != '\0' ? ": " : "", title);
    }
    html_put(out, current->count > 0 ? "</ul></div>\n" : "</div>\n");
}

static void put_errata(struct buf *out, const struct reading *r)
{
    size_t by_state[RFC_ERRATUM_STATE_COUNT] = {0}, shown = 0;
    if (!r->info.has_errata)
        return;
    for (size_t i = 0; i < r->info.erratum_count; i++)
        by_state[r->info.errata[i].state]++;
    bool are_in_text = r->text != NULL && r->notes.errata_count > 0;
    html_put(out, are_in_text ? "<dt>Errata</dt><dd><details><summary>" : "<dt>Errata</dt><dd>");
    for (enum rfc_erratum_state s = 0; s < RFC_ERRATUM_REJECTED; s++)
        if (by_state[s] > 0)
            html_put(out, "%s%zu %s", shown++ > 0 ? ", " : "", by_state[s],
                     rfc_erratum_state_word(s));
    if (shown == 0)
        html_put(out, "none");
    else
        html_put(out, are_in_text ? "</summary>" : " (not shown here)");
    for (size_t i = 0; are_in_text && i < r->notes.errata_count; i++) {
        const struct rfc_erratum *e = &r->notes.errata[i];
        html_put(out, "%s<a href=\"#erratum-%u\">%u</a> (%s)", i > 0 ? ", " : "", e->id, e->id,
                 rfc_erratum_state_word(e->state));
    }
    html_put(out, are_in_text ? "</details></dd>\n" : "</dd>\n");
}

/* Returns whether the library has the RFC in any format. */
static bool put_formats(struct buf *out, const struct reading *r)
{
    static const char *const names[LIBRARY_FORMATS] = {[LIBRARY_TXT] = "Plain text",
                                                       [LIBRARY_PDF] = "PDF",
                                                       [LIBRARY_XML] = "XML",
                                                       [LIBRARY_HTML] = "HTML"};
    uint32_t rfc = r->info.card.rfc;
    bool is_here = false;
    html_put(out, "<dt>Formats</dt><dd>");
    if (r->from->is_borrowed)
        html_put(out, "<a href=\"%u.txt\">Plain text</a> · ", rfc);
    for (enum library_format f = 0; f < LIBRARY_FORMATS; f++) {
        const struct library_doc *doc = library_get(r->from->library, rfc, f);
        if (doc != NULL)
            html_put(out, "<a href=\"../rfc/rfc%u.%s\">%s</a> · ", rfc, library_format_suffix(f),
                     names[f]);
        is_here |= doc != NULL;
        library_doc_unref(doc);
    }
    html_put(out, "<a href=\"../info/%u.json\">Facts as JSON</a></dd>\n", rfc);
    return is_here;
}

static void put_title(struct buf *out, const struct reading *r)
{
    const struct rfc_card *card = &r->info.card;
    html_put(out, "<header><p class=\"kicker\"><b>RFC %u</b> ", card->rfc);
    if (card->series != RFC_SERIES_NONE)
        html_put(out, "<span class=\"tag\">%s %u</span> ", rfc_series_text(card->series),
                 card->series_number);
    put_tags(out, card->status, r->info.lists[INFO_OBSOLETED_BY].count > 0);
    html_put(out, "</p>\n<h1>%s</h1>\n<p class=\"faint\">%s", card->title, card->authors);
    if (card->year != 0)
        html_put(out, "%s%s %u", card->authors[0] != '\0' ? " · " : "", rfc_month_text(card->month),
                 card->year);
    html_put(out, "</p>\n");
}

static void put_facts(struct buf *out, const struct reading *r)
{
    const struct number_set *lists = r->info.lists;
    html_put(out, "<dl class=\"facts\">\n");
    put_rfcs(out, "Obsoleted by", &lists[INFO_OBSOLETED_BY]);
    put_rfcs(out, "Updated by", &lists[INFO_UPDATED_BY]);
    put_rfcs(out, "Obsoletes", &lists[INFO_OBSOLETES]);
    put_rfcs(out, "Updates", &lists[INFO_UPDATES]);
    put_errata(out, r);
    put_rfcs(out, "Cited by", &lists[INFO_CITED_BY]);
    bool is_here = put_formats(out, r);
    if (r->from->is_borrowed)
        html_put(out, "<dt>Text</dt><dd>from another peer, checked by its SHA-256</dd>\n");
    if (r->info.is_unchecked)
        html_put(
            out,
            "<dt>Unchecked</dt><dd>the signed list does not vouch for all of these facts</dd>\n");
    html_put(out, "</dl>\n");
    put_gaps(out, r->from);
    if (r->text == NULL)
        html_put(out, "<p class=\"notice\">%s</p>\n",
                 is_here ? "This RFC is not here as text. Open it in one of the formats above."
                         : "This peer does not have the text of this RFC, and no other peer has "
                           "sent it.");
    else
        html_put(out,
                 "<form class=\"search within\" role=\"search\" aria-label=\"This RFC\" "
                 "action=\"../search\"><input type=\"hidden\" name=\"in\" value=\"%u\">"
                 "<input type=\"search\" name=\"q\" maxlength=\"200\" required "
                 "aria-label=\"Search in this RFC\" placeholder=\"Words or a question\">"
                 "<button>Search in this RFC</button></form>\n",
                 r->info.card.rfc);
    html_put(out, "</header>\n");
}

/* Until a text has a card, its first page and the catalog tell what they can. */
static void complete_card(struct reading *r)
{
    struct rfc_card *card = &r->info.card;
    struct rfc_head head = {0};
    if (card->title[0] != '\0')
        return;
    catalog_title(r->from->catalog, card->rfc, card->title);
    if (card->title[0] == '\0')
        (void)snprintf(card->title, sizeof card->title, "RFC %u", card->rfc);
    if (r->text != NULL)
        rfc_text_head(r->text, &head);
    (void)text_clean(card->authors, sizeof card->authors, slice_of(head.authors));
    card->year = (unsigned)head.year;
    card->month = (unsigned)head.month;
    card->status = rfc_status_parse(slice_of(head.category));
}

static enum di_err put_page(struct buf *out, const struct reading *r)
{
    char title[RFC_TITLE_SIZE + 32];
    enum di_err err = DI_OK;
    (void)snprintf(title, sizeof title, "RFC %u%s: %s", r->info.card.rfc,
                   r->info.lists[INFO_OBSOLETED_BY].count > 0 ? " (obsolete)" : "",
                   r->info.card.title);
    const struct site_page page = {.title = title, .root = "../"};
    /* A buffer that grows step by step would need twice the memory. */
    (void)buf_reserve(out, r->from->text.n < out->max / 2 ? r->from->text.n * 3 / 2 + 1 : 1);
    site_begin(out, &page);
    html_put(out, "<main id=\"main\" class=\"reader\"><article>\n");
    put_title(out, r);
    put_successors(out, r);
    put_facts(out, r);
    if (r->text != NULL)
        err = article_write(out, r->text, &r->notes);
    else
        html_put(out, "</article>\n");
    html_put(out, "</main>\n");
    site_end(out, &page);
    return err;
}

static bool is_held(struct library *library, uint32_t rfc)
{
    const struct library_doc *doc = NULL;
    for (enum library_format f = 0; f < LIBRARY_FORMATS && doc == NULL; f++)
        doc = library_get(library, rfc, f);
    library_doc_unref(doc);
    return doc != NULL;
}

enum di_err read_page(const struct visit *v, const struct page_source *from, struct buf *out)
{
    struct reading r = {.from = from};
    enum di_err err = consult_info(from->consult, v->rfc, false, &r.info);
    if (err == DI_NOT_FOUND || err == DI_BUSY)
        err = DI_OK;
    if (err == DI_OK && from->text.p != NULL)
        err = rfc_text_new_cancellable(v->rfc, from->text, from->cancel, &r.text);
    if (err == DI_OK && r.text != NULL && r.info.erratum_count > 0)
        err = consult_notes(from->consult, v->rfc, &r.notes);
    if (err == DI_OK) {
        complete_card(&r);
        err = put_page(out, &r);
    }
    if (err == DI_OK && r.text == NULL && !is_held(from->library, v->rfc))
        err = DI_NOT_FOUND;
    rfc_text_free(r.text);
    rfc_notes_fini(&r.notes);
    rfc_info_fini(&r.info);
    return err;
}

enum di_err read_as_text(const struct visit *v, const struct page_source *from, struct buf *out)
{
    struct rfc_text *t = NULL;
    enum di_err err = from->text.p == NULL
                          ? DI_NOT_FOUND
                          : rfc_text_new_cancellable(v->rfc, from->text, from->cancel, &t);
    if (err != DI_OK)
        return err;
    const struct rfc_section whole = {.end = t->count};
    const struct rfc_section *s = v->section[0] == '\0' ? &whole : rfc_anchor_find(t, v->section);
    if (s == NULL) {
        buf_printf(out, "RFC %u has no such section: info/%u.json lists them\n", v->rfc, v->rfc);
        err = DI_NOT_FOUND;
    } else {
        for (size_t i = s->line; i < s->end; i++)
            buf_printf(out, "%s\n", t->lines[i].text);
    }
    rfc_text_free(t);
    return err;
}
