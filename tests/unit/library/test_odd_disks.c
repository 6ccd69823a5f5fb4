/* Disks that lack something: the same calls answer as on vfat, FUSE, NFS, and in old containers. */
/* ld: -Wl,--wrap=syscall,--wrap=fsync,--wrap=fdatasync,--wrap=syncfs,--wrap=flock,--wrap=fcntl */
/* ld: -Wl,--wrap=fstat,--wrap=fstatat,--wrap=fstatfs,--wrap=clock_retry_sleep */
#include "../../support/test.h"

#include "../records_help.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/random.h"
#include "p2pdi/common/state/disk.h"
#include "p2pdi/common/state/state.h"

#include "../../../src/library/store/names.h"
#include "p2pdi/library/fs/beneath.h"
#include <errno.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

/* ---- the disk ------------------------------------------------------------------------------- */

#define NFS 0x6969
#define FUSE 0x65735546

static struct {
    int openat2;       /* its error, 0: it works */
    int sync;          /* fsync of a directory, and fdatasync: their error */
    bool lock_writers; /* flock wants a file that is open for writing */
    bool no_leases;
    bool renumbers;  /* each look at a file finds another number */
    bool open_modes; /* everybody may write to every file and directory */
    uint32_t type;   /* 0: the real one */
    ino_t only;      /* the directory that has this type; 0: all have it */
} disk;
static atomic_uint looks, whole_syncs, file_syncs;

long __wrap_syscall(long number, long a, long b, long c, long d);
long __real_syscall(long number, long a, long b, long c, long d);
int __wrap_fsync(int fd);
int __real_fsync(int fd);
int __wrap_fdatasync(int fd);
int __real_fdatasync(int fd);
int __wrap_syncfs(int fd);
int __real_syncfs(int fd);
int __wrap_flock(int fd, int how);
int __real_flock(int fd, int how);
int __wrap_fcntl(int fd, int command, long arg);
int __real_fcntl(int fd, int command, long arg);
int __wrap_fstat(int fd, struct stat *st);
int __real_fstat(int fd, struct stat *st);
int __wrap_fstatat(int dir_fd, const char *name, struct stat *st, int flags);
int __real_fstatat(int dir_fd, const char *name, struct stat *st, int flags);
int __wrap_fstatfs(int fd, struct statfs *fs);
int __real_fstatfs(int fd, struct statfs *fs);

static int fail_with(int errnum)
{
    errno = errnum;
    return -1;
}

long __wrap_syscall(long number, long a, long b, long c, long d)
{
    if (number == __NR_openat2 && disk.openat2 != 0)
        return fail_with(disk.openat2);
    return __real_syscall(number, a, b, c, d);
}

int __wrap_fsync(int fd)
{
    struct stat st;
    bool fails = disk.sync != 0 && __real_fstat(fd, &st) == 0 && S_ISDIR(st.st_mode);
    return fails ? fail_with(disk.sync) : __real_fsync(fd);
}

int __wrap_fdatasync(int fd)
{
    file_syncs++;
    return disk.sync != 0 ? fail_with(disk.sync) : __real_fdatasync(fd);
}

int __wrap_syncfs(int fd)
{
    whole_syncs++;
    return __real_syncfs(fd);
}

int __wrap_flock(int fd, int how)
{
    bool can_write = (__real_fcntl(fd, F_GETFL, 0) & O_ACCMODE) != O_RDONLY;
    if (disk.lock_writers && (how & LOCK_EX) != 0 && !can_write)
        return fail_with(EBADF);
    return __real_flock(fd, how);
}

int __wrap_fcntl(int fd, int command, long arg)
{
    if (command == F_SETLEASE && arg == F_RDLCK && disk.no_leases)
        return fail_with(EAGAIN);
    return __real_fcntl(fd, command, arg);
}

static int alter(int rc, struct stat *st)
{
    if (rc == 0 && disk.renumbers && S_ISREG(st->st_mode))
        st->st_ino = 1000000 + ++looks;
    if (rc == 0 && disk.open_modes)
        st->st_mode |= 0777;
    return rc;
}

