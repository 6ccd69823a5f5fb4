/* An update from its start to its end. The caller's thread. */
#include "run.h"

#include "p2pdi/common/state/state.h"
#include "p2pdi/library/companion/trust.h"
#include "p2pdi/library/folder/hidden.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

const struct update_source update_rfc_editor = {
    .from = "rsync.rfc-editor.org::rfcs-text-only",
    .urls = {[COMPANION_INDEX] = "https://www.rfc-editor.org/rfc-index.txt",
             [COMPANION_ERRATA] = "https://www.rfc-editor.org/api/v1/errata.json"},
};

/* As for rsync, an address has a colon before its first slash. A directory of that name wins. */
static enum di_err classify(const struct update *u, bool *is_directory)
{
    const char *from = u->cfg->source.from, *scheme = strstr(from, "://");
    struct stat st;
    const int errnum = stat(from, &st) != 0 ? errno : S_ISDIR(st.st_mode) ? 0 : ENOTDIR;
    *is_directory = errnum == 0;
    if (errnum != 0 && from[strcspn(from, ":/")] != ':')
        return update_fail(u, DI_NOT_FOUND, "cannot read", from, strerror(errnum));
    if (errnum != 0 && scheme != NULL && strncmp(from, "rsync://", 8) != 0)
        return update_fail(u, DI_INVALID, "cannot update from", from,
                           "it is neither a directory nor an address for rsync");
    return DI_OK;
}

/* Deletes what was not taken, or what an update left that was killed. */
static void clear_incoming(const struct update *u)
{
    DIR *dir = opendir(u->incoming);
    if (dir == NULL)
        return;
    for (const struct dirent *e = readdir(dir); e != NULL; e = readdir(dir))
        (void)unlinkat(u->incoming_fd, e->d_name, 0);
    (void)closedir(dir);
}

static enum di_err open_folders(struct update *u)
{
    const char *library = u->cfg->library;
    enum di_err err = state_make_directory(library, 0777);
    if (err != DI_OK && err != DI_EXISTS)
        return update_fail(u, err, "cannot make the directory", library, strerror(errno));
    if (realpath(library, u->library) == NULL ||
        (u->library_fd = open(library, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0)
        return update_fail(u, di_err_from_errno(errno), "cannot open the directory", library,
                           strerror(errno));
    (void)snprintf(u->incoming, sizeof u->incoming, "%s/" HIDDEN_INCOMING, u->library);
    err = hidden_open_incoming(u->library_fd, &u->incoming_fd);
    if (err != DI_OK)
        return update_fail(u, err, "cannot write into the directory", library, NULL);
    if (flock(u->incoming_fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
        return update_fail(u, DI_IN_USE, "cannot update", library, "another update is running");
    return DI_OK;
}

/* With --trust. A directory may bring a newer signed list. */
static enum di_err find_list(const struct update *u, bool is_directory)
{
    const int fd =
        is_directory ? open(u->cfg->source.from, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    if (fd >= 0) {
        trust_look(fd);
        (void)close(fd);
    }
    if (trust_serial() == 0)
        return update_fail(u, DI_NOT_FOUND, "cannot update", u->cfg->library,
                           "no list by a signer of --trust was found; --trust none does without");
    trust_keep(u->library_fd);
    return DI_OK;
}

static enum di_err fetch_and_take(struct update *u)
{
    const enum di_err fetched = update_fetch(u);
    const enum di_err taken = update_take(u, NULL);
    return taken != DI_OK ? taken : fetched;
}

enum di_err update_run(const struct update_config *cfg, size_t *offered,
                       struct update_failure *failure)
{
    struct update u = {.cfg = cfg, .failure = failure, .library_fd = -1, .incoming_fd = -1};
    bool is_directory = false;
    *failure = (struct update_failure){0};
    enum di_err err = classify(&u, &is_directory);
    if (err == DI_OK)
        err = open_folders(&u);
    if (err == DI_OK && trust_is_on())
        err = find_list(&u, is_directory);
    if (err == DI_OK) {
        clear_incoming(&u);
        err = is_directory ? update_take(&u, cfg->source.from) : fetch_and_take(&u);
        clear_incoming(&u);
    }
    if (err == DI_OK && u.offered == 0)
        err = update_fail(&u, DI_NOT_FOUND, "cannot update from", cfg->source.from,
                          "it has no files like rfc8609.txt");
    if (u.incoming_fd >= 0)
        (void)close(u.incoming_fd);
    if (u.library_fd >= 0)
        (void)close(u.library_fd);
    *offered = u.offered;
    return err;
}
