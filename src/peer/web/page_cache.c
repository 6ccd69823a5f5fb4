/* Keeps the last few pages of RFCs for a short time. Any thread. */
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

static void replace_oldest(struct page_cache *k, struct kept_page with)
{
    lock_acquire(&k->lock);
    struct service_page *old = k->at[k->next].page;
    k->at[k->next] = with;
    k->next = (k->next + 1) % KEPT_PAGES;
    lock_release(&k->lock);
    shared_body_unref(old);
}

void page_cache_put(struct page_cache *k, uint32_t rfc, const struct sha256 *text,
                    struct service_page *page)
{
    replace_oldest(
        k, (struct kept_page){rfc, *text, clock_mono_us() + KEPT_US, shared_body_ref(page)});
}

struct service_page *page_cache_get(struct page_cache *k, uint32_t rfc, const struct sha256 *text)
{
    struct service_page *page = NULL;
    int64_t now_us = clock_mono_us();
    lock_acquire(&k->lock);
    for (const struct kept_page *p = k->at; p < k->at + KEPT_PAGES && page == NULL; p++)
        if (now_us < p->until_us && p->rfc == rfc && sha256_equal(&p->text, text))
            page = shared_body_ref(p->page);
    lock_release(&k->lock);
    return page;
}

void page_cache_clear(struct page_cache *k)
{
    for (size_t i = 0; i < KEPT_PAGES; i++)
        replace_oldest(k, (struct kept_page){0});
}
