/*
 * The steps of the plays in tests/sim/plays. A step is "[MACHINE] VERB [TEXT]". The machines are the
 * servers S and T, and the peers A to E at 10.0.0.3 to 10.0.0.7. A step without a machine is about the
 * user's peer. Each file play_*.c ends with a table that explains its verbs.
 */
#ifndef P2PDI_TESTS_SIM_PLAY_H
#define P2PDI_TESTS_SIM_PLAY_H

#include "scene.h"

#define PLAY_MACHINES "S-ABCDET" /* the names of the world's hosts */
#define PLAY_RFC_BYTES 10000
#define PLAY_LARGE_BYTES 600000 /* large enough to be downloaded in ranges */

struct play_verb {
    const char *name; /* NULL ends a table */
    void (*run)(struct host *h, const char *text);
};

extern const struct play_verb play_machine_verbs[], play_user_verbs[], play_call_verbs[];

/* Begins to record what the user's peer prints, and the traffic. */
void play_begin(void);
/* Takes the events of the user's peer. */
void play_on_event(void *arg, const struct peer_event *ev);
/* Waits until all commands of the user have ended. */
void play_await_commands(void);
/* Fails the play unless the number is in the range, which is a number or "LEAST-MOST". */
void play_expect_number(double found, const char *range);

#endif
