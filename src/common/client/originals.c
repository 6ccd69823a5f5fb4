/*
 * Records which servers speak only the one-line form, and the lengths and digests of their
 * documents. Any thread.
 */
#include "p2pdi/common/client/originals.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/thread.h"

#include <stdlib.h>

#define SERVERS_MAX 1024 /* further servers are treated as p2pdi; an RS may list any number */

struct cached_document {
    uint32_t rfc;
    struct rfc_attrs attrs;
};

struct original_server {
    struct addr addr;
    bool is_original; /* according to the RS or the user */
    bool is_p2pdi;    /* the server responded like p2pdi */
    struct cached_document *documents;
    size_t count, cap;
};

struct originals {
    bool reads_documents;
    struct lock lock;
    struct original_server *servers; /* guarded by lock, like the fields below */
    size_t count, cap;
};

enum di_err originals_new(bool reads_documents, struct originals **out)
{
    struct originals *o = calloc(1, sizeof(*o));
    if (o == NULL)
        return DI_NOMEM;
    o->reads_documents = reads_documents;
    lock_init(&o->lock);
    *out = o;
    return DI_OK;
}

void originals_free(struct originals *o)
{
    if (o == NULL)
        return;
    for (size_t i = 0; i < o->count; i++)
        free(o->servers[i].documents);
    free(o->servers);
    lock_fini(&o->lock);
    free(o);
}

static struct original_server *find_locked(struct originals *o, const struct addr *a)
{
    lock_assert_held(&o->lock);
    for (size_t i = 0; i < o->count; i++)
        if (addr_equal(&o->servers[i].addr, a))
            return &o->servers[i];
    return NULL;
}

void originals_record_protocol(struct originals *o, const struct addr *a, bool is_original)
{
    lock_acquire(&o->lock);
    struct original_server *s = find_locked(o, a);
    if (s == NULL && is_original && o->count < SERVERS_MAX &&
        ARRAY_ROOM(o->servers, o->count, o->cap)) {
        s = &o->servers[o->count++];
        *s = (struct original_server){.addr = *a};
    }
    if (s != NULL)
        s->is_original = is_original;
    lock_release(&o->lock);
}

bool originals_uses_line_form(struct originals *o, const struct addr *a)
{
    lock_acquire(&o->lock);
    const struct original_server *s = find_locked(o, a);
    bool has = s != NULL && s->is_original && !s->is_p2pdi;
    lock_release(&o->lock);
    return has;
}

void originals_mark_framed(struct originals *o, const struct addr *a)
{
    lock_acquire(&o->lock);
    struct original_server *s = find_locked(o, a);
    if (s != NULL)
        s->is_p2pdi = true;
    lock_release(&o->lock);
}

static struct cached_document *find_document(const struct original_server *s, uint32_t rfc)
{
    for (size_t i = 0; s != NULL && i < s->count; i++)
        if (s->documents[i].rfc == rfc)
            return &s->documents[i];
    return NULL;
}

bool originals_lookup_doc_attrs(struct originals *o, const struct addr *a, uint32_t rfc,
                                struct rfc_attrs *out)
{
    *out = (struct rfc_attrs){0};
    lock_acquire(&o->lock);
    const struct cached_document *d = find_document(find_locked(o, a), rfc);
    if (d != NULL)
        *out = d->attrs;
    lock_release(&o->lock);
    return d != NULL || !o->reads_documents;
}

void originals_cache_doc_attrs(struct originals *o, const struct addr *a, uint32_t rfc,
                               const struct rfc_attrs *f)
{
    lock_acquire(&o->lock);
    struct original_server *s = find_locked(o, a);
    struct cached_document *d = find_document(s, rfc);
    if (d == NULL && s != NULL && ARRAY_ROOM(s->documents, s->count, s->cap))
        d = &s->documents[s->count++];
    if (d != NULL)
        *d = (struct cached_document){.rfc = rfc, .attrs = *f};
    lock_release(&o->lock);
}
