/*
 * Tables of rows that a writer shares with snapshots. A snapshot shares the table's chunks of rows;
 * the writer clones a chunk only if it changes one that a snapshot still shares. Writers serialise
 * themselves; snapshots may be used by any thread.
 *
 *   writer's table     chunk 0   chunk 1'  chunk 2      1' was cloned after the snapshot
 *   snapshot           chunk 0   chunk 1   chunk 2
 */
#ifndef P2PDI_STATS_ROWS_H
#define P2PDI_STATS_ROWS_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/text.h"

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

/* ---- shared strings -------------------------------------------------------------------------- */

/* An immutable, reference-counted string that is already sanitised (text_sanitise). */
struct shared_text {
    _Atomic(uint32_t) refs;
    uint32_t len;
    char str[];
};

/* Copies s into a shared text, with one reference for the caller. Returns NULL if out of memory. */
struct shared_text *shared_text_new(struct slice s);
/* These three functions accept NULL. Any thread. */
struct shared_text *shared_text_ref(struct shared_text *t);
void shared_text_unref(struct shared_text *t);
const char *shared_text_str(const struct shared_text *t); /* "" for NULL */

/* ---- tables of rows -------------------------------------------------------------------------- */

#define ROWS_PER_CHUNK 256

/* Describes a row: its size, and the offsets of its struct shared_text pointers. */
struct rows_type {
    size_t row_size;
    size_t text_count;
    size_t text_offsets[4];
};

/* Returns the row's i-th shared string, which may be NULL. */
struct shared_text *row_text(const struct rows_type *t, const void *row, size_t i);
/* Sets the row's i-th shared string, without releasing the previous one. */
void row_set_text(const struct rows_type *t, void *row, size_t i, struct shared_text *text);

struct rows_chunk;

/*
 * A table, or a snapshot of one. Rows are unordered. `first_row_number` counts the rows dropped
 * from the front, so that first_row_number + i is the permanent number of row i. `version` changes
 * on every modification.
 */
struct rows {
    const struct rows_type *type;
    struct rows_chunk **chunks;
    size_t chunk_count, chunk_cap;
    size_t count;
    uint64_t first_row_number;
    uint64_t version;
};

void rows_init(struct rows *r, const struct rows_type *type);
void rows_fini(struct rows *r);
/* Row i (i < count); valid as long as the snapshot, or until the writer's next change. */
const void *rows_at(const struct rows *r, size_t i);

/*
 * Returns row i for modification, under the writer's lock. Returns NULL, changing nothing, if out
 * of memory.
 */
void *rows_edit(struct rows *r, size_t i);
void *rows_append(struct rows *r); /* returns a new zeroed row, or NULL */
/* Removes row i by moving the last row into its slot. Returns false if out of memory. */
bool rows_remove(struct rows *r, size_t i);
void rows_clear(struct rows *r);
/* Drops whole chunks from the front, leaving fewer than max + ROWS_PER_CHUNK rows. */
void rows_drop_front(struct rows *r, size_t max);
/* Initialises *out to share all chunks of r. May fail with DI_NOMEM. */
enum di_err rows_snapshot(const struct rows *r, struct rows *out);
/*
 * Is it time to scan a table of `count` rows again? The last scan was `age_us` ago, and took
 * `cost_us`. Small tables are always due; scans of large ones are limited to a small fraction of
 * the elapsed time.
 */
bool rows_is_scan_due(size_t count, int64_t age_us, int64_t cost_us);

#endif
