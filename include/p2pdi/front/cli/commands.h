/*
 * Declares the commands. Each receives validated options, libraries and servers (struct
 * cmd_context), and returns the exit code. Main thread.
 */
#ifndef P2PDI_CLI_COMMANDS_H
#define P2PDI_CLI_COMMANDS_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/console/problem.h"
#include "p2pdi/front/setup/cmd_context.h"

#define X(ID, name, ...) enum cli_exit cmd_##name(struct cmd_context *w, struct events *e);
COMMAND_MAP(X)
#undef X

/* Do the leading arguments name something to read, such as "9110#8.3" or "bcp14"? */
bool cmd_read_accepts_args(int argc, char *const *argv);
/* Is there a terminal on which `read` can open its full-screen reader? */
bool cmd_read_has_terminal(const struct events *e);

#endif
