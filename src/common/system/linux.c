/* Implements system.h, for processes and files, with calls that only Linux has. Any thread. */
#include "p2pdi/common/system/system.h"

#include <limits.h>
#include <linux/capability.h>
#include <linux/openat2.h>
#include <malloc.h>
#include <sched.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#define HEAPS_MAX 4096 /* more than the number of threads, so that none share a heap */
#define READS_MAX 16   /* consecutive inotify reads before the thread does its other work */

/* ---- the process ----------------------------------------------------------------------------- */

void system_prepare(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
    }
    /*
     * Many threads allocate and free document buffers. By default, glibc would give each thread its
     * own heap, grow it page by page, and return the pages after each document.
     */
    (void)mallopt(M_ARENA_MAX, 1);
    (void)mallopt(M_TOP_PAD, 512 << 10);
    (void)mallopt(M_TRIM_THRESHOLD, 8 << 20);
    (void)mallopt(M_MMAP_THRESHOLD, 4 << 20);
}

static bool is_memory_limited(void)
{
    struct rlimit addresses, data;

    if (getrlimit(RLIMIT_AS, &addresses) != 0 || getrlimit(RLIMIT_DATA, &data) != 0)
        return true;
    return addresses.rlim_cur != RLIM_INFINITY || data.rlim_cur != RLIM_INFINITY;
}

bool system_enable_thread_heaps(void)
{
    /* Each heap reserves 64 MB, so require a large, unlimited address space. */
    if (sizeof(void *) < 8 || is_memory_limited())
        return false;
    /* Each heap retains this much free memory at its top, which malloc_trim does not release. */
    (void)mallopt(M_TOP_PAD, 64 << 10);
    (void)mallopt(M_TRIM_THRESHOLD, 256 << 10);
    /* Map large blocks separately: other threads could not reuse them within this thread's heap. */
    (void)mallopt(M_MMAP_THRESHOLD, 256 << 10);
    return mallopt(M_ARENA_MAX, HEAPS_MAX) == 1;
}

void system_trim_heap(void)
{
    (void)malloc_trim(0);
}

unsigned system_cpu_count(void)
{
    cpu_set_t set;

    return sched_getaffinity(0, sizeof(set), &set) == 0 ? (unsigned)CPU_COUNT(&set) : 1;
}

void system_lock_fd_creation(bool should_lock)
{
    (void)should_lock; /* Linux creates each descriptor with FD_CLOEXEC, so no lock is needed */
}

void system_exit_with_parent(pid_t parent)
{
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent)
        _exit(127);
}

bool system_root_can_use_any_file(bool is_sticky)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {0};
    uint32_t needed = 1U << CAP_DAC_OVERRIDE;

    if (is_sticky)
        needed |= 1U << CAP_FOWNER;
    return syscall(SYS_capget, &header, sets) == 0 && (sets[0].effective & needed) == needed;
}

/* ---- waiting --------------------------------------------------------------------------------- */

int system_poll(struct pollfd *fds, size_t count, int64_t wait_us)
{
    const struct timespec timeout = host_timespec(wait_us);

    return ppoll(fds, count, wait_us < 0 ? NULL : &timeout, NULL);
}

int system_pipe(int ends[2])
{
    return pipe2(ends, O_CLOEXEC);
}

int wake_fd_open(struct wake_fd *b)
{
    b->fd = b->write_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    return b->fd < 0 ? -1 : 0;
}

/* ---- files ----------------------------------------------------------------------------------- */

int system_replace_fd(int fd, int replaced_fd)
{
    return dup3(fd, replaced_fd, O_CLOEXEC);
}

int system_open_beneath(int dir_fd, const char *path, int flags, mode_t mode)
{
    struct open_how how = {
        /* Unlike openat, this call does not add O_LARGEFILE on a 32-bit machine. */
        .flags = (unsigned)((flags & O_PATH) != 0 ? flags : flags | O_LARGEFILE),
        .mode = mode,
        .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS,
    };

    return (int)syscall(__NR_openat2, dir_fd, path, &how, sizeof how);
}

