/* What a delta tells, which versions are known, what is forgotten. */
#include "../../support/test.h"

#include <string.h>

#include "p2pdi/common/base/random.h"
#include "p2pdi/common/index/changes.h"

#define ENTRIES 40

static uint64_t since(const struct change_log *c, const char *version)
{
    uint64_t after = UINT64_MAX;

    assert_true(changes_parse_version(c, slice_of(version), &after));
    return after;
}

TEST(a_delta_tells_each_change_once_in_order)
{
    struct change_log c;
    struct change_node a = {0}, b = {0}, d = {0};
    char version[CHANGES_VERSION_SIZE];

    changes_init(&c, 7);
    changes_record(&c, &a);
    changes_record(&c, &b);
    changes_format_version(&c, version);
    assert_null(changes_first_after(&c, since(&c, version)));

    changes_record(&c, &d);
    changes_record(&c, &a);
    changes_record(&c, &d);

    struct change_node *first = changes_first_after(&c, since(&c, version));

    assert_ptr_equal(first, &a);
    assert_ptr_equal(first->next, &d);
    assert_null(d.next);
}

TEST(the_first_version_knows_nothing_and_gets_everything)
{
    struct change_log c;
    struct change_node a = {0};
    char version[CHANGES_VERSION_SIZE];

    changes_init(&c, UINT64_MAX);
    changes_format_version(&c, version);
    changes_record(&c, &a);
    assert_ptr_equal(changes_first_after(&c, since(&c, version)), &a);
}

TEST(versions_of_another_process_are_not_known)
{
    static const char *const bad[] = {"",
                                      ".",
                                      "1",
                                      "0000000000000007",
                                      "0000000000000007.",
                                      "0000000000000007.x",
                                      "0000000000000007.-1",
                                      "0000000000000007.2",
                                      "0000000000000007.1.1",
                                      "0000000000000007.99999999999999999999",
                                      "0000000000000008.1",
                                      "0000000000000007.01",
                                      "000000000000007.1",
                                      "7.1"};
    struct change_log c;
    struct change_node a = {0};
    uint64_t after;

    changes_init(&c, 7);
    changes_record(&c, &a);
    assert_true(changes_parse_version(&c, SLICE("0000000000000007.1"), &after));
    assert_int_equal(after, 1);
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
        assert_false(changes_parse_version(&c, slice_of(bad[i]), &after));
    assert_false(changes_parse_version(&c, (struct slice){NULL, 0}, &after));
}

TEST(the_longest_version_fits)
{
    struct change_log c;
    char version[CHANGES_VERSION_SIZE];
    uint64_t after;

    changes_init(&c, UINT64_MAX);
    c.last_sequence = UINT64_MAX;
    changes_format_version(&c, version);
    assert_true(strlen(version) < CHANGES_VERSION_SIZE - 1);
    assert_true(changes_parse_version(&c, slice_of(version), &after));
    assert_true(after == UINT64_MAX);
}

TEST(a_client_that_missed_a_forgotten_change_gets_everything)
{
    struct change_log c;
    struct change_node a = {0}, b = {0};
    char before[CHANGES_VERSION_SIZE], between[CHANGES_VERSION_SIZE];
    uint64_t after;

    changes_init(&c, 7);
    changes_format_version(&c, before);
    changes_record(&c, &a);
    changes_format_version(&c, between);
    changes_record(&c, &b);
    changes_remove(&c, &a);
    assert_int_equal(a.sequence, 0);
    assert_false(changes_parse_version(&c, slice_of(before), &after));
    assert_ptr_equal(changes_first_after(&c, since(&c, between)), &b);

    /* What never changed leaves no gap. */
    changes_remove(&c, &a);
    assert_int_equal(c.min_delta_sequence, 1);
}

/* Against a list of who changed when. */
TEST(deltas_agree_with_a_naive_model)
{
    for (uint64_t seed = 1; seed <= 50; seed++) {
        struct prng prng;
        struct change_log c;
        struct change_node entry[ENTRIES] = {0};
        uint64_t when[ENTRIES] = {0}, clock = 0, lost = 0;

        prng_seed(&prng, seed);
        changes_init(&c, seed);
        for (int step = 0; step < 400; step++) {
            size_t i = prng_below(&prng, ENTRIES);

            if (prng_below(&prng, 20) > 0) {
                changes_record(&c, &entry[i]);
                when[i] = ++clock;
            } else {
                changes_remove(&c, &entry[i]);
                lost = when[i] > lost ? when[i] : lost;
                when[i] = 0;
            }

            uint64_t version = prng_below(&prng, clock + 1), after = 0, last = version;
            size_t expected = 0, told = 0;
            char text[CHANGES_VERSION_SIZE];
            struct change_log as_of = c;

            as_of.last_sequence = version;
            changes_format_version(&as_of, text);
            assert_int_equal(changes_parse_version(&c, slice_of(text), &after), version >= lost);
            if (version < lost)
                continue;
            for (size_t j = 0; j < ENTRIES; j++)
                expected += when[j] > version;
            for (struct change_node *e = changes_first_after(&c, after); e != NULL; e = e->next) {
                assert_true(e->sequence > last);
                assert_true(when[e - entry] == e->sequence);
                last = e->sequence;
                told++;
            }
            assert_int_equal(told, expected);
        }
    }
}
