/* Lines of the batch language, from `:` or from a key. In the thread of tui_run. */
#ifndef P2PDI_TUI_COMMAND_H
#define P2PDI_TUI_COMMAND_H

#include "app.h"

/* Runs a typed line: shows the pane that it asks for, or hands it to the caller of tui_run. */
void command_run(struct app *a, const char *line);
/* Hands lines of a key to the caller of tui_run, and says what the peer is doing. */
void command_send(struct app *a, const char *lines, const char *doing);
/* The user has said yes to a question. */
void command_confirmed(struct app *a);
/*
 * Completes the line after `:` for the prompt; arg: the app. The first word is a command, the
 * others are arguments, peers or RFCs.
 */
const char *command_word(void *arg, const char *before, size_t i);
/* Runs what a key of a peer stands for. false: it is another key. */
bool command_key(struct app *a, enum key_action action);

#endif
