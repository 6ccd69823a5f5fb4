/*
 * Opens, reads, writes and deletes files in the library's directory, guarding against symbolic
 * links. Any thread.
 */
#include "p2pdi/library/fs/beneath.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/hash.h"
#include "p2pdi/common/state/disk.h"
#include "p2pdi/common/state/owner.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

/* O_NONBLOCK: opening a FIFO must not block. */
#define OPEN_FLAGS (O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)
#define NS_PER_S INT64_C(1000000000)
/* Timestamp granularity is usually at most 10 ms, but a tick may be late on a busy machine. */
#define MTIME_TICK_US (20 * CLOCK_US_PER_MS)
/* vfat has a timestamp granularity of two seconds. */
#define COARSE_MTIME_TICK_US (2 * CLOCK_US_PER_S)

bool file_id_equal(const struct file_id *a, const struct file_id *b)
{
    return a->size_bytes == b->size_bytes && a->mtime_ns == b->mtime_ns &&
           a->ctime_ns == b->ctime_ns;
}

static int64_t timespec_to_ns(const struct timespec *t)
{
    return (int64_t)t->tv_sec * NS_PER_S + t->tv_nsec;
}

void file_id_from_stat(const struct stat *st, struct file_id *out)
{
    out->inode = st->st_ino;
    out->size_bytes = (uint64_t)st->st_size;
    out->mtime_ns = timespec_to_ns(&st->st_mtim);
    out->ctime_ns = timespec_to_ns(&st->st_ctim);
}

bool file_is_same(int fd, const struct file_id *opened, const struct file_id *now)
{
    struct stat st;
    struct file_id id;
    if (now->inode == opened->inode)
        return true;
    /* Some file systems renumber their inodes, so compare size and timestamps. */
    if (fstat(fd, &st) != 0 || st.st_nlink == 0)
        return false;
    file_id_from_stat(&st, &id);
    return file_id_equal(&id, now);
}

int64_t file_id_stamp(const struct file_id *id)
{
    struct file_id version = *id;
    version.inode = 0;
    return (int64_t)(hash_sip13((const uint64_t[2]){0}, &version, sizeof version) >> 2 | 1);
}

void file_id_wait_stable(const struct file_id *id)
{
    int64_t step_us = id->ctime_ns % NS_PER_S == 0 ? COARSE_MTIME_TICK_US : MTIME_TICK_US;
    for (;;) {
        int64_t age_us = clock_wall_us() - id->ctime_ns / 1000;
        if (age_us < 0 || age_us >= step_us)
            return;
        clock_retry_sleep();
    }
}

bool file_mark_changed(int dir_fd, const char *path, const struct file_id *old)
{
    struct stat st;
    struct file_id id;
    if (fstatat(dir_fd, path, &st, 0) != 0)
        return false;
    file_id_from_stat(&st, &id);
    struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, st.st_mtim};
    times[1].tv_sec += FILE_MARK_NS / NS_PER_S;
    return !file_id_equal(&id, old) || utimensat(dir_fd, path, times, 0) == 0;
}

enum file_writers file_find_writers(int fd)
{
    if (system_check_no_writers(fd) == 0)
        return FILE_NO_WRITER;
    return errno == EAGAIN && disk_kind(fd, NULL) != DISK_REMOTE ? FILE_HAS_WRITER
                                                                 : FILE_WRITERS_UNKNOWN;
}

enum di_err file_read(int fd, uint64_t offset, void *out, size_t len, size_t *got)
{
    for (*got = 0; *got < len;) {
        ssize_t n = pread(fd, (char *)out + *got, len - *got, (off_t)(offset + *got));
        if (n == 0)
            break;
        if (n > 0)
            *got += (size_t)n;
        else if (errno != EINTR)
            return di_err_from_errno(errno);
    }
    return DI_OK;
}

enum di_err file_write(int fd, uint64_t offset, const void *bytes, size_t len)
{
    for (size_t done = 0; done < len;) {
        ssize_t n = pwrite(fd, (const char *)bytes + done, len - done, (off_t)(offset + done));
        if (n > 0)
            done += (size_t)n;
        else if (n == 0 || errno != EINTR)
            return n == 0 ? DI_IO : di_err_from_errno(errno);
    }
    return DI_OK;
}

