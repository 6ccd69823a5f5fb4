/* The Linux implementation of host.h, used with both back ends. Any thread. */
#include "p2pdi/common/system/host.h"

#include <errno.h> /* program_invocation_name */
#include <linux/sockios.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>

/* Known file systems, by the f_type of statfs(2). Some are missing from linux/magic.h. */
static const struct {
    uint32_t type;
    enum disk_kind kind;
    const char *name;
} disks[] = {
    {0x0000ef53, DISK_LOCAL, "ext4"}, /* ext2 and ext3 have the same number */
    {0x58465342, DISK_LOCAL, "XFS"},          {0x9123683e, DISK_LOCAL, "Btrfs"},
    {0xf2f52010, DISK_LOCAL, "F2FS"},         {0x2fc12fc1, DISK_WEAK_SYNCFS, "ZFS"},
    {0xca451a4e, DISK_LOCAL, "bcachefs"},     {0x3153464a, DISK_LOCAL, "JFS"},
    {0x52654973, DISK_LOCAL, "ReiserFS"},     {0x00003434, DISK_LOCAL, "NILFS"},
    {0x24051905, DISK_LOCAL, "UBIFS"},        {0x794c7630, DISK_WEAK_SYNCFS, "overlayfs"},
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
    {0x47504653, DISK_REMOTE, "GPFS"},        {0x19830326, DISK_REMOTE, "BeeGFS"},
    {0x01161970, DISK_REMOTE, "GFS2"},        {0x7461636f, DISK_REMOTE, "OCFS2"},
    {0xaad7aaea, DISK_REMOTE, "PanFS"},
};

/*
 * Does mountinfo list the device as 9p? In each line, the device precedes the first path, and the
 * type follows a dash (proc(5)).
 */
static bool is_listed_as_9p(FILE *mounts, dev_t device)
{
    char numbers[32], *line = NULL;
    size_t size = 0;
    bool is_listed = false;

    (void)snprintf(numbers, sizeof numbers, " %u:%u /", major(device), minor(device));
    while (!is_listed && getline(&line, &size, mounts) > 0)
        is_listed = strstr(line, numbers) != NULL && strstr(line, " - 9p ") != NULL;
    free(line);
    return is_listed;
}

/* Is the file on a 9p mount? Each thread caches its last result, since a peer checks every file. */
static bool is_on_9p(int fd)
{
    static thread_local dev_t last_device;
    static thread_local bool last_result;
    struct stat st;

    if (fstat(fd, &st) != 0)
        return false;
    if (st.st_dev == last_device)
        return last_result;
    FILE *mounts = fopen("/proc/self/mountinfo", "re");

    if (mounts == NULL)
        return false;
    last_device = st.st_dev;
    last_result = is_listed_as_9p(mounts, st.st_dev);
    (void)fclose(mounts);
    return last_result;
}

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
        if (disks[i].type != (uint32_t)fs.f_type) /* f_type is signed on some machines */
            continue;
        /* QEMU's 9p reports the type of the host's file system. */
        if (disks[i].kind < DISK_FOREIGN && is_on_9p(fd)) {
            *name = "9p";
            return DISK_FOREIGN;
        }
        *name = disks[i].name;
        return disks[i].kind;
    }
    return DISK_FOREIGN;
}

int host_flush_drive(int fd)
{
    (void)fd;
    return 0;
}

bool host_socket_peer_uid(int fd, uid_t *out)
{
    struct ucred credentials;
    socklen_t len = sizeof(credentials);

    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &credentials, &len) != 0)
        return false;
    *out = credentials.uid;
    return true;
}

uint64_t host_socket_unacked_bytes(int fd)
{
    int queued = 0;

    return ioctl(fd, SIOCOUTQ, &queued) == 0 && queued > 0 ? (uint64_t)queued : 0;
}

bool host_is_wireless(const char *root, const char *interface)
{
    char path[PATH_MAX], line[64];
    bool is_found = false;

    /* Strip an address label, such as the ":1" in "wlan0:1". */
    (void)snprintf(path, sizeof(path), "%s/sys/class/net/%.*s/uevent", root,
                   (int)strcspn(interface, ":"), interface);

    FILE *uevent = fopen(path, "re");

    if (uevent == NULL)
        return false;
    /* Every cfg80211 interface has this type, but not all have `wireless` or `phy80211`. */
    while (!is_found && fgets(line, sizeof(line), uevent) != NULL)
        is_found = strcmp(line, "DEVTYPE=wlan\n") == 0;
    (void)fclose(uevent);
    return is_found;
}

void host_name_thread(const char *name)
{
    (void)pthread_setname_np(pthread_self(), name);
}

void host_lower_thread_priority(int nice)
{
    /* On Linux this affects only the calling thread, and lowers its I/O priority, too. */
    if (getpriority(PRIO_PROCESS, 0) < nice)
        (void)setpriority(PRIO_PROCESS, 0, nice);
}

int host_cond_init(pthread_cond_t *cond)
{
    pthread_condattr_t attr;
    int rc = pthread_condattr_init(&attr);

    if (rc != 0)
        return rc;
    if ((rc = pthread_condattr_setclock(&attr, HOST_CLOCK_AWAKE)) == 0)
        rc = pthread_cond_init(cond, &attr);
    (void)pthread_condattr_destroy(&attr);
    return rc;
}

int host_cond_wait(pthread_cond_t *cond, pthread_mutex_t *mutex, int64_t deadline_us)
{
    const struct timespec deadline = host_timespec(deadline_us);

    return pthread_cond_timedwait(cond, mutex, &deadline);
}

const char *host_program_name(void)
{
    return program_invocation_name;
}

const char *host_program_path(void)
{
    static const char exe[] = "/proc/self/exe";

    return access(exe, X_OK) == 0 ? exe : host_program_name();
}

void host_mount_point(const char *path, char out[PATH_MAX])
{
    FILE *mounts = setmntent("/proc/self/mounts", "r");
    char line[2 * PATH_MAX];
    struct mntent m;

    out[0] = '\0';
    if (mounts == NULL)
        return;
    while (getmntent_r(mounts, &m, line, sizeof line) != NULL) {
        const size_t n = strlen(m.mnt_dir);

        if (n >= PATH_MAX)
            continue;
        /* Skip autofs, whose mount point is listed even while its disk is absent. */
        if (n > strlen(out) && strncmp(path, m.mnt_dir, n) == 0 &&
            (n == 1 || path[n] == '/' || path[n] == '\0') && strcmp(m.mnt_type, "autofs") != 0)
            memcpy(out, m.mnt_dir, n + 1);
    }
    (void)endmntent(mounts);
}
