/* Makes the sync of a download wait until the file "released" exists. Creates "held" meanwhile. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

int fdatasync(int fildes)
{
    char fd_name[64], target[4096] = "";
    (void)snprintf(fd_name, sizeof fd_name, "/proc/self/fd/%d", fildes);
    if (readlink(fd_name, target, sizeof target - 1) > 0 && strstr(target, ".part") != NULL) {
        (void)close(open("held", O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
        while (access("released", F_OK) != 0)
            (void)usleep(100000);
    }
    return (int)syscall(SYS_fdatasync, fildes);
}
