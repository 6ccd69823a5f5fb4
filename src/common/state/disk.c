/* Kinds of disks, told apart by statfs(2), and how to sync one. Any thread. */
#include "p2pdi/common/state/disk.h"

#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>

/* The numbers are those of statfs(2) and linux/magic.h, which does not have all of them. */
static const struct {
    uint32_t type;
    enum disk_kind kind;
    const char *name;
} disks[] = {
    {0x0000ef53, DISK_LOCAL, "ext4"}, /* ext2 and ext3 have the same number */
    {0x58465342, DISK_LOCAL, "XFS"},          {0x9123683e, DISK_LOCAL, "Btrfs"},
    {0xf2f52010, DISK_LOCAL, "F2FS"},         {0x2fc12fc1, DISK_LOCAL, "ZFS"},
    {0xca451a4e, DISK_LOCAL, "bcachefs"},     {0x3153464a, DISK_LOCAL, "JFS"},
    {0x52654973, DISK_LOCAL, "ReiserFS"},     {0x00003434, DISK_LOCAL, "NILFS"},
    {0x24051905, DISK_LOCAL, "UBIFS"},        {0x794c7630, DISK_LOCAL, "overlayfs"},
    {0x73717368, DISK_LOCAL, "SquashFS"},     {0xe0f5e1e2, DISK_LOCAL, "EROFS"},
    {0x00009660, DISK_LOCAL, "ISO 9660"},     {0x01021994, DISK_MEMORY, "tmpfs"},
    {0x858458f6, DISK_MEMORY, "ramfs"},       {0x00004d44, DISK_SIMPLE, "vfat"},
    {0x2011bab0, DISK_SIMPLE, "exFAT"},       {0x7366746e, DISK_SIMPLE, "NTFS"},
    {0x5346544e, DISK_SIMPLE, "NTFS"},        {0x15013346, DISK_SIMPLE, "UDF"},
    {0x00004244, DISK_SIMPLE, "HFS"},         {0x0000482b, DISK_SIMPLE, "HFS+"},
    {0x00006969, DISK_REMOTE, "NFS"},         {0xff534d42, DISK_REMOTE, "SMB"},
    {0xfe534d42, DISK_REMOTE, "SMB"},         {0x0000517b, DISK_REMOTE, "SMB"},
    {0x01021997, DISK_FOREIGN, "9p"},         {0x65735546, DISK_FOREIGN, "FUSE"},
    {0x00c36400, DISK_REMOTE, "Ceph"},        {0x0bd00bd0, DISK_REMOTE, "Lustre"},
    {0x5346414f, DISK_REMOTE, "AFS"},         {0x6b414653, DISK_REMOTE, "AFS"},
    {0x786f4256, DISK_FOREIGN, "VirtualBox"}, {0xbacbacbc, DISK_FOREIGN, "VMware"},
};

enum disk_kind disk_kind(int fd, const char **name)
{
    const char *ignored;
    struct statfs fs;
    if (name == NULL)
        name = &ignored;
    *name = "unknown";
    if (fstatfs(fd, &fs) != 0)
        return DISK_FOREIGN;
    for (size_t i = 0; i < sizeof disks / sizeof disks[0]; i++) {
        if (disks[i].type == (uint32_t)fs.f_type) { /* signed on some machines */
            *name = disks[i].name;
            return disks[i].kind;
        }
    }
    return DISK_FOREIGN;
}

/*
 * Does errno say that the disk does not offer the call? SMB and VirtualBox refuse to sync
 * directories, for one. Other errors mean that something was not written. So does EROFS: ext4
 * answers that once it has met an error, and its syncfs then succeeds without doing anything.
 */
static bool is_refused(void)
{
    return errno == EINVAL || errno == EBADF || errno == EPERM || errno == EACCES ||
           errno == ENOSYS || errno == EOPNOTSUPP;
}

enum di_err disk_sync(int fd, int (*how)(int fd), bool *is_unsure)
{
    if (how(fd) == 0)
        return DI_OK;
    int rc = is_refused() ? syncfs(fd) : -1;
    if (rc != 0 && !is_refused())
        return di_err_from_errno(errno);
    if (is_unsure != NULL && (rc != 0 || disk_kind(fd, NULL) == DISK_FOREIGN))
        *is_unsure = true;
    return DI_OK;
}

#define WALK_DESCRIPTORS 16
#define BLOCK_BYTES 512 /* the unit of st_blocks */

/* nftw passes no argument on. */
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
    char inside[PATH_MAX + 2]; /* dir itself may be a link */
    (void)snprintf(inside, sizeof inside, "%s/.", dir);
    sum.prefix = prefix;
    sum.bytes = 0;
    (void)nftw(inside, add_file, WALK_DESCRIPTORS, FTW_PHYS); /* what it has seen counts */
    return sum.bytes;
}
