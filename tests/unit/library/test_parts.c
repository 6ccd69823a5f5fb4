/* Unfinished downloads: who owns them, what may be in their place, and when they are deleted. */
/* ld: -Wl,--wrap=fstatat,--wrap=flock */
#include "../../support/test.h"

#include "../store_help.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/random.h"

#include "../../../src/library/store/names.h"
#include "p2pdi/library/fs/beneath.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#define SIZE 400000

static char dir[256], state_dir[256];
static struct help_library h;
static char content[SIZE];
static struct sha256 digest;

static int open_library(void **state)
{
    (void)state;
    struct prng r;
    prng_seed(&r, 42);
    for (size_t i = 0; i < sizeof content; i++)
        content[i] = (char)prng_next(&r);
    sha256_of(content, sizeof content, &digest);
    help_make_dir(dir, "lib");
    help_make_dir(state_dir, "state");
    log_set_level(LOG_ERROR);
    help_library_open(&h, dir, state_dir);
    return 0;
}

static int close_library(void **state)
{
    (void)state;
    help_library_close(&h);
    return 0;
}

static struct library_part *open_part(uint64_t expect_have)
{
    struct library_part *p = NULL;
    uint64_t have = 0;
    assert_int_equal(library_part_open(h.lib, 8609, &digest, SIZE, &p, &have), DI_OK);
    assert_int_equal(have, expect_have);
    return p;
}

static void append(struct library_part *p, size_t from, size_t to)
{
    assert_int_equal(library_part_append(p, content + from, to - from), DI_OK);
}

static void part_path(char out[512])
{
    char name[NAME_PART_SIZE];
    name_format_part(8609, &digest, name);
    (void)snprintf(out, 512, "%s/%s", dir, name);
}

static size_t count_files(void)
{
    size_t n = 0;
    DIR *d = opendir(dir);
    assert_non_null(d);
    for (const struct dirent *e; (e = readdir(d)) != NULL;)
        n += strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0;
    (void)closedir(d);
    return n;
}

#define PART_TEST(f) TEST_WITH(f, open_library, close_library)

static int fail_fstatat; /* with that errno */
static bool append_before_lock;

int __real_fstatat(int dir_fd, const char *name, struct stat *st, int flags);
int __wrap_fstatat(int dir_fd, const char *name, struct stat *st, int flags);
int __real_flock(int fd, int how);
int __wrap_flock(int fd, int how);

int __wrap_fstatat(int dir_fd, const char *name, struct stat *st, int flags)
{
    if (fail_fstatat == 0)
        return __real_fstatat(dir_fd, name, st, flags);
    errno = fail_fstatat;
    return -1;
}

/* Acts as another owner that appends and then releases the part. */
int __wrap_flock(int fd, int how)
{
    if (append_before_lock)
        assert_int_equal(pwrite(fd, content, 5000, 0), 5000);
    append_before_lock = false;
    return __real_flock(fd, how);
}

PART_TEST(a_part_that_cannot_be_examined_is_an_error)
{
    struct library_part *p = open_part(0);
    uint64_t have = 0;
    append(p, 0, 10);
    library_part_keep(p);
    fail_fstatat = EIO;
    assert_int_equal(library_part_open(h.lib, 8609, &digest, SIZE, &p, &have), DI_IO);
    fail_fstatat = 0;
    library_part_discard(open_part(10));
}

PART_TEST(bytes_that_the_last_owner_appended_are_kept)
{
    append_before_lock = true;
    struct library_part *p = open_part(5000);
    append(p, 5000, SIZE);
    assert_int_equal(library_part_verify(p), DI_OK);
    library_part_discard(p);
}

PART_TEST(more_than_the_document_is_refused)
{
    struct library_part *p = open_part(0);
    append(p, 0, SIZE - 10);
    assert_int_equal(library_part_append(p, content, 11), DI_LIMIT);
    append(p, SIZE - 10, SIZE);
    assert_int_equal(library_part_append(p, content, 1), DI_LIMIT);
    assert_int_equal(library_part_append(p, content, SIZE_MAX), DI_LIMIT);
    assert_int_equal(library_part_verify(p), DI_OK);
    library_part_discard(p);
    uint64_t have = 0;
    assert_int_equal(library_part_open(h.lib, 0, &digest, 1, &p, &have), DI_INVALID);
    assert_int_equal(library_part_open(h.lib, 100000000, &digest, 1, &p, &have), DI_INVALID);
    assert_int_equal(library_part_open(h.lib, 1, &digest, LIBRARY_DOCUMENT_MAX + 1, &p, &have),
                     DI_INVALID);
}

PART_TEST(a_download_with_the_header_of_another_rfc_is_rejected)
{
    static const char text[] = "Network Working Group\nRequest for Comments: 5002\n";
    struct sha256 edition;
    sha256_of(text, sizeof text - 1, &edition);
    for (uint32_t rfc = 5001; rfc <= 5002; rfc++) {
        struct library_part *p = NULL;
        uint64_t have = 0;
        assert_int_equal(library_part_open(h.lib, rfc, &edition, sizeof text - 1, &p, &have),
                         DI_OK);
        assert_int_equal(library_part_append(p, text, sizeof text - 1), DI_OK);
        assert_int_equal(library_part_why_not_text(p) == NULL, rfc == 5002);
        library_part_discard(p);
    }
}

PART_TEST(an_edition_has_one_owner_at_a_time)
{
    struct library_part *second = NULL, *other = NULL;
    struct sha256 other_digest = {{7}};
    uint64_t have = 0;
    struct library_part *first = open_part(0);
    append(first, 0, 10);
    assert_int_equal(library_part_open(h.lib, 8609, &digest, SIZE, &second, &have), DI_IN_USE);
    assert_int_equal(library_part_open(h.lib, 8609, &other_digest, SIZE, &other, &have), DI_OK);
    library_part_discard(other);
    library_part_keep(first);
    second = open_part(10);
    library_part_discard(second);
}

