/* Stores byte strings by digest, and drops the least recently used ones. Any thread. */
#include "lookup_impl.h"

#include "p2pdi/common/base/thread.h"

#include <stdlib.h>
#include <string.h>

#define CACHE_BYTES_MAX ((size_t)32 << 20)
#define CACHE_ENTRIES_MAX 1024

struct cache_entry {
    struct cache_entry *next;
    struct sha256 key;
    size_t size_bytes;
    char bytes[];
};

struct lookup_cache {
    struct lock lock;
    struct cache_entry *entries; /* guarded by lock; the most recently used entry is first */
};

struct lookup_cache *lookup_cache_new(void)
{
    struct lookup_cache *cache = calloc(1, sizeof *cache);
    if (cache != NULL)
        lock_init(&cache->lock);
    return cache;
}

static void free_entries(struct cache_entry *e)
{
    while (e != NULL) {
        struct cache_entry *next = e->next;
        free(e);
        e = next;
    }
}

void lookup_cache_free(struct lookup_cache *cache)
{
    if (cache == NULL)
        return;
    free_entries(cache->entries);
    lock_fini(&cache->lock);
    free(cache);
}

void lookup_use_cache(struct lookup *c, struct lookup_cache *cache)
{
    c->cache = cache;
}

/* Removes an entry from the list, and returns it. Returns NULL if there is none with this key. */
static struct cache_entry *take_entry_locked(struct lookup_cache *cache, const struct sha256 *key)
{
    struct cache_entry **link = &cache->entries;
    while (*link != NULL && !sha256_equal(&(*link)->key, key))
        link = &(*link)->next;
    struct cache_entry *e = *link;
    if (e != NULL)
        *link = e->next;
    return e;
}

/* Makes e the first entry, and frees the entries that exceed the limits. */
static void push_entry_locked(struct lookup_cache *cache, struct cache_entry *e)
{
    struct cache_entry **link = &cache->entries;
    size_t count = 0, size_bytes = 0;
    e->next = cache->entries;
    cache->entries = e;
    for (; *link != NULL; link = &(*link)->next) {
        size_bytes += (*link)->size_bytes;
        if (++count > CACHE_ENTRIES_MAX || size_bytes > CACHE_BYTES_MAX)
            break;
    }
    free_entries(*link);
    *link = NULL;
}

bool lookup_cache_get(struct lookup_cache *cache, const struct sha256 *key, struct buf *out)
{
    if (cache == NULL)
        return false;
    lock_acquire(&cache->lock);
    struct cache_entry *e = take_entry_locked(cache, key);
    const bool is_found = e != NULL;
    if (is_found) {
        buf_append(out, e->bytes, e->size_bytes);
        push_entry_locked(cache, e);
    }
    lock_release(&cache->lock);
    if (buf_status(out) == DI_OK)
        return is_found;
    buf_clear(out);
    return false;
}

void lookup_cache_put(struct lookup_cache *cache, const struct sha256 *key, const struct buf *value)
{
    if (cache == NULL || buf_status(value) != DI_OK || value->len > CACHE_BYTES_MAX)
        return;
    struct cache_entry *e = malloc(sizeof *e + value->len);
    if (e == NULL)
        return;
    e->key = *key;
    e->size_bytes = value->len;
    memcpy(e->bytes, buf_bytes(value), value->len);
    lock_acquire(&cache->lock);
    free(take_entry_locked(cache, key));
    push_entry_locked(cache, e);
    lock_release(&cache->lock);
}
