/* Packed rows of the RFC index behave like entries, and take the room of one index. */
/* ld: -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=strndup,--wrap=free */
#include "../../support/test.h"

#include "../rfc_index_help.h"

#include "../leaks.h"

#include "p2pdi/common/base/random.h"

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
    const struct rfc_whole whole = {addr_of(l.holder), digest_of(&l), next_row, &l};

    return rfc_index_put_whole(ix, &whole, now_us);
}

static void put_plain(struct rfc_index *ix, struct library_rows l, int64_t now_us)
{
    const struct addr holder = addr_of(l.holder);
    struct rfc_entry e;

    rfc_index_full_begin(ix, &holder);
    while (next_row(&l, &e))
        assert_int_equal(rfc_index_learn(ix, &e, true, now_us), DI_OK);
    rfc_index_full_end(ix, &holder);
}

/* ---- against an index without packs ---------------------------------------------------------- */

struct picture {
    struct {
        uint32_t ttl_s; /* 0: no row */
        uint8_t edition;
    } of[DOCS + 1][HOLDERS + 1];
};

static void draw(struct rfc_index *ix, int64_t now_us, struct picture *out)
{
    memset(out, 0, sizeof(*out));
    assert_int_equal(walk(ix, RFC_SCOPE_ALL, now_us), rfc_index_entries(ix));
    for (size_t i = 0; i < seen.count; i++) {
        const struct rfc_entry *e = &seen.at[i];
        const unsigned holder = e->own ? 0 : e->holder.ip[15];

        assert_true(i == 0 || e->rfc > e[-1].rfc || (e->rfc == e[-1].rfc && !e->own));
        assert_true(e->own || rfc_index_knows(ix, e));
        assert_int_equal(out->of[e->rfc][holder].ttl_s, 0);
        out->of[e->rfc][holder].ttl_s = e->ttl_s;
        out->of[e->rfc][holder].edition = e->sha256.byte[0];
    }
}

/* Does the same to both indexes, but lets only the first one pack. */
static void operate(struct rfc_index *const both[2], struct prng *prng, int64_t now_us)
{
    const unsigned holder = 1 + (unsigned)prng_below(prng, HOLDERS);
    const uint32_t rfc = 1 + (uint32_t)prng_below(prng, DOCS);
    const uint8_t edition = (uint8_t)prng_below(prng, STATES);
    const struct library_rows library = {edition, holder, 1, DOCS, 0};
    const struct addr at = addr_of(holder);
    const uint64_t what = prng_below(prng, 9);

    for (size_t i = 0; i < 2; i++) {
        struct rfc_index *ix = both[i];

        if (what <= 1 && i == 0) {
            assert_int_equal(put_packed(ix, library, now_us), DI_OK);
        } else if (what <= 2) {
            put_plain(ix, library, now_us);
        } else if (what <= 5) { /* a delta that adds, replaces or withdraws a row */
            learn(ix, rfc, holder, edition, what == 3 ? 0 : RFC_TTL_S, now_us);
            (i == 0 ? rfc_index_delta_end : rfc_index_renew)(ix, &at, now_us);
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
static void check_delta(struct rfc_index *ix, const char *version, int64_t now_us,
                        struct picture *old, const struct picture *current)
{
    if (!walk_since(ix, RFC_SCOPE_ALL, version, now_us))
        return;
    for (const struct rfc_entry *e = seen.at; e < seen.at + seen.count; e++)
        old->of[e->rfc][e->own ? 0 : e->holder.ip[15]].ttl_s = e->ttl_s;
    for (size_t rfc = 1; rfc <= DOCS; rfc++)
        for (size_t h = 0; h <= HOLDERS; h++)
            assert_int_equal(old->of[rfc][h].ttl_s > 0, current->of[rfc][h].ttl_s > 0);
}

TEST(random_histories_look_the_same_with_and_without_packs)
{
    static struct picture before, packed, plain;
    const long blocks = leaks_blocks;

    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct rfc_index *const both[2] = {make(2000), make(2000)};
        char version[CHANGES_VERSION_SIZE];
        struct prng prng;
        int64_t now_us = 0;

        prng_seed(&prng, seed);
        for (int step = 0; step < 150; step++) {
            draw(both[0], now_us, &before);
            rfc_index_version(both[0], RFC_SCOPE_ALL, version);
            now_us += (int64_t)prng_below(&prng, step % 5 == 0 ? 5000 * S : S);
            operate(both, &prng, now_us);
            rfc_index_expire(both[0], now_us);
            rfc_index_expire(both[1], now_us);
            draw(both[0], now_us, &packed);
            draw(both[1], now_us, &plain);
            assert_memory_equal(&packed, &plain, sizeof(plain));
            assert_int_equal(rfc_index_documents(both[0]), rfc_index_documents(both[1]));
            check_delta(both[0], version, now_us, &before, &packed);
        }
        rfc_index_free(both[0]);
        rfc_index_free(both[1]);
        assert_int_equal(leaks_blocks, blocks);
    }
}

/* ---- room ------------------------------------------------------------------------------------ */

TEST(equal_indexes_take_the_room_of_one)
{
    const struct library_rows first = {0, 1, 1, DOCS, 0};
    const struct sha256 digest = digest_of(&first);
    struct rfc_index *ix = make(DOCS + 1);
    const struct addr last = addr_of(250);

    assert_int_equal(rfc_index_credit(ix, &last, &digest, 0), DI_NOT_FOUND);
    assert_int_equal(put_packed(ix, first, 0), DI_OK);
    const long blocks = leaks_blocks;

    for (unsigned h = 2; h <= 250; h++) {
        const struct addr holder = addr_of(h);

        assert_int_equal(rfc_index_credit(ix, &holder, &digest, 0), DI_OK);
    }
    assert_in_range(leaks_blocks - blocks, 0, 250);
    assert_int_equal(find(ix, 7, 0), 250);
    learn(ix, DOCS + 1, 251, 0, RFC_TTL_S, 0);
    assert_int_equal(rfc_index_documents(ix), DOCS + 1);

    /* The rows outlive the holder that has sent them, and go with the last one. */
    for (unsigned h = 1; h <= 250; h++) {
        const struct addr holder = addr_of(h);

        assert_true(rfc_index_has_digest(ix, &digest));
        rfc_index_drop_holder(ix, &holder);
    }
    assert_false(rfc_index_has_digest(ix, &digest));
    assert_int_equal(rfc_index_entries(ix), 1);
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
            rfc_index_delta_end(ix, &holder, 0);
        }
    }
    assert_int_equal(rfc_index_entries(ix), EACH * GROWERS);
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
    assert_int_equal(rfc_index_packed_rows(ix, &holder, 10, part, 3), 3);
    assert_true(part[0].rfc == 10 && part[1].rfc == 12 && part[2].rfc == 13);
    assert_int_equal(rfc_index_packed_rows(ix, &holder, DOCS, part, 3), 1);
    rfc_index_free(ix);
}
