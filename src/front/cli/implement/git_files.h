/* Asks git which files in a directory are ignored and which are tracked. Main thread. */
#ifndef P2PDI_CLI_GIT_FILES_H
#define P2PDI_CLI_GIT_FILES_H

#include "sorted_lines.h"

/* Git's file lists for a directory, with paths relative to it. A zeroed struct has empty lists. */
struct git_files {
    struct sorted_lines ignored;        /* ignored files and directories; never a tracked file */
    struct sorted_lines tracked_hidden; /* tracked files that are hidden or in a hidden directory */
};

/* Does the directory contain .git? With search_parents, its ancestors are checked too. */
bool git_is_checkout(const char *dir, bool search_parents);
/*
 * Fills `out`, which must be zeroed. Returns DI_NOT_FOUND if git is not installed, and another
 * error if git fails. A signal interrupts the wait. Call git_files_fini even on failure.
 */
enum di_err git_files_query(const char *dir, struct git_files *out);
void git_files_fini(struct git_files *g);
/* Does git ignore this file, or this entire directory? A directory's path must end with "/". */
bool git_ignores(const struct git_files *g, const char *path);
/* Does git track a file below this hidden directory, or the directory itself as a submodule? */
bool git_tracks_below(const struct git_files *g, const char *path);

#endif
