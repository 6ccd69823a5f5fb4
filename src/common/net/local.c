/* Local sockets, and who is at their other end. The calling thread. */
#include "p2pdi/common/net/local.h"

#include "p2pdi/common/net/connect.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define BACKLOG 8

/*
 * Calls bind or connect for dir/name. The system takes names of about 100 bytes, so a longer one
 * begins with a link to the opened directory. Without /proc that fails.
 */
static int use_name(int (*use)(int fd, const struct sockaddr *to, socklen_t len), int fd,
                    const char *dir, const char *name)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    int opened = -1, n = snprintf(to.sun_path, sizeof(to.sun_path), "%s/%s", dir, name);

    if (n >= (int)sizeof(to.sun_path)) {
        opened = open(dir, HOST_O_SEARCH | O_CLOEXEC);
        if (opened < 0)
            return -1;
        n = snprintf(to.sun_path, sizeof(to.sun_path), "/proc/self/fd/%d/%s", opened, name);
    }
    errno = ENAMETOOLONG;
    int result = n < (int)sizeof(to.sun_path)
                     ? use(fd, (const struct sockaddr *)&to, (socklen_t)sizeof(to))
                     : -1;
    close_if_open(opened);
    return result;
}

static enum di_err fail(int fd)
{
    enum di_err err = errno == ECONNREFUSED ? DI_REFUSED
                      : errno == EAGAIN     ? DI_BUSY
                                            : di_err_from_errno(errno);

    close_if_open(fd);
    return err;
}

static bool remove_old(const char *dir, const char *name)
{
    int at = open(dir, HOST_O_SEARCH | O_CLOEXEC);
    bool gone = at >= 0 && (unlinkat(at, name, 0) == 0 || errno == ENOENT);

    close_if_open(at);
    return gone;
}

enum di_err net_local_listen(const char *dir, const char *name, int *out_fd)
{
    int fd = system_socket(AF_UNIX, SOCK_STREAM);
    char path[PATH_MAX];

    if (fd < 0 || !remove_old(dir, name) || use_name(bind, fd, dir, name) != 0)
        return fail(fd);
    /* Nobody can connect before listen. On a disk without modes, net_local_accept keeps others out. */
    if (snprintf(path, sizeof(path), "%s/%s", dir, name) < (int)sizeof(path))
        (void)chmod(path, 0600);
    if (fcntl(fd, F_SETOWN, getpid()) != 0 || fcntl(fd, F_SETFL, O_NONBLOCK | O_ASYNC) != 0 ||
        listen(fd, BACKLOG) != 0)
        return fail(fd);
    *out_fd = fd;
    return DI_OK;
}

void net_local_close(int fd, const char *dir, const char *name)
{
    (void)remove_old(dir, name);
    close(fd);
}

void net_local_hang_up(int fd)
{
    (void)shutdown(fd, SHUT_RDWR);
}

/* Does the other end belong to this user or to root? */
static bool is_own(int fd)
{
    uid_t user = 0;

    return host_socket_user(fd, &user) && (user == geteuid() || user == 0);
}

int net_local_accept(int fd)
{
    for (;;) {
        int taken = system_accept(fd, NULL, NULL);

        if (taken < 0 && errno != ECONNABORTED && errno != EINTR)
            return -1;
        if (taken >= 0 && is_own(taken))
            return taken;
        if (taken >= 0)
            close(taken);
    }
}

enum di_err net_local_connect(const char *dir, const char *name, int *out_fd)
{
    int fd = system_socket(AF_UNIX, SOCK_STREAM);

    if (fd < 0 || use_name(connect, fd, dir, name) != 0)
        return fail(fd);
    if (geteuid() != 0 && !is_own(fd)) { /* somebody set a trap */
        close(fd);
        return DI_ACCESS;
    }
    *out_fd = fd;
    return DI_OK;
}
