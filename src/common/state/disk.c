/* Syncs files, and measures disk usage. Any thread. */
#include "p2pdi/common/state/disk.h"

#include "p2pdi/common/base/array.h"

#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/*
 * Syncing files one by one costs a disk flush each. With this many files or more, the whole file
 * system is synced instead: one flush, though it also waits for other programs' writes.
 * tests/bench/bench_publish on ext4, 2,500 documents, medians of 7: 4,900 documents/s with a syncfs
 * threshold of 16 (4,670 with 2, 4,070 with 64), and 1,280 one by one.
 */
#define SYNC_ALL_MIN 16

/*
 * Does errno mean that the disk does not support the call? For example, SMB and VirtualBox cannot
 * sync directories. Other errors mean that data was not written. That includes EROFS: ext4 returns
 * it after an error, and its syncfs then succeeds without doing anything.
 */
static bool is_errno_unsupported(void)
{
    static const int unsupported[] = {EINVAL, EBADF,      EPERM,   EACCES,
                                      ENOSYS, EOPNOTSUPP, ENOTSUP, ENOTTY};
    for (size_t i = 0; i < ARRAY_COUNT(unsupported); i++)
        if (errno == unsupported[i])
            return true;
    return false;
}

static enum di_err submit(int fd, int (*sync_fn)(int fd), bool *is_unsure)
{
    if (sync_fn(fd) == 0)
        return DI_OK;
    int rc = is_errno_unsupported() ? system_sync_disk(fd) : -1;
    if (rc != 0 && !is_errno_unsupported())
        return di_err_from_errno(errno);
    if (is_unsure != NULL && (rc != 0 || disk_kind(fd, NULL) == DISK_FOREIGN))
        *is_unsure = true;
    return DI_OK;
}

bool disk_write_batch(int dir_fd, size_t count)
{
    const enum disk_kind kind = count >= SYNC_ALL_MIN ? disk_kind(dir_fd, NULL) : DISK_FOREIGN;
    /* A weak syncfs only makes the later sync of each file cheaper. */
    return kind < DISK_FOREIGN && system_sync_disk(dir_fd) == 0 && kind != DISK_WEAK_SYNCFS;
}

/*
 * Every file must be asked, on every version of Linux, even if syncfs has succeeded. syncfs reports
 * a failed write only once, so an earlier batch or another process may have received the report,
 * and on overlayfs it never reports one. The cached copy of such a file looks intact until it is
 * evicted. Only the file's own error state tells whether its data has reached the disk.
 */
enum di_err disk_confirm_write(int fd, bool is_batch_written, bool *is_unsure)
{
    if (is_batch_written && system_check_write_back(fd) == 0)
        return DI_OK;
    if (is_batch_written && !is_errno_unsupported())
        return di_err_from_errno(errno);
    return submit(fd, fdatasync, is_unsure);
}

enum di_err disk_flush(int fd, bool *is_unsure)
{
    if (host_flush_drive(fd) == 0)
        return DI_OK;
    if (!is_errno_unsupported())
        return di_err_from_errno(errno);
    if (is_unsure != NULL)
        *is_unsure = true;
    return DI_OK;
}

enum di_err disk_sync(int fd, int (*sync_fn)(int fd), bool *is_unsure)
{
    const enum di_err err = submit(fd, sync_fn, is_unsure);
    return err == DI_OK ? disk_flush(fd, is_unsure) : err;
}

#define WALK_DESCRIPTORS 16
#define BLOCK_BYTES 512 /* the unit of st_blocks */

/* The state of disk_usage_bytes, since nftw passes no argument to its callback. */
static thread_local struct {
    const char *prefix;
    uint64_t bytes;
} usage_walk;

static int add_file_usage(const char *path, const struct stat *st, int kind, struct FTW *at)
{
    if (kind == FTW_F && (usage_walk.prefix == NULL || strncmp(path + at->base, usage_walk.prefix,
                                                               strlen(usage_walk.prefix)) == 0))
        usage_walk.bytes += (uint64_t)st->st_blocks * BLOCK_BYTES;
    return 0;
}

uint64_t disk_usage_bytes(const char *dir, const char *prefix)
{
    char inside[PATH_MAX + 2]; /* "dir/.", since dir itself may be a symbolic link */
    (void)snprintf(inside, sizeof inside, "%s/.", dir);
    usage_walk.prefix = prefix;
    usage_walk.bytes = 0;
    /* Ignore errors: a partial sum will do. */
    (void)nftw(inside, add_file_usage, WALK_DESCRIPTORS, FTW_PHYS);
    return usage_walk.bytes;
}
