/* Walks the directories, decides what to skip, and reads the rest as text. Main thread. */
#include "source_files.h"

#include "git_files.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/setup/user_library.h"
#include "source_text.h"

#include "p2pdi/common/system/system.h"
#include "p2pdi/library/store/library.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define TEXT_MAX ((size_t)256 << 20)
/* How much is read from a file over TEXT_MAX, to see whether it is binary. */
#define PROBE_BYTES ((size_t)4 << 20)
#define READ_CHUNK_BYTES ((size_t)64 << 10)

struct tree_walk {
    struct events *events;
    source_file_fn *visit;
    void *arg;
    struct slice exclude_patterns; /* comma-separated patterns of --exclude; p is NULL if unset */
    bool should_query_git;
    const struct cmd_context *context;
    enum library_place place; /* of the directory being read */
    bool is_library_named;    /* the top directory is a library, so its drafts are checked */
    size_t root_len; /* length of the top directory's prefix in each path, including the slash */
    struct buf raw_bytes, decoded_text;
    struct source_file_counts counts;
    enum cli_exit exit_code;
};

/* What git reports about the directory being walked. */
struct git_checkout {
    struct git_files files;
    bool has_git_failed; /* if set, assume any hidden directory has tracked files */
    size_t root_len;     /* length of the prefix to strip to get a path relative to where git ran */
};

static void report_unreadable(struct tree_walk *w, const char *path, const char *why)
{
    w->exit_code = events_fail(w->events, CLI_EXIT_OPEN, "", why, "cannot read %.230s", path);
}

static void skip_path(struct tree_walk *w, const char *path, const char *why)
{
    char clean[PATH_MAX];

    w->counts.skipped_count++;
    if (w->events->level != EVENTS_VERBOSE)
        return;
    (void)text_sanitise(clean, sizeof(clean), slice_of(path));
    events_info(w->events, "skipped %s: %s", clean, why);
}

/* ---- files ----------------------------------------------------------------------------------- */

/* Like read(2), but waits for data from a pipe. Returns 0 after a terminating signal. */
static ssize_t read_chunk(int fd, char *room)
{
    struct pollfd fds[] = {{.fd = fd, .events = POLLIN}, {.fd = signals_fd(), .events = POLLIN}};

    /*
     * For standard input, poll before reading, since a read would block. For other files, read
     * before polling, since poll never returns for a named pipe without a writer.
     */
    for (bool should_wait = fd == STDIN_FILENO;; should_wait = true) {
        if (should_wait && system_poll(fds, 2, -1) > 0 && fds[1].revents != 0)
            return 0;

        const ssize_t n = read(fd, room, READ_CHUNK_BYTES);

        if (n == 0 && !should_wait && poll(fds, 1, 0) == 0) {
            errno = EPIPE;
            return -1;
        }
        if (n >= 0 || (errno != EAGAIN && errno != EINTR))
            return n;
    }
}

static void read_open_file(struct tree_walk *w, const char *path, int fd)
{
    /* bytes last checked for binary data; rechecked when the size doubles */
    size_t checked_len = 0;
    struct stat st;
    const bool is_too_large =
        fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_size >= (off_t)TEXT_MAX;

    buf_clear(&w->raw_bytes);
    for (ssize_t n = 1; n > 0;) {
        char *room = buf_reserve(&w->raw_bytes, READ_CHUNK_BYTES);

        n = room != NULL ? read_chunk(fd, room) : 0;
        if (n < 0) {
            report_unreadable(w, path, errno == EPIPE ? "the pipe has no writer" : strerror(errno));
            return;
        }
        if (n > 0)
            buf_commit(&w->raw_bytes, (size_t)n);
        if (w->raw_bytes.len == checked_len || (n > 0 && w->raw_bytes.len < 2 * checked_len))
            continue;
        checked_len = w->raw_bytes.len;
        if (source_is_binary((struct slice){buf_bytes(&w->raw_bytes), checked_len})) {
            skip_path(w, path, "it is binary");
            return;
        }
        if (is_too_large && checked_len >= PROBE_BYTES)
            w->raw_bytes.err = DI_LIMIT;
    }

    const struct buf *text = buf_status(&w->raw_bytes) == DI_OK
                                 ? source_text_decode(&w->raw_bytes, &w->decoded_text)
                                 : &w->raw_bytes;

    if (buf_status(text) != DI_OK) {
        report_unreadable(w, path,
                          buf_status(text) == DI_LIMIT ? "the file is 256 MiB or larger"
                                                       : di_err_text(DI_NOMEM));
        return;
    }
    w->counts.read_count++;
    w->visit(w->arg, path, buf_bytes(text));
}

