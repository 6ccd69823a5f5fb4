/* Plays the rounds of a comparison test. One thread. */
#include "compare.h"

#include <stdio.h>
#include <unistd.h>

static void (*script)(void);

static int64_t run_script(int variant)
{
    (void)variant;
    script();
    return 0;
}

static bool play_round(void)
{
    return scene_play(run_script, 0, 1) >= 0;
}

void compare_rounds(unsigned rounds, void (*scene)(void), const char *file)
{
    test_needs_linux("the kernel that the world simulates");
    script = scene;
    seeded_rounds(rounds, play_round, file);
}

void compare_main(void)
{
    const int failed = test_run();

    (void)fflush(stdout);
    _exit(failed); /* exit handlers must not write to the world's disks */
}
