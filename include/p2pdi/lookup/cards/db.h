/*
 * A cache in SQLite that several processes and threads use at a time, each with its own struct db.
 * Callers do not check each statement: the first failure sticks in err, and then no more run. A file
 * that turns out to be damaged is deleted, so that the next db_open makes it anew.
 */
#ifndef P2PDI_CARDS_DB_H
#define P2PDI_CARDS_DB_H

#include "p2pdi/common/state/sqlite_util.h"
#include "p2pdi/common/state/state.h"
#include "p2pdi/lookup/cards/cards.h"

#include <sys/types.h>

#define DB_STATEMENTS_MAX 64

struct db {
    sqlite3 *sql;
    enum di_err err;
    struct search_place place; /* its strings are the caller's */
    char path[STATE_PATH_SIZE];
    ino_t inode; /* of the file that is open */
    int lock_fd;
    enum di_err why_unwritable; /* DI_ACCESS or DI_READ_ONLY: db_begin fails with that */
    struct {
        const char *text;
        sqlite3_stmt *stmt;
    } prepared[DB_STATEMENTS_MAX];
};

/*
 * Opens the file of that name for the library. With the name NULL, the database is in memory and
 * private. Call db_close also after a failure.
 */
void db_open(struct db *db, const struct search_place *place, const char *name,
             const struct sqlite_schema *schema);
/* Switches to a private copy in memory if the file is read-only. No statement may be in progress. */
void db_make_writable(struct db *db);
void db_close(struct db *db);
/* Notes a failure, unless there was one before. DI_OK changes nothing. */
void db_fail(struct db *db, enum di_err err);
/* May the work go on? It may not after a failure, or if place.is_cancelled returns true. */
bool db_goes_on(struct db *db);

/*
 * Prepares a statement, and binds its parameters. sql is a string constant. types has a letter for
 * each of its parameters, whose values follow: 'i' int64_t, 'u' unsigned or uint32_t, 's' a string,
 * 't' and 'b' a struct slice as text or blob. Strings must last as long as rows are read. Returns
 * NULL after a failure; the other functions accept NULL.
 */
sqlite3_stmt *db_ask(struct db *db, const char *sql, const char *types, ...);
/* Steps to the next row. A caller that ends before the last one calls sqlite3_reset. */
bool db_next(struct db *db, sqlite3_stmt *rows);
/* Runs a statement, and returns the number in its first row; 0 if there is none. */
int64_t db_run(struct db *db, const char *sql, const char *types, ...);
/* Runs several statements without parameters. */
void db_script(struct db *db, const char *sql);
/* Adds the first column of all rows. */
void db_numbers(struct db *db, sqlite3_stmt *rows, struct number_set *out);
const char *db_text(sqlite3_stmt *row, int column); /* never NULL */
struct slice db_blob(sqlite3_stmt *row, int column);
uint32_t db_u32(sqlite3_stmt *row, int column);

/* The table `note` has the database's metadata as named values. A missing note reads as 0. */
#define DB_NOTES "CREATE TABLE note (name TEXT PRIMARY KEY, value INTEGER) WITHOUT ROWID;"
int64_t db_note(struct db *db, const char *name);
void db_set_note(struct db *db, const char *name, int64_t value);

/* Waits until nobody else writes, and begins a transaction. Readers are not held up. */
void db_begin(struct db *db);
/* Does another thread or process write at the moment? */
bool db_is_written(const struct db *db);
/* Waits at most that long until nobody else writes. Returns false if somebody still does. */
bool db_wait_for_writer(struct db *db, int64_t wait_us);
/* Commits, or rolls back after a failure, and lets others write. */
void db_end(struct db *db);
/* Asks background writers to give way to this connection, until db_close. They poll db_is_pressed. */
void db_press(struct db *db);
bool db_is_pressed(const struct db *db);

#endif
