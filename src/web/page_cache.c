/* A small, short-lived cache of RFC pages. Any thread. */
#include "page_cache.h"

void page_cache_init(struct page_cache *k)
{
    *k = (struct page_cache){0};
    lock_init(&k->lock);
}

void page_cache_fini(struct page_cache *k)
{
    page_cache_clear(k);
    lock_fini(&k->lock);
}

static void replace_oldest(struct page_cache *k, struct cached_page entry)
{
    lock_acquire(&k->lock);
    struct shared_body *old = k->entries[k->oldest_index].page;
    k->entries[k->oldest_index] = entry;
    k->oldest_index = (k->oldest_index + 1) % PAGE_CACHE_ENTRIES;
    lock_release(&k->lock);
    shared_body_unref(old);
}

void page_cache_put(struct page_cache *k, uint32_t rfc, const struct sha256 *text_digest,
                    struct shared_body *page)
{
    replace_oldest(k, (struct cached_page){rfc, *text_digest, clock_mono_us() + PAGE_CACHE_TTL_US,
                                           shared_body_ref(page)});
}

struct shared_body *page_cache_get(struct page_cache *k, uint32_t rfc,
                                   const struct sha256 *text_digest)
{
    struct shared_body *page = NULL;
    int64_t now_us = clock_mono_us();
    lock_acquire(&k->lock);
    for (const struct cached_page *p = k->entries;
         p < k->entries + PAGE_CACHE_ENTRIES && page == NULL; p++)
        if (now_us < p->expires_us && p->rfc == rfc && sha256_equal(&p->text_digest, text_digest))
            page = shared_body_ref(p->page);
    lock_release(&k->lock);
    return page;
}

void page_cache_clear(struct page_cache *k)
{
    for (size_t i = 0; i < PAGE_CACHE_ENTRIES; i++)
        replace_oldest(k, (struct cached_page){0});
}
