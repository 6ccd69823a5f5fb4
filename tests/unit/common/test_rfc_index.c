/*
 * The RFC index: order, titles, versions, bounds, lack of memory. Merging and ageing are in the
 * model test.
 */
/* ld: -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=strndup */
#include "../../support/test.h"

#include "../rfc_index_help.h"

#include "../../support/failing_alloc.h"

#include "../../../src/common/index/rfc_table.h"

/* ---- rows ------------------------------------------------------------------------------------ */

TEST(rows_come_in_ascending_order_own_before_learned)
{
    static const uint32_t numbers[] = {90001, 5, 8650, 12, 10000, 7, 1, 99999999};
    struct rfc_index *ix = make(100);

    for (size_t i = 0; i < 8; i++) {
        learn(ix, numbers[i], 1, 1, 7200, 0);
        learn(ix, numbers[i], 2, 2, 7200, 0);
        own(ix, numbers[i], 1);
        /* In order after each addition, not just at the end. */
        assert_int_equal(walk(ix, RFC_SCOPE_ALL, 0), 3 * (i + 1));
        for (size_t j = 0; j < seen.count; j++) {
            assert_int_equal(seen.at[j].is_own, j % 3 == 0);
            assert_true(j == 0 || seen.at[j].rfc >= seen.at[j - 1].rfc);
        }
    }
    assert_int_equal(walk(ix, RFC_SCOPE_OWN, 0), 8);
    assert_int_equal(rfc_index_document_count(ix), 8);
    assert_int_equal(rfc_index_entry_count(ix), 24);
    assert_int_equal(rfc_index_own_count(ix), 8);
    rfc_index_drop_own(ix, 5);
    rfc_index_drop_own(ix, 6);
    assert_false(rfc_index_has_own(ix, 5));
    assert_true(rfc_index_has_own(ix, 7));
    assert_int_equal(find(ix, 5, 0), 2);
    assert_int_equal(find(ix, 6, 0), 0);
    seen.count = 0;
    rfc_index_walk(ix, RFC_SCOPE_ALL, 0, see_one, &seen);
    assert_int_equal(seen.count, 1);
    rfc_index_free(ix);
    rfc_index_free(NULL);
}

/* Others could not download it, so only the peer's own list has it. */
TEST(a_document_without_text_is_in_our_own_list_only)
{
    struct rfc_index *ix = make(100);
    struct rfc_entry pdf = row(1, 0, 2, 0);
    char before[CHANGES_VERSION_SIZE];

    own(ix, 1, 1);
    learn(ix, 1, 1, 1, 7200, 0);
    rfc_index_version(ix, RFC_SCOPE_ALL, before);
    pdf.format = 1; /* takes the place of the text */
    assert_int_equal(rfc_index_put_own(ix, &pdf), DI_OK);
    assert_int_equal(walk(ix, RFC_SCOPE_OWN, 0), 1);
    assert_int_equal(seen.at[0].format, 1);
    assert_int_equal(seen.at[0].ttl_s, 0);
    assert_false(seen.at[0].is_withdrawn);
    assert_int_equal(walk(ix, RFC_SCOPE_ALL, 0), 1);
    assert_false(seen.at[0].is_own);
    assert_int_equal(walk(ix, RFC_SCOPE_DASHBOARD, 0), 2);
    assert_int_equal(seen.at[0].format, 1);
    assert_false(seen.at[1].is_own);
    assert_int_equal(find(ix, 1, 0), 1);
    assert_false(rfc_index_has_own(ix, 1));
    assert_true(walk_since(ix, RFC_SCOPE_ALL, before, 0));
    assert_int_equal(seen.count, 1);
    assert_true(seen.at[0].is_own && seen.at[0].is_withdrawn);
    own(ix, 1, 1);
    assert_true(rfc_index_has_own(ix, 1));
    rfc_index_free(ix);
}

TEST(our_own_title_replaces_learned_ones)
{
    struct rfc_index *ix = make(100);
    struct rfc_entry e = row(1, 1, 10, 7200);
    char longest[RFC_TITLE_SIZE + 50];

    e.title = NULL;
    assert_int_equal(rfc_index_merge_row(ix, &e, true, 0), DI_OK);
    find(ix, 1, 0);
    assert_string_equal(seen.title, "");
    e = row(1, 2, 10, 7200);
    e.title = "heard first";
    assert_int_equal(rfc_index_merge_row(ix, &e, true, 0), DI_OK);
    e.title = "heard later";
    assert_int_equal(rfc_index_merge_row(ix, &e, true, 0), DI_OK);
    find(ix, 1, 0);
    assert_string_equal(seen.title, "heard first");
    e.title = "ours";
    assert_int_equal(rfc_index_put_own(ix, &e), DI_OK);
    find(ix, 1, 0);
    assert_string_equal(seen.title, "ours");
    memset(longest, 'x', sizeof(longest));
    longest[sizeof(longest) - 1] = '\0';
    e.title = longest;
    assert_int_equal(rfc_index_put_own(ix, &e), DI_OK);
    find(ix, 1, 0);
    assert_int_equal(strlen(seen.title), RFC_TITLE_SIZE - 1);
    rfc_index_free(ix);
}

