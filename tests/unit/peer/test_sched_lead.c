/*
 * One fast holder has all documents, and a neighbour passes on a part of them. In virtual time.
 * sim/test_networks has whole swarms.
 */
#include "../../support/test.h"

#include "p2pdi/peer/sched/sched.h"

#define DOCS 200
#define BYTES 20000
#define TICK_US 10000
#define START_US 1000000
#define REDIRECTS (-1) /* in place of a rate, whatever the request says */
#define FAST 10000     /* bytes a tick: all documents take 4 s */

enum { LEAD, NEIGHBOUR };

struct holder {
    struct addr at;
    int bytes_a_tick;
    uint32_t link;
    struct sched_request request; /* rfc 0: none */
    uint64_t have;
    int asked, pinned, done;
    bool has_limit, is_throttled;
};

struct team {
    struct sched *sched;
    struct holder holder[2];
    bool has_complete_neighbour;
    int threads;
    int64_t now_us;
};

static void offer(struct team *t, int holder, uint32_t rfc)
{
    assert_int_equal(sched_add_wanted(t->sched, rfc, &(struct sched_options){0}), DI_OK);
    assert_int_equal(
        sched_on_offer(t->sched, rfc, &t->holder[holder].at, BYTES, &(struct sha256){{1}}), DI_OK);
    if (holder == NEIGHBOUR && !t->has_complete_neighbour)
        sched_on_fresh_offer(t->sched, rfc, &t->holder[holder].at);
}

static struct team begin_with(const struct sched_config *cfg, int neighbour_bytes_a_tick,
                              bool is_complete)
{
    struct team t = {
        .holder = {{.at = addr_ipv4(10, 0, 0, 1, 1), .bytes_a_tick = FAST},
                   {.at = addr_ipv4(10, 0, 0, 2, 1), .bytes_a_tick = neighbour_bytes_a_tick}},
        .has_complete_neighbour = is_complete,
        .threads = 2,
        .now_us = START_US};

    assert_int_equal(sched_new(cfg, 1, &t.sched), DI_OK);
    for (uint32_t rfc = 1; rfc <= DOCS; rfc++)
        offer(&t, LEAD, rfc);
    for (uint32_t rfc = 1; rfc <= (is_complete ? DOCS : DOCS * 3 / 4); rfc++)
        offer(&t, NEIGHBOUR, rfc);
    return t;
}

static struct team begin(int neighbour_bytes_a_tick)
{
    return begin_with(&(struct sched_config){0}, neighbour_bytes_a_tick, false);
}

static void end_link(struct team *t, struct holder *h, enum sched_why why)
{
    sched_conn_closed(t->sched, h->link, why, t->now_us);
    h->link = h->request.rfc = 0;
    t->threads++;
}

static void send_bytes(struct team *t, struct holder *h)
{
    if (h->request.rfc == 0) {
        if (!sched_next_request(t->sched, h->link, t->now_us - TICK_US, &h->request)) {
            end_link(t, h, SCHED_CLOSED);
            return;
        }
        h->have = h->request.offset;
        h->asked++;
        if (h->request.forbids_redirect)
            h->pinned++;
    }
    if (sched_conn_is_too_slow(t->sched, h->link, t->now_us, &(int64_t){0})) {
        end_link(t, h, SCHED_SLOW);
        return;
    }
    if (h->bytes_a_tick == REDIRECTS) {
        sched_on_redirect(t->sched, h->link, h->request.id, SCHED_REDIRECT_TARGET_RESPONDS,
                          t->now_us);
        sched_on_failed(t->sched, h->link, h->request.id, SCHED_ELSEWHERE, 0, SCHED_REDIRECT_US,
                        t->now_us);
        h->request.rfc = 0;
    }
    if (h->bytes_a_tick <= 0)
        return;
    sched_on_throttled(t->sched, h->link, h->has_limit, h->is_throttled);
    h->have += (uint64_t)h->bytes_a_tick;
    (void)sched_on_wire_bytes(t->sched, h->link, (size_t)h->bytes_a_tick, t->now_us);
    sched_on_progress(t->sched, h->link, h->request.id, h->have, t->now_us);
    if (h->have < BYTES)
        return;
    (void)sched_on_done(t->sched, h->link, h->request.id, t->now_us);
    h->request.rfc = 0;
    h->done++;
}

/* Runs for so many seconds, or until all documents are here. */
static void run(struct team *t, double seconds)
{
    const int64_t until_us = t->now_us + (int64_t)(seconds * 1e6);
    struct addr at;
    uint32_t link = 0;

    while (t->now_us < until_us && sched_pending_count(t->sched) > 0) {
        while (t->threads > 0 &&
               sched_conn_open(t->sched, t->now_us, &at, &link, &(int64_t){0}) == DI_OK) {
            struct holder *h = &t->holder[addr_equal(&at, &t->holder[LEAD].at) ? LEAD : NEIGHBOUR];

            h->link = link;
            t->threads--;
            sched_conn_up(t->sched, link);
        }
        t->now_us += TICK_US;
        for (int i = LEAD; i <= NEIGHBOUR; i++)
            if (t->holder[i].link != 0)
                send_bytes(t, &t->holder[i]);
    }
}

