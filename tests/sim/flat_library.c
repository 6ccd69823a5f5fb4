/* Lets a library of the world, which has no inner folders, replace a file. Link with flat_library.ld. */
#include "p2pdi/library/fs/hidden_dir.h"

#include <stdio.h>

typeof(hidden_dir_replace_with_backup) __wrap_hidden_dir_replace_with_backup;

/* Does not keep the old file. */
enum di_err __wrap_hidden_dir_replace_with_backup(int dir_fd, const char *from, const char *name,
                                                  char kept[HIDDEN_PATH_SIZE])
{
    kept[0] = '\0';
    return renameat(dir_fd, from, dir_fd, name) == 0 ? DI_OK : DI_IO;
}