TEST(zero_is_no_document)
{
    struct rfc_index *ix = make(100);
    struct rfc_entry e = row(0, 1, 1, 7200);

    assert_int_equal(rfc_index_merge_row(ix, &e, true, 0), DI_INVALID);
    assert_int_equal(rfc_index_put_own(ix, &e), DI_INVALID);
    rfc_index_drop_own(ix, 0);
    assert_int_equal(rfc_index_entry_count(ix), 0);
    rfc_index_free(ix);
}

/* ---- changes --------------------------------------------------------------------------------- */

TEST(versions_of_one_scope_mean_nothing_in_the_other)
{
    struct rfc_index *ix = make(100);
    char own_version[CHANGES_VERSION_SIZE], all[CHANGES_VERSION_SIZE], now[CHANGES_VERSION_SIZE];

    own(ix, 1, 1);
    rfc_index_version(ix, RFC_SCOPE_OWN, own_version);
    rfc_index_version(ix, RFC_SCOPE_ALL, all);
    assert_false(walk_since(ix, RFC_SCOPE_ALL, own_version, 0));
    assert_false(walk_since(ix, RFC_SCOPE_OWN, all, 0));
    /* Other rows do not change the version of the own ones. */
    learn(ix, 2, 1, 1, 7200, 0);
    rfc_index_version(ix, RFC_SCOPE_OWN, now);
    assert_string_equal(now, own_version);
    assert_true(walk_since(ix, RFC_SCOPE_OWN, own_version, 0));
    assert_int_equal(seen.count, 0);
    assert_true(walk_since(ix, RFC_SCOPE_ALL, all, 0));
    assert_int_equal(seen.count, 1);
    rfc_index_free(ix);
}

TEST(renewing_or_repeating_a_row_is_no_change)
{
    struct rfc_index *ix = make(100);
    struct addr a = addr_of(1);
    char before[CHANGES_VERSION_SIZE], after[CHANGES_VERSION_SIZE];

    own(ix, 1, 1);
    learn(ix, 1, 1, 1, 7200, 0);
    rfc_index_version(ix, RFC_SCOPE_ALL, before);
    own(ix, 1, 1);
    learn(ix, 1, 1, 1, 7200, 10 * S);
    rfc_index_renew(ix, &a, 20 * S);
    rfc_index_drop_own(ix, 2);
    rfc_index_version(ix, RFC_SCOPE_ALL, after);
    assert_string_equal(before, after);
    own(ix, 1, 2);
    learn(ix, 1, 1, 2, 7200, 20 * S);
    assert_true(walk_since(ix, RFC_SCOPE_ALL, before, 20 * S));
    assert_int_equal(seen.count, 2);
    assert_true(walk_since(ix, RFC_SCOPE_ALL, before, 20 * S + 7200 * S));
    assert_int_equal(seen.count, 2);
    assert_true(seen.at[1].is_withdrawn && seen.at[1].ttl_s == 0 && !seen.at[1].is_own);
    rfc_index_free(ix);
}

TEST(a_delta_tells_of_a_new_title)
{
    struct rfc_index *ix = make(100);
    struct rfc_entry e = row(1, 0, 1, 0);
    char before[CHANGES_VERSION_SIZE];

    own(ix, 1, 1);
    rfc_index_version(ix, RFC_SCOPE_OWN, before);
    e.title = "a better title";
    assert_int_equal(rfc_index_put_own(ix, &e), DI_OK);
    assert_true(walk_since(ix, RFC_SCOPE_OWN, before, 0));
    assert_int_equal(seen.count, 1);
    assert_string_equal(seen.title, "a better title");
    rfc_index_free(ix);
}

TEST(withdrawn_rows_are_bounded_for_each_scope)
{
    struct rfc_index *ix = make(10000);
    struct addr a = addr_of(1);
    char start[CHANGES_VERSION_SIZE], own_start[CHANGES_VERSION_SIZE];

    own(ix, 9999, 1);
    rfc_index_version(ix, RFC_SCOPE_OWN, own_start);
    own(ix, 9998, 1);
    rfc_index_drop_own(ix, 9998);
    rfc_index_version(ix, RFC_SCOPE_ALL, start);
    for (int round = 0; round < 5; round++) {
        for (uint32_t rfc = 1; rfc <= 600; rfc++)
            learn(ix, rfc + 600u * (uint32_t)round, 1, 1, 7200, 0);
        rfc_index_drop_holder(ix, &a);
        assert_int_equal(walk_since(ix, RFC_SCOPE_ALL, start, 0), round == 0);
    }
    /* Clients that follow the own rows lose nothing. */
    assert_true(walk_since(ix, RFC_SCOPE_OWN, own_start, 0));
    assert_int_equal(seen.count, 1);
    assert_true(seen.at[0].is_withdrawn && seen.at[0].is_own && seen.at[0].rfc == 9998);
    assert_int_equal(rfc_index_document_count(ix), 1);
    rfc_index_free(ix);
}

