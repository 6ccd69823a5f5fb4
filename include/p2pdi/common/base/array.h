/*
 * Dynamic arrays. The caller owns a pointer, a count and a capacity.
 *
 *      if (!ARRAY_ROOM(a->items, a->count, a->cap))
 *          return DI_NOMEM;
 *      a->items[a->count++] = item;
 */
#ifndef P2PDI_BASE_ARRAY_H
#define P2PDI_BASE_ARRAY_H

#include "p2pdi/common/base/err.h"

#include <stddef.h>

/* The number of elements of a fixed-size array. The compilers warn if it is given a pointer. */
#define ARRAY_COUNT(array) (sizeof(array) / sizeof((array)[0]))

/*
 * Ensures room for one more item, doubling the capacity if needed. Returns false, leaving the array
 * unchanged, if out of memory.
 */
#define ARRAY_ROOM(items, count, cap)                                                              \
    ((count) < (cap) || array_grow((void *)&(items), &(cap), sizeof(*(items))))

/* Works like ARRAY_ROOM. Returns DI_LIMIT if the array already has `most` items, or DI_NOMEM. */
#define ARRAY_ROOM_UP_TO(most, items, count, cap)                                                  \
    ((count) < (cap) ? DI_OK : array_grow_up_to(most, (void *)&(items), &(cap), sizeof(*(items))))

/* Doubles the capacity, up to `most` items. `items` points to the array's pointer. */
enum di_err array_grow_up_to(size_t most, void *items, size_t *cap, size_t item_size);
/* Doubles the capacity. Returns false if out of memory. */
bool array_grow(void *items, size_t *cap, size_t item_size);

#endif
