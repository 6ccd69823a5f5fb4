/* Lines of the batch language, from `:` or from a key. In the thread of tui_run. */
#ifndef P2PDI_TUI_COMMAND_H
#define P2PDI_TUI_COMMAND_H

#include "app.h"

/* Runs a typed line: shows the pane that it asks for, or hands it to the caller of tui_run. */
void command_run(struct app *a, const char *line);
/* Hands command lines to the caller of tui_run, and shows `doing` as a message. */
void command_send(struct app *a, const char *lines, const char *doing);
/* The user has said yes to a question. */
void command_confirmed(struct app *a);
/*
 * Completes the line after `:` for the prompt; arg: the app. The first word is a command, the
 * others are arguments, peers or RFCs.
 */
const char *command_word(void *arg, const char *before, size_t i);
/* Runs the command of a key on a peer's dashboard. false: the key has no command. */
bool command_key(struct app *a, enum key_action action);

#endif
