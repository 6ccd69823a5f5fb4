/*
 * Publishing: what is served before a document is safe on the disk, what is in its way, and what
 * failures leave behind. tests/torture/test_publish_order.sh has the order of the system calls.
 */
/* ld: -Wl,--wrap=faccessat,--wrap=fdatasync,--wrap=syncfs,--wrap=renameat,--wrap=fsync,--wrap=linkat,--wrap=host_flush_drive */
#include "../../support/test.h"

#include "../store_help.h"

#include "p2pdi/common/base/log.h"

#include "../../../src/library/store/names.h"
#include <errno.h>
#include <fcntl.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- a disk that fails, or is slow ---------------------------------------------------------- */

static _Atomic int fail_fdatasync, fail_syncfs, fail_renameat, fail_fsync; /* errno, 0: works */
static _Atomic int fail_linkat;
static atomic_bool disk_is_slow;
static sem_t disk_reached, disk_goes_on;

int __real_fdatasync(int fd);
int __real_syncfs(int fd);
int __real_renameat(int from_dir, const char *from, int to_dir, const char *to);
int __real_fsync(int fd);
int __wrap_fdatasync(int fd);
int __wrap_syncfs(int fd);
int __wrap_renameat(int from_dir, const char *from, int to_dir, const char *to);
int __wrap_fsync(int fd);
int __real_linkat(int from_dir, const char *from, int to_dir, const char *to, int flags);
int __wrap_linkat(int from_dir, const char *from, int to_dir, const char *to, int flags);

/* Files that were synced one by one, and how many got their name without that. */
static _Atomic(ino_t) synced[512];
static atomic_size_t synced_count, unsynced_renames;

static bool is_synced(ino_t inode)
{
    for (size_t i = 0; i < synced_count && i < 512; i++)
        if (synced[i] == inode)
            return true;
    return false;
}

static bool fails(int errnum)
{
    errno = errnum;
    return errnum != 0;
}

/* Applies the owner's read permission, even for root. */
int __wrap_faccessat(int dir_fd, const char *path, int mode, int flags);
int __wrap_faccessat(int dir_fd, const char *path, int mode, int flags)
{
    struct stat st;
    if (fstatat(dir_fd, path, &st, flags & AT_SYMLINK_NOFOLLOW) != 0)
        return -1;
    return mode == R_OK && (st.st_mode & S_IRUSR) == 0 && fails(EACCES) ? -1 : 0;
}

int __wrap_fdatasync(int fd)
{
    if (disk_is_slow) {
        (void)sem_post(&disk_reached);
        while (sem_wait(&disk_goes_on) != 0)
            continue;
    }
    struct stat st;
    int rc = fails(fail_fdatasync) ? -1 : __real_fdatasync(fd);
    if (rc == 0 && fstat(fd, &st) == 0)
        synced[atomic_fetch_add(&synced_count, 1) % 512] = st.st_ino;
    return rc;
}

/* As on macOS, the drive keeps what was synced in its cache until it is flushed. */
static atomic_size_t flushed_count, flushes, cached_renames;
static _Atomic int fail_flush;
int __wrap_host_flush_drive(int fd);

int __wrap_host_flush_drive(int fd)
{
    (void)fd;
    flushed_count = synced_count;
    flushes++;
    return fails(fail_flush) ? -1 : 0;
}

int __wrap_syncfs(int fd)
{
    return fails(fail_syncfs) ? -1 : __real_syncfs(fd);
}

int __wrap_renameat(int from_dir, const char *from, int to_dir, const char *to)
{
    struct stat st;
    if (fstatat(from_dir, from, &st, AT_SYMLINK_NOFOLLOW) == 0 && !is_synced(st.st_ino))
        unsynced_renames++;
    cached_renames += synced_count - flushed_count;
    return fails(fail_renameat) ? -1 : __real_renameat(from_dir, from, to_dir, to);
}

int __wrap_linkat(int from_dir, const char *from, int to_dir, const char *to, int flags)
{
    return fails(fail_linkat) ? -1 : __real_linkat(from_dir, from, to_dir, to, flags);
}

/* Fails for directories only: the hash cache syncs files. */
int __wrap_fsync(int fd)
{
    struct stat st;
    bool is_directory = fstat(fd, &st) == 0 && S_ISDIR(st.st_mode);
    return is_directory && fails(fail_fsync) ? -1 : __real_fsync(fd);
}

/* ---- the library ---------------------------------------------------------------------------- */

static char dir[256], state_dir[256];
static struct help_library h;

