/*
 * Runs `git ls-files`. It lists the ignored files rather than the others, so that a git failure
 * cannot cause a file to be skipped. Main thread.
 */
#include "git_files.h"

#include "p2pdi/front/console/signals.h"

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/program.h"
#include "p2pdi/common/system/system.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LIST_MAX ((size_t)256 << 20)
#define READ_CHUNK_BYTES ((size_t)64 << 10)
#define GIT_TIMEOUT_MS 60000   /* needed because git hangs if .gitignore is a named pipe */
#define EXIT_NOT_INSTALLED 127 /* exit status of env(1) if git is not found */

/*
 * Unsets the variables that a git hook inherits. They describe the hook's checkout, which may not
 * be the directory being checked.
 */
#define UNSET_HOOK_VARS "-uGIT_DIR", "-uGIT_WORK_TREE", "-uGIT_INDEX_FILE", "-uGIT_COMMON_DIR"
/* Unsets the variables that change how git matches a pathspec. */
#define UNSET_PATHSPEC_VARS                                                                        \
    "-uGIT_LITERAL_PATHSPECS", "-uGIT_GLOB_PATHSPECS", "-uGIT_NOGLOB_PATHSPECS"
/*
 * A checkout's configuration can make ls-files run a program in two ways: as the file system
 * monitor, or as the transport that a partial clone uses to fetch a missing .gitignore. Disable
 * both.
 */
#define SAFE_GIT_COMMAND                                                                           \
    "GIT_NO_LAZY_FETCH=1", "GIT_ALLOW_PROTOCOL=", "git", "--no-pager", "-c", "core.fsmonitor="

bool git_is_checkout(const char *dir, bool search_parents)
{
    char path[PATH_MAX + sizeof("/.git")];

    if (realpath(dir, path) == NULL)
        return false;
    for (char *end = strchr(path, '\0'); end != NULL; end = strrchr(path, '/')) {
        memcpy(end, "/.git", sizeof("/.git"));
        const bool exists = access(path, F_OK) == 0;

        if (exists || !search_parents)
            return exists;
        *end = '\0';
    }
    return false;
}

/* Reads fd until EOF. Returns false on an error, a timeout or a signal. */
static bool read_all(int fd, struct buf *out)
{
    for (char *room; (room = buf_reserve(out, READ_CHUNK_BYTES)) != NULL;) {
        struct pollfd fds[] = {{.fd = fd, .events = POLLIN},
                               {.fd = signals_fd(), .events = POLLIN}};

        if (poll(fds, 2, GIT_TIMEOUT_MS) <= 0 || fds[1].revents != 0)
            return false;
        const ssize_t n = read(fd, room, READ_CHUNK_BYTES);
        if (n <= 0)
            return n == 0;
        buf_commit(out, (size_t)n);
    }
    return false;
}

static enum di_err run_ls_files(const char *dir, const char *const args[3],
                                struct sorted_lines *out)
{
    const char *const argv[] = {"env",
                                UNSET_HOOK_VARS,
                                UNSET_PATHSPEC_VARS,
                                SAFE_GIT_COMMAND,
                                "-C",
                                dir,
                                "ls-files",
                                "-z",
                                args[0],
                                args[1],
                                args[2],
                                NULL};
    struct buf names;
    char *text = NULL;
    size_t len = 0;
    int ends[2], status = -1;
    pid_t pid = 0;

    if (system_pipe(ends) != 0)
        return di_err_from_errno(errno);

    const int errnum = program_start(
        argv, &(struct program_options){.output_fd = ends[1], .should_discard_stderr = true}, &pid);

    close(ends[1]);
    buf_init(&names, LIST_MAX);
    if (errnum == 0 && !read_all(ends[0], &names))
        (void)kill(pid, SIGKILL);
    close(ends[0]);
    if (errnum == 0)
        program_reap(pid, &status);
    buf_append_char(&names, '\0');
    if (status == 0 && buf_status(&names) == DI_OK) {
        char *block = buf_detach(&names, &text, &len);

        return sorted_lines_init(out, block, len - 1, '\0');
    }
    buf_fini(&names);
    if (errnum != 0)
        return di_err_from_errno(errnum);
    if (!WIFEXITED(status))
        return DI_TIMEOUT;
    return WEXITSTATUS(status) == EXIT_NOT_INSTALLED ? DI_NOT_FOUND : DI_INVALID;
}

enum di_err git_files_query(const char *dir, struct git_files *out)
{
    static const char *const hidden[] = {"--", ".*", "*/.*"};
    static const char *const ignored[] = {"-oi", "--exclude-standard", "--directory"};
    enum di_err err = run_ls_files(dir, hidden, &out->tracked_hidden);

    if (err != DI_OK)
        return err;
    err = run_ls_files(dir, ignored, &out->ignored);
    /* Tolerate a failure here: git 2.39 fails when run deep inside an ignored directory. */
    return err == DI_INVALID ? DI_OK : err;
}

void git_files_fini(struct git_files *g)
{
    sorted_lines_fini(&g->tracked_hidden);
    sorted_lines_fini(&g->ignored);
}

static bool has_line_with_prefix(const struct sorted_lines *l, struct slice prefix)
{
    return sorted_lines_starts_with(l, sorted_lines_find(l, prefix), prefix);
}

bool git_ignores(const struct git_files *g, const char *path)
{
    return has_line_with_prefix(&g->ignored, (struct slice){path, strlen(path) + 1});
}

bool git_tracks_below(const struct git_files *g, const char *path)
{
    /* git lists it without the final slash */
    const struct slice submodule = {path, strlen(path) - 1};
    const size_t at = sorted_lines_find(&g->tracked_hidden, submodule);

    return has_line_with_prefix(&g->tracked_hidden, slice_of(path)) ||
           (at < g->tracked_hidden.count &&
            slice_equal(slice_of(g->tracked_hidden.items[at]), submodule));
}
