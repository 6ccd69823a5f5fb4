/* What the reader shows: an RFC, or a page of our own. In the thread of tui_run. */
#ifndef P2PDI_READER_DOCUMENT_H
#define P2PDI_READER_DOCUMENT_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/rfc/metadata/rfc_index_txt.h"
#include "p2pdi/rfc/notes/annotations.h"

struct document {
    uint32_t rfc; /* 0: it is the help */
    bool waiting; /* it only tells how the download of that RFC goes */
    struct rfc_text *text;
    struct rfc_notes notes;
    bool is_unchecked; /* with --trust: the signed list does not vouch for the notes */
    char old_index[RFC_INDEX_DATE_SIZE]; /* the date of the notes, if that is long ago; or "" */
    bool lacks_standing;                 /* no index backs the notes */
    char *styles;                        /* an enum style for each line; NULL: plain text */
};

/* Reads a text, which may come from outside. Copies the bytes. DI_NOMEM. */
enum di_err document_new(uint32_t rfc, const char *bytes, size_t len, struct document **out)
    DI_MUST_CHECK;
/* The same for lines of our own. styles: a byte for each line. Empties both buffers. */
enum di_err document_new_styled(uint32_t rfc, struct buf *text, struct buf *styles,
                                struct document **out) DI_MUST_CHECK;
/*
 * Takes the notes, and puts them into the text: all errata, or only the verified ones. What they do
 * not tell comes from the first page. DI_NOMEM.
 */
enum di_err document_annotate(struct document *d, struct rfc_notes *notes, bool all_errata)
    DI_MUST_CHECK;
void document_free(struct document *d);

#endif
