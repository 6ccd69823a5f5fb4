/*
 * Defines the SQL tables and statements for peer records, which are keyed by the cookie's
 * digest.
 */
#ifndef P2PDI_RECORDS_RECORDS_ROW_H
#define P2PDI_RECORDS_RECORDS_ROW_H

#include "p2pdi/common/wire/line.h"
#include "p2pdi/rs/records/records.h"

#include <sqlite3.h>

/*
 * Creates the table of peer records. expires_s is when the registration expires, or when the peer
 * left. expires_s and last_registered_s are wall-clock times. `stamps` holds the times of the
 * peer's registrations, in the format that STAMP_BYTES in records_row.c describes.
 */
#define RECORDS_CREATE                                                                             \
    "CREATE TABLE peer ("                                                                          \
    "cookie BLOB PRIMARY KEY, peer INTEGER NOT NULL, ip BLOB NOT NULL, port INTEGER NOT NULL,"     \
    "active INTEGER NOT NULL, expires_s INTEGER NOT NULL, last_registered_s INTEGER NOT NULL,"     \
    "name TEXT NOT NULL, os TEXT NOT NULL, stamps BLOB NOT NULL) WITHOUT ROWID"
/*
 * Creates the table of the active peers to which the server could connect. Older servers do not
 * update this table, so a row counts only while the peer still has the row's address. A peer counts
 * as dead only while its expires_s equals dead_until_s, that is, until it renews its
 * registration.
 */
#define REACHED_CREATE                                                                             \
    "CREATE TABLE IF NOT EXISTS reached (cookie BLOB PRIMARY KEY, ip BLOB NOT NULL,"               \
    "port INTEGER NOT NULL, dead_until_s INTEGER NOT NULL) WITHOUT ROWID"
#define REACHED_PUT "INSERT OR REPLACE INTO reached VALUES (?1,?2,?3,?4)"
#define REACHED_DELETE "DELETE FROM reached WHERE cookie = ?1"
#define IS_INACTIVE_IN(table)                                                                      \
    "NOT EXISTS (SELECT 1 FROM peer WHERE cookie = " table                                         \
    ".cookie AND active = 1 AND expires_s > ?1)"
#define REACHED_DELETE_OLD "DELETE FROM reached WHERE " IS_INACTIVE_IN("reached")
/*
 * Creates the table of the addresses (local_ip) at which the active peers reached the server. As in
 * `reached`, a row counts only while the peer has the row's address. A record is in its grace period
 * while its expires_s equals grace_until_s. The rows of inactive peers are deleted when the server
 * stops, so the table shows the next run which peers were active then.
 */
#define CONTACT_CREATE                                                                             \
    "CREATE TABLE IF NOT EXISTS contact (cookie BLOB PRIMARY KEY, ip BLOB NOT NULL,"               \
    "port INTEGER NOT NULL, grace_until_s INTEGER NOT NULL, local_ip BLOB NOT NULL) WITHOUT ROWID"
#define CONTACT_PUT "INSERT OR REPLACE INTO contact VALUES (?1,?2,?3,?4,?5)"
#define CONTACT_DELETE_OLD "DELETE FROM contact WHERE " IS_INACTIVE_IN("contact")
#define PEER_WITH_DETAILS                                                                          \
    "peer LEFT JOIN reached USING (cookie, ip, port) LEFT JOIN contact USING (cookie, ip, port)"
/*
 * Grants a grace period until ?1 to the records that expire between ?2 and ?1, unless they have had
 * one. Dead peers get none. Nor do the original's peers, which crash on an unreachable peer. After a
 * crash, the latest renewal is the only evidence of when the server stopped.
 */
#define TTL_TEXT "7200"
_Static_assert(PEER_TTL_S == 7200, "TTL_TEXT must equal PEER_TTL_S");
#define CONTACT_GRANT_GRACE                                                                        \
    "UPDATE contact SET grace_until_s = ?1 WHERE cookie IN (SELECT cookie FROM " PEER_WITH_DETAILS \
    " WHERE active = 1 AND expires_s > ?2 AND expires_s < ?1 AND grace_until_s != expires_s"       \
    " AND expires_s > (SELECT max(expires_s) FROM peer) - " TTL_TEXT                               \
    " AND dead_until_s IS NOT expires_s AND os != '" WIRE_LINE_VERSION "')"
