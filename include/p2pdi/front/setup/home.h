/*
 * Chooses the library of a command. The home library is the first one that update or mirror has
 * filled. Commands that only read find it from any directory.
 */
#ifndef P2PDI_SETUP_HOME_H
#define P2PDI_SETUP_HOME_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/options/options.h"

#include "p2pdi/common/state/libraries.h"

/*
 * Call it once, before the command runs. For a command that only reads, it sets --share, --rs and
 * second_library. A command that writes keeps its options, and is told if it begins a second
 * library. user_file: where the user's configuration is or would be; may be NULL. Main thread.
 */
enum cli_exit home_choose(struct options *o, const char *user_file, struct events *e) DI_MUST_CHECK;
/* Does the directory have texts of RFCs, besides the generated samples? Quick if it has. */
bool home_has_rfcs(const char *library);
/*
 * Remembers the library of --share if it has RFCs, unless another one is remembered and still
 * there. Returns whether it is the home library. Any thread.
 */
bool home_remember(const struct options *o);

/* Says in a sentence what a directory of the state was for, its size, and when it goes. */
#define HOME_SENTENCE_SIZE 400
void home_describe_left(const struct left_behind *l, char out[HOME_SENTENCE_SIZE]);

#endif
