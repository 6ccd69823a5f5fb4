/* Runs batch commands that are typed after `:` or bound to a key. UI thread only. */
#ifndef P2PDI_TUI_COMMAND_H
#define P2PDI_TUI_COMMAND_H

#include "app.h"

/* Runs a typed command: switches to the pane that it names, or passes it to submit_command. */
void command_run(struct app *a, const char *line);
/* Passes command lines to the submit_command callback, and shows `message`. */
void command_send(struct app *a, const char *lines, const char *message);
/* Performs the pending action after the user has confirmed it. */
void command_run_confirmed(struct app *a);
/*
 * Returns completion candidate i for the `:` prompt; `arg` is the app. The first word is a command;
 * the others are arguments, peers or RFCs.
 */
const char *command_complete(void *arg, const char *before, size_t i);
/* Runs the command bound to a key on a peer's dashboard. Returns false if there is none. */
bool command_handle_key(struct app *a, enum key_action action);

#endif