static void read_file(struct tree_walk *w, const char *path, int flags)
{
    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC | flags);

    if (fd < 0) {
        report_unreadable(w, path, strerror(errno));
        return;
    }
    read_open_file(w, path, fd);
    close(fd);
}

/*
 * Reads standard input, but rejects /dev/null, which main substitutes for a closed input or for a
 * background job's terminal.
 */
static void read_stdin(struct tree_walk *w, const char *path)
{
    struct stat st;

    if (fstat(STDIN_FILENO, &st) == 0 && S_ISCHR(st.st_mode) && isatty(STDIN_FILENO) == 0)
        report_unreadable(w, path, "standard input is closed or is a device such as /dev/null");
    else
        read_open_file(w, path, STDIN_FILENO);
}

/* ---- directories ----------------------------------------------------------------------------- */

/*
 * Does a pattern of --exclude match the path? A pattern without a slash matches the file name. One
 * that begins with "./" or "/" matches the whole path, as printed or relative to the directory that
 * the user named. Any other matches the end of the path.
 */
static bool matches_exclude(const struct tree_walk *w, struct slice given, const char *path)
{
    char pattern[PATH_MAX];

    while (given.n > 1 && given.p[given.n - 1] == '/')
        given.n--;
    snprintf(pattern, sizeof(pattern), "%.*s", (int)given.n, given.p);

    const char *slash = strchr(pattern, '/');

    if (slash == NULL)
        return fnmatch(pattern, strrchr(path, '/') + 1, 0) == 0;
    if (fnmatch(pattern, path, 0) == 0)
        return true;
    if (slash == pattern || strncmp(pattern, "./", 2) == 0)
        return fnmatch(slash + 1, path, 0) == 0 || fnmatch(slash + 1, path + w->root_len, 0) == 0;
    for (const char *s = strchr(path, '/'); s != NULL; s = strchr(s + 1, '/'))
        if (fnmatch(pattern, s + 1, 0) == 0)
            return true;
    return false;
}

/*
 * Should the directory be skipped as hidden? `relative` is relative to the directory where git ran.
 */
static bool is_skipped_as_hidden(const struct git_checkout *git, const char *name,
                                 const char *relative)
{
    if (git->has_git_failed)
        return strcmp(name, ".git") == 0;
    return name[0] == '.' && !git_tracks_below(&git->files, relative);
}

/* Returns why a directory entry is skipped, or NULL if it should be read. */
static const char *skip_reason(const struct tree_walk *w, const struct git_checkout *git,
                               const char *path, const struct stat *st)
{
    const char *name = strrchr(path, '/') + 1;
    char relative[PATH_MAX + 1];

    snprintf(relative, sizeof(relative), "%s%s", path + git->root_len,
             S_ISDIR(st->st_mode) ? "/" : "");
    for (struct slice rest = w->exclude_patterns; rest.p != NULL;)
        if (matches_exclude(w, slice_trim(slice_split(rest, ',', &rest)), path))
            return "it matches --exclude";
    if (git_ignores(&git->files, relative))
        return "it is ignored by git";
    if (S_ISREG(st->st_mode) && w->is_library_named && strncmp(name, "draft-", 6) == 0)
        return NULL;
    if (S_ISREG(st->st_mode))
        return library_is_copy(path, w->place) ? "it is a copy of a published file" : NULL;
    if (!S_ISDIR(st->st_mode))
        return S_ISLNK(st->st_mode) ? "it is a symbolic link" : "it is not a regular file";
    return is_skipped_as_hidden(git, name, relative) ? "it is hidden" : NULL;
}

static bool is_library(const struct cmd_context *c, const char *dir)
{
    return user_library_is_same(dir, c->library) ||
           (c->second_library != NULL && user_library_is_same(dir, c->second_library));
}

