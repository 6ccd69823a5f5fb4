/* Shared code of the commands that use a signed list. Main thread. */
#ifndef P2PDI_SETUP_SIGNED_LIST_H
#define P2PDI_SETUP_SIGNED_LIST_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/setup/where.h"

#include "p2pdi/library/companion/sums.h"

/*
 * Hands --trust and --unlisted to the process, before a command runs. The child processes of a command
 * without these options trust nobody.
 */
enum cli_exit signed_list_begin(const struct where *w, struct events *e) DI_MUST_CHECK;
/* Takes the list of the library if that has changed since signed_list_begin. */
void signed_list_look(const struct where *w);
/* Opens the library, or reports why not. */
enum cli_exit signed_list_open_library(const struct where *w, struct events *e, int *out_fd)
    DI_MUST_CHECK;
/* Prints what is the matter with a file (see SUMS_COMPANION). why may be NULL. */
void signed_list_print_file(struct events *e, const char *state, uint32_t file, const char *why);

/*
 * Has the library a signed list, and files that it lacks or names with other bytes? Then `what` says so,
 * with the first names. Reads the whole library if it has a list.
 */
#define SIGNED_LIST_WHAT_SIZE 256
#define SIGNED_LIST_SIGN_HINT "p2pdi sign, if you are the librarian"
bool signed_list_has_unsigned(const char *dir, char what[SIGNED_LIST_WHAT_SIZE]);
/* Warns of such files after an update. With --trust alone that brings nothing that is not signed. */
void signed_list_remind_to_sign(const struct where *w);
/* Gives the list in force, or else that of the library, for sums_unref. Returns why there is none. */
const char *signed_list(int dir_fd, struct sums **out, bool *is_trusted);

#endif
