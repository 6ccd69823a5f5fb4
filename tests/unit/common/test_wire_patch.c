/* Patches of indexes restore the holder's table, whatever the client's base is. SEED picks the libraries. */
#include "../../support/test.h"

#include <stdio.h>
#include <stdlib.h>

#include "p2pdi/common/base/random.h"
#include "p2pdi/common/wire/message.h"
#include "p2pdi/common/wire/patch.h"
#include "p2pdi/common/wire/rows.h"

#define TABLE_MAX ((size_t)8 << 20)
#define ROUNDS 300

enum change { MISSING, OTHER_EDITION, OTHER_TITLE, OTHER_FORMAT, CHANGES };

struct shape {
    uint32_t last;
    uint64_t rarity; /* about one row in so many is changed; 0: none */
    struct addr holder;
};

static void write_index(struct buf *out, struct prng *dice, struct shape shape)
{
    buf_init(out, TABLE_MAX);
    wire_index_header_format(out);
    for (uint32_t rfc = 1; rfc <= shape.last; rfc++) {
        struct wire_index_row row = {.rfc = rfc, .ttl_s = WIRE_TTL_MAX_S, .holder = shape.holder};
        uint64_t change = CHANGES;

        if (shape.rarity > 0 && prng_below(dice, shape.rarity) == 0)
            change = prng_below(dice, CHANGES);
        if (change == MISSING)
            continue;
        row.size_bytes = rfc;
        row.sha256.byte[0] = change == OTHER_EDITION ? 1 : 0;
        if (change != OTHER_TITLE)
            (void)snprintf(row.title, sizeof(row.title), "7200 Grüße %u", rfc);
        if (change == OTHER_FORMAT)
            row.ttl_s = 0;
        wire_index_row_format(out, &row);
    }
}

static void damage(struct buf *table, struct prng *dice)
{
    static const char bytes[] = "\t\n 09x";
    char *text = table->data + table->start;

    for (uint64_t count = 1 + prng_below(dice, 8); count > 0; count--)
        text[prng_below(dice, table->len)] = bytes[prng_below(dice, sizeof(bytes))];
    if (prng_below(dice, 2) == 0)
        table->len = (size_t)prng_below(dice, table->len);
}

/* Returns the length of the patch, or SIZE_MAX if it does not restore the table. Frees both tables. */
static size_t send_patch(struct buf *table, const struct addr *holder, struct wire_patch_base *base)
{
    struct buf patch, restored;

    buf_init(&base->have_field, WIRE_HEAD_MAX);
    buf_init(&patch, TABLE_MAX);
    buf_init(&restored, TABLE_MAX);
    wire_have_format(&base->have_field, buf_slice(&base->table));
    const uint64_t same = wire_patch_make(&patch, buf_slice(table), buf_slice(&base->have_field));
    wire_patch_apply(&restored, base, holder, same, buf_slice(&patch));
    const size_t len = slice_equal(buf_slice(&restored), buf_slice(table)) ? patch.len : SIZE_MAX;
    buf_fini(&restored);
    buf_fini(&patch);
    buf_fini(&base->have_field);
    buf_fini(&base->table);
    buf_fini(table);
    return len;
}

static struct shape draw_shape(struct prng *dice, uint32_t size, uint8_t host)
{
    static const uint64_t rarities[] = {0, 2, 50, 500};

    return (struct shape){.last = size + (uint32_t)prng_below(dice, 40),
                          .rarity = rarities[prng_below(dice, 4)],
                          .holder = addr_ipv4(192, 0, 2, host, (uint16_t)(20000 + host))};
}

TEST(the_restored_index_equals_the_plain_one)
{
    const char *given = getenv("SEED");
    const uint64_t seed = given != NULL ? strtoull(given, NULL, 10) : 1;
    struct prng dice;

    prng_seed(&dice, seed);
    for (int round = 0; round < ROUNDS; round++) {
        const uint32_t size = (uint32_t)prng_below(&dice, 1500);
        const struct shape holder = draw_shape(&dice, size, 100);
        struct wire_patch_base base;
        struct buf table;

        write_index(&table, &dice, holder);
        write_index(&base.table, &dice, draw_shape(&dice, size, 1));
        if (prng_below(&dice, 3) == 0)
            damage(&base.table, &dice);
        if (send_patch(&table, &holder.holder, &base) == SIZE_MAX)
            fail_msg("SEED=%ju, round %d: the restored index differs", (uintmax_t)seed, round);
    }
}

TEST(a_new_rfc_costs_only_its_row)
{
    const struct shape holder = {.last = 9823, .holder = addr_ipv4(192, 0, 2, 1, 20001)};
    struct wire_patch_base base;
    struct buf table;

    write_index(&table, NULL, holder);
    write_index(&base.table, NULL, (struct shape){.last = holder.last - 1});
    assert_in_range(send_patch(&table, &holder.holder, &base), 100, 200);
}

TEST(only_p2pdi_is_sent_fingerprints)
{
    assert_true(wire_can_send_have("1.7.0") && wire_can_send_have("10.0.0"));
    assert_false(wire_can_send_have("") || wire_can_send_have("original"));
    assert_false(wire_can_send_have("0.3.0"));
}