/* Opens the path one component at a time, so that none of them can be a link. Rejects "..". */
static int open_by_components(int dir_fd, const char *path, int flags, mode_t mode)
{
    char name[NAME_MAX + 1];
    size_t len = strcspn(path, "/");
    bool is_dot_dot = len == 2 && path[0] == '.' && path[1] == '.';
    if (len == 0 || len > NAME_MAX || is_dot_dot) {
        errno = len > NAME_MAX ? ENAMETOOLONG : EXDEV;
        return -1;
    }
    if (path[len] == '\0')
        return openat(dir_fd, path, flags | O_NOFOLLOW, mode);
    memcpy(name, path, len);
    name[len] = '\0';
    int next = openat(dir_fd, name, HOST_O_SEARCH | O_NOFOLLOW | O_CLOEXEC);
    if (next < 0)
        return -1;
    int fd = open_by_components(next, path + len + 1, flags, mode);
    close_if_open(next);
    return fd;
}

/* Could errno mean that the system call is unsupported or blocked, regardless of the file? */
static bool is_syscall_unavailable(void)
{
    return errno == ENOSYS || errno == EPERM || errno == EACCES || errno == EINVAL ||
           errno == EOPNOTSUPP;
}

/*
 * Opens path beneath the directory; no component may be a link. Only Linux 5.6 and later have a
 * system call for that, and some containers block it.
 */
static int open_beneath(int dir_fd, const char *path, int flags, mode_t mode)
{
    static atomic_bool is_unsupported;
    if (!atomic_load_explicit(&is_unsupported, memory_order_relaxed)) {
        int fd = system_open_beneath(dir_fd, path, flags, mode);
        if (fd >= 0 || !is_syscall_unavailable())
            return fd;
    }
    int fd = open_by_components(dir_fd, path, flags, mode);
    if (fd >= 0)
        atomic_store_explicit(&is_unsupported, true, memory_order_relaxed);
    return fd;
}

/*
 * Is the file owned by us, writable only by us and its group, and without other hard links? Some
 * file systems give all files the same owner and mode, so the directory's owner and writers are
 * also accepted: they could replace the file anyway.
 */
static bool is_exclusively_owned(int dir_fd, const struct stat *st)
{
    const mode_t others = S_IWGRP | S_IWOTH;
    struct stat dir;
    if (st->st_nlink != 1)
        return false;
    if (st->st_uid == geteuid() && (st->st_mode & S_IWOTH) == 0)
        return true;
    return fstat(dir_fd, &dir) == 0 && (dir.st_mode & S_ISVTX) == 0 &&
           (st->st_uid == geteuid() || st->st_uid == dir.st_uid) &&
           (st->st_mode & others & ~dir.st_mode) == 0;
}

/* Converts the errno of a failed open. DI_INVALID: the path is a link, a link loop or a socket. */
static enum di_err open_errno_to_err(void)
{
    return errno == ELOOP || errno == ENXIO ? DI_INVALID : di_err_from_errno(errno);
}

/* Locks the file exclusively (flock). Returns DI_IN_USE if it is already locked. */
static enum di_err lock_fd(int fd)
{
    if (flock(fd, LOCK_EX | LOCK_NB) == 0)
        return DI_OK;
    /* SMB returns EACCES if the lock is held. */
    return errno == EWOULDBLOCK || errno == EACCES ? DI_IN_USE : di_err_from_errno(errno);
}

/*
 * Opens a regular file, and locks it if it is opened for writing. *id is read under the lock, since
 * the previous lock holder may have appended until then.
 */
static enum di_err open_regular(int dir_fd, const char *name, int flags, int *out_fd,
                                struct file_id *id)
{
    const bool writes = (flags & O_ACCMODE) == O_RDWR;
    int fd = open_beneath(dir_fd, name, flags | OPEN_FLAGS, (flags & O_CREAT) != 0 ? 0666 : 0);
    if (fd < 0)
        return open_errno_to_err();
    struct stat st;
    enum di_err err = writes ? lock_fd(fd) : DI_OK;
    if (err == DI_OK && fstat(fd, &st) != 0)
        err = di_err_from_errno(errno);
    else if (err == DI_OK && !S_ISREG(st.st_mode))
        err = DI_INVALID;
    else if (err == DI_OK && writes && st.st_nlink == 0)
        err = DI_NOT_FOUND;
    else if (err == DI_OK && writes && (flags & O_CREAT) == 0 && !is_exclusively_owned(dir_fd, &st))
        err = DI_ACCESS;
    if (err != DI_OK) {
        (void)close(fd);
        return err;
    }
    if (id != NULL)
        file_id_from_stat(&st, id);
    *out_fd = fd;
    return DI_OK;
}

