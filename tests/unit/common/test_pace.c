/* How long a client waits for an answer that comes slowly. */
#include "../../support/test.h"

#include "p2pdi/common/client/sliding_deadline.h"

#include <poll.h>

TEST(a_transfer_of_a_kilobyte_in_ten_seconds_goes_on)
{
    int64_t before_us = clock_mono_us();
    struct sliding_deadline p = sliding_deadline_begin(0);
    int64_t first_us = p.deadline_us;

    assert_true(first_us > before_us + 9 * CLOCK_US_PER_S);
    (void)poll(NULL, 0, 2);
    sliding_deadline_on_bytes(&p, 1023);
    assert_int_equal(p.deadline_us, first_us); /* less is silence */
    sliding_deadline_on_bytes(&p, 1);
    assert_true(p.deadline_us > first_us);
    first_us = p.deadline_us;
    (void)poll(NULL, 0, 2);
    sliding_deadline_on_bytes(&p, 1023);
    assert_int_equal(p.deadline_us, first_us);
    sliding_deadline_on_bytes(&p, 100000);
    assert_true(p.deadline_us > first_us);
}
