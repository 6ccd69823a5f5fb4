/*
 * Caches the most recent RFC pages, so that a page is rendered only once when many people open it
 * at the same time. Entries expire after a few seconds, because errata and citations may change.
 * Any thread.
 */
#ifndef P2PDI_WEB_PAGE_CACHE_H
#define P2PDI_WEB_PAGE_CACHE_H

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/service/shared_body.h"

#define PAGE_CACHE_TTL_US (2 * CLOCK_US_PER_S)
#define PAGE_CACHE_ENTRIES 4

struct page_cache {
    struct lock lock; /* guards the fields below */
    struct cached_page {
        uint32_t rfc;
        struct sha256 text_digest;
        int64_t expires_us;
        struct shared_body *page;
    } entries[PAGE_CACHE_ENTRIES];
    size_t oldest_index;
};

void page_cache_init(struct page_cache *k);
void page_cache_fini(struct page_cache *k);
/* Caches a new reference to the page, and evicts the oldest entry. */
void page_cache_put(struct page_cache *k, uint32_t rfc, const struct sha256 *text_digest,
                    struct shared_body *page);
/* Returns a reference to the cached page rendered from the RFC file with this digest, or NULL. */
struct shared_body *page_cache_get(struct page_cache *k, uint32_t rfc,
                                   const struct sha256 *text_digest);
void page_cache_clear(struct page_cache *k);

#endif
