/* Runs batch scripts from the command line, a file or standard input. */
#ifndef P2PDI_BATCH_SCRIPT_H
#define P2PDI_BATCH_SCRIPT_H

#include "p2pdi/front/batch/batch_run.h"

#define SCRIPT_OPTION "-c" /* error messages use this name for a script from the command line */

/*
 * Runs the commands in `text` until one fails or is `quit`. Except at a prompt, syntax errors are
 * reported with `name` and a line number; `line` is the number of the first line. If the session
 * has no peer, only the syntax is checked.
 */
enum cli_exit script_run_text(struct batch_session *s, const char *name, unsigned line,
                              struct slice text);
/*
 * Runs commands from standard input, each line as soon as it arrives. On a terminal, it continues
 * after a failure.
 */
enum cli_exit script_run_input(struct batch_session *s);
/*
 * Keeps serving after the last command until there has been no upload for two seconds, or for two
 * minutes at most. Returns immediately unless the script has downloaded and other peers may need
 * this one. A signal ends the wait without changing the exit code.
 */
void script_linger(const struct batch_session *s);

#endif
