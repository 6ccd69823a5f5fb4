/*
 * Dynamic arrays. The caller owns a pointer, a count and a capacity.
 *
 *      if (!ARRAY_ROOM(a->items, a->count, a->cap))
 *          return DI_NOMEM;
 *      a->items[a->count++] = item;
 */
#ifndef P2PDI_BASE_ARRAY_H
#define P2PDI_BASE_ARRAY_H

#include <stddef.h>

/*
 * Ensures room for one more item, doubling the capacity if needed. Returns false, leaving the array
 * unchanged, if out of memory.
 */
#define ARRAY_ROOM(items, count, cap)                                                              \
    ((count) < (cap) || array_grow((void *)&(items), &(cap), sizeof(*(items))))

/* Doubles the capacity. `items` points to the array's pointer. Returns false if out of memory. */
bool array_grow(void *items, size_t *cap, size_t item_size);

#endif
