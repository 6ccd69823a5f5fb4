/* See source_files.h. */
#include "source_files.h"

#include "p2pdi/front/console/signals.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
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
    struct stat library;
    struct buf text;
    size_t count;
    enum cli_exit code;
};

static void fail(struct walk *w, const char *path, const char *why)
{
    w->code = events_fail(w->events, CLI_EXIT_OPEN, "", why, "cannot read %.230s", path);
}

static void read_file(struct walk *w, const char *path)
{
    /* The flags matter if a link or a pipe has taken the file's place. */
    const int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    bool is_binary = false;
    ssize_t n = fd < 0 ? -1 : 1;

    buf_clear(&w->text);
    for (char *room; n > 0 && !is_binary && (room = buf_reserve(&w->text, PIECE)) != NULL;) {
        n = read(fd, room, PIECE);
        if (n >= 0) {
            is_binary = memchr(room, '\0', (size_t)n) != NULL;
            buf_commit(&w->text, (size_t)n);
        }
    }
    buf_append_char(&w->text, '\0');
    if (n < 0) {
        fail(w, path, strerror(errno));
    } else if (!is_binary && buf_status(&w->text) != DI_OK) {
        fail(w, path,
             buf_status(&w->text) == DI_LIMIT ? "it has 256 MiB or more" : di_err_text(DI_NOMEM));
    } else if (!is_binary) {
        w->count++;
        w->visit(w->arg, path, buf_bytes(&w->text));
    }
    if (fd >= 0)
        close(fd);
}

/* The longest path that the system takes limits the depth. */
static void read_folder(struct walk *w, const char *folder) /* NOLINT(misc-no-recursion) */
{
    struct dirent **names = NULL;
    const int count = scandir(folder, &names, NULL, alphasort);
    const char *slash = folder[strlen(folder) - 1] == '/' ? "" : "/";

    if (count < 0)
        fail(w, folder, strerror(errno));
    for (int i = 0; i < count; free(names[i++])) {
        const char *name = names[i]->d_name;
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
        else if (S_ISREG(st.st_mode))
            read_file(w, path);
        else if (S_ISDIR(st.st_mode) && name[0] != '.' &&
                 (st.st_dev != w->library.st_dev || st.st_ino != w->library.st_ino))
            read_folder(w, path);
        free(path);
    }
    free((void *)names);
}

enum cli_exit source_files_read(const struct where *where, struct events *e, source_file_fn *visit,
                                void *arg, size_t *count)
{
    struct walk w = {.events = e, .visit = visit, .arg = arg};
    int skipped = 0;

    (void)stat(where->library, &w.library);
    buf_init(&w.text, TEXT_MAX);
    for (int i = 0; i < where->options->arg_count && signals_exit_code() == 0; i++) {
        const char *path = where->options->args[i];
        struct stat st;

        if (lstat(path, &st) != 0)
            fail(&w, path, strerror(errno));
        else if (S_ISDIR(st.st_mode))
            read_folder(&w, path);
        else if (S_ISREG(st.st_mode))
            read_file(&w, path);
        else if (++skipped ==
                 where->options->arg_count) /* a link among the names of "*" is no failure */
            fail(&w, path, "only regular files and folders are read, and no link is followed");
        else
            events_say(e, "p2pdi: %.200s is skipped: it is no regular file or folder", path);
    }
    buf_fini(&w.text);
    *count = w.count;
    return w.code;
}
