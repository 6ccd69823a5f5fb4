/*
 * Lets a process that runs many lookups reuse the texts that they have downloaded. Each lookup
 * still asks the peers which edition they offer, and applies the signed list.
 */
#ifndef P2PDI_LOOKUP_LOOKUP_CACHE_H
#define P2PDI_LOOKUP_LOOKUP_CACHE_H

struct lookup;
struct lookup_cache;

/* Returns NULL if out of memory. The cache has a fixed size limit. */
struct lookup_cache *lookup_cache_new(void);
void lookup_cache_free(struct lookup_cache *cache);
/* Makes the lookup use `cache`, which may be NULL, and must outlive the lookup. */
void lookup_use_cache(struct lookup *c, struct lookup_cache *cache);

#endif
