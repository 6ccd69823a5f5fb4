/*
 * Tells whether a file is plainly no text of an RFC. Downloads and copies go wrong in these ways: a
 * server answers with an error page or a packed file, or a crash leaves zeros. Pure.
 */
#ifndef P2PDI_RFC_NO_TEXT_H
#define P2PDI_RFC_NO_TEXT_H

#include "p2pdi/common/base/text.h"

#define NO_TEXT_HEAD_BYTES 256

/* What was seen of a file. Begin with all zero. */
struct no_text {
    char head[NO_TEXT_HEAD_BYTES]; /* without zeros, and without white space at the start */
    size_t head_len;
    uint64_t size_bytes;
    uint64_t zeros;     /* at the end of what was seen */
    uint64_t zeros_max; /* in a row */
};

/* Takes the next bytes of the file. */
void no_text_add(struct no_text *t, struct slice bytes);
/* Call it after the last byte. Returns the reason for people, "it is a web page"; NULL: it may be an RFC. */
const char *no_text_why(const struct no_text *t);
/* Does both for a file that is in memory. */
const char *no_text_of(struct slice bytes);
/* Do the bytes begin with a byte order mark of UTF-16? */
bool no_text_is_utf16(struct slice bytes);

#endif
