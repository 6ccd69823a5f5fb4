/* Growing arrays. */
#include "../../support/test.h"

#include "../../support/failing_alloc.h"
#include "p2pdi/common/base/array.h"

#include <stdlib.h>

/* ld: -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=strndup */

TEST(items_stay_while_the_array_grows)
{
    unsigned *items = NULL;
    size_t count = 0, cap = 0;
    for (unsigned i = 0; i < 1000; i++) {
        assert_true(ARRAY_ROOM(items, count, cap));
        items[count++] = i;
    }
    for (unsigned i = 0; i < 1000; i++)
        assert_int_equal(items[i], i);
    free(items);
}

TEST(without_memory_the_array_stays_as_it_was)
{
    unsigned *items = NULL;
    size_t count = 0, cap = 0;
    assert_true(ARRAY_ROOM(items, count, cap));
    items[0] = 7;
    size_t before = cap;
    count = cap;
    failing_alloc_at(1);
    assert_false(ARRAY_ROOM(items, count, cap));
    assert_true(failing_alloc_off());
    assert_int_equal(cap, before);
    assert_int_equal(items[0], 7);
    free(items);
}
