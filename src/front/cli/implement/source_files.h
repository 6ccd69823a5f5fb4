/* Reads the text files that the arguments of a command name, and those in their folders. Main thread. */
#ifndef P2PDI_CLI_SOURCE_FILES_H
#define P2PDI_CLI_SOURCE_FILES_H

#include "p2pdi/front/cli/commands.h"

/* Receives the text of one file. The path of standard input is "-". */
typedef void source_file_fn(void *arg, const char *path, const char *text);

struct source_counts {
    size_t read;
    size_t skipped; /* a skipped folder counts as one */
};

/*
 * Visits what the arguments name, whatever it is, and the regular files in their folders in the order
 * of their names. In a folder it follows no link, and skips what git ignores, what --exclude names,
 * the library, and hidden folders without tracked files. It skips binary files everywhere. -v lists
 * what it skips. It reports what it cannot read, goes on, and then returns CLI_EXIT_OPEN. A signal
 * ends it.
 */
enum cli_exit source_files_read(const struct cmd_context *where, struct events *e,
                                source_file_fn *visit, void *arg, struct source_counts *counts)
    DI_MUST_CHECK;

#endif
