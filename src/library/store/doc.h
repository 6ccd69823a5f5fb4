/* A document of the library: the public part from library.h, and the private fields. */
#ifndef P2PDI_STORE_DOC_H
#define P2PDI_STORE_DOC_H

#include "hash_file.h"
#include "names.h"

#include "p2pdi/common/base/hash.h"
#include "p2pdi/library/store/library.h"

#include <stdatomic.h>

struct library_file;

/* Immutable except where noted; freed when the last reference is dropped. */
struct doc {
    struct library_doc pub; /* the public part; must be first, for the cast in doc_from_public */
    atomic_uint refs;
    _Atomic(const char *) mime; /* NULL until library_doc_mime has read the text */
    uint32_t key;               /* key in the table of documents, from doc_key */
    enum name_rank rank;
    struct file_id id;
    const char *name;
    bool
        has_hidden_name; /* the document is being published, and still has its part's hidden name */

    /* The next two fields are used only by the library's thread. */
    uint32_t last_scan_number; /* the number of the last scan that found the file */
    /* We published the file, and the inotify event for our own close is still pending. */
    bool expects_close_event;

    /* The next two fields are guarded by the table's lock. */
    bool is_listed;            /* the document is in the table */
    struct library_file *file; /* the cached open file; NULL unless listed */
    UT_hash_handle hh;

    char strings[]; /* title NUL name NUL */
};

static inline uint32_t doc_key(uint32_t rfc, enum library_format f)
{
    return rfc << 2 | (uint32_t)f;
}
static_assert(LIBRARY_FORMATS <= 4 && RFC_NUMBER_MAX < UINT32_MAX >> 2,
              "doc_key is too small for the RFC number and format");

static inline struct doc *doc_from_public(const struct library_doc *shown)
{
    union {
        const struct library_doc *shown;
        struct doc *whole;
    } d = {.shown = shown};
    return d.whole;
}

/*
 * Creates a document for a hashed file, with one reference. Copies its arguments. Returns NULL if
 * out of memory.
 */
struct doc *doc_new(const char *name, const struct doc_name *parsed, const struct hash_result *h,
                    const char *title);
struct doc *doc_ref(struct doc *d);
/* Does id have the size and mtime of d's file? The ctime may differ: a rename changes it. */
bool doc_matches_file(const struct doc *d, const struct file_id *id);

#endif
