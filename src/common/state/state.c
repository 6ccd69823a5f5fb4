/*
 * The state directory and its cookies. Main thread; the cookie functions allow one thread at a time
 * per server.
 */
#include "p2pdi/common/state/state.h"

#include "sync.h"

#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/state/owner.h"
#include "p2pdi/common/system/host.h"
#include "p2pdi/common/system/system.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define LOCK_NAME "lock"
#define COOKIE_MAX ((uint64_t)INT64_MAX)
#define NUMBER_SIZE 32 /* decimal text, a newline, and room to detect longer input */

static enum di_err join_path(char out[STATE_PATH_SIZE], const char *dir, const char *name)
{
    int n = snprintf(out, STATE_PATH_SIZE, "%s/%s", dir, name);
    return n < 0 || n >= STATE_PATH_SIZE ? DI_LIMIT : DI_OK;
}

enum di_err state_default_root(char out[STATE_PATH_SIZE])
{
    const char *xdg = getenv("XDG_STATE_HOME");
    const char *home = getenv("HOME");
    if (xdg != NULL && xdg[0] == '/') /* the XDG specification says to ignore relative paths */
        return join_path(out, xdg, "p2pdi");
    if (home == NULL || home[0] == '\0')
        return DI_NOT_FOUND;
    return join_path(out, home, ".local/state/p2pdi");
}

enum di_err state_make_directory(const char *path, unsigned mode)
{
    if (mkdir(path, (mode_t)mode) != 0)
        return di_err_from_errno(errno);
    enum di_err err = sync_parent(path);
    return err == DI_ACCESS ? DI_OK : err; /* an unreadable parent cannot be synced */
}

/*
 * Creates path and its missing parents. Syncing them is slow, so it is deferred until a cookie is
 * saved.
 */
static enum di_err make_directories(const char *path, size_t *existing_len)
{
    char part[STATE_PATH_SIZE];
    size_t len = strlen(path);
    if (len == 0 || len >= sizeof part)
        return len == 0 ? DI_INVALID : DI_LIMIT;
    for (size_t i = 1; i <= len; i++) {
        if (path[i] != '/' && path[i] != '\0')
            continue;
        memcpy(part, path, i);
        part[i] = '\0';
        struct stat st;
        /* Some systems return EROFS or EACCES for a directory that exists. */
        if (state_mkdir(part) != 0) {
            enum di_err err = di_err_from_errno(errno);
            if (err != DI_EXISTS && stat(part, &st) != 0)
                return err;
            *existing_len = i;
        }
    }
    return DI_OK;
}

enum di_err state_make_path(const char *path)
{
    size_t existing_len = 0;
    if (access(path, F_OK) == 0)
        return DI_OK;
    return make_directories(path, &existing_len);
}

const char *state_dir_error_text(const char *dir, enum di_err err)
{
    struct stat st;

    if (stat(dir, &st) == 0)
        return S_ISDIR(st.st_mode) ? di_err_text(err) : "it exists but is not a directory";
    if (errno == ENOTDIR)
        return "a component of its path is not a directory";
    return errno == ENOENT || errno == EACCES ? di_err_text(err) : strerror(errno);
}

static enum di_err lock_directory(const char *path, int *out_fd, char why[DI_WHY_SIZE])
{
    char name[STATE_PATH_SIZE];
    enum di_err err = join_path(name, path, LOCK_NAME);
    if (err != DI_OK)
        return err;
    int fd = state_open_file(name, O_RDWR | O_CREAT);
    if (fd < 0) {
        err = di_err_from_errno(errno);
        (void)snprintf(why, DI_WHY_SIZE, "cannot open its lock file: %s", strerror(errno));
        return err;
    }
    if (flock(fd, LOCK_EX | LOCK_NB) != 0) {
        /* SMB returns EACCES if the lock is held. */
        err = errno == EWOULDBLOCK || errno == EACCES ? DI_IN_USE : di_err_from_errno(errno);
        if (err == DI_IN_USE)
            (void)snprintf(why, DI_WHY_SIZE, "another p2pdi process is using it");
        else
            (void)snprintf(why, DI_WHY_SIZE,
                           "it cannot be locked (%s); use a directory on a different file system",
                           strerror(errno));
        (void)close(fd);
        return err;
    }
    *out_fd = fd;
    return DI_OK;
}

enum di_err state_dir_open(const char *root, const char *name, struct state_dir *out,
                           char why[DI_WHY_SIZE])
{
    out->lock_fd = -1;
    out->process_fd = -1;
    out->existing_prefix_len = 0;
    why[0] = '\0';
    enum di_err err = join_path(out->path, root, name);
    if (err == DI_OK)
        err = make_directories(out->path, &out->existing_prefix_len);
    if (err != DI_OK) {
        (void)snprintf(why, DI_WHY_SIZE, "%s",
                       err == DI_LIMIT ? "its name is too long" : state_dir_error_text(root, err));
        return err;
    }
    return lock_directory(out->path, &out->lock_fd, why);
}

void state_dir_close(struct state_dir *d)
{
    if (d->lock_fd < 0)
        return;
    close_if_open(d->lock_fd);
    close_if_open(d->process_fd);
    d->lock_fd = -1;
}

enum di_err state_peer_dir_name(const char *rs, const char *library, char out[40])
{
    char *real = realpath(library, NULL);
    if (real == NULL)
        return di_err_from_errno(errno);
    struct sha256_stream s;
    struct sha256 digest;
    sha256_start(&s);
    sha256_add(&s, rs, strlen(rs) + 1); /* the NUL separates rs from the path */
    sha256_add(&s, real, strlen(real));
    sha256_finish(&s, &digest);
    free(real);
    char hex[SHA256_HEX_SIZE];
    sha256_format(&digest, hex);
    (void)snprintf(out, 40, "peer-%.32s", hex);
    return DI_OK;
}

