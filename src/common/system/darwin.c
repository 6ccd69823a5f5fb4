/*
 * The macOS implementation of host.h. No test runs this file, so keep it small. Any thread.
 *
 * Expected differences from Linux:
 *  - A peer scans for new files every 5 s, and reports skipped files only at startup.
 *  - A peer cannot detect battery power, and may be slow to notice that a client has disconnected.
 *  - A peer that crashes and returns from another address may get a new id.
 *  - `mcp` must read from a pipe, not a terminal.
 *  - `top` needs --state to find another state directory, and a socket path of at most 103 bytes.
 *  - A server slows down as its connections multiply, and its listen backlog is only 128.
 *  - Outgoing connections use ports from 49152, so a server may find port 65423 in use.
 */
#include "p2pdi/common/system/host.h"

#include <crt_externs.h>
#include <errno.h>
#include <limits.h>
#include <mach-o/dyld.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/socket.h>

#define WAIT_MAX_US (INT64_C(24) * 3600 * 1000000)

/* Known file systems, by the f_fstypename of statfs(2). */
static const struct {
    const char *type;
    enum disk_kind kind;
    const char *name;
} disks[] = {
    {"apfs", DISK_LOCAL, "APFS"},  {"hfs", DISK_LOCAL, "HFS+"},     {"tmpfs", DISK_MEMORY, "tmpfs"},
    {"msdos", DISK_SIMPLE, "FAT"}, {"exfat", DISK_SIMPLE, "exFAT"}, {"ntfs", DISK_SIMPLE, "NTFS"},
    {"nfs", DISK_REMOTE, "NFS"},   {"smbfs", DISK_REMOTE, "SMB"},
};

enum disk_kind disk_kind(int fd, const char **name)
{
    struct statfs fs;

    if (name != NULL)
        *name = "unknown";
    if (fstatfs(fd, &fs) != 0)
        return DISK_FOREIGN;
    for (size_t i = 0; i < sizeof disks / sizeof disks[0]; i++) {
        if (strcmp(disks[i].type, fs.f_fstypename) != 0)
            continue;
        if (name != NULL)
            *name = disks[i].name;
        return disks[i].kind;
    }
    return (fs.f_flags & MNT_LOCAL) != 0 ? DISK_FOREIGN : DISK_REMOTE;
}

/* According to fcntl(2), F_FULLFSYNC flushes every file on the drive that was already fsynced. */
int host_flush_drive(int fd)
{
    return fcntl(fd, F_FULLFSYNC) == -1 ? -1 : 0;
}

bool host_socket_peer_uid(int fd, uid_t *out)
{
    gid_t group;

    return getpeereid(fd, out, &group) == 0;
}

uint64_t host_socket_unacked_bytes(int fd)
{
    int queued = 0;
    socklen_t len = sizeof(queued);

    return getsockopt(fd, SOL_SOCKET, SO_NWRITE, &queued, &len) == 0 ? (uint64_t)queued : 0;
}

bool host_is_wireless(const char *root, const char *interface)
{
    (void)root;
    (void)interface;
    return false;
}

void host_name_thread(const char *name)
{
    (void)pthread_setname_np(name);
}

/*
 * Uses the background state, the only per-thread priority on macOS. PRIO_PROCESS would lower all
 * threads.
 */
void host_lower_thread_priority(int nice)
{
    if (nice > 0)
        (void)setpriority(PRIO_DARWIN_THREAD, 0, PRIO_DARWIN_BG);
}

int host_cond_init(pthread_cond_t *cond)
{
    return pthread_cond_init(cond, NULL);
}

/*
 * Caps the wait, since a very long time would overflow in the kernel. Callers allow for spurious
 * wake-ups.
 */
int host_cond_wait(pthread_cond_t *cond, pthread_mutex_t *mutex, int64_t deadline_us)
{
    const int64_t left_us = deadline_us - host_clock_us(HOST_CLOCK_AWAKE);
    const struct timespec left = host_timespec(left_us < WAIT_MAX_US ? left_us : WAIT_MAX_US);
    const int rc = left_us > 0 ? pthread_cond_timedwait_relative_np(cond, mutex, &left) : ETIMEDOUT;

    return rc == ETIMEDOUT && left_us > WAIT_MAX_US ? 0 : rc;
}

const char *host_program_name(void)
{
    return (*_NSGetArgv())[0];
}

const char *host_program_path(void)
{
    static thread_local char path[PATH_MAX];
    uint32_t size = sizeof(path);

    return _NSGetExecutablePath(path, &size) == 0 ? path : host_program_name();
}

void host_mount_point(const char *path, char out[PATH_MAX])
{
    struct statfs fs;

    (void)strlcpy(out, path, PATH_MAX);
    for (char *slash; (slash = strrchr(out, '/')) != NULL; *slash = '\0') {
        if (statfs(out, &fs) == 0) {
            /* The mount point of the user data volume is not a prefix of the paths on it. */
            const bool is_above = strncmp(path, fs.f_mntonname, strlen(fs.f_mntonname)) == 0;

            (void)strlcpy(out, is_above ? fs.f_mntonname : "/", PATH_MAX);
            return;
        }
    }
    (void)strlcpy(out, "/", PATH_MAX);
}
