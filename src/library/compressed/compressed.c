/*
 * The cache of compressed documents. Any thread may use it; the "compressed" thread evicts entries
 * that have been unused for 30 s.
 *
 * Entries are held in memory only. If they were on disk, the publisher's syncfs would have to wait
 * for them.
 */
#include "p2pdi/library/compressed/compressed.h"

#include "cpu_budget.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/hash.h"
#include "p2pdi/common/base/heap.h"
#include "p2pdi/common/base/thread.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define IDLE_EXPIRY_US (30 * CLOCK_US_PER_S)
#define SWEEP_US (10 * CLOCK_US_PER_S)
/*
 * Callers do not wait for another thread to compress a document larger than this, since each
 * megabyte takes milliseconds.
 */
#define WAIT_BYTES_MAX ((uint64_t)2 << 20)
/* Compression must save at least a sixteenth to be worth the cost of decoding. */
#define USEFUL_SIZE_MAX(size_bytes) ((size_bytes) / 16 * 15)

/* The key of a cache entry. It must have no padding, since the hash table hashes its bytes. */
struct compressed_key {
    struct sha256 document;
    struct sha256 dictionary; /* all 0 unless the coding is CODING_DICTIONARY */
    uint32_t coding;
};

struct compressed {
    atomic_uint refs; /* includes the cache's reference */
    struct compressed_key key;
    int64_t last_used_us;           /* guarded by the cache's lock, like prev and next */
    struct compressed *prev, *next; /* most recently used first */
    UT_hash_handle hh;
    bool is_pending; /* a placeholder on the stack of the thread that compresses the document */
    bool has_used_spare_time;
    size_t len;                   /* 0 if the document is not worth compressing */
    _Atomic(size_t) filled_bytes; /* bytes of a relayed body that have arrived */
    char bytes[];
};

struct compressed_cache {
    size_t max_bytes;
    struct thread sweeper;
    struct cpu_budget budget;

    struct lock lock;
    struct cond compression_done; /* signalled when a compression has ended or failed */
    struct cond
        wake_sweeper; /* signalled when the cache gets its first entry, or should_stop is set */
    /* guarded by lock */
    struct compressed *table; /* hash table of all entries */
    struct compressed *lru;   /* completed entries, most recently used first */
    size_t used_bytes;        /* memory used by the entries in `lru` */
    struct compressed *dictionary[DICTIONARY_SOURCES];
    bool should_stop;
};

struct slice compressed_bytes(const struct compressed *d)
{
    return (struct slice){d->bytes, d->len};
}

void compressed_unref(void *compressed)
{
    struct compressed *d = compressed;
    if (d != NULL && atomic_fetch_sub_explicit(&d->refs, 1, memory_order_acq_rel) == 1)
        free(d);
}

static struct compressed *compressed_new(const struct compressed_key *key, const void *bytes,
                                         size_t len)
{
    struct compressed *d = malloc(sizeof(*d) + len);
    if (d == NULL)
        return NULL;
    *d = (struct compressed){.refs = 1, .key = *key, .len = len};
    if (bytes != NULL)
        memcpy(d->bytes, bytes, len);
    return d;
}

struct compressed *compressed_copy(const struct sha256 *digest, struct slice bytes)
{
    return compressed_new(&(struct compressed_key){.document = *digest}, bytes.p, bytes.n);
}

enum coding compressed_coding(const struct compressed *d)
{
    return (enum coding)d->key.coding;
}

bool compressed_used_spare_time(const struct compressed *d)
{
    return d->has_used_spare_time;
}

const struct sha256 *compressed_digest(const struct compressed *d)
{
    return &d->key.document;
}

/* ---- the cache ------------------------------------------------------------------------------- */

static size_t entry_size(const struct compressed *d)
{
    return sizeof(*d) + d->len;
}

static struct compressed *find_locked(struct compressed_cache *c, const struct compressed_key *key)
{
    struct compressed *d = NULL;
    lock_assert_held(&c->lock);
    HASH_FIND(hh, c->table, key, sizeof(*key), d);
    return d;
}