/* Reads a one-line file with a number from 1 to max. Errors include DI_NOT_FOUND and DI_CORRUPT. */
static enum di_err read_number_file(const char *path, uint64_t max, uint64_t *number)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0)
        return errno == ENOENT ? DI_NOT_FOUND : di_err_from_errno(errno);
    char text[NUMBER_SIZE];
    ssize_t n = read(fd, text, sizeof text);
    close_if_open(fd);
    if (n < 0)
        return di_err_from_errno(errno);
    if (n < 2 || text[n - 1] != '\n' ||
        !text_parse_u64((struct slice){text, (size_t)n - 1}, max, number) || *number == 0)
        return DI_CORRUPT;
    return DI_OK;
}

/* ---- state files ----------------------------------------------------------------------------- */

static int open_for_reading(const char *dir, const char *name)
{
    char path[STATE_PATH_SIZE];

    if (join_path(path, dir, name) != DI_OK)
        return -1;
    return open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
}

bool state_file_load(const char *dir, const char *name, char *out, size_t size)
{
    const int fd = open_for_reading(dir, name);
    const ssize_t n = fd >= 0 ? read(fd, out, size) : -1;
    close_if_open(fd);
    if (n <= 0 || memchr(out, '\0', (size_t)n) == NULL)
        out[0] = '\0';
    return out[0] != '\0';
}

enum di_err state_file_save(const char *dir, const char *name, const char *text)
{
    char path[STATE_PATH_SIZE], temp_path[STATE_PATH_SIZE + 4];
    enum di_err err = join_path(path, dir, name);
    if (err == DI_OK)
        err = state_make_path(dir);
    if (err != DI_OK)
        return err;
    (void)snprintf(temp_path, sizeof temp_path, "%s.new", path);
    return sync_replace_file(path, temp_path, (struct slice){text, strlen(text) + 1}, false);
}

void state_file_delete(const char *dir, const char *name)
{
    char path[STATE_PATH_SIZE];
    if (join_path(path, dir, name) == DI_OK)
        (void)unlink(path);
}

bool state_file_is_locked(const char *dir, const char *name)
{
    struct flock lock = {.l_type = F_WRLCK};
    const int fd = open_for_reading(dir, name);
    if (fd < 0)
        return false;
    bool is_locked = fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    /* Where fcntl also sees flock locks, skip flock: it could lock out the file's owner. */
    if (!is_locked && !HOST_FLOCK_IS_FCNTL)
        is_locked = flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    (void)close(fd);
    return is_locked;
}

/* ---- the cookies ---------------------------------------------------------------------------- */

static enum di_err cookie_path(const struct state_dir *d, unsigned server, const char *suffix,
                               char out[STATE_PATH_SIZE])
{
    char name[40] = "cookie";
    if (server > 0)
        (void)snprintf(name, sizeof name, "cookie-%u", server);
    (void)snprintf(name + strlen(name), sizeof name - strlen(name), "%s", suffix);
    return join_path(out, d->path, name);
}

enum di_err state_cookie_load(const struct state_dir *d, unsigned server, uint64_t *cookie)
{
    char path[STATE_PATH_SIZE];
    enum di_err err = cookie_path(d, server, "", path);
    if (err != DI_OK)
        return err;
    return read_number_file(path, COOKIE_MAX, cookie);
}

enum di_err state_cookie_save(const struct state_dir *d, unsigned server, uint64_t cookie)
{
    char path[STATE_PATH_SIZE], temp_path[STATE_PATH_SIZE], text[NUMBER_SIZE];
    if (cookie == 0 || cookie > COOKIE_MAX)
        return DI_INVALID;
    enum di_err err = cookie_path(d, server, "", path);
    if (err == DI_OK)
        err = cookie_path(d, server, ".new", temp_path);
    if (err != DI_OK)
        return err;
    int len = snprintf(text, sizeof text, "%llu\n", (unsigned long long)cookie);
    err = sync_replace_file(path, temp_path, (struct slice){text, (size_t)len}, true);
    return err == DI_OK ? sync_ancestors(d->path, d->existing_prefix_len) : err;
}

enum di_err state_cookie_delete(const struct state_dir *d, unsigned server)
{
    char path[STATE_PATH_SIZE];
    enum di_err err = cookie_path(d, server, "", path);
    if (err != DI_OK)
        return err;
    if (unlink(path) != 0)
        return errno == ENOENT ? DI_OK : di_err_from_errno(errno);
    return sync_directory(d->path);
}

/* ---- the port ------------------------------------------------------------------------------- */

uint16_t state_port_load(const struct state_dir *d)
{
    char path[STATE_PATH_SIZE];
    uint64_t port = 0;
    if (join_path(path, d->path, "port") != DI_OK ||
        read_number_file(path, UINT16_MAX, &port) != DI_OK)
        return 0;
    return (uint16_t)port;
}

enum di_err state_port_save(const struct state_dir *d, uint16_t port)
{
    char path[STATE_PATH_SIZE], temp_path[STATE_PATH_SIZE], text[NUMBER_SIZE];
    enum di_err err = join_path(path, d->path, "port");
    if (err == DI_OK)
        err = join_path(temp_path, d->path, "port.new");
    (void)snprintf(text, sizeof text, "%u\n", port);
    return err == DI_OK ? sync_replace_file(path, temp_path, slice_of(text), false) : err;
}
