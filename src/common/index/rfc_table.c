/* Finds, creates and frees documents, editions, holders and entries. Pure. */
#include "rfc_table.h"

#include "p2pdi/common/base/array.h"

#include <stdlib.h>
#include <string.h>
#include <utlist.h>

/* The hash key of an edition consists of its number, size and SHA-256. */
#define KEY_START offsetof(struct rfc_edition, rfc)
#define KEY_END (offsetof(struct rfc_edition, sha256) + sizeof(struct sha256))
_Static_assert(KEY_END - KEY_START == 44, "a key with padding cannot be hashed");

void rfc_table_init(struct rfc_table *t)
{
    *t = (struct rfc_table){.is_ordered = true};
    HASH_SET_INIT(&t->documents, struct rfc_document, rfc, 6);
    t->editions = (struct hash_set){
        .key_offset = KEY_START, .key_len = KEY_END - KEY_START, .max_load_eighths = 6};
    HASH_SET_INIT(&t->holders, struct rfc_holder, addr, 6);
    HASH_SET_INIT(&t->entries, struct entry, key, 6);
}

/* Frees an entry without removing it from the hash tables, which rfc_table_fini frees next. */
static void entry_destroy(struct entry *e)
{
    if (--e->edition->refs == 0) {
        free(e->edition->title);
        free(e->edition);
    }
    if (e->key.holder != NULL && --e->key.holder->refs == 0)
        free(e->key.holder);
    free(e);
}

/* Frees by document, which is roughly the order in memory. Hash order would miss the cache. */
void rfc_table_fini(struct rfc_table *t)
{
    for (size_t i = 0; i < t->order_count; i++) {
        struct rfc_document *d = t->order[i];
        struct entry *e, *next;

        if (d == NULL)
            continue;
        if (d->own != NULL)
            entry_destroy(&d->own->entry);
        DL_FOREACH_SAFE2 (d->entries, e, next, doc_next)
            entry_destroy(e);
        free(d);
    }
    hash_set_fini(&t->documents);
    hash_set_fini(&t->editions);
    hash_set_fini(&t->holders);
    hash_set_fini(&t->entries);
    free(t->order);
}

struct entry *rfc_table_find_entry(const struct rfc_table *t, struct rfc_document *d,
                                   struct rfc_holder *h)
{
    struct entry_key key = {d, h};

    return d->entries != NULL ? hash_set_find(&t->entries, &key) : NULL;
}

/* ---- order ----------------------------------------------------------------------------------- */

static int compare_numbers(const void *a, const void *b)
{
    const struct rfc_document *const *x = a, *const *y = b;
    if ((*x)->rfc == (*y)->rfc)
        return 0;
    return (*x)->rfc < (*y)->rfc ? -1 : 1;
}

void rfc_table_sort(struct rfc_table *t)
{
    size_t to = 0;

    if (t->is_ordered && t->order_count == t->documents.count)
        return;
    for (size_t i = 0; i < t->order_count; i++)
        if (t->order[i] != NULL)
            t->order[to++] = t->order[i];
    t->order_count = to;
    if (!t->is_ordered)
        qsort(t->order, t->order_count, sizeof(struct rfc_document *), compare_numbers);
    for (size_t i = 0; i < t->order_count; i++)
        t->order[i]->order_index = i;
    t->is_ordered = true;
}

static void order_append(struct rfc_table *t, struct rfc_document *d)
{
    const struct rfc_document *last = t->order_count > 0 ? t->order[t->order_count - 1] : NULL;

    if (t->order_count > 0 && (last == NULL || last->rfc > d->rfc))
        t->is_ordered = false;
    d->order_index = t->order_count;
    t->order[t->order_count++] = d;
}

static bool order_reserve(struct rfc_table *t)
{
    if (t->order_count == t->order_cap && t->documents.count < t->order_count / 2)
        rfc_table_sort(t);
    return ARRAY_ROOM(t->order, t->order_count, t->order_cap);
}

/* ---- shared objects: created unreferenced, freed with their last reference ------------------- */

