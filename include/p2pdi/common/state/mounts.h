/* Remembers which libraries are on a separate mount, such as a USB disk. Any thread. */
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
    char mount_point[STATE_PATH_SIZE];
    /* The file that records the mount; deleting it forgets the mount. */
    char record_path[STATE_PATH_SIZE + STATE_DIGEST_SIZE];
};
/*
 * Is the library's recorded mount missing? If not, records the library's current mount as a side
 * effect. root is the --state directory.
 */
bool state_mount_is_absent(const char *root, const char *library, struct absent_mount *out);

#endif
