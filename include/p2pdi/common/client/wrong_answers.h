/* Tells the user what is wrong with another program's answer. Any thread. */
#ifndef P2PDI_CLIENT_WRONG_ANSWERS_H
#define P2PDI_CLIENT_WRONG_ANSWERS_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"

#include <stdint.h>

#define WRONG_ANSWER_LINES_MAX 20 /* warnings about one address */

/*
 * Logs the reason as a warning, once for each address and reason. Reasons that differ only in their
 * numbers count as one. Returns DI_PROTOCOL.
 */
enum di_err explain_answer(const struct addr *from, const char *fmt, ...) DI_PRINTF(2, 3);
/* Warns that a body ended before its Content-Length. */
void explain_short_body(const struct addr *from, uint64_t came_bytes, uint64_t content_length);
/* Warns that a document's field SHA-256 is missing, or does not match the body. */
void explain_sha256(const struct addr *from, uint32_t rfc, bool has_field);

#endif
