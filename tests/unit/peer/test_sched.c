/* Serial downloads, one holder only, coming and going, giving up, lack of memory. */
/* ld: -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=strndup */
#include "../../support/test.h"

#include "../sched_help.h"

#include "../../support/failing_alloc.h"

/* ---- serial, only ---------------------------------------------------------------------------- */

TEST(serial_means_one_at_a_time_in_the_order_asked)
{
    static const uint32_t order[] = {9, 3, 7, 1, 8, 2};
    struct sched *s = make_with(8, 4, true, 1);

    for (size_t i = 0; i < 6; i++)
        want(s, order[i]);
    for (uint32_t rfc = 1; rfc <= 9; rfc++) {
        offer(s, rfc, 1);
        if (rfc != 7)
            offer(s, rfc, 2);
    }
    /* 3 has no holder: the others do not wait for it. */
    sched_drop(s, 3);
    want(s, 3);
    for (size_t i = 0; i < 6; i++) {
        if (order[i] == 3)
            continue;

        struct opened o = up_at(s, 0);
        struct sched_request q = next_at(s, o, 0);

        assert_int_equal(q.rfc, order[i]);
        assert_false(has_next(s, o, 0));
        assert_int_equal(open_at(s, S).holder, 0);
        sched_on_done(s, o.link, q.id, 0);
        sched_conn_closed(s, o.link, SCHED_CLOSED, 0);
    }
    assert_int_equal(pop_one(s, 3, NULL, 0), 0);
    sched_free(s);
}

TEST(serial_goes_on_on_the_same_link_while_it_can)
{
    struct sched *s = make_with(8, 4, true, 1);

    for (uint32_t rfc = 1; rfc <= 3; rfc++) {
        want(s, rfc);
        offer(s, rfc, 1);
        if (rfc != 2)
            offer(s, rfc, 2);
    }

    struct opened o = open_at(s, 0);

    while (o.holder != 2) {
        sched_conn_closed(s, o.link, SCHED_CLOSED, -S); /* earlier, so there is no pause now */
        o = open_at(s, 0);
    }
    sched_conn_up(s, o.link);
    sched_on_done(s, o.link, next_at(s, o, 0).id, 0);
    /* This holder does not have 2, and 3 has to wait for it. */
    assert_false(has_next(s, o, 0));
    sched_conn_closed(s, o.link, SCHED_CLOSED, 0);
    o = up_at(s, 0);
    assert_int_equal(o.holder, 1);
    sched_on_done(s, o.link, next_at(s, o, 0).id, 0);
    assert_int_equal(open_at(s, 0).holder, 0); /* though 2 has fewer links: the open one is used */
    assert_int_equal(next_at(s, o, 0).rfc, 3);
    sched_free(s);
}

/* ---- coming and going ------------------------------------------------------------------------ */

TEST(a_holder_that_left_is_asked_for_nothing)
{
    struct sched *s = make();
    struct addr gone = addr_of(1);
    struct sched_attempt tried[2];

    for (uint32_t rfc = 1; rfc <= 4; rfc++) {
        want(s, rfc);
        offer(s, rfc, 1);
    }

    struct opened o = up_at(s, 0);
    struct sched_request a = next_at(s, o, 0), b = next_at(s, o, 0);

    sched_on_holder_gone(s, &gone);
    assert_false(has_next(s, o, 0));
    assert_int_equal(open_at(s, 0).holder, 0);
    /* Requests in flight may succeed or fail. */
    assert_int_equal(sched_pending_count(s), 4);
    sched_on_done(s, o.link, a.id, 0);
    assert_false(has_next(s, o, 0));
    assert_int_equal(sched_pending_count(s), 3);
    failed(s, o, b, SCHED_CLOSED, 10, 0);
    sched_conn_closed(s, o.link, SCHED_CLOSED, 0);
    /* It comes back and offers one of them. */
    offer(s, b.rfc, 1);
    o = up_at(s, 60 * S);
    assert_int_equal(next_at(s, o, 60 * S).rfc, b.rfc);
    assert_false(has_next(s, o, 60 * S));
    uint32_t rfc;
    size_t count;

    assert_true(sched_pop_exhausted(s, false, &rfc, tried, 2, &count));
    assert_int_equal(count, 1);
    assert_int_equal(tried[0].why, SCHED_LEFT);
    assert_true(addr_equal(&tried[0].holder, &gone));
    sched_free(s);
}

