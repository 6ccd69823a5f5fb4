/* Large documents: idle links bring ranges, from the end. */
#include "../../support/test.h"

#include "../sched_help.h"

#define LARGE (UINT64_C(1024) * 1024)
#define PIECE (LARGE / 16)

static struct sched *make_helping(void)
{
    struct sched_config cfg = {.window_max = 4, .conns_per_holder_max = 1, .allows_ranges = true};
    struct sched *s = NULL;

    assert_int_equal(sched_new(&cfg, 1, &s), DI_OK);
    return s;
}

static void offer_large(struct sched *s, uint32_t rfc, unsigned holder, uint64_t size)
{
    struct addr a = addr_of(holder);
    struct sha256 sha = {{1}};

    assert_int_equal(sched_on_offer(s, rfc, &a, size, &sha), DI_OK);
}

/* Asks for a large document that so many holders offer. Its first quarter comes in a second. */
static struct sched_request begin_of(struct sched *s, unsigned holders, uint64_t size,
                                     struct opened *front)
{
    want(s, 1);
    for (unsigned i = 1; i <= holders; i++)
        offer_large(s, 1, i, size);
    *front = up_at(s, 0);

    struct sched_request q = next_at(s, *front, 0);

    assert_int_equal(q.len, size);
    sched_on_progress(s, front->link, q.id, size / 4, S);
    return q;
}

static struct sched_request help_at(struct sched *s, struct opened o, int64_t now_us)
{
    struct sched_request q;

    assert_false(has_next(s, o, now_us));
    assert_true(sched_next_range(s, o.link, now_us, &q));
    return q;
}

static bool has_help(struct sched *s, struct opened o, int64_t now_us)
{
    struct sched_request q;

    return sched_next_range(s, o.link, now_us, &q);
}

static void came(struct sched *s, struct opened o, struct sched_request q, int64_t now_us)
{
    sched_on_range_end(s, o.link, q.id, true, now_us);
}

static bool is_late(struct sched *s, struct opened o, int64_t now_us)
{
    int64_t again_us;
    bool late = sched_conn_is_too_slow(s, o.link, now_us, &again_us);

    assert_true(again_us > now_us && again_us < INT64_MAX); /* the caller asks again */
    return late;
}

TEST(idle_links_bring_pieces_from_the_end)
{
    struct sched *s = make_helping();
    struct opened front;
    struct sched_request q = begin_of(s, 3, LARGE, &front);
    struct opened one = up_at(s, S), two = up_at(s, S);
    uint64_t from = LARGE;
    assert_int_not_equal(one.holder, front.holder);
    assert_int_not_equal(two.holder, front.holder);
    assert_int_not_equal(two.holder, one.holder);
    assert_int_equal(open_at(s, S).holder, 0);
    assert_true(sched_tail_offset(s, front.link, q.id) == UINT64_MAX);
    for (unsigned i = 0; i < 6; i++) {
        struct opened o = i % 2 == 0 ? one : two;
        struct sched_request piece = help_at(s, o, S);

        assert_int_equal(piece.rfc, 1);
        assert_int_equal(piece.size_bytes, LARGE);
        assert_int_equal(piece.len, PIECE);
        assert_int_equal(piece.offset + piece.len, from);
        assert_false(has_help(s, o, S)); /* one at a time */
        from = piece.offset;
        came(s, o, piece, S);
        assert_true(sched_tail_offset(s, front.link, q.id) == from);
    }
    sched_on_progress(s, front.link, q.id, from, S);
    sched_on_progress(s, front.link, q.id, LARGE, S);
    sched_on_done(s, front.link, q.id, S);
    assert_int_equal(sched_pending_count(s), 0);
    assert_false(has_help(s, one, S));
    sched_free(s);
}

TEST(a_holder_that_fails_to_bring_a_piece_is_asked_again_later)
{
    struct sched *s = make_helping();
    struct opened front;
    begin_of(s, 2, LARGE, &front);

    struct opened one = up_at(s, S);
    struct sched_request piece = help_at(s, one, S);

    sched_on_range_end(s, one.link, piece.id, false, S);
    assert_false(has_help(s, one, S));
    sched_conn_closed(s, one.link, SCHED_CLOSED, S);

    struct opened none = open_at(s, S);

    assert_int_equal(none.holder, 0);
    assert_true(none.retry_us > S && none.retry_us < 10 * S);
    one = up_at(s, none.retry_us);
    assert_true(has_help(s, one, none.retry_us));
    sched_free(s);
}

