/*
 * Process and file operations for which Linux has better calls than POSIX. linux.c and posix.c each
 * implement all of them, and the build links one of the two. Any thread. Functions that return int
 * fail with -1 and errno; ENOSYS means that the system does not support the operation. No child
 * program inherits a descriptor.
 */
#ifndef P2PDI_SYSTEM_SYSTEM_H
#define P2PDI_SYSTEM_SYSTEM_H

#include "p2pdi/common/system/host.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>

/* Closes fd unless it is negative. Preserves errno. */
static inline void close_if_open(int fd)
{
    const int errnum = errno;

    if (fd >= 0)
        (void)close(fd);
    errno = errnum;
}

/* ---- the process ----------------------------------------------------------------------------- */

/* Raises the descriptor limit, and tunes the heap. Call it before any thread starts. */
void system_prepare(void);
/* Enables per-thread heaps; call it before any thread starts. Returns false if nothing changed. */
bool system_enable_thread_heaps(void);
/* Returns free memory to the system. May block on a background task's heap; prefer heap_trim. */
void system_trim_heap(void);
unsigned system_cpu_count(void);
/*
 * Prevents a new program from inheriting descriptors that other threads are creating. Call it with
 * true before starting a program, and with false afterwards.
 */
void system_lock_fd_creation(bool should_lock);
/* Arranges for this process to be killed when its parent exits. Call it between fork and exec. */
void system_exit_with_parent(pid_t parent);
/*
 * Can this process, running as root, open, rename and delete other users' files? Set is_sticky if
 * their directory has the sticky bit.
 */
bool system_root_can_use_any_file(bool is_sticky);

/* ---- waiting --------------------------------------------------------------------------------- */

/* Like poll, but also works for terminals. A negative wait_us means no timeout. */
int system_poll(struct pollfd *fds, size_t count, int64_t wait_us);
int system_pipe(int ends[2]);

/*
 * Wakes a polling thread: `fd` becomes readable on wake_fd_signal, and stays readable until
 * wake_fd_clear. The struct may be copied.
 */
struct wake_fd {
    int fd, write_fd;
};

/* Opens a wake_fd. After a failure both descriptors are -1, and wake_fd_close is harmless. */
int wake_fd_open(struct wake_fd *b);

static inline void wake_fd_close(struct wake_fd b)
{
    close_if_open(b.fd);
    if (b.write_fd != b.fd)
        close_if_open(b.write_fd);
}

/*
 * Wakes the polling thread. Async-signal-safe. The write can fail only if fd is already readable.
 */
static inline void wake_fd_signal(struct wake_fd b)
{
    const int errnum = errno;

    (void)!write(b.write_fd, &(uint64_t){1}, sizeof(uint64_t));
    errno = errnum;
}

static inline void wake_fd_clear(struct wake_fd b)
{
    uint64_t signals[64];

    while (read(b.fd, signals, sizeof(signals)) == (ssize_t)sizeof(signals))
        continue;
}

/* ---- files ----------------------------------------------------------------------------------- */

/* Like dup2. Async-signal-safe. */
int system_replace_fd(int fd, int replaced_fd);
/* Like openat, but no component of the path may be a symlink or escape the directory. */
int system_open_beneath(int dir_fd, const char *path, int flags, mode_t mode);
/*
 * Like openat, but never opens a device, since that can have side effects. Fails with ENXIO if path
 * is not a regular file.
 */
int system_open_regular(int dir_fd, const char *path, int flags);
/* Creates an unnamed file on the directory's file system. */
int system_open_unnamed(int dir_fd);
/* Creates an unnamed temporary file, in any location. Returns NULL on failure. */
FILE *system_scratch_file(void);

/* Syncs all files on the disk that holds fd. */
int system_sync_disk(int fd);
/* Starts writing a file's dirty pages to disk. */
int system_write_back(int fd);
/* Fails if a write-back of the file has failed. Starts no write, and does not flush the drive. */
int system_check_write_back(int fd);

/*
 * Can the system report file changes and open writers? If not, the functions below fail with
 * ENOSYS.
 */
extern const bool system_watches_files;
/* Fails with EAGAIN if any process has the file open for writing, or mapped. */
int system_check_no_writers(int fd);
/* Returns a descriptor that signals POLLPRI once after each mount or unmount. */
int system_watch_mounts(void);

enum file_event_kind {
    FILE_EVENTS_LOST,
    /* Events for an entry of the directory. */
    FILE_CREATED,
    FILE_WRITTEN, /* a file was closed after writing */
    FILE_MOVED_IN,
    FILE_REMOVED,
    FILE_TOUCHED,
    /* Events for the directory itself. DIRECTORY_UNWATCHED follows each of the other two. */
    DIRECTORY_MOVED,
    DIRECTORY_GONE,
    DIRECTORY_UNWATCHED,
};

struct file_event {
    enum file_event_kind kind;
    int wd;           /* watch descriptor from system_watch_add */
    const char *name; /* the name of the directory entry; NULL: none */
    bool is_directory;
};
typedef void file_event_fn(void *arg, const struct file_event *e);

/* Returns a descriptor that is readable while there are events. */
int system_watch_open(void);
/*
 * Watches the directory at `path` below dir_fd ("" for dir_fd itself); `dir` is the path of dir_fd.
 * Returns a watch descriptor, which is always the same for the same directory.
 */
int system_watch_add(int fd, int dir_fd, const char *dir, const char *path);
/* Delivers a bounded number of events, without blocking. */
void system_watch_read(int fd, file_event_fn *on_event, void *arg);

#endif
