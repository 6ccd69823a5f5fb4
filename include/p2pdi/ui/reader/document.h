/* What the reader shows: an RFC, or a page of our own. In the thread of tui_run. */
#ifndef P2PDI_READER_DOCUMENT_H
#define P2PDI_READER_DOCUMENT_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/rfc/metadata/rfc_index_txt.h"
#include "p2pdi/rfc/notes/annotations.h"

struct document {
    uint32_t rfc; /* 0: the document is the help */
    bool waiting; /* the document is a placeholder that shows the download of the RFC */
    struct rfc_text *text;
    struct rfc_notes notes;
    bool is_unchecked; /* with --trust: the signed list does not vouch for the notes */
    /* The date of the RFC index behind the notes, if that index is old; else "". */
    char old_index[RFC_INDEX_DATE_SIZE];
    bool lacks_standing; /* without an RFC index, it is unknown whether the RFC is obsolete */
    char *styles;        /* an enum style for each line; NULL: plain text */
};

/* Parses a text, which may be untrusted. Copies the bytes. May fail with DI_NOMEM. */
enum di_err document_new(uint32_t rfc, const char *bytes, size_t len, struct document **out)
    DI_MUST_CHECK;
/* Makes a document of generated lines. `styles` has a byte for each line. Empties both buffers. */
enum di_err document_new_styled(uint32_t rfc, struct buf *text, struct buf *styles,
                                struct document **out) DI_MUST_CHECK;
/*
 * Takes the notes, and inserts them into the text: all errata, or only the verified ones. If the
 * notes have no year, year and status come from the first page. May fail with DI_NOMEM.
 */
enum di_err document_annotate(struct document *d, struct rfc_notes *notes, bool all_errata)
    DI_MUST_CHECK;
void document_free(struct document *d);

#endif
