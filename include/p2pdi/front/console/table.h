/*
 * The tables that `peers`, `index`, `p2pdi peers` and `p2pdi ls` print. Rows are collected first,
 * then formatted together. The *_format functions append text, or events if e->json is set. Not
 * thread-safe.
 */
#ifndef P2PDI_CONSOLE_TABLE_H
#define P2PDI_CONSOLE_TABLE_H

#include "p2pdi/front/console/events.h"

#include "p2pdi/common/base/buf.h"
#include "p2pdi/lookup/results/briefs.h"
#include "p2pdi/peer/peer.h"
#include "p2pdi/rfc/cite/pattern.h"

#include <stddef.h>

/* ---- peers ----------------------------------------------------------------------------------- */

struct peer_table {
    struct wire_peer_row *rows; /* owned */
    size_t count, cap;
    bool is_out_of_memory; /* some rows could not be added */
};
/* Adds a row. Usable as a visitor for peer_walk_peers; `arg` is the table. */
bool peer_table_add(void *arg, const struct wire_peer_row *row);
void peer_table_fini(struct peer_table *t);
/*
 * Sorts by peer id and appends the table. If the terminal has room, the text has the same columns
 * as the original P2P-DI program.
 */
void peer_table_format(struct peer_table *t, const struct events *e, struct buf *out);

/* ---- index ----------------------------------------------------------------------------------- */

/* Peers that hold the same documents, in ascending order. */
struct index_holders {
    struct index_holders *next;
    size_t count;
    struct addr addrs[];
};

struct index_row {
    struct rfc_entry entry;
    char *title; /* owned; entry.title points to it */
    /* all holders, starting with entry.holder; NULL if that is the only one */
    const struct index_holders *holders;
    enum pattern_grade match_grade;
};

/* A table of documents and their holders. Initialise it with zeros, except for `pattern`. */
struct index_table {
    struct slice pattern;        /* borrowed; only matching documents are added; empty: all */
    const struct briefs *briefs; /* years and statuses; NULL: not shown. Borrowed */
    /* If not NULL, JSON events are flushed here during formatting, as they can reach a gigabyte. */
    struct events *printer;
    struct index_row *rows; /* owned */
    size_t count, cap;
    struct index_holders *holder_sets; /* owned list; the head applies to rows added next */
    bool is_out_of_memory;
};
void index_table_fini(struct index_table *t);
/*
 * Sets the holders for subsequently added rows. `holders` must be in ascending order, and each
 * row's holder must be the first of them. Copies the array; `arg` is the table. Returns false if
 * out of memory.
 */
bool index_table_set_holders(void *arg, const struct addr *holders, size_t count);
/* Adds a row if the entry matches the pattern. Usable as an index visitor; `arg` is the table. */
bool index_table_add(void *arg, const struct rfc_entry *e);
/*
 * Grades each title by how well it matches `words`, so that the best matches sort first. On a
 * terminal, keeps only the rows with the best grade. Returns the number of documents dropped.
 */
size_t index_table_rank_matches(struct index_table *t, struct slice words);
/*
 * Sorts and appends the table, and returns the number of distinct documents. Text output has one
 * line per edition of a document, with its holders' IDs (or addresses, if they are not in `peers`),
 * and is empty if there are no rows. JSON output has one `entry` event per holder of each document,
 * followed by an `index` event.
 */
size_t index_table_format(struct index_table *t, const struct peer_table *peers,
                          const struct events *e, struct buf *out);

#endif
