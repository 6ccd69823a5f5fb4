/* Packed rows of the RFC index behave like entries, and take the room of one index. */
/* ld: -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=strndup,--wrap=free */
#include "../../support/test.h"

#include "../rfc_index_help.h"

#include "../leaks.h"

#include "../../support/seeded.h"

#include <stdlib.h>

#define DOCS 300 /* enough entries for a delta to pack them */
#define HOLDERS 4
#define STATES 3

/* The rows of a library. State n lacks every (n + 5)th RFC, and has edition n of every tenth. */
struct library_rows {
    unsigned state, holder;
    uint32_t first, last, rfc;
};

static bool next_row(void *arg, struct rfc_entry *e)
{
    struct library_rows *l = arg;

    do
        l->rfc = l->rfc == 0 ? l->first : l->rfc + 1;
    while (l->state > 0 && l->rfc % (l->state + 5) == 0);
    *e = row(l->rfc, l->holder, l->rfc % 10 == 0 ? (uint8_t)l->state : 0, RFC_TTL_S);
    return l->rfc <= l->last;
}

static struct sha256 digest_of(const struct library_rows *l)
{
    struct sha256 digest;
    const uint32_t key[] = {l->state, l->first, l->last};

    sha256_of(key, sizeof(key), &digest);
    return digest;
}

static enum di_err put_packed(struct rfc_index *ix, struct library_rows l, int64_t now_us)
{
    const struct rfc_full_index whole = {addr_of(l.holder), digest_of(&l), next_row, &l};

    return rfc_index_put_full(ix, &whole, now_us);
}

static void put_plain(struct rfc_index *ix, struct library_rows l, int64_t now_us)
{
    const struct addr holder = addr_of(l.holder);
    struct rfc_entry e;

    rfc_index_begin_full_update(ix, &holder);
    while (next_row(&l, &e))
        assert_int_equal(rfc_index_merge_row(ix, &e, true, now_us), DI_OK);
    rfc_index_end_full_update(ix, &holder);
}

/* ---- against an index without packs ---------------------------------------------------------- */

struct picture {
    struct cell {
        uint32_t ttl_s; /* 0: no row */
        uint8_t edition;
    } of[DOCS + 1][HOLDERS + 1];
};

/* Returns whether the walk has shown each row once, and in order. */
static bool draw(struct rfc_index *ix, int64_t now_us, struct picture *out)
{
    const size_t count = walk(ix, RFC_SCOPE_ALL, now_us);

    memset(out, 0, sizeof(*out));
    for (size_t i = 0; i < count; i++) {
        const struct rfc_entry *e = &seen.at[i];
        struct cell *cell = &out->of[e->rfc][e->is_own ? 0 : e->holder.ip[15]];
        const bool is_in_order =
            i == 0 || e->rfc > e[-1].rfc || (e->rfc == e[-1].rfc && !e->is_own);

        if (!is_in_order || cell->ttl_s != 0 || !(e->is_own || rfc_index_has_row(ix, e)))
            return seeded_same_number("the RFC of a misplaced, repeated or unknown row", e->rfc, 0);
        *cell = (struct cell){e->ttl_s, e->sha256.byte[0]};
    }
    return seeded_same_number("the number of entries", (int64_t)rfc_index_entry_count(ix),
                              (int64_t)count);
}

/* Are the pictures equal? With only_rows, TTLs and editions do not count. */
static bool look_alike(const char *what, const struct picture *a, const struct picture *b,
                       bool only_rows)
{
    const struct picture *const both[2] = {a, b};
    struct buf lines[2];

    for (size_t i = 0; i < 2; i++) {
        buf_init(&lines[i], SIZE_MAX);
        for (unsigned rfc = 1; rfc <= DOCS; rfc++) {
            for (unsigned h = 0; h <= HOLDERS; h++) {
                const struct cell x = a->of[rfc][h], y = b->of[rfc][h], cell = both[i]->of[rfc][h];
                const bool is_same = only_rows ? (x.ttl_s > 0) == (y.ttl_s > 0)
                                               : x.ttl_s == y.ttl_s && x.edition == y.edition;

                if (!is_same)
                    buf_printf(&lines[i], "holder %u, RFC %u: TTL %u, edition %u\n", h, rfc,
                               cell.ttl_s, cell.edition);
            }
        }
    }
    return seeded_same_lines(what, &lines[0], &lines[1]);
}

