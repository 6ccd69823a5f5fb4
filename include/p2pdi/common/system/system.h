/*
 * The calls for processes and files that Linux does better than POSIX. linux.c and posix.c both
 * implement all of them, and the linker takes one. Any thread. A function that returns int fails
 * with -1 and errno; ENOSYS means that this system cannot do it. No program that we start inherits
 * a descriptor.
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

/* Raises the limit of descriptors, and tunes the heap. Call it before any thread starts. */
void system_prepare(void);
/* Asks for a heap for each thread, before any thread starts. false: nothing has changed. */
bool system_split_heap(void);
/*
 * Returns free memory to the system. That may block on a background task's heap, so prefer
 * heap_trim.
 */
void system_trim_heap(void);
unsigned system_processors(void);
/*
 * Keeps a new program from inheriting descriptors that other threads are just making. Call it with
 * true before starting a program, and with false afterwards.
 */
void system_hold_descriptors(bool holds);
/* Has this process killed when its parent ends. For a child, between fork and exec. */
void system_end_with(pid_t parent);
/*
 * Can this process, which root runs, open, rename and delete the files of other users? is_sticky: their
 * directory has the sticky bit.
 */
bool system_root_can_use_any_file(bool is_sticky);

/* ---- waiting --------------------------------------------------------------------------------- */

/* As poll, but it also works for terminals. wait_us below 0: no limit. */
int system_poll(struct pollfd *fds, size_t count, int64_t wait_us);
int system_pipe(int ends[2]);

/* Wakes a thread that polls: fd is readable from wake_fd_signal until wake_fd_clear. It may be copied. */
struct wake_fd {
    int fd, ring_fd;
};

/* Opens a wake_fd. After a failure both descriptors are -1, and wake_fd_close is harmless. */
int wake_fd_open(struct wake_fd *b);

static inline void wake_fd_close(struct wake_fd b)
{
    close_if_open(b.fd);
    if (b.ring_fd != b.fd)
        close_if_open(b.ring_fd);
}

/*
 * Wakes the polling thread. Is safe in a signal handler. The write fails only if fd is readable
 * anyway.
 */
static inline void wake_fd_signal(struct wake_fd b)
{
    const int errnum = errno;

    (void)!write(b.ring_fd, &(uint64_t){1}, sizeof(uint64_t));
    errno = errnum;
}

static inline void wake_fd_clear(struct wake_fd b)
{
    uint64_t rings[64];

    while (read(b.fd, rings, sizeof(rings)) == (ssize_t)sizeof(rings))
        continue;
}

/* ---- files ----------------------------------------------------------------------------------- */

/* As dup2. Is safe in a signal handler. */
int system_replace_fd(int fd, int replaced_fd);
/* As openat, but no part of the path may be a link or lead out of the directory. */
int system_open_beneath(int dir_fd, const char *path, int flags, mode_t mode);
/*
 * Works like openat, but never opens a device, since that can have side effects. ENXIO: no regular
 * file.
 */
int system_open_regular(int dir_fd, const char *path, int flags);
/* Makes a file without a name, on the disk of that directory. */
int system_open_unnamed(int dir_fd);
/* Makes a temporary file without a name, anywhere. NULL: it failed. */
FILE *system_scratch_file(void);

/* Syncs all files on the disk that holds fd. */
int system_sync_disk(int fd);
/* Starts a file's write-back. With `waits` it waits for a started one, and reports a lost write. */
int system_write_back(int fd, bool waits);

/*
 * Can the system report changes of files, and open writers? If not, the functions below fail with
 * ENOSYS.
 */
extern const bool system_watches_files;
/* Fails with EAGAIN if somebody has the file open for writing, or mapped. */
int system_check_unwritten(int fd);
/* Returns a descriptor that has POLLPRI once after each mount or unmount. */
int system_watch_mounts(void);

enum file_event_kind {
    FILE_EVENTS_LOST,
    /* These concern an entry of the directory. */
    FILE_CREATED,
    FILE_WRITTEN, /* a file was closed after writing */
    FILE_MOVED_IN,
    FILE_REMOVED,
    FILE_TOUCHED,
    /* These concern the directory itself. DIRECTORY_UNWATCHED follows each of the other two. */
    DIRECTORY_MOVED,
    DIRECTORY_GONE,
    DIRECTORY_UNWATCHED,
};

struct file_event {
    enum file_event_kind kind;
    int wd;           /* the watch's number from system_watch_add */
    const char *name; /* the name of the directory entry; NULL: none */
    bool is_directory;
};
typedef void file_event_fn(void *arg, const struct file_event *e);

/* Returns a descriptor that is readable while there are events. */
int system_watch_open(void);
/*
 * Watches the directory at path ("": itself) below dir_fd, whose name is dir. Returns a number, which
 * is the same for the same directory.
 */
int system_watch_add(int fd, int dir_fd, const char *dir, const char *path);
/* Passes on a limited number of events, and does not wait. */
void system_watch_read(int fd, file_event_fn *take, void *arg);

#endif