#define RECORDS_EXTEND                                                                             \
    "UPDATE peer SET expires_s = ?1 WHERE active = 1 AND expires_s < ?1"                           \
    " AND cookie IN (SELECT cookie FROM contact WHERE grace_until_s = ?1)"
/*
 * SQL condition for records that may be deleted at time ?1. The record with the highest id must
 * stay, or the server would reuse that id after a restart.
 */
#define RECORDS_DELETABLE "(active = 0 OR expires_s <= ?1) AND peer < (SELECT max(peer) FROM peer)"
#define RECORDS_DELETE_OLD                                                                         \
    "DELETE FROM peer WHERE " RECORDS_DELETABLE " AND max(expires_s, last_registered_s) <= ?2"
#define RECORDS_DELETE_EXCESS                                                                      \
    "DELETE FROM peer WHERE cookie IN (SELECT cookie FROM peer WHERE " RECORDS_DELETABLE           \
    " ORDER BY peer LIMIT max(0, (SELECT count(*) FROM peer) - ?2))"
/* Selects all records in ascending order of peer id, as peer_index_restore needs them. */
#define RECORDS_SELECT                                                                             \
    "SELECT cookie, peer, ip, port, active, expires_s, last_registered_s, name, os, stamps, "      \
    "dead_until_s, grace_until_s, local_ip FROM " PEER_WITH_DETAILS " ORDER BY peer"
#define RECORDS_PUT "INSERT OR REPLACE INTO peer VALUES (?1,?2,?3,?4,?5,?6,?7,?8,?9,?10)"
/* Clamps expiry times that a wrong clock set too far in the future. */
#define RECORDS_CLAMP "UPDATE peer SET expires_s = ?1 WHERE active = 1 AND expires_s > ?1"
#define RECORDS_DELETE "DELETE FROM peer WHERE cookie = ?1"
#define RECORDS_RENEW "UPDATE peer SET expires_s = ?2 WHERE cookie = ?1 AND active = 1"

/* A record waiting to be written. Unlike stored_record, it allocates only the stamps in use. */
struct record_row {
    struct record_row *prev, *next;
    /* Called after the transaction that writes this row. May be NULL. */
    void (*on_durable)(void *arg, enum di_err err);
    void *arg;
    bool is_deleted; /* delete the stored record with this cookie */
    struct peer_record record;
    int64_t expires_s;
    size_t stamps_bytes;
    uint8_t stamps[];
};

/* Copies the record into a new row, which the caller frees with free(). NULL: out of memory. */
struct record_row *record_row_new(const struct stored_record *r, int64_t wall_s);
/*
 * Writes the row to the `peer` table, or deletes it. `put` and `forget` are the prepared statements
 * RECORDS_PUT and RECORDS_DELETE.
 */
enum di_err record_row_write(sqlite3_stmt *put, sqlite3_stmt *forget, const struct record_row *row)
    DI_MUST_CHECK;
/*
 * Writes the row to the `reached` table, or deletes it. `put` and `forget` are the prepared
 * statements REACHED_PUT and REACHED_DELETE.
 */
enum di_err record_row_write_reached(sqlite3_stmt *put, sqlite3_stmt *forget,
                                     const struct record_row *row) DI_MUST_CHECK;
/* Writes an active peer's row to the `contact` table. `put` is the prepared statement CONTACT_PUT. */
enum di_err record_row_write_contact(sqlite3_stmt *put, const struct record_row *row) DI_MUST_CHECK;
/* Reads the current row of a RECORDS_SELECT statement. DI_CORRUPT: the row has invalid values. */
enum di_err record_row_read(sqlite3_stmt *row, int64_t wall_s, struct stored_record *out)
    DI_MUST_CHECK;

#endif
