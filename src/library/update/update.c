/*
 * Runs an update: opens the directories, fetches from the source, and cleans up. Runs on the
 * caller's thread.
 */
#include "update_state.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/state/state.h"
#include "p2pdi/common/system/host.h"
#include "p2pdi/common/system/system.h"
#include "p2pdi/library/store/update_marker.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define SERVER_PORT ":65423"  /* the port of a registration server */
#define SOURCE_LINK ".source" /* a symlink in "incoming" that records rsync's source */

static bool has_prefix_nocase(const char *text, const char *start)
{
    return strncasecmp(text, start, strlen(start)) == 0;
}

static bool is_rfc_editor_address(const char *address)
{
    return has_prefix_nocase(address, "rsync.rfc-editor.org::") ||
           has_prefix_nocase(address, "rsync://rsync.rfc-editor.org/") ||
           has_prefix_nocase(address, UPDATE_RFC_EDITOR_SITE "/") ||
           strcasecmp(address, UPDATE_RFC_EDITOR_SITE) == 0;
}

/* Does the text begin with "USER:PASSWORD@", rather than with "HOST:PORT/" or "USER@HOST"? */
static bool has_password(const char *authority)
{
    const char *colon = authority + strcspn(authority, ":/@[");
    return *colon == ':' && colon[1 + strspn(colon + 1, "0123456789")] != '/' &&
           strchr(colon, '@') != NULL;
}

/*
 * Determines the kind of source. As in rsync, an address has a colon before its first slash. An
 * existing directory of that name takes precedence.
 */
static enum di_err classify_source(struct update *u)
{
    const char *from = u->source;
    struct stat st;
    int errnum = 0;
    if (stat(from, &st) != 0)
        errnum = errno;
    else if (!S_ISDIR(st.st_mode))
        errnum = ENOTDIR;
    if (errnum == 0) {
        u->source_kind = FROM_DIRECTORY;
        return DI_OK;
    }
    if (from[strcspn(from, ":/")] != ':')
        return update_fail(u, DI_NOT_FOUND, "cannot read", from, strerror(errnum),
                           HINT_OTHER_SOURCE);
    u->source_kind = has_prefix_nocase(from, "https://") ? FROM_SITE : FROM_RSYNC;
    u->is_rfc_editor = is_rfc_editor_address(from);
    if (u->source_kind == FROM_RSYNC && strstr(from, "://") != NULL &&
        strncmp(from, "rsync://", 8) != 0)
        return update_fail(u, DI_INVALID, "cannot update from", from,
                           "it is not a directory, an rsync address or an HTTPS URL",
                           HINT_OTHER_SOURCE);
    for (const char *c = from; *c != '\0' && u->source_kind == FROM_SITE; c++)
        if (iscntrl((unsigned char)*c))
            return update_fail(u, DI_INVALID, "cannot update from", from,
                               "it contains a control character", HINT_OTHER_SOURCE);
    /* rsync cannot use a password in a URL, but would show it to every local user. */
    if (strncmp(from, "rsync://", 8) == 0 && has_password(from + 8))
        return update_fail(u, DI_INVALID, "cannot update from", from,
                           "an rsync address cannot contain a password", HINT_RSYNC_LOGIN);
    return DI_OK;
}

