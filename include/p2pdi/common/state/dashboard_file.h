/*
 * The file "screen" in the state directory, which stores the user's dashboard settings. All
 * programs that use the directory share it. Each reads it at startup, and rewrites only the lines
 * for settings that its user changes. A line is "name = value". Any thread.
 */
#ifndef P2PDI_STATE_DASHBOARD_FILE_H
#define P2PDI_STATE_DASHBOARD_FILE_H

#include "p2pdi/common/base/text.h"

/*
 * Reads the file into a string that the caller frees. Returns DI_NOT_FOUND if it is missing, or
 * DI_CORRUPT if it is damaged. root is the --state directory.
 */
enum di_err dashboard_file_read(const char *root, char **text);
/* Consumes the next setting of a text from dashboard_file_read. Returns false at the end. */
bool dashboard_file_next_setting(struct slice *text, struct slice *name, struct slice *value);
/* Sets one line; an empty value removes it. A damaged file is replaced. */
enum di_err dashboard_file_set(const char *root, const char *name, const char *value);

#endif
