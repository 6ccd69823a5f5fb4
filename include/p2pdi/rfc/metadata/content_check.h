/*
 * Detects files that are clearly not the text of an RFC. This catches typical download and copy
 * failures: a server responds with an error page or a compressed file, a crash leaves zeros, or an
 * RFC is saved under another number. Pure.
 */
#ifndef P2PDI_METADATA_CONTENT_CHECK_H
#define P2PDI_METADATA_CONTENT_CHECK_H

#include "p2pdi/common/base/text.h"

#define CONTENT_CHECK_HEAD_BYTES 256
#define RFC_SAMPLE_FIRST 90001 /* numbers from here on belong to generated documents */
/* Why an RFC, a draft or rfc-index.txt is refused after an editor has converted it. */
#define CONTENT_CHECK_UTF16 "it was saved as UTF-16; save it as UTF-8"
#define CONTENT_CHECK_CR "it has CR line endings; save it with LF line endings"

/* Incremental state of the check. Before use, set `rfc` and zero the other fields. */
struct content_check {
    uint32_t rfc;                        /* the number that the file is supposed to have; 0: any */
    char head[CONTENT_CHECK_HEAD_BYTES]; /* the first bytes, without leading white space */
    size_t head_len;
    uint64_t size_bytes;
    uint64_t trailing_nul_count; /* consecutive NUL bytes at the end of the input so far */
    uint64_t longest_nul_run;
};

void content_check_feed(struct content_check *t, struct slice bytes);
/*
 * Call after the last byte. Returns why the file is not an RFC ("it is a web page"), or NULL if it
 * may be one.
 */
const char *content_check_reject_reason(const struct content_check *t);
/* Runs content_check_feed and content_check_reject_reason on a complete file in memory. */
const char *content_check_bytes(struct slice bytes);
/* Like content_check_bytes, but also rejects a text whose header has a number other than `rfc`. */
const char *content_check_rfc(uint32_t rfc, struct slice bytes);
/*
 * Do a file's first bytes look like the result of a crash or a failed download: blank, all zeros, a
 * web page or a server's error message? Other rejected files may be somebody's documents.
 */
bool content_check_is_failed_copy(struct slice head);
/* Do the bytes begin like UTF-16, with or without a byte order mark? */
bool content_check_is_utf16(struct slice bytes);
/* Do the lines end with a bare CR, as on old Macs? */
bool content_check_has_cr_endings(struct slice bytes);
/*
 * Describes how Windows or an editor has converted a file that is hashed or signed ("it has CRLF
 * line endings"), judging by its first line, or returns NULL. Many published RFCs have a byte order
 * mark, so one counts only if the caller knows that the original has none.
 */
const char *content_check_conversion(struct slice bytes, bool is_bom_added);

#endif
