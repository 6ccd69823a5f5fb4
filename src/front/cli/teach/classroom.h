/*
 * Talks with the user who leads an experiment on several computers, before and after its runs. Main
 * thread.
 */
#ifndef P2PDI_CLI_CLASSROOM_H
#define P2PDI_CLI_CLASSROOM_H

#include "p2pdi/experiment/experiment.h"
#include "p2pdi/front/console/events.h"
#include "p2pdi/front/console/input.h"
#include "p2pdi/front/options/options.h"

/*
 * Prints the command for the other computers, and each one that joins or leaves. Waits until
 * `machines` computers are there, or for Enter. Returns false after a signal.
 */
bool classroom_wait(struct experiment_runner *lab, size_t machines, struct events *e,
                    struct input *in);
/* Names each computer that others reach only through tunnels. */
void classroom_tell_carried(const struct experiment_progress *p, struct events *e);
/*
 * A "fair" repeat has an upload rate so low that neither tunnels nor Wi-Fi limit the peers. If it
 * needs documents of another size, this writes its command line into x->fair.command. o has the
 * leader's options.
 */
void classroom_word_command(const struct options *o, struct experiment *x);
/*
 * Asks whether to repeat the experiment: without a lost computer, or else at the fair upload rate.
 * Meanwhile prints the computers that join or leave. Returns false if the user does not answer in
 * time.
 */
bool classroom_ask_to_repeat(struct experiment_runner *lab, size_t machines,
                             const struct experiment *x, struct events *e, struct input *in);

#endif
