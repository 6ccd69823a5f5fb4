/*
 * uthash with SipHash-1-3 under a random key, since keys come from the network. Include this, never
 * <uthash.h>. If memory is short, HASH_ADD leaves the element out: check with hash_was_added(elt).
 */
#ifndef P2PDI_BASE_HASH_H
#define P2PDI_BASE_HASH_H

#include <stddef.h>
#include <stdint.h>

/* SipHash-1-3 under the process's key. Any thread. */
uint32_t hash_bytes(const void *key, size_t len);
/* Returns all 64 bits of SipHash-1-3 under the caller's key. Pure. */
uint64_t hash_sip13(const uint64_t key[2], const void *bytes, size_t len);

#define HASH_FUNCTION(keyptr, keylen, hashv) ((hashv) = hash_bytes((keyptr), (keylen)))
#define HASH_NONFATAL_OOM 1
#define uthash_nonfatal_oom(elt) ((elt)->hh.tbl = NULL)
#include <uthash.h>
/*
 * A table doubles when any chain reaches this length. Each step in a chain is a cache miss, but
 * with a limit of 4 a table of 100,000 elements would take 16 or 32 MB.
 */
#undef HASH_BKT_CAPACITY_THRESH
#define HASH_BKT_CAPACITY_THRESH 8U

#define hash_was_added(elt) ((elt)->hh.tbl != NULL)

/* Empties a table of `struct tag`, and frees its elements. */
#define HASH_FREE_ALL(tag, head)                                                                   \
    do {                                                                                           \
        struct tag *elt_ = (head);                                                                 \
        HASH_CLEAR(hh, head);                                                                      \
        for (struct tag *next_ = NULL; elt_ != NULL; elt_ = next_) {                               \
            next_ = elt_->hh.next;                                                                 \
            free(elt_);                                                                            \
        }                                                                                          \
    } while (0)

#endif