TEST(forgiven_holders_are_tried_again)
{
    struct sched *s = make();
    struct addr a = addr_of(1);
    int64_t now_us;

    want(s, 1);
    want(s, 2);
    offer(s, 1, 1);
    offer(s, 2, 1);

    struct opened o = up_at(s, 0);
    struct sched_request q = next_at(s, o, 0);

    failed(s, o, q, SCHED_NOT_FOUND, 0, 0);
    sched_conn_closed(s, o.link, SCHED_CLOSED, 0);
    for (int i = 1; i <= 4; i++)
        sched_conn_closed(s, open_at(s, i * 60 * S).link, SCHED_REFUSED, i * 60 * S);
    assert_int_equal(open_at(s, 3600 * S).holder, 0);
    sched_reset_holder(s, &a);
    o = up_at(s, 241 * S);
    assert_int_equal(o.holder, 1);
    uint32_t missing = q.rfc;

    q = next_at(s, o, 241 * S);
    assert_int_equal(q.rfc, 3 - missing); /* not what it does not have */
    assert_false(has_next(s, o, 241 * S));
    assert_true(is_exhausted(s)); /* that */
    /* Its failures are forgotten: it gets four tries each time. */
    now_us = 241 * S;
    for (int i = 0; i < 11; i++) {
        sched_conn_closed(s, o.link, SCHED_CLOSED, now_us);
        now_us += 60 * S;
        if (i % 4 == 3) {
            assert_int_equal(open_at(s, now_us).holder, 0);
            sched_reset_holder(s, &a);
        }
        o = up_at(s, now_us);
        q = next_at(s, o, now_us);
    }
    /* It is not busy either. */
    sched_on_failed(s, o.link, q.id, SCHED_BUSY, 0, 5 * S, now_us);
    sched_conn_closed(s, o.link, SCHED_CLOSED, now_us);
    assert_int_equal(open_at(s, now_us).holder, 0);
    sched_reset_holder(s, &a);
    o = up_at(s, now_us);
    assert_true(has_next(s, o, now_us));
    a = addr_of(99);
    sched_reset_holder(s, &a);
    sched_on_holder_gone(s, &a);
    sched_free(s);
}

TEST(a_document_dropped_in_flight_is_not_asked_for_again)
{
    struct sched *s = make();

    want(s, 1);
    want(s, 2);
    offer(s, 1, 1);
    offer(s, 2, 1);
    sched_drop(s, 2);
    sched_drop(s, 3);
    assert_false(sched_is_wanted(s, 2));

    struct opened o = up_at(s, 0);
    struct sched_request q = next_at(s, o, 0);

    sched_drop(s, 1);
    sched_drop(s, 1);
    assert_int_equal(sched_pending_count(s), 0);
    assert_true(sched_has_conns(s));
    sched_on_progress(s, o.link, q.id, 10, 0);
    failed(s, o, q, SCHED_TIMEOUT, 10, 0);
    assert_false(has_next(s, o, 0));
    assert_false(is_exhausted(s));
    sched_conn_closed(s, o.link, SCHED_CLOSED, 0);

    /* Wanted again in the meantime: the request in flight brings it. */
    want(s, 1);
    offer(s, 1, 1);
    o = up_at(s, 60 * S);
    q = next_at(s, o, 60 * S);
    sched_drop(s, 1);
    want(s, 1);
    assert_int_equal(sched_pending_count(s), 1);
    assert_false(has_next(s, o, 60 * S));
    sched_on_done(s, o.link, q.id, 60 * S);
    assert_int_equal(sched_pending_count(s), 0);
    sched_free(s);
}

TEST(no_holder_is_blamed_for_an_unwanted_document)
{
    struct sched *s = make();
    struct opened o;
    struct sched_request q = ask_one(s, &o);

    sched_on_progress(s, o.link, q.id, 10, 0);
    sched_drop(s, 1);
    sched_on_abandoned(s, o.link, q.id, 10, 0);
    sched_on_abandoned(s, o.link, q.id, 10, 0); /* has ended */
    sched_conn_closed(s, o.link, SCHED_CLOSED, 0);
    assert_false(sched_has_conns(s));
    assert_false(is_exhausted(s));

    /* The holder is asked again at once. */
    want(s, 1);
    offer(s, 1, 1);
    o = up_at(s, 0);
    assert_int_equal(o.holder, 1);
    q = next_at(s, o, 0);

    /* Wanted again before its end was told: it is not forgotten. */
    sched_drop(s, 1);
    want(s, 1);
    sched_on_abandoned(s, o.link, q.id, 10, 0);
    assert_int_equal(sched_pending_count(s), 1);
    assert_int_equal(next_at(s, o, 0).rfc, 1);
    sched_free(s);
}

