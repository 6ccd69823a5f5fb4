/* Pauses after failures, giving holders up, and which of several requests failed. */
#include "../../support/test.h"

#include "../sched_help.h"

#include "p2pdi/peer/sched/upload_slots.h"

/* A try that fails for that reason: to connect, or after a request. */
static void fail_once(struct sched *s, struct opened o, enum sched_why why, int64_t now_us)
{
    if (why != SCHED_REFUSED) {
        sched_conn_up(s, o.link);
        sched_on_failed(s, o.link, next_at(s, o, now_us).id, why, 0, INT64_MAX / 2, now_us);
    }
    sched_conn_closed(s, o.link, why, now_us);
}

TEST(a_holder_that_never_delivers_is_given_up)
{
    static const enum sched_why whys[] = {SCHED_REFUSED, SCHED_TIMEOUT, SCHED_CLOSED, SCHED_BUSY};

    for (size_t i = 0; i < sizeof(whys) / sizeof(whys[0]); i++) {
        struct sched *s = make();
        struct sched_attempt tried;
        int64_t now_us = 0;
        int tries = 0;

        want(s, 1);
        offer(s, 1, 1);
        while (!sched_has_exhausted(s)) {
            struct opened o = open_at(s, now_us);

            if (o.holder == 0) { /* after each failure it is left alone for a while */
                assert_true(tries > 0 && o.retry_us > now_us);
                assert_int_equal(open_at(s, o.retry_us - 1).holder, 0);
                now_us = o.retry_us;
                continue;
            }
            fail_once(s, o, whys[i], now_us);
            assert_in_range(++tries, 1, 100);
        }
        assert_true(tries > 1 && now_us < 3600 * S);
        assert_true(open_at(s, now_us).retry_us == INT64_MAX);
        assert_int_equal(pop_one(s, 1, &tried, 1), 1);
        assert_int_equal(tried.why, whys[i]);
        /* What is wanted later gets one try. */
        want(s, 2);
        offer(s, 2, 1);
        now_us += 60 * S;
        fail_once(s, open_at(s, now_us), whys[i], now_us);
        assert_true(is_exhausted(s));
        sched_free(s);
    }
}

/* Each try costs five seconds, or none if this machine has no route. */
TEST(a_network_that_is_gone_for_half_a_minute_ends_no_download)
{
    static const enum sched_why whys[] = {SCHED_TIMEOUT, SCHED_UNREACHABLE};

    for (size_t i = 0; i < sizeof(whys) / sizeof(whys[0]); i++) {
        struct sched *s = make();
        int64_t now_us = 100 * S, back_us = now_us + 35 * S;

        want(s, 1);
        offer(s, 1, 1);
        struct opened o = up_at(s, now_us);
        struct sched_request r = next_at(s, o, now_us);
        sched_on_progress(s, o.link, r.id, 1000, now_us);
        now_us += 10 * S;
        sched_on_failed(s, o.link, r.id, SCHED_TIMEOUT, 1000, 0, now_us);
        sched_conn_closed(s, o.link, SCHED_TIMEOUT, now_us);
        while (now_us < back_us) {
            assert_false(sched_has_exhausted(s));
            o = open_at(s, now_us);
            if (o.holder == 0) {
                assert_true(o.retry_us < now_us + 3 * S);
                now_us = o.retry_us;
                continue;
            }
            now_us += whys[i] == SCHED_TIMEOUT ? 5 * S : 1;
            sched_conn_closed(s, o.link, whys[i], now_us);
        }
        now_us += 3 * S;
        assert_int_equal(next_at(s, up_at(s, now_us), now_us).offset, 1000);
        sched_free(s);
    }
}

TEST(a_holder_that_serves_others_first_is_asked_ever_less_often_and_then_given_up)
{
    struct sched *s = make();
    int64_t now_us = 0, pause_us = 0;

    want(s, 1);
    offer(s, 1, 1);
    while (!sched_has_exhausted(s) && now_us < 60 * S) {
        now_us += pause_us;

        struct opened o = up_at(s, now_us);

        sched_on_failed(s, o.link, next_at(s, o, now_us).id, SCHED_ELSEWHERE, 0, S / 2, now_us);
        sched_conn_closed(s, o.link, SCHED_CLOSED, now_us);
        o = open_at(s, now_us);
        if (o.holder != 0) { /* only the first answer brings no pause */
            assert_int_equal(now_us, 0);
            sched_conn_up(s, o.link);
            sched_conn_closed(s, o.link, SCHED_CLOSED, now_us);
        } else if (!sched_has_exhausted(s)) {
            assert_in_range(o.retry_us - now_us, pause_us, S / 2);
            pause_us = o.retry_us - now_us;
        }
    }
    assert_int_equal(pause_us, S / 2);
    assert_in_range(now_us, SLOTS_WITHHOLD_MAX_US + SLOTS_HOLD_MAX_US, 59 * S);
    sched_free(s);
}

