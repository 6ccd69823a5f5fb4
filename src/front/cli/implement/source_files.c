/* Walks the folders, decides what to skip, and reads the rest as text. Main thread. */
#include "source_files.h"

#include "git_files.h"
#include "p2pdi/front/console/signals.h"
#include "source_text.h"

#include "p2pdi/common/system/system.h"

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
#define PIECE ((size_t)64 << 10)

struct walk {
    struct events *events;
    source_file_fn *visit;
    void *arg;
    struct slice excluded; /* the comma-separated patterns of --exclude; p is NULL without it */
    bool asks_git;
    struct stat libraries[2];
    size_t top; /* length of the named folder's prefix in each path, with its slash */
    struct buf bytes, text;
    struct source_counts counts;
    enum cli_exit code;
};

/* What git has said about a folder. */
struct checkout {
    struct git_files files;
    bool is_unanswered; /* git has failed, so any hidden folder may have tracked files */
    size_t top; /* length of the prefix to cut from a path to make it relative to git's folder */
};

static void fail(struct walk *w, const char *path, const char *why)
{
    w->code = events_fail(w->events, CLI_EXIT_OPEN, "", why, "cannot read %.230s", path);
}

static void skip(struct walk *w, const char *path, const char *why)
{
    char clean[PATH_MAX];

    w->counts.skipped++;
    if (w->events->level != EVENTS_VERBOSE)
        return;
    (void)text_clean(clean, sizeof(clean), slice_of(path));
    events_say(w->events, "skipped %s: %s", clean, why);
}

/* ---- files ----------------------------------------------------------------------------------- */

/* Works like read(2), but waits for data from a pipe. Returns 0 after a terminating signal. */
static ssize_t read_piece(int fd, char *room)
{
    struct pollfd fds[] = {{.fd = fd, .events = POLLIN}, {.fd = signals_fd(), .events = POLLIN}};

    /*
     * Poll standard input first, since a read would block. Read other files first, since poll never
     * returns for a named pipe without a writer.
     */
    for (bool waits = fd == STDIN_FILENO;; waits = true) {
        if (waits && system_poll(fds, 2, -1) > 0 && fds[1].revents != 0)
            return 0;

        const ssize_t n = read(fd, room, PIECE);

        if (n == 0 && !waits && poll(fds, 1, 0) == 0) {
            errno = EPIPE;
            return -1;
        }
        if (n >= 0 || (errno != EAGAIN && errno != EINTR))
            return n;
    }
}

static void read_open_file(struct walk *w, const char *path, int fd)
{
    size_t judged = 0; /* length at the last check for binary data, repeated when it has doubled */

    buf_clear(&w->bytes);
    for (ssize_t n = 1; n > 0;) {
        char *room = buf_reserve(&w->bytes, PIECE);

        n = room != NULL ? read_piece(fd, room) : 0;
        if (n < 0) {
            fail(w, path, errno == EPIPE ? "the pipe has no writer" : strerror(errno));
            return;
        }
        if (n > 0)
            buf_commit(&w->bytes, (size_t)n);
        if (w->bytes.len == judged || (n > 0 && w->bytes.len < 2 * judged))
            continue;
        judged = w->bytes.len;
        if (source_is_binary((struct slice){buf_bytes(&w->bytes), judged})) {
            skip(w, path, "it is binary");
            return;
        }
    }

    const struct buf *text =
        buf_status(&w->bytes) == DI_OK ? source_text_make(&w->bytes, &w->text) : &w->bytes;

    if (buf_status(text) != DI_OK) {
        fail(w, path,
             buf_status(text) == DI_LIMIT ? "the file is 256 MiB or larger"
                                          : di_err_text(DI_NOMEM));
        return;
    }
    w->counts.read++;
    w->visit(w->arg, path, buf_bytes(text));
}

static void read_file(struct walk *w, const char *path, int flags)
{
    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC | flags);

    if (fd < 0) {
        fail(w, path, strerror(errno));
        return;
    }
    read_open_file(w, path, fd);
    close(fd);
}

/*
 * Reads standard input, but rejects /dev/null: main puts that in place of a closed input, or of a
 * background job's terminal.
 */
static void read_input(struct walk *w, const char *path)
{
    struct stat st;

    if (fstat(STDIN_FILENO, &st) == 0 && S_ISCHR(st.st_mode) && isatty(STDIN_FILENO) == 0)
        fail(w, path, "standard input is closed or is a device such as /dev/null");
    else
        read_open_file(w, path, STDIN_FILENO);
}

/* ---- folders --------------------------------------------------------------------------------- */

/*
 * Does a pattern of --exclude match the path? A pattern without a slash matches the file name. One
 * that begins with "./" or "/" matches the whole path, as printed or relative to the named folder.
 * Any other matches the end of the path.
 */
static bool matches(const struct walk *w, struct slice given, const char *path)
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
        return fnmatch(slash + 1, path, 0) == 0 || fnmatch(slash + 1, path + w->top, 0) == 0;
    for (const char *s = strchr(path, '/'); s != NULL; s = strchr(s + 1, '/'))
        if (fnmatch(pattern, s + 1, 0) == 0)
            return true;
    return false;
}

