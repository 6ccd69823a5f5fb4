/* A hash set with open addressing, for the peer index and the RFC index. Pure. */
#include "hash_set.h"

#include "p2pdi/common/base/hash.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define TABLE_SIZE_MIN 16
#define PREFETCH_DISTANCE 16

void hash_set_fini(struct hash_set *t)
{
    free(t->slots);
    t->slots = NULL;
    t->slot_count = 0;
    t->count = 0;
}

static const unsigned char *item_key(const struct hash_set *t, const void *item)
{
    return (const unsigned char *)item + t->key_offset;
}

/* The hash function is keyed with a secret, so that attackers cannot force collisions. */
static size_t slot_for_key(const struct hash_set *t, const void *key)
{
    return hash_bytes(key, t->key_len) & (t->slot_count - 1);
}

static size_t home_slot(const struct hash_set *t, const void *item)
{
    return slot_for_key(t, item_key(t, item));
}

/* Compares two keys in constant time, since they may be digests of cookies. */
static bool keys_equal(const unsigned char *a, const unsigned char *b, size_t len)
{
    uint64_t difference = 0;

    for (; len >= sizeof(difference); len -= sizeof(difference)) {
        uint64_t x, y;

        memcpy(&x, a, sizeof(x));
        memcpy(&y, b, sizeof(y));
        difference |= x ^ y;
        a += sizeof(x);
        b += sizeof(y);
    }
    while (len-- > 0)
        difference |= *a++ ^ *b++;
    return difference == 0;
}

static size_t next_slot(const struct hash_set *t, size_t at)
{
    return (at + 1) & (t->slot_count - 1);
}

static void insert_item(struct hash_set *t, void *item)
{
    size_t at = home_slot(t, item);

    while (t->slots[at] != NULL)
        at = next_slot(t, at);
    t->slots[at] = item;
}

enum di_err hash_set_reserve(struct hash_set *t, size_t more)
{
    size_t want = t->count + more, size = t->slot_count != 0 ? t->slot_count : TABLE_SIZE_MIN;

    while (want > size / 8 * t->max_load_eighths)
        size *= 2;
    if (size == t->slot_count)
        return DI_OK;

    void **slots = calloc(size, sizeof(*slots));

    if (slots == NULL)
        return DI_NOMEM;

    struct hash_set old = *t;

    t->slots = slots;
    t->slot_count = size;
    for (size_t i = 0; i < old.slot_count; i++) {
        /*
         * Rehashing reads every item, so prefetch: a million cache misses would stall the caller.
         */
        if (i + PREFETCH_DISTANCE < old.slot_count && old.slots[i + PREFETCH_DISTANCE] != NULL)
            __builtin_prefetch(old.slots[i + PREFETCH_DISTANCE]);
        if (old.slots[i] != NULL)
            insert_item(t, old.slots[i]);
    }
    free(old.slots);
    return DI_OK;
}

void hash_set_add(struct hash_set *t, void *item)
{
    assert(t->count < t->slot_count / 8 * t->max_load_eighths);
    insert_item(t, item);
    t->count++;
}

void *hash_set_add_new(struct hash_set *t, size_t item_size, const void *key)
{
    unsigned char *item = hash_set_reserve(t, 1) == DI_OK ? calloc(1, item_size) : NULL;

    if (item == NULL)
        return NULL;
    memcpy(item + t->key_offset, key, t->key_len);
    hash_set_add(t, item);
    return item;
}

void hash_set_remove(struct hash_set *t, const void *item)
{
    size_t hole = home_slot(t, item);

    while (t->slots[hole] != item) {
        assert(t->slots[hole] != NULL);
        hole = next_slot(t, hole);
    }
    /* Shift each following item back into the hole, unless that puts it before its home slot. */
    for (size_t at = next_slot(t, hole); t->slots[at] != NULL; at = next_slot(t, at)) {
        size_t distance = (at - home_slot(t, t->slots[at])) & (t->slot_count - 1);

        if (distance >= ((at - hole) & (t->slot_count - 1))) {
            t->slots[hole] = t->slots[at];
            hole = at;
        }
    }
    t->slots[hole] = NULL;
    t->count--;
}

void *hash_set_find(const struct hash_set *t, const void *key)
{
    if (t->slot_count == 0)
        return NULL;
    for (size_t at = slot_for_key(t, key); t->slots[at] != NULL; at = next_slot(t, at))
        if (keys_equal(item_key(t, t->slots[at]), key, t->key_len))
            return t->slots[at];
    return NULL;
}
