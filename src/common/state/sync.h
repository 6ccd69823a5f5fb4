/* Syncs files and directory entries to the disk. Any thread. */
#ifndef P2PDI_STATE_SYNC_H
#define P2PDI_STATE_SYNC_H

#include "p2pdi/common/base/text.h"

/* Syncs the entries of that directory. */
enum di_err sync_directory(const char *path) DI_MUST_CHECK;
/* Syncs the entries of the directory that holds path. */
enum di_err sync_parent(const char *path) DI_MUST_CHECK;
/*
 * Syncs the parent of each newly made component of path: those after its first `there` characters.
 * Skips directories that cannot be opened.
 */
enum di_err sync_above(const char *path, size_t there) DI_MUST_CHECK;
/*
 * Replaces a small private file atomically. fresh: the name of the temporary file. lasts: wait
 * until the new file would survive a power cut.
 */
enum di_err sync_replace(const char *path, const char *fresh, struct slice text, bool lasts)
    DI_MUST_CHECK;

#endif