static void evict_locked(struct compressed_cache *c, struct compressed *d)
{
    lock_assert_held(&c->lock);
    HASH_DEL(c->table, d);
    DL_DELETE(c->lru, d);
    c->used_bytes -= entry_size(d);
    compressed_unref(d);
}

/* Marks d as used, and returns a new reference; NULL if the document is not worth compressing. */
static struct compressed *touch_and_ref_locked(struct compressed_cache *c, struct compressed *d)
{
    lock_assert_held(&c->lock);
    if (d->len == 0)
        return NULL;
    d->last_used_us = clock_mono_us();
    DL_DELETE(c->lru, d);
    DL_PREPEND(c->lru, d);
    (void)atomic_fetch_add_explicit(&d->refs, 1, memory_order_relaxed);
    return d;
}

/*
 * Adds d to the cache, taking over the caller's reference. Drops d if its key is already cached, or
 * if out of memory.
 */
static void add_locked(struct compressed_cache *c, struct compressed *d)
{
    lock_assert_held(&c->lock);
    size_t need = entry_size(d);
    while (c->lru != NULL && c->used_bytes + need > c->max_bytes)
        evict_locked(c, c->lru->prev);
    if (need <= c->max_bytes && find_locked(c, &d->key) == NULL)
        HASH_ADD(hh, c->table, key, sizeof(d->key), d);
    if (!hash_was_added(d)) {
        compressed_unref(d);
        return;
    }
    if (c->lru == NULL)
        cond_signal(&c->wake_sweeper);
    d->last_used_us = clock_mono_us();
    DL_PREPEND(c->lru, d);
    c->used_bytes += need;
}

static struct compressed *get_by_key(struct compressed_cache *c, const struct compressed_key *key)
{
    lock_acquire(&c->lock);
    struct compressed *d = find_locked(c, key);
    if (d != NULL)
        d = touch_and_ref_locked(c, d);
    lock_release(&c->lock);
    return d;
}

struct compressed *compressed_get(struct compressed_cache *c, const struct sha256 *document,
                                  enum coding coding)
{
    return get_by_key(c, &(struct compressed_key){.document = *document, .coding = coding});
}

struct compressed *compressed_get_with_dict(struct compressed_cache *c,
                                            const struct sha256 *document,
                                            const struct sha256 *dictionary)
{
    return get_by_key(c, &(struct compressed_key){*document, *dictionary, CODING_DICTIONARY});
}

void compressed_put(struct compressed_cache *c, const struct sha256 *document,
                    const struct sha256 *dictionary, uint64_t size_bytes, struct slice frame)
{
    struct compressed_key key = {.document = *document, .coding = CODING_ZSTD};
    if (dictionary != NULL)
        key = (struct compressed_key){*document, *dictionary, CODING_DICTIONARY};
    if (frame.n == 0 || frame.n > USEFUL_SIZE_MAX(size_bytes) ||
        size_bytes > COMPRESSED_DOCUMENT_MAX)
        return;
    struct compressed *d = compressed_new(&key, frame.p, frame.n);
    if (d == NULL)
        return;
    lock_acquire(&c->lock);
    add_locked(c, d);
    lock_release(&c->lock);
}

/* ---- relayed bodies -------------------------------------------------------------------------- */

struct compressed *compressed_begin_relayed(struct compressed_cache *c, const struct sha256 *digest,
                                            size_t len, struct slice first)
{
    struct compressed *d = compressed_new(&(struct compressed_key){.document = *digest}, NULL, len);
    if (d == NULL)
        return NULL;
    compressed_append(d, first);
    d->refs++;
    lock_acquire(&c->lock);
    add_locked(c, d);
    lock_release(&c->lock);
    return d;
}

void compressed_append(struct compressed *d, struct slice bytes)
{
    assert(bytes.n <= d->len - d->filled_bytes);
    memcpy(d->bytes + d->filled_bytes, bytes.p, bytes.n);
    d->filled_bytes += bytes.n;
}

size_t compressed_filled_bytes(const struct compressed *d)
{
    return d->filled_bytes;
}