/* Does the same to both indexes, but lets only the first one pack. */
static void operate(struct rfc_index *const both[2], int64_t now_us)
{
    static const char *const names[] = {"a packed index", "a packed index", "a plain index",
                                        "a withdrawal",   "a delta",        "a delta",
                                        "hearsay",        "an own row",     "a departure"};
    const unsigned holder = (unsigned)seeded_between(1, HOLDERS);
    const uint32_t rfc = (uint32_t)seeded_between(1, DOCS);
    const uint8_t edition = (uint8_t)seeded_between(0, STATES - 1);
    const struct library_rows library = {edition, holder, 1, DOCS, 0};
    const struct addr at = addr_of(holder);
    const int what = seeded_between(0, 8);

    seeded_step("%s: holder %u, RFC %u, edition %u", names[what], holder, rfc, edition);
    for (size_t i = 0; i < 2; i++) {
        struct rfc_index *ix = both[i];

        if (what <= 1 && i == 0) {
            assert_int_equal(put_packed(ix, library, now_us), DI_OK);
        } else if (what <= 2) {
            put_plain(ix, library, now_us);
        } else if (what <= 5) { /* a delta that adds, replaces or withdraws a row */
            learn(ix, rfc, holder, edition, what == 3 ? 0 : RFC_TTL_S, now_us);
            (i == 0 ? rfc_index_end_delta_update : rfc_index_renew)(ix, &at, now_us);
        } else if (what == 6) {
            hear(ix, rfc, holder, edition, 1 + rfc, now_us);
        } else if (what == 7) {
            own(ix, rfc, edition);
        } else {
            rfc_index_drop_holder(ix, &at);
        }
    }
}

/* A client that has `version` and the picture `old` takes the delta, if there is one. */
static bool is_delta_right(struct rfc_index *ix, const char *version, int64_t now_us,
                           struct picture *old, const struct picture *current)
{
    if (!walk_since(ix, RFC_SCOPE_ALL, version, now_us))
        return true;
    for (const struct rfc_entry *e = seen.at; e < seen.at + seen.count; e++)
        old->of[e->rfc][e->is_own ? 0 : e->holder.ip[15]].ttl_s = e->ttl_s;
    return look_alike("the rows after a delta", old, current, true);
}

static bool play_history(void)
{
    static struct picture before, packed, plain;
    const long blocks = leaks_blocks;
    struct rfc_index *const both[2] = {make(2000), make(2000)};
    char version[CHANGES_VERSION_SIZE];
    int64_t now_us = 0;
    bool is_same = true;

    memset(&packed, 0, sizeof(packed));
    for (int step = 0; step < 150 && is_same; step++) {
        before = packed;
        rfc_index_version(both[0], RFC_SCOPE_ALL, version);
        now_us += S / 1000 * seeded_between(0, step % 5 == 0 ? 5000000 : 1000);
        operate(both, now_us);
        rfc_index_expire(both[0], now_us);
        rfc_index_expire(both[1], now_us);
        is_same =
            draw(both[0], now_us, &packed) && draw(both[1], now_us, &plain) &&
            look_alike("the rows", &packed, &plain, false) &&
            seeded_same_number("the number of RFCs", (int64_t)rfc_index_document_count(both[0]),
                               (int64_t)rfc_index_document_count(both[1])) &&
            is_delta_right(both[0], version, now_us, &before, &packed);
    }
    rfc_index_free(both[0]);
    rfc_index_free(both[1]);
    return is_same && seeded_same_number("the number of heap blocks", leaks_blocks, blocks);
}

