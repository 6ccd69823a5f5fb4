/* Reads the text files and directory trees named by a command's arguments. Main thread. */
#ifndef P2PDI_CLI_SOURCE_FILES_H
#define P2PDI_CLI_SOURCE_FILES_H

#include "p2pdi/front/cli/commands.h"

/* Receives the text of one file. The path of standard input is "-". */
typedef void source_file_fn(void *arg, const char *path, const char *text);

struct source_file_counts {
    size_t read_count;
    size_t skipped_count; /* a skipped directory counts as one */
};

/*
 * Visits each file named in the arguments, whatever its type, and the regular files in each named
 * directory, in name order. Within a directory it does not follow symbolic links, and it skips
 * git-ignored files, matches of --exclude, copies of RFCs, and hidden directories without tracked
 * files. Binary files are always skipped. -v lists what is skipped. An unreadable file is reported,
 * the walk continues, and the result is CLI_EXIT_OPEN. A signal stops the walk.
 */
enum cli_exit source_files_read(const struct cmd_context *context, struct events *e,
                                source_file_fn *visit, void *arg,
                                struct source_file_counts *counts);

#endif