/* Is the folder skipped as hidden? `below` is its path relative to git's folder. */
static bool is_hidden(const struct checkout *git, const char *name, const char *below)
{
    if (git->is_unanswered)
        return strcmp(name, ".git") == 0;
    return name[0] == '.' && !git_tracks_below(&git->files, below);
}

/* Returns why an entry of a folder is skipped; NULL: it is read. */
static const char *why_skipped(const struct walk *w, const struct checkout *git, const char *path,
                               const struct stat *st)
{
    const char *name = strrchr(path, '/') + 1;
    char below[PATH_MAX + 1];

    snprintf(below, sizeof(below), "%s%s", path + git->top, S_ISDIR(st->st_mode) ? "/" : "");
    for (struct slice rest = w->excluded; rest.p != NULL;)
        if (matches(w, slice_trim(slice_split(rest, ',', &rest)), path))
            return "it matches --exclude";
    if (git_ignores(&git->files, below))
        return "it is ignored by git";
    if (S_ISREG(st->st_mode))
        return NULL;
    if (!S_ISDIR(st->st_mode))
        return S_ISLNK(st->st_mode) ? "it is a symbolic link" : "it is not a regular file";
    if (is_hidden(git, name, below))
        return "it is hidden";
    for (size_t i = 0; i < 2; i++)
        if (st->st_dev == w->libraries[i].st_dev && st->st_ino == w->libraries[i].st_ino)
            return "it is the RFC library";
    return NULL;
}

static void ask_git(struct walk *w, const char *folder, struct checkout *out)
{
    const enum di_err err = git_files_ask(folder, &out->files);
    char clean[200], sentence[340];

    out->is_unanswered = err != DI_OK;
    if (err == DI_OK || signals_exit_code() != 0)
        return;
    (void)text_clean(clean, sizeof(clean), slice_of(folder));
    snprintf(sentence, sizeof(sentence),
             "`git ls-files` failed in %s%s, so hidden directories and git-ignored files will also "
             "be checked",
             clean, err == DI_NOT_FOUND ? " (git is not installed)" : "");
    events_gap(w->events, sentence);
}

/*
 * Reads a folder recursively; PATH_MAX limits the depth. outer is git's answer for the parent
 * folder, or NULL if the user has named this one.
 */
/* NOLINTNEXTLINE(misc-no-recursion) */
static void read_folder(struct walk *w, const char *folder, const struct checkout *outer)
{
    struct dirent **names = NULL;
    const char *slash = folder[strlen(folder) - 1] == '/' ? "" : "/";
    struct checkout own = {.top = strlen(folder) + strlen(slash)};
    const bool is_checkout = w->asks_git && git_is_checkout(folder, outer == NULL);
    const struct checkout *git = is_checkout || outer == NULL ? &own : outer;
    const int count = scandir(folder, &names, NULL, alphasort);

    if (outer == NULL)
        w->top = own.top;
    if (count < 0)
        fail(w, folder, strerror(errno));
    else if (is_checkout)
        ask_git(w, folder, &own);
    for (int i = 0; i < count; free(names[i++])) {
        const char *name = names[i]->d_name, *why;
        char *path = NULL;
        struct stat st;

        if (signals_exit_code() != 0 || strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
            continue;
        if (asprintf(&path, "%s%s%s", folder, slash, name) < 0) {
            fail(w, folder, di_err_text(DI_NOMEM));
            continue;
        }
        if (lstat(path, &st) != 0)
            fail(w, path, strerror(errno));
        else if ((why = why_skipped(w, git, path, &st)) != NULL)
            skip(w, path, why);
        else if (S_ISDIR(st.st_mode))
            read_folder(w, path, git);
        else
            read_file(w, path, O_NOFOLLOW); /* a link may have taken the file's place */
        free(path);
    }
    free((void *)names);
    git_files_fini(&own.files);
}

enum cli_exit source_files_read(const struct cmd_context *where, struct events *e,
                                source_file_fn *visit, void *arg, struct source_counts *counts)
{
    const struct options *o = where->options;
    struct walk w = {
        .events = e, .visit = visit, .arg = arg, .asks_git = !options_flag(o, OPT_NO_IGNORE)};

    if (options_text(o, OPT_EXCLUDE) != NULL)
        w.excluded = slice_of(options_text(o, OPT_EXCLUDE));
    (void)stat(where->library, &w.libraries[0]);
    if (where->second != NULL)
        (void)stat(where->second, &w.libraries[1]);
    buf_init(&w.bytes, TEXT_MAX);
    buf_init(&w.text, TEXT_MAX);
    for (int i = 0; i < o->arg_count && signals_exit_code() == 0; i++) {
        const char *path = o->args[i];
        struct stat st;

        /* /dev/stdin cannot be opened if it is a socket. */
        if (strcmp(path, "-") == 0 || strcmp(path, "/dev/stdin") == 0)
            read_input(&w, path);
        else if (stat(path, &st) == 0 && S_ISDIR(st.st_mode))
            read_folder(&w, path, NULL);
        else
            read_file(&w, path, 0);
    }
    buf_fini(&w.text);
    buf_fini(&w.bytes);
    *counts = w.counts;
    return w.code;
}