TEST(a_first_holder_that_refuses_a_second_copy_is_asked_at_once_for_its_other_documents)
{
    struct sched *s = make();
    unsigned asked = 0;

    for (uint32_t rfc = 1; rfc <= 8; rfc++) {
        want(s, rfc);
        offer(s, rfc, 1);
    }

    struct opened o = up_at(s, 0);

    for (int i = 0; i < 8; i++) {
        struct sched_request q = next_at(s, o, 0);

        asked |= 1U << (q.rfc - 1);
        sched_on_failed(s, o.link, q.id, SCHED_ELSEWHERE, 0, S / 2, 0);
    }
    assert_int_equal(asked, 0xff);
    sched_on_failed(s, o.link, next_at(s, o, 0).id, SCHED_ELSEWHERE, 0, S / 2, 0);
    assert_false(has_next(s, o, 0));
    sched_free(s);
}

TEST(pauses_grow_and_differ_between_peers)
{
    int64_t first_us[2] = {0};

    for (int i = 0; i < 2; i++) {
        struct sched *s = make_with(1, 1, false, (uint64_t)i + 1);
        int64_t now_us = 0, before_us = 0;

        want(s, 1);
        offer(s, 1, 1);
        for (int k = 0; k < 3; k++) {
            sched_conn_closed(s, open_at(s, now_us).link, SCHED_REFUSED, now_us);

            int64_t pause_us = open_at(s, now_us).retry_us - now_us;

            assert_true(pause_us > S / 10 && pause_us >= before_us);
            before_us = pause_us;
            first_us[i] = k == 0 ? pause_us : first_us[i];
            now_us += pause_us;
        }
        sched_free(s);
    }
    assert_true(first_us[0] != first_us[1]);
}

/* Failures are remembered while nothing is wanted of the holder. */
TEST(success_makes_up_for_every_failure)
{
    struct sched *s = make();
    int64_t now_us = 0;

    for (int round = 0; round < 5; round++) {
        for (int i = 0; i < 3; i++, now_us += 60 * S) {
            want(s, 1);
            offer(s, 1, 1);
            sched_conn_closed(s, open_at(s, now_us).link, SCHED_REFUSED, now_us);
            sched_drop(s, 1);
            want(s, 1);
            offer(s, 1, 1);
            assert_int_equal(open_at(s, now_us).holder, 0);
        }
        assert_false(is_exhausted(s));

        struct opened o = up_at(s, now_us);

        sched_on_done(s, o.link, next_at(s, o, now_us).id, now_us);
        sched_conn_closed(s, o.link, SCHED_CLOSED, now_us);
    }
    sched_free(s);
}

TEST(of_two_idle_holders_the_one_without_failures_is_asked)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct sched *s = make_with(1, 1, false, seed);

        want(s, 1);
        offer(s, 1, 1);
        sched_conn_closed(s, open_at(s, 0).link, SCHED_REFUSED, 0);
        offer(s, 1, 2);
        assert_int_equal(open_at(s, 60 * S).holder, 2);
        sched_free(s);
    }
}

TEST(links_that_break_together_count_as_one_failure)
{
    struct sched *s = make_with(1, 8, false, 1);
    struct opened o[8];

    for (uint32_t rfc = 1; rfc <= 21; rfc++) {
        want(s, rfc);
        offer(s, rfc, 1);
    }
    for (int i = 0; i < 8; i++) {
        o[i] = up_at(s, 0);
        if (i == 0)
            answered_at(s, o[i], 0);
        (void)next_at(s, o[i], 0);
    }
    for (int i = 0; i < 8; i++)
        sched_conn_closed(s, o[i].link, SCHED_CLOSED, (int64_t)i * 1000);
    assert_false(is_exhausted(s));
    assert_int_equal(open_at(s, 60 * S).holder, 1);
    sched_free(s);
}

TEST(progress_keeps_a_bad_line_going)
{
    struct sched *s = make();
    struct addr a = addr_of(1);
    struct sha256 sha = {{1}};
    int64_t now_us = 0;
    uint64_t have = 0;

    want(s, 1);
    assert_int_equal(sched_on_offer(s, 1, &a, 2000000, &sha), DI_OK);
    for (int i = 0; !sched_has_exhausted(s); i++, now_us += 60 * S) {
        struct opened o = up_at(s, now_us);
        struct sched_request q = next_at(s, o, now_us);

        assert_int_equal(q.offset, have);
        have += i < 20 ? 70000 : 1; /* a byte at a time is no progress */
        sched_on_progress(s, o.link, q.id, have, now_us);
        sched_conn_closed(s, o.link, SCHED_CLOSED, now_us);
        assert_true(i < 40);
    }
    assert_true(have > 1400000);
    sched_free(s);
}

