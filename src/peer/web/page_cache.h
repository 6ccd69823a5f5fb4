/*
 * Caches the last pages of RFCs, so that a page is written only once if many people open it
 * together. Pages are kept for a few seconds only, because errata and citations may change. Any
 * thread.
 */
#ifndef P2PDI_WEB_PAGE_CACHE_H
#define P2PDI_WEB_PAGE_CACHE_H

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/service/shared_body.h"

#define KEPT_US (2 * CLOCK_US_PER_S)
#define KEPT_PAGES 4

struct page_cache {
    struct lock lock; /* guards what follows */
    struct kept_page {
        uint32_t rfc;
        struct sha256 text;
        int64_t until_us;
        struct service_page *page;
    } at[KEPT_PAGES];
    size_t next;
};

void page_cache_init(struct page_cache *k);
void page_cache_fini(struct page_cache *k);
/* Caches the page with a new reference, and drops the oldest page. */
void page_cache_put(struct page_cache *k, uint32_t rfc, const struct sha256 *text,
                    struct service_page *page);
/* Returns a reference to the page made from the text with this digest, or NULL. */
struct service_page *page_cache_get(struct page_cache *k, uint32_t rfc, const struct sha256 *text);
void page_cache_clear(struct page_cache *k);

#endif
