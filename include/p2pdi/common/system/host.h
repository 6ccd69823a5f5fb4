/*
 * Calls and constants that POSIX does not provide. linux_host.c and darwin.c implement them. Any
 * thread.
 */
#ifndef P2PDI_SYSTEM_HOST_H
#define P2PDI_SYSTEM_HOST_H

#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdint.h>
#include <time.h>
#include <unistd.h>

#ifdef __APPLE__
#define HOST_CLOCK_AWAKE CLOCK_UPTIME_RAW /* stops while the machine sleeps */
#define HOST_CLOCK_BOOT CLOCK_MONOTONIC   /* keeps running while the machine sleeps */
#define HOST_O_SEARCH O_SEARCH            /* opens a directory that we may not be allowed to list */
#define HOST_SO_SHARE_PORT SO_REUSEPORT   /* lets several datagram sockets share a port */
#define HOST_FLOCK_IS_FCNTL true          /* flock and fcntl locks conflict with each other */
#define HOST_OPENER "open"
#define HOST_INSTALLER "brew install"
#define HOST_PORT_LISTER "lsof -nP -iTCP -sTCP:LISTEN"
#define HOST_UNREACHABLE_HINT "; this terminal also needs the \"Local Network\" permission"
#define TCP_KEEPIDLE TCP_KEEPALIVE
#define ENONET EHOSTDOWN
#define fdatasync fsync
#define st_mtim st_mtimespec
#define st_ctim st_ctimespec
extern char **environ;
#else
#define HOST_CLOCK_AWAKE CLOCK_MONOTONIC
#define HOST_CLOCK_BOOT CLOCK_BOOTTIME
#define HOST_O_SEARCH (O_PATH | O_DIRECTORY)
#define HOST_SO_SHARE_PORT SO_REUSEADDR
#define HOST_FLOCK_IS_FCNTL false
#define HOST_OPENER "xdg-open"
#define HOST_INSTALLER "sudo apt install"
#define HOST_PORT_LISTER "ss -ltnp"
#define HOST_UNREACHABLE_HINT ""
#endif

enum disk_kind {
    DISK_LOCAL,
    /*
     * Local, but only fsync and fdatasync are sure to report a failed write. That is so on
     * overlayfs, and on older versions of ZFS with a suspended pool (openzfs/zfs#17416).
     */
    DISK_WEAK_SYNCFS,
    DISK_MEMORY, /* lost when the machine restarts (tmpfs) */
    DISK_SIMPLE, /* no owners, modes or stable inode numbers (vfat, exFAT) */
    /*
     * Another program or machine manages the files (FUSE, 9p). inotify misses changes made there,
     * and syncfs may do nothing. Unknown file systems also count as foreign.
     */
    DISK_FOREIGN,
    DISK_REMOTE, /* like DISK_FOREIGN, and only the file server grants leases (NFS, SMB) */
};

/*
 * Returns the kind of disk that holds an open file or directory. Sets *name, such as "ext4" or
 * "NFS", unless name is NULL.
 */
enum disk_kind disk_kind(int fd, const char **name);
/* Flushes the drive's cache on systems whose fsync does not. Returns 0, or -1 with errno. */
int host_flush_drive(int fd);

/* Gets the user id of the process at the other end of a local socket. */
bool host_socket_peer_uid(int fd, uid_t *out);
/* Returns the number of bytes that the remote side has not yet acknowledged, or 0 if unknown. */
uint64_t host_socket_unacked_bytes(int fd);

void host_name_thread(const char *name);
/* Lowers the calling thread's CPU and I/O priority. nice is as in nice(1). */
void host_lower_thread_priority(int nice);
/* Like pthread_cond_init and pthread_cond_timedwait, but using HOST_CLOCK_AWAKE. */
int host_cond_init(pthread_cond_t *cond);
int host_cond_wait(pthread_cond_t *cond, pthread_mutex_t *mutex, int64_t deadline_us);

/* Returns this program's name as the user typed it. */
const char *host_program_name(void);
/* Finds the mount point of a real path, which need not exist yet. Writes "" if it is unknown. */
void host_mount_point(const char *path, char out[PATH_MAX]);
/* Returns a path with which this program can re-execute itself. */
const char *host_program_path(void);
/* Is this network interface Wi-Fi, according to the system? `root` is prefixed to system paths. */
bool host_is_wireless(const char *root, const char *interface);

static inline struct timespec host_timespec(int64_t us)
{
    return (struct timespec){(time_t)(us / 1000000), (long)(us % 1000000) * 1000};
}

static inline int64_t host_clock_us(clockid_t clock)
{
    struct timespec now = {0};

    (void)clock_gettime(clock, &now);
    return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

#endif