int __wrap_fstat(int fd, struct stat *st)
{
    return alter(__real_fstat(fd, st), st);
}

int __wrap_fstatat(int dir_fd, const char *name, struct stat *st, int flags)
{
    return alter(__real_fstatat(dir_fd, name, st, flags), st);
}

int __wrap_fstatfs(int fd, struct statfs *fs)
{
    int rc = __real_fstatfs(fd, fs);
    struct stat st;
    if (disk.type != 0 &&
        (disk.only == 0 || (__real_fstat(fd, &st) == 0 && st.st_ino == disk.only)))
        fs->f_type = disk.type;
    return rc;
}

/* ---- the library ---------------------------------------------------------------------------- */

static char dir[256], state_dir[256];
static struct help_library h;

static int make_dirs(void **state)
{
    (void)state;
    memset(&disk, 0, sizeof disk);
    help_make_dir(dir, "lib");
    help_make_dir(state_dir, "state");
    log_set_level(LOG_ERROR);
    return 0;
}

static void assert_served(uint32_t rfc, const char *text)
{
    struct library_file *f = NULL;
    char bytes[64] = "";
    const struct library_doc *d = help_get(&h, rfc);
    assert_int_equal(library_file_open(h.lib, d, &f), DI_OK);
    assert_true(library_file_read(f, 0, bytes, strlen(text)));
    assert_string_equal(bytes, text);
    library_file_release(f);
    library_doc_unref(d);
}

/* Offers a document that is there, and stores another one, in two steps. */
static void serve_and_store(void)
{
    struct library_part *p = NULL;
    struct sha256 digest;
    struct help_waiter told;
    uint64_t have = 0;
    help_write_text(dir, "rfc1.txt", "one\n");
    help_library_open(&h, dir, state_dir);
    assert_served(1, "one\n");
    sha256_of("two", 3, &digest);
    assert_int_equal(library_part_open(h.lib, 2, &digest, 3, &p, &have), DI_OK);
    assert_int_equal(library_part_append(p, "t", 1), DI_OK);
    library_part_keep(p);
    assert_int_equal(library_part_open(h.lib, 2, &digest, 3, &p, &have), DI_OK);
    assert_int_equal(have, 1);
    assert_int_equal(library_part_append(p, "wo", 2), DI_OK);
    assert_int_equal(library_part_verify(p), DI_OK);
    help_waiter_init(&told);
    library_publish(h.lib, p, "", help_on_published, &told);
    assert_int_equal(help_wait_done(&told), DI_OK);
    assert_true(help_exists(dir, "rfc2.txt"));
    assert_served(2, "two");
    help_library_close(&h);
}

#define DISK_TEST(name) TEST_WITH(name, make_dirs, NULL)

DISK_TEST(documents_are_served_and_stored_without_openat2)
{
    disk.openat2 = EPERM;
    serve_and_store();
}

/* Both with openat2 and, from the first refusal on, without it. */
DISK_TEST(no_path_leads_out_of_the_directory)
{
    static const char *const out[] = {"link",       "to_dir/secret",     "sub/to_dir/secret",
                                      "sub/link",   "../secret",         "sub/../../secret",
                                      "sub/../sub", "sub/to_dir/../far", ""};
    char path[600], outside[300];
    help_write_text(state_dir, "secret", "secret");
    help_write_text(dir, "file", "text");
    (void)snprintf(path, sizeof path, "%s/sub", dir);
    assert_int_equal(mkdir(path, 0755), 0);
    help_write_text(path, "file", "text");
    (void)snprintf(outside, sizeof outside, "%s/secret", state_dir);
    for (int in_sub = 0; in_sub < 2; in_sub++) {
        (void)snprintf(path, sizeof path, "%s/%slink", dir, in_sub ? "sub/" : "");
        assert_int_equal(symlink(outside, path), 0);
        (void)snprintf(path, sizeof path, "%s/%sto_dir", dir, in_sub ? "sub/" : "");
        assert_int_equal(symlink(state_dir, path), 0);
    }
    int dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    for (int refused = 0; refused < 2; refused++) {
        int fd = -1;
        struct file_id id;
        disk.openat2 = refused ? ENOSYS : 0;
        assert_int_equal(beneath_open(dir_fd, "sub/file", &fd, &id), DI_OK);
        assert_int_equal(close(fd), 0);
        assert_int_equal(beneath_stat(dir_fd, "sub/file", &id), DI_OK);
        for (size_t i = 0; i < sizeof out / sizeof out[0]; i++) {
            assert_int_not_equal(beneath_open(dir_fd, out[i], &fd, NULL), DI_OK);
            assert_int_not_equal(beneath_open_write(dir_fd, out[i], &fd, NULL), DI_OK);
            assert_int_not_equal(beneath_stat(dir_fd, out[i], &id), DI_OK);
        }
    }
    assert_int_equal(close(dir_fd), 0);
}

