/* A record as a row of the table `peer`: one b-tree, keyed by the cookie's digest. */
#ifndef P2PDI_RECORDS_RECORDS_ROW_H
#define P2PDI_RECORDS_RECORDS_ROW_H

#include "p2pdi/rs/records/records.h"

#include <sqlite3.h>

/*
 * expires_s (when it runs out, or left) and last_registered_s: wall clock; stamps: see STAMP_BYTES
 * in records_row.c.
 */
#define RECORDS_CREATE                                                                             \
    "CREATE TABLE peer ("                                                                          \
    "cookie BLOB PRIMARY KEY, peer INTEGER NOT NULL, ip BLOB NOT NULL, port INTEGER NOT NULL,"     \
    "active INTEGER NOT NULL, expires_s INTEGER NOT NULL, last_registered_s INTEGER NOT NULL,"     \
    "name TEXT NOT NULL, os TEXT NOT NULL, stamps BLOB NOT NULL) WITHOUT ROWID"
/*
 * The active peers that the RS has reached. Older servers ignore this table. So a row counts only while
 * the peer has that address, and it is dead only while it runs out at dead_until_s.
 */
#define REACHED_CREATE                                                                             \
    "CREATE TABLE IF NOT EXISTS reached (cookie BLOB PRIMARY KEY, ip BLOB NOT NULL,"               \
    "port INTEGER NOT NULL, dead_until_s INTEGER NOT NULL) WITHOUT ROWID"
#define REACHED_PUT "INSERT OR REPLACE INTO reached VALUES (?1,?2,?3,?4)"
#define REACHED_FORGET "DELETE FROM reached WHERE cookie = ?1"
#define REACHED_DELETE_OLD                                                                         \
    "DELETE FROM reached WHERE NOT EXISTS (SELECT 1 FROM peer WHERE cookie = reached.cookie"       \
    " AND active = 1 AND expires_s > ?1)"
/*
 * May a row be deleted at the time ?1? Not the one with the highest id: the next start would give
 * that id to another peer.
 */
#define RECORDS_MAY_GO "(active = 0 OR expires_s <= ?1) AND peer < (SELECT max(peer) FROM peer)"
#define RECORDS_DELETE_OLD                                                                         \
    "DELETE FROM peer WHERE " RECORDS_MAY_GO " AND max(expires_s, last_registered_s) <= ?2"
#define RECORDS_DELETE_MORE                                                                        \
    "DELETE FROM peer WHERE cookie IN (SELECT cookie FROM peer WHERE " RECORDS_MAY_GO              \
    " ORDER BY peer LIMIT max(0, (SELECT count(*) FROM peer) - ?2))"
/* In the order that peer_index_restore needs. */
#define RECORDS_SELECT                                                                             \
    "SELECT cookie, peer, ip, port, active, expires_s, last_registered_s, name, os, stamps, "      \
    "dead_until_s FROM peer LEFT JOIN reached USING (cookie, ip, port) ORDER BY peer"
#define RECORDS_PUT "INSERT OR REPLACE INTO peer VALUES (?1,?2,?3,?4,?5,?6,?7,?8,?9,?10)"
/* Corrects times that a wrong clock set too far in the future. */
#define RECORDS_CLAMP "UPDATE peer SET expires_s = ?1 WHERE active = 1 AND expires_s > ?1"
#define RECORDS_FORGET "DELETE FROM peer WHERE cookie = ?1"
#define RECORDS_RENEW "UPDATE peer SET expires_s = ?2 WHERE cookie = ?1 AND active = 1"

/* A record that waits to be written; shorter than stored_record, which has room for all stamps. */
struct record_row {
    struct record_row *prev, *next;
    void (*durable)(void *arg, enum di_err err); /* called once it is written; may be NULL */
    void *arg;
    bool forgotten; /* the row of that cookie is deleted */
    struct peer_record record;
    int64_t expires_s;
    size_t stamps_bytes;
    uint8_t stamps[];
};

/* Copies the record, for free(). NULL: out of memory. */
struct record_row *record_row_new(const struct stored_record *r, int64_t wall_s);
/* put, forget: statements of RECORDS_PUT and RECORDS_FORGET. */
enum di_err record_row_write(sqlite3_stmt *put, sqlite3_stmt *forget, const struct record_row *row)
    DI_MUST_CHECK;
/* The same with REACHED_PUT and REACHED_FORGET. */
enum di_err record_row_write_reached(sqlite3_stmt *put, sqlite3_stmt *forget,
                                     const struct record_row *row) DI_MUST_CHECK;
/* Reads the current row of a statement of RECORDS_SELECT. DI_CORRUPT: we did not write it. */
enum di_err record_row_read(sqlite3_stmt *row, int64_t wall_s, struct stored_record *out)
    DI_MUST_CHECK;

#endif
