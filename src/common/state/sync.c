/* Syncs files and directory entries to the disk. Any thread. */
#include "sync.h"

#include "p2pdi/common/state/disk.h"

#include "p2pdi/common/state/owner.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Removes the last component of a path. Avoids dirname, which is not thread-safe on macOS. */
static const char *strip_last_component(char *path)
{
    size_t n = strlen(path);
    while (n > 1 && path[n - 1] == '/')
        n--;
    while (n > 0 && path[n - 1] != '/')
        n--;
    while (n > 1 && path[n - 1] == '/')
        n--;
    path[n] = '\0';
    return n > 0 ? path : ".";
}

enum di_err sync_parent(const char *path)
{
    char *copy = strdup(path);
    enum di_err err = copy == NULL ? DI_NOMEM : sync_directory(strip_last_component(copy));
    free(copy);
    return err;
}

enum di_err sync_ancestors(const char *path, size_t existing_len)
{
    char *copy = strdup(path);
    enum di_err err = copy == NULL ? DI_NOMEM : DI_OK;
    while (err == DI_OK && strlen(copy) > existing_len && strcmp(copy, "/") != 0 &&
           strcmp(copy, ".") != 0) {
        err = sync_directory(strip_last_component(copy));
        if (err == DI_ACCESS || err == DI_NOT_FOUND || err == DI_READ_ONLY)
            err = DI_OK;
    }
    free(copy);
    return err;
}

enum di_err sync_directory(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return di_err_from_errno(errno);
    enum di_err err = disk_sync(fd, fsync, NULL);
    (void)close(fd);
    return err;
}

enum di_err sync_replace_file(const char *path, const char *temp_path, struct slice text,
                              bool is_durable)
{
    int fd = state_open_file(temp_path, O_WRONLY | O_CREAT | O_TRUNC);
    if (fd < 0)
        return di_err_from_errno(errno);
    ssize_t n = write(fd, text.p, text.n);
    enum di_err err = DI_OK;

    if (n < 0)
        err = di_err_from_errno(errno);
    else if (is_durable)
        err = disk_sync(fd, fsync, NULL);
    if (err == DI_OK && (size_t)n < text.n)
        err = DI_NO_SPACE;
    if (close(fd) != 0 && err == DI_OK)
        err = di_err_from_errno(errno);
    if (err == DI_OK && rename(temp_path, path) != 0)
        err = di_err_from_errno(errno);
    if (err != DI_OK)
        (void)unlink(temp_path);
    return err == DI_OK && is_durable ? sync_parent(path) : err;
}
