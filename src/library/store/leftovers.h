/*
 * Abandoned partial downloads. They are kept for a later retry, within limits: otherwise a peer
 * that announces one edition after another, and aborts each transfer, could fill the disk. Any
 * thread.
 */
#ifndef P2PDI_STORE_LEFTOVERS_H
#define P2PDI_STORE_LEFTOVERS_H

#include "names.h"

#include "p2pdi/common/base/thread.h"

struct leftover {
    char name[NAME_PART_SIZE];
    uint32_t rfc;
    uint64_t size_bytes;
    struct leftover *prev, *next;
};

struct leftovers {
    int dir_fd;
    struct lock lock;
    struct leftover *list; /* guarded by lock, the oldest first */
    uint64_t total_bytes;  /* guarded by lock: total size of the listed parts */
};

void leftovers_init(struct leftovers *l, int dir_fd);
void leftovers_fini(struct leftovers *l);
/*
 * Records a part that was closed. Deletes all but the two latest parts of its RFC, then deletes the
 * oldest parts while the total exceeds 1 GiB.
 */
void leftovers_add(struct leftovers *l, const char *name, uint32_t rfc, uint64_t bytes);
/* Removes the part from the list, because a download is resuming it. */
void leftovers_untrack(struct leftovers *l, const char *name);
/* Deletes all parts of an RFC that is now in the library. */
void leftovers_delete_rfc(struct leftovers *l, uint32_t rfc);

#endif