/* ---- bounds ---------------------------------------------------------------------------------- */

TEST(a_full_index_refuses_and_second_hand_rows_get_half)
{
    struct rfc_index *ix = make(10);
    struct rfc_entry e;

    for (uint32_t rfc = 1; rfc <= 5; rfc++)
        hear(ix, rfc, 1, 1, 7200, 0);
    e = row(6, 1, 1, 7200);
    assert_int_equal(rfc_index_merge_row(ix, &e, false, 0), DI_LIMIT);
    for (uint32_t rfc = 1; rfc <= 5; rfc++)
        learn(ix, rfc, 2, 1, 7200, 0);
    e = row(6, 2, 1, 7200);
    assert_int_equal(rfc_index_merge_row(ix, &e, true, 0), DI_LIMIT);
    /* Known rows can still be renewed and withdrawn. Own ones do not count. */
    learn(ix, 5, 2, 3, 7200, 0);
    for (uint32_t rfc = 1; rfc <= 100; rfc++)
        own(ix, rfc, 1);
    e.rfc = 5;
    e.is_withdrawn = true;
    assert_int_equal(rfc_index_merge_row(ix, &e, true, 0), DI_OK);
    learn(ix, 6, 2, 1, 7200, 0);
    assert_int_equal(rfc_index_entry_count(ix), 110);
    rfc_index_free(ix);
}

TEST(one_holder_does_not_fill_the_index)
{
    struct rfc_index *ix = make(10000000);
    struct rfc_entry e = row(RFC_HOLDER_ENTRIES_MAX + 1, 1, 1, 7200);

    for (uint32_t rfc = 1; rfc <= RFC_HOLDER_ENTRIES_MAX; rfc++)
        learn(ix, rfc, 1, 1, 7200, 0);
    assert_int_equal(rfc_index_merge_row(ix, &e, true, 0), DI_LIMIT);
    learn(ix, RFC_HOLDER_ENTRIES_MAX + 1, 2, 1, 7200, 0);
    rfc_index_free(ix);
}

TEST(a_holder_is_freed_with_its_last_entry)
{
    struct rfc_table t;
    struct table_entry *entries[2];
    bool is_other;

    rfc_table_init(&t);
    for (uint32_t i = 0; i < 2; i++) {
        struct rfc_entry e = row(1 + i, 1, 1, 7200);

        assert_int_equal(rfc_table_put(&t, &e, &entries[i], &is_other), DI_OK);
    }
    rfc_table_remove(&t, entries[0]);
    assert_int_equal(t.holders.count, 1);
    rfc_table_remove(&t, entries[1]);
    assert_int_equal(t.holders.count, 0);
    rfc_table_fini(&t);
}

/* ---- lack of memory -------------------------------------------------------------------------- */

TEST(without_memory_nothing_changes)
{
    struct rfc_index *ix = make(1000), *none = NULL;

    failing_alloc_at(1);
    assert_int_equal(rfc_index_new(1, 10, &none), DI_NOMEM);
    assert_true(failing_alloc_off());
    for (uint32_t n = 1; n <= 200; n++) {
        bool is_own = n % 3 == 0;
        struct rfc_entry e = row(1 + n / 2, n % 7, (uint8_t)(1 + n % 4), 7200);
        enum di_err err = DI_NOMEM;
        size_t entries = rfc_index_entry_count(ix);
        char before[CHANGES_VERSION_SIZE], after[CHANGES_VERSION_SIZE];

        if (is_own && n % 2 == 0)
            e.title = "another title";
        rfc_index_version(ix, RFC_SCOPE_ALL, before);
        for (int k = 1; err != DI_OK; k++) {
            failing_alloc_at(k);
            err = is_own ? rfc_index_put_own(ix, &e) : rfc_index_merge_row(ix, &e, true, 0);
            if (!failing_alloc_off())
                break;
            assert_int_equal(err, DI_NOMEM);
            rfc_index_version(ix, RFC_SCOPE_ALL, after);
            assert_string_equal(before, after);
            assert_int_equal(rfc_index_entry_count(ix), entries);
            assert_int_equal(walk(ix, RFC_SCOPE_ALL, 0), entries);
        }
        assert_int_equal(err, DI_OK);
        assert_int_equal(rfc_index_entry_count(ix), entries + 1);
    }
    rfc_index_free(ix);
}
