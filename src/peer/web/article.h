/* The text of an RFC as HTML, and its contents. Pure. */
#ifndef P2PDI_WEB_ARTICLE_H
#define P2PDI_WEB_ARTICLE_H

#include "cited.h"

#include "p2pdi/rfc/text/phrase.h"

/* What a section of an obsolete RFC says if the notes name no section in force. */
enum article_lack {
    ARTICLE_SILENT,
    ARTICLE_NOT_COMPARED, /* it links to the page that compares the texts */
    ARTICLE_NOT_FOUND,    /* this is that page, so the visitor expects an answer */
    ARTICLE_NOT_AT_HAND,  /* the same, but a later RFC was missing */
};

/* All zero: there are none. */
struct article_extras {
    struct cited cited;
    enum article_lack lack;
    const struct rfc_phrase *hit; /* is marked, and has the anchor "hit" */
};

/*
 * Writes the text with the errata and findings at their places, and ends the <article> that the
 * caller has begun. Then writes the contents. The page must be in read/. The text gets the links
 * to its figures. DI_NOMEM, DI_CANCELLED.
 */
enum di_err article_write(struct buf *out, struct rfc_text *t, const struct rfc_notes *notes,
                          const struct article_extras *extras) DI_MUST_CHECK;

#endif
