/* Asks git which files of a folder it ignores, and which it tracks. Main thread. */
#ifndef P2PDI_CLI_GIT_FILES_H
#define P2PDI_CLI_GIT_FILES_H

#include "sorted_lines.h"

/* The paths begin below the folder. Zeroed, git says nothing. */
struct git_files {
    struct sorted_lines ignored; /* never a tracked file */
    struct sorted_lines hidden;  /* what is tracked, and is hidden or in a hidden folder */
};

/* Has the folder an entry .git? looks_above: or has one of the folders above it? */
bool git_is_checkout(const char *folder, bool looks_above);
/*
 * Fills the zeroed out. DI_NOT_FOUND: git is not installed. Other errors: it has failed. A signal ends
 * the wait. Call git_files_fini in any case.
 */
enum di_err git_files_ask(const char *folder, struct git_files *out) DI_MUST_CHECK;
void git_files_fini(struct git_files *g);
/* Does the list have this file, or this folder as a whole? The path of a folder ends with "/". */
bool git_ignores(const struct git_files *g, const char *path);
/* Does git track a file below this hidden folder, or the folder as a submodule? */
bool git_tracks_below(const struct git_files *g, const char *path);

#endif
