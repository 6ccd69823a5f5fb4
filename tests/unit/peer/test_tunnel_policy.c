/* How long a search waits for a neighbour that gives through tunnels, and whether it is polled. */
#include "../../../src/peer/discover/search_policy.h"
#include "../../support/test.h"

#define S CLOCK_US_PER_S

static struct neighbour failed_giver(enum di_err outcome)
{
    return (struct neighbour){
        .addr.port = 40001, .is_listed = true, .row.tunnel.tag = 7, .last_outcome = outcome};
}

TEST(it_is_awaited_long_only_while_the_server_seems_crowded)
{
    const struct neighbour silent = failed_giver(DI_TIMEOUT), refused = failed_giver(DI_NO_TUNNEL);

    assert_int_equal(policy_tunnel_deadline_us(&silent, 100 * S, 100 * S + 5000), 105 * S);
    assert_int_equal(policy_tunnel_deadline_us(&silent, 100 * S, 130 * S), 140 * S);
    assert_int_equal(policy_tunnel_deadline_us(&refused, 100 * S, 130 * S), 190 * S);
}

TEST(one_that_was_only_hurried_becomes_a_partner)
{
    struct neighbour e = failed_giver(DI_TIMEOUT);

    policy_choose_partners(&e, 1, NO_DOWNLOAD);
    assert_false(e.is_partner);
    e.had_short_timeout = true;
    policy_choose_partners(&e, 1, NO_DOWNLOAD);
    assert_true(e.is_partner);
}
