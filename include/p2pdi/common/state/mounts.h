/* Remembers which libraries lie on a mount of their own, such as a USB disk. Any thread. */
#ifndef P2PDI_STATE_MOUNTS_H
#define P2PDI_STATE_MOUNTS_H

#include "p2pdi/common/state/state.h"

#define STATE_DIGEST_SIZE 33

/*
 * Hashes a path into a file name. All spellings of the path give the same name, even while the path
 * does not exist.
 */
void state_path_digest(const char *path, char out[STATE_DIGEST_SIZE]);

struct absent_mount {
    char point[STATE_PATH_SIZE];
    /* The file that records the mount; deleting it forgets the mount. */
    char note[STATE_PATH_SIZE + STATE_DIGEST_SIZE];
};
/*
 * Is the library's recorded mount missing? If not, this records its present mount. root is what
 * --state names.
 */
bool state_mount_is_absent(const char *root, const char *library, struct absent_mount *out);

#endif