static int open_library(void **state)
{
    (void)state;
    help_make_dir(dir, "lib");
    help_make_dir(state_dir, "state");
    log_set_level(LOG_ERROR);
    help_library_open(&h, dir, state_dir);
    return 0;
}

static int close_library(void **state)
{
    (void)state;
    fail_fdatasync = fail_syncfs = fail_renameat = fail_fsync = fail_linkat = 0;
    help_library_close(&h);
    return 0;
}

static struct library_part *make_part(uint32_t rfc, const char *text)
{
    struct library_part *p = NULL;
    struct sha256 digest;
    uint64_t have = 0;
    size_t len = strlen(text);
    sha256_of(text, len, &digest);
    assert_int_equal(library_part_open(h.lib, rfc, &digest, len, &p, &have), DI_OK);
    assert_int_equal(library_part_append(p, text + have, len - have), DI_OK);
    assert_int_equal(library_part_verify(p), DI_OK);
    return p;
}

static bool part_exists(uint32_t rfc, const char *text)
{
    struct sha256 digest;
    char name[NAME_PART_SIZE];
    sha256_of(text, strlen(text), &digest);
    name_format_part(rfc, &digest, name);
    return help_exists(dir, name);
}

#define PUBLISH_TEST(f) TEST_WITH(f, open_library, close_library)

/* ---- before it is safe ---------------------------------------------------------------------- */

static void assert_bytes(const struct library_doc *d, const char *text)
{
    struct library_file *f = NULL;
    char bytes[64] = "";
    assert_int_equal(library_file_open(h.lib, d, &f), DI_OK);
    assert_int_equal(d->size_bytes, strlen(text));
    assert_true(library_file_read(f, 0, bytes, strlen(text)));
    assert_string_equal(bytes, text);
    library_file_release(f);
}

/* Begins to publish RFC 5, "five"; the publisher waits for the disk. */
static void publish_slowly(struct help_waiter *told)
{
    assert_int_equal(sem_init(&disk_reached, 0, 0), 0);
    assert_int_equal(sem_init(&disk_goes_on, 0, 0), 0);
    help_waiter_init(told);
    told->err = DI_CANCELLED;
    disk_is_slow = true;
    library_publish(h.lib, make_part(5, "five"), "", help_on_published, told);
    test_await_post(&disk_reached);
}

static void let_disk_go_on(struct help_waiter *told)
{
    disk_is_slow = false;
    (void)sem_post(&disk_goes_on);
    (void)help_wait_done(told);
}

PUBLISH_TEST(the_drive_is_flushed_before_and_after_a_document_gets_its_name)
{
    /* The first stub also creates the directories for its mark, which takes further flushes. */
    assert_int_equal(help_publish(h.lib, 4, "four", 4, ""), DI_OK);
    flushes = cached_renames = 0;
    assert_int_equal(help_publish(h.lib, 5, "five", 4, ""), DI_OK);
    assert_int_equal(cached_renames, 0);
    assert_int_equal(flushes, 2);
    fail_flush = EIO;
    assert_int_equal(help_publish(h.lib, 6, "six", 3, ""), DI_IO);
    assert_false(help_exists(dir, "rfc6.txt"));
    fail_flush = ENOTTY; /* the disk has no such call */
    assert_int_equal(help_publish(h.lib, 6, "six", 3, ""), DI_OK);
    fail_flush = 0;
}

PUBLISH_TEST(a_verified_document_is_served_before_it_is_safe)
{
    struct help_waiter told;
    publish_slowly(&told);

    const struct library_doc *d = library_get(h.lib, 5, LIBRARY_TXT);
    assert_non_null(d);
    assert_bytes(d, "five");
    assert_false(help_exists(dir, "rfc5.txt"));
    assert_int_equal(told.err, DI_CANCELLED); /* nothing said yet */

    let_disk_go_on(&told);
    assert_int_equal(told.err, DI_OK);
    assert_true(help_exists(dir, "rfc5.txt"));
    assert_bytes(d, "five"); /* also for callers that looked it up before */
    library_doc_unref(d);
    help_assert_listed(&h, 5, "five");
    size_t count = help_event_count(&h);
    assert_int_equal(help_wait_event(&h, HELP_ADDED, 5, 0), count - 1); /* once */
}

PUBLISH_TEST(a_document_that_cannot_be_stored_is_removed_again)
{
    struct help_waiter told;
    publish_slowly(&told);
    help_assert_listed(&h, 5, "five");
    fail_renameat = EDQUOT;
    let_disk_go_on(&told);
    assert_int_not_equal(told.err, DI_OK);
    assert_null(library_get(h.lib, 5, LIBRARY_TXT));
    (void)help_wait_event(&h, HELP_REMOVED, 5, 0);
}

