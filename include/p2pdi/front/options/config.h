/* Reads and writes configuration lines: "key = value". # or ; starts a comment. Main thread. */
#ifndef P2PDI_OPTIONS_CONFIG_H
#define P2PDI_OPTIONS_CONFIG_H

#include "p2pdi/common/base/buf.h"

#define CONFIG_FILE_MAX 65536

enum config_line { CONFIG_NOTHING, CONFIG_SETTING, CONFIG_BAD, CONFIG_HALF_QUOTED };

/*
 * Reads the line at *text and moves *text to the next one, or to NULL after the last. Key and value
 * end up as strings inside the text, which is changed for that. A comment starts at the beginning
 * of a line or after a space. A value may stand in double or single quotes; then it may contain
 * anything but a newline. CONFIG_BAD: there is no "=", then key is the line and value NULL; or the
 * closing quote is missing. CONFIG_HALF_QUOTED: text follows the closing quote; value is both parts
 * without the quotes.
 */
enum config_line config_line_next(char **text, char **key, char **value);
/* Appends a value for a configuration file, in quotes if it would otherwise be misread. */
void config_append_value(struct buf *out, const char *value);

#endif
