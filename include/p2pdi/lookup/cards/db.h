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
/* Goes on with a private copy in memory, if the file can only be read. No rows may be open. */
void db_make_writable(struct db *db);
void db_close(struct db *db);
/* Notes a failure, unless there was one before. DI_OK changes nothing. */
void db_fail(struct db *db, enum di_err err);
/* May the work go on? Asks the place whether it is cancelled. */
bool db_goes_on(struct db *db);

/*
 * sql is a string constant. types has a letter for each of its parameters, whose values follow:
 * 'i' int64_t, 'u' unsigned or uint32_t, 's' a string, 't' and 'b' a struct slice as text or blob. Strings must
 * last as long as rows are read. Returns NULL after a failure, which the other functions take.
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

/* The table `note` has what a file says about itself. A note that is not there is 0. */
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
/* Says to those who write in the background that this process wants to, until db_close. */
void db_press(struct db *db);
bool db_is_pressed(const struct db *db);

#endif
