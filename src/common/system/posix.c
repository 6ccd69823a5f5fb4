/*
 * Implements system.h, for processes and files, with calls that every POSIX system has. Any thread.
 */
#include "p2pdi/common/system/system.h"

#include <limits.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/resource.h>
#include <sys/select.h>
#include <sys/stat.h>

#define DESCRIPTORS_MAX 10240 /* OPEN_MAX on macOS; setrlimit and poll reject higher values */
#define PARENT_POLL_MS 100
#define WAIT_MAX_US ((int64_t)INT_MAX * 1000)

static int not_supported(void)
{
    errno = ENOSYS;
    return -1;
}

/* ---- the process ----------------------------------------------------------------------------- */

void system_prepare(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        limit.rlim_cur = limit.rlim_max < DESCRIPTORS_MAX ? limit.rlim_max : DESCRIPTORS_MAX;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
    }
}

bool system_enable_thread_heaps(void)
{
    return false;
}

void system_trim_heap(void)
{
}

unsigned system_cpu_count(void)
{
    const long count = sysconf(_SC_NPROCESSORS_ONLN);

    return count > 0 ? (unsigned)count : 1;
}

/* A thread that creates a descriptor also holds this lock, until it has set FD_CLOEXEC. */
void system_lock_fd_creation(bool should_lock)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

    if (should_lock)
        (void)pthread_mutex_lock(&lock);
    else
        (void)pthread_mutex_unlock(&lock);
}

/* Forks a watchdog that kills this process when the parent exits, and exits with this process. */
void system_exit_with_parent(pid_t parent)
{
    const pid_t child = getpid();

    if (fork() != 0)
        return;
    for (int fd = 0; fd < DESCRIPTORS_MAX; fd++)
        (void)close(fd);
    while (getppid() == child) {
        if (kill(parent, 0) != 0)
            (void)kill(child, SIGKILL);
        (void)poll(NULL, 0, PARENT_POLL_MS);
    }
    _exit(0);
}

bool system_root_can_use_any_file(bool is_sticky)
{
    (void)is_sticky;
    return true;
}

/* ---- waiting --------------------------------------------------------------------------------- */

/* poll on macOS does not support devices, so use select for input wherever possible. */
int system_poll(struct pollfd *fds, size_t count, int64_t wait_us)
{
    const int64_t timeout_us = wait_us < WAIT_MAX_US ? wait_us : WAIT_MAX_US;
    const struct timespec timeout = host_timespec(timeout_us);
    fd_set input;
    int last = -1;

    FD_ZERO(&input);
    for (size_t i = 0; i < count; i++) {
        if (fds[i].fd >= FD_SETSIZE || fds[i].events != POLLIN)
            return poll(fds, (nfds_t)count, timeout_us < 0 ? -1 : (int)((timeout_us + 999) / 1000));
        if (fds[i].fd >= 0)
            FD_SET(fds[i].fd, &input);
        if (fds[i].fd > last)
            last = fds[i].fd;
    }
    const int ready = pselect(last + 1, &input, NULL, NULL, timeout_us < 0 ? NULL : &timeout, NULL);
    for (size_t i = 0; i < count; i++)
        fds[i].revents = ready > 0 && fds[i].fd >= 0 && FD_ISSET(fds[i].fd, &input) ? POLLIN : 0;
    return ready;
}

int system_pipe(int ends[2])
{
    system_lock_fd_creation(true);
    const int rc = pipe(ends);
    for (int i = 0; i < 2 && rc == 0; i++)
        (void)fcntl(ends[i], F_SETFD, FD_CLOEXEC);
    system_lock_fd_creation(false);
    return rc;
}

int wake_fd_open(struct wake_fd *b)
{
    int ends[2];

    *b = (struct wake_fd){-1, -1};
    if (system_pipe(ends) != 0)
        return -1;
    if (fcntl(ends[0], F_SETFL, O_NONBLOCK) != 0 || fcntl(ends[1], F_SETFL, O_NONBLOCK) != 0) {
        wake_fd_close((struct wake_fd){ends[0], ends[1]});
        return -1;
    }
    *b = (struct wake_fd){ends[0], ends[1]};
    return 0;
}

/* ---- files ----------------------------------------------------------------------------------- */

int system_replace_fd(int fd, int replaced_fd)
{
    return dup2(fd, replaced_fd) < 0 ? -1 : fcntl(replaced_fd, F_SETFD, FD_CLOEXEC);
}

int system_open_beneath(int dir_fd, const char *path, int flags, mode_t mode)
{
    (void)dir_fd, (void)path, (void)flags, (void)mode;
    return not_supported();
}

/* The file may be replaced between fstatat and openat, so the caller checks the opened file. */
int system_open_regular(int dir_fd, const char *path, int flags)
{
    struct stat st;

    if (fstatat(dir_fd, path, &st, 0) != 0)
        return -1;
    errno = ENXIO;
    return S_ISREG(st.st_mode) ? openat(dir_fd, path, flags, 0) : -1;
}

int system_open_unnamed(int dir_fd)
{
    static atomic_uint count;
    char name[48];

    (void)snprintf(name, sizeof name, ".p2pdi-%ld-%u", (long)getpid(), atomic_fetch_add(&count, 1));
    const int fd = openat(dir_fd, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd >= 0)
        (void)unlinkat(dir_fd, name, 0);
    return fd;
}

FILE *system_scratch_file(void)
{
    return tmpfile();
}

int system_sync_disk(int fd)
{
    (void)fd;
    return not_supported();
}

int system_write_back(int fd)
{
    (void)fd;
    return not_supported();
}

int system_check_write_back(int fd)
{
    (void)fd;
    return not_supported();
}

const bool system_watches_files = false;

int system_check_no_writers(int fd)
{
    (void)fd;
    return not_supported();
}

int system_watch_mounts(void)
{
    return not_supported();
}

int system_watch_open(void)
{
    return not_supported();
}

int system_watch_add(int fd, int dir_fd, const char *dir, const char *path)
{
    (void)fd, (void)dir_fd, (void)dir, (void)path;
    return not_supported();
}

void system_watch_read(int fd, file_event_fn *on_event, void *arg)
{
    (void)fd, (void)on_event, (void)arg;
}
