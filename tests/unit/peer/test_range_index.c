/* Does the index find exactly the numbers of its ranges? */
#include "../../support/test.h"

#include "p2pdi/peer/catalog/range_index.h"

TEST(ranges_may_be_in_any_order_and_may_overlap)
{
    static const struct rfc_range ranges[] = {{20, 20}, {5, 12},  {7, 8},   {1, 1},
                                              {12, 14}, {15, 15}, {20, 20}, {3, 6}};
    /* Each prefix of the list is another case. */
    for (size_t count = 0; count <= sizeof ranges / sizeof ranges[0]; count++) {
        struct range_index x;
        range_index_init(&x, ranges, count);
        for (uint32_t rfc = 0; rfc <= 21; rfc++) {
            bool is_listed = false;
            for (size_t i = 0; i < count; i++)
                is_listed |= rfc >= ranges[i].first && rfc <= ranges[i].last;
            if (range_index_has(&x, rfc) != is_listed)
                fail_msg("RFC %u in the first %zu ranges", rfc, count);
        }
        range_index_fini(&x);
    }
}
