/* Limits for each address. */
#include "../../support/test.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/quota.h"

#define START_US (100 * CLOCK_US_PER_S)

/* Takes as much as it gets at that time, but at most 1000. */
static int take_all(struct quota *q, const char *host, int64_t now_us)
{
    struct addr from = {0};
    int count = 0;

    assert_true(addr_parse_host(slice_of(host), &from));
    while (count < 1000 &&
           quota_take(q, (struct quota_rate){.burst = 30, .actions_per_s = 10}, &from, now_us))
        from.port = (uint16_t)++count;
    return count;
}

TEST(an_address_gets_a_burst_and_then_its_rate)
{
    static struct quota q;

    assert_int_equal(take_all(&q, "192.0.2.1", START_US), 30);
    assert_int_equal(take_all(&q, "192.0.2.1", START_US), 0);
    assert_int_equal(take_all(&q, "192.0.2.1", START_US + CLOCK_US_PER_S), 10);
    assert_int_equal(take_all(&q, "192.0.2.1", START_US + 3600 * CLOCK_US_PER_S), 30);
}

/* One of them may share the place of the first by chance. */
TEST(other_addresses_have_limits_of_their_own)
{
    static const char *const others[] = {"192.0.2.2", "192.0.2.3", "192.0.2.4", "2001:db8::1"};
    static struct quota q;
    int sum = 0;

    assert_int_equal(take_all(&q, "192.0.2.1", START_US), 30);
    for (size_t i = 0; i < 4; i++)
        sum += take_all(&q, others[i], START_US);
    assert_true(sum >= 2 * 30);
}

TEST(an_ipv6_network_is_one_address)
{
    static struct quota q;

    assert_int_equal(take_all(&q, "2001:db8::1", START_US), 30);
    assert_int_equal(take_all(&q, "2001:db8::ffff:2", START_US), 0);
}

TEST(loopback_has_no_limit)
{
    static struct quota q;

    assert_int_equal(take_all(&q, "127.0.0.1", START_US), 1000);
    assert_int_equal(take_all(&q, "::1", START_US), 1000);
}
