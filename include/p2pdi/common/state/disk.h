/* File syncing and disk usage, allowing for differences between file systems. Any thread. */
#ifndef P2PDI_STATE_DISK_H
#define P2PDI_STATE_DISK_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/system/system.h"

#include <stddef.h>
#include <stdint.h>

/* Does the system report every change in the directory? If not, the caller must rescan it. */
static inline bool disk_reports_changes(int dir_fd)
{
    return system_watches_files && disk_kind(dir_fd, NULL) < DISK_FOREIGN;
}

/*
 * Syncs a file or directory; sync_fn is fsync or fdatasync. If the disk does not support that call,
 * this syncs the whole disk. If that is unsupported too, it sets *is_unsure, which may be NULL.
 * DI_IO, DI_NO_SPACE and DI_READ_ONLY mean that data was not written; errno has the cause.
 */
enum di_err disk_sync(int fd, int (*sync_fn)(int fd), bool *is_unsure);
/*
 * The three steps of disk_sync for `count` files on one disk. disk_write_batch syncs the whole file
 * system if that pays, and returns whether it has done so without an error. The caller then passes
 * that result to disk_confirm_write for each file, and finally calls disk_flush once.
 */
bool disk_write_batch(int dir_fd, size_t count);
enum di_err disk_confirm_write(int fd, bool is_batch_written, bool *is_unsure);
enum di_err disk_flush(int fd, bool *is_unsure);
#define DISK_NO_SYNC_TEXT                                                                          \
    "this disk does not support syncing, so documents may be lost in a power failure"

/*
 * Returns the disk space used by the files below a directory. If prefix is not NULL, only files
 * whose names start with it count.
 */
uint64_t disk_usage_bytes(const char *dir, const char *prefix);

#endif