TEST(a_much_slower_neighbour_is_tried_now_and_then_and_never_waited_for)
{
    struct team t = begin(FAST / 20);

    run(&t, 1);
    assert_false(sched_should_poll_neighbours(t.sched));
    run(&t, 3.05);
    assert_int_equal(sched_pending_count(t.sched), 0);
    assert_int_equal(t.holder[NEIGHBOUR].asked, 2);
    assert_in_range(t.holder[LEAD].pinned, DOCS - 10, DOCS);
    sched_free(t.sched);
}

TEST(a_neighbour_that_is_somewhat_faster_shares_the_work)
{
    struct team t = begin(2 * FAST);

    run(&t, 1);
    assert_true(sched_should_poll_neighbours(t.sched));
    assert_in_range(t.holder[NEIGHBOUR].done, 95, 100);
    assert_int_equal(t.holder[LEAD].pinned, 0);
    sched_free(t.sched);
}

TEST(a_slow_neighbour_is_asked_at_once_for_what_only_it_has)
{
    struct team t = begin(FAST / 10);

    run(&t, 0.5);
    assert_int_equal(t.holder[NEIGHBOUR].done, 0);
    offer(&t, NEIGHBOUR, DOCS + 1);
    run(&t, 1);
    assert_false(sched_is_wanted(t.sched, DOCS + 1));
    sched_free(t.sched);
}

/* The neighbour has lost its trial, and the next one is two seconds away. */
static struct team begin_with_useless_neighbour(void)
{
    struct team t = begin(FAST / 10);

    run(&t, 0.3);
    assert_false(sched_should_poll_neighbours(t.sched));
    assert_int_equal(t.holder[NEIGHBOUR].done, 0);
    return t;
}

TEST(a_slow_neighbour_takes_over_if_the_lead_slows_down_stalls_or_only_redirects)
{
    static const int rates[] = {FAST / 20, 0, REDIRECTS};

    for (size_t i = 0; i < sizeof(rates) / sizeof(rates[0]); i++) {
        struct team t = begin_with_useless_neighbour();

        t.holder[LEAD].bytes_a_tick = rates[i];
        run(&t, 1.5);
        assert_true(sched_should_poll_neighbours(t.sched));
        assert_in_range(t.holder[NEIGHBOUR].done, 3, 8);
        sched_free(t.sched);
    }
}

TEST(a_slow_neighbour_takes_over_if_the_lead_trickles_the_last_document)
{
    struct team t = begin(FAST / 10);

    while (sched_pending_count(t.sched) > 1)
        run(&t, 0.01);
    t.holder[LEAD].bytes_a_tick = 1;
    run(&t, 5);
    assert_int_equal(sched_pending_count(t.sched), 0);
    sched_free(t.sched);
}

TEST(a_document_that_the_user_waits_for_comes_from_the_lead)
{
    struct team t = begin_with_useless_neighbour();

    assert_true(sched_promote(t.sched, 1));
    run(&t, 0.06);
    assert_false(sched_is_wanted(t.sched, 1));
    assert_int_equal(t.holder[NEIGHBOUR].asked, 1);
    sched_free(t.sched);
}

TEST(a_slow_neighbour_takes_over_if_the_lead_leaves)
{
    struct team t = begin_with_useless_neighbour();

    sched_on_holder_gone(t.sched, &t.holder[LEAD].at);
    run(&t, 1.1);
    assert_int_equal(t.holder[NEIGHBOUR].done, 5);
    sched_free(t.sched);
}

TEST(a_much_slower_neighbour_is_found_out_beside_a_slow_lead_too)
{
    struct team t = begin(FAST / 1000);

    t.holder[LEAD].bytes_a_tick = FAST / 50;
    run(&t, 2);
    assert_false(sched_should_poll_neighbours(t.sched));
    sched_free(t.sched);
}

TEST(a_slow_lead_must_stall_for_seconds_before_a_useless_neighbour_is_tried_early)
{
    struct team t = begin(FAST / 1000);

    t.holder[LEAD].bytes_a_tick = FAST / 20;
    run(&t, 20); /* the pause has grown, and lasts for over ten more seconds */

    const int asked = t.holder[NEIGHBOUR].asked;

    t.holder[LEAD].bytes_a_tick = 0;
    run(&t, 2);
    assert_int_equal(t.holder[NEIGHBOUR].asked, asked);
    run(&t, 3);
    assert_true(t.holder[NEIGHBOUR].asked > asked);
    sched_free(t.sched);
}

static enum sched_route way_by_server(const struct addr *holder)
{
    const struct addr lead = addr_ipv4(10, 0, 0, 1, 1);

    return addr_equal(holder, &lead) ? SCHED_ROUTE_AT_SERVER : SCHED_ROUTE_TUNNEL;
}

