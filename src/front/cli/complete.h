/* Completes RFC numbers and sections for the shell scripts of help/completion.c. Main thread. */
#ifndef P2PDI_CLI_COMPLETE_H
#define P2PDI_CLI_COMPLETE_H

#include "p2pdi/front/cli/commands.h"

/*
 * Prints the numbers or sections that begin like the last argument, each with a tab and its title. It
 * asks no peer, and builds no search index.
 */
enum cli_exit complete_place(struct cmd_context *w, struct events *e) DI_MUST_CHECK;

#endif
