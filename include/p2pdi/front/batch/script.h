/* Runs texts of batch commands: from the command line, a file or standard input. */
#ifndef P2PDI_BATCH_SCRIPT_H
#define P2PDI_BATCH_SCRIPT_H

#include "p2pdi/front/batch/batch_run.h"

#define SCRIPT_OPTION "-c" /* error messages use this name for a script from the command line */

/*
 * Runs the commands of a text until one fails or says quit. Errors in it are reported with name and
 * line, but not at a prompt. line: the number of the text's first line. A session without a peer
 * runs nothing, and so only checks the text.
 */
enum cli_exit script_run_text(struct batch_session *s, const char *name, unsigned line,
                              struct slice text) DI_MUST_CHECK;
/*
 * Runs commands from standard input, each line as soon as it has come. At a terminal it goes on
 * after a failure.
 */
enum cli_exit script_run_input(struct batch_session *s) DI_MUST_CHECK;
/*
 * Serves on after the last command, until no upload has been running for two seconds, but for two
 * minutes at most. Returns at once unless the script has downloaded and others may need this peer. A
 * signal ends the wait, and does not change the exit code.
 */
void script_linger(const struct batch_session *s);

#endif
