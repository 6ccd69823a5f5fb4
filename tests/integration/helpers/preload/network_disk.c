/*
 * Preloaded into p2pdi, this makes every disk say that it has the type $DISK_TYPE of statfs(2). With
 * $DISK_SMB_LOCKS, a read lock cannot become a write lock, and flock fails with EACCES. $DISK_MOUNTS
 * names a file that replaces the list of mounts. Only for 64-bit machines.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

static long disk_type(void)
{
    const char *type = getenv("DISK_TYPE");
    if (type == NULL)
        abort();
    return strtol(type, NULL, 0);
}

int fstatfs(int fildes, struct statfs *buf)
{
    (void)fildes;
    *buf = (struct statfs){.f_type = disk_type()};
    return 0;
}

/* A probe by the open file also sees the locks of its own process. */
static bool is_upgrade(int fd, struct flock lock)
{
    lock.l_pid = 0;
    return lock.l_type == F_WRLCK && syscall(SYS_fcntl, fd, F_OFD_GETLK, &lock) == 0 &&
           lock.l_type == F_RDLCK;
}

int fcntl(int fd, int cmd, ...)
{
    va_list values;
    va_start(values, cmd);
    void *arg = va_arg(values, void *);
    va_end(values);
    if (cmd == F_SETLK && getenv("DISK_SMB_LOCKS") != NULL &&
        is_upgrade(fd, *(struct flock *)arg)) {
        errno = EACCES;
        return -1;
    }
    return (int)syscall(SYS_fcntl, fd, cmd, arg);
}

#ifdef __GLIBC__
/* SQLite calls the function by this name. */
int fcntl64(int fd, int cmd, ...) __attribute__((alias("fcntl")));
#endif

int flock(int fd, int operation)
{
    const int rc = (int)syscall(SYS_flock, fd, operation);
    if (rc != 0 && errno == EWOULDBLOCK && getenv("DISK_SMB_LOCKS") != NULL)
        errno = EACCES;
    return rc;
}

FILE *fopen(const char *filename, const char *modes)
{
    FILE *(*next)(const char *, const char *) = NULL;
    const char *mounts = getenv("DISK_MOUNTS");
    *(void **)&next = dlsym(RTLD_NEXT, "fopen");
    if (mounts != NULL && strcmp(filename, "/proc/self/mountinfo") == 0)
        return next(mounts, modes);
    return next(filename, modes);
}
