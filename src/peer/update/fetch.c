/* Runs the system's rsync and curl, and reads what they say. The caller's thread. */
#include "run.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define RSYNC_VANISHED 24 /* its status if a file was deleted at the source meanwhile */
#define DIGIT "[0-9]"

/* A program that runs. */
struct tool {
    struct update *update;
    size_t total;              /* files that rsync has announced */
    bool has[COMPANION_COUNT]; /* rsync has found it */
    char complaint[200];       /* the first line of the program that is no progress */
};

/* Starts it with both of its outputs in a pipe. Returns 0, or an errno. */
static int start(const char *const argv[], pid_t *pid, int *output_fd)
{
    char *const *args = NULL; /* posix_spawnp does not write to them, but cannot say so */
    memcpy(&args, &argv, sizeof args);
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attr;
    sigset_t set;
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0)
        return errno;
    posix_spawnattr_init(&attr);
    posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    sigemptyset(&set);
    posix_spawnattr_setsigmask(&attr, &set);
    sigaddset(&set, SIGPIPE); /* it must end if we are killed */
    posix_spawnattr_setsigdefault(&attr, &set);
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_adddup2(&files, ends[1], STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&files, ends[1], STDERR_FILENO);
    const int errnum = posix_spawnp(pid, argv[0], &files, &attr, args, environ);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attr);
    (void)close(ends[1]);
    if (errnum != 0)
        (void)close(ends[0]);
    *output_fd = ends[0];
    return errnum;
}

/* rsync says "9825 files to consider", then for each file something like "/>f+++++++++ rfc1.txt". */
static void on_line(struct tool *t, struct slice line)
{
    struct update *u = t->update;
    struct slice rest;
    const struct slice first = slice_split(line, ' ', &rest);
    enum companion c = COMPANION_INDEX;
    uint32_t count = 0;
    if (line.n > 2 && line.p[0] == '/') {
        if (line.p[2] != 'f' || rest.p == NULL)
            return;
        if (companion_find(slice_trim(rest), &c))
            t->has[c] = true;
        u->cfg->progress(u->cfg->arg, ++u->offered, t->total);
    } else if (text_parse_u32(first, UINT32_MAX, &count)) {
        t->total = count > 0 ? count - 1 : 0; /* without the directory */
    } else if (t->complaint[0] == '\0' && memchr(line.p, ':', line.n) != NULL) {
        (void)text_clean(t->complaint, sizeof t->complaint, line);
    }
}

/* Reads until the program closes its output. False: the update was cancelled first. */
static bool follow(struct tool *t, int fd)
{
    struct pollfd fds[2] = {{.fd = fd, .events = POLLIN},
                            {.fd = t->update->cfg->cancel_fd, .events = POLLIN}};
    char bytes[4096], line[256];
    size_t len = 0;
    for (;;) {
        if (poll(fds, 2, -1) < 0 && errno == EINTR)
            continue;
        if (fds[1].revents != 0)
            return false;
        const ssize_t n = read(fd, bytes, sizeof bytes);
        if (n <= 0)
            return true;
        for (ssize_t i = 0; i < n; i++) {
            if (bytes[i] == '\n' || bytes[i] == '\r') {
                on_line(t, (struct slice){line, len});
                len = 0;
            } else if (len < sizeof line) {
                line[len++] = bytes[i];
            }
        }
    }
}

/* from: for messages. harmless: an exit status that means success, too. */
static enum di_err run(struct tool *t, const char *const argv[], const char *from, int harmless)
{
    const struct update *u = t->update;
    pid_t pid = 0;
    int fd = -1, status = -1;
    t->complaint[0] = '\0';
    const int errnum = start(argv, &pid, &fd);
    if (errnum != 0) {
        u->failure->missing = errnum == ENOENT ? argv[0] : NULL;
        return update_fail(u, DI_NOT_FOUND, "cannot run", argv[0],
                           errnum == ENOENT ? "it is not installed" : strerror(errnum));
    }
    if (!follow(t, fd))
        (void)kill(pid, SIGTERM);
    (void)close(fd);
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
        continue;
    if (update_is_cancelled(t->update))
        return DI_CANCELLED;
    if (WIFEXITED(status) && (WEXITSTATUS(status) == 0 || WEXITSTATUS(status) == harmless))
        return DI_OK;
    return update_fail(u, DI_REMOTE, "cannot download from", from,
                       t->complaint[0] != '\0' ? t->complaint : "the program ended without a word");
}

/* rsync leaves out what the library has with the same size and date, and never writes there. */
static enum di_err run_rsync(struct tool *t)
{
    const struct update *u = t->update;
    const char *from = u->cfg->source.from;
    char source[PATH_MAX], compare[PATH_MAX + 16];
    const bool is_daemon = strstr(from, "::") != NULL || strncmp(from, "rsync://", 8) == 0;
    (void)snprintf(source, sizeof source, "%s%s", from, from[strlen(from) - 1] == '/' ? "" : "/");
    (void)snprintf(compare, sizeof compare, "--compare-dest=%s", u->library);
    /* clang-format off */
    const char *const argv[] = {
        "rsync", "--dirs", "--times", "--omit-dir-times", "--compress", "--chmod=ugo=rwX",
        "--no-motd", "--timeout=120", is_daemon ? "--contimeout=30" : "--timeout=120",
        "--max-size=256m", "-ii", "--out-format=/%i %n", "--info=flist2", compare,
#define X(name, file, ...) "--include=" file,
        COMPANION_MAP(X)
#undef X
        "--include=rfc" DIGIT ".txt", "--include=rfc" DIGIT DIGIT ".txt",
        "--include=rfc" DIGIT DIGIT DIGIT ".txt", "--include=rfc" DIGIT DIGIT DIGIT DIGIT ".txt",
        "--include=rfc" DIGIT DIGIT DIGIT DIGIT DIGIT ".txt",
        "--exclude=*", "--", source, u->incoming, NULL};
    /* clang-format on */
    return run(t, argv, from, RSYNC_VANISHED);
}

static enum di_err run_curl(struct tool *t, enum companion c)
{
    struct update *u = t->update;
    const char *url = u->cfg->source.urls[c];
    char output[sizeof u->incoming + 32];
    (void)snprintf(output, sizeof output, "%s/%s", u->incoming, companion_name(c));
    /* clang-format off */
    const char *const argv[] = {
        "curl", "--silent", "--show-error", "--fail", "--location", "--proto-redir", "=https",
        "--compressed", "--remote-time", "--connect-timeout", "30", "--speed-time", "120",
        "--max-filesize", "64M", "--output", output, "--url", url, NULL};
    /* clang-format on */
    const enum di_err err = run(t, argv, url, 0);
    if (err == DI_OK)
        u->offered++;
    else
        (void)unlink(output);
    return err;
}

enum di_err update_fetch(struct update *u)
{
    struct tool t = {.update = u};
    enum di_err err = run_rsync(&t);
    for (enum companion c = 0; c < COMPANION_COUNT && err == DI_OK; c++)
        if (!t.has[c] && u->cfg->source.urls[c] != NULL)
            err = run_curl(&t, c);
    return err;
}
