/* Remembers which libraries lie on a mount of their own, such as a USB disk. Any thread. */
#ifndef P2PDI_STATE_MOUNTS_H
#define P2PDI_STATE_MOUNTS_H

#include "p2pdi/common/state/state.h"

#define STATE_DIGEST_SIZE 33

/* Makes a file name for a path. It is the same for all its spellings, and while the path is absent. */
void state_path_digest(const char *path, char out[STATE_DIGEST_SIZE]);

struct absent_mount {
    char point[STATE_PATH_SIZE];
    char note[STATE_PATH_SIZE + STATE_DIGEST_SIZE]; /* without this file the mount is forgotten */
};
/*
 * Is the mount absent on which the library lay? If not, this notes the one on which it lies. root is
 * what --state names.
 */
bool state_mount_is_absent(const char *root, const char *library, struct absent_mount *out);

#endif
