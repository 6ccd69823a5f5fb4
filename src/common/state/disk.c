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

enum di_err disk_submit(int fd, int (*sync_fn)(int fd), bool *is_unsure)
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
    const enum di_err err = disk_submit(fd, sync_fn, is_unsure);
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
