/* Dynamic arrays. */
#include "p2pdi/common/base/array.h"

#include "p2pdi/common/base/minmax.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define FIRST_CAP 16

enum di_err array_grow_up_to(size_t most, void *items, size_t *cap, size_t item_size)
{
    const size_t more = DI_MIN(*cap == 0 ? FIRST_CAP : 2 * *cap, most);
    void *old, *new;
    if (more <= *cap || more > SIZE_MAX / 2 / item_size)
        return DI_LIMIT;
    memcpy(&old, items, sizeof(old)); /* memcpy, since the pointer's type is unknown here */
    new = realloc(old, more * item_size);
    if (new == NULL)
        return DI_NOMEM;
    memcpy(items, &new, sizeof(new));
    *cap = more;
    /* cppcheck-suppress memleak ; the caller's pointer has it */
    return DI_OK;
}

bool array_grow(void *items, size_t *cap, size_t item_size)
{
    return array_grow_up_to(SIZE_MAX, items, cap, item_size) == DI_OK;
}
