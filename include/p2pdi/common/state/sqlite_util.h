/* What all our SQLite files need: checks when opening, and fixed statements. */
#ifndef P2PDI_STATE_SQLITE_UTIL_H
#define P2PDI_STATE_SQLITE_UTIL_H

#include "p2pdi/common/base/err.h"

#include <sqlite3.h>
#include <stdbool.h>

/* Marks a file as ours: application_id tells its kind, user_version the number of its schema. */
struct sqlite_schema {
    int application_id;
    int version;
    bool is_cache; /* after a power cut the file may be damaged, and is made anew */
    /* Other threads and processes may have the file open; they open it one at a time. */
    bool is_shared;
    const char *create; /* statements that make the tables of a new file */
};

/* Saves SQLite a lock for each allocation, and some memory. Call it before any thread starts. */
void sqlite_tune(void);
/* Turns rc, which SQLite has just returned for db, into our error. */
enum di_err sqlite_to_err(sqlite3 *db, int rc);
/*
 * Opens or makes the file in WAL mode, one thread at a time (no mutex of SQLite's), mode 0600.
 * DI_CORRUPT: not a database, damaged, empty, gone while its log is there, or not ours (foreign
 * application_id, or a version from the future).
 */
enum di_err sqlite_open_checked(const char *path, const struct sqlite_schema *schema, sqlite3 **out)
    DI_MUST_CHECK;
/*
 * Opens a cache database read-only, where nothing can be written. That needs either the WAL files,
 * which a writer leaves, or is_frozen: the caller keeps all writers out until it closes the cache.
 */
enum di_err sqlite_open_reading(const char *path, const struct sqlite_schema *schema,
                                bool is_frozen, sqlite3 **out) DI_MUST_CHECK;
/* Opens a copy in memory. */
enum di_err sqlite_copy(sqlite3 *db, sqlite3 **out) DI_MUST_CHECK;
/* Deletes a database with its logs. */
void sqlite_delete(const char *path);
/* Runs fixed statements without results. */
enum di_err sqlite_run(sqlite3 *db, const char *sql) DI_MUST_CHECK;
/* Runs a fixed statement and reads an integer from its first row. DI_CORRUPT: there is no row. */
enum di_err sqlite_query_int(sqlite3 *db, const char *sql, int *out) DI_MUST_CHECK;
enum di_err sqlite_prepare(sqlite3 *db, const char *sql, sqlite3_stmt **out) DI_MUST_CHECK;
/* Ends a transaction: commits if all went well so far, else rolls back. Returns the first error. */
enum di_err sqlite_end(sqlite3 *db, enum di_err so_far) DI_MUST_CHECK;
/* One step of a statement that returns no row, then reset. */
enum di_err sqlite_step(sqlite3_stmt *stmt) DI_MUST_CHECK;

#endif
