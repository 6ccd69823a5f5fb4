/* Whether a holder compresses for a connection, in virtual time. */
#include "../../../src/peer/serve/stall.h"
#include "../../support/test.h"

#define DOCUMENTS 10000
#define SIZE 55000
#define PACKED 16000

enum manner { NEVER, ALWAYS, BY_THE_RULE };

/* Rates are in bytes a millisecond. The client keeps 16 requests in flight. */
static int64_t send_all_us(int64_t link_rate, int64_t compressor_rate, enum manner manner)
{
    int64_t now_us = 0, paid_us = 0, free_us = 0, asked_us[16] = {0};

    for (int i = 0; i < DOCUMENTS; i++) {
        now_us = asked_us[i % 16] > now_us ? asked_us[i % 16] : now_us;
        const int64_t backlog = free_us > now_us ? (free_us - now_us) * link_rate / 1000 : 0;
        const enum stall stall = stall_judge(paid_us, (uint64_t)backlog, SIZE, now_us);
        const bool packs = manner == BY_THE_RULE ? stall != STALL_REFUSED : manner == ALWAYS;
        const int64_t took_us = packs ? SIZE * CLOCK_US_PER_MS / compressor_rate : 0;

        now_us += took_us;
        if (stall == STALL_ALLOWED)
            stall_count(&paid_us, took_us, now_us);
        free_us = (free_us > now_us ? free_us : now_us) +
                  (packs ? PACKED : SIZE) * CLOCK_US_PER_MS / link_rate;
        asked_us[i % 16] = free_us;
    }
    return free_us;
}

TEST(the_rule_keeps_up_with_the_better_of_always_and_never)
{
    static const int64_t links[] = {125, 625, 12500, 50000, 125000};
    static const int64_t compressors[] = {65000, 100000, 280000, 600000};

    for (size_t l = 0; l < sizeof(links) / sizeof(links[0]); l++)
        for (size_t c = 0; c < sizeof(compressors) / sizeof(compressors[0]); c++)
            for (enum manner other = NEVER; other < BY_THE_RULE; other++)
                assert_in_range(send_all_us(links[l], compressors[c], BY_THE_RULE), 1,
                                send_all_us(links[l], compressors[c], other) * 115 / 100);
}
