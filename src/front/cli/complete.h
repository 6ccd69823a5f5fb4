/* Completes RFC numbers and sections for the shell scripts of help/completion.c. Main thread. */
#ifndef P2PDI_CLI_COMPLETE_H
#define P2PDI_CLI_COMPLETE_H

#include "p2pdi/front/cli/commands.h"

/*
 * Prints the RFC numbers or sections that start with the last argument, each followed by a tab and
 * its title. Does not query any peer or build the search index.
 */
enum cli_exit complete_location(struct cmd_context *w, struct events *e);

#endif
