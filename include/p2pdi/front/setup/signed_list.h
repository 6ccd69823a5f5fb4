/* Helpers shared by the commands that use a signed list. Main thread. */
#ifndef P2PDI_SETUP_SIGNED_LIST_H
#define P2PDI_SETUP_SIGNED_LIST_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/setup/cmd_context.h"

#include "p2pdi/library/companion/sums.h"

/*
 * Applies --trust and --unlisted to the process, before a command runs. If a command does not
 * accept these options, its child processes trust no signer.
 */
enum cli_exit signed_list_begin(const struct cmd_context *w, struct events *e);
/* Reloads the library's signed list if it has changed since signed_list_begin. */
void signed_list_refresh(const struct cmd_context *w);
/* Opens the library directory, or reports the error. */
enum cli_exit signed_list_open_library(const struct cmd_context *w, struct events *e, int *out_fd);
/*
 * Prints a file's state, such as "missing". `file` is an RFC number or a SUMS_COMPANION value.
 * `why` may be NULL.
 */
void signed_list_print_file_state(struct events *e, const char *state, uint32_t file,
                                  const char *why);

#define SIGNED_LIST_WHAT_SIZE 256
#define SIGNED_LIST_SIGN_HINT "p2pdi sign (if you are the library's signer)"
#define SIGNED_LIST_REPAIR_HINT                                                                    \
    "replace a damaged file with `p2pdi update NUMBER --from SOURCE`, using an intact source"

/* Messages with the first few names. A message is empty if there are no such files. */
struct signed_list_findings {
    char differing[SIGNED_LIST_WHAT_SIZE];      /* listed with another hash, so possibly damaged */
    char unsigned_files[SIGNED_LIST_WHAT_SIZE]; /* not listed, or new editions of companions */
};

/* Compares a library with its own signed list. Reads all of its files, unless it has no list. */
struct signed_list_findings signed_list_compare_library(const char *dir);
/*
 * Warns about those findings after an update. Does nothing with --trust but without --unlisted,
 * since such an update fetches only signed files.
 */
void signed_list_remind_to_sign(const struct cmd_context *w);
/*
 * Gets the current trusted list, or else the library's own list; release it with sums_unref.
 * Returns NULL on success, or the reason why there is no list.
 */
const char *signed_list_get(int dir_fd, struct sums **out, bool *is_trusted);

#endif
