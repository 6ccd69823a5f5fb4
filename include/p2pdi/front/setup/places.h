/*
 * Finds the user's configuration and state where no variable tells of them, as in an assistant's
 * sandbox (docs/FILES.md, "Without variables"). Main thread.
 */
#ifndef P2PDI_SETUP_PLACES_H
#define P2PDI_SETUP_PLACES_H

#include "p2pdi/front/setup/where.h"

/* Makes HOME this user's own. Call it before any other thread runs. */
void places_find_home(void);
/*
 * Call it before the options are loaded. Returns the path of the user's configuration; NULL without a
 * home. For a command that only looks up, it first sets the XDG variables that an earlier one has noted.
 */
const char *places_begin(const struct needs *n, char out[STATE_PATH_SIZE]);
/* Returns the variable without which these options lack a key or `trust` that the user has; or NULL. */
const char *places_missing(const struct options *o, bool has_key);
/* Notes where the XDG variables have moved the user's files. A failure is not reported. */
void places_note(const struct options *o);

#endif
