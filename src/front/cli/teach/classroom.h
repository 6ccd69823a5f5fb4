/*
 * Interacts with the user who leads a multi-computer experiment, before and after its runs. Main
 * thread.
 */
#ifndef P2PDI_CLI_CLASSROOM_H
#define P2PDI_CLI_CLASSROOM_H

#include "p2pdi/experiment/experiment.h"
#include "p2pdi/front/console/events.h"
#include "p2pdi/front/console/input.h"
#include "p2pdi/front/options/options.h"

/*
 * Prints the command to run on the other computers, and reports each one that joins or leaves.
 * Waits until `machines` computers have joined, or for Enter. Returns false after a signal.
 */
bool classroom_wait_for_guests(struct experiment_runner *runner, size_t machines, struct events *e,
                               struct input *in);
/* Reports each computer that the others can reach only through tunnels. */
void classroom_report_tunnelled(const struct experiment_progress *p, struct events *e);
/*
 * Writes the command line for a "fair" repeat to x->fair_repeat.command, if the repeat needs a
 * different document size. A fair repeat uses an upload rate so low that neither tunnels nor Wi-Fi
 * limit the peers. `o` holds the leader's options.
 */
void classroom_format_fair_command(const struct options *o, struct experiment *x);
/*
 * Asks whether to repeat the experiment, either without the computer that dropped out or at the
 * fair upload rate. While waiting, reports computers that join or leave. Returns false if the user
 * does not answer in time.
 */
bool classroom_ask_to_repeat(struct experiment_runner *runner, size_t machines,
                             const struct experiment *x, struct events *e, struct input *in);

#endif
