/* Syncs files and directory entries to the disk. Any thread. */
#ifndef P2PDI_STATE_SYNC_H
#define P2PDI_STATE_SYNC_H

#include "p2pdi/common/base/text.h"

enum di_err sync_directory(const char *path);
/* Syncs the entries of the directory that holds path. */
enum di_err sync_parent(const char *path);
/*
 * Syncs the parent of each newly created component of `path`, that is, each one after the first
 * `existing_len` characters. Skips directories that cannot be opened.
 */
enum di_err sync_ancestors(const char *path, size_t existing_len);
/*
 * Atomically replaces a small private file, using temp_path. If is_durable is set, waits until the
 * new file would survive a power cut.
 */
enum di_err sync_replace_file(const char *path, const char *temp_path, struct slice text,
                              bool is_durable);

#endif
