/*
 * A simulated week (world_week.c): peers sleep, move, are copied and vanish, and the list is right.
 * SEED=n make check T=sim/test_week: the week of that seed; TELL=1 prints what happens.
 */
/* ld: @tests/sim/world.ld */
#include "../support/test.h"

#include "p2pdi/common/base/text.h"

#include "world.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define WEEKS 3
#define PLANT_WEEKS 30 /* in which an error must be found */

static uint64_t seed(void)
{
    const char *given = getenv("SEED");
    uint64_t n = 1;

    if (given != NULL)
        (void)text_parse_u64(slice_of(given), UINT64_MAX / 2, &n);
    return n;
}

TEST(soon_after_each_change_the_list_is_right)
{
    struct world_config cfg = {.seed = seed(), .is_week = true, .is_told = getenv("TELL") != NULL};
    struct world_result r;

    for (int i = 0; i < WEEKS; i++, cfg.seed++) {
        bool holds = world_run(&cfg, &r);

        printf("seed %ju: %.0f hours, %ju steps\n", (uintmax_t)cfg.seed, r.virtual_s / 3600,
               (uintmax_t)r.steps);
        if (!holds)
            fail_msg("after %.0f s: %s", r.virtual_s, r.broken);
    }
}

TEST(planted_errors_are_found)
{
    const char *variant = getenv("VARIANT");
    static const char *const words[] = {
#define X(name, word, breaks) word, breaks,
        WEEK_PLANT_MAP(X)
#undef X
    };

    if (variant != NULL && strcmp(variant, "release") != 0) {
        print_message("it tests the simulation itself, for which the release build is enough\n");
        skip();
    }
    for (int plant = PLANT_COUNT + 1; plant < WEEK_PLANT_END; plant++) {
        const char *const *word = &words[2 * (plant - PLANT_COUNT - 1)];
        struct world_config cfg = {
            .seed = seed(), .plant = (enum world_plant)plant, .is_week = true};
        struct world_result r = {.steps = 0};
        int weeks = 0;

        for (; weeks < PLANT_WEEKS && strstr(r.broken, word[1]) == NULL; weeks++, cfg.seed++)
            (void)world_run(&cfg, &r);
        printf("%s: in week %d: %s\n", word[0], weeks, r.broken);
        assert_non_null(strstr(r.broken, word[1]));
    }
}

/* What runs at the end of a program must not write to the world's disks. */
int main(void)
{
    int failed = test_run();

    (void)fflush(stdout);
    _exit(failed);
}
