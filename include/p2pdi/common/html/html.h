/*
 * The writer of HTML, and of SVG. Markup comes only from string literals of the program. Every
 * argument is text and is escaped. All functions append to a buffer, whose error sticks. Pure.
 */
#ifndef P2PDI_HTML_HTML_H
#define P2PDI_HTML_HTML_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/text.h"

/*
 * Writes markup with its arguments, like printf: html_put(out, "<td title=\"%s\">%u</td>", s, n).
 * It knows %s, %.*s, %d, %u, %zu, %lld, %llu and %%. Strings are written as by html_text. They may
 * stand between tags and in quoted attributes. A part of a link needs html_url_part.
 */
void html_put(struct buf *out, const char *markup, ...) DI_PRINTF(2, 3);
/*
 * Writes text of any length with & < > " ' escaped. Tabs and newlines stay. Other control
 * characters, and those that change the direction of text, become spaces. What is not UTF-8 becomes
 * U+FFFD.
 */
void html_text(struct buf *out, struct slice text);
/* Writes a segment of a link's path, a value of its query or its fragment, percent-encoded. */
void html_url_part(struct buf *out, struct slice text);

/* For the field Content-Security-Policy of a served page: no script, nothing from other hosts. */
#define HTML_POLICY_FORMS "default-src 'none'; style-src 'self'; img-src 'self'; base-uri 'none'"
/* The Content-Security-Policy of a page whose forms may not lead to another host either. */
#define HTML_POLICY HTML_POLICY_FORMS "; form-action 'self'"

/* A page has either style_href or style. */
struct html_page {
    const char *title;
    const char *style_href; /* the style sheet's URL, for a served page with HTML_POLICY */
    const char *style;  /* inline CSS of the program, for a standalone page that may load nothing */
    bool has_far_forms; /* forms may lead to other hosts: the page gets HTML_POLICY_FORMS */
};

/* Begins a page. The caller may add elements to its head, and then calls html_page_body. */
void html_page_begin(struct buf *out, const struct html_page *page);
void html_page_body(struct buf *out);
void html_page_end(struct buf *out);

#endif