/* The file is first pinned with O_PATH, so that it cannot be swapped before it is opened. */
int system_open_regular(int dir_fd, const char *path, int flags)
{
    char located[32];
    struct stat st;
    int fd = -1, at = openat(dir_fd, path, O_PATH | O_CLOEXEC);

    if (at < 0)
        return -1;
    (void)snprintf(located, sizeof located, "/proc/self/fd/%d", at);
    errno = ENXIO;
    if (fstat(at, &st) == 0 && S_ISREG(st.st_mode))
        fd = open(located, flags, 0);
    close_if_open(at);
    return fd;
}

int system_open_unnamed(int dir_fd)
{
    return openat(dir_fd, ".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
}

FILE *system_scratch_file(void)
{
    const int fd = memfd_create("document", MFD_CLOEXEC);
    FILE *f = fd < 0 ? NULL : fdopen(fd, "w+");

    if (f == NULL)
        close_if_open(fd);
    return f;
}

int system_sync_disk(int fd)
{
    return syncfs(fd);
}

int system_write_back(int fd)
{
    return sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
}

int system_check_write_back(int fd)
{
    return sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE);
}

const bool system_watches_files = true;

/*
 * The kernel refuses a read lease on a file that is open for writing. If a process opens the file
 * while we hold the lease, the kernel signals us: select SIGURG, which is ignored, since the
 * default SIGIO would kill us.
 */
int system_check_no_writers(int fd)
{
    if (fcntl(fd, F_SETSIG, SIGURG) != 0 || fcntl(fd, F_SETLEASE, F_RDLCK) != 0)
        return -1;
    (void)fcntl(fd, F_SETLEASE, F_UNLCK);
    return 0;
}

int system_watch_mounts(void)
{
    return open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);
}

int system_watch_open(void)
{
    return inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
}

static const uint32_t inotify_masks[] = {
    [FILE_EVENTS_LOST] = IN_Q_OVERFLOW,
    [FILE_CREATED] = IN_CREATE,
    [FILE_WRITTEN] = IN_CLOSE_WRITE,
    [FILE_MOVED_IN] = IN_MOVED_TO,
    [FILE_REMOVED] = IN_DELETE | IN_MOVED_FROM,
    [FILE_TOUCHED] = IN_ATTRIB,
    [DIRECTORY_MOVED] = IN_MOVE_SELF,
    [DIRECTORY_GONE] = IN_DELETE_SELF | IN_UNMOUNT,
    [DIRECTORY_UNWATCHED] = IN_IGNORED,
};

int system_watch_add(int fd, int dir_fd, const char *dir, const char *path)
{
    char full[PATH_MAX + 64];
    uint32_t mask = path[0] == '\0' ? IN_ONLYDIR : IN_ONLYDIR | IN_DONT_FOLLOW;

    for (size_t i = 0; i < sizeof(inotify_masks) / sizeof(inotify_masks[0]); i++)
        mask |= inotify_masks[i] & IN_ALL_EVENTS;
    /* Go through the descriptor, since the path may by now refer to another directory. */
    (void)snprintf(full, sizeof full, "/proc/self/fd/%d/%s", dir_fd, path[0] == '\0' ? "." : path);
    const int wd = inotify_add_watch(fd, full, mask);
    if (wd >= 0)
        return wd;
    (void)snprintf(full, sizeof full, "%s/%s", dir, path);
    return inotify_add_watch(fd, full, mask);
}

void system_watch_read(int fd, file_event_fn *on_event, void *arg)
{
    union {
        char bytes[16384];
        struct inotify_event align;
    } buf;
    ssize_t n = sizeof buf;

    for (int i = 0; i < READS_MAX && n > (ssize_t)sizeof buf / 2; i++) {
        n = read(fd, &buf, sizeof buf);
        for (size_t at = 0; n > 0 && at < (size_t)n;) {
            const struct inotify_event *ev = (const void *)(buf.bytes + at);
            struct file_event e = {.wd = ev->wd,
                                   .name = ev->len > 0 ? ev->name : NULL,
                                   .is_directory = (ev->mask & IN_ISDIR) != 0};

            while (e.kind < DIRECTORY_UNWATCHED && (ev->mask & inotify_masks[e.kind]) == 0)
                e.kind++;
            if (e.kind == DIRECTORY_MOVED)
                (void)inotify_rm_watch(fd, ev->wd);
            on_event(arg, &e);
            at += sizeof *ev + ev->len;
        }
    }
}