TEST(wanting_and_offering_twice_is_fine)
{
    struct sched *s = make();

    offer(s, 1, 1); /* not wanted yet: not kept */
    want(s, 1);
    want(s, 1);
    assert_int_equal(sched_pending_count(s), 1);
    assert_int_equal(open_at(s, 0).holder, 0);
    offer(s, 1, 1);
    offer(s, 1, 1);

    struct opened o = up_at(s, 0);
    struct sched_request q = next_at(s, o, 0);

    offer(s, 1, 1);
    want(s, 1);
    assert_false(has_next(s, o, 0));
    sched_on_done(s, o.link, q.id, 0);
    sched_on_done(s, o.link, q.id, 0);
    failed(s, o, q, SCHED_MISMATCH, 0, 0);
    sched_on_progress(s, o.link, q.id, 5, 0);
    assert_int_equal(sched_pending_count(s), 0);
    sched_conn_closed(s, o.link, SCHED_CLOSED, 0);
    sched_conn_closed(s, o.link, SCHED_CLOSED, 0);
    sched_conn_up(s, o.link);
    sched_on_done(s, o.link, q.id, 0);
    assert_false(has_next(s, o, 0));
    assert_false(sched_has_conns(s));
    sched_free(s);
}

/* ---- exhaustion ------------------------------------------------------------------------------ */

TEST(an_exhausted_document_names_the_holders_and_their_failures)
{
    static const enum sched_why whys[] = {SCHED_NOT_FOUND, SCHED_PROTOCOL, SCHED_CHANGED};
    struct sched *s = make();
    struct sched_attempt tried[3];

    want(s, 5);
    assert_int_equal(pop_one(s, 5, tried, 3), 0); /* nobody has it */
    assert_int_equal(sched_pending_count(s), 0);
    want(s, 5);
    for (unsigned h = 1; h <= 3; h++)
        offer(s, 5, h);
    for (int i = 0; i < 3; i++) {
        struct opened o = up_at(s, i * 60 * S);

        assert_false(is_exhausted(s));
        failed(s, o, next_at(s, o, i * 60 * S), whys[o.holder - 1], 0, i * 60 * S);
        sched_conn_closed(s, o.link, SCHED_CLOSED, i * 60 * S);
    }
    assert_int_equal(pop_one(s, 5, tried, 2), 3); /* two copied, three there are */
    for (int i = 0; i < 2; i++)
        assert_int_equal(tried[i].why, whys[tried[i].holder.ip[15] - 1]);
    assert_false(is_exhausted(s));
    for (int why = SCHED_REFUSED; why <= SCHED_LOCKED; why++) {
        assert_true(strlen(sched_why_text((enum sched_why)why)) > 3);
        assert_in_range(strlen(sched_why_short_text((enum sched_why)why)), 4, 10);
    }
    assert_string_equal(sched_why_text((enum sched_why)(SCHED_LOCKED + 1)), "unknown");
    assert_string_equal(sched_why_short_text((enum sched_why)(SCHED_LOCKED + 1)), "unknown");
    sched_free(s);
}

TEST(a_local_failure_ends_the_document)
{
    struct sched *s = make();
    struct sched_attempt tried[3];

    want(s, 1);
    want(s, 2);
    for (unsigned h = 1; h <= 3; h++) {
        offer(s, 1, h);
        offer(s, 2, h);
    }

    struct opened o = up_at(s, 0);
    struct sched_request q = next_at(s, o, 0);

    failed(s, o, q, SCHED_LOCAL, 0, 0);
    struct sched_request other = next_at(s, o, 0);

    assert_int_equal(other.rfc, 3 - q.rfc);
    assert_int_equal(pop_one(s, q.rfc, tried, 3), 1);
    assert_int_equal(tried[0].why, SCHED_LOCAL);
    /* Wanted once more, it gets another chance. */
    failed(s, o, other, SCHED_LOCAL, 0, 0);
    want(s, other.rfc);
    assert_false(is_exhausted(s));
    sched_free(s);
}

TEST(offers_of_very_many_holders_are_not_kept)
{
    struct sched *s = make();
    struct sched_attempt tried[1];
    size_t failed_count = 0;

    want(s, 1);
    for (unsigned h = 1; h <= 1000; h++)
        offer(s, 1, h);
    for (;;) {
        struct opened o = open_at(s, 0);

        if (o.holder == 0)
            break;
        sched_conn_up(s, o.link);
        failed(s, o, next_at(s, o, 0), SCHED_NOT_FOUND, 0, 0);
        sched_conn_closed(s, o.link, SCHED_CLOSED, 0);
        failed_count++;
    }
    assert_in_range(failed_count, 32, 128);
    offer(s, 1, 999); /* heard of again */
    assert_int_equal(up_at(s, 0).holder, 999);
    sched_drop(s, 1);
    assert_false(sched_pop_exhausted(s, false, &(uint32_t){0}, tried, 1, &(size_t){0}));
    sched_free(s);
}

/* ---- lack of memory -------------------------------------------------------------------------- */

