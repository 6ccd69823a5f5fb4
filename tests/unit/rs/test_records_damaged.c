/*
 * Records of another program, of a later version, or with wrong fields. The server refuses them,
 * and prints the command that sets the file aside. tests/torture/test_damaged_state.sh has files
 * that are cut off or overwritten.
 */
#include "../../support/test.h"

#include "../records_help.h"
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Opening is refused, and the command that the refusal names makes it possible. */
static void assert_refused_and_mended(void)
{
    struct record_store *s = NULL;
    char why[256] = "";
    char aside[600];
    assert_int_equal(record_store_open(records_path, &s, why), DI_CORRUPT);
    const char *command = strstr(why, "cd ");
    assert_non_null(command);
    assert_int_equal(system(command), 0);
    (void)snprintf(aside, sizeof aside, "%s/damaged-records.db", records_dir);
    assert_int_equal(access(aside, F_OK), 0);
    s = records_open();
    record_store_close(s);
}

static void run_sql(const char *sql)
{
    sqlite3 *db = NULL;
    assert_int_equal(sqlite3_open(records_path, &db), SQLITE_OK);
    assert_int_equal(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_close(db), SQLITE_OK);
}

static void another_program(void)
{
    assert_int_equal(unlink(records_path), 0);
    run_sql("CREATE TABLE t (a); INSERT INTO t VALUES (1)");
}

static void future_schema(void)
{
    run_sql("PRAGMA user_version = 99");
}

static void no_database(void)
{
    char text[9000];
    memset(text, 'x', sizeof text);
    help_write_file(records_dir, "records.db", text, sizeof text);
}

TEST_WITH(a_damaged_file_is_refused_and_the_command_sets_it_aside, records_make_dir, NULL)
{
    static void (*const damage[])(void) = {another_program, future_schema, no_database};
    for (size_t i = 0; i < sizeof damage / sizeof damage[0]; i++) {
        struct record_store *s = records_open();
        struct stored_record r;
        for (uint32_t peer = 1; peer <= 200; peer++) {
            records_make(&r, peer);
            assert_int_equal(record_store_put(s, &r, 1, NOW_S, NULL, NULL), DI_OK);
        }
        record_store_close(s);
        damage[i]();
        assert_refused_and_mended();
    }
}

/* An earlier run was killed while it made the file. */
TEST_WITH(an_unfinished_new_file_is_ignored, records_make_dir, NULL)
{
    help_write_text(records_dir, "records.db.new", "half");
    help_write_text(records_dir, "records.db.new-journal", "half");
    struct record_store *s = records_open();
    record_store_close(s);
    assert_false(help_exists(records_dir, "records.db.new"));
}

/* Each row has one field with a value that this program never writes. */
TEST_WITH(each_field_of_a_row_is_checked, records_make_dir, NULL)
{
    static const char *const damages[] = {
        "cookie = x'00'",
        "cookie = 'text'",
        "peer = 0",
        "peer = -1",
        "peer = 4294967296",
        "peer = 'one'",
        "ip = x'7f000001'",
        "ip = ''",
        "port = 65536",
        "port = -1",
        "port = 1.5",
        "active = 2",
        "active = 'yes'",
        "expires_s = -1",
        "expires_s = 'soon', active = 0",
        "last_registered_s = -1",
        "last_registered_s = 'now'",
        "stamps = x'00'",
        "stamps = zeroblob(12 * 10000)",
    };
    char sql[200];
    for (size_t i = 0; i < sizeof damages / sizeof damages[0]; i++) {
        struct records_loaded l = {0};
        (void)unlink(records_path);
        records_keep_one(7);
        (void)snprintf(sql, sizeof sql, "UPDATE peer SET %s", damages[i]);
        run_sql(sql);
        struct record_store *s = records_open();
        enum di_err err = record_store_load(s, NOW_S, 100, records_on_loaded, &l);
        record_store_close(s);
        if (err != DI_CORRUPT)
            fail_msg("%s: %s", damages[i], di_err_text(err));
        free(l.record);
    }
}
