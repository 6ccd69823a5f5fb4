/*
 * Stores the registration server's peer records on the disk, by group commit. Callers never wait
 * for the disk: they queue changes, and the store's writer thread writes all queued changes in one
 * transaction.
 */
#ifndef P2PDI_RECORDS_RECORDS_H
#define P2PDI_RECORDS_RECORDS_H

#include "p2pdi/common/index/peer_index.h"

/* A peer's record, and the times when the peer registered. */
struct stored_record {
    /* For record_store_put: delete the record with this cookie, and ignore the other fields. */
    bool is_deleted;
    struct peer_record record;
    struct registration_stamp stamps[PEER_STAMPS_MAX];
    size_t stamp_count;
};

struct record_store;

/*
 * Opens or creates the SQLite file at `path`. A corrupt file is rejected, never emptied; `why` then
 * contains a shell command that moves the file aside.
 */
enum di_err record_store_open(const char *path, struct record_store **out, char why[DI_WHY_SIZE]);

/*
 * Calls `visit` for each record, in ascending order of peer id. Call this function before the first
 * record_store_put. A record's ttl_s comes from its stored expiry, and is between 0 and 7200.
 *
 * First migrates an older file, and grants a grace period to the peers that were active when the
 * server stopped (PROTOCOL.md "After a restart"). Then deletes the records that have been inactive
 * for PEER_WINDOW_S. If more than keep_max records are left, deletes the inactive records with the
 * lowest ids. The record with the highest id stays, so that no id is given twice. After a failure
 * nothing has changed on the disk.
 */
enum di_err record_store_load(struct record_store *s, int64_t wall_s, size_t keep_max,
                              enum di_err (*visit)(void *arg, const struct stored_record *r),
                              void *arg);
/*
 * Queues copies of the records (at least one) and returns. The records are stored or deleted
 * atomically. The writer thread then calls on_durable(arg, err), unless it is NULL. After DI_NOMEM
 * or DI_LIMIT (the queue is full) nothing is queued, and on_durable is not called.
 */
enum di_err record_store_put(struct record_store *s, const struct stored_record *records,
                             size_t count, int64_t wall_s,
                             void (*on_durable)(void *arg, enum di_err err), void *arg);
/*
 * Restarts the TTL of the cookie's record at wall_s, after KEEP-ALIVE or PQUERY. Only the newest
 * renewal of a cookie is written, up to a second later. DI_LIMIT: the queue or the memory is full,
 * so the renewal is lost.
 */
enum di_err record_store_renew(struct record_store *s, const struct sha256 *cookie, int64_t wall_s);
/*
 * Works like record_store_renew, but writes the renewal up to an hour later, or when the store
 * closes. The disk may sleep meanwhile.
 */
enum di_err record_store_renew_later(struct record_store *s, const struct sha256 *cookie,
                                     int64_t wall_s);
/* Returns the size of the database and its log on the disk, for the dashboard. */
uint64_t record_store_size_bytes(struct record_store *s);
/* Commits the queued changes and calls their callbacks. Then closes and frees the store. */
void record_store_close(struct record_store *s);
/* Like record_store_close. The records that have expired at wall_s will get no grace period. */
void record_store_close_at(struct record_store *s, int64_t wall_s);

#endif
