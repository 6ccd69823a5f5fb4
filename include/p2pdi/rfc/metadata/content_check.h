/*
 * Tells whether a file is plainly no text of an RFC. Downloads and copies go wrong in these ways: a
 * server answers with an error page or a packed file, or a crash leaves zeros. Pure.
 */
#ifndef P2PDI_METADATA_CONTENT_CHECK_H
#define P2PDI_METADATA_CONTENT_CHECK_H

#include "p2pdi/common/base/text.h"

#define CONTENT_CHECK_HEAD_BYTES 256

/* The state of the check while a file is read. Begin with all zero. */
struct content_check {
    char head[CONTENT_CHECK_HEAD_BYTES]; /* the first bytes, without NULs and leading white space */
    size_t head_len;
    uint64_t size_bytes;
    uint64_t zeros;     /* consecutive NUL bytes at the end of the input so far */
    uint64_t zeros_max; /* the longest run of NUL bytes */
};

/* Takes the next bytes of the file. */
void content_check_add(struct content_check *t, struct slice bytes);
/*
 * After the last byte, returns why the file is no RFC ("it is a web page"), or NULL if it may be
 * one.
 */
const char *content_check_why(const struct content_check *t);
/* Does content_check_add and content_check_why for a whole file in memory. */
const char *content_check_of(struct slice bytes);
/* Do the bytes begin with a byte order mark of UTF-16? */
bool content_check_is_utf16(struct slice bytes);

#endif
