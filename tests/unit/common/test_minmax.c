/* The minimum and the maximum. */
#include "../../support/test.h"

#include "p2pdi/common/base/minmax.h"

static int next(int *counter)
{
    return ++*counter;
}

TEST(each_argument_is_evaluated_once)
{
    int small = 0, large = 10;
    const int least = DI_MIN(next(&small), next(&large));
    const int most = DI_MAX(next(&small), next(&large));

    assert_int_equal(least, 1);
    assert_int_equal(most, 12);
    assert_int_equal(small, 2);
    assert_int_equal(large, 12);
}

TEST(the_wider_type_decides)
{
    assert_true(DI_MAX(1, INT64_MAX) == INT64_MAX);
    assert_true(DI_MIN(1, INT64_MIN) == INT64_MIN);
    assert_true(DI_MAX(1, UINT64_MAX) == UINT64_MAX);
    assert_true(DI_MIN(SIZE_MAX, 1) == 1);
    assert_true(DI_MIN(1, 0.5) == 0.5);
}
