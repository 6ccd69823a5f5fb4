/* Makes the sync of a download wait until the file "released" exists. Creates "held" meanwhile. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

int fdatasync(int fd)
{
    char link[64], path[4096] = "";
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    if (readlink(link, path, sizeof path - 1) > 0 && strstr(path, ".part") != NULL) {
        (void)close(open("held", O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
        while (access("released", F_OK) != 0)
            (void)usleep(100000);
    }
    return (int)syscall(SYS_fdatasync, fd);
}
