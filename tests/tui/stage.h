/*
 * Plays with several real dashboards, whose clock moves only when a step says so (steered.h).
 * So their rates and times are the same on every machine. The clock starts at noon.
 */
#ifndef TESTS_TUI_STAGE_H
#define TESTS_TUI_STAGE_H

#include "programs.h"
#include "steered.h"

/* A peer's library is $DIR/holder and so on. */
enum actor { SERVER, HOLDER, TAKER, OTHER };

enum stage_verb {
    START,  /* text: more options */
    PRESS,  /* text: keys */
    SEE,    /* waits until a row of the screen has the pattern */
    MISS,   /* waits until none has */
    SOON,   /* as SEE, but the clock creeps on meanwhile, a millisecond for each look */
    HURRY,  /* as SOON, but a quarter of a second whenever the screen has caught up */
    CELLS,  /* waits for a table row with these cells: "HEADING=PATTERN;HEADING=" (an empty cell) */
    METRIC, /* a line of /metrics has the pattern */
    WALL,   /* closes the actor's port */
    ASK,    /* text: a request, after which the actor closes the connection */
    FREEZE, /* stops the actor's process */
    KILL,   /* kills the actor's process */
    FULL_DISK, /* no actor can write a download any more */
    SHELL,     /* text: a command that must succeed */
    DISK,      /* text: a time as for AT, until which test_tui_traffic.c saves no download */
    CLOCK_AT   /* see AT */
};

/*
 * In a pattern, a blank stands for one or more, * for any text within the row, and {1.5-2} for a
 * number in that range. A pattern does not begin or end inside a number. \n goes to the next row. | separates
 * alternatives.
 */
struct stage_step {
    enum actor actor;
    enum stage_verb verb;
    const char *text;
};

/* Sets the clock to so many seconds after the start, and waits until all screens have looked. */
#define AT(seconds) SERVER, CLOCK_AT, #seconds

#define STAGE_TEST(name) TEST_WITH(name, stage_setup, stage_teardown)
int stage_setup(void **state);
int stage_teardown(void **state);

/* Carries out the steps up to one without a text. */
void stage_play(const struct stage_step *steps);
/* Moves the clock on by a second, and waits until all screens have looked. */
void stage_pass_second(void);
/* Returns the actor's terminal, which a test may resize; NULL if the actor is not running. */
struct vt *stage_screen(enum actor actor);
/* Does the actor's screen, as it is, have the pattern? */
bool stage_shows(enum actor actor, const char *pattern);
struct addr stage_address(enum actor actor);
/* Writes an RFC of exactly that size, with the title "Sample". */
void stage_document(enum actor actor, int rfc, int size_bytes);

#endif
