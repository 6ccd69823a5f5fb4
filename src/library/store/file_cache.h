/*
 * Open files of documents that were served lately, and the bytes of small ones that are served
 * often. Functions marked _locked are called under the lock of the table of documents and make no
 * system call. A file that leaves the cache is returned, to be released (library_file_release)
 * after unlocking.
 */
#ifndef P2PDI_STORE_FILE_CACHE_H
#define P2PDI_STORE_FILE_CACHE_H

#include "doc.h"

struct library_file {
    atomic_uint refs; /* users, and the cache while doc is set */
    int fd;
    struct sha256 sha256;
    struct file_id id;         /* of what was hashed */
    _Atomic(int64_t) ctime_ns; /* of the latest state that is known to have that text */
    atomic_bool hidden;        /* it will be renamed, which changes its ctime */
    atomic_bool changed;       /* it has another text, or somebody can write one at any moment */
    _Atomic(void *) bytes;     /* set once, under the table's lock */

    /* guarded by the table's lock */
    struct doc *doc; /* not referenced: it holds us while listed; NULL: not in the cache */
    struct library_file *prev, *next;
    unsigned hits; /* how often the cache has handed it out, up to what counts as often */
};

struct file_cache {
    struct library_file *list; /* the most recently used first */
    size_t count, count_max;
    size_t bytes; /* in memory */
};

/* A quarter of the descriptors that the process may have open, within these bounds. */
size_t file_quarter(size_t least, size_t most);
/* Sets the bound from the limit on descriptors. */
void file_cache_init(struct file_cache *fc);
/* A file of d with one reference; takes fd. NULL: out of memory, fd is closed. */
struct library_file *file_new(const struct doc *d, int fd);
/* Makes the next check compare the text, though the file's times are those of what was hashed. */
void file_doubt(struct library_file *f);
/*
 * Does the file have the text that was hashed? One system call, unless its ctime changed: then the
 * text is hashed again.
 */
bool file_is_as_hashed(struct library_file *f);
/* The cached file of d with a reference for the caller, or NULL. */
struct library_file *file_cache_get_locked(struct file_cache *fc, struct doc *d);
/* Makes f the cached file of d, which has none. Returns a file that had to make room, or NULL. */
struct library_file *file_cache_put_locked(struct file_cache *fc, struct doc *d,
                                           struct library_file *f) DI_MUST_CHECK;
/* Takes d's file out and returns it (may be NULL). */
struct library_file *file_cache_drop_locked(struct file_cache *fc, struct doc *d) DI_MUST_CHECK;
/* Is f small, asked for often, not in memory yet, and is there room for it? */
bool file_cache_wants_bytes_locked(const struct file_cache *fc, const struct library_file *f);

#endif