static void empty_directory(int parent_fd, const char *name, bool keeps_texts)
{
    const int fd = openat(parent_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    if (dir == NULL) {
        close_if_open(fd);
        return;
    }
    for (const struct dirent *e = readdir(dir); e != NULL; e = readdir(dir))
        if (!keeps_texts || !has_prefix_nocase(e->d_name, "rfc") || !text_is_digit(e->d_name[3]))
            (void)unlinkat(fd, e->d_name, 0);
    (void)closedir(dir);
}

/* Deletes the files in "incoming": rejected files, and leftovers from a killed update. */
static void clear_incoming(const struct update *u, bool keeps_texts)
{
    /* rsync has copied the source's hidden directory here. */
    empty_directory(u->incoming_fd, HIDDEN_DIR, false);
    (void)unlinkat(u->incoming_fd, HIDDEN_DIR, AT_REMOVEDIR);
    empty_directory(u->incoming_fd, ".", keeps_texts);
}

/*
 * May the RFCs fetched by a killed update be reused? They may if they came from the same source,
 * since rsync gives a file its final name only when it is complete. They were not synced, however,
 * so they are discarded after a reboot.
 */
static bool may_resume(const struct update *u)
{
    char from[PATH_MAX] = "";
    struct timespec up;
    struct stat st;
    if (readlinkat(u->incoming_fd, SOURCE_LINK, from, sizeof from - 1) <= 0 ||
        strcmp(from, u->source) != 0)
        return false;
    if (fstatat(u->incoming_fd, SOURCE_LINK, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
        clock_gettime(HOST_CLOCK_BOOT, &up) != 0)
        return false;
    return clock_wall_s() - st.st_mtime < up.tv_sec;
}

static void prepare_incoming(const struct update *u)
{
    clear_incoming(u, may_resume(u));
    const int rc =
        u->source_kind == FROM_RSYNC ? symlinkat(u->source, u->incoming_fd, SOURCE_LINK) : 0;
    (void)rc; /* on failure, a killed update just cannot be resumed */
}

static enum di_err open_directories(struct update *u)
{
    const char *library = u->cfg->library;
    enum di_err err = state_make_directory(library, 0777);
    if (err != DI_OK && err != DI_EXISTS)
        return update_fail(u, err, "cannot create the directory", library, strerror(errno), "");
    if (realpath(library, u->library) == NULL ||
        (u->library_fd = open(library, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0)
        return update_fail(u, di_err_from_errno(errno), "cannot open the directory", library,
                           strerror(errno), "");
    (void)snprintf(u->incoming, sizeof u->incoming, "%s/" HIDDEN_INCOMING, u->library);
    err = hidden_dir_open_incoming(u->library_fd, &u->incoming_fd);
    if (err != DI_OK)
        return update_fail(u, err, "cannot write to the directory", library, NULL, "");
    if (flock(u->incoming_fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
        return update_fail(u, DI_IN_USE, "cannot update", library, "another update is running", "");
    library_mark_updating(u->incoming_fd);
    const char *source = u->source_kind == FROM_DIRECTORY ? u->source : u->incoming;
    if ((u->source_fd = open(source, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0)
        return update_fail(u, DI_NOT_FOUND, "cannot read", source, strerror(errno),
                           HINT_OTHER_SOURCE);
    return DI_OK;
}

static bool has_offered_files(const struct update *u)
{
    for (size_t i = 0; i < u->item_count; i++)
        if (u->items[i].is_offered_by_source)
            return true;
    return false;
}

/*
 * Fetches the RFCs with rsync, and errata.json from the RFC Editor's web site, the only place that
 * offers it. If rsync fails, the RFCs are fetched from the web site too.
 */
static enum di_err fetch_from_rfc_editor(struct update *u)
{
    enum di_err err = update_fetch_rsync(u);
    if (err == DI_OK)
        return update_fetch_web(u, UPDATE_RFC_EDITOR_SITE, false);
    if ((err != DI_REMOTE && err != DI_NOT_FOUND) || has_offered_files(u))
        return err;
    log_write(LOG_WARN, "%s: %s; trying " UPDATE_RFC_EDITOR_SITE " instead", u->result->what,
              u->result->why);
    u->source_kind = FROM_SITE;
    u->source = UPDATE_RFC_EDITOR_SITE;
    return update_fetch_web(u, u->source, true);
}

static enum di_err fetch_from_source(struct update *u)
{
    switch (u->source_kind) {
    case FROM_DIRECTORY:
        return items_read_source_companions(u);
    case FROM_SITE:
        return update_fetch_web(u, u->source, true);
    default:
        return u->cfg->source == NULL ? fetch_from_rfc_editor(u) : update_fetch_rsync(u);
    }
}

static enum di_err fill_library(struct update *u)
{
    /* Scan the RFCs first, because the source's signed list may be in the same subdirectory. */
    enum di_err err = u->source_kind == FROM_DIRECTORY ? items_read_source_texts(u) : DI_OK;
    /*
     * An rsync source's list is imported later, during the download. The RFC Editor and web sites
     * have no list.
     */
    if (err == DI_OK && (u->source_kind != FROM_RSYNC || u->is_rfc_editor))
        err = update_import_signed_list(u);
    if (err == DI_OK)
        err = items_read_library(u);
    if (err != DI_OK)
        return err;
    const enum di_err fetched = fetch_from_source(u);
    const enum di_err imported = update_import_arrived_files(u);
    return update_check_completeness(u, imported != DI_OK ? imported : fetched);
}

enum di_err update_run(const struct update_config *cfg, struct update_result *result)
{
    struct update u = {.cfg = cfg,
                       .result = result,
                       .source = cfg->source != NULL ? cfg->source : UPDATE_RFC_EDITOR_RSYNC,
                       .library_fd = -1,
                       .incoming_fd = -1,
                       .source_fd = -1};
    *result = (struct update_result){0};
    enum di_err err = classify_source(&u);
    result->is_top_level_only =
        u.source_kind == FROM_RSYNC && strcmp(u.source, UPDATE_RFC_EDITOR_RSYNC) != 0;
    if (err == DI_OK)
        err = open_directories(&u);
    if (err == DI_OK) {
        cfg->on_start(cfg->arg);
        /* A partial update keeps any unrequested RFCs that a killed update left in "incoming". */
        const bool keeps_others = cfg->range_count > 0 && may_resume(&u);
        prepare_incoming(&u);
        err = fill_library(&u);
        if (keeps_others)
            prepare_incoming(&u);
        else
            clear_incoming(&u, false);
    }
    if (err != DI_OK && result->offered_count == 0 && strstr(u.source, SERVER_PORT) != NULL)
        (void)snprintf(result->hint, sizeof result->hint, HINT_SERVER);
    items_free(&u);
    sums_unref(u.signed_list);
    close_if_open(u.source_fd);
    close_if_open(u.incoming_fd);
    close_if_open(u.library_fd);
    return err;
}
