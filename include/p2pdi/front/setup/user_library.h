/*
 * Finds the user's libraries for cmd_context.h, and remembers the home library: the first one that update or
 * mirror has filled. Commands that only read find it from any directory.
 */
#ifndef P2PDI_SETUP_USER_LIBRARY_H
#define P2PDI_SETUP_USER_LIBRARY_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/setup/cmd_context.h"

#include "p2pdi/common/state/libraries.h"

/*
 * Gathers the facts that need no network, and decides where the command works. It may print a
 * remark or ask the user. Call it once the keys are loaded. user_file is the path of the user's
 * configuration, which need not exist; it may be NULL. Main thread.
 */
struct cmd_context user_library_choose(const struct cmd_needs *n, const struct options *o,
                                       const char *user_file, struct host_state *f,
                                       struct events *e);
/* Does the directory have texts of RFCs, besides the generated samples? Quick if it has. */
bool user_library_has_rfcs(const char *library);
/* Do both paths lead to the same directory? */
bool user_library_is_same(const char *one, const char *other);
/*
 * Tells the real path of the remembered library, which may be gone. It notes the user's home while the
 * library lies in it, and follows that home if it is renamed. False: none is remembered. Any thread.
 */
bool user_library_find_remembered(const char *state, char out[STATE_PATH_SIZE]);
/*
 * Remembers w->library as the home library if it has RFCs, unless another remembered one still
 * exists. Returns whether w->library is the home library. Any thread.
 */
bool user_library_remember(const struct cmd_context *w);
/*
 * As user_library_remember, for a library that got only chosen RFCs. If it was empty before, a later
 * user_library_remember replaces it.
 */
bool user_library_remember_partial(const struct cmd_context *w, bool was_empty);
/* Was the home library remembered by user_library_remember_partial? */
bool user_library_is_partial(const char *state);

/*
 * Describes an unused state directory in a sentence: its size, its library, and when it will be
 * deleted.
 */
#define USER_LIBRARY_SENTENCE_SIZE 400
void user_library_describe_left(const struct orphaned_state *l,
                                char out[USER_LIBRARY_SENTENCE_SIZE]);

/*
 * Claims this computer's part of a state directory that several computers may share (host_slots.h), if
 * the command needs one. Call it once, before user_library_choose. Reports a failure.
 */
enum cli_exit user_library_take_slot(const struct cmd_needs *n, const struct options *o,
                                     struct events *e) DI_MUST_CHECK;

/*
 * Keeps a command from writing into the empty mount point while the library's disk is not mounted.
 * The user may allow that on a terminal. A mirror waits for the disk. Reports a failure.
 */
enum cli_exit user_library_await_disk(const struct cmd_context *w, struct events *e) DI_MUST_CHECK;

#endif
