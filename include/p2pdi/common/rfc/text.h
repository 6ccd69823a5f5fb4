/* The text of an RFC for the reader: no page breaks, but headings and references. Pure. */
#ifndef P2PDI_RFC_TEXT_H
#define P2PDI_RFC_TEXT_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct document_heading {
    size_t line;
    int depth; /* 0: outermost */
};

struct document {
    uint32_t rfc; /* 0: it is the help */
    bool waiting; /* it only tells how the download of that RFC goes */
    char **lines; /* clean UTF-8 */
    size_t count, cap;
    struct document_heading *headings;
    size_t heading_count, heading_cap;
    char *styles; /* an enum style for each line; NULL: headings are bold */
};

/* Reads a text, which may come from outside. Copies the bytes. DI_NOMEM. */
enum di_err document_new(uint32_t rfc, const char *bytes, size_t len, struct document **out)
    DI_MUST_CHECK;
/* The same for lines of our own. styles: a byte for each line. Empties both buffers. */
enum di_err document_new_styled(uint32_t rfc, struct buf *text, struct buf *styles,
                                struct document **out) DI_MUST_CHECK;
void document_free(struct document *d);

/* A reference to an RFC: the bytes from..to of a line. */
struct document_link {
    size_t from, to;
    uint32_t rfc;
};
#define DOCUMENT_LINKS_MAX 16
/*
 * Finds the first references of a line, and returns how many. Each number counts in "RFCs 793, 879
 * and 1122" and in "Updates: 5961". "RFC" may stand at the end of the line before. References to
 * the document itself are left out.
 */
size_t document_links(const struct document *d, size_t line,
                      struct document_link out[DOCUMENT_LINKS_MAX]);

#define DOCUMENT_TITLE_SIZE 256
/* Finds the title that the document's list of references has for an RFC. false: it has none. */
bool document_reference_title(const struct document *d, uint32_t rfc,
                              char out[DOCUMENT_TITLE_SIZE]);

#endif
