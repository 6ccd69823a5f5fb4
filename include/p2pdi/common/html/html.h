/*
 * Writes HTML and SVG. Markup comes only from string literals; every argument is treated as text
 * and escaped. All functions append to a buffer, whose error is sticky. Pure.
 */
#ifndef P2PDI_HTML_HTML_H
#define P2PDI_HTML_HTML_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/text.h"

/*
 * Writes markup and its arguments, like printf: html_printf(out, "<td title=\"%s\">%u</td>", s, n).
 * Supports %s, %.*s, %d, %u, %zu, %lld, %llu and %%. Strings are escaped as by html_text, and are
 * safe between tags and in quoted attributes. Use html_url_component for a URL component.
 */
void html_printf(struct buf *out, const char *markup, ...) DI_PRINTF(2, 3);
/*
 * Writes text of any length with & < > " ' escaped. Tabs and newlines are preserved. Other control
 * characters and bidirectional controls become spaces. Invalid UTF-8 becomes U+FFFD.
 */
void html_text(struct buf *out, struct slice text);
/* Writes a percent-encoded URL component: a path segment, a query value or a fragment. */
void html_url_component(struct buf *out, struct slice text);

/* The Content-Security-Policy of a served page: no scripts, and nothing from other hosts. */
#define HTML_POLICY_FORMS "default-src 'none'; style-src 'self'; img-src 'self'; base-uri 'none'"
/* Like HTML_POLICY_FORMS, but also forbids submitting forms to other hosts. */
#define HTML_POLICY HTML_POLICY_FORMS "; form-action 'self'"

/* Set either `style_href` or `inline_css`. */
struct html_page {
    const char *title;
    const char *style_href;  /* the style sheet's URL, for a served page with HTML_POLICY */
    const char *inline_css;  /* for a standalone page, which may not load any resources */
    bool has_external_forms; /* forms may submit to other hosts: use HTML_POLICY_FORMS */
};

/* Begins a page. The caller may add elements to its head, and then calls html_page_begin_body. */
void html_page_begin(struct buf *out, const struct html_page *page);
void html_page_begin_body(struct buf *out);
void html_page_end(struct buf *out);

#endif
