/* What kind of disk a directory is on, and what follows from it. Any thread. */
#ifndef P2PDI_STATE_DISK_H
#define P2PDI_STATE_DISK_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/system/system.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Does the system tell of every change there? Else it must be looked through repeatedly. */
static inline bool disk_announces_changes(int dir_fd)
{
    return system_watches_files && disk_kind(dir_fd, NULL) < DISK_FOREIGN;
}

/*
 * Syncs a file, or the names in a directory, by how: fsync or fdatasync. Where the disk cannot do
 * that for one file, this syncs the whole disk, if it can. If not, it sets *is_unsure, which may be
 * NULL. DI_IO, DI_NO_SPACE, DI_READ_ONLY: something was not written, and errno tells why.
 */
enum di_err disk_sync(int fd, int (*how)(int fd), bool *is_unsure) DI_MUST_CHECK;
/* The two halves of disk_sync, for many files on one disk: hand each over, then flush once. */
enum di_err disk_hand_over(int fd, int (*how)(int fd), bool *is_unsure) DI_MUST_CHECK;
enum di_err disk_flush(int fd, bool *is_unsure) DI_MUST_CHECK;
#define DISK_UNSURE_TEXT                                                                           \
    "this disk refuses to sync: it cannot promise that documents survive a power cut"

/* Adds up the space of the files below a directory. prefix, unless NULL: how their names begin. */
uint64_t disk_bytes(const char *dir, const char *prefix);

#endif
