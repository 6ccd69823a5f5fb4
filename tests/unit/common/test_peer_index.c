/* The registry: names, ids, restoring, a full table, deltas, samples, lack of memory. Lives are in the model test. */
/* ld: -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=strndup */
#include "../../support/test.h"

#include "../peer_index_help.h"

#include "../../support/failing_alloc.h"

#include <stdio.h>

static enum di_err enrol_err(struct peer_index *ix, uint32_t n)
{
    struct sha256 cookie = cookie_of(n);
    struct addr addr = addr_of(n);
    struct peer_record r;

    return peer_index_register(ix, &cookie, &addr, "host", "Linux", 0, WALL, &r);
}

static enum di_err restore(struct peer_index *ix, uint32_t n, uint32_t ttl_s)
{
    struct peer_record r = {.cookie_digest = cookie_of(n),
                            .peer_id = n,
                            .addr = addr_of(n),
                            .is_active = ttl_s > 0,
                            .ttl_s = ttl_s,
                            .last_registered_s = WALL};

    return peer_index_restore(ix, &r, NULL, 0, 0);
}

TEST(names_are_cut_to_their_size_and_replaced)
{
    struct peer_index *ix = make(10);
    struct sha256 cookie = cookie_of(1);
    struct addr addr = addr_of(1);
    struct peer_record r;
    char name[200];

    memset(name, 'x', sizeof(name) - 1);
    name[sizeof(name) - 1] = '\0';
    assert_int_equal(peer_index_register(ix, &cookie, &addr, name, "", 0, WALL, &r), DI_OK);
    assert_int_equal(strlen(r.name), PEER_NAME_SIZE - 1);
    assert_string_equal(r.os, "");
    assert_int_equal(peer_index_register(ix, &cookie, &addr, "a", "b", 0, WALL + 5, &r), DI_OK);
    assert_string_equal(r.name, "a");
    assert_string_equal(r.os, "b");
    assert_true(r.last_registered_s == WALL + 5);
    peer_index_free(ix);
    peer_index_free(NULL);
}

TEST(a_registration_ends_even_before_anybody_expires_it)
{
    struct peer_index *ix = make(10);

    enrol(ix, 1, 0, WALL);
    assert_int_equal(renew(ix, 1, 7200 * S), DI_CLOSED);
    assert_false(look(ix, 1, 7200 * S, WALL).is_active);
    assert_int_equal(walk(ix, PEER_WALK_ACTIVE, 7200 * S), 0);
    /* Another thread may have read the clock earlier. */
    assert_int_equal(look(ix, 1, -S, WALL).ttl_s, 7200);
    peer_index_free(ix);
}

enum { CROWD = 10100 }; /* more than one call expires */

static void count_expiry(void *times, const struct peer_record *r)
{
    assert_in_range(r->peer_id, 1, CROWD);
    ((int *)times)[r->peer_id]++;
}

TEST(each_of_many_registrations_expires_once_and_again_after_its_return)
{
    static int times[CROWD + 1];
    struct peer_index *ix = make(CROWD);

    for (int round = 1; round <= 2; round++) {
        const int64_t start_s = round * DAY, end_s = start_s + 7201;

        for (uint32_t n = 1; n <= CROWD; n++)
            assert_int_equal(enrol(ix, n, start_s * S, WALL + start_s).peer_id, n);
        for (int call = 0; call < 10; call++)
            peer_index_expire(ix, end_s * S, WALL + end_s, count_expiry, times);
        for (uint32_t n = 1; n <= CROWD; n++)
            if (times[n] != round)
                fail_msg("peer %u has expired %d times in place of %d", n, times[n], round);
    }
    peer_index_free(ix);
}

TEST(a_restored_address_belongs_to_the_latest_registration)
{
    static const int64_t registered_s[] = {WALL, WALL - 1, WALL + 1};
    struct peer_index *ix = make(10);

    for (uint32_t n = 1; n <= 3; n++) {
        struct peer_record r = {.peer_id = n,
                                .cookie_digest = cookie_of(n),
                                .addr = addr_of(1),
                                .is_active = true,
                                .ttl_s = UINT32_MAX,
                                .last_registered_s = registered_s[n - 1]};

        assert_int_equal(peer_index_restore(ix, &r, NULL, 0, 0), DI_OK);
        assert_int_equal(look(ix, n == 3 ? 3 : 1, 0, WALL).ttl_s, 7200);
        assert_int_equal(peer_index_active_count(ix), 1);
    }
    peer_index_free(ix);
}

