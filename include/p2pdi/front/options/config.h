/* Reads and writes configuration lines: "key = value". # or ; starts a comment. Main thread. */
#ifndef P2PDI_OPTIONS_CONFIG_H
#define P2PDI_OPTIONS_CONFIG_H

#include "p2pdi/common/base/buf.h"

#define CONFIG_FILE_MAX 65536

enum config_line_kind {
    CONFIG_EMPTY,
    CONFIG_SETTING,
    CONFIG_BAD,
    CONFIG_HALF_QUOTED,
    CONFIG_AMBIGUOUS
};

/*
 * Parses the line at *text, and advances *text to the next line, or to NULL after the last.
 * Modifies the text in place; *key and *value point into it. A comment starts at the beginning of a
 * line or after a space. A value in double or single quotes may contain anything but a newline.
 *
 * Returns CONFIG_BAD if the closing quote or the "=" is missing; without "=", *key is the whole
 * line and *value is NULL. Returns CONFIG_HALF_QUOTED if text follows the closing quote; *value
 * then holds the quoted and the trailing text, without the quotes. Returns CONFIG_AMBIGUOUS if the
 * comment of an unquoted value starts with "#" and a digit, as in "Project #1"; *value includes it.
 */
enum config_line_kind config_line_next(char **text, char **key, char **value);
/* Removes the comment from a CONFIG_AMBIGUOUS value. */
void config_strip_comment(char *value);
/* Appends a value for a configuration file, in quotes if it would otherwise be misread. */
void config_append_value(struct buf *out, const char *value);

#endif
