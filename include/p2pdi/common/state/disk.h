/* Syncs and measures files, allowing for the kind of disk that they are on. Any thread. */
#ifndef P2PDI_STATE_DISK_H
#define P2PDI_STATE_DISK_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/system/system.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Does the system report every change in that directory? If not, the caller must rescan it. */
static inline bool disk_announces_changes(int dir_fd)
{
    return system_watches_files && disk_kind(dir_fd, NULL) < DISK_FOREIGN;
}

/*
 * Syncs a file or a directory; `how` is fsync or fdatasync. If the disk refuses that call, this
 * syncs the whole disk. If that is refused too, it sets *is_unsure, which may be NULL. DI_IO,
 * DI_NO_SPACE, DI_READ_ONLY: something was not written, and errno tells why.
 */
enum di_err disk_sync(int fd, int (*how)(int fd), bool *is_unsure) DI_MUST_CHECK;
/* The two halves of disk_sync, for many files on one disk: hand each over, then flush once. */
enum di_err disk_hand_over(int fd, int (*how)(int fd), bool *is_unsure) DI_MUST_CHECK;
enum di_err disk_flush(int fd, bool *is_unsure) DI_MUST_CHECK;
#define DISK_UNSURE_TEXT                                                                           \
    "this disk does not support syncing, so documents may be lost in a power failure"

/* Adds up the space of the files below a directory. prefix, unless NULL: how their names begin. */
uint64_t disk_bytes(const char *dir, const char *prefix);

#endif