/*
 * Anybody can know the name of a part. They could write into what we publish, or we into their
 * file.
 */
PART_TEST(links_and_foreign_files_in_place_of_a_part_are_replaced)
{
    enum { SYMLINK, HARD_LINK, WRITABLE, FIFO, KINDS };
    char path[512], target[512];
    (void)snprintf(target, sizeof target, "%s/target", state_dir);
    part_path(path);
    for (int kind = 0; kind < KINDS; kind++) {
        struct stat st;
        help_write_text(state_dir, "target", "precious");
        if (kind == SYMLINK)
            assert_int_equal(symlink(target, path), 0);
        else if (kind == HARD_LINK)
            assert_int_equal(link(target, path), 0);
        else if (kind == FIFO)
            assert_int_equal(mkfifo(path, 0600), 0);
        else
            assert_true(close(open(path, O_CREAT | O_WRONLY, 0600)) == 0 && chmod(path, 0666) == 0);
        struct library_part *p = open_part(0);
        append(p, 0, 10);
        assert_int_equal(stat(target, &st), 0);
        assert_int_equal(st.st_size, 8);
        assert_int_equal(lstat(path, &st), 0);
        assert_true(S_ISREG(st.st_mode) && st.st_nlink == 1 && (st.st_mode & 022) == 0);
        library_part_discard(p);
    }
}

static void make_old(const char *path)
{
    struct timespec times[2] = {{.tv_sec = clock_wall_s() - 8 * 24 * 3600},
                                {.tv_sec = clock_wall_s() - 8 * 24 * 3600}};
    assert_int_equal(utimensat(AT_FDCWD, path, times, 0), 0);
}

PART_TEST(a_scan_deletes_old_parts_and_those_of_complete_documents)
{
    struct sha256 held, old = {{1}}, young = {{2}}, busy = {{3}};
    char path[512], name[NAME_PART_SIZE];
    sha256_of("held", 4, &held);
    help_write_text(dir, "rfc1.txt", "held");
    const struct {
        uint32_t rfc;
        const struct sha256 *edition;
        bool old;
    } parts[] = {{1, &held, false}, {2, &old, true}, {2, &young, false}, {3, &busy, true}};
    for (size_t i = 0; i < 4; i++) {
        name_format_part(parts[i].rfc, parts[i].edition, name);
        help_write_text(dir, name, "bytes");
        (void)snprintf(path, sizeof path, "%s/%s", dir, name);
        if (parts[i].old)
            make_old(path);
    }
    struct library_part *owned = NULL;
    uint64_t have = 0;
    assert_int_equal(library_part_open(h.lib, 3, &busy, 100, &owned, &have), DI_OK);
    struct help_library second;
    help_library_open(&second, dir, state_dir); /* as another process would */
    help_library_close(&second);

    name_format_part(1, &held, name);
    assert_false(help_exists(dir, name));
    name_format_part(2, &old, name);
    assert_false(help_exists(dir, name));
    name_format_part(2, &young, name);
    assert_true(help_exists(dir, name));
    name_format_part(3, &busy, name);
    assert_true(help_exists(dir, name));
    library_part_keep(owned);
}

/* A document whose edition changes before each is complete must not fill the disk. */
PART_TEST(two_parts_of_a_number_are_kept_until_its_document_is_here)
{
    enum { EDITIONS = 5 };
    static const char text[] = "A Working Group\nRequest for Comments: 8609\n";
    char name[NAME_PART_SIZE];
    uint64_t have = 0;
    for (uint8_t i = 1; i <= EDITIONS; i++) {
        struct library_part *p = NULL;
        assert_int_equal(library_part_open(h.lib, 8609, &(struct sha256){{i}}, SIZE, &p, &have),
                         DI_OK);
        append(p, 0, 1000);
        library_part_keep(p);
    }
    assert_int_equal(count_files(), 2);
    name_format_part(8609, &(struct sha256){{EDITIONS}}, name);
    assert_true(help_exists(dir, name));
    assert_int_equal(help_publish(h.lib, 8609, text, sizeof text - 1, ""), DI_OK);
    assert_int_equal(count_files(), 1);
}

/* It cannot be seen then whether another process works on it. */
PART_TEST(without_a_descriptor_no_part_is_deleted)
{
    struct rlimit before, none;
    char name[NAME_PART_SIZE];
    name_format_part(8609, &digest, name);
    help_write_text(dir, name, "bytes");
    int dir_fd = open(dir, O_RDONLY | O_DIRECTORY);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    none = before;
    none.rlim_cur = 0;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
    enum di_err err = beneath_delete_unless_locked(dir_fd, name);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    assert_int_equal(err, DI_LIMIT);
    assert_true(help_exists(dir, name));
    assert_int_equal(beneath_delete_unless_locked(dir_fd, name), DI_OK);
    assert_false(help_exists(dir, name));
    (void)close(dir_fd);
}

PART_TEST(a_range_beyond_the_end_is_refused)
{
    struct library_ranges *t = library_ranges_new(h.lib, SIZE);
    assert_non_null(t);
    assert_int_equal(library_ranges_write(t, SIZE, "x", 1), DI_LIMIT);
    assert_int_equal(library_ranges_write(t, UINT64_MAX, "x", 1), DI_LIMIT);
    assert_int_equal(library_ranges_write(t, SIZE - 1, "xy", 2), DI_LIMIT);
    assert_int_equal(library_ranges_unref(t), 0);
    assert_null(library_ranges_new(h.lib, UINT64_MAX / 2)); /* the disk has no room for it twice */
}
