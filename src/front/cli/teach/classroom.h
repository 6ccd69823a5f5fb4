/* What users see of an experiment on several computers, before and after its runs. Main thread. */
#ifndef P2PDI_CLI_CLASSROOM_H
#define P2PDI_CLI_CLASSROOM_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/console/input.h"
#include "p2pdi/front/options/options.h"
#include "p2pdi/lab/lab.h"

/*
 * Prints the command for the other computers, and who comes and goes. Returns when that many
 * machines are there, or on Enter. false: a signal came.
 */
bool classroom_wait(struct lab *lab, size_t machines, struct events *e, struct input *in);
/* Names each computer that others reach only through tunnels. */
void classroom_tell_carried(const struct experiment_progress *p, struct events *e);
/* Sets x->fair.command if the fair repeat has other documents. o has the options of the leader. */
void classroom_word_command(const struct options *o, struct experiment *x);
/*
 * Asks whether to repeat x: without the computer that was lost, or else at the fair rate. Meanwhile it
 * prints who comes and goes. Without an answer in time it is no.
 */
bool classroom_ask_to_repeat(struct lab *lab, size_t machines, const struct experiment *x,
                             struct events *e, struct input *in);

#endif
