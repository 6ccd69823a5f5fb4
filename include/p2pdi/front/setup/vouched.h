/* Shared code of the commands that use a signed list. Main thread. */
#ifndef P2PDI_SETUP_VOUCHED_H
#define P2PDI_SETUP_VOUCHED_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/options/options.h"

/*
 * Hands --trust and --unlisted to the process, before a command runs. The child processes of a command
 * without these options trust nobody.
 */
enum cli_exit vouched_begin(const struct options *o, struct events *e) DI_MUST_CHECK;
/* Opens the directory of --share, or reports why not. */
enum cli_exit vouched_open_library(const struct options *o, struct events *e, int *out_fd)
    DI_MUST_CHECK;
/* Prints what is the matter with a file (see SUMS_COMPANION). why may be NULL. */
void vouched_print_file(struct events *e, const char *state, uint32_t file, const char *why);

#endif
