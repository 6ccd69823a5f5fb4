/*
 * File access in the library's directory. Only regular files are opened. The beneath_* functions do
 * not follow symbolic links, so they only reach files beneath the directory. Any thread.
 */
#ifndef P2PDI_FS_BENEATH_H
#define P2PDI_FS_BENEATH_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/text.h"

#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#define BENEATH_FILE_MAX (UINT64_C(256) << 20) /* larger files are not documents */

/* Identifies a version of a file without reading it. */
struct file_id {
    uint64_t inode; /* ignored by file_id_equal: some file systems renumber inodes at run time */
    uint64_t size_bytes;
    int64_t mtime_ns;
    int64_t ctime_ns;
};

bool file_id_equal(const struct file_id *a, const struct file_id *b);
/* Hashes the fields that file_id_equal compares. Never returns 0. The result is stored in caches. */
int64_t file_id_stamp(const struct file_id *id);
void file_id_from_stat(const struct stat *st, struct file_id *out);
/* Is `fd` still the file described by `now`? `opened` is the id that `fd` had when opened. */
bool file_is_same(int fd, const struct file_id *opened, const struct file_id *now);
/*
 * Waits until any further write would change the file's timestamps. Call it between getting the id
 * and reading. Timestamp granularity is up to 10 ms, and two seconds on some file systems, so a
 * second write within one tick would go unnoticed.
 */
void file_id_wait_stable(const struct file_id *id);
/*
 * Ensures that peers rehash a changed file: if its size and timestamps still equal `old`, adds
 * FILE_MARK_NS to its mtime. This is needed on FAT and sshfs, where the ctime always equals the
 * mtime. Returns false if the mtime cannot be set.
 */
#define FILE_MARK_NS INT64_C(2000000000) /* timestamp granularity on FAT */
bool file_mark_changed(int dir_fd, const char *path, const struct file_id *old);
/*
 * Whether any process has the file open for writing, or has mapped it. A write in progress, or a
 * store through a mapping, may not show in the file's timestamps. `fd` must be open read-only.
 */
enum file_writers {
    FILE_NO_WRITER,
    FILE_HAS_WRITER,
    FILE_WRITERS_UNKNOWN, /* another user's file, or the file system cannot report it */
};
enum file_writers file_find_writers(int fd);

/* Reads len bytes at offset, or fewer at the end of the file. Sets *got to the number read. */
enum di_err file_read(int fd, uint64_t offset, void *out, size_t len, size_t *got);
/* Writes len bytes at offset. After a failure some of them may be in the file. */
enum di_err file_write(int fd, uint64_t offset, const void *bytes, size_t len);

/*
 * Opens a file for reading, and stores its current state in *id unless that is NULL. Returns
 * DI_INVALID for a link or anything else that is not a regular file.
 *
 * In the beneath_* functions, `name` may be a path into a subdirectory; no component may be a link.
 */
enum di_err beneath_open(int dir_fd, const char *name, int *out_fd, struct file_id *id);
/*
 * Opens a file for reading and writing, and locks it (flock). Creates the file if necessary; an
 * existing one must be exclusively ours. A new file's mode follows the umask or the directory's
 * default ACL. Errors:
 *    DI_IN_USE     the file is already locked
 *    DI_NOT_FOUND  the lock's previous holder has just deleted or renamed it
 *    DI_INVALID    it is not a regular file
 *    DI_ACCESS     others may write to it
 */
enum di_err beneath_open_write(int dir_fd, const char *name, int *out_fd, struct file_id *id);
/* Gets the file's state without opening it. DI_INVALID: not a regular file. DI_LIMIT: too large. */
enum di_err beneath_stat(int dir_fd, const char *name, struct file_id *id);
/*
 * Reads a whole file. The caller frees *bytes, which is NULL after an error. Returns DI_LIMIT if
 * the file exceeds max_bytes; other errors are as for beneath_open.
 */
enum di_err beneath_read(int dir_fd, const char *path, uint64_t max_bytes, char **bytes,
                         struct file_id *id);
/*
 * Writes a file in the directory work_fd, syncs it, and renames it to `name` in dir_fd, replacing
 * any existing file. Sets *id to its final state. DI_IN_USE: another process is doing the same.
 * Whatever the umask, users who may write to dir_fd can read the file.
 */
enum di_err beneath_write_atomic(int work_fd, int dir_fd, const char *name, struct slice bytes,
                                 struct file_id *id);
/*
 * Unlinks `name`, whatever its type. Returns DI_IN_USE instead if it is a locked file (flock). If
 * that cannot be determined, e.g. when out of descriptors, the file is not deleted.
 */
enum di_err beneath_delete_unless_locked(int dir_fd, const char *name);

/*
 * Like beneath_stat, but follows links. Sets *is_link if it did; the file may then be anywhere.
 * DI_INVALID: the file, or the link's target, is not a regular file. DI_ACCESS: it is not readable.
 *
 * A library may consist of links to documents stored elsewhere. But a link can point to anything,
 * and unpacking an archive may create links that the user never saw. So a link is only followed to
 * a regular file whose heading identifies it as the expected RFC (checked in listing.c). The file
 * is served only as long as it has not been replaced since that check (doc_table.c).
 */
enum di_err file_stat_follow_links(int dir_fd, const char *path, struct file_id *id, bool *is_link);
/*
 * Does the path lead to a non-empty file that we may not read? It may be another user's private
 * copy, and nothing shows that it is wrong, so it is replaced only if the user names its RFC.
 */
bool file_is_private(int dir_fd, const char *path);
/* Like beneath_open, but follows links. Never opens a device, a FIFO or another special file. */
enum di_err file_open_follow_links(int dir_fd, const char *path, int *out_fd, struct file_id *id);

#endif