TEST(without_memory_nothing_breaks)
{
    struct sched *s = NULL;
    struct sched_config cfg = {.window_max = 4, .conns_per_holder_max = 2};
    struct sha256 sha = {{1}};
    struct addr a;
    uint32_t link = 0;
    int64_t retry_us = 0;

    failing_alloc_at(1);
    assert_int_equal(sched_new(&cfg, 1, &s), DI_NOMEM);
    assert_true(failing_alloc_off());
    s = make();
    for (uint32_t rfc = 1; rfc <= 60; rfc++) {
        enum di_err err = DI_NOMEM;

        for (int k = 1; err != DI_OK; k++) {
            failing_alloc_at(k);
            err = sched_add_wanted(s, rfc, &(struct sched_options){0});
            assert_true(failing_alloc_off() == (err == DI_NOMEM));
            assert_int_equal(sched_is_wanted(s, rfc), err == DI_OK);
        }
        for (unsigned h = 1; h <= 12; h++) {
            a = addr_of(h);
            err = DI_NOMEM;
            for (int k = 1; err != DI_OK; k++) {
                failing_alloc_at(k);
                err = sched_on_offer(s, rfc, &a, SIZE, &sha);
                assert_true(failing_alloc_off() == (err == DI_NOMEM));
            }
        }
    }
    assert_int_equal(sched_pending_count(s), 60);

    enum di_err err = DI_NOMEM;

    for (int k = 1; err != DI_OK; k++) {
        failing_alloc_at(k);
        err = sched_conn_open(s, 0, &a, &link, &retry_us);
        assert_true(failing_alloc_off() == (err == DI_NOMEM));
        assert_int_equal(sched_has_conns(s), err == DI_OK);
        /* No event tells that there is memory again, so ask soon. */
        if (err == DI_NOMEM)
            assert_in_range(retry_us, 1, S);
    }
    sched_conn_up(s, link);

    struct sched_request q;

    failing_alloc_at(1);
    assert_false(sched_next_request(s, link, 0, &q));
    assert_true(failing_alloc_off());
    assert_true(sched_next_request(s, link, 0, &q));
    sched_free(s);
}

TEST(what_is_wanted_can_be_listed)
{
    struct sched *s = make();
    uint32_t wanted[3] = {0};

    for (uint32_t rfc = 1; rfc <= 4; rfc++)
        want(s, rfc);
    sched_drop(s, 3);
    assert_int_equal(sched_pending_count(s), 3);
    sched_list_wanted(s, wanted);
    assert_int_equal(wanted[0] + wanted[1] + wanted[2], 1 + 2 + 4);
    assert_int_equal(wanted[0] * wanted[1] * wanted[2], 1 * 2 * 4);
    sched_free(s);
}

TEST(a_holder_that_left_and_offers_again_starts_afresh)
{
    struct sched *s = make();
    struct addr a = addr_of(1);

    want(s, 1);
    offer(s, 1, 1);
    sched_conn_closed(s, open_at(s, 0).link, SCHED_REFUSED, 0);
    assert_int_equal(open_at(s, 0).holder, 0); /* it has to wait */
    sched_on_holder_gone(s, &a);
    offer(s, 1, 1);
    assert_int_equal(open_at(s, 0).holder, 1);
    sched_free(s);
}

TEST(other_editions_do_not_matter_if_one_holder_was_chosen)
{
    struct sched *s = make();
    struct addr a = addr_of(1);

    assert_int_equal(sched_add_wanted(s, 1, &(struct sched_options){.only_holder = a}), DI_OK);
    want(s, 2);
    offer(s, 1, 1);
    offer(s, 2, 1);

    struct opened o = up_at(s, 0);

    for (int i = 0; i < 2; i++) {
        struct sched_request q = next_at(s, o, 0);

        assert_int_equal(sched_allows_any_holder(s, o.link, q.id), q.rfc == 2);
    }
    sched_free(s);
}

TEST(news_of_a_request_that_has_ended_is_ignored)
{
    struct sched *s = make();
    struct opened o;
    struct sched_request q = ask_one(s, &o);

    sched_on_done(s, o.link, q.id, S);
    sched_on_resumed(s, o.link, q.id, 1);
    sched_on_progress(s, o.link, q.id, 2, S);
    assert_false(sched_on_done(s, o.link, q.id, S));
    assert_int_equal(sched_pending_count(s), 0);
    sched_free(s);
}

TEST(a_holder_has_work_until_all_that_it_offers_is_requested)
{
    struct sched *s = make();
    const struct addr first = addr_of(1), second = addr_of(2);

    want(s, 1);
    assert_true(sched_has_unrequested(s));
    assert_false(sched_holder_has_work(s, &first));
    offer(s, 1, 1);
    assert_true(sched_has_unrequested(s));
    assert_true(sched_holder_has_work(s, &first));
    assert_false(sched_holder_has_work(s, &second));
    (void)next_at(s, up_at(s, 0), 0);
    assert_false(sched_has_unrequested(s));
    assert_false(sched_holder_has_work(s, &first));
    sched_free(s);
}
