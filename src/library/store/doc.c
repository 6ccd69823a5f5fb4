/* Documents and their references. Any thread. */
#include "doc.h"

#include <stdlib.h>
#include <string.h>

struct doc *doc_new(const char *name, const struct doc_name *parsed, const struct hash_result *h,
                    const char *title)
{
    size_t title_size = strlen(title) + 1;
    size_t name_size = strlen(name) + 1;
    struct doc *d = calloc(1, sizeof *d + title_size + name_size);
    if (d == NULL)
        return NULL;
    memcpy(d->strings, title, title_size);
    memcpy(d->strings + title_size, name, name_size);
    d->pub = (struct library_doc){
        .rfc = parsed->rfc,
        .format = (uint8_t)parsed->format,
        .size_bytes = h->id.size_bytes,
        .sha256 = h->sha256,
        .mtime_s = h->id.mtime_ns / INT64_C(1000000000),
        .title = d->strings,
    };
    d->refs = 1;
    d->key = doc_key(parsed->rfc, parsed->format);
    d->rank = parsed->rank;
    d->id = h->id;
    d->name = d->strings + title_size;
    return d;
}

struct doc *doc_ref(struct doc *d)
{
    (void)atomic_fetch_add_explicit(&d->refs, 1, memory_order_relaxed);
    return d;
}

bool doc_matches_file(const struct doc *d, const struct file_id *id)
{
    struct file_id hashed = d->id;
    hashed.ctime_ns = id->ctime_ns;
    return file_id_equal(id, &hashed);
}

void library_doc_unref(const struct library_doc *doc)
{
    if (doc == NULL)
        return;
    struct doc *d = doc_from_public(doc);
    if (atomic_fetch_sub_explicit(&d->refs, 1, memory_order_acq_rel) == 1)
        free(d);
}
