/* Syncs files, and adds up their space. Any thread. */
#include "p2pdi/common/state/disk.h"

#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/*
 * Does errno say that the disk does not offer the call? SMB and VirtualBox refuse to sync
 * directories, for one. Other errors mean that something was not written. So does EROFS: ext4
 * answers that once it has met an error, and its syncfs then succeeds without doing anything.
 */
static bool is_refused(void)
{
    static const int refusals[] = {EINVAL, EBADF,      EPERM,   EACCES,
                                   ENOSYS, EOPNOTSUPP, ENOTSUP, ENOTTY};
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++)
        if (errno == refusals[i])
            return true;
    return false;
}

enum di_err disk_hand_over(int fd, int (*how)(int fd), bool *is_unsure)
{
    if (how(fd) == 0)
        return DI_OK;
    int rc = is_refused() ? system_sync_disk(fd) : -1;
    if (rc != 0 && !is_refused())
        return di_err_from_errno(errno);
    if (is_unsure != NULL && (rc != 0 || disk_kind(fd, NULL) == DISK_FOREIGN))
        *is_unsure = true;
    return DI_OK;
}

enum di_err disk_flush(int fd, bool *is_unsure)
{
    if (host_flush_drive(fd) == 0)
        return DI_OK;
    if (!is_refused())
        return di_err_from_errno(errno);
    if (is_unsure != NULL)
        *is_unsure = true;
    return DI_OK;
}

enum di_err disk_sync(int fd, int (*how)(int fd), bool *is_unsure)
{
    const enum di_err err = disk_hand_over(fd, how, is_unsure);
    return err == DI_OK ? disk_flush(fd, is_unsure) : err;
}

#define WALK_DESCRIPTORS 16
#define BLOCK_BYTES 512 /* the unit of st_blocks */

/* The state of disk_bytes, since nftw passes no argument to its callback. */
static _Thread_local struct {
    const char *prefix;
    uint64_t bytes;
} sum;

static int add_file(const char *path, const struct stat *st, int kind, struct FTW *at)
{
    if (kind == FTW_F &&
        (sum.prefix == NULL || strncmp(path + at->base, sum.prefix, strlen(sum.prefix)) == 0))
        sum.bytes += (uint64_t)st->st_blocks * BLOCK_BYTES;
    return 0;
}

uint64_t disk_bytes(const char *dir, const char *prefix)
{
    char inside[PATH_MAX + 2]; /* "dir/.", since dir itself may be a symbolic link */
    (void)snprintf(inside, sizeof inside, "%s/.", dir);
    sum.prefix = prefix;
    sum.bytes = 0;
    /* After an error the sum is partial. */
    (void)nftw(inside, add_file, WALK_DESCRIPTORS, FTW_PHYS);
    return sum.bytes;
}
