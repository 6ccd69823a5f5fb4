/* The hidden folder of a library, and replacing a file without losing it. Any thread. */
#include "p2pdi/library/fs/hidden.h"

#include "p2pdi/common/state/disk.h"
#include "p2pdi/library/fs/beneath.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LAST_EDITIONS 3

/*
 * Opens a folder in parent_fd. A new one gets the mode and the owners of its parent, as far as we may
 * give them: else the first user's umask would lock the others out.
 */
static enum di_err open_folder(int parent_fd, const char *name, int *out_fd)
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
        /* The owner comes last: root without CAP_FOWNER can only set the mode of its own folder. */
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

enum di_err hidden_open(int dir_fd, int *out_fd)
{
    return open_folder(dir_fd, HIDDEN_FOLDER, out_fd);
}

static enum di_err open_inner(int dir_fd, const char *name, int *out_fd)
{
    int hidden_fd = -1;
    enum di_err err = hidden_open(dir_fd, &hidden_fd);
    if (err != DI_OK)
        return err;
    err = open_folder(hidden_fd, name, out_fd);
    (void)close(hidden_fd);
    return err;
}

enum di_err hidden_open_incoming(int dir_fd, int *out_fd)
{
    return open_inner(dir_fd, "incoming", out_fd);
}

void hidden_note_compared(int dir_fd, const char *name)
{
    int folder_fd = -1;
    if (open_inner(dir_fd, "compared", &folder_fd) != DI_OK)
        return;
    const int fd = openat(folder_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    close_if_open(fd);
    (void)close(folder_fd);
}

bool hidden_was_compared(int dir_fd, const char *name)
{
    char path[2 * HIDDEN_PATH_SIZE];
    (void)snprintf(path, sizeof path, HIDDEN_FOLDER "/compared/%s", name);
    return faccessat(dir_fd, path, F_OK, 0) == 0;
}

/*
 * Backs up the file at path as "name.N" in to_fd, with the first free N above *number. Makes a hard
 * link if possible, so that the library is never without the document. Some disks have no hard
 * links, and Linux may refuse them for another user's file: then the file is moved.
 */
static enum di_err put_aside(int dir_fd, const char *path, int to_fd, const char *name,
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

/* Returns the highest number of the files "name.N" in the folder that is less than `below`; 0: none. */
static unsigned find_last(int folder_fd, const char *name, unsigned below)
{
    const int fd = openat(folder_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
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

/* Deletes the backups "name.N" up to `number`, except the first and the last LAST_EDITIONS. */
static void thin_out(int folder_fd, const char *name, unsigned number)
{
    char path[HIDDEN_PATH_SIZE];
    for (unsigned seen = 1; number > 0; seen++) {
        const unsigned earlier = find_last(folder_fd, name, number);
        (void)snprintf(path, sizeof path, "%s.%u", name, number);
        if (seen > LAST_EDITIONS && earlier > 0)
            (void)unlinkat(folder_fd, path, 0);
        number = earlier;
    }
}

static enum di_err keep(int dir_fd, const char *path, const char *name, bool is_edition,
                        char kept[HIDDEN_PATH_SIZE])
{
    int replaced_fd = -1;
    enum di_err err = open_inner(dir_fd, "replaced", &replaced_fd);
    if (err != DI_OK)
        return err;
    /* Deleted backups leave gaps. Count on from the highest number, to keep the order. */
    unsigned number = is_edition ? find_last(replaced_fd, name, INT32_MAX) : 0;
    err = put_aside(dir_fd, path, replaced_fd, name, &number);
    if (err == DI_OK) {
        (void)snprintf(kept, HIDDEN_PATH_SIZE, HIDDEN_REPLACED "/%s.%u", name, number);
        err = disk_sync(replaced_fd, fsync, NULL);
    }
    if (err == DI_OK && is_edition)
        thin_out(replaced_fd, name, number);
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

static bool is_copy(int dir_fd, const char *a, const char *b)
{
    int a_fd = -1, b_fd = -1;
    const bool is_same = beneath_open(dir_fd, a, &a_fd, NULL) == DI_OK &&
                         beneath_open(dir_fd, b, &b_fd, NULL) == DI_OK &&
                         have_same_bytes(a_fd, b_fd);
    close_if_open(b_fd);
    close_if_open(a_fd);
    return is_same;
}

static enum di_err replace(int dir_fd, const char *from, const char *name, bool is_edition,
                           char kept[HIDDEN_PATH_SIZE])
{
    struct stat st;
    kept[0] = '\0';
    const bool is_there = fstatat(dir_fd, name, &st, AT_SYMLINK_NOFOLLOW) == 0;
    if (!is_there && errno != ENOENT)
        return di_err_from_errno(errno);
    /* Two users may download the same document at the same time. */
    const bool is_same = is_there && is_copy(dir_fd, from, name);
    if (is_there && !is_same && !S_ISDIR(st.st_mode) && st.st_size > 0) {
        struct file_id old;
        file_id_from_stat(&st, &old);
        (void)file_mark_changed(dir_fd, from, &old);
        const enum di_err err = keep(dir_fd, name, name, is_edition, kept);
        if (err != DI_OK)
            return err;
    }
    if (renameat(dir_fd, from, dir_fd, name) == 0)
        return DI_OK;
    const int errnum = errno;
    /* The sticky bit protects the other user's file. */
    if (errnum == EPERM && is_copy(dir_fd, from, name) && unlinkat(dir_fd, from, 0) == 0)
        return DI_OK;
    return di_err_from_errno(errnum);
}

enum di_err hidden_replace(int dir_fd, const char *from, const char *name,
                           char kept[HIDDEN_PATH_SIZE])
{
    return replace(dir_fd, from, name, false, kept);
}

enum di_err hidden_replace_edition(int dir_fd, const char *from, const char *name,
                                   char kept[HIDDEN_PATH_SIZE])
{
    return replace(dir_fd, from, name, true, kept);
}

enum di_err hidden_retire_edition(int dir_fd, const char *name, char kept[HIDDEN_PATH_SIZE])
{
    char path[HIDDEN_PATH_SIZE];
    (void)snprintf(path, sizeof path, HIDDEN_FOLDER "/%s", name);
    const enum di_err err = keep(dir_fd, path, name, true, kept);
    if (err != DI_OK || unlinkat(dir_fd, path, 0) == 0 || errno == ENOENT)
        return err;
    return di_err_from_errno(errno);
}