TEST(small_documents_and_last_bytes_come_from_one_holder)
{
    struct sched *s = make_helping();
    struct opened front;
    begin_of(s, 2, SCHED_SPLIT_MIN_BYTES - 1, &front);
    assert_int_equal(open_at(s, 9 * S).holder, 0);
    assert_true(open_at(s, 9 * S).retry_us == INT64_MAX);
    sched_free(s);

    s = make_helping();

    struct sched_request q = begin_of(s, 2, LARGE, &front);

    sched_on_progress(s, front.link, q.id, LARGE - 1, S);
    assert_int_equal(open_at(s, S).holder, 0);
    assert_true(open_at(s, S).retry_us < 2 * S);
    sched_free(s);
}

TEST(no_piece_is_asked_for_while_many_documents_wait)
{
    struct sched *s = make_helping();
    struct opened front;

    begin_of(s, 2, LARGE, &front);
    for (uint32_t rfc = 2; rfc < 200; rfc++) {
        want(s, rfc);
        offer(s, rfc, front.holder);
    }
    assert_int_equal(open_at(s, S).holder, 0);
    for (uint32_t rfc = 3; rfc < 200; rfc++)
        sched_drop(s, rfc);
    assert_true(has_help(s, up_at(s, S), S));
    sched_free(s);
}

TEST(a_late_document_stays_with_its_holder_while_others_help)
{
    struct sched *s = make_helping();
    struct opened front, one;
    struct sched_request q;

    want(s, 7);
    offer(s, 7, 3);
    one = up_at(s, 0);
    sched_on_done(s, one.link, next_at(s, one, 0).id, S / 10); /* which becomes the usual time */
    sched_conn_closed(s, one.link, SCHED_CLOSED, S / 10);

    begin_of(s, 2, LARGE, &front);
    one = up_at(s, S);
    q = help_at(s, one, S);
    assert_false(is_late(s, front, 60 * S));
    assert_true(is_late(s, one, 60 * S)); /* the piece takes too long, too */
    came(s, one, q, 60 * S);
    assert_false(is_late(s, front, 60 * S)); /* the next piece will be asked for */
    assert_true(is_late(s, front, 62 * S));
    sched_free(s);
}

TEST(a_link_with_a_useless_piece_is_closed)
{
    struct sched *s = make_helping();
    struct opened front;
    struct sched_request q = begin_of(s, 2, LARGE, &front);
    struct opened one = up_at(s, S);
    help_at(s, one, S);
    assert_false(is_late(s, one, S));
    sched_on_done(s, front.link, q.id, S);
    assert_true(is_late(s, one, S));
    /* Its end is no failure. */
    sched_conn_closed(s, one.link, SCHED_SLOW, S);
    assert_false(is_exhausted(s));
    sched_free(s);
}

TEST(the_next_holder_uses_the_pieces_that_came)
{
    struct sched *s = make_helping();
    struct opened front;
    struct sched_request q = begin_of(s, 2, LARGE, &front), rest;
    struct opened one = up_at(s, S);
    struct sched_request piece = help_at(s, one, S);
    failed(s, front, q, SCHED_CLOSED, LARGE / 4, S);
    came(s, one, piece, S);
    rest = next_at(s, one, S);
    assert_int_equal(rest.offset, LARGE / 4);
    assert_true(sched_tail_offset(s, one.link, rest.id) == piece.offset);
    /* Its bytes are lost, so the pieces are forgotten, too. */
    failed(s, one, rest, SCHED_CLOSED, 0, S);
    assert_true(sched_tail_offset(s, one.link, next_at(s, one, S).id) == UINT64_MAX);
    sched_free(s);
}

