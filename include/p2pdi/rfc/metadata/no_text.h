/*
 * Tells whether a file is plainly no text of an RFC. Downloads and copies go wrong in these ways: a
 * server answers with an error page or a packed file, or a crash leaves zeros. Pure.
 */
#ifndef P2PDI_RFC_NO_TEXT_H
#define P2PDI_RFC_NO_TEXT_H

#include "p2pdi/common/base/text.h"

#define NO_TEXT_HEAD_BYTES 256

/* The state of the check while a file is read. Begin with all zero. */
struct no_text {
    char head[NO_TEXT_HEAD_BYTES]; /* the first bytes, without NULs and leading white space */
    size_t head_len;
    uint64_t size_bytes;
    uint64_t zeros;     /* consecutive NUL bytes at the end of the input so far */
    uint64_t zeros_max; /* the longest run of NUL bytes */
};

/* Takes the next bytes of the file. */
void no_text_add(struct no_text *t, struct slice bytes);
/*
 * After the last byte, returns why the file is no RFC ("it is a web page"), or NULL if it may be
 * one.
 */
const char *no_text_why(const struct no_text *t);
/* Does no_text_add and no_text_why for a whole file in memory. */
const char *no_text_of(struct slice bytes);
/* Do the bytes begin with a byte order mark of UTF-16? */
bool no_text_is_utf16(struct slice bytes);

#endif
