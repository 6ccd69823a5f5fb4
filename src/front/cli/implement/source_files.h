/* Reads the text files that the arguments of a command name, and those in their folders. Main thread. */
#ifndef P2PDI_CLI_SOURCE_FILES_H
#define P2PDI_CLI_SOURCE_FILES_H

#include "p2pdi/front/cli/commands.h"

typedef void source_file_fn(void *arg, const char *path, const char *text);

/*
 * Visits the regular files in the order of their names, and counts them. It follows no link, and
 * skips binary files, hidden folders and the library. It reports what it cannot read, goes on, and
 * then returns CLI_EXIT_OPEN. A signal ends it.
 */
enum cli_exit source_files_read(const struct where *w, struct events *e, source_file_fn *visit,
                                void *arg, size_t *count) DI_MUST_CHECK;

#endif
