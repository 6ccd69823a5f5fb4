/*
 * A change log: entries in the order of their last change, so that the cost of a delta depends on
 * the number of changes, not of entries. Versions are "<run>.<sequence>" and opaque to others
 * (PROTOCOL.md, "Changes"). Not thread-safe; pure; allocates nothing.
 *
 *       oldest change                                   newest change
 *       [sequence 3] <-> [sequence 7] <-> ... <-> [sequence 41]
 *        min_delta_sequence <= 2                   last_sequence = 41
 */
#ifndef P2PDI_INDEX_CHANGES_H
#define P2PDI_INDEX_CHANGES_H

#include "p2pdi/common/base/text.h"

#include <stdint.h>

#define CHANGES_VERSION_SIZE 40

/*
 * A node of the list of changes, embedded in an entry. The entry must not move or be freed while it
 * is in the list.
 */
struct change_node {
    struct change_node *prev, *next; /* next: NULL after the last */
    uint64_t sequence;               /* 0: not in the list */
};

struct change_log {
    struct change_node *oldest;
    uint64_t run_id; /* random per process, to reject versions from before a restart */
    uint64_t last_sequence;
    uint64_t min_delta_sequence; /* older versions cannot get a delta */
};

void changes_init(struct change_log *c, uint64_t run);
/* Records a change to the entry, and moves it to the end. A new entry must have sequence 0. */
void changes_record(struct change_log *c, struct change_node *e);
/* Removes the entry. Clients that have not seen its last change need a full response. */
void changes_remove(struct change_log *c, struct change_node *e);
/*
 * Records a change that belongs to no entry. Clients with an earlier version need a full response.
 */
void changes_invalidate_deltas(struct change_log *c);
void changes_format_version(const struct change_log *c, char out[CHANGES_VERSION_SIZE]);
/* Copies a version that a peer sent. If the version is too long, out is empty. */
void changes_copy_version(char out[CHANGES_VERSION_SIZE], struct slice version);
/*
 * Parses a version into a sequence number for changes_first_after. Returns false if the version is
 * not ours, or is too old.
 */
bool changes_parse_version(const struct change_log *c, struct slice version, uint64_t *after);
/*
 * Returns the first entry that changed after that sequence number, or NULL. The cost grows with the
 * number of later changes.
 */
struct change_node *changes_first_after(const struct change_log *c, uint64_t after);

#endif
