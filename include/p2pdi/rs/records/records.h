/*
 * Where the RS keeps its records. Callers never wait for the disk: changes are queued, and the
 * store's writer thread writes all that are queued in one transaction.
 */
#ifndef P2PDI_RECORDS_RECORDS_H
#define P2PDI_RECORDS_RECORDS_H

#include "p2pdi/common/index/peer_index.h"

/* A record and the times when it registered. The store keeps its expiry as wall-clock time. */
struct stored_record {
    bool forgotten; /* only in put: delete the record of that cookie; other fields are ignored */
    struct peer_record record;
    struct peer_stamp stamps[PEER_STAMPS_MAX];
    size_t stamp_count;
};

struct record_store;

/*
 * Opens or makes a SQLite file at path. A damaged file is refused, never emptied: why then has the
 * command that sets it aside.
 */
enum di_err record_store_open(const char *path, struct record_store **out, char why[DI_WHY_SIZE])
    DI_MUST_CHECK;

/*
 * Shows all records in ascending order of peer. Call it before the first put. ttl_s comes from
 * the stored expiry, and is between 0 and 7200.
 *
 * First it deletes records that have been inactive for PEER_WINDOW_S. If more than keep_max are
 * left, it deletes inactive ones with the lowest ids. The record with the highest id stays, so
 * that no id is given twice. If it fails nothing has changed on the disk.
 */
enum di_err record_store_load(struct record_store *s, int64_t wall_s, size_t keep_max,
                              enum di_err (*visit)(void *arg, const struct stored_record *r),
                              void *arg) DI_MUST_CHECK;
/*
 * Copies the records (at least one) and returns. They are stored or deleted together, or not at
 * all. Then the writer thread calls durable(arg, err), if it is not NULL. DI_NOMEM, DI_LIMIT
 * (the queue is full): nothing was taken, and durable is not called.
 */
enum di_err record_store_put(struct record_store *s, const struct stored_record *records,
                             size_t count, int64_t wall_s,
                             void (*durable)(void *arg, enum di_err err), void *arg) DI_MUST_CHECK;
/*
 * Starts the TTL anew at wall_s, after KEEP-ALIVE or PQUERY. Only the newest renewal of a
 * cookie is written, up to a second later. DI_LIMIT: the queue or the memory is full, so this
 * one is lost.
 */
enum di_err record_store_renew(struct record_store *s, const struct sha256 *cookie, int64_t wall_s)
    DI_MUST_CHECK;
/* The same, but up to an hour later, or when the store closes: the disk may sleep meanwhile. */
enum di_err record_store_renew_later(struct record_store *s, const struct sha256 *cookie,
                                     int64_t wall_s) DI_MUST_CHECK;
/* Bytes used on the disk, for the dashboard. */
uint64_t record_store_size_bytes(struct record_store *s);
/* Commits what is queued, calls every durable, closes, frees. */
void record_store_close(struct record_store *s);

#endif
