/* Finds, creates and frees documents, editions, holders and entries. Pure. */
#include "rfc_table.h"

#include "p2pdi/common/base/array.h"

#include <stdlib.h>
#include <string.h>
#include <utlist.h>

/* The hash key of an edition consists of its number, size and SHA-256. */
#define KEY_START offsetof(struct rfc_edition, rfc)
#define KEY_END (offsetof(struct rfc_edition, sha256) + sizeof(struct sha256))
static_assert(KEY_END - KEY_START == 44, "a key with padding cannot be hashed");

void rfc_table_init(struct rfc_table *t)
{
    *t = (struct rfc_table){.is_sorted = true};
    HASH_SET_INIT(&t->documents, struct rfc_document, rfc, 6);
    t->editions = (struct hash_set){
        .key_offset = KEY_START, .key_len = KEY_END - KEY_START, .max_load_eighths = 6};
    HASH_SET_INIT(&t->holders, struct rfc_holder, addr, 6);
    HASH_SET_INIT(&t->entries, struct table_entry, key, 6);
}

/* Frees an entry without removing it from the hash tables, which rfc_table_fini frees next. */
static void entry_destroy(struct table_entry *e)
{
    if (--e->edition->refs == 0) {
        free(e->edition->title);
        free(e->edition);
    }
    if (e->key.holder != NULL && --e->key.holder->refs == 0)
        free(e->key.holder);
    free(e);
}

/* Frees by document, which roughly follows memory order. Hash order would cause cache misses. */
void rfc_table_fini(struct rfc_table *t)
{
    for (size_t i = 0; i < t->sorted_count; i++) {
        struct rfc_document *d = t->sorted_documents[i];
        struct table_entry *e, *next;

        if (d == NULL)
            continue;
        if (d->own_entry != NULL)
            entry_destroy(&d->own_entry->entry);
        DL_FOREACH_SAFE2 (d->entries, e, next, doc_next)
            entry_destroy(e);
        free(d);
    }
    hash_set_fini(&t->documents);
    hash_set_fini(&t->editions);
    hash_set_fini(&t->holders);
    hash_set_fini(&t->entries);
    free(t->sorted_documents);
}

struct table_entry *rfc_table_find_entry(const struct rfc_table *t, struct rfc_document *d,
                                         struct rfc_holder *h)
{
    struct entry_key key = {d, h};

    return d->entries != NULL ? hash_set_find(&t->entries, &key) : NULL;
}

/* ---- sorting --------------------------------------------------------------------------------- */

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

    if (t->is_sorted && t->sorted_count == t->documents.count)
        return;
    for (size_t i = 0; i < t->sorted_count; i++)
        if (t->sorted_documents[i] != NULL)
            t->sorted_documents[to++] = t->sorted_documents[i];
    t->sorted_count = to;
    if (!t->is_sorted)
        qsort(t->sorted_documents, t->sorted_count, sizeof(struct rfc_document *), compare_numbers);
    for (size_t i = 0; i < t->sorted_count; i++)
        t->sorted_documents[i]->sorted_index = i;
    t->is_sorted = true;
}

static void append_document(struct rfc_table *t, struct rfc_document *d)
{
    const struct rfc_document *last =
        t->sorted_count > 0 ? t->sorted_documents[t->sorted_count - 1] : NULL;

    if (t->sorted_count > 0 && (last == NULL || last->rfc > d->rfc))
        t->is_sorted = false;
    d->sorted_index = t->sorted_count;
    t->sorted_documents[t->sorted_count++] = d;
}

static bool reserve_document_slot(struct rfc_table *t)
{
    if (t->sorted_count == t->sorted_cap && t->documents.count < t->sorted_count / 2)
        rfc_table_sort(t);
    return ARRAY_ROOM(t->sorted_documents, t->sorted_count, t->sorted_cap);
}

/* ---- shared objects: created unreferenced, freed with their last reference ------------------- */

static void document_free_if_unused(struct rfc_table *t, struct rfc_document *d)
{
    if (d == NULL || d->entries != NULL || d->own_entry != NULL || d->pack_count > 0)
        return;
    hash_set_remove(&t->documents, d);
    t->sorted_documents[d->sorted_index] = NULL;
    free(d);
}

static struct rfc_document *document_find_or_add(struct rfc_table *t, uint32_t rfc)
{
    struct rfc_document *d = hash_set_find(&t->documents, &rfc);

    if (d != NULL || !reserve_document_slot(t))
        return d;
    d = hash_set_add_new(&t->documents, sizeof(*d), &rfc);
    if (d != NULL)
        append_document(t, d);
    return d;
}

static void holder_free_if_unused(struct rfc_table *t, struct rfc_holder *h)
{
    if (h == NULL || h->refs > 0)
        return;
    hash_set_remove(&t->holders, h);
    free(h);
}

static struct rfc_holder *holder_find_or_add(struct rfc_table *t, const struct addr *addr)
{
    struct rfc_holder *h = hash_set_find(&t->holders, addr);

    return h != NULL ? h : hash_set_add_new(&t->holders, sizeof(*h), addr);
}

static void edition_free_if_unused(struct rfc_table *t, struct rfc_edition *ed)
{
    if (ed == NULL || ed->refs > 0)
        return;
    hash_set_remove(&t->editions, ed);
    free(ed->title);
    free(ed);
}

