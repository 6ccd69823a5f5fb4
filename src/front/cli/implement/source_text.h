/* Makes a string of a source file in UTF-8, UTF-16, UTF-32 or any superset of ASCII. Pure. */
#ifndef P2PDI_CLI_SOURCE_TEXT_H
#define P2PDI_CLI_SOURCE_TEXT_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/text.h"

/* Is a file that begins so a picture, an archive or the like? */
bool source_is_binary(struct slice s);
/* Returns the one of the two buffers that has the text then. Its only NUL is the last byte. */
const struct buf *source_text_make(struct buf *bytes, struct buf *spare);

#endif