TEST(a_full_registry_forgets_the_peer_that_left_first)
{
    struct peer_index *ix = make(3);
    struct sha256 cookie, third = cookie_of(3);

    for (uint32_t n = 1; n <= 3; n++)
        enrol(ix, n, 0, WALL);
    assert_int_equal(enrol_err(ix, 4), DI_LIMIT);
    assert_int_equal(restore(ix, 7, 100), DI_LIMIT);
    assert_int_equal(leave(ix, 3, 0), DI_OK);
    assert_int_equal(leave(ix, 1, 0), DI_OK);
    assert_false(peer_index_pop_evicted(ix, &cookie));
    assert_int_equal(enrol(ix, 4, 0, WALL).peer_id, 8); /* 7 had no room, but its id is taken */
    assert_true(peer_index_pop_evicted(ix, &cookie));
    assert_true(sha256_equal(&cookie, &third));
    assert_false(peer_index_pop_evicted(ix, &cookie));
    assert_int_equal(renew(ix, 3, 0), DI_NOT_FOUND);
    assert_int_equal(enrol(ix, 1, 0, WALL).peer_id, 1);
    assert_int_equal(peer_index_record_count(ix), 3);
    peer_index_free(ix);
}

TEST(restoring_too_many_records_keeps_the_active_ones)
{
    struct peer_index *ix = make(2);

    for (uint32_t n = 1; n <= 4; n++)
        assert_int_equal(restore(ix, n, n == 2 ? 100 : 0), DI_OK);
    assert_int_equal(restore(ix, 2, 100), DI_EXISTS);
    assert_int_equal(restore(ix, 0, 100), DI_INVALID);
    assert_int_equal(walk(ix, PEER_WALK_ALL, 0), 2);
    assert_int_equal(seen.at[0].peer_id, 2);
    assert_int_equal(seen.at[1].peer_id, 4);
    peer_index_free(ix);
}

TEST(ids_end_rather_than_begin_again)
{
    struct peer_index *ix = make(10);

    assert_int_equal(restore(ix, UINT32_MAX - 1, 100), DI_OK);
    assert_int_equal(enrol(ix, 2, 0, WALL).peer_id, UINT32_MAX);
    assert_int_equal(enrol_err(ix, 3), DI_LIMIT);
    assert_int_equal(enrol_err(ix, 2), DI_OK);
    peer_index_free(ix);
}

TEST(replaced_records_leave_no_holes)
{
    struct peer_index *ix = make(20);

    for (uint32_t n = 1; n <= 1000; n++) {
        assert_int_equal(enrol(ix, n, 0, WALL).peer_id, n);
        if (n % 20 != 0) /* these stay */
            assert_int_equal(leave(ix, n, 0), DI_OK);
        assert_int_equal(walk(ix, PEER_WALK_ALL, 0), n < 20 ? n : 20);
        for (size_t i = 1; i < seen.count; i++)
            assert_true(seen.at[i].peer_id > seen.at[i - 1].peer_id);
        if (peer_index_active_count(ix) > 10)
            for (uint32_t m = 20; m < n; m += 20)
                (void)leave(ix, m, 0);
    }
    peer_index_free(ix);
}

/* A client that would have to hear of too many departures is sent the whole list, which is shorter. */
TEST(a_delta_is_never_much_longer_than_a_whole_answer)
{
    struct peer_index *ix = make(10000);
    char start[CHANGES_VERSION_SIZE], middle[CHANGES_VERSION_SIZE];

    /* Restored ones were never told of as departed, but lie among those that were. */
    for (uint32_t n = 1; n <= 2000; n++)
        assert_int_equal(restore(ix, n, n <= 2 ? 100 : 0), DI_OK);
    peer_index_version(ix, start);
    for (uint32_t n = 3001; n <= 5000; n++)
        enrol(ix, n, 0, WALL);
    for (uint32_t n = 3001; n <= 5000; n++) {
        assert_int_equal(leave(ix, n, 0), DI_OK);
        if (n == 4000)
            peer_index_version(ix, middle);
    }
    assert_false(walk_since(ix, start, 0));
    assert_true(walk_since(ix, middle, 0));
    assert_int_equal(seen.count, 1000);
    assert_int_equal(peer_index_record_count(ix), 4000);
    peer_index_free(ix);
}

