/* Loads the user's network keys, before any command runs. Main thread. */
#ifndef P2PDI_SETUP_NETWORK_KEY_H
#define P2PDI_SETUP_NETWORK_KEY_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/setup/cmd_context.h"

/*
 * Applies --key and --web, or reports why it cannot. A command that does not accept --key runs
 * without a key, as do the programs that it starts. Call net_keys_close after the command.
 */
enum cli_exit network_key_begin(const struct cmd_needs *n, const struct options *o,
                                struct events *e);
/* Reports an error from key_list_load. */
enum cli_exit network_key_fail(struct events *e, const char *path, enum di_err err,
                               const char *why);

#define NETWORK_KEY_TEXT_SIZE 160
/*
 * Describes which keys are in use, and who can read the web pages. Returns false if there is no
 * key.
 */
bool network_key_describe(char out[NETWORK_KEY_TEXT_SIZE]);

#endif
