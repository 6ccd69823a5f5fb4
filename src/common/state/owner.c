/*
 * Transfers files that root creates to the owner of the directory. That user may replace names at
 * any time, so all steps use one descriptor of the directory, and follow no symlinks. Any thread.
 */
#include "p2pdi/common/state/owner.h"

#include "p2pdi/common/system/system.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

struct parent_directory {
    int fd;
    const char *entry; /* the last component of the path */
};

/* Opens the parent directory of path, but only when running as root and another user owns it. */
static bool open_foreign_parent(const char *path, struct parent_directory *out)
{
    const char *slash = strrchr(path, '/');
    char dir[PATH_MAX];
    struct stat st;

    if (geteuid() != 0 || strlen(path) >= sizeof dir)
        return false;
    out->entry = slash != NULL ? slash + 1 : path;
    (void)snprintf(dir, sizeof dir, "%.*s.", (int)(out->entry - path), path);
    if (lstat(dir, &st) != 0 || st.st_uid == 0)
        return false;
    out->fd = open(dir, HOST_O_SEARCH | O_CLOEXEC);
    return out->fd >= 0;
}

void state_chown_to_dir_owner(int fd, int dir_fd)
{
    struct stat dir;

    if (geteuid() != 0 || fstat(dir_fd, &dir) != 0 || dir.st_uid == 0)
        return;
    if (system_root_can_use_any_file((dir.st_mode & S_ISVTX) != 0))
        (void)!fchown(fd, dir.st_uid, dir.st_gid); /* may fail: some file systems have no owners */
}

int state_open_file(const char *path, int flags)
{
    struct parent_directory parent;

    flags |= O_CLOEXEC | O_NOFOLLOW;
    if ((flags & O_CREAT) == 0 || !open_foreign_parent(path, &parent))
        return open(path, flags, 0600);
    /* An existing file keeps its owner: it may be a hard link to one of root's. */
    int fd = openat(parent.fd, parent.entry, flags | O_EXCL, 0600);

    if (fd >= 0)
        state_chown_to_dir_owner(fd, parent.fd);
    else if (errno == EEXIST && (flags & O_EXCL) == 0)
        fd = openat(parent.fd, parent.entry, flags & ~O_CREAT);
    close_if_open(parent.fd);
    return fd;
}

int state_mkdir(const char *path)
{
    struct parent_directory parent;

    if (!open_foreign_parent(path, &parent))
        return mkdir(path, 0700);
    const int rc = mkdirat(parent.fd, parent.entry, 0700);
    int fd = -1;

    if (rc == 0)
        fd = openat(parent.fd, parent.entry, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    if (fd >= 0)
        state_chown_to_dir_owner(fd, parent.fd);
    close_if_open(fd);
    close_if_open(parent.fd);
    return rc;
}
