/* Manages a library's hidden directory, and replaces files while keeping backups. Any thread. */
#include "p2pdi/library/fs/hidden_dir.h"

#include "p2pdi/common/state/disk.h"
#include "p2pdi/library/fs/beneath.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define RECENT_BACKUPS_KEPT 3

/*
 * Opens a subdirectory of parent_fd. A new one inherits its parent's mode and ownership, as far as
 * we have permission; otherwise the first user's umask would lock the others out.
 */
static enum di_err open_or_create_dir(int parent_fd, const char *name, int *out_fd)
{
    struct stat parent;
    const bool is_new = mkdirat(parent_fd, name, 0777) == 0;
    if (!is_new && errno != EEXIST)
        return di_err_from_errno(errno);
    const int fd = openat(parent_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return di_err_from_errno(errno);
    if (is_new && fstat(parent_fd, &parent) == 0) {
        (void)!fchown(fd, (uid_t)-1, parent.st_gid); /* fails if we are not in the parent's group */
        (void)fchmod(fd, (parent.st_mode & 07777) | S_IRWXU);
        /*
         * Change the owner last: without CAP_FOWNER, root can only chmod a directory that it owns.
         */
        if (geteuid() == 0)
            (void)!fchown(fd, parent.st_uid, (gid_t)-1);
    }
    const enum di_err err = is_new ? disk_sync(parent_fd, fsync, NULL) : DI_OK;
    if (err == DI_OK)
        *out_fd = fd;
    else
        (void)close(fd);
    return err;
}

enum di_err hidden_dir_open(int dir_fd, int *out_fd)
{
    const enum di_err err = open_or_create_dir(dir_fd, HIDDEN_DIR, out_fd);
    if (err != DI_OK)
        return err;
    /* The library may be in a git repository. It works without this file, so errors are ignored. */
    const int fd = openat(*out_fd, ".gitignore", O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    if (fd >= 0 && file_write(fd, 0, "*\n", 2) != DI_OK)
        (void)unlinkat(*out_fd, ".gitignore", 0);
    close_if_open(fd);
    return DI_OK;
}

static enum di_err open_hidden_subdir(int dir_fd, const char *name, int *out_fd)
{
    int hidden_fd = -1;
    enum di_err err = hidden_dir_open(dir_fd, &hidden_fd);
    if (err != DI_OK)
        return err;
    err = open_or_create_dir(hidden_fd, name, out_fd);
    (void)close(hidden_fd);
    return err;
}

enum di_err hidden_dir_open_incoming(int dir_fd, int *out_fd)
{
    return open_hidden_subdir(dir_fd, "incoming", out_fd);
}

void hidden_dir_add_mark(int dir_fd, const char *subdir, const char *name)
{
    int subdir_fd = -1;
    if (open_hidden_subdir(dir_fd, subdir, &subdir_fd) != DI_OK)
        return;
    const int fd = openat(subdir_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    close_if_open(fd);
    (void)close(subdir_fd);
}

bool hidden_dir_has_mark(int dir_fd, const char *subdir, const char *name)
{
    char path[2 * HIDDEN_PATH_SIZE];
    (void)snprintf(path, sizeof path, HIDDEN_DIR "/%s/%s", subdir, name);
    return faccessat(dir_fd, path, F_OK, 0) == 0;
}

/*
 * Backs up the file at path as "name.N" in to_fd, with the first free N above *number. Uses a hard
 * link if possible, so that the document never disappears from the library. Otherwise moves the
 * file: some file systems have no hard links, and Linux may refuse them for another user's file.
 */
static enum di_err link_or_move_backup(int dir_fd, const char *path, int to_fd, const char *name,
                                       unsigned *number)
{
    char to[HIDDEN_PATH_SIZE];
    struct stat st;
    for (;;) {
        (void)snprintf(to, sizeof to, "%s.%u", name, ++*number);
        if (linkat(dir_fd, path, to_fd, to, 0) == 0)
            return DI_OK;
        if (errno == EEXIST || fstatat(to_fd, to, &st, AT_SYMLINK_NOFOLLOW) == 0)
            continue;
        return renameat(dir_fd, path, to_fd, to) == 0 ? DI_OK : di_err_from_errno(errno);
    }
}

/*
 * Returns the highest N less than `below` among the files "name.N" in the directory, or 0 if there
 * is none.
 */
static unsigned find_last_backup(int subdir_fd, const char *name, unsigned below)
{
    const int fd = openat(subdir_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    const size_t len = strlen(name);
    uint32_t last = 0, number = 0;
    if (dir == NULL) {
        close_if_open(fd);
        return 0;
    }
    for (const struct dirent *e = readdir(dir); e != NULL; e = readdir(dir))
        if (strncmp(e->d_name, name, len) == 0 && e->d_name[len] == '.' &&
            e->d_name[len + 1] != '0' &&
            text_parse_u32(slice_of(e->d_name + len + 1), below - 1, &number) && number > last)
            last = number;
    (void)closedir(dir);
    return last;
}

/* Deletes the backups "name.N" up to `number`, except the first and the last RECENT_BACKUPS_KEPT. */
static void prune_backups(int subdir_fd, const char *name, unsigned number)
{
    char path[HIDDEN_PATH_SIZE];
    for (unsigned seen = 1; number > 0; seen++) {
        const unsigned earlier = find_last_backup(subdir_fd, name, number);
        (void)snprintf(path, sizeof path, "%s.%u", name, number);
        if (seen > RECENT_BACKUPS_KEPT && earlier > 0)
            (void)unlinkat(subdir_fd, path, 0);
        number = earlier;
    }
}

static enum di_err back_up_file(int dir_fd, const char *path, const char *name, bool is_edition,
                                char backup[HIDDEN_PATH_SIZE])
{
    int replaced_fd = -1;
    enum di_err err = open_hidden_subdir(dir_fd, "replaced", &replaced_fd);
    if (err != DI_OK)
        return err;
    /* Deleted backups leave gaps. Continue from the highest number, to preserve the order. */
    unsigned number = is_edition ? find_last_backup(replaced_fd, name, INT32_MAX) : 0;
    err = link_or_move_backup(dir_fd, path, replaced_fd, name, &number);
    if (err == DI_OK) {
        (void)snprintf(backup, HIDDEN_PATH_SIZE, HIDDEN_REPLACED "/%s.%u", name, number);
        err = disk_sync(replaced_fd, fsync, NULL);
    }
    if (err == DI_OK && is_edition)
        prune_backups(replaced_fd, name, number);
    (void)close(replaced_fd);
    return err;
}

static bool have_same_bytes(int a_fd, int b_fd)
{
    char a[16384], b[sizeof a];
    size_t a_len = sizeof a, b_len = 0;
    for (uint64_t at = 0; a_len == sizeof a; at += a_len)
        if (file_read(a_fd, at, a, sizeof a, &a_len) != DI_OK ||
            file_read(b_fd, at, b, sizeof b, &b_len) != DI_OK || a_len != b_len ||
            memcmp(a, b, a_len) != 0)
            return false;
    return true;
}

static bool are_files_identical(int dir_fd, const char *a, const char *b)
{
    int a_fd = -1, b_fd = -1;
    const bool is_same = beneath_open(dir_fd, a, &a_fd, NULL) == DI_OK &&
                         beneath_open(dir_fd, b, &b_fd, NULL) == DI_OK &&
                         have_same_bytes(a_fd, b_fd);
    close_if_open(b_fd);
    close_if_open(a_fd);
    return is_same;
}

static enum di_err replace_file(int dir_fd, const char *from, const char *name, bool is_edition,
                                char backup[HIDDEN_PATH_SIZE])
{
    struct stat st;
    backup[0] = '\0';
    const bool exists = fstatat(dir_fd, name, &st, AT_SYMLINK_NOFOLLOW) == 0;
    if (!exists && errno != ENOENT)
        return di_err_from_errno(errno);
    /* Another user may have just downloaded the same document; then no backup is needed. */
    const bool is_same = exists && are_files_identical(dir_fd, from, name);
    if (exists && !is_same && !S_ISDIR(st.st_mode) && st.st_size > 0) {
        struct file_id old;
        file_id_from_stat(&st, &old);
        (void)file_mark_changed(dir_fd, from, &old);
        const enum di_err err = back_up_file(dir_fd, name, name, is_edition, backup);
        if (err != DI_OK)
            return err;
    }
    if (renameat(dir_fd, from, dir_fd, name) == 0)
        return DI_OK;
    const int errnum = errno;
    /* A sticky directory forbids replacing another user's file; succeed if it is identical. */
    if (errnum == EPERM && are_files_identical(dir_fd, from, name) &&
        unlinkat(dir_fd, from, 0) == 0)
        return DI_OK;
    return di_err_from_errno(errnum);
}

enum di_err hidden_dir_replace_with_backup(int dir_fd, const char *from, const char *name,
                                           char backup[HIDDEN_PATH_SIZE])
{
    return replace_file(dir_fd, from, name, false, backup);
}

enum di_err hidden_dir_replace_edition(int dir_fd, const char *from, const char *name,
                                       char backup[HIDDEN_PATH_SIZE])
{
    return replace_file(dir_fd, from, name, true, backup);
}

enum di_err hidden_dir_archive_edition(int dir_fd, const char *name, char backup[HIDDEN_PATH_SIZE])
{
    char path[HIDDEN_PATH_SIZE];
    (void)snprintf(path, sizeof path, HIDDEN_DIR "/%s", name);
    const enum di_err err = back_up_file(dir_fd, path, name, true, backup);
    if (err != DI_OK || unlinkat(dir_fd, path, 0) == 0 || errno == ENOENT)
        return err;
    return di_err_from_errno(errno);
}
