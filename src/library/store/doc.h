/* A document of the library: what library.h shows of it and what only the library knows. */
#ifndef P2PDI_STORE_DOC_H
#define P2PDI_STORE_DOC_H

#include "hash_file.h"
#include "names.h"

#include "p2pdi/common/base/hash.h"
#include "p2pdi/library/store/library.h"

#include <stdatomic.h>

struct library_file;

/* Immutable but for the fields that say otherwise; freed with the last reference. */
struct doc {
    struct library_doc shown; /* first: outsiders hold a pointer to it */
    atomic_uint refs;
    _Atomic(const char *) mime; /* NULL until library_doc_mime has read the text */
    uint32_t key;               /* of the table: doc_key */
    enum name_rank rank;
    struct file_id id;
    const char *name;
    bool hidden; /* being published: its file still has the hidden name of a part */

    /* the library thread's own */
    uint32_t seen; /* the last scan that saw it */
    bool to_close; /* published; inotify has not told yet that we closed the file */

    /* guarded by the table's lock */
    bool listed;               /* in the table now */
    struct library_file *file; /* kept open; only while listed */
    UT_hash_handle hh;

    char text[]; /* title NUL name NUL */
};

static inline uint32_t doc_key(uint32_t rfc, enum library_format f)
{
    return rfc << 2 | (uint32_t)f;
}
_Static_assert(LIBRARY_FORMATS <= 4 && RFC_NUMBER_MAX < UINT32_MAX >> 2, "doc_key does not fit");

static inline struct doc *doc_of(const struct library_doc *shown)
{
    union {
        const struct library_doc *shown;
        struct doc *whole;
    } d = {.shown = shown};
    return d.whole;
}

/* A document with one reference, of a file that was hashed. Copies all. NULL: out of memory. */
struct doc *doc_new(const char *name, const struct doc_name *parsed, const struct hashed *h,
                    const char *title);
struct doc *doc_ref(struct doc *d);
/*
 * Is that the file of d, with the same size and mtime? The ctime may differ, since renaming changes
 * it.
 */
bool doc_is_file(const struct doc *d, const struct file_id *id);

#endif
