/*
 * What changed since a version: a list of entries in the order of their last change, so that a
 * delta costs what changed, not what exists. Versions are "<run>.<sequence>" and opaque to others
 * (PROTOCOL.md, "Changes"). Not thread-safe; pure; allocates nothing.
 *
 *     oldest change                                   newest change
 *     [sequence 3] <-> [sequence 7] <-> ... <-> [sequence 41]
 *      forgotten <= 2                            sequence = 41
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
    uint64_t run;       /* random for each process: versions of another run are not known */
    uint64_t sequence;  /* the number of the last change */
    uint64_t forgotten; /* deltas from before this change are impossible */
};

void changes_init(struct changes *c, uint64_t run);
/* Notes a change of the entry, and moves it to the list's end. A new entry must have sequence 0. */
void changes_touch(struct changes *c, struct change *e);
/* Takes the entry out. Clients that have not heard of its last change must be sent everything. */
void changes_forget(struct changes *c, struct change *e);
/* Notes a change that no entry records. Clients with an earlier version must be sent everything. */
void changes_touch_all(struct changes *c);
/* Writes the current version. */
void changes_version(const struct changes *c, char out[CHANGES_VERSION_SIZE]);
/* Copies a version that a peer sent. If the version is too long, out is empty. */
void changes_copy_version(char out[CHANGES_VERSION_SIZE], struct slice version);
/*
 * Parses a version into a sequence number for changes_first_after. false: the version is not ours,
 * or too old.
 */
bool changes_since(const struct changes *c, struct slice version, uint64_t *after);
/*
 * Returns the first entry that changed after that sequence number, or NULL. The cost grows with the
 * number of later changes.
 */
struct change *changes_first_after(const struct changes *c, uint64_t after);

#endif
