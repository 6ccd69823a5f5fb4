/*
 * Preloaded into p2pdi, this models how Linux reports a failed write-back. The disk fails to write
 * the first copy of each RFC from 8600 to 8699 whose number ends in 5. syncfs succeeds, since
 * another process has received its report. The first fsync, fdatasync or waiting sync_file_range of
 * the file itself fails. $BAD_DISK may contain these words:
 *
 *   overlay   The disk is overlayfs, where sync_file_range does nothing.
 *   zfs       The disk is ZFS, where sync_file_range does nothing either.
 *   always    Every copy of such an RFC fails, not only the first.
 *   denied    A sandbox forbids sync_file_range.
 *   evicted   The kernel has evicted the closed file $BAD_FILE, and its error with it. The file's
 *             first byte is wrong, and only syncfs reports a failure, except on overlayfs.
 *
 * Only for 64-bit machines.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>

#define EXT4_MAGIC 0xef53
#define OVERLAY_MAGIC 0x794c7630
#define ZFS_MAGIC 0x2fc12fc1

static bool is_disk(const char *word)
{
    const char *disk = getenv("BAD_DISK");
    return disk != NULL && strstr(disk, word) != NULL;
}

static int fail_with(int errnum)
{
    errno = errnum;
    return -1;
}

static int report_error(int fd)
{
    static atomic_bool is_reported[10];
    char path[32], target[PATH_MAX] = "";
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    if (is_disk("evicted") || readlink(path, target, sizeof target - 1) < 0)
        return 0;
    const char *name = strstr(target, "rfc86");
    if (name == NULL || name[6] != '5')
        return 0;
    if (atomic_exchange(&is_reported[name[5] - '0'], true) && !is_disk("always"))
        return 0;
    return fail_with(EIO);
}

int fsync(int fd)
{
    return report_error(fd);
}

int fdatasync(int fildes)
{
    return report_error(fildes);
}

int sync_file_range(int fd, off64_t offset, off64_t count, unsigned flags)
{
    (void)offset, (void)count;
    if (is_disk("denied"))
        return fail_with(EPERM);
    const bool waits = (flags & (SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WAIT_AFTER)) != 0;
    return waits && !is_disk("overlay") && !is_disk("zfs") ? report_error(fd) : 0;
}

int syncfs(int fd)
{
    const char *path = getenv("BAD_FILE");
    (void)fd;
    if (!is_disk("evicted") || path == NULL)
        return 0;
    const int file = open(path, O_WRONLY | O_CLOEXEC);
    if (file < 0 || write(file, "?", 1) != 1 || close(file) != 0)
        abort();
    return is_disk("overlay") ? 0 : fail_with(EIO);
}

int fstatfs(int fildes, struct statfs *buf)
{
    (void)fildes;
    *buf = (struct statfs){.f_type = EXT4_MAGIC};
    if (is_disk("overlay"))
        buf->f_type = OVERLAY_MAGIC;
    if (is_disk("zfs"))
        buf->f_type = ZFS_MAGIC;
    return 0;
}
