/* Opens Unix domain sockets, and checks the user id of the connected process. Any thread. */
#include "p2pdi/common/net/local.h"

#include "p2pdi/common/net/connect.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define BACKLOG 8

/*
 * Calls `op` (bind or connect) on dir/name. A socket path holds only about 100 bytes, so a longer
 * one is reached through /proc/self/fd and the opened directory. Without /proc a long path fails.
 */
static int call_with_path(int (*op)(int fd, const struct sockaddr *to, socklen_t len), int fd,
                          const char *dir, const char *name)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    int opened = -1, result = -1;
    int n = snprintf(to.sun_path, sizeof(to.sun_path), "%s/%s", dir, name);

    if (n >= (int)sizeof(to.sun_path)) {
        opened = open(dir, HOST_O_SEARCH | O_CLOEXEC);
        if (opened < 0)
            return -1;
        n = snprintf(to.sun_path, sizeof(to.sun_path), "/proc/self/fd/%d/%s", opened, name);
    }
    if (n < (int)sizeof(to.sun_path))
        result = op(fd, (const struct sockaddr *)&to, (socklen_t)sizeof(to));
    else
        errno = ENAMETOOLONG;
    close_if_open(opened);
    return result;
}

static enum di_err close_with_error(int fd)
{
    const int errnum = errno;

    close_if_open(fd);
    if (errnum == ECONNREFUSED)
        return DI_REFUSED;
    if (errnum == EAGAIN)
        return DI_BUSY;
    return di_err_from_errno(errnum);
}

static bool remove_socket_file(const char *dir, const char *name)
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

    if (fd < 0 || !remove_socket_file(dir, name) || call_with_path(bind, fd, dir, name) != 0)
        return close_with_error(fd);
    /*
     * Setting the mode after bind is safe, because no client can connect before listen. On a file
     * system without modes, net_local_accept keeps other users out.
     */
    if (snprintf(path, sizeof(path), "%s/%s", dir, name) < (int)sizeof(path))
        (void)chmod(path, 0600);
    if (fcntl(fd, F_SETOWN, getpid()) != 0 || fcntl(fd, F_SETFL, O_NONBLOCK | O_ASYNC) != 0 ||
        listen(fd, BACKLOG) != 0)
        return close_with_error(fd);
    *out_fd = fd;
    return DI_OK;
}

void net_local_close(int fd, const char *dir, const char *name)
{
    (void)remove_socket_file(dir, name);
    close(fd);
}

void net_local_hang_up(int fd)
{
    (void)shutdown(fd, SHUT_RDWR);
}

/* Does the other end belong to this user or to root? */
static bool is_trusted_user(int fd)
{
    uid_t user = 0;

    return host_socket_peer_uid(fd, &user) && (user == geteuid() || user == 0);
}

int net_local_accept(int fd)
{
    for (;;) {
        int accepted = system_accept(fd, NULL, NULL);

        if (accepted < 0 && errno != ECONNABORTED && errno != EINTR)
            return -1;
        if (accepted >= 0 && is_trusted_user(accepted))
            return accepted;
        if (accepted >= 0)
            close(accepted);
    }
}

enum di_err net_local_connect(const char *dir, const char *name, int *out_fd)
{
    int fd = system_socket(AF_UNIX, SOCK_STREAM);

    if (fd < 0 || call_with_path(connect, fd, dir, name) != 0)
        return close_with_error(fd);
    /* Guard against another user's program impersonating ours. */
    if (geteuid() != 0 && !is_trusted_user(fd)) {
        close(fd);
        return DI_ACCESS;
    }
    *out_fd = fd;
    return DI_OK;
}
