/* How hard a holder compresses while a client waits, in virtual time. */
#include "../../../src/library/compressed/cpu_budget.h"
#include "../../support/test.h"

#define DOCUMENTS 2000

/* What one document takes at each step. */
static const int64_t runs_us[CPU_BUDGET_STEPS + 1] = {300, 500, 1000, 2500};

TEST(documents_are_compressed_as_hard_as_link_and_processor_leave_time_for)
{
    static const struct {
        int64_t link_us;      /* for one document */
        int64_t wait_us;      /* for the processor, in each millisecond that the thread runs */
        unsigned least, most; /* steps; the least only in the second half */
    } rows[] = {
        {20000, 0, CPU_BUDGET_STEPS, CPU_BUDGET_STEPS}, /* a slow link */
        {20000, 500, CPU_BUDGET_STEPS,
         CPU_BUDGET_STEPS},                 /* also on a machine that has other work */
        {20000, 9000, 2, CPU_BUDGET_STEPS}, /* or far too much of it */
        {3000, 0, 2, 3},
        {1500, 0, 1, 2},
        {500, 0, 0, 0},     /* a link that leaves no time */
        {2500, 3000, 0, 0}, /* a processor that is the limit */
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct time_allowance a = {0};
        int64_t now_us = INT64_C(1000000000), compressing_us = 0;
        const int64_t start_us = now_us;
        for (unsigned n = 0; n < DOCUMENTS; n++) {
            const unsigned step = allowance_step(&a, now_us);
            const int64_t took_us = runs_us[step] * (1000 + rows[i].wait_us) / 1000;
            assert_in_range(step, n < DOCUMENTS / 2 ? 0 : rows[i].least, rows[i].most);
            allowance_spend(&a, took_us, runs_us[step]);
            compressing_us += runs_us[step];
            now_us += took_us > rows[i].link_us ? took_us : rows[i].link_us;
        }
        assert_true(rows[i].most == 0 || compressing_us < (now_us - start_us) * 55 / 100);
        /* The next download may have another link. */
        assert_int_equal(allowance_step(&a, now_us + start_us), 0);
    }
}