PUBLISH_TEST(an_unreadable_file_that_appears_during_the_download_is_kept)
{
    struct help_waiter result;
    char path[sizeof dir + sizeof "/rfc5.txt"];
    publish_slowly(&result);
    help_write_text(dir, "rfc5.txt", "private");
    (void)snprintf(path, sizeof path, "%s/rfc5.txt", dir);
    assert_int_equal(chmod(path, 0), 0);
    let_disk_go_on(&result);
    assert_int_equal(result.err, DI_UNREADABLE);
    assert_false(part_exists(5, "five"));
}

PUBLISH_TEST(after_a_failure_the_replaced_document_is_listed_again)
{
    struct help_waiter told;
    help_write_text(dir, "RFC5.txt", "titled");
    (void)help_wait_event(&h, HELP_ADDED, 5, 0);
    publish_slowly(&told);
    help_assert_listed(&h, 5, "five");
    size_t from = help_event_count(&h);
    fail_renameat = EDQUOT;
    let_disk_go_on(&told);
    (void)help_wait_event(&h, HELP_ADDED, 5, from);
    help_assert_listed(&h, 5, "titled");
}

PUBLISH_TEST(a_scan_keeps_documents_that_are_being_published)
{
    struct help_waiter told;
    publish_slowly(&told);
    /*
     * The better of two files with one number is deleted. So the directory is scanned for the
     * other.
     */
    help_write_text(dir, "rfc6.txt", "six");
    size_t at = help_wait_event(&h, HELP_ADDED, 6, 0);
    help_write_text(dir, "RFC6.txt", "titled");
    help_write_text(dir, "rfc7.txt", "seven");
    (void)help_wait_event(&h, HELP_ADDED, 7, 0); /* then the file before it was noticed, too */
    char path[512];
    (void)snprintf(path, sizeof path, "%s/rfc6.txt", dir);
    assert_int_equal(unlink(path), 0);
    (void)help_wait_event(&h, HELP_ADDED, 6, at + 1);
    help_assert_listed(&h, 5, "five");
    let_disk_go_on(&told);
    help_assert_listed(&h, 5, "five");
}

/* ---- what is in the way --------------------------------------------------------------------- */

PUBLISH_TEST(a_published_file_wins_over_another_name)
{
    help_write_text(dir, "RFC5.txt", "titled");
    (void)help_wait_event(&h, HELP_ADDED, 5, 0);
    assert_int_equal(help_publish(h.lib, 5, "published", 9, ""), DI_OK);
    help_assert_listed(&h, 5, "published");
    assert_true(help_exists(dir, "RFC5.txt"));
    help_library_close(&h);
    help_library_open(&h, dir, state_dir);
    help_assert_listed(&h, 5, "published"); /* the same after a restart */
}

static void assert_file(const char *path, const char *text)
{
    char bytes[64] = "";
    const int fd = open(path, O_RDONLY);
    assert_int_equal(read(fd, bytes, sizeof bytes), strlen(text));
    assert_string_equal(bytes, text);
    (void)close(fd);
}

PUBLISH_TEST(each_replaced_file_is_kept_also_on_a_disk_without_hard_links)
{
    static const char *const texts[] = {"first", "second", "third", "fourth"};
    struct help_waiter told[4];
    for (size_t i = 0; i < 4; i++) {
        fail_linkat = i == 2 ? EPERM : 0;
        help_waiter_init(&told[i]);
        library_publish(h.lib, make_part(5, texts[i]), "", help_on_published, &told[i]);
        assert_int_equal(help_wait_done(&told[i]), DI_OK);
        help_assert_listed(&h, 5, texts[i]);
    }
    assert_string_equal(told[0].kept, "");
    for (size_t i = 1; i < 4; i++)
        assert_file(told[i].kept, texts[i - 1]);
    assert_true(help_exists(dir, ".p2pdi/replaced/rfc5.txt.1"));
}

PUBLISH_TEST(a_file_that_cannot_be_kept_is_not_replaced)
{
    assert_int_equal(help_publish(h.lib, 5, "old", 3, ""), DI_OK);
    help_write_text(dir, ".p2pdi/replaced", "a file in the way");
    assert_int_not_equal(help_publish(h.lib, 5, "new", 3, ""), DI_OK);
    help_assert_listed(&h, 5, "old");
    assert_true(part_exists(5, "new"));
}

