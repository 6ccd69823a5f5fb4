/*
 * A hash set of items that embed their keys: open addressing with linear probing, at 8 bytes per
 * slot. uthash would need 56 bytes per item, twice for each of a million registered peers. Pure.
 */
#ifndef P2PDI_INDEX_HASH_SET_H
#define P2PDI_INDEX_HASH_SET_H

#include "p2pdi/common/base/err.h"

#include <stddef.h>

struct hash_set {
    size_t key_offset, key_len; /* where the key is in an item; it must have no padding */
    void **slots;
    size_t slot_count; /* 0 or a power of two */
    size_t count;
    unsigned max_load_eighths; /* the load factor, in eighths, above which the table doubles */
};

/*
 * Initialises a set, for example HASH_SET_INIT(t, struct holder, addr, 6). Two tables that grow
 * together should have different load factors, so that they do not double at the same time.
 */
#define HASH_SET_INIT(t, type, member, full_eighths)                                               \
    (*(t) = (struct hash_set){.key_offset = offsetof(type, member),                                \
                              .key_len = sizeof(((type *)NULL)->member),                           \
                              .max_load_eighths = (full_eighths)})
/* Frees the slots, not the items. */
void hash_set_fini(struct hash_set *t);
/* Reserves space for `more` additional items. May fail with DI_NOMEM. */
enum di_err hash_set_reserve(struct hash_set *t, size_t more);
/* Adds an item whose key is not yet in the set. Space must have been reserved. */
void hash_set_add(struct hash_set *t, void *item);
/* Allocates and adds a zeroed item with a new key. The caller frees it. NULL if out of memory. */
void *hash_set_add_new(struct hash_set *t, size_t item_size, const void *key);
/* Removes an item, which must be in the set. Its key must not have changed. */
void hash_set_remove(struct hash_set *t, const void *item);
/* Returns the item with this key, or NULL. */
void *hash_set_find(const struct hash_set *t, const void *key);

#endif