TEST(a_delta_tells_of_as_many_departures_as_peers_stay_but_not_of_any_number)
{
    static const struct {
        uint32_t stay, leave;
        bool is_delta;
    } rows[] = {{2, 2, true}, {2500, 2500, true}, {2, 9000, false}};

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct peer_index *ix = make(10000);
        char start[CHANGES_VERSION_SIZE];

        for (uint32_t n = 1; n <= rows[i].stay; n++)
            enrol(ix, n, 0, WALL);
        peer_index_version(ix, start);
        for (uint32_t n = 10001; n <= 10000 + rows[i].leave; n++) {
            enrol(ix, n, 0, WALL);
            assert_int_equal(leave(ix, n, 0), DI_OK);
        }
        assert_int_equal(walk_since(ix, start, 0), rows[i].is_delta);
        assert_int_equal(seen.count, rows[i].is_delta ? rows[i].leave : 0);
        peer_index_free(ix);
    }
}

TEST(a_renewal_is_no_change)
{
    struct peer_index *ix = make(10);
    char before[CHANGES_VERSION_SIZE], after[CHANGES_VERSION_SIZE];

    enrol(ix, 1, 0, WALL);
    peer_index_version(ix, before);
    assert_int_equal(renew(ix, 1, 10 * S), DI_OK);
    peer_index_version(ix, after);
    assert_string_equal(before, after);
    peer_index_free(ix);
}

TEST(replaced_lists_of_rfcs_do_not_use_up_the_room_for_them)
{
    struct peer_index *ix = make(10);
    const struct sha256 cookie = cookie_of(1);
    char list[2000] = "";

    enrol(ix, 1, 0, WALL);
    for (int i = 0; i < 10000; i++) {
        memset(list, '1' + i % 2, sizeof(list) - 1);
        peer_index_set_held_rfcs(ix, &cookie, SLICE(""), slice_of(list));
    }
    const char *kept = look(ix, 1, 0, WALL).holds_on_request;
    assert_non_null(kept);
    assert_string_equal(kept, list);
    peer_index_free(ix);
}

TEST(a_visitor_may_end_a_walk)
{
    struct peer_index *ix = make(20);
    char before[CHANGES_VERSION_SIZE];

    peer_index_version(ix, before);
    for (uint32_t n = 1; n <= 10; n++)
        enrol(ix, n, 0, WALL);
    seen = (struct seen){.limit = 4};
    peer_index_walk(ix, PEER_WALK_ALL, 0, WALL, see, &seen);
    assert_int_equal(seen.count, 4);
    seen = (struct seen){.limit = 3};
    assert_true(peer_index_walk_since(ix, slice_of(before), 0, WALL, see, &seen));
    assert_int_equal(seen.count, 3);
    seen = (struct seen){.limit = 2};
    peer_index_sample(ix, 8, 0, 1, 0, WALL, see, &seen);
    assert_int_equal(seen.count, 2);
    peer_index_free(ix);
}

TEST(samples_are_fair_distinct_and_leave_one_out)
{
    struct peer_index *ix = make(100);
    unsigned drawn[21] = {0};
    enum { ROUNDS = 4000, N = 5 };

    for (uint32_t n = 1; n <= 20; n++)
        enrol(ix, n, 0, WALL);
    for (uint64_t seed = 0; seed < ROUNDS; seed++) {
        unsigned in_this[21] = {0};

        seen = (struct seen){0};
        peer_index_sample(ix, N, 7, seed, 0, WALL, see, &seen);
        assert_int_equal(seen.count, N);
        for (size_t i = 0; i < N; i++) {
            assert_int_equal(in_this[seen.at[i].peer_id]++, 0);
            drawn[seen.at[i].peer_id]++;
        }
    }
    assert_int_equal(drawn[7], 0);
    for (uint32_t n = 1; n <= 20; n++)
        if (n != 7) /* 1053 expected, 28 the standard deviation */
            assert_in_range(drawn[n], 900, 1200);
    seen.count = 0;
    peer_index_sample(ix, 1000, 0, 1, 0, WALL, see, &seen);
    assert_int_equal(seen.count, 20);
    seen.count = 0;
    peer_index_sample(ix, 5, 0, 1, 7200 * S, WALL, see, &seen);
    assert_int_equal(seen.count, 0);
    peer_index_free(ix);
}

