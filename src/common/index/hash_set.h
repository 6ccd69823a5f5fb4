/*
 * A set of items that are found by a key within them: open addressing with linear probing, 8 bytes
 * a slot. uthash spends 56 bytes an item, twice for each of a million registered peers. Pure.
 */
#ifndef P2PDI_INDEX_HASH_SET_H
#define P2PDI_INDEX_HASH_SET_H

#include "p2pdi/common/base/err.h"

#include <stddef.h>

struct hash_set {
    size_t key_at, key_len; /* the key's offset in an item, and its length; it has no padding */
    void **slots;
    size_t size; /* the number of slots: 0 or a power of two */
    size_t count;
    unsigned eighths; /* the load factor, in eighths, above which the table doubles */
};

/*
 * Initialises a set, for example by HASH_SET_INIT(t, struct holder, addr, 6). Two tables that grow
 * together should have different eighths, so as not to double at the same moment.
 */
#define HASH_SET_INIT(t, type, member, full_eighths)                                               \
    (*(t) = (struct hash_set){.key_at = offsetof(type, member),                                    \
                              .key_len = sizeof(((type *)NULL)->member),                           \
                              .eighths = (full_eighths)})
/* Frees the slots, not the items. */
void hash_set_fini(struct hash_set *t);
/* Makes room for `more` further items. DI_NOMEM. */
enum di_err hash_set_reserve(struct hash_set *t, size_t more) DI_MUST_CHECK;
/* Adds an item whose key is not there; room was reserved. */
void hash_set_add(struct hash_set *t, void *item);
/* Adds a zeroed item with a key that is not there. NULL: no memory. The caller frees it. */
void *hash_set_make(struct hash_set *t, size_t item_size, const void *key);
/* Takes out an item that is there. Its key must still be what it was. */
void hash_set_remove(struct hash_set *t, const void *item);
/* The item with that key; NULL if there is none. */
void *hash_set_find(const struct hash_set *t, const void *key);

#endif