TEST(random_histories_look_the_same_with_and_without_packs)
{
    SEEDED_ROUNDS(20, play_history);
}

/* ---- room ------------------------------------------------------------------------------------ */

TEST(equal_indexes_take_the_room_of_one)
{
    const struct library_rows first = {0, 1, 1, DOCS, 0};
    const struct sha256 digest = digest_of(&first);
    struct rfc_index *ix = make(DOCS + 1);
    const struct addr last = addr_of(250);

    assert_int_equal(rfc_index_put_by_digest(ix, &last, &digest, 0), DI_NOT_FOUND);
    assert_int_equal(put_packed(ix, first, 0), DI_OK);
    const long blocks = leaks_blocks;

    for (unsigned h = 2; h <= 250; h++) {
        const struct addr holder = addr_of(h);

        assert_int_equal(rfc_index_put_by_digest(ix, &holder, &digest, 0), DI_OK);
    }
    assert_in_range(leaks_blocks - blocks, 0, 250);
    assert_int_equal(find(ix, 7, 0), 250);
    learn(ix, DOCS + 1, 251, 0, RFC_TTL_S, 0);
    assert_int_equal(rfc_index_document_count(ix), DOCS + 1);

    /* The rows outlive the holder that has sent them, and go with the last one. */
    for (unsigned h = 1; h <= 250; h++) {
        const struct addr holder = addr_of(h);

        assert_true(rfc_index_has_digest(ix, &digest));
        rfc_index_drop_holder(ix, &holder);
    }
    assert_false(rfc_index_has_digest(ix, &digest));
    assert_int_equal(rfc_index_entry_count(ix), 1);
    rfc_index_free(ix);
}

TEST(holders_that_grow_by_deltas_do_not_fill_the_index)
{
    enum { EACH = 1000, GROWERS = 5 };
    struct rfc_index *ix = make((size_t)2 * EACH);

    for (uint32_t rfc = 1; rfc <= EACH; rfc++) {
        for (unsigned h = 1; h <= GROWERS; h++) {
            const struct addr holder = addr_of(h);

            learn(ix, rfc, h, 0, RFC_TTL_S, 0);
            rfc_index_end_delta_update(ix, &holder, 0);
        }
    }
    assert_int_equal(rfc_index_entry_count(ix), EACH * GROWERS);
    rfc_index_free(ix);
}

TEST(packs_have_a_limit_for_editions_and_one_for_rows)
{
    struct rfc_index *ix = make(DOCS);
    unsigned holder = 1;

    assert_int_equal(put_packed(ix, (struct library_rows){0, holder, 1, DOCS, 0}, 0), DI_OK);
    assert_int_equal(put_packed(ix, (struct library_rows){0, holder, 2, DOCS + 1, 0}, 0), DI_LIMIT);
    assert_int_equal(find(ix, 1, 0), 1);
    assert_int_equal(find(ix, DOCS + 1, 0), 0);
    do
        holder++;
    while (holder < 100 &&
           put_packed(ix, (struct library_rows){0, holder, holder, DOCS, 0}, 0) == DI_OK);
    assert_in_range(holder, 10, 99);
    rfc_index_free(ix);
}

TEST(packed_rows_are_read_in_parts)
{
    struct rfc_index *ix = make(DOCS);
    const struct addr holder = addr_of(1);
    struct rfc_entry part[3];

    assert_int_equal(put_packed(ix, (struct library_rows){0, 1, 1, DOCS, 0}, 0), DI_OK);
    learn(ix, 11, 1, 0, 0, 0);
    assert_int_equal(rfc_index_copy_packed_rows(ix, &holder, 10, part, 3), 3);
    assert_true(part[0].rfc == 10 && part[1].rfc == 12 && part[2].rfc == 13);
    assert_int_equal(rfc_index_copy_packed_rows(ix, &holder, DOCS, part, 3), 1);
    rfc_index_free(ix);
}
