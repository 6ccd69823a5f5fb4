/* Preloaded into p2pdi, this makes each file's ctime equal to its mtime, as on FAT and sshfs. */
#include <dlfcn.h>
#include <fcntl.h>
#include <stddef.h>
#include <sys/stat.h>

#ifdef _STAT_VER
/* Before version 2.33, glibc implements fstatat and fstat with these functions. */
int __fxstatat(int version, int fd, const char *file, struct stat *buf, int flag)
{
    int (*next)(int, int, const char *, struct stat *, int) = NULL;
    *(void **)&next = dlsym(RTLD_NEXT, "__fxstatat");
    const int rc = next(version, fd, file, buf, flag);
    if (rc == 0)
        buf->st_ctim = buf->st_mtim;
    return rc;
}

int __fxstat(int version, int fd, struct stat *buf)
{
    return __fxstatat(version, fd, "", buf, AT_EMPTY_PATH);
}
#else
int fstatat(int fd, const char *file, struct stat *buf, int flag)
{
    int (*next)(int, const char *, struct stat *, int) = NULL;
    *(void **)&next = dlsym(RTLD_NEXT, "fstatat");
    const int rc = next(fd, file, buf, flag);
    if (rc == 0)
        buf->st_ctim = buf->st_mtim;
    return rc;
}

int fstat(int fd, struct stat *buf)
{
    return fstatat(fd, "", buf, AT_EMPTY_PATH);
}
#endif
