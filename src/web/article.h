/* Writes the text of an RFC and its table of contents as HTML. Pure. */
#ifndef P2PDI_WEB_ARTICLE_H
#define P2PDI_WEB_ARTICLE_H

#include "tooltips.h"

#include "p2pdi/rfc/text/phrase.h"

/* What to show for a section of an obsolete RFC that has no known successor. */
enum article_no_successor {
    ARTICLE_NO_REMARK,
    ARTICLE_NOT_COMPARED,          /* a link to the page that compares the texts */
    ARTICLE_NOT_FOUND,             /* a note that the comparison found no successor */
    ARTICLE_SUCCESSOR_UNAVAILABLE, /* a note that a later RFC was unavailable for comparison */
};

/* Optional additions to the text. Zero-initialise for none. */
struct article_extras {
    struct tooltips tooltips;
    enum article_no_successor no_successor;
    const struct rfc_phrase *hit; /* the search hit to highlight; it gets the anchor "hit" */
};

/*
 * Writes the RFC with its errata and notes about later RFCs inline, closes the <article> that the
 * caller opened, and writes the table of contents. Links assume that the page's URL is under read/.
 * Adds figure links to t. Errors: DI_NOMEM, DI_CANCELLED.
 */
enum di_err article_write(struct buf *out, struct rfc_text *t, const struct rfc_notes *notes,
                          const struct article_extras *extras);

#endif
