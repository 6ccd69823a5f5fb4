/* Asks git which files of a folder it ignores, and which it tracks. Main thread. */
#ifndef P2PDI_CLI_GIT_FILES_H
#define P2PDI_CLI_GIT_FILES_H

#include "sorted_lines.h"

/* What git reports about a folder, with paths relative to it. A zeroed struct has empty lists. */
struct git_files {
    struct sorted_lines ignored; /* ignored files and folders; never a tracked file */
    struct sorted_lines hidden;  /* tracked files that are hidden, or lie in a hidden folder */
};

/* Does the folder contain .git? With looks_above, the folders above it count, too. */
bool git_is_checkout(const char *folder, bool looks_above);
/*
 * Fills the zeroed `out`. Returns DI_NOT_FOUND if git is not installed, and another error if git
 * fails. A signal ends the wait. Call git_files_fini in any case.
 */
enum di_err git_files_ask(const char *folder, struct git_files *out) DI_MUST_CHECK;
void git_files_fini(struct git_files *g);
/* Does git ignore this file, or this whole folder? The path of a folder ends with "/". */
bool git_ignores(const struct git_files *g, const char *path);
/* Does git track a file below this hidden folder, or the folder as a submodule? */
bool git_tracks_below(const struct git_files *g, const char *path);

#endif