/*
 * Each link breaks after some progress with its first request. Were the one behind it blamed, it
 * would soon have failed for good.
 */
TEST(the_first_of_several_requests_is_to_blame)
{
    struct sched *s = make_with(2, 1, false, 1);
    struct addr a = addr_of(1);
    struct sha256 sha = {{1}};
    unsigned behind[3] = {0};
    int64_t now_us = 0;

    for (uint32_t rfc = 1; rfc <= 2; rfc++) {
        want(s, rfc);
        assert_int_equal(sched_on_offer(s, rfc, &a, 1400000, &sha), DI_OK);
    }
    while (sched_pending_count(s) == 2) {
        struct opened o = up_at(s, now_us);
        struct sched_request first = next_at(s, o, now_us), second = next_at(s, o, now_us);

        behind[second.rfc]++;
        if (first.len <= 70000) {
            sched_on_done(s, o.link, first.id, now_us);
            continue;
        }
        /* Told once or twice: that the request failed, and that the link is closed. */
        if (now_us / S % 120 == 0)
            sched_on_progress(s, o.link, first.id, first.offset + 70000, now_us);
        else
            failed(s, o, first, SCHED_TIMEOUT, first.offset + 70000, now_us);
        sched_conn_closed(s, o.link, SCHED_CLOSED, now_us);
        now_us += 60 * S;
        assert_false(is_exhausted(s));
    }
    assert_true(behind[1] > 4 && behind[2] > 4);
    sched_free(s);
}

TEST(a_server_may_close_after_each_answer)
{
    struct sched *s = make_with(8, 1, false, 1);

    for (uint32_t rfc = 1; rfc <= 200; rfc++) {
        want(s, rfc);
        offer(s, rfc, 1);
    }
    for (uint32_t i = 0; i < 200; i++) {
        struct opened o = up_at(s, i); /* at once, without a pause */
        struct sched_request q = next_at(s, o, i);

        while (has_next(s, o, i))
            continue;
        sched_on_done(s, o.link, q.id, i);
        sched_conn_closed(s, o.link, SCHED_CLOSED, i);
    }
    assert_int_equal(sched_pending_count(s), 0);
    sched_free(s);
}

TEST(a_document_that_failed_at_a_holder_comes_last_there)
{
    struct sched *s = make_with(1, 2, false, 1);

    for (uint32_t rfc = 1; rfc <= 11; rfc++) {
        want(s, rfc);
        offer(s, rfc, 1);
    }

    struct opened a = up_at(s, 0);

    answered_at(s, a, 0);

    struct opened b = up_at(s, 0);
    struct sched_request q = next_at(s, a, 0);
    uint32_t bad = q.rfc;

    failed(s, a, q, SCHED_TIMEOUT, 0, 0);
    sched_conn_closed(s, a.link, SCHED_TIMEOUT, 0);
    for (int i = 0; i < 9; i++) {
        q = next_at(s, b, 0);
        assert_int_not_equal(q.rfc, bad);
        sched_on_done(s, b.link, q.id, 0);
    }
    assert_int_equal(next_at(s, b, 0).rfc, bad);
    sched_free(s);
}

/* It is given up after 12 refusals in a row, or after being redirected 40 times in a row. */
TEST(an_answer_ends_a_row_of_refusals_or_redirects)
{
    static const struct {
        enum sched_why why;
        int most;
    } rows[] = {{SCHED_BUSY, 11}, {SCHED_ELSEWHERE, 39}};

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct sched *s = make();
        int64_t now_us = 0;

        for (uint32_t rfc = 1; rfc <= 3; rfc++) {
            want(s, rfc);
            offer(s, rfc, 1);
        }
        for (int round = 0; round < 2; round++) {
            for (int k = 0; k < rows[i].most; k++, now_us += 60 * S) {
                struct opened o = up_at(s, now_us);

                sched_on_failed(s, o.link, next_at(s, o, now_us).id, rows[i].why, 0, S, now_us);
                sched_conn_closed(s, o.link, SCHED_CLOSED, now_us);
                assert_false(sched_has_exhausted(s));
            }

            struct opened o = up_at(s, now_us);

            answered_at(s, o, now_us);
            sched_conn_closed(s, o.link, SCHED_CLOSED, now_us);
        }
        sched_free(s);
    }
}

TEST(a_slow_holder_is_remembered_while_nothing_is_wanted_of_it)
{
    struct sched *s = make();
    struct opened o;
    struct sched_request q = ask_one(s, &o);

    failed(s, o, q, SCHED_SLOW, 0, 0);
    sched_conn_closed(s, o.link, SCHED_SLOW, 0);
    sched_drop(s, 1);
    want(s, 1);
    offer(s, 1, 1);
    assert_int_equal(open_at(s, 0).holder, 0);
    assert_int_equal(open_at(s, S).holder, 1);
    sched_free(s);
}
