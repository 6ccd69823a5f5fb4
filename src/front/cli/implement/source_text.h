/* Decodes a source file in UTF-8, UTF-16, UTF-32 or any superset of ASCII into a C string. Pure. */
#ifndef P2PDI_CLI_SOURCE_TEXT_H
#define P2PDI_CLI_SOURCE_TEXT_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/text.h"

/* Do these first bytes belong to a binary file, such as a picture or an archive? */
bool source_is_binary(struct slice s);
/*
 * Turns `bytes` into a text whose only NUL is the last byte. Returns the buffer with the result:
 * `bytes` or `spare`.
 */
const struct buf *source_text_make(struct buf *bytes, struct buf *spare);

#endif