TEST(lost_pieces_are_asked_for_again)
{
    struct sched *s = make_helping();
    struct opened front;
    struct sched_request q = begin_of(s, 3, LARGE, &front);
    struct opened one = up_at(s, S), two = up_at(s, S);
    struct sha256 sha = {{1}}, other = {{2}};
    assert_false(sched_has_ranges(s, 1, LARGE, &sha));

    struct sched_request last = help_at(s, one, S);

    assert_true(sched_has_ranges(s, 1, LARGE, &sha)); /* it is on its way */
    came(s, one, last, S);
    assert_true(sched_has_ranges(s, 1, LARGE, &sha));
    assert_false(sched_has_ranges(s, 1, LARGE, &other));
    assert_false(sched_has_ranges(s, 1, LARGE - 1, &sha));
    assert_false(sched_has_ranges(s, 2, LARGE, &sha));
    assert_true(sched_tail_offset(s, front.link, q.id) == last.offset);

    struct sched_request before = help_at(s, two, S);

    sched_on_ranges_lost(s, 1, LARGE, &other);
    sched_on_ranges_lost(s, 2, LARGE, &sha);
    assert_true(sched_tail_offset(s, front.link, q.id) == last.offset);
    sched_on_ranges_lost(s, 1, LARGE, &sha);
    assert_false(sched_has_ranges(s, 1, LARGE, &sha));
    assert_true(sched_tail_offset(s, front.link, q.id) == UINT64_MAX);
    assert_int_equal(help_at(s, one, S).offset, last.offset);
    /* It was stored in the lost place. */
    came(s, two, before, S);
    assert_int_equal(help_at(s, two, S).offset, before.offset);
    sched_free(s);
}

TEST(after_a_mismatch_of_several_holders_one_brings_the_whole_document)
{
    struct sched *s = make_helping();
    struct opened front;
    struct sched_request q = begin_of(s, 2, LARGE, &front);
    struct opened one = up_at(s, S);
    came(s, one, help_at(s, one, S), S);
    sched_on_progress(s, front.link, q.id, LARGE, S);
    sched_on_progress(s, front.link, q.id, 0, S);
    assert_true(sched_tail_offset(s, front.link, q.id) == UINT64_MAX);
    sched_on_progress(s, front.link, q.id, 1, 9 * S);
    assert_false(has_help(s, one, 20 * S));
    /* The next mismatch has one author. */
    failed(s, front, q, SCHED_MISMATCH, 0, 20 * S);
    sched_conn_closed(s, front.link, SCHED_MISMATCH, 20 * S);

    struct sched_request whole = next_at(s, one, 20 * S);

    assert_int_equal(whole.len, LARGE);
    sched_on_done(s, one.link, whole.id, 21 * S);
    sched_free(s);
}

TEST(a_document_of_one_named_holder_comes_from_it_alone)
{
    struct sched *s = make_helping();
    struct addr only = addr_of(1);
    assert_int_equal(sched_add_wanted(s, 1, &(struct sched_options){.only_holder = only}), DI_OK);
    offer_large(s, 1, 1, LARGE);
    offer_large(s, 1, 2, LARGE);
    next_at(s, up_at(s, 0), 0);
    assert_int_equal(open_at(s, 9 * S).holder, 0);
    sched_free(s);
}

/* Every document has at most as many pieces as fit, and they cover it. */
TEST(pieces_cover_documents_of_any_size)
{
    static const uint64_t sizes[] = {SCHED_SPLIT_MIN_BYTES, SCHED_SPLIT_MIN_BYTES + 1,
                                     5 * LARGE - 1, UINT64_C(256) * LARGE};
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        struct sched *s = make_helping();
        struct opened front, one;
        uint64_t from = sizes[i];
        unsigned pieces = 0;

        want(s, 1);
        offer_large(s, 1, 1, sizes[i]);
        offer_large(s, 1, 2, sizes[i]);
        front = up_at(s, 0);
        next_at(s, front, 0);
        one = up_at(s, S);
        for (; from > 0; pieces++) {
            struct sched_request piece = help_at(s, one, S);

            assert_true(piece.offset + piece.len == from);
            from = piece.offset;
            came(s, one, piece, S);
        }
        assert_in_range(pieces, 4, 64);
        assert_false(has_help(s, one, S));
        sched_free(s);
    }
}

