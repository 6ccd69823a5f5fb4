/* Decodes a source file in UTF-8, UTF-16, UTF-32 or any superset of ASCII into a C string. Pure. */
#ifndef P2PDI_CLI_SOURCE_TEXT_H
#define P2PDI_CLI_SOURCE_TEXT_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/text.h"

/* Do these leading bytes belong to a binary file, such as an image or an archive? */
bool source_is_binary(struct slice s);
/*
 * Converts `bytes` to a NUL-terminated text without embedded NULs, and CR line ends to LF.
 * Returns the buffer that holds the result: `bytes` or `scratch`.
 */
const struct buf *source_text_decode(struct buf *bytes, struct buf *scratch);

#endif
