/*
 * This peer's index, protected by a lock: which documents exist, in which editions, and which peers
 * hold them. Each row records that one peer holds one document. Any thread.
 */
#ifndef P2PDI_CATALOG_CATALOG_H
#define P2PDI_CATALOG_CATALOG_H

#include "p2pdi/common/index/rfc_index.h"
#include "p2pdi/peer/env/env.h"
#include "p2pdi/peer/sched/sched.h"

struct catalog;

struct catalog_counts {
    size_t document_count, entry_count, held_count;
};

/* The catalog's callbacks, which are called without its lock. */
struct catalog_events {
    void (*changed)(void *arg); /* the index has changed, so long polls may be able to return */
    void *arg;
};

enum di_err catalog_new(struct peer_env *env, const struct catalog_events *events,
                        struct catalog **out);
void catalog_free(struct catalog *c);
void catalog_count(struct catalog *c, struct catalog_counts *out);
/* Are there so many entries that a full walk is slow? Lock-free. */
bool catalog_is_large(const struct catalog *c);
bool catalog_is_held(struct catalog *c, uint32_t rfc);
/* Records that this peer holds the document in `e`; e->is_own must be set. */
void catalog_put_own(struct catalog *c, const struct rfc_entry *e);
/* Records that this peer no longer holds the document. */
void catalog_drop_own(struct catalog *c, uint32_t rfc);
/*
 * Waits until this peer holds `n` documents. Returns DI_TIMEOUT at the deadline, and DI_CANCELLED
 * if the peer is stopping.
 */
enum di_err catalog_wait_held_count(struct catalog *c, size_t n, int64_t deadline_us);
/* Reports that the first scan of the library is over, so all of this peer's documents are known. */
void catalog_on_scanned(struct catalog *c);
bool catalog_is_scanned(const struct catalog *c);
/* Waits until the first scan of the library is over. Returns DI_CANCELLED if the peer is stopping. */
enum di_err catalog_wait_scanned(struct catalog *c);
/* Wakes the threads in the catalog_wait_* functions. Call it after a stop was requested. */
void catalog_wake(struct catalog *c);

/*
 * Starts merging the index rows from one holder. Follow with catalog_merge_add, and then with
 * catalog_merge_end unless the response is truncated. Set `full` if the response contains all of
 * the holder's rows; catalog_merge_end then drops the rows that it did not repeat.
 */
void catalog_merge_begin(struct catalog *c, const struct addr *holder, bool full);
/*
 * Adds rows from `holder`, and sets accepted[i] if row i was accepted. A row about a third peer is
 * ignored if that peer has contradicted it. Returns DI_LIMIT if a row about `holder` itself was
 * dropped because the index is full.
 */
enum di_err catalog_merge_add(struct catalog *c, const struct rfc_entry *rows, size_t count,
                              const struct addr *holder, bool *accepted);
void catalog_merge_end(struct catalog *c, const struct addr *holder, bool full);
/* Thread-safe wrappers for the corresponding functions of rfc_index.h. */
enum di_err catalog_put_full_index(struct catalog *c, const struct rfc_full_index *whole);
bool catalog_has_digest(struct catalog *c, const struct sha256 *digest);
enum di_err catalog_put_by_digest(struct catalog *c, const struct addr *holder,
                                  const struct sha256 *digest);
size_t catalog_packed_rows(struct catalog *c, const struct addr *holder, uint32_t first,
                           struct rfc_entry *out, size_t max);
/* Restarts the TTL of all rows of a holder that has reported no change. */
void catalog_renew_holder(struct catalog *c, const struct addr *holder);
void catalog_drop_holder(struct catalog *c, const struct addr *holder);
/* Translates the error of a request to a holder into the scheduler's reason for a failure. */
enum sched_why catalog_failure_reason(enum di_err err);

void catalog_version(struct catalog *c, enum rfc_scope scope, char out[CHANGES_VERSION_SIZE]);
/*
 * Calls `visit` for each row until it returns false. The lock is held, so `visit` must be quick and
 * must not call other modules. Stores the version of the visited rows in `version`, unless it is
 * NULL.
 */
void catalog_walk(struct catalog *c, enum rfc_scope scope, char version[CHANGES_VERSION_SIZE],
                  bool (*visit)(void *arg, const struct rfc_entry *e), void *arg);
/*
 * Works like catalog_walk, but visits only the rows that have changed after version `since`.
 * `version` must not be NULL. Returns false if `since` is unknown or too old.
 */
bool catalog_walk_since(struct catalog *c, enum rfc_scope scope, struct slice since,
                        char version[CHANGES_VERSION_SIZE],
                        bool (*visit)(void *arg, const struct rfc_entry *e), void *arg);
/* Works like catalog_walk, but visits only the rows of one RFC. */
void catalog_walk_rfc(struct catalog *c, uint32_t rfc,
                      bool (*visit)(void *arg, const struct rfc_entry *e), void *arg);
/* Copies the RFC's title from the first row that has one, or else an empty string. */
void catalog_title(struct catalog *c, uint32_t rfc, char out[RFC_TITLE_SIZE]);

#endif
