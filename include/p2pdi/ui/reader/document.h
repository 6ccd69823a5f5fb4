/* A document shown in the reader: an RFC, or a generated page. UI thread only. */
#ifndef P2PDI_READER_DOCUMENT_H
#define P2PDI_READER_DOCUMENT_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/rfc/metadata/rfc_index_txt.h"
#include "p2pdi/rfc/notes/annotations.h"

struct document {
    uint32_t rfc;        /* 0: the document is the help, or another page with a title */
    const char *title;   /* a static string; only if rfc is 0 */
    bool is_placeholder; /* a placeholder that shows the progress of the RFC's download */
    struct rfc_text *text;
    struct rfc_notes notes;
    bool has_unverified_notes; /* with --trust: the signed list does not cover the notes */
    /* The date of the RFC index that the notes came from, if it is out of date; otherwise "". */
    char stale_index_date[RFC_INDEX_DATE_SIZE];
    bool is_obsolescence_unknown; /* no RFC index, so the RFC may be obsolete */
    char *line_styles;            /* an enum style for each line; NULL: plain text */
};

/* Creates a document from a copy of `bytes`, which may be untrusted. May fail with DI_NOMEM. */
enum di_err document_new(uint32_t rfc, const char *bytes, size_t len, struct document **out);
/* Creates a document from generated lines. `styles` has one byte per line. Empties both buffers. */
enum di_err document_new_styled(uint32_t rfc, struct buf *text, struct buf *styles,
                                struct document **out);
/* Like document_new_styled, for a page that belongs to no RFC. `title` must be static. */
enum di_err document_new_page(const char *title, struct buf *text, struct buf *styles,
                              struct document **out);
/*
 * Takes ownership of the notes, and inserts them into the text: all errata, or only the verified
 * ones. If the notes have no year, the year and status are read from the first page. May fail with
 * DI_NOMEM.
 */
enum di_err document_annotate(struct document *d, struct rfc_notes *notes, bool all_errata);
void document_free(struct document *d);

#endif
