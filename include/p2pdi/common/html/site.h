/*
 * The look that the pages of peers and of the RS share: the bar at the top, the search box, and the
 * style sheet. All links are relative, so that a proxy can show the pages under a path. Pure.
 */
#ifndef P2PDI_HTML_SITE_H
#define P2PDI_HTML_SITE_H

#include "p2pdi/common/html/html.h"

#define SITE_TYPE "text/html; charset=utf-8"

struct site_page {
    const char *title;
    const char *root;  /* leads from the page to "/": "./" or "../" */
    const char *words; /* the initial text of the search box; may be NULL */
    bool is_front;     /* the search box is in the page's body, not in the top bar */
    /* An RS serves the page; it gets HTML_POLICY_FORMS, since a peer answers its search. */
    bool is_of_rs;
    bool admits_crawlers;
};

/* Writes all that stands before the page's <main>. */
void site_begin(struct buf *out, const struct site_page *page);
void site_search_box(struct buf *out, const struct site_page *page);
/* Writes all that stands behind the page's <main>. */
void site_end(struct buf *out, const struct site_page *page);
/* Appends the relative link from a page with that path to "/": "./", "../", "../../" and so on. */
void site_root(struct buf *out, struct slice path);
/* Writes the whole page for an address that leads nowhere. */
void site_unknown(struct buf *out, const char *root, bool is_of_rs);
/* Writes "9,823 RFCs" or "1 RFC" for the noun "RFC". */
void site_count(struct buf *out, size_t n, const char *noun);

/* Finds a file that all pages use, such as "/style.css". false: the path names none. */
bool site_file(struct slice path, struct slice *text, const char **type);

#endif
