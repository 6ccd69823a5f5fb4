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

#define DESCRIPTORS_MAX 10240 /* OPEN_MAX of macOS: its setrlimit and poll refuse more */
#define PARENT_LOOK_MS 100
#define WAIT_MAX_US ((int64_t)INT_MAX * 1000)

static int lacking(void)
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

bool system_split_heap(void)
{
    return false;
}

void system_trim_heap(void)
{
}

unsigned system_processors(void)
{
    const long count = sysconf(_SC_NPROCESSORS_ONLN);

    return count > 0 ? (unsigned)count : 1;
}

/* A thread that makes a descriptor holds this lock, too, until the descriptor has FD_CLOEXEC. */
void system_hold_descriptors(bool holds)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

    if (holds)
        (void)pthread_mutex_lock(&lock);
    else
        (void)pthread_mutex_unlock(&lock);
}

/* Forks a watchdog, which kills this process when the parent ends, and ends with this process. */
void system_end_with(pid_t parent)
{
    const pid_t child = getpid();

    if (fork() != 0)
        return;
    for (int fd = 0; fd < DESCRIPTORS_MAX; fd++)
        (void)close(fd);
    while (getppid() == child) {
        if (kill(parent, 0) != 0)
            (void)kill(child, SIGKILL);
        (void)poll(NULL, 0, PARENT_LOOK_MS);
    }
    _exit(0);
}

bool system_root_can_use_any_file(bool is_sticky)
{
    (void)is_sticky;
    return true;
}

/* ---- waiting --------------------------------------------------------------------------------- */

/* The poll of macOS does not support devices. So select waits for input wherever it can. */
int system_poll(struct pollfd *fds, size_t count, int64_t wait_us)
{
    const int64_t most_us = wait_us < WAIT_MAX_US ? wait_us : WAIT_MAX_US;
    const struct timespec most = host_timespec(most_us);
    fd_set input;
    int last = -1;

    FD_ZERO(&input);
    for (size_t i = 0; i < count; i++) {
        if (fds[i].fd >= FD_SETSIZE || fds[i].events != POLLIN)
            return poll(fds, (nfds_t)count, most_us < 0 ? -1 : (int)((most_us + 999) / 1000));
        if (fds[i].fd >= 0)
            FD_SET(fds[i].fd, &input);
        if (fds[i].fd > last)
            last = fds[i].fd;
    }
    const int ready = pselect(last + 1, &input, NULL, NULL, most_us < 0 ? NULL : &most, NULL);
    for (size_t i = 0; i < count; i++)
        fds[i].revents = ready > 0 && fds[i].fd >= 0 && FD_ISSET(fds[i].fd, &input) ? POLLIN : 0;
    return ready;
}

int system_pipe(int ends[2])
{
    system_hold_descriptors(true);
    const int rc = pipe(ends);
    for (int i = 0; i < 2 && rc == 0; i++)
        (void)fcntl(ends[i], F_SETFD, FD_CLOEXEC);
    system_hold_descriptors(false);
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
    return lacking();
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
    return lacking();
}

int system_write_back(int fd, bool waits)
{
    (void)fd, (void)waits;
    return lacking();
}

const bool system_watches_files = false;

int system_check_unwritten(int fd)
{
    (void)fd;
    return lacking();
}

int system_watch_mounts(void)
{
    return lacking();
}

int system_watch_open(void)
{
    return lacking();
}

int system_watch_add(int fd, int dir_fd, const char *dir, const char *path)
{
    (void)fd, (void)dir_fd, (void)dir, (void)path;
    return lacking();
}

void system_watch_read(int fd, file_event_fn *take, void *arg)
{
    (void)fd, (void)take, (void)arg;
}
