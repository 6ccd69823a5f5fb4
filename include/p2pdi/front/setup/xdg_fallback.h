/*
 * Finds the user's configuration and state when the XDG variables are not set, as in cron or an
 * assistant's sandbox (docs/FILES.md, "Running without environment variables"). Main thread.
 */
#ifndef P2PDI_SETUP_XDG_FALLBACK_H
#define P2PDI_SETUP_XDG_FALLBACK_H

#include "p2pdi/front/setup/cmd_context.h"

/*
 * Corrects HOME if it is unset or belongs to another user, as after sudo. Call this before starting
 * any other thread.
 */
void xdg_fallback_fix_home(void);
/*
 * Sets any missing XDG variables that an earlier command recorded, and returns the path of the
 * user's configuration, or NULL if there is no home directory. Call this before loading the
 * options.
 */
const char *xdg_fallback_begin(enum command c, char out[STATE_PATH_SIZE]);
/*
 * Returns false, and fills `p`, if the command would run without the key or `trust` setting that an
 * earlier command found through XDG_CONFIG_HOME.
 */
bool xdg_fallback_check_key_and_trust(const struct options *o, struct problem *p);
/*
 * Returns "XDG_CONFIG_HOME" if the configuration previously found through that variable is gone,
 * and `o` does not supply the key or `trust` setting that it had. Otherwise returns NULL.
 */
const char *xdg_fallback_missing_variable(const struct options *o);
/* Records the locations that the XDG variables point to. Failures are not reported. */
void xdg_fallback_record_locations(enum command c);

#endif