TEST(without_memory_nothing_changes)
{
    struct peer_index *ix = NULL;

    failing_alloc_at(1);
    assert_int_equal(peer_index_new(1, 10, &ix), DI_NOMEM);
    assert_true(failing_alloc_off());
    ix = make(5000);
    enrol(ix, 1000, 0, WALL);
    /* Many, so that tables grow; each second one at the address of the one before. */
    for (uint32_t n = 1; n <= 300; n++) {
        struct sha256 cookie = cookie_of(n);
        struct addr addr = addr_of(n - n % 2);
        struct peer_record r;
        char before[CHANGES_VERSION_SIZE], after[CHANGES_VERSION_SIZE];
        enum di_err err = DI_NOMEM;

        peer_index_version(ix, before);
        for (int k = 1; err != DI_OK; k++) {
            failing_alloc_at(k);
            err = n % 3 == 0 ? restore(ix, n + 2000, 100)
                             : peer_index_register(ix, &cookie, &addr, "a", "", 0, WALL, &r);
            assert_int_equal(failing_alloc_off(), err == DI_NOMEM);
            assert_int_equal(peer_index_record_count(ix), err == DI_OK ? n + 1 : n);
            peer_index_version(ix, after);
            assert_true(err == DI_OK || strcmp(before, after) == 0);
        }
    }
    /* A peer that is known comes back with another name. */
    failing_alloc_at(1);
    assert_int_equal(enrol_err(ix, 1), DI_NOMEM);
    assert_true(failing_alloc_off());
    assert_string_equal(look(ix, 1, 0, WALL).name, "a");
    assert_int_equal(look(ix, 1, 0, WALL).registration_count, 1);
    peer_index_free(ix);
}

TEST(versions_of_peers_are_noted)
{
    struct peer_index *ix = make(200);
    char version[PEER_VERSION_SIZE];

    for (uint32_t i = 1; i <= 100; i++) {
        enrol(ix, i, 0, WALL);
        assert_string_equal(look(ix, i, 0, WALL).version, "");
        snprintf(version, sizeof(version), "0.%u.0", i % 50);

        struct sha256 cookie = cookie_of(i);

        peer_index_set_version(ix, &cookie, version);
        assert_string_equal(look(ix, i, 0, WALL).version, version);
    }
    /* There is room for 63 different ones. */
    for (uint32_t i = 1; i <= 100; i++) {
        struct sha256 cookie = cookie_of(i);

        snprintf(version, sizeof(version), "1.%u.0", i);
        peer_index_set_version(ix, &cookie, version);
        assert_string_equal(look(ix, i, 0, WALL).version, i <= 13 ? version : "");
    }
    assert_string_equal(look(ix, 13, 0, WALL).version, "1.13.0");
    peer_index_free(ix);
}

TEST(an_unknown_version_takes_no_room_from_others)
{
    struct peer_index *ix = make(100);
    struct sha256 first = cookie_of(1);
    char version[PEER_VERSION_SIZE];

    enrol(ix, 1, 0, WALL);
    peer_index_set_version(ix, &first, "0.1.0");
    peer_index_set_version(ix, &first, "");
    for (uint32_t i = 2; i <= 63; i++) {
        struct sha256 cookie = cookie_of(i);

        enrol(ix, i, 0, WALL);
        snprintf(version, sizeof(version), "0.%u.0", i);
        peer_index_set_version(ix, &cookie, version);
        assert_string_equal(look(ix, i, 0, WALL).version, version);
    }
    peer_index_free(ix);
}

TEST(the_longest_system_name_leaves_the_version_whole)
{
    struct peer_index *ix = make(10);
    struct sha256 cookie = cookie_of(1);
    struct addr addr = addr_of(1);
    struct peer_record r;
    char os[PEER_NAME_SIZE];

    memset(os, 'x', sizeof(os) - 1);
    os[sizeof(os) - 1] = '\0';
    assert_int_equal(peer_index_register(ix, &cookie, &addr, "host", os, 0, WALL, &r), DI_OK);
    peer_index_set_version(ix, &cookie, "0.3.0");
    assert_string_equal(look(ix, 1, 0, WALL).os, os);
    assert_string_equal(look(ix, 1, 0, WALL).version, "0.3.0");
    peer_index_free(ix);
}