TEST(idle_links_help_the_document_with_the_most_bytes_left)
{
    struct sched *s = make_helping();
    struct opened front[2];

    for (uint32_t rfc = 1; rfc <= 2; rfc++) {
        want(s, rfc);
        offer_large(s, rfc, rfc, LARGE);
        front[rfc - 1] = up_at(s, 0);

        struct sched_request q = next_at(s, front[rfc - 1], 0);

        sched_on_progress(s, front[rfc - 1].link, q.id, rfc == 1 ? LARGE / 4 : 1, S);
    }
    offer_large(s, 1, 3, LARGE);
    offer_large(s, 2, 3, LARGE);
    assert_int_equal(help_at(s, up_at(s, S), S).rfc, 2);
    sched_free(s);
}

TEST(a_holder_that_became_fast_needs_no_help_at_the_end)
{
    struct sched *s = make_helping();
    struct opened front;
    struct sched_request q = begin_of(s, 2, LARGE, &front);

    sched_on_progress(s, front.link, q.id, LARGE / 4 + 1, 9 * S);
    sched_on_progress(s, front.link, q.id, LARGE - PIECE, 9 * S + S / 2);
    assert_int_equal(open_at(s, 9 * S + S / 2).holder, 0);
    sched_free(s);
}

TEST(the_speed_of_a_holder_counts_from_the_request)
{
    struct sched *s = make_helping();
    want(s, 1);
    offer_large(s, 1, 1, LARGE);
    offer_large(s, 1, 2, LARGE);

    struct opened front = up_at(s, 1000 * S);

    sched_on_progress(s, front.link, next_at(s, front, 1000 * S).id, LARGE - LARGE / 100, 1001 * S);
    assert_int_equal(open_at(s, 1001 * S).holder, 0);
    sched_free(s);
}

TEST(a_link_that_brings_the_first_piece_is_asked_for_nothing_else)
{
    struct sched *s = make_helping();
    struct opened front, one;
    struct sched_request piece;

    want(s, 1);
    offer_large(s, 1, 1, LARGE);
    offer_large(s, 1, 2, LARGE);
    front = up_at(s, 0);
    next_at(s, front, 0);
    one = up_at(s, S);
    while ((piece = help_at(s, one, S)).offset > 0)
        came(s, one, piece, S);
    want(s, 2);
    offer(s, 2, one.holder);
    assert_false(has_next(s, one, S));
    came(s, one, piece, S);
    assert_true(has_next(s, one, S));
    sched_free(s);
}

TEST(a_piece_is_useless_once_the_front_has_reached_its_end)
{
    struct sched *s = make_helping();
    struct opened front;
    struct sched_request q = begin_of(s, 2, LARGE, &front);
    struct opened one = up_at(s, S);

    help_at(s, one, S);
    sched_on_progress(s, front.link, q.id, LARGE - 1, S);
    assert_false(is_late(s, one, S));
    sched_on_progress(s, front.link, q.id, LARGE, S);
    assert_true(is_late(s, one, S));
    sched_free(s);
}

/* While a thread connects for document 1, no other does so, whatever else is opened. */
TEST(a_link_opened_to_help_leaves_the_claims_of_others_alone)
{
    struct sched *s = make_helping();

    want(s, 2);
    offer_large(s, 2, 1, LARGE);
    offer_large(s, 2, 2, LARGE);
    next_at(s, up_at(s, 0), 0);
    want(s, 1);
    offer(s, 1, 3);
    offer(s, 1, 4);
    assert_in_range(open_at(s, S).holder, 3, 4);
    assert_in_range(up_at(s, S).holder, 1, 2);
    assert_int_equal(open_at(s, S).holder, 0);
    sched_free(s);
}

TEST(a_piece_may_take_half_a_second_and_three_times_as_long_as_usual)
{
    struct sched *s = make_helping();
    struct opened front, one;
    int64_t allowed_us = S / 2 + 3 * (int64_t)PIECE / 2;

    want(s, 7);
    offer(s, 7, 3);
    one = up_at(s, 0);
    sched_on_done(s, one.link, next_at(s, one, 0).id, SIZE / 2); /* two bytes a microsecond */
    sched_conn_closed(s, one.link, SCHED_CLOSED, SIZE / 2);
    begin_of(s, 2, LARGE, &front);
    one = up_at(s, S);
    help_at(s, one, S);
    assert_false(is_late(s, one, S + allowed_us));
    assert_true(is_late(s, one, S + allowed_us + 1));
    sched_free(s);
}
