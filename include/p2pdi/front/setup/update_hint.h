/* Words the advice to run `p2pdi update`, or to wait for the one that is running. Any thread. */
#ifndef P2PDI_SETUP_UPDATE_HINT_H
#define P2PDI_SETUP_UPDATE_HINT_H

#include "p2pdi/front/setup/cmd_context.h"

#include "p2pdi/common/state/state.h"

/* The usual `otherwise` of update_hint_for_rfc, for a command that has found no server. */
#define UPDATE_HINT_NAME_SERVER "if your team has a server, specify it with --rs"

struct update_hint {
    char text[SHELL_ADVICE_SIZE];
};

/*
 * Notes in the state directory that this process is filling w->library, which must exist. Commands
 * in other directories can then find the update before its library is remembered.
 */
void update_hint_mark_running(const struct cmd_context *w);
/* Removes that note. */
void update_hint_withdraw(const struct cmd_context *w);
/* Is an update filling a library that the command uses, or will use afterwards? Gives its path. */
bool update_hint_find_running(const struct cmd_context *w, char library[STATE_PATH_SIZE]);

/* Returns `hint`, or the advice to wait if such an update is running. */
struct update_hint update_hint_unless_running(const struct cmd_context *w, const char *hint);
/*
 * As update_hint_unless_running, with a hint that says how to get that RFC into w->library.
 * `otherwise` ends the hint, and says what a member of a team should do.
 */
struct update_hint update_hint_for_rfc(const struct cmd_context *w, uint32_t rfc,
                                       const char *otherwise);

#endif
