/*
 * Keeps the cards and the full-text index of a peer's library up to date. Its thread "indexer" has
 * the lowest priority, and runs only after the library has been idle briefly. Between runs it has
 * no file open and does not wake up.
 */
#ifndef P2PDI_FULLTEXT_INDEXER_H
#define P2PDI_FULLTEXT_INDEXER_H

#include "p2pdi/common/base/err.h"

#include <stdint.h>

struct indexer;

/* Borrows the paths of the state directory and the library. */
enum di_err indexer_new(const char *state, const char *library, struct indexer **out);
/* Stops the work, waiting no later than until_us. Returns whether it has stopped. x may be NULL. */
bool indexer_stop_by(struct indexer *x, int64_t until_us);
/* Stops the work and the threads. x may be NULL, as for indexer_on_change and indexer_start. */
void indexer_free(struct indexer *x);
/*
 * Signals that a text was added, changed or removed. Postpones work in progress. Any thread; fast.
 */
void indexer_on_change(struct indexer *x);
/* Starts the threads. Call it after the first scan of the library. */
void indexer_start(struct indexer *x);
/* Starts pending work without the usual delay, because a search needs the index. Any thread. */
void indexer_run_now(struct indexer *x);
/* Does the indexer have work left? Any thread. */
bool indexer_has_pending_work(struct indexer *x);

#endif