void compressed_evict(struct compressed_cache *c, struct compressed *d)
{
    lock_acquire(&c->lock);
    if (find_locked(c, &d->key) == d)
        evict_locked(c, d);
    lock_release(&c->lock);
}

/* ---- dictionaries ---------------------------------------------------------------------------- */

static void set_dictionary_locked(struct compressed_cache *c, enum dictionary_source source,
                                  struct compressed *d)
{
    lock_assert_held(&c->lock);
    compressed_unref(c->dictionary[source]);
    c->dictionary[source] = d;
}

void compressed_set_dictionary(struct compressed_cache *c, enum dictionary_source source,
                               struct compressed *d)
{
    lock_acquire(&c->lock);
    set_dictionary_locked(c, source, d);
    lock_release(&c->lock);
}

struct compressed *compressed_dictionary(struct compressed_cache *c, enum dictionary_source source)
{
    lock_acquire(&c->lock);
    struct compressed *found = c->dictionary[source];
    if (found != NULL)
        (void)atomic_fetch_add_explicit(&found->refs, 1, memory_order_relaxed);
    lock_release(&c->lock);
    return found;
}

/* ---- compressing ----------------------------------------------------------------------------- */

/* Compresses the document. Sets *out to an empty entry if compression saves too little. */
static enum di_err compress(const struct compressed_key *key, const struct library_doc *doc,
                            struct library_file *file, int level,
                            const struct cpu_budget_turn *turn, struct compressed **out)
{
    const void *text = NULL;
    void *owned = NULL;
    struct buf coded;
    buf_init(&coded, (size_t)USEFUL_SIZE_MAX(doc->size_bytes));
    enum di_err err = library_file_text(file, &text, &owned);
    if (err == DI_OK && turn != NULL)
        err = cpu_budget_encode(turn, level, (struct slice){text, (size_t)doc->size_bytes}, &coded);
    else if (err == DI_OK)
        err = coding_encode((enum coding)key->coding, level, text, (size_t)doc->size_bytes, &coded);
    if (err == DI_OK || err == DI_LIMIT) {
        *out = compressed_new(key, buf_bytes(&coded), coded.len);
        err = *out == NULL ? DI_NOMEM : DI_OK;
        if (err == DI_OK && turn != NULL)
            (*out)->has_used_spare_time = turn->step != NULL || turn->has_spare_time;
    }
    buf_fini(&coded);
    free(owned);
    return err;
}

/* Gets the document from the cache, or compresses and caches it. turn may be NULL. */
static enum di_err get_or_compress(struct compressed_cache *c, const struct compressed_key *key,
                                   const struct library_doc *doc, struct library_file *file,
                                   int level, const struct cpu_budget_turn *turn,
                                   struct compressed **out)
{
    struct compressed placeholder = {.key = *key, .is_pending = true};
    struct compressed *d = NULL;
    if (doc->size_bytes == 0 || doc->size_bytes > COMPRESSED_DOCUMENT_MAX)
        return DI_NOT_FOUND;

    lock_acquire(&c->lock);
    while ((d = find_locked(c, &placeholder.key)) != NULL && d->is_pending &&
           doc->size_bytes <= WAIT_BYTES_MAX)
        cond_wait(&c->compression_done, &c->lock);
    if (d != NULL) {
        *out = d->is_pending ? NULL : touch_and_ref_locked(c, d);
        lock_release(&c->lock);
        return *out != NULL ? DI_OK : DI_NOT_FOUND;
    }
    /* If HASH_ADD runs out of memory, another thread may compress the document as well. */
    /* cppcheck-suppress [autoVariables, comparePointers] ; it leaves the table before this returns */
    HASH_ADD(hh, c->table, key, sizeof(placeholder.key), &placeholder);
    lock_release(&c->lock);

    enum di_err err = compress(&placeholder.key, doc, file, level, turn, &d);