static void document_release(struct rfc_table *t, struct rfc_document *d)
{
    if (d == NULL || d->entries != NULL || d->own != NULL || d->pack_count > 0)
        return;
    hash_set_remove(&t->documents, d);
    t->order[d->order_index] = NULL;
    free(d);
}

static struct rfc_document *document_get(struct rfc_table *t, uint32_t rfc)
{
    struct rfc_document *d = hash_set_find(&t->documents, &rfc);

    if (d != NULL || !order_reserve(t))
        return d;
    d = hash_set_add_new(&t->documents, sizeof(*d), &rfc);
    if (d != NULL)
        order_append(t, d);
    return d;
}

static void holder_release(struct rfc_table *t, struct rfc_holder *h)
{
    if (h == NULL || h->refs > 0)
        return;
    hash_set_remove(&t->holders, h);
    free(h);
}

static struct rfc_holder *holder_get(struct rfc_table *t, const struct addr *addr)
{
    struct rfc_holder *h = hash_set_find(&t->holders, addr);

    return h != NULL ? h : hash_set_add_new(&t->holders, sizeof(*h), addr);
}

static void edition_release(struct rfc_table *t, struct rfc_edition *ed)
{
    if (ed == NULL || ed->refs > 0)
        return;
    hash_set_remove(&t->editions, ed);
    free(ed->title);
    free(ed);
}

/*
 * Checks the edition of the document's first entry first. It usually matches, which avoids the
 * cache misses of a hash lookup.
 */
static struct rfc_edition *edition_find(const struct rfc_table *t, const struct rfc_document *d,
                                        const char *key)
{
    const struct entry *e = d->own != NULL ? &d->own->entry : d->entries;

    if (e == NULL && d->pack_count == 0)
        return NULL;
    if (e != NULL && memcmp((const char *)e->edition + KEY_START, key, KEY_END - KEY_START) == 0)
        return e->edition;
    return hash_set_find(&t->editions, key);
}

static enum di_err edition_get(struct rfc_table *t, const struct rfc_document *d,
                               const struct rfc_entry *row, struct rfc_edition **out)
{
    const struct rfc_edition wanted = {.rfc = row->rfc, .attrs = row->attrs};
    const char *key = (const char *)&wanted + KEY_START;

    *out = edition_find(t, d, key);
    if (*out != NULL)
        return DI_OK;
    *out = hash_set_add_new(&t->editions, sizeof(**out), key);
    if (*out == NULL)
        return DI_NOMEM;
    (*out)->attrs = row->attrs;
    (*out)->title = strndup(row->title != NULL ? row->title : "", RFC_TITLE_SIZE - 1);
    return (*out)->title != NULL ? DI_OK : DI_NOMEM; /* the caller releases the edition */
}

/*
 * Our own title overrides any other; a learned title is used only if there is none. Sets *changed
 * if the title changed.
 */
static enum di_err edition_retitle(struct rfc_edition *ed, const struct rfc_entry *row,
                                   bool *changed)
{
    const char *title = row->title != NULL ? row->title : "";

    if (title[0] == '\0' || (!row->own && ed->title[0] != '\0') ||
        strncmp(ed->title, title, RFC_TITLE_SIZE - 1) == 0)
        return DI_OK;

    char *copy = strndup(title, RFC_TITLE_SIZE - 1);

    if (copy == NULL)
        return DI_NOMEM;
    free(ed->title);
    ed->title = copy;
    *changed = true;
    return DI_OK;
}

/* ---- references from packs ------------------------------------------------------------------- */

enum di_err rfc_table_hold_edition(struct rfc_table *t, const struct rfc_entry *row,
                                   struct rfc_edition **out)
{
    struct rfc_document *d = document_get(t, row->rfc);
    bool is_changed = false;

    *out = NULL;
    if (d == NULL || edition_get(t, d, row, out) != DI_OK ||
        edition_retitle(*out, row, &is_changed) != DI_OK) {
        edition_release(t, *out);
        document_release(t, d);
        return DI_NOMEM;
    }
    (*out)->refs++;
    d->pack_count++;
    return DI_OK;
}

