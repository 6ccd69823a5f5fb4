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
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* ---- strings that rows share ----------------------------------------------------------------- */

/* An immutable string with a count of references; already clean (text_clean). */
struct shared_text {
    _Atomic(uint32_t) refs;
    uint32_t len;
    char str[];
};

/* Copies s into a shared text with one reference, the caller's. NULL: no memory. */
struct shared_text *shared_text_new(struct slice s);
/* These three functions accept NULL. Any thread. */
struct shared_text *shared_text_ref(struct shared_text *t);
void shared_text_unref(struct shared_text *t);
const char *shared_text_str(const struct shared_text *t); /* "" for NULL */

/* ---- tables of rows -------------------------------------------------------------------------- */

#define ROWS_PER_CHUNK 256

/* The size of a table's rows, and the offsets of the pointers to shared texts in a row. */
struct rows_type {
    size_t size;
    size_t text_count;
    size_t text_at[4];
};

/* Text i of a row; NULL: it has none. */
struct shared_text *row_text(const struct rows_type *t, const void *row, size_t i);
/* Sets text i of a row, without releasing the previous text. */
void row_put_text(const struct rows_type *t, void *row, size_t i, struct shared_text *text);

struct rows_chunk;

/*
 * A table, or a snapshot of one. Rows have no order. `first` counts rows that were dropped at the
 * front, so that first + i is a row's permanent number. `version` changes with every change.
 */
struct rows {
    const struct rows_type *type;
    struct rows_chunk **chunks;
    size_t chunk_count, chunk_cap;
    size_t count;
    uint64_t first;
    uint64_t version;
};

void rows_init(struct rows *r, const struct rows_type *type);
void rows_fini(struct rows *r);
/* Row i (i < count); valid as long as the snapshot, or until the writer's next change. */
const void *rows_at(const struct rows *r, size_t i);

/* Returns row i for changing, under the writer's lock. NULL: no memory, and nothing has changed. */
void *rows_edit(struct rows *r, size_t i);
void *rows_append(struct rows *r); /* a zeroed row at the end */
/* Removes row i: the last one takes its place. false: no memory. */
bool rows_remove(struct rows *r, size_t i);
void rows_clear(struct rows *r);
/* Drops whole chunks at the front until at most max rows (and up to a chunk more) are left. */
void rows_drop_front(struct rows *r, size_t max);
/* Shares all chunks with *out (uninitialised before). DI_NOMEM. */
enum di_err rows_share(const struct rows *r, struct rows *out) DI_MUST_CHECK;
/*
 * Is it time to go through a table of so many rows again? The last pass was age_us ago, and took
 * cost_us. Small tables are always due; large ones get a small share of the time.
 */
bool rows_are_due(size_t count, int64_t age_us, int64_t cost_us);

#endif
