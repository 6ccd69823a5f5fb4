/* Warns the user about invalid responses from other programs. Any thread. */
#ifndef P2PDI_CLIENT_BAD_RESPONSE_H
#define P2PDI_CLIENT_BAD_RESPONSE_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"

#include <stdint.h>

#define BAD_RESPONSE_WARNINGS_MAX 20 /* maximum warnings per address */

/*
 * Logs the reason as a warning, once for each address and reason. Reasons that differ only in their
 * numbers count as one. Returns DI_PROTOCOL.
 */
enum di_err warn_bad_response(const struct addr *from, const char *fmt, ...) DI_PRINTF(2, 3);
/* Warns that a body ended before its Content-Length. */
void warn_short_body(const struct addr *from, uint64_t received_bytes, uint64_t content_length);
/* Warns that a document's SHA-256 field is missing, or does not match the body. */
void warn_bad_sha256(const struct addr *from, uint32_t rfc, bool has_field);

#endif