enum di_err beneath_open(int dir_fd, const char *name, int *out_fd, struct file_id *id)
{
    return open_regular(dir_fd, name, O_RDONLY, out_fd, id);
}

enum di_err beneath_open_write(int dir_fd, const char *name, int *out_fd, struct file_id *id)
{
    struct stat st;
    struct file_id current;
    /*
     * Check the owner only of an existing file: some file systems assign our new files to another
     * user.
     */
    enum di_err err = open_regular(dir_fd, name, O_RDWR | O_CREAT | O_EXCL, out_fd, id);
    if (err == DI_EXISTS)
        err = open_regular(dir_fd, name, O_RDWR, out_fd, id);
    if (err != DI_OK || id->size_bytes == 0)
        return err;
    /* Before we got the lock, its last holder may have completed and renamed the file. */
    if (fstatat(dir_fd, name, &st, AT_SYMLINK_NOFOLLOW) != 0) {
        err = di_err_from_errno(errno);
    } else {
        file_id_from_stat(&st, &current);
        err = file_is_same(*out_fd, id, &current) ? DI_OK : DI_NOT_FOUND;
    }
    if (err != DI_OK) {
        (void)close(*out_fd);
        *out_fd = -1;
    }
    return err;
}

/* Locks the file. NFS locks only files that are open for writing, so *fd may be reopened. */
static enum di_err lock_file(int dir_fd, const char *name, int *fd)
{
    enum di_err err = lock_fd(*fd);
    if (err == DI_OK || errno != EBADF)
        return err;
    (void)close(*fd);
    *fd = open_beneath(dir_fd, name, O_RDWR | OPEN_FLAGS, 0);
    return *fd < 0 ? di_err_from_errno(errno) : lock_fd(*fd);
}

enum di_err beneath_delete_unless_locked(int dir_fd, const char *name)
{
    int fd = -1;
    enum di_err err = beneath_open(dir_fd, name, &fd, NULL);
    bool may_delete = err == DI_INVALID || err == DI_ACCESS;
    if (err == DI_OK) {
        err = lock_file(dir_fd, name, &fd);
        may_delete = err == DI_OK;
    }
    if (may_delete)
        err = unlinkat(dir_fd, name, 0) == 0 || errno == ENOENT ? DI_OK : di_err_from_errno(errno);
    close_if_open(fd); /* unlock only now, so that nobody resumes the download meanwhile */
    return err == DI_NOT_FOUND ? DI_OK : err;
}

