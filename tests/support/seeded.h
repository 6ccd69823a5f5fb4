/*
 * Supports tests that compare a shortcut with the plain way on random input. Such a test plays rounds
 * of steps, and a seed decides a whole round. The test's thread, or the script of a scene.
 */
#ifndef P2PDI_TESTS_SUPPORT_SEEDED_H
#define P2PDI_TESTS_SUPPORT_SEEDED_H

#include "p2pdi/common/base/buf.h"

/*
 * Plays a round for each seed from SEED on; ROUNDS overrides their number. At the first round that
 * returns false, it prints the seed, the steps and the command that repeats them, and fails the test.
 */
#define SEEDED_ROUNDS(rounds, round) seeded_rounds(rounds, round, __FILE__)
void seeded_rounds(unsigned rounds, bool (*round)(void), const char *file);

/* Draws a number from low to high, both included. */
int seeded_between(int low, int high);
bool seeded_chance(int percent);
/* Begins the next step, and describes it for the report of a failure. */
void seeded_step(const char *fmt, ...) DI_PRINTF(1, 2);

/* Are the values equal? If not, it prints both. */
bool seeded_same_number(const char *what, int64_t shortcut, int64_t plain);
/* Are the texts equal? If not, it prints the first line that differs, from both. Empties both. */
bool seeded_same_lines(const char *what, struct buf *shortcut, struct buf *plain);
/* Sorts the lines of a text whose order does not matter. */
void seeded_sort_lines(struct buf *text);

#endif
