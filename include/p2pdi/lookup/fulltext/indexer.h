/*
 * Keeps the cards and the full-text index of a peer's library up to date. Its thread "indexer" has
 * the lowest priority, and works only after the library has been at rest for a moment. In between it
 * has no file open and does not wake up.
 */
#ifndef P2PDI_FULLTEXT_INDEXER_H
#define P2PDI_FULLTEXT_INDEXER_H

#include "p2pdi/common/base/err.h"

#include <stdbool.h>
#include <stdint.h>

struct indexer;

/* Borrows both strings (struct search_place). */
enum di_err indexer_new(const char *state, const char *library, struct indexer **out) DI_MUST_CHECK;
/* See bg_task_stop_by. NULL is fine. */
bool indexer_stop_by(struct indexer *x, int64_t until_us);
/* Stops the work and the thread. NULL is fine, here and for the next two. */
void indexer_free(struct indexer *x);
/* A text has come, changed or gone. Work under way is put off. Any thread; quick. */
void indexer_on_change(struct indexer *x);
/* The library was read for the first time. Starts the thread. */
void indexer_start(struct indexer *x);
/* Somebody waits for the index, or has found it lacking: work begins at once. Any thread. */
void indexer_hurry(struct indexer *x);
/* Has it something to do? Any thread. */
bool indexer_is_behind(struct indexer *x);

#endif