/* Like fstatat, but does not follow a link in any component of the path. */
static int stat_beneath(int dir_fd, const char *path, struct stat *st)
{
    char parent[PATH_MAX];
    const char *slash = strrchr(path, '/');
    if (slash == NULL)
        return fstatat(dir_fd, path, st, AT_SYMLINK_NOFOLLOW);
    (void)snprintf(parent, sizeof parent, "%.*s", (int)(slash - path), path);
    int fd = open_beneath(dir_fd, parent, HOST_O_SEARCH | O_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    int rc = fstatat(fd, slash + 1, st, AT_SYMLINK_NOFOLLOW);
    close_if_open(fd);
    return rc;
}

static enum di_err check_file_stat(const struct stat *st, struct file_id *id)
{
    if (!S_ISREG(st->st_mode))
        return DI_INVALID;
    file_id_from_stat(st, id);
    return id->size_bytes > BENEATH_FILE_MAX ? DI_LIMIT : DI_OK;
}

enum di_err beneath_stat(int dir_fd, const char *name, struct file_id *id)
{
    struct stat st;
    return stat_beneath(dir_fd, name, &st) == 0 ? check_file_stat(&st, id)
                                                : di_err_from_errno(errno);
}

/* ---- links ---------------------------------------------------------------------------------- */

/* Can we read the file? For our own files, checking the mode saves a system call. */
static bool can_read(int dir_fd, const char *path, const struct stat *st)
{
    static thread_local uid_t user = (uid_t)-1;
    if (user == (uid_t)-1)
        user = geteuid();
    if (st->st_uid == user && (st->st_mode & S_IRUSR) != 0)
        return true;
    return faccessat(dir_fd, path, R_OK, 0) == 0 || errno != EACCES;
}

enum di_err file_stat_follow_links(int dir_fd, const char *path, struct file_id *id, bool *is_link)
{
    struct stat st;
    *is_link = false;
    if (stat_beneath(dir_fd, path, &st) != 0)
        return di_err_from_errno(errno);
    if (!S_ISREG(st.st_mode)) {
        *is_link = true;
        if (fstatat(dir_fd, path, &st, 0) != 0)
            return open_errno_to_err();
    }
    enum di_err err = check_file_stat(&st, id);
    return err == DI_OK && !can_read(dir_fd, path, &st) ? DI_ACCESS : err;
}

bool file_is_private(int dir_fd, const char *path)
{
    struct file_id id = {.size_bytes = 1}; /* unchanged if a link's target is out of reach */
    bool is_link = false;
    return file_stat_follow_links(dir_fd, path, &id, &is_link) == DI_ACCESS && id.size_bytes > 0;
}

static enum di_err open_link_target(int dir_fd, const char *path, int *out_fd, struct file_id *id)
{
    struct stat st;
    const int fd = system_open_regular(dir_fd, path, OPEN_FLAGS & ~O_NOFOLLOW);
    if (fd < 0)
        return open_errno_to_err();
    enum di_err err = fstat(fd, &st) == 0 ? check_file_stat(&st, id) : di_err_from_errno(errno);
    if (err == DI_OK)
        *out_fd = fd;
    else
        (void)close(fd);
    return err;
}

enum di_err file_open_follow_links(int dir_fd, const char *path, int *out_fd, struct file_id *id)
{
    enum di_err err = beneath_open(dir_fd, path, out_fd, id);
    return err == DI_INVALID ? open_link_target(dir_fd, path, out_fd, id) : err;
}

/* ---- whole files ----------------------------------------------------------------------------- */

enum di_err beneath_read(int dir_fd, const char *path, uint64_t max_bytes, char **bytes,
                         struct file_id *id)
{
    int fd = -1;
    size_t len = 0;
    enum di_err err = beneath_open(dir_fd, path, &fd, id);
    *bytes = NULL;
    if (err != DI_OK)
        return err;
    file_id_wait_stable(id);
    if (id->size_bytes > max_bytes)
        err = DI_LIMIT;
    else if ((*bytes = calloc(1, (size_t)id->size_bytes + 1)) == NULL)
        err = DI_NOMEM;
    else
        err = file_read(fd, 0, *bytes, (size_t)id->size_bytes, &len);
    (void)close(fd);
    if (err != DI_OK) {
        free(*bytes);
        *bytes = NULL;
    }
    return err;
}

/* Lets the users who may replace the file read it, or they would replace each other's for ever. */
static void share_with_writers(int fd, int dir_fd)
{
    struct stat st, dir;
    if (fstat(fd, &st) == 0 && fstat(dir_fd, &dir) == 0)
        (void)fchmod(fd, (mode_t)((st.st_mode & 0777) | (dir.st_mode & (S_IWGRP | S_IWOTH)) << 1));
}

/*
 * The lock on the temporary file excludes other writers. If this process is killed, the next writer
 * reuses the leftover file.
 */
enum di_err beneath_write_atomic(int work_fd, int dir_fd, const char *name, struct slice bytes,
                                 struct file_id *id)
{
    char temp_name[NAME_MAX + 1];
    int fd = -1;
    (void)snprintf(temp_name, sizeof temp_name, "%s.%u.part", name, (unsigned)geteuid());
    enum di_err err = beneath_open_write(work_fd, temp_name, &fd, id);
    if (err != DI_OK)
        return err;
    share_with_writers(fd, dir_fd);
    state_chown_to_dir_owner(fd, dir_fd);
    err = ftruncate(fd, 0) == 0 ? file_write(fd, 0, bytes.p, bytes.n) : di_err_from_errno(errno);
    if (err == DI_OK)
        err = disk_sync(fd, fdatasync, NULL);
    if (err == DI_OK && renameat(work_fd, temp_name, dir_fd, name) != 0)
        err = di_err_from_errno(errno);
    if (err != DI_OK)
        (void)unlinkat(work_fd, temp_name, 0);
    else if ((err = disk_sync(dir_fd, fsync, NULL)) == DI_OK)
        err = beneath_stat(dir_fd, name, id);
    (void)close(fd);
    return err;
}
