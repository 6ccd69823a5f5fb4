/*
 * Preloaded into p2pdi, this makes it run on a computer with the name $LAB_HOST. If $LAB_NFS is
 * "yes", every disk says that it is NFS. Locks hold between such computers, as they do on NFS.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>

#define NFS_TYPE 0x6969 /* from statfs(2) */
#define EXT4_TYPE 0xef53

int gethostname(char *name, size_t len)
{
    const char *host = getenv("LAB_HOST");
    if (host == NULL)
        abort();
    (void)snprintf(name, len, "%s", host);
    return 0;
}

static int disk_type(void)
{
    const char *nfs = getenv("LAB_NFS");
    return nfs != NULL && strcmp(nfs, "yes") == 0 ? NFS_TYPE : EXT4_TYPE;
}

int fstatfs(int fildes, struct statfs *buf)
{
    (void)fildes;
    *buf = (struct statfs){.f_type = disk_type()};
    return 0;
}

#ifdef __GLIBC__
/* On a 32-bit machine, p2pdi calls the function by this name. */
int fstatfs64(int fildes, struct statfs64 *buf)
{
    (void)fildes;
    *buf = (struct statfs64){.f_type = disk_type()};
    return 0;
}
#endif
