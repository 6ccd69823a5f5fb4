/*
 * What this peer knows: which documents there are, in which edition, and which peers hold them. The
 * RFC index behind a lock. Any thread.
 */
#ifndef P2PDI_CATALOG_CATALOG_H
#define P2PDI_CATALOG_CATALOG_H

#include "p2pdi/common/index/rfc_index.h"
#include "p2pdi/peer/env/env.h"
#include "p2pdi/peer/sched/sched.h"

struct catalog;

struct catalog_counts {
    size_t documents, entries, owned;
};

/* The catalog holds no lock during these calls. */
struct catalog_events {
    void (*changed)(void *arg); /* rows have changed: long polls may have an answer */
    void *arg;
};

enum di_err catalog_new(struct peer_env *env, const struct catalog_events *events,
                        struct catalog **out) DI_MUST_CHECK;
void catalog_free(struct catalog *c);
void catalog_count(struct catalog *c, struct catalog_counts *out);
/* Are there so many entries that a walk through all takes long? Takes no lock. */
bool catalog_is_large(const struct catalog *c);
bool catalog_has(struct catalog *c, uint32_t rfc);
/* This peer holds the document (e->own), or has lost it. */
void catalog_own_put(struct catalog *c, const struct rfc_entry *e);
void catalog_own_drop(struct catalog *c, uint32_t rfc);
/* Waits until this peer holds n documents. DI_TIMEOUT, DI_CANCELLED. */
enum di_err catalog_wait_owned(struct catalog *c, size_t n, int64_t deadline_us) DI_MUST_CHECK;
/* The first scan of the library is over: all documents that it holds are known. */
void catalog_on_scanned(struct catalog *c);
bool catalog_is_scanned(const struct catalog *c);
/* Waits for that. DI_CANCELLED. */
enum di_err catalog_wait_scanned(struct catalog *c) DI_MUST_CHECK;
/* Wakes the threads that wait here, after a stop was requested. */
void catalog_wake(struct catalog *c);

/*
 * These take in the rows that one holder sent: begin, add, end. If the answer breaks off, do not
 * call end. full: the answer has all rows of the holder, so end drops the others.
 */
void catalog_merge_begin(struct catalog *c, const struct addr *holder, bool full);
/*
 * believed[i]: the row is in the index. A row about a third peer is left out if that peer says
 * otherwise.
 */
enum di_err catalog_merge_add(struct catalog *c, const struct rfc_entry *rows, size_t count,
                              const struct addr *holder, bool *believed) DI_MUST_CHECK;
void catalog_merge_end(struct catalog *c, const struct addr *holder, bool full);
/* Nothing has changed at the holder: its rows start their TTL again. */
void catalog_renew(struct catalog *c, const struct addr *holder);
void catalog_drop_holder(struct catalog *c, const struct addr *holder);
/* Why nothing comes from a holder, by the error of the last request to it. */
enum sched_why catalog_why(enum di_err err);

void catalog_version(struct catalog *c, enum rfc_scope scope, char out[CHANGES_VERSION_SIZE]);
/*
 * These call visit for each row, until it returns false, with the lock held: visit is quick and
 * does not call other modules. version: of these rows; may be NULL for catalog_walk.
 */
void catalog_walk(struct catalog *c, enum rfc_scope scope, char version[CHANGES_VERSION_SIZE],
                  bool (*visit)(void *arg, const struct rfc_entry *e), void *arg);
/* Only what changed since that version. False: the version is unknown or too old. */
bool catalog_walk_since(struct catalog *c, enum rfc_scope scope, struct slice since,
                        char version[CHANGES_VERSION_SIZE],
                        bool (*visit)(void *arg, const struct rfc_entry *e), void *arg);
void catalog_find(struct catalog *c, uint32_t rfc,
                  bool (*visit)(void *arg, const struct rfc_entry *e), void *arg);
/* The title, from the first row that has one; else empty. */
void catalog_title(struct catalog *c, uint32_t rfc, char out[RFC_TITLE_SIZE]);

#endif
