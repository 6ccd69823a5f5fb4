/* A holder with time to spare compresses harder, also without a dictionary. */
#include "../../../src/library/compressed/cpu_budget.h"
#include "../../support/test.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/random.h"

static size_t compressed_size(struct slice text, int64_t spare_us)
{
    struct cpu_budget e;
    struct buf out;

    cpu_budget_init(&e);
    buf_init(&out, text.n);
    e.allowance = (struct time_allowance){.left_us = spare_us, .updated_us = clock_mono_us()};
    const struct cpu_budget_turn turn = cpu_budget_begin(&e, NULL, (struct slice){0});

    assert_int_equal(cpu_budget_encode(&turn, COMPRESSED_LEVEL, text, &out), DI_OK);
    const size_t size = out.len;

    cpu_budget_end(&turn);
    cpu_budget_fini(&e);
    buf_fini(&out);
    return size;
}

TEST(a_full_allowance_gives_a_smaller_frame)
{
    static const char *const words[] = {"the ",    "sender ", "MUST ",
                                        "answer ", "each ",   "message.\n"};
    struct prng prng;
    struct buf text;

    prng_seed(&prng, 1);
    buf_init(&text, 200000);
    while (text.len < 100000)
        buf_append_str(&text, words[prng_below(&prng, 6)]);
    assert_true(compressed_size(buf_slice(&text), CLOCK_US_PER_S) <
                compressed_size(buf_slice(&text), -CLOCK_US_PER_S));
    buf_fini(&text);
}
