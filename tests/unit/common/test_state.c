/* ld: -Wl,--wrap=fsync */
/*
 * The state directory and the cookie in it. tests/integration/library/test_directories.sh has what can be
 * in its way.
 */
#include "../../support/test.h"

#include "../store_help.h"

#include "../../../src/common/state/sync.h"

#include "p2pdi/common/state/state.h"
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char root[256];

static int make_root(void **state)
{
    (void)state;
    help_make_dir(root, "state");
    return 0;
}

static void open_one(struct state_dir *d)
{
    char why[256];
    assert_int_equal(state_dir_open(root, "rs", d, why), DI_OK);
}

TEST_WITH(only_its_owner_can_read_it, make_root, NULL)
{
    char why[256], deep[512];
    struct state_dir d;
    struct stat st;
    (void)snprintf(deep, sizeof deep, "%s/a/b", root);
    assert_int_equal(state_dir_open(deep, "rs", &d, why), DI_OK);
    assert_int_equal(stat(d.path, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0700);
    state_dir_close(&d);
}

static ino_t synced[8];
static size_t synced_count;

int __real_fsync(int fd);
int __wrap_fsync(int fd);
int __wrap_fsync(int fd)
{
    struct stat st;
    if (fstat(fd, &st) == 0 && S_ISDIR(st.st_mode) && synced_count < 8)
        synced[synced_count++] = st.st_ino;
    return __real_fsync(fd);
}

TEST_WITH(the_name_of_a_new_directory_is_synced, make_root, NULL)
{
    char name[512];
    struct stat st;
    synced_count = 0;
    (void)snprintf(name, sizeof name, "%s/new/", root);
    assert_int_equal(state_make_directory(name, 0700), DI_OK);
    assert_int_equal(stat(root, &st), 0);
    assert_int_equal(synced_count, 1);
    assert_int_equal(synced[0], st.st_ino);
    assert_int_equal(state_make_directory(name, 0700), DI_EXISTS);
    assert_int_equal(chdir(root), 0);
    assert_int_equal(state_make_directory("beside", 0700), DI_OK);
    assert_int_equal(synced_count, 2);
    assert_int_equal(synced[1], st.st_ino);
}

TEST_WITH(a_cookie_is_read_as_it_was_saved, make_root, NULL)
{
    struct state_dir d;
    struct stat st;
    char path[512];
    uint64_t cookie = 0;
    open_one(&d);
    assert_int_equal(state_cookie_load(&d, 0, &cookie), DI_NOT_FOUND);
    assert_int_equal(state_cookie_save(&d, 0, 1), DI_OK);
    assert_int_equal(state_cookie_save(&d, 0, INT64_MAX), DI_OK);
    assert_int_equal(state_cookie_load(&d, 0, &cookie), DI_OK);
    assert_true(cookie == INT64_MAX);
    (void)snprintf(path, sizeof path, "%s/rs/cookie", root);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0600);
    assert_false(help_exists(d.path, "cookie.new"));
    assert_int_equal(state_cookie_delete(&d, 0), DI_OK);
    assert_int_equal(state_cookie_load(&d, 0, &cookie), DI_NOT_FOUND);
    assert_int_equal(state_cookie_delete(&d, 0), DI_OK);
    state_dir_close(&d);
}

static ino_t inode_of(const char *path)
{
    struct stat st;
    assert_int_equal(stat(path, &st), 0);
    return st.st_ino;
}

/* Not those above them, which may be many, and busy. */
TEST_WITH(a_cookie_is_saved_with_the_names_of_new_directories, make_root, NULL)
{
    struct state_dir d;
    char why[256], deep[512], name[600];
    (void)snprintf(deep, sizeof deep, "%s/a/b", root);
    assert_int_equal(state_dir_open(deep, "rs", &d, why), DI_OK);
    synced_count = 0;
    assert_int_equal(state_cookie_save(&d, 0, 7), DI_OK);
    assert_int_equal(synced_count, 4);
    assert_int_equal(synced[0], inode_of(d.path));
    assert_int_equal(synced[1], inode_of(deep));
    (void)snprintf(name, sizeof name, "%s/a", root);
    assert_int_equal(synced[2], inode_of(name));
    assert_int_equal(synced[3], inode_of(root));
    state_dir_close(&d);

    assert_int_equal(state_dir_open(deep, "rs", &d, why), DI_OK);
    synced_count = 0;
    assert_int_equal(state_cookie_save(&d, 0, 8), DI_OK);
    assert_int_equal(synced_count, 1);
    assert_int_equal(synced[0], inode_of(d.path));
    state_dir_close(&d);
}

TEST(names_are_synced_up_to_the_root)
{
    static const char *const paths[] = {"//nowhere/file", "/nowhere", "//", "here"};
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++)
        assert_int_equal(sync_ancestors(paths[i], 0), DI_OK);
}

/* fsync fails on the directories of /proc, as on those of a root that can only be read. */
TEST_WITH(a_cookie_is_saved_below_directories_that_cannot_be_synced, make_root, NULL)
{
    struct state_dir d;
    char why[256];
    uint64_t cookie = 0;
    assert_int_equal(chdir(root), 0);
    assert_int_equal(state_dir_open("/proc/self/cwd/new", "rs", &d, why), DI_OK);
    assert_int_equal(state_cookie_save(&d, 0, 7), DI_OK);
    assert_int_equal(state_cookie_load(&d, 0, &cookie), DI_OK);
    state_dir_close(&d);
}

TEST_WITH(a_damaged_cookie_is_refused, make_root, NULL)
{
    static const char *const bad[] = {"",
                                      "\n",
                                      "12",
                                      "12 \n",
                                      "-1\n",
                                      "0\n",
                                      "0x1\n",
                                      "1\n2\n",
                                      "9223372036854775808\n",
                                      "00000000000000000000000000000000000000000001\n"};
    struct state_dir d;
    uint64_t cookie = 0;
    open_one(&d);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        help_write_text(d.path, "cookie", bad[i]);
        assert_int_equal(state_cookie_load(&d, 0, &cookie), DI_CORRUPT);
    }
    assert_int_equal(state_cookie_save(&d, 0, 0), DI_INVALID);
    assert_int_equal(state_cookie_save(&d, 0, UINT64_C(1) << 63), DI_INVALID);
    state_dir_close(&d);
}

TEST_WITH(a_peer_has_one_state_for_each_server_and_library, make_root, NULL)
{
    char a[40], b[40], c[40], dotted[512];
    (void)snprintf(dotted, sizeof dotted, "%s/./", root);
    assert_int_equal(state_peer_dir_name("127.0.0.1:65423", root, a), DI_OK);
    assert_int_equal(state_peer_dir_name("127.0.0.1:65423", dotted, b), DI_OK);
    assert_int_equal(state_peer_dir_name("127.0.0.1:65424", root, c), DI_OK);
    assert_string_equal(a, b);
    assert_string_not_equal(a, c);
    assert_int_equal(state_peer_dir_name("127.0.0.1:65423", "/nowhere/at/all", a), DI_NOT_FOUND);
}