void rfc_table_release_edition(struct rfc_table *t, struct rfc_edition *ed)
{
    struct rfc_document *d = hash_set_find(&t->documents, &ed->rfc);

    ed->refs--;
    d->pack_count--;
    edition_release(t, ed);
    document_release(t, d);
}

struct rfc_holder *rfc_table_hold_holder(struct rfc_table *t, const struct addr *addr)
{
    struct rfc_holder *h = holder_get(t, addr);

    if (h != NULL)
        h->refs++;
    return h;
}

void rfc_table_release_holder(struct rfc_table *t, struct rfc_holder *h)
{
    h->refs--;
    holder_release(t, h);
}

void rfc_table_increment_live(struct rfc_table *t, struct rfc_document *d)
{
    if (d->live_count++ == 0)
        t->live_documents++;
}

void rfc_table_decrement_live(struct rfc_table *t, struct rfc_document *d)
{
    if (--d->live_count == 0)
        t->live_documents--;
}

/* ---- entries --------------------------------------------------------------------------------- */

/* Creates an entry, which starts as withdrawn. Returns NULL if out of memory. */
static struct entry *entry_new(struct rfc_table *t, struct rfc_document *d, struct rfc_holder *h,
                               struct rfc_edition *ed)
{
    struct entry *e = NULL;

    if (h != NULL)
        e = hash_set_add_new(&t->entries, sizeof(*e), &(struct entry_key){d, h});
    else if ((d->own = calloc(1, sizeof(*d->own))) != NULL)
        e = &d->own->entry;
    if (e == NULL)
        return NULL;
    ed->refs++;
    e->key.document = d;
    e->edition = ed;
    e->is_withdrawn = true;
    if (h != NULL) {
        h->refs++;
        DL_APPEND2(d->entries, e, doc_prev, doc_next);
    }
    return e;
}

static struct entry *find_existing_entry(const struct rfc_table *t, struct rfc_document *d,
                                         struct rfc_holder *h)
{
    if (h != NULL)
        return rfc_table_find_entry(t, d, h);
    return d->own != NULL ? &d->own->entry : NULL;
}

enum di_err rfc_table_put(struct rfc_table *t, const struct rfc_entry *row, struct entry **out,
                          bool *is_changed)
{
    struct rfc_document *d = document_get(t, row->rfc);
    struct rfc_holder *h = NULL;
    struct rfc_edition *ed = NULL;
    struct entry *e = NULL;

    *is_changed = false;
    if (d == NULL || edition_get(t, d, row, &ed) != DI_OK)
        goto no_memory;
    if (!row->own && (h = holder_get(t, &row->holder)) == NULL)
        goto no_memory;
    if (edition_retitle(ed, row, is_changed) != DI_OK)
        goto no_memory;
    if (row->own)
        ed->attrs = row->attrs;
    e = find_existing_entry(t, d, h);
    if (e == NULL && (e = entry_new(t, d, h, ed)) == NULL)
        goto no_memory;
    if (e->edition != ed) {
        struct rfc_edition *old = e->edition;

        e->edition = ed;
        ed->refs++;
        old->refs--;
        edition_release(t, old);
        *is_changed = true;
    }
    *out = e;
    return DI_OK;

no_memory:
    holder_release(t, h);
    edition_release(t, ed);
    document_release(t, d);
    return DI_NOMEM;
}

void rfc_table_remove(struct rfc_table *t, struct entry *e)
{
    struct rfc_document *d = e->key.document;
    struct rfc_holder *h = e->key.holder;
    struct rfc_edition *ed = e->edition;

    if (h != NULL) {
        hash_set_remove(&t->entries, e);
        DL_DELETE2(d->entries, e, doc_prev, doc_next);
        h->refs--;
    } else {
        d->own = NULL;
    }
    free(e);
    ed->refs--;
    edition_release(t, ed);
    holder_release(t, h);
    document_release(t, d);
}
