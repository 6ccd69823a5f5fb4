/*
 * The hidden directory of a library. It holds backups of replaced files, and files from peers that
 * are not RFCs. Several users and processes may use it concurrently. Any thread.
 */
#ifndef P2PDI_FS_HIDDEN_DIR_H
#define P2PDI_FS_HIDDEN_DIR_H

#include "p2pdi/common/base/err.h"

#define HIDDEN_DIR ".p2pdi"
#define HIDDEN_REPLACED HIDDEN_DIR "/replaced"
#define HIDDEN_INCOMING HIDDEN_DIR "/incoming" /* files not yet verified by an update */
#define HIDDEN_PATH_SIZE 80

/*
 * Opens the hidden directory of the library dir_fd, creating it if necessary. Anyone who may write
 * to the library may write to it. Fails if it is a link.
 */
enum di_err hidden_dir_open(int dir_fd, int *out_fd);
/* Like hidden_dir_open, but for HIDDEN_INCOMING. */
enum di_err hidden_dir_open_incoming(int dir_fd, int *out_fd);

/* A mark is an empty file in one of these subdirectories. Its name identifies a text. */
#define HIDDEN_MARKS_COMPARED "compared"     /* an update has compared it with the upstream copy */
#define HIDDEN_MARKS_DOWNLOADED "downloaded" /* p2pdi has downloaded it (store/foreign.h) */
/* Creates a mark. Errors are ignored, because a missing mark loses no data. */
void hidden_dir_add_mark(int dir_fd, const char *subdir, const char *name);
bool hidden_dir_has_mark(int dir_fd, const char *subdir, const char *name);

/*
 * Renames the file `from` to `name`. Both are relative to the library dir_fd; `name` must be short
 * and have no directory part. An existing file of that name is backed up first, and `backup`
 * receives the backup's relative path, such as ".p2pdi/replaced/rfc8609.txt.1". `backup` is "" if
 * the old file was missing, empty or identical. After a crash at any point, the old file exists
 * under one of its two names. The caller syncs `from` beforehand, and the library's directory
 * afterwards.
 */
enum di_err hidden_dir_replace_with_backup(int dir_fd, const char *from, const char *name,
                                           char backup[HIDDEN_PATH_SIZE]);
/*
 * Like hidden_dir_replace_with_backup, for frequently updated files. Keeps only the first backup
 * and the last three.
 */
enum di_err hidden_dir_replace_edition(int dir_fd, const char *from, const char *name,
                                       char backup[HIDDEN_PATH_SIZE]);
/*
 * Moves the file `name` from HIDDEN_DIR to the backups, pruning them as hidden_dir_replace_edition
 * does.
 */
enum di_err hidden_dir_archive_edition(int dir_fd, const char *name, char backup[HIDDEN_PATH_SIZE]);

#endif
