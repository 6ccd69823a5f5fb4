/* How fast each way to compute SHA-256 is on this processor. The ways take turns. */
#include "p2pdi/common/base/clock.h"

#include "../../src/common/base/sha256_blocks.h"

#include <stdio.h>

#define ROUNDS 2000

int main(void)
{
    static const uint8_t document[56 << 10]; /* an RFC of average size */
    struct sha256_way ways[SHA256_WAYS_MAX];
    int64_t took_us[SHA256_WAYS_MAX] = {0};
    uint32_t state[8] = {0};
    size_t count = sha256_ways(ways);

    for (size_t n = 0; n < ROUNDS * count; n++) {
        int64_t start_us = clock_mono_us();

        ways[n % count].blocks(state, document, sizeof(document) / 64);
        took_us[n % count] += clock_mono_us() - start_us;
    }
    for (size_t i = 0; i < count; i++)
        printf("SHA-256, %-16s %5.0f MB/s\n", ways[i].name,
               (double)sizeof(document) * ROUNDS / (double)took_us[i]);
    return 0;
}
