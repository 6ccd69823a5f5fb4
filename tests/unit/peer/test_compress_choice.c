/* Whether a holder compresses for a client, in virtual time. */
#include "../../../src/peer/serve/compress_choice.h"
#include "../../support/test.h"

#define DOCUMENTS 100000
#define SIZE INT64_C(55000)
#define PACKED INT64_C(16000)
#define IN_FLIGHT 16

enum manner { NEVER, ALWAYS, BY_THE_RACE };

/* Rates are in bytes a millisecond. */
static int64_t send_all_us(int64_t link_rate, int64_t compressor_rate, enum manner manner)
{
    int64_t now_us = 0, free_us = 0, asked_us[IN_FLIGHT] = {0};
    struct compress_choice race = {0};

    for (int i = 0; i < DOCUMENTS; i++) {
        now_us = asked_us[i % IN_FLIGHT] > now_us ? asked_us[i % IN_FLIGHT] : now_us;
        const bool packs = manner == BY_THE_RACE
                               ? compress_choice_should_compress(&race, SIZE, now_us)
                               : manner == ALWAYS;
        const int64_t took_us = packs ? SIZE * 1000 / compressor_rate : 0;

        now_us += took_us;
        race.compress_cpu_us += took_us;
        free_us =
            (free_us > now_us ? free_us : now_us) + (packs ? PACKED : SIZE) * 1000 / link_rate;
        asked_us[i % IN_FLIGHT] = free_us;
    }
    return free_us;
}

TEST(the_race_keeps_up_with_the_better_of_always_and_never)
{
    static const int64_t links[] = {125, 625, 12500, 50000, 125000, 312500};
    static const int64_t compressors[] = {20000, 65000, 100000, 280000, 600000};

    for (size_t l = 0; l < sizeof(links) / sizeof(links[0]); l++)
        for (size_t c = 0; c < sizeof(compressors) / sizeof(compressors[0]); c++)
            for (enum manner other = NEVER; other < BY_THE_RACE; other++)
                assert_in_range(send_all_us(links[l], compressors[c], BY_THE_RACE), 1,
                                send_all_us(links[l], compressors[c], other) * 105 / 100);
}