TEST(a_costly_neighbour_is_asked_only_if_it_is_clearly_faster)
{
    static const struct {
        enum sched_wifi wifi;
        bool is_wireless[2], has_stated[2], has_limit[2], has_tunnel, has_far_server, is_complete,
            is_faster, shares;
    } cases[] = {
        {.wifi = SCHED_WIFI_UNKNOWN, .shares = true},
        {.wifi = SCHED_WIFI_LIKELY},
        {.wifi = SCHED_WIFI_LIKELY, .is_faster = true, .shares = true},
        {.wifi = SCHED_WIFI_LIKELY, .is_wireless = {true, true}, .shares = true},
        {.wifi = SCHED_WIFI_LIKELY, .is_wireless = {false, true}, .is_complete = true},
        {.wifi = SCHED_WIFI_LIKELY, .is_complete = true, .shares = true}, /* a mirror on a cable */
        {.wifi = SCHED_WIFI_STATED, .is_complete = true, .shares = true}, /* a mirror on a cable */
        {.wifi = SCHED_WIFI_STATED, .has_stated = {false, true}, .is_complete = true},
        {.wifi = SCHED_WIFI_STATED, .has_stated = {true, true}, .is_complete = true},
        {.wifi = SCHED_WIFI_LIKELY, .has_limit = {true, true}, .shares = true},
        {.wifi = SCHED_WIFI_LIKELY, .has_limit = {true, false}},
        {.wifi = SCHED_WIFI_LIKELY, .has_limit = {false, true}},
        {.wifi = SCHED_WIFI_UNKNOWN, .has_tunnel = true, .has_limit = {true, true}, .shares = true},
        {.wifi = SCHED_WIFI_UNKNOWN, .has_tunnel = true},
        {.wifi = SCHED_WIFI_UNKNOWN, .has_tunnel = true, .has_far_server = true, .shares = true},
        {.wifi = SCHED_WIFI_DENIED, .has_tunnel = true, .shares = true},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct sched_config cfg = {.get_route = cases[i].has_tunnel ? way_by_server : NULL};
        struct team t =
            begin_with(&cfg, cases[i].is_faster ? FAST / 2 : FAST / 5, cases[i].is_complete);
        const struct sched_neighbours neighbours = {
            .self_id = 3,
            .ids = {1, 2},
            .addrs = {t.holder[LEAD].at, t.holder[NEIGHBOUR].at},
            .is_wireless = {cases[i].is_wireless[LEAD], cases[i].is_wireless[NEIGHBOUR]},
            .has_stated_wifi = {cases[i].has_stated[LEAD], cases[i].has_stated[NEIGHBOUR]},
            .has_distant_server = cases[i].has_far_server,
            .wifi = cases[i].wifi,
            .count = 2};

        sched_set_neighbours(t.sched, &neighbours);
        t.holder[LEAD].bytes_a_tick = FAST / 5;
        t.holder[LEAD].is_throttled = t.holder[LEAD].has_limit = cases[i].has_limit[LEAD];
        t.holder[NEIGHBOUR].has_limit = cases[i].has_limit[NEIGHBOUR];
        run(&t, 4);
        if ((2 * t.holder[NEIGHBOUR].done > t.holder[LEAD].done) != cases[i].shares)
            fail_msg("case %zu: %d from the neighbour, %d from the lead", i,
                     t.holder[NEIGHBOUR].done, t.holder[LEAD].done);
        sched_free(t.sched);
    }
}

TEST(a_costly_neighbour_that_has_lost_is_asked_at_once_when_the_lead_tells_of_its_limit)
{
    struct team t = begin(FAST / 5);

    sched_set_neighbours(t.sched, &(struct sched_neighbours){.wifi = SCHED_WIFI_LIKELY});
    t.holder[LEAD].bytes_a_tick = FAST / 5;
    t.holder[LEAD].has_limit = t.holder[NEIGHBOUR].has_limit = true;
    run(&t, 5); /* the neighbour's pause has grown to seconds */

    const int before = t.holder[NEIGHBOUR].done;

    t.holder[LEAD].is_throttled = true;
    run(&t, 1);
    assert_true(t.holder[NEIGHBOUR].done - before >= 8);
    sched_free(t.sched);
}

TEST(a_costly_neighbour_that_was_far_ahead_stays_in_the_swarm_while_it_is_well_ahead)
{
    struct team t = begin(FAST);

    sched_set_neighbours(t.sched, &(struct sched_neighbours){.wifi = SCHED_WIFI_STATED});
    t.holder[LEAD].bytes_a_tick = FAST / 10;
    run(&t, 0.5);
    t.holder[NEIGHBOUR].bytes_a_tick = FAST / 4;
    run(&t, 3);
    assert_int_equal(t.holder[LEAD].pinned, 0);
    t.holder[NEIGHBOUR].bytes_a_tick = FAST / 10;
    run(&t, 3);
    assert_true(t.holder[LEAD].pinned > 0);
    sched_free(t.sched);
}
