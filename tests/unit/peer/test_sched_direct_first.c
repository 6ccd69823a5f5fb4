/* One holder is reached directly, and one through a tunnel. Both have everything. In virtual time. */
#include "../../support/test.h"

#include "p2pdi/peer/sched/sched.h"

#define DOCS 100
#define BYTES 60000
#define TICK_US 10000
#define REDIRECTS (-1)

struct holder {
    int bytes_a_tick; /* or REDIRECTS */
    uint32_t link;
    struct sched_request request; /* rfc 0: none */
    uint64_t have;
    int done;
};

static enum sched_route first_way;

static enum sched_route way_to(const struct addr *holder)
{
    return holder->port == 1 ? first_way : SCHED_ROUTE_TUNNEL;
}

static void tick(struct sched *s, struct holder *h, int64_t now_us)
{
    if (h->link == 0)
        return;
    if (h->request.rfc == 0 && !sched_next_request(s, h->link, now_us, &h->request)) {
        sched_conn_closed(s, h->link, SCHED_CLOSED, now_us);
        h->link = 0;
        return;
    }
    if (h->bytes_a_tick == REDIRECTS) {
        sched_on_redirect(s, h->link, h->request.id, SCHED_REDIRECT_TARGET_RESPONDS, now_us);
        sched_on_failed(s, h->link, h->request.id, SCHED_ELSEWHERE, 0, SCHED_REDIRECT_US, now_us);
    } else {
        h->have += (uint64_t)h->bytes_a_tick;
        (void)sched_on_wire_bytes(s, h->link, (size_t)h->bytes_a_tick, now_us);
        sched_on_progress(s, h->link, h->request.id, h->have, now_us);
        if (h->have < BYTES)
            return;
        (void)sched_on_done(s, h->link, h->request.id, now_us);
        h->done++;
    }
    h->request.rfc = 0;
    h->have = 0;
}

/* Returns how many documents come through the tunnel, which carries 1 MB a second, in 20 s. */
static int count_tunnelled(enum sched_route way, int bytes_a_tick)
{
    struct holder holders[2] = {{.bytes_a_tick = bytes_a_tick}, {.bytes_a_tick = 10000}};
    struct addr at = addr_ipv4(10, 0, 0, 1, 0);
    struct sched *s = NULL;
    uint32_t link = 0;

    first_way = way;
    assert_int_equal(sched_new(&(struct sched_config){.get_route = way_to}, 1, &s), DI_OK);
    for (uint32_t rfc = 1; rfc <= DOCS; rfc++) {
        assert_int_equal(sched_add_wanted(s, rfc, &(struct sched_options){0}), DI_OK);
        for (at.port = 2; at.port > 0; at.port--)
            assert_int_equal(sched_on_offer(s, rfc, &at, BYTES, &(struct sha256){{1}}), DI_OK);
    }
    for (int64_t now_us = 1000000; now_us < 21000000; now_us += TICK_US) {
        while (sched_conn_open(s, now_us, &at, &link, &(int64_t){0}) == DI_OK) {
            holders[at.port - 1].link = link;
            sched_conn_up(s, link);
        }
        tick(s, &holders[0], now_us);
        tick(s, &holders[1], now_us);
    }
    assert_true(sched_pending_count(s) <= (bytes_a_tick == 0));
    sched_free(s);
    return holders[1].done;
}

TEST(a_direct_holder_goes_first_even_if_it_is_somewhat_slower)
{
    assert_in_range(count_tunnelled(SCHED_ROUTE_DIRECT, 10000), 0, 3);
    assert_in_range(count_tunnelled(SCHED_ROUTE_DIRECT, 4000), 0, 3);
}

TEST(the_tunnel_takes_over_from_one_that_redirects_is_silent_or_is_far_slower)
{
    assert_int_equal(count_tunnelled(SCHED_ROUTE_DIRECT, REDIRECTS), DOCS);
    assert_int_equal(count_tunnelled(SCHED_ROUTE_DIRECT, 0), DOCS - 1);
    assert_in_range(count_tunnelled(SCHED_ROUTE_DIRECT, 1000), 80, DOCS);
}

TEST(a_holder_on_the_servers_machine_spares_nothing)
{
    assert_in_range(count_tunnelled(SCHED_ROUTE_AT_SERVER, 10000), 45, 55);
}
