/*
 * Stores byte ranges from the end of a document, while its part grows from the start. They go into
 * an unnamed file, so nothing is left behind if the process dies. The part never has a hole: it
 * holds a prefix of the document, all of it hashed. Any thread.
 */
#include "library_impl.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <unistd.h>

struct library_ranges {
    uint64_t size_bytes;
    int fd;
    atomic_uint refs;
    _Atomic(uint64_t) written_bytes, appended_bytes;
};

/* Is there disk space for two copies of the document? The ranges stay until copied to the part. */
static bool has_disk_space(const struct library *lib, uint64_t size_bytes)
{
    struct statvfs fs;
    return fstatvfs(lib->dir_fd, &fs) == 0 && (uint64_t)fs.f_bavail * fs.f_frsize / 2 > size_bytes;
}

struct library_ranges *library_ranges_new(struct library *lib, uint64_t size_bytes)
{
    if (!has_disk_space(lib, size_bytes))
        return NULL;
    struct library_ranges *t = calloc(1, sizeof *t);
    if (t == NULL)
        return NULL;
    t->size_bytes = size_bytes;
    atomic_init(&t->refs, 1);
    t->fd = system_open_unnamed(lib->dir_fd);
    if (t->fd >= 0)
        return t;
    free(t);
    return NULL;
}

struct library_ranges *library_ranges_ref(struct library_ranges *t)
{
    if (t != NULL)
        atomic_fetch_add(&t->refs, 1);
    return t;
}

uint64_t library_ranges_unref(struct library_ranges *t)
{
    if (t == NULL || atomic_fetch_sub(&t->refs, 1) != 1)
        return 0;
    uint64_t unused = atomic_load(&t->written_bytes) - atomic_load(&t->appended_bytes);
    (void)close(t->fd);
    free(t);
    return unused;
}

enum di_err library_ranges_write(struct library_ranges *t, uint64_t offset, const void *bytes,
                                 size_t len)
{
    if (offset > t->size_bytes || len > t->size_bytes - offset)
        return DI_LIMIT;
    enum di_err err = file_write(t->fd, offset, bytes, len);
    if (err == DI_OK)
        atomic_fetch_add(&t->written_bytes, len);
    return err;
}

enum di_err library_part_append_ranges(struct library_part *p, struct library_ranges *t,
                                       uint64_t *appended)
{
    uint64_t before = p->stored_bytes;
    enum di_err err = part_extend(p, t->fd, p->size_bytes);
    *appended = p->stored_bytes - before;
    atomic_fetch_add(&t->appended_bytes, *appended);
    return err;
}
