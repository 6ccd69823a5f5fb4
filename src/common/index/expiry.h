/*
 * A timing wheel with one slot per second, so that setting, renewing and clearing a timer take
 * constant time. It uses whole seconds of monotonic time: an entry with ttl_s left at any point in
 * second t expires when second t + ttl_s begins. TTLs are at most EXPIRY_TTL_MAX_S.
 */
#ifndef P2PDI_INDEX_EXPIRY_H
#define P2PDI_INDEX_EXPIRY_H

#include <stddef.h>
#include <stdint.h>

#define EXPIRY_TTL_MAX_S 7200
#define EXPIRY_SLOTS 8192 /* a power of two above the longest TTL */

struct expiry_node {
    struct expiry_node *next;
    struct expiry_node **pprev; /* the pointer that points to this node; NULL: not on the wheel */
    int64_t expires_at_s;
};

struct expiry_wheel {
    struct expiry_node *slots[EXPIRY_SLOTS];
    size_t count;
    int64_t next_expiry_s; /* no node expires before this second */
};

/* Initialise a struct expiry_wheel and each node with zeros. */

/* Schedules or reschedules n to expire in ttl_s seconds. */
void expiry_set(struct expiry_wheel *x, struct expiry_node *n, uint32_t ttl_s, int64_t now_us);
void expiry_clear(struct expiry_wheel *x, struct expiry_node *n);
/* Removes and returns an expired node; NULL if there is none. */
struct expiry_node *expiry_pop(struct expiry_wheel *x, int64_t now_us);
/* Returns the node's remaining seconds, or 0 if it has expired, even if it is not yet popped. */
uint32_t expiry_left_s(const struct expiry_node *n, int64_t now_us);

#endif