static void query_git(struct tree_walk *w, const char *dir, struct git_checkout *out)
{
    const enum di_err err = git_files_query(dir, &out->files);
    char clean[200], sentence[340];

    out->has_git_failed = err != DI_OK;
    if (err == DI_OK || signals_exit_code() != 0)
        return;
    (void)text_sanitise(clean, sizeof(clean), slice_of(dir));
    snprintf(sentence, sizeof(sentence),
             "`git ls-files` failed in %s%s, so hidden directories and git-ignored files will also "
             "be checked",
             clean, err == DI_NOT_FOUND ? " (git is not installed)" : "");
    events_notice(w->events, sentence);
}

/*
 * Reads a directory recursively; PATH_MAX limits the depth. `outer` is the git state of the parent
 * directory, or NULL if the user named this one.
 */
/* NOLINTNEXTLINE(misc-no-recursion) */
static void read_directory(struct tree_walk *w, const char *dir, const struct git_checkout *outer)
{
    struct dirent **names = NULL;
    const char *slash = dir[strlen(dir) - 1] == '/' ? "" : "/";
    struct git_checkout own = {.root_len = strlen(dir) + strlen(slash)};
    const bool is_checkout = w->should_query_git && git_is_checkout(dir, outer == NULL);
    const struct git_checkout *git = is_checkout || outer == NULL ? &own : outer;
    const int count = scandir(dir, &names, NULL, alphasort);
    const enum library_place outer_place = w->place;

    if (count < 0)
        report_unreadable(w, dir, strerror(errno));
    else if (is_checkout)
        query_git(w, dir, &own);
    if (w->place != LIBRARY_WITH_RFCS && is_library(w->context, dir))
        w->place = library_place_inside(dir);
    if (outer == NULL) {
        w->root_len = own.root_len;
        w->is_library_named = w->place != LIBRARY_OUTSIDE;
    }
    for (int i = 0; i < count; free(names[i++])) {
        const char *name = names[i]->d_name, *why;
        char *path = NULL;
        struct stat st;

        if (signals_exit_code() != 0 || strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
            continue;
        if (asprintf(&path, "%s%s%s", dir, slash, name) < 0) {
            report_unreadable(w, dir, di_err_text(DI_NOMEM));
            continue;
        }
        if (lstat(path, &st) != 0)
            report_unreadable(w, path, strerror(errno));
        else if ((why = skip_reason(w, git, path, &st)) != NULL)
            skip_path(w, path, why);
        else if (S_ISDIR(st.st_mode))
            read_directory(w, path, git);
        else
            read_file(w, path, O_NOFOLLOW); /* in case it became a symlink after lstat */
        free(path);
    }
    w->place = outer_place;
    free((void *)names);
    git_files_fini(&own.files);
}

enum cli_exit source_files_read(const struct cmd_context *context, struct events *e,
                                source_file_fn *visit, void *arg, struct source_file_counts *counts)
{
    const struct options *o = context->options;
    struct tree_walk w = {.events = e,
                          .visit = visit,
                          .arg = arg,
                          .context = context,
                          .should_query_git = !options_flag(o, OPT_NO_IGNORE)};

    if (options_text(o, OPT_EXCLUDE) != NULL)
        w.exclude_patterns = slice_of(options_text(o, OPT_EXCLUDE));
    buf_init(&w.raw_bytes, TEXT_MAX);
    buf_init(&w.decoded_text, TEXT_MAX);
    for (int i = 0; i < o->arg_count && signals_exit_code() == 0; i++) {
        const char *path = o->args[i];
        struct stat st;

        /* Read stdin directly, since /dev/stdin cannot be opened if it is a socket. */
        if (strcmp(path, "-") == 0 || strcmp(path, "/dev/stdin") == 0)
            read_stdin(&w, path);
        else if (stat(path, &st) == 0 && S_ISDIR(st.st_mode))
            read_directory(&w, path, NULL);
        else
            read_file(&w, path, 0);
    }
    buf_fini(&w.decoded_text);
    buf_fini(&w.raw_bytes);
    *counts = w.counts;
    return w.exit_code;
}