DISK_TEST(documents_are_stored_where_directories_or_files_cannot_be_synced)
{
    static const int refusals[] = {EINVAL, EPERM, ENOSYS, EOPNOTSUPP, EBADF};
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        (void)make_dirs(NULL);
        disk.sync = refusals[i];
        whole_syncs = 0;
        serve_and_store();
        assert_int_equal(whole_syncs > 0, system_watches_files); /* on Linux, in place of it */
    }
}

DISK_TEST(documents_are_stored_where_everybody_may_write)
{
    disk.open_modes = true;
    serve_and_store();
}

DISK_TEST(documents_are_served_and_stored_while_files_are_numbered_anew)
{
    disk.renumbers = true;
    serve_and_store();
    help_library_open(&h, dir, state_dir);
    assert_served(1, "one");
    assert_served(2, "two");
    help_library_close(&h);
}

/* NFS and SMB refuse leases as if somebody wrote to the file. */
DISK_TEST(documents_are_served_where_the_server_gives_no_leases)
{
    disk.type = NFS;
    disk.no_leases = true;
    serve_and_store();
}

DISK_TEST(a_file_is_deleted_where_only_writers_can_lock)
{
    disk.lock_writers = true;
    help_write_text(dir, "part", "half");
    int dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int owner = openat(dir_fd, "part", O_RDWR | O_CLOEXEC);
    assert_int_equal(flock(owner, LOCK_EX), 0);
    assert_int_equal(beneath_delete_unless_locked(dir_fd, "part"), DI_IN_USE);
    assert_int_equal(close(owner), 0);
    assert_int_equal(beneath_delete_unless_locked(dir_fd, "part"), DI_OK);
    assert_false(help_exists(dir, "part"));
    assert_int_equal(close(dir_fd), 0);
}

/* On FUSE syncfs succeeds, but does nothing. */
DISK_TEST(each_file_is_synced_where_the_whole_disk_cannot_be)
{
    enum { COUNT = 40 };
    struct help_waiter told[COUNT];
    struct library_part *part[COUNT];
    disk.type = FUSE;
    help_library_open(&h, dir, state_dir);
    for (uint32_t i = 0; i < COUNT; i++) { /* all are open, so the publisher waits for more */
        struct sha256 digest;
        uint64_t have = 0;
        sha256_of(&i, sizeof i, &digest);
        assert_int_equal(library_part_open(h.lib, i + 1, &digest, sizeof i, &part[i], &have),
                         DI_OK);
        assert_int_equal(library_part_append(part[i], &i, sizeof i), DI_OK);
        assert_int_equal(library_part_verify(part[i]), DI_OK);
    }
    whole_syncs = file_syncs = 0;
    for (size_t i = 0; i < COUNT; i++) {
        help_waiter_init(&told[i]);
        library_publish(h.lib, part[i], "", help_on_published, &told[i]);
    }
    for (size_t i = 0; i < COUNT; i++)
        assert_int_equal(help_wait_done(&told[i]), DI_OK);
    assert_int_equal(file_syncs, COUNT);
    assert_int_equal(whole_syncs, 0);
    help_library_close(&h);
}

