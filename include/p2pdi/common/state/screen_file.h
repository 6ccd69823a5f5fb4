/*
 * The file "screen" in the state directory: the user's last settings of the dashboards. All
 * programs with that directory share it. Each reads it when it starts, and changes only the lines
 * of what its user changes. A line is "name = value". Any thread.
 */
#ifndef P2PDI_STATE_SCREEN_FILE_H
#define P2PDI_STATE_SCREEN_FILE_H

#include "p2pdi/common/base/text.h"

/*
 * Reads the file into a string for free(). DI_NOT_FOUND: there is none. DI_CORRUPT: it is damaged.
 * root: what --state names.
 */
enum di_err screen_file_read(const char *root, char **text) DI_MUST_CHECK;
/* Takes the next setting off a text from screen_file_read. false: there are no more. */
bool screen_file_next(struct slice *text, struct slice *name, struct slice *value);
/* Sets one line; an empty value removes it. A damaged file is replaced. */
enum di_err screen_file_set(const char *root, const char *name, const char *value) DI_MUST_CHECK;

#endif
