/*
 * Marks a running update with an fcntl lock, which unlike a flock can be tested without acquiring
 * it. Any thread.
 */
#include "p2pdi/library/store/update_marker.h"

#include "p2pdi/common/system/host.h"
#include "p2pdi/library/fs/hidden_dir.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

void library_mark_updating(int incoming_fd)
{
    if (!HOST_FLOCK_IS_FCNTL) /* otherwise the caller's flock is already visible to fcntl */
        (void)fcntl(incoming_fd, F_OFD_SETLK, &(struct flock){.l_type = F_RDLCK});
}

bool library_is_updating(const char *dir)
{
    char path[PATH_MAX + sizeof HIDDEN_INCOMING];
    struct flock lock = {.l_type = F_WRLCK};
    (void)snprintf(path, sizeof path, "%s/" HIDDEN_INCOMING, dir);
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return false;
    const bool is_locked = fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    (void)close(fd);
    return is_locked;
}