static _Thread_local unsigned naps;

void __real_clock_retry_sleep(void);
void __wrap_clock_retry_sleep(void);

void __wrap_clock_retry_sleep(void)
{
    naps++;
    __real_clock_retry_sleep();
}

/* On vfat a second write within two seconds may leave the same times. */
DISK_TEST(a_file_is_not_read_before_a_later_write_would_show)
{
    const int64_t second_ns = 1000000000;
    int64_t now_us = clock_wall_us();
    struct file_id id = {.ctime_ns = now_us / CLOCK_US_PER_S * second_ns};
    file_id_wait_stable(&id);
    assert_true(clock_wall_us() * 1000 - id.ctime_ns >= 2 * second_ns);
    id.ctime_ns -= 2 * second_ns;
    naps = 0;
    file_id_wait_stable(&id);
    assert_int_equal(naps, 0);
}

DISK_TEST(only_disks_that_others_cannot_change_announce_all_changes)
{
    static const struct {
        uint32_t type;
        bool announces;
        const char *name;
    } disks[] = {{0xef53, true, "ext4"},  {0x4d44, true, "vfat"}, {0x01021994, true, "tmpfs"},
                 {NFS, false, "NFS"},     {FUSE, false, "FUSE"},  {0xff534d42, false, "SMB"},
                 {0x12, false, "unknown"}};
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    for (size_t i = 0; i < sizeof disks / sizeof disks[0]; i++) {
        const char *name = NULL;
        disk.type = disks[i].type;
        (void)disk_kind(fd, &name);
        assert_string_equal(name, disks[i].name);
        assert_int_equal(disk_reports_changes(fd), disks[i].announces && system_watches_files);
    }
    assert_int_equal(close(fd), 0);
}

/* The file changes by a name outside the library, so inotify does not tell. */
DISK_TEST(a_remote_disk_below_a_local_library_is_looked_at_again)
{
    char sub[300], inside[320], outside[320];
    struct stat st;
    (void)snprintf(sub, sizeof sub, "%s/sub", dir);
    (void)snprintf(inside, sizeof inside, "%s/rfc1.txt", sub);
    (void)snprintf(outside, sizeof outside, "%s/other", state_dir);
    assert_int_equal(mkdir(sub, 0755), 0);
    help_write_text(sub, "rfc1.txt", "one");
    assert_int_equal(link(inside, outside), 0);
    assert_int_equal(stat(sub, &st), 0);
    disk.type = NFS;
    disk.only = st.st_ino;
    help_library_open(&h, dir, state_dir);
    const size_t from = help_event_count(&h);
    help_write_text(state_dir, "other", "on");
    (void)help_wait_event(&h, HELP_ADDED, 1, from);
    assert_served(1, "on");
    help_library_close(&h);
}

/* ---- SQLite --------------------------------------------------------------------------------- */

static void *no_memory(void *at, size_t len, int prot, int flags, int fd, off_t offset)
{
    (void)at, (void)len, (void)prot, (void)flags, (void)fd, (void)offset;
    errno = EINVAL;
    return MAP_FAILED;
}

TEST_WITH(records_are_kept_without_shared_memory, records_make_dir, NULL)
{
    sqlite3_vfs *vfs = sqlite3_vfs_find(NULL);
    union {
        void *(*map)(void *, size_t, int, int, int, off_t);
        sqlite3_syscall_ptr any;
    } call = {.map = no_memory};
    struct records_loaded l = {0};
    assert_int_equal(vfs->xSetSystemCall(vfs, "mmap", call.any), SQLITE_OK);
    records_keep_one(1);
    records_keep_one(2);
    records_load_at(NOW_S, &l);
    assert_int_equal(l.count, 2);
    free(l.record);
    assert_int_equal(vfs->xSetSystemCall(vfs, "mmap", NULL), SQLITE_OK);
    l = (struct records_loaded){0};
    records_load_at(NOW_S, &l);
    assert_int_equal(l.count, 2);
    free(l.record);
}
