/* What kind of disk a directory is on, and what follows from it. Any thread. */
#ifndef P2PDI_STATE_DISK_H
#define P2PDI_STATE_DISK_H

#include "p2pdi/common/base/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum disk_kind {
    DISK_LOCAL,
    DISK_MEMORY, /* gone when the machine restarts (tmpfs) */
    DISK_SIMPLE, /* has no owners and modes of its own, and numbers its files anew (vfat, exFAT) */
    /*
     * Another program or machine has the files (FUSE, 9p). If it changes them, inotify does not
     * tell. syncfs may do nothing. Disks that we do not know count as such.
     */
    DISK_FOREIGN,
    DISK_REMOTE, /* the same; and leases are the server's to give (NFS, SMB) */
};

/* The kind of disk with that open file or directory. *name, which may be NULL: "ext4", "NFS". */
enum disk_kind disk_kind(int fd, const char **name);

/* Does inotify tell of every change there? Else the directory must be looked through repeatedly. */
static inline bool disk_announces_changes(int dir_fd)
{
    return disk_kind(dir_fd, NULL) < DISK_FOREIGN;
}

/*
 * Syncs a file, or the names in a directory, by how: fsync or fdatasync. Where the disk cannot do
 * that for one file, this syncs the whole disk, if it can. If not, it sets *is_unsure, which may be
 * NULL. DI_IO, DI_NO_SPACE, DI_READ_ONLY: something was not written, and errno tells why.
 */
enum di_err disk_sync(int fd, int (*how)(int fd), bool *is_unsure) DI_MUST_CHECK;
#define DISK_UNSURE_TEXT                                                                           \
    "this disk refuses to sync: it cannot promise that documents survive a power cut"

/* Adds up the space of the files below a directory. prefix, unless NULL: how their names begin. */
uint64_t disk_bytes(const char *dir, const char *prefix);

#endif
