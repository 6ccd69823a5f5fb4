/*
 * Runs a seeded scene (scene.h, tests/support/seeded.h) as a test program, and compares the forms
 * in which a running program shows the same data. Only the scene's script calls the functions.
 */
#ifndef P2PDI_TESTS_SIM_COMPARE_H
#define P2PDI_TESTS_SIM_COMPARE_H

#include "../support/test.h"

#include "../support/seeded.h"
#include "scene.h"

/* Defines the program's main, and its only test, which plays the scene with that many seeds. */
#define COMPARISON(name, rounds, scene)                                                            \
    TEST(name)                                                                                     \
    {                                                                                              \
        compare_rounds(rounds, scene, __FILE__);                                                   \
    }                                                                                              \
    int main(void)                                                                                 \
    {                                                                                              \
        compare_main();                                                                            \
    }
void compare_rounds(unsigned rounds, void (*scene)(void), const char *file);
_Noreturn void compare_main(void);

#endif
