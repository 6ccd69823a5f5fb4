/* Writes the text of an RFC and its table of contents as HTML. Pure. */
#ifndef P2PDI_WEB_ARTICLE_H
#define P2PDI_WEB_ARTICLE_H

#include "tooltips.h"

#include "p2pdi/rfc/text/phrase.h"

/* What the page shows at a section of an obsolete RFC if no successor of that section is known. */
enum article_lack {
    ARTICLE_SILENT,
    ARTICLE_NOT_COMPARED, /* a link to the page that compares the texts */
    ARTICLE_NOT_FOUND,    /* a note that the comparison has found no successor */
    ARTICLE_NOT_AT_HAND,  /* a note that a later RFC was missing for the comparison */
};

/* Optional additions to the text. All zero: none. */
struct article_extras {
    struct tooltips cited;
    enum article_lack lack;
    const struct rfc_phrase *hit; /* the search hit to highlight; it gets the anchor "hit" */
};

/*
 * Writes the text with the errata and findings at their places, and ends the <article> that the
 * caller has begun. Then writes the table of contents. The page must be in read/. Adds the links to
 * figures to t. DI_NOMEM, DI_CANCELLED.
 */
enum di_err article_write(struct buf *out, struct rfc_text *t, const struct rfc_notes *notes,
                          const struct article_extras *extras) DI_MUST_CHECK;

#endif
