/* Appending to a string, adding to a time, and limiting an array. */
#include "../../support/test.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/text.h"

#include <stdlib.h>

TEST(appended_text_is_truncated_at_the_end_of_the_buffer)
{
    char text[6] = "a";
    assert_true(text_append(text, sizeof text, "%d", 12));
    assert_true(text_append(text, sizeof text, "bc"));
    assert_false(text_append(text, sizeof text, "d"));
    assert_string_equal(text, "a12bc");
    text[3] = '\0';
    assert_false(text_append(text, sizeof text, "xyz"));
    assert_string_equal(text, "a12xy");
}

TEST(a_deadline_never_wraps_round)
{
    assert_int_equal(clock_add_us(5, 7), 12);
    assert_int_equal(clock_add_us(INT64_MAX - 1, 2), INT64_MAX);
    assert_int_equal(clock_add_us(INT64_MAX, INT64_MAX), INT64_MAX);
}

TEST(a_limited_array_takes_exactly_its_limit)
{
    int *items = NULL;
    size_t count = 0, cap = 0;
    enum di_err err = DI_OK;
    while (count < 100 && (err = ARRAY_ROOM_UP_TO(50, items, count, cap)) == DI_OK)
        items[count++] = 1;
    free(items);
    assert_int_equal(err, DI_LIMIT);
    assert_int_equal(count, 50);
}
