/*
 * A change log: entries in the order of their last change, so that the cost of a delta depends on
 * the number of changes, not of entries. Versions are "<run>.<sequence>" and opaque to others
 * (PROTOCOL.md, "Changes"). Not thread-safe; pure; allocates nothing.
 *
 *      oldest change                                   newest change
 *      [sequence 3] <-> [sequence 7] <-> ... <-> [sequence 41]
 *       forgotten <= 2                            sequence = 41
 */
#ifndef P2PDI_INDEX_CHANGES_H
#define P2PDI_INDEX_CHANGES_H

#include "p2pdi/common/base/text.h"

#include <stdbool.h>
#include <stdint.h>

#define CHANGES_VERSION_SIZE 40

/*
 * A node of the list of changes, embedded in an entry. The entry must not move or be freed while it
 * is in the list.
 */
struct change {
    struct change *prev, *next; /* next: NULL after the last */
    uint64_t sequence;          /* 0: not in the list */
};

struct changes {
    struct change *oldest;
    uint64_t run;       /* random per process, so that versions from another run are rejected */
    uint64_t sequence;  /* the number of the last change */
    uint64_t forgotten; /* deltas from before this change are impossible */
};

void changes_init(struct changes *c, uint64_t run);
/* Records a change to the entry, and moves it to the end. A new entry must have sequence 0. */
void changes_touch(struct changes *c, struct change *e);
/* Removes the entry. Clients that have not seen its last change need a full response. */
void changes_forget(struct changes *c, struct change *e);
/*
 * Records a change that belongs to no entry. Clients with an earlier version need a full response.
 */
void changes_touch_all(struct changes *c);
/* Writes the current version. */
void changes_version(const struct changes *c, char out[CHANGES_VERSION_SIZE]);
/* Copies a version that a peer sent. If the version is too long, out is empty. */
void changes_copy_version(char out[CHANGES_VERSION_SIZE], struct slice version);
/*
 * Parses a version into a sequence number for changes_first_after. Returns false if the version is
 * not ours, or is too old.
 */
bool changes_parse_version(const struct changes *c, struct slice version, uint64_t *after);
/*
 * Returns the first entry that changed after that sequence number, or NULL. The cost grows with the
 * number of later changes.
 */
struct change *changes_first_after(const struct changes *c, uint64_t after);

#endif
