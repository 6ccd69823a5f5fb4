/* Puts files and their names on the disk. Any thread. */
#ifndef P2PDI_STATE_SYNC_H
#define P2PDI_STATE_SYNC_H

#include "p2pdi/common/base/text.h"

/* Syncs the names in that directory; those in the directory that holds path. */
enum di_err sync_directory(const char *path) DI_MUST_CHECK;
enum di_err sync_parent(const char *path) DI_MUST_CHECK;
/*
 * The same for each name in path that begins after its first `there` characters: for directories
 * that were made on the way to it. Those that cannot be opened are left out.
 */
enum di_err sync_above(const char *path, size_t there) DI_MUST_CHECK;
/*
 * Replaces a small file of the user's as a whole, so that nobody reads half of it. fresh: a name for
 * the new one meanwhile. lasts: also after a power cut, which the caller waits for.
 */
enum di_err sync_replace(const char *path, const char *fresh, struct slice text, bool lasts)
    DI_MUST_CHECK;

#endif
