/*
 * Runs `git ls-files`. It asks for what is ignored, not for the rest, so that no failure of git can
 * hide a file. Main thread.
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
#define PIECE ((size_t)64 << 10)
#define SILENCE_MS 60000  /* timeout for git, which hangs if .gitignore is a named pipe */
#define NOT_INSTALLED 127 /* the exit status of env(1) if it does not find git */

/*
 * Unsets the variables that a git hook inherits. They describe the hook's checkout, which may not
 * be the folder being checked.
 */
#define WITHOUT_HOOK "-uGIT_DIR", "-uGIT_WORK_TREE", "-uGIT_INDEX_FILE", "-uGIT_COMMON_DIR"
/* Unsets the variables that change how git matches a pathspec. */
#define PLAIN_PATTERNS "-uGIT_LITERAL_PATHSPECS", "-uGIT_GLOB_PATHSPECS", "-uGIT_NOGLOB_PATHSPECS"
/*
 * A checkout's configuration can make ls-files start a program in two ways: as the monitor of the
 * file system, and as the transport by which a partial clone fetches a missing .gitignore.
 */
#define HARMLESS_GIT                                                                               \
    "GIT_NO_LAZY_FETCH=1", "GIT_ALLOW_PROTOCOL=", "git", "--no-pager", "-c", "core.fsmonitor="

bool git_is_checkout(const char *folder, bool looks_above)
{
    char path[PATH_MAX + sizeof("/.git")];

    if (realpath(folder, path) == NULL)
        return false;
    for (char *end = strchr(path, '\0'); end != NULL; end = strrchr(path, '/')) {
        memcpy(end, "/.git", sizeof("/.git"));
        const bool is_there = access(path, F_OK) == 0;

        if (is_there || !looks_above)
            return is_there;
        *end = '\0';
    }
    return false;
}

/* Reads fd to its end. Returns false after an error, a timeout or a signal. */
static bool read_all(int fd, struct buf *out)
{
    for (char *room; (room = buf_reserve(out, PIECE)) != NULL;) {
        struct pollfd fds[] = {{.fd = fd, .events = POLLIN},
                               {.fd = signals_fd(), .events = POLLIN}};

        if (poll(fds, 2, SILENCE_MS) <= 0 || fds[1].revents != 0)
            return false;
        const ssize_t n = read(fd, room, PIECE);
        if (n <= 0)
            return n == 0;
        buf_commit(out, (size_t)n);
    }
    return false;
}

static enum di_err list(const char *folder, const char *const what[3], struct sorted_lines *out)
{
    const char *const argv[] = {"env",   WITHOUT_HOOK, PLAIN_PATTERNS, HARMLESS_GIT,
                                "-C",    folder,       "ls-files",     "-z",
                                what[0], what[1],      what[2],        NULL};
    struct buf names;
    char *text = NULL;
    size_t len = 0;
    int ends[2], status = -1;
    pid_t pid = 0;

    if (system_pipe(ends) != 0)
        return di_err_from_errno(errno);

    const int errnum = program_start(
        argv, &(struct program_setup){.output_fd = ends[1], .should_discard_stderr = true}, &pid);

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
    return WEXITSTATUS(status) == NOT_INSTALLED ? DI_NOT_FOUND : DI_INVALID;
}

enum di_err git_files_ask(const char *folder, struct git_files *out)
{
    static const char *const hidden[] = {"--", ".*", "*/.*"};
    static const char *const ignored[] = {"-oi", "--exclude-standard", "--directory"};
    enum di_err err = list(folder, hidden, &out->hidden);

    if (err != DI_OK)
        return err;
    err = list(folder, ignored, &out->ignored);
    /* git 2.39 fails when it runs deep inside an ignored folder. */
    return err == DI_INVALID ? DI_OK : err;
}

void git_files_fini(struct git_files *g)
{
    sorted_lines_fini(&g->hidden);
    sorted_lines_fini(&g->ignored);
}

static bool has(const struct sorted_lines *l, struct slice start)
{
    return sorted_lines_begin(l, sorted_lines_find(l, start), start);
}

bool git_ignores(const struct git_files *g, const char *path)
{
    return has(&g->ignored, (struct slice){path, strlen(path) + 1});
}

bool git_tracks_below(const struct git_files *g, const char *path)
{
    const struct slice submodule = {path, strlen(path) - 1}; /* git lists it without the slash */
    const size_t at = sorted_lines_find(&g->hidden, submodule);

    return has(&g->hidden, slice_of(path)) ||
           (at < g->hidden.count && slice_equal(slice_of(g->hidden.at[at]), submodule));
}