    lock_acquire(&c->lock);
    if (hash_was_added(&placeholder))
        HASH_DEL(c->table, &placeholder);
    if (err == DI_OK) {
        /* One reference for the caller, one for the cache. */
        (void)atomic_fetch_add_explicit(&d->refs, 1, memory_order_relaxed);
        add_locked(c, d);
    }
    cond_broadcast(&c->compression_done);
    lock_release(&c->lock);
    if (err == DI_OK && d->len == 0) {
        compressed_unref(d);
        err = DI_NOT_FOUND;
    }
    if (err == DI_OK)
        *out = d;
    return err;
}

enum di_err compressed_get_or_create(struct compressed_cache *c, const struct library_doc *doc,
                                     struct library_file *file, enum coding coding, int level,
                                     struct compressed **out)
{
    const struct compressed_key key = {.document = doc->sha256, .coding = coding};
    return get_or_compress(c, &key, doc, file, level, NULL, out);
}

enum di_err compressed_get_or_create_with_dict(struct compressed_cache *c,
                                               const struct library_doc *doc,
                                               struct library_file *file,
                                               const struct compressed *dictionary,
                                               struct compressed **out)
{
    const struct sha256 *name = dictionary != NULL ? compressed_digest(dictionary) : NULL;
    const struct cpu_budget_turn turn = cpu_budget_begin(
        &c->budget, name, name != NULL ? compressed_bytes(dictionary) : (struct slice){0});
    struct compressed_key key = {.document = doc->sha256, .coding = CODING_ZSTD};
    if (name != NULL && turn.step != NULL)
        key = (struct compressed_key){doc->sha256, *name, CODING_DICTIONARY};
    const enum di_err err = get_or_compress(c, &key, doc, file, COMPRESSED_LEVEL, &turn, out);
    cpu_budget_end(&turn);
    return err;
}

/* ---- eviction -------------------------------------------------------------------------------- */

static void sweeper_thread(void *arg)
{
    struct compressed_cache *c = arg;
    lock_acquire(&c->lock);
    while (!c->should_stop) {
        if (c->lru == NULL) {
            cond_wait(&c->wake_sweeper, &c->lock);
            continue;
        }
        (void)cond_wait_until(&c->wake_sweeper, &c->lock, clock_mono_us() + SWEEP_US);
        int64_t old_us = clock_mono_us() - IDLE_EXPIRY_US;
        size_t before = c->used_bytes;
        while (c->lru != NULL && c->lru->prev->last_used_us < old_us)
            evict_locked(c, c->lru->prev);
        if (c->lru == NULL)
            set_dictionary_locked(c, DICTIONARY_RECEIVED, NULL);
        if (c->used_bytes < before) {
            /* Trim the heap, which would otherwise keep the many small freed blocks. */
            lock_release(&c->lock);
            cpu_budget_trim(&c->budget);
            heap_trim();
            lock_acquire(&c->lock);
        }
    }
    lock_release(&c->lock);
}

enum di_err compressed_cache_new(size_t max_bytes, struct compressed_cache **out)
{
    struct compressed_cache *c = calloc(1, sizeof(*c));
    if (c == NULL)
        return DI_NOMEM;
    c->max_bytes = max_bytes;
    cpu_budget_init(&c->budget);
    lock_init(&c->lock);
    cond_init(&c->compression_done);
    cond_init(&c->wake_sweeper);
    enum di_err err = thread_start(&c->sweeper, "compressed", sweeper_thread, c);
    if (err != DI_OK) {
        compressed_cache_free(c);
        return err;
    }
    *out = c;
    return DI_OK;
}

void compressed_cache_free(struct compressed_cache *c)
{
    if (c == NULL)
        return;
    lock_acquire(&c->lock);
    c->should_stop = true;
    cond_signal(&c->wake_sweeper);
    lock_release(&c->lock);
    thread_join(&c->sweeper);
    lock_acquire(&c->lock);
    while (c->lru != NULL)
        evict_locked(c, c->lru);
    set_dictionary_locked(c, DICTIONARY_OWN, NULL);
    set_dictionary_locked(c, DICTIONARY_RECEIVED, NULL);
    lock_release(&c->lock);
    cond_fini(&c->wake_sweeper);
    cond_fini(&c->compression_done);
    lock_fini(&c->lock);
    cpu_budget_fini(&c->budget);
    free(c);
}
