/*
 * Growing arrays; the caller has a pointer, a count and a capacity.
 *
 *     if (!ARRAY_ROOM(a->items, a->count, a->cap))
 *         return DI_NOMEM;
 *     a->items[a->count++] = item;
 */
#ifndef P2PDI_BASE_ARRAY_H
#define P2PDI_BASE_ARRAY_H

#include <stdbool.h>
#include <stddef.h>

/*
 * Is there room for one more item? Doubles the capacity if there is none; false: no memory, nothing
 * changed.
 */
#define ARRAY_ROOM(items, count, cap)                                                              \
    ((count) < (cap) || array_grow((void *)&(items), &(cap), sizeof(*(items))))

/* Doubles an array's capacity. `items` is the address of the array's pointer. false: no memory. */
bool array_grow(void *items, size_t *cap, size_t item_size);

#endif
