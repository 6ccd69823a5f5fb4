/*
 * Finds the user's configuration and state when the XDG variables are not set, as in cron or an
 * assistant's sandbox (docs/FILES.md, "Running without environment variables"). Main thread.
 */
#ifndef P2PDI_SETUP_STATE_MOVED_H
#define P2PDI_SETUP_STATE_MOVED_H

#include "p2pdi/front/setup/cmd_context.h"

/*
 * Corrects HOME if it is unset or another user's, as after sudo. Call it before any other thread
 * runs.
 */
void state_moved_find_home(void);
/*
 * Call it before the options are loaded. Returns the path of the user's configuration; NULL without a
 * home. It first sets the missing XDG variables that an earlier command has noted.
 */
const char *state_moved_begin(enum command c, char out[STATE_PATH_SIZE]);
/*
 * Returns false if the options would lose the key or `trust` of the configuration that an earlier
 * command found through XDG_CONFIG_HOME. Then p says why.
 */
bool state_moved_keep_protection(const struct options *o, struct problem *p);
/*
 * Returns "XDG_CONFIG_HOME" if the configuration once found through that variable is gone, and o
 * lacks its key or `trust`. Else returns NULL.
 */
const char *state_moved_missing(const struct options *o);
/* Notes where the XDG variables have moved the user's files. A failure is not reported. */
void state_moved_note(enum command c);

#endif
