/*
 * Files of the library's directory. Only regular files are opened, and by the functions beneath_*
 * only those beneath the directory: they follow no link. Any thread.
 */
#ifndef P2PDI_FS_BENEATH_H
#define P2PDI_FS_BENEATH_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/text.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#define BENEATH_FILE_MAX (UINT64_C(256) << 20) /* larger files are not documents */

/* Tells one state of a file from another without reading it. */
struct file_id {
    uint64_t inode; /* file_id_equal ignores it: some disks renumber inodes while we run */
    uint64_t size_bytes;
    int64_t mtime_ns;
    int64_t ctime_ns;
};

bool file_id_equal(const struct file_id *a, const struct file_id *b);
void file_id_from_stat(const struct stat *st, struct file_id *out);
/* Is the open file fd the same file as the one with the state `now`? opened: fd's earlier state. */
bool file_is_same(int fd, const struct file_id *opened, const struct file_id *now);
/*
 * Waits until any further write would change the file's times. Call it between taking the id and
 * reading. Timestamps have steps of up to 10 ms, on some disks of two seconds, so a second write
 * within one step would go unnoticed.
 */
void file_id_settle(const struct file_id *id);
/*
 * Makes sure that peers hash a file again. If the file still has the size and times of `old`, adds
 * FILE_MARK_NS to its mtime. That happens on FAT and sshfs, where the ctime is always the mtime.
 * Returns false if the file cannot be marked.
 */
#define FILE_MARK_NS INT64_C(2000000000) /* the step of timestamps on FAT */
bool file_mark_changed(int dir_fd, const char *path, const struct file_id *old);
/*
 * Has anybody opened the file for writing, or mapped it? A write under way, and stores through a
 * mapping, need not show in the file's times. fd: opened for reading only.
 */
enum file_writers {
    FILE_NO_WRITER,
    FILE_HAS_WRITER,
    FILE_WRITERS_UNKNOWN, /* it is another user's file, or the disk does not tell */
};
enum file_writers file_find_writers(int fd);

/* Reads len bytes at offset, or fewer at the end of the file. *got: how many. */
enum di_err file_read(int fd, uint64_t offset, void *out, size_t len, size_t *got) DI_MUST_CHECK;
/* Writes len bytes at offset. After a failure some of them may be in the file. */
enum di_err file_write(int fd, uint64_t offset, const void *bytes, size_t len) DI_MUST_CHECK;

/*
 * name may be a path to a file in a subdirectory; no part of it may be a link.
 *
 * Opens for reading. *id (may be NULL): the state at that moment. DI_INVALID: a link, or not a
 * regular file.
 */
enum di_err beneath_open(int dir_fd, const char *name, int *out_fd, struct file_id *id)
    DI_MUST_CHECK;
/*
 * Makes the file, or opens it if it is ours alone, for reading and writing, and locks it (flock). A
 * new one gets the mode of any other new file: the umask or the directory's default ACL decides.
 * DI_IN_USE: somebody else holds the lock. DI_NOT_FOUND: the lock's last holder has just deleted or
 * renamed it. DI_INVALID: no regular file. DI_ACCESS: others may write to it.
 */
enum di_err beneath_open_write(int dir_fd, const char *name, int *out_fd, struct file_id *id)
    DI_MUST_CHECK;
/* Gets the file's state without opening it. DI_INVALID: no regular file. DI_LIMIT: too large. */
enum di_err beneath_stat(int dir_fd, const char *name, struct file_id *id) DI_MUST_CHECK;
/*
 * Reads a whole file; free *bytes, which is NULL after an error. Errors as beneath_open. DI_LIMIT:
 * it has more than max_bytes.
 */
enum di_err beneath_read(int dir_fd, const char *path, uint64_t max_bytes, char **bytes,
                         struct file_id *id) DI_MUST_CHECK;
/*
 * Writes a file into the directory work_fd, syncs it, and renames it to `name` in dir_fd, in place of
 * what is there. *id: its state then. DI_IN_USE: another process is doing the same.
 */
enum di_err beneath_store(int work_fd, int dir_fd, const char *name, struct slice bytes,
                          struct file_id *id) DI_MUST_CHECK;
/*
 * Deletes the name, whatever it is, unless it is a file that somebody has locked (flock):
 * DI_IN_USE. If we cannot tell, for want of descriptors say, it stays.
 */
enum di_err beneath_delete_unowned(int dir_fd, const char *name);

/*
 * A library may consist of links to documents that are elsewhere. But a link can lead to anything,
 * and whoever unpacks an archive may get links that he never saw. So the rule is: a link is
 * followed only to a regular file whose own heading says that it is that RFC. listing.c checks the
 * heading. Later the file is served only while it is the one that was checked (doc_table.c).
 *
 * As beneath_stat, but follows links. *is_link: it did, so the file may be anywhere. DI_INVALID:
 * what is there, or where the link leads, is no regular file. DI_ACCESS: it may not be read.
 */
enum di_err linked_stat(int dir_fd, const char *path, struct file_id *id, bool *is_link)
    DI_MUST_CHECK;
/* As beneath_open, but follows links. Never opens a device, a FIFO or the like. */
enum di_err linked_open(int dir_fd, const char *path, int *out_fd, struct file_id *id)
    DI_MUST_CHECK;

#endif