PUBLISH_TEST(a_link_of_that_name_is_replaced_and_not_followed)
{
    char path[512], target[512];
    (void)snprintf(path, sizeof path, "%s/rfc5.txt", dir);
    (void)snprintf(target, sizeof target, "%s/target", state_dir);
    help_write_text(state_dir, "target", "precious");
    assert_int_equal(symlink(target, path), 0);
    assert_int_equal(help_publish(h.lib, 5, "published", 9, ""), DI_OK);
    struct stat st;
    assert_int_equal(lstat(path, &st), 0);
    assert_true(S_ISREG(st.st_mode));
    assert_int_equal(stat(target, &st), 0);
    assert_int_equal(st.st_size, 8);
}

PUBLISH_TEST(a_directory_of_that_name_is_an_error_and_the_part_stays)
{
    char path[512];
    (void)snprintf(path, sizeof path, "%s/rfc5.txt", dir);
    assert_int_equal(mkdir(path, 0755), 0);
    assert_int_not_equal(help_publish(h.lib, 5, "published", 9, ""), DI_OK);
    assert_true(part_exists(5, "published"));
    assert_null(library_get(h.lib, 5, LIBRARY_TXT));
    assert_int_equal(rmdir(path), 0);
    assert_int_equal(help_publish(h.lib, 5, "published", 9, ""), DI_OK);
    help_assert_listed(&h, 5, "published");
}

PUBLISH_TEST(an_unverified_part_is_refused)
{
    struct help_waiter told;
    struct library_part *p = NULL;
    struct sha256 digest = {{1}};
    uint64_t have = 0;
    help_waiter_init(&told);
    assert_int_equal(library_part_open(h.lib, 5, &digest, 4, &p, &have), DI_OK);
    assert_int_equal(library_part_append(p, "four", 4), DI_OK);
    library_publish(h.lib, p, "", help_on_published, &told);
    assert_int_equal(help_wait_done(&told), DI_INVALID);
    assert_false(help_exists(dir, "rfc5.txt"));
}

/* ---- failures ------------------------------------------------------------------------------- */

PUBLISH_TEST(a_failed_sync_leaves_nothing_visible)
{
    fail_fdatasync = ENOSPC;
    assert_int_equal(help_publish(h.lib, 5, "five", 4, ""), DI_NO_SPACE);
    assert_false(help_exists(dir, "rfc5.txt"));
    assert_false(part_exists(5, "five")); /* its bytes may not be what was written */
    assert_null(library_get(h.lib, 5, LIBRARY_TXT));
    fail_fdatasync = 0;
    assert_int_equal(help_publish(h.lib, 5, "five", 4, ""), DI_OK);
    help_assert_listed(&h, 5, "five");
}

/* syncfs also fails because of files of other programs. */
PUBLISH_TEST(after_a_failed_sync_of_all_files_each_is_synced)
{
    enum { COUNT = 100 };
    struct library_part *part[COUNT];
    struct help_waiter told;
    fail_syncfs = EIO;
    synced_count = unsynced_renames = 0;
    help_waiter_init(&told);
    for (uint32_t i = 0; i < COUNT; i++)
        part[i] = make_part(i + 1, "text");
    for (uint32_t i = 0; i < COUNT; i++)
        library_publish(h.lib, part[i], "", help_on_published, &told);
    for (uint32_t i = 0; i < COUNT; i++)
        assert_int_equal(help_wait_done(&told), DI_OK);
    assert_int_equal(unsynced_renames, 0);
}

PUBLISH_TEST(a_failed_rename_keeps_the_part)
{
    fail_renameat = EACCES;
    assert_int_equal(help_publish(h.lib, 5, "five", 4, ""), DI_ACCESS);
    assert_false(help_exists(dir, "rfc5.txt"));
    assert_true(part_exists(5, "five"));
    fail_renameat = 0;
    assert_int_equal(help_publish(h.lib, 5, "five", 4, ""), DI_OK);
}

PUBLISH_TEST(a_failed_sync_of_the_directory_is_reported)
{
    fail_fsync = EIO;
    assert_int_equal(help_publish(h.lib, 5, "five", 4, ""), DI_IO);
    /* The file is complete, so the library lists it like any new file. */
    (void)help_wait_event(&h, HELP_ADDED, 5, 0);
    help_assert_listed(&h, 5, "five");
}

/* ext4 makes itself read-only after an error. Its syncfs succeeds then. */
PUBLISH_TEST(a_disk_that_has_failed_is_an_error)
{
    fail_fsync = EROFS;
    assert_int_equal(help_publish(h.lib, 5, "five", 4, ""), DI_READ_ONLY);
}