/*
 * Finds an edition by key. Tries the edition of the document's first entry before the hash table,
 * since it usually matches and a hash lookup causes cache misses.
 */
static struct rfc_edition *edition_find(const struct rfc_table *t, const struct rfc_document *d,
                                        const char *key)
{
    const struct table_entry *e = d->own_entry != NULL ? &d->own_entry->entry : d->entries;

    if (e == NULL && d->pack_count == 0)
        return NULL;
    if (e != NULL && memcmp((const char *)e->edition + KEY_START, key, KEY_END - KEY_START) == 0)
        return e->edition;
    return hash_set_find(&t->editions, key);
}

static enum di_err edition_find_or_add(struct rfc_table *t, const struct rfc_document *d,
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
    return (*out)->title != NULL ? DI_OK : DI_NOMEM; /* on failure, the caller frees the edition */
}

/*
 * Updates the edition's title. Our own title always wins; a learned one only fills in an empty
 * title. Sets *changed if the title changed.
 */
static enum di_err edition_update_title(struct rfc_edition *ed, const struct rfc_entry *row,
                                        bool *changed)
{
    const char *title = row->title != NULL ? row->title : "";

    if (title[0] == '\0' || (!row->is_own && ed->title[0] != '\0') ||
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

enum di_err rfc_table_acquire_edition(struct rfc_table *t, const struct rfc_entry *row,
                                      struct rfc_edition **out)
{
    struct rfc_document *d = document_find_or_add(t, row->rfc);
    bool is_changed = false;

    *out = NULL;
    if (d == NULL || edition_find_or_add(t, d, row, out) != DI_OK ||
        edition_update_title(*out, row, &is_changed) != DI_OK) {
        edition_free_if_unused(t, *out);
        document_free_if_unused(t, d);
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
    edition_free_if_unused(t, ed);
    document_free_if_unused(t, d);
}

struct rfc_holder *rfc_table_acquire_holder(struct rfc_table *t, const struct addr *addr)
{
    struct rfc_holder *h = holder_find_or_add(t, addr);

    if (h != NULL)
        h->refs++;
    return h;
}

void rfc_table_release_holder(struct rfc_table *t, struct rfc_holder *h)
{
    h->refs--;
    holder_free_if_unused(t, h);
}

void rfc_table_increment_live(struct rfc_table *t, struct rfc_document *d)
{
    if (d->live_count++ == 0)
        t->live_document_count++;
}

void rfc_table_decrement_live(struct rfc_table *t, struct rfc_document *d)
{
    if (--d->live_count == 0)
        t->live_document_count--;
}

/* ---- entries --------------------------------------------------------------------------------- */

/* Creates an entry, which starts as withdrawn. Returns NULL if out of memory. */
static struct table_entry *entry_new(struct rfc_table *t, struct rfc_document *d,
                                     struct rfc_holder *h, struct rfc_edition *ed)
{
    struct table_entry *e = NULL;

    if (h != NULL)
        e = hash_set_add_new(&t->entries, sizeof(*e), &(struct entry_key){d, h});
    else if ((d->own_entry = calloc(1, sizeof(*d->own_entry))) != NULL)
        e = &d->own_entry->entry;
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

static struct table_entry *find_existing_entry(const struct rfc_table *t, struct rfc_document *d,
                                               struct rfc_holder *h)
{
    if (h != NULL)
        return rfc_table_find_entry(t, d, h);
    return d->own_entry != NULL ? &d->own_entry->entry : NULL;
}

enum di_err rfc_table_put(struct rfc_table *t, const struct rfc_entry *row,
                          struct table_entry **out, bool *is_changed)
{
    struct rfc_document *d = document_find_or_add(t, row->rfc);
    struct rfc_holder *h = NULL;
    struct rfc_edition *ed = NULL;
    struct table_entry *e = NULL;

    *is_changed = false;
    if (d == NULL || edition_find_or_add(t, d, row, &ed) != DI_OK)
        goto no_memory;
    if (!row->is_own && (h = holder_find_or_add(t, &row->holder)) == NULL)
        goto no_memory;
    if (edition_update_title(ed, row, is_changed) != DI_OK)
        goto no_memory;
    if (row->is_own)
        ed->attrs = row->attrs;
    e = find_existing_entry(t, d, h);
    if (e == NULL && (e = entry_new(t, d, h, ed)) == NULL)
        goto no_memory;
    if (e->edition != ed) {
        struct rfc_edition *old = e->edition;

        e->edition = ed;
        ed->refs++;
        old->refs--;
        edition_free_if_unused(t, old);
        *is_changed = true;
    }
    *out = e;
    return DI_OK;

no_memory:
    holder_free_if_unused(t, h);
    edition_free_if_unused(t, ed);
    document_free_if_unused(t, d);
    return DI_NOMEM;
}

void rfc_table_remove(struct rfc_table *t, struct table_entry *e)
{
    struct rfc_document *d = e->key.document;
    struct rfc_holder *h = e->key.holder;
    struct rfc_edition *ed = e->edition;

    if (h != NULL) {
        hash_set_remove(&t->entries, e);
        DL_DELETE2(d->entries, e, doc_prev, doc_next);
        h->refs--;
    } else {
        d->own_entry = NULL;
    }
    free(e);
    ed->refs--;
    edition_free_if_unused(t, ed);
    holder_free_if_unused(t, h);
    document_free_if_unused(t, d);
}
