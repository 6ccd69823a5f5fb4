/*
 * Finds the user's libraries for where.h, and remembers the home library: the first one that update or
 * mirror has filled. Commands that only read find it from any directory.
 */
#ifndef P2PDI_SETUP_HOME_H
#define P2PDI_SETUP_HOME_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/setup/where.h"

#include "p2pdi/common/state/libraries.h"

/*
 * Gathers the facts that need no network, and decides where the command works. It may print a
 * remark or ask the user. Call it once the keys are loaded. user_file is the path of the user's
 * configuration, which need not exist; it may be NULL. Main thread.
 */
struct where home_choose(const struct needs *n, const struct options *o, const char *user_file,
                         struct facts *f, struct events *e);
/* Does the directory have texts of RFCs, besides the generated samples? Quick if it has. */
bool home_has_rfcs(const char *library);
/* Do both paths lead to the same directory? */
bool home_is_same(const char *one, const char *other);
/*
 * Tells the real path of the remembered library, which may be gone. It notes the user's home while the
 * library lies in it, and follows that home if it is renamed. False: none is remembered. Any thread.
 */
bool home_find_remembered(const char *state, char out[STATE_PATH_SIZE]);
/*
 * Remembers w->library as the home library if it has RFCs, unless another remembered one still
 * exists. Returns whether w->library is the home library. Any thread.
 */
bool home_remember(const struct where *w);
/*
 * As home_remember, for a library that got only chosen RFCs. If it was empty before, a later
 * home_remember replaces it.
 */
bool home_remember_partial(const struct where *w, bool was_empty);
/* Was the home library remembered by home_remember_partial? */
bool home_is_partial(const char *state);

/*
 * Describes an unused state directory in a sentence: its size, its library, and when it will be
 * deleted.
 */
#define HOME_SENTENCE_SIZE 400
void home_describe_left(const struct left_behind *l, char out[HOME_SENTENCE_SIZE]);

/*
 * Claims this computer's part of a state directory that several computers may share (hosts.h), if
 * the command needs one. Call it once, before home_choose. Reports a failure.
 */
enum cli_exit home_take_slot(const struct needs *n, const struct options *o, struct events *e)
    DI_MUST_CHECK;

/*
 * Keeps a command from writing into the empty mount point while the library's disk is not mounted.
 * The user may allow that on a terminal. A mirror waits for the disk. Reports a failure.
 */
enum cli_exit home_await_disk(const struct where *w, struct events *e) DI_MUST_CHECK;

#endif
