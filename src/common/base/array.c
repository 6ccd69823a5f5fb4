/* Dynamic arrays. */
#include "p2pdi/common/base/array.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define FIRST_CAP 16

bool array_grow(void *items, size_t *cap, size_t item_size)
{
    size_t more = *cap == 0 ? FIRST_CAP : 2 * *cap;
    void *old, *new;
    memcpy(&old, items, sizeof(old)); /* memcpy, since the pointer's type is unknown here */
    if (more > SIZE_MAX / 2 / item_size)
        return false;
    new = realloc(old, more * item_size);
    if (new == NULL)
        return false;
    memcpy(items, &new, sizeof(new));
    *cap = more;
    /* cppcheck-suppress memleak ; the caller's pointer has it */
    return true;
}
