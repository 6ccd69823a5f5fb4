/*
 * The hidden folder of a library. It has the files that were replaced, and those that came from
 * peers and are no RFCs. Several users and processes may use it at a time. Any thread.
 */
#ifndef P2PDI_FS_HIDDEN_H
#define P2PDI_FS_HIDDEN_H

#include "p2pdi/common/base/err.h"

#include <stdbool.h>

#define HIDDEN_FOLDER ".p2pdi"
#define HIDDEN_REPLACED HIDDEN_FOLDER "/replaced"
#define HIDDEN_INCOMING HIDDEN_FOLDER "/incoming" /* files that an update has not checked yet */
#define HIDDEN_PATH_SIZE 80

/*
 * Opens the hidden folder of the library dir_fd, and makes it if need be. Whoever may write into the
 * library may write into it. A link in its place is an error.
 */
enum di_err hidden_open(int dir_fd, int *out_fd) DI_MUST_CHECK;
/* As hidden_open, for the folder HIDDEN_INCOMING. */
enum di_err hidden_open_incoming(int dir_fd, int *out_fd) DI_MUST_CHECK;

/*
 * Notes that an update has compared a text with its source, by an empty file `name` in the folder
 * "compared". If that fails, the next update only downloads the text again.
 */
void hidden_note_compared(int dir_fd, const char *name);
bool hidden_was_compared(int dir_fd, const char *name);

/*
 * Renames the file `from` to `name`; both are paths below the library dir_fd, and `name` is short
 * and has no directory. A file that has this name is backed up first, and kept gets the backup's
 * path below the library: ".p2pdi/replaced/rfc8609.txt.1". kept is "" if nothing was there, an
 * empty file, or the same bytes. Whenever the process or the machine stops, the old file has one of
 * its two names. The caller syncs `from` before and the library's directory afterwards.
 */
enum di_err hidden_replace(int dir_fd, const char *from, const char *name,
                           char kept[HIDDEN_PATH_SIZE]) DI_MUST_CHECK;
/*
 * As hidden_replace, for a file that often gets new editions. Deletes all of its backups but the
 * first and the last three.
 */
enum di_err hidden_replace_edition(int dir_fd, const char *from, const char *name,
                                   char kept[HIDDEN_PATH_SIZE]) DI_MUST_CHECK;
/* Moves the file `name` from HIDDEN_FOLDER to the backups, as hidden_replace_edition keeps them. */
enum di_err hidden_retire_edition(int dir_fd, const char *name, char kept[HIDDEN_PATH_SIZE])
    DI_MUST_CHECK;

#endif
