/* The state for writing an RFC as HTML, and the functions that write within one line. Pure. */
#ifndef P2PDI_WEB_ARTICLE_LINE_H
#define P2PDI_WEB_ARTICLE_LINE_H

#include "article.h"

#include "p2pdi/rfc/notes/errata_place.h"
#include "p2pdi/rfc/text/anchor.h"
#include "p2pdi/rfc/text/blocks.h"
#include "p2pdi/rfc/text/url.h"

struct article {
    struct buf *out;
    const struct rfc_text *text;
    const struct rfc_notes *notes;
    const struct article_extras *extras;
    const struct rfc_block *blocks_end;
    struct rfc_url last_url; /* the last URL that was written */
    struct rfc_phrase hit;   /* the search hit; its `line` is SIZE_MAX if there is none */
    struct rfc_anchors anchors;
    size_t anchors_written;
    const char *heading_id; /* id of the last heading; points into anchors */
    bool *is_link_target;   /* per line: does it need the anchor "line-N"? */
    const struct rfc_erratum_place *next_erratum;
    bool is_prose;   /* the current block is not preformatted */
    unsigned margin; /* the indentation of ordinary paragraphs */
};

/* Returns the id of the section, figure or paragraph that begins at `line`, or "" if none does. */
const char *article_id_at(const struct article *a, size_t line);
/* Marks the lines that need a "line-N" anchor as the target of a link or a contents entry. */
void article_find_link_targets(struct article *a);
/* Writes the href attribute of a link to `line`, and closes the opening <a> tag. */
void article_put_href(const struct article *a, size_t line);
/*
 * Writes the anchors of a line. Lines must be written in order. A heading's first anchor becomes
 * the id of its element.
 */
void article_put_anchors(struct article *a, size_t line);
/* Writes bytes from..to of a line, highlighting key words and linking to RFCs and sections. */
void article_put_with_links(const struct article *a, size_t line, size_t from, size_t to);
/* As article_put_with_links, and also links URLs. Each line of a wrapped URL links to the whole URL. */
void article_put_with_urls(struct article *a, size_t line, size_t from, size_t end);
/* Writes the separator between a line of prose and the next. */
void article_put_line_end(const struct article *a, size_t line);

#endif
