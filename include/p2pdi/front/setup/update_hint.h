/* Builds the hint to run `p2pdi update`, or to wait for a running update. Any thread. */
#ifndef P2PDI_SETUP_UPDATE_HINT_H
#define P2PDI_SETUP_UPDATE_HINT_H

#include "p2pdi/front/setup/cmd_context.h"

#include "p2pdi/common/state/state.h"

/* The usual `otherwise` argument of update_hint_for_rfc, for a command that found no server. */
#define UPDATE_HINT_SPECIFY_SERVER "if your team has a server, specify it with --rs"

struct update_hint {
    char text[SHELL_ADVICE_SIZE];
};

/*
 * Records in the state directory that this process is updating w->library, which must exist. This
 * lets commands run from other directories find the update before the library's path has been
 * saved.
 */
void update_hint_mark_running(const struct cmd_context *w);
/* Removes the marker set by update_hint_mark_running. */
void update_hint_clear_running(const struct cmd_context *w);
/*
 * Is an update running on a library that the command uses, or will use once the update ends? If so,
 * copies its path to `library`.
 */
bool update_hint_find_running(const struct cmd_context *w, char library[STATE_PATH_SIZE]);

/* Returns `hint`, or advice to wait if update_hint_find_running finds an update. */
struct update_hint update_hint_unless_running(const struct cmd_context *w, const char *hint);
/*
 * Like update_hint_unless_running, with a hint on how to download the RFC into w->library.
 * `otherwise` is appended to the hint, and explains what to do instead if the user has a team.
 */
struct update_hint update_hint_for_rfc(const struct cmd_context *w, uint32_t rfc,
                                       const char *otherwise);

#endif
