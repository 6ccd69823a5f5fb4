/* Checks the files of a source, and puts those that differ into the library. The caller's thread. */
#include "run.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/rfc/head.h"
#include "p2pdi/common/rfc/no_text.h"
#include "p2pdi/common/state/disk.h"
#include "p2pdi/library/companion/trust.h"
#include "p2pdi/library/folder/hidden.h"
#include "p2pdi/library/store/library.h"
#include "p2pdi/peer/sched/verdict.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NS_PER_S INT64_C(1000000000)

/* A file of the source. */
struct item {
    char *path;    /* below the source */
    char name[24]; /* in the library */
    uint32_t rfc;
    enum companion companion; /* if rfc is 0 */
    bool is_due;              /* it waits in "incoming" for its name */
    bool is_done;
    char *title;
    char kept[HIDDEN_PATH_SIZE];
};

struct taking {
    struct update *update;
    int source_fd;
    bool copies; /* the source is not "incoming" */
    struct item *items;
    size_t count, cap;
    bool is_short; /* of memory: items are missing */
};

/* A whole file in memory. */
struct content {
    char *owned;
    struct slice bytes; /* p NULL: there is no such file */
    struct file_id id;
};

/* ---- what the source has --------------------------------------------------------------------- */

static void add_item(struct taking *t, struct item item, const char *path)
{
    if (ARRAY_ROOM(t->items, t->count, t->cap) && (item.path = strdup(path)) != NULL)
        t->items[t->count++] = item;
    else
        t->is_short = true;
}

static void add_text(void *arg, uint32_t rfc, const char *path)
{
    struct item item = {.rfc = rfc};
    (void)snprintf(item.name, sizeof item.name, "rfc%u.txt", rfc);
    add_item(arg, item, path);
}

static void refuse_unreadable(void *arg, const char *path, const char *why)
{
    const struct update *u = ((struct taking *)arg)->update;
    const struct update_change change = {
        .kind = UPDATE_REFUSED, .file = path, .title = "", .kept = "", .why = why};
    u->failure->unread++;
    u->cfg->changed(u->cfg->arg, &change);
}

/* A library that is the source may have received a newer edition than its own. */
static void add_companions(struct taking *t)
{
    struct companions *all = NULL;
    struct companion_file f;
    if (companions_new(t->source_fd, NULL, &all) != DI_OK) {
        t->is_short = true;
        return;
    }
    companions_look(all);
    for (enum companion c = 0; c < COMPANION_COUNT; c++) {
        struct item item = {.companion = c};
        (void)snprintf(item.name, sizeof item.name, "%s", companion_name(c));
        if (!companions_newest(all, c, &f))
            companions_own(all, c, &f);
        if (f.id.size_bytes > 0)
            add_item(t, item, f.path);
    }
    companions_free(all);
}

static enum di_err load(int dir_fd, const char *path, struct content *out)
{
    int fd = -1;
    size_t len = 0;
    enum di_err err = linked_open(dir_fd, path, &fd, &out->id);
    if (err != DI_OK)
        return err;
    if (out->id.size_bytes > BENEATH_FILE_MAX)
        err = DI_LIMIT;
    else if ((out->owned = malloc(out->id.size_bytes + 1)) == NULL)
        err = DI_NOMEM;
    else if ((err = file_read(fd, 0, out->owned, out->id.size_bytes, &len)) == DI_OK)
        out->bytes = (struct slice){out->owned, len};
    (void)close(fd);
    return err;
}

/* ---- which of it is wanted ------------------------------------------------------------------- */

static const char *why_not_companion(enum companion c, struct slice theirs, struct slice ours)
{
    struct companion_edition new, old = {0};
    const char *why = companion_judge(c, theirs, clock_wall_s(), &new);
    if (why == NULL && ours.p != NULL)
        (void)companion_judge(c, ours, clock_wall_s(), &old);
    return why == NULL && companion_is_newer(old, new) ? "the library has a newer edition" : why;
}

/* The source is trusted, unless the two texts prove that its copy is damaged. */
static const char *why_not_text(struct slice theirs, struct slice ours)
{
    struct no_text seen = {0};
    no_text_add(&seen, theirs);
    if (no_text_why(&seen) != NULL || ours.p == NULL)
        return no_text_why(&seen);
    struct candidate both[2] = {{.size_bytes = ours.n}, {.size_bytes = theirs.n}};
    sha256_of(ours.p, ours.n, &both[0].sha256);
    sha256_of(theirs.p, theirs.n, &both[1].sha256);
    verdict_read(both, 2, 0, ours);
    verdict_read(both, 2, 1, theirs);
    switch (both[1].evidence.flaw) {
    case FLAW_CUT:
        return "it is only the beginning of the library's copy";
    case FLAW_CRLF:
        return "it is the library's copy with CRLF line ends";
    default:
        return NULL;
    }
}

/* With --trust the signed list decides on the files that it names. */
static const char *why_not(const struct item *item, struct slice theirs, struct slice ours)
{
    if (trust_is_on()) {
        const uint32_t file = item->rfc != 0 ? item->rfc : SUMS_COMPANION(item->companion);
        struct sha256 digest;
        sha256_of(theirs.p, theirs.n, &digest);
        const enum trust_verdict verdict = trust_judge(file, &digest);
        if (verdict == TRUST_RIGHT)
            return NULL;
        if (!trust_allows(file, &digest))
            return verdict == TRUST_DIFFERS ? "it differs from the signed list"
                                            : "it is not in the signed list";
    }
    return item->rfc != 0 ? why_not_text(theirs, ours)
                          : why_not_companion(item->companion, theirs, ours);
}

static void set_date(int dir_fd, const char *name, const struct file_id *of)
{
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT},
                                      {of->mtime_ns / NS_PER_S, of->mtime_ns % NS_PER_S}};
    (void)utimensat(dir_fd, name, times, AT_SYMLINK_NOFOLLOW);
}

static enum di_err copy_in(const struct update *u, const char *name, const struct content *c)
{
    const int fd = openat(u->incoming_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    if (fd < 0)
        return di_err_from_errno(errno);
    enum di_err err = file_write(fd, 0, c->bytes.p, c->bytes.n);
    if (close(fd) != 0 && err == DI_OK)
        err = di_err_from_errno(errno);
    set_date(u->incoming_fd, name, &c->id);
    return err;
}

static void tell(const struct update *u, const struct item *item, enum update_change_kind kind,
                 const char *why)
{
    u->cfg->changed(u->cfg->arg,
                    &(struct update_change){.kind = kind,
                                            .file = item->name,
                                            .rfc = item->rfc,
                                            .title = item->title != NULL ? item->title : "",
                                            .kept = item->kept,
                                            .why = why});
}

/* Decides on one file. An error means that nothing more can be stored. */
static enum di_err consider(struct taking *t, struct item *item)
{
    const struct update *u = t->update;
    struct content theirs = {0}, ours = {0};
    char title[RFC_TITLE_SIZE];
    const char *why = NULL;
    enum di_err err = load(t->source_fd, item->path, &theirs);
    if (err != DI_OK || load(u->library_fd, item->name, &ours) == DI_NOMEM) {
        why = di_err_text(err != DI_OK ? err : DI_NOMEM);
        u->failure->unread++;
        err = DI_OK;
    } else if (ours.bytes.p != NULL && slice_equal(ours.bytes, theirs.bytes)) {
        if (!t->copies && strcmp(item->path, item->name) == 0 && item->rfc != 0)
            set_date(u->library_fd, item->name, &theirs.id); /* then rsync skips it next time */
    } else {
        why = why_not(item, theirs.bytes, ours.bytes);
        if (why == NULL && t->copies)
            err = copy_in(u, item->name, &theirs);
        item->is_due = why == NULL && err == DI_OK;
        if (item->is_due && item->rfc != 0 && title_from_head(theirs.bytes, title))
            item->title = strdup(title);
    }
    if (why != NULL)
        tell(u, item, UPDATE_REFUSED, why);
    free(theirs.owned);
    free(ours.owned);
    return err;
}

/* ---- into the library ------------------------------------------------------------------------ */

/* Where one call cannot sync all files, each is synced. */
static enum di_err sync_due(const struct taking *t)
{
    const int dir_fd = t->update->incoming_fd;
    enum di_err err = DI_OK;
    if (disk_kind(dir_fd, NULL) < DISK_FOREIGN && syncfs(dir_fd) == 0)
        return DI_OK;
    for (const struct item *item = t->items; item < t->items + t->count && err == DI_OK; item++) {
        int fd = -1;
        if (!item->is_due ||
            (err = beneath_open(dir_fd, t->copies ? item->name : item->path, &fd, NULL)) != DI_OK)
            continue;
        err = disk_sync(fd, fdatasync, NULL);
        (void)close(fd);
    }
    return err;
}

static enum di_err name_due(struct taking *t)
{
    const struct update *u = t->update;
    size_t due = 0;
    for (size_t i = 0; i < t->count; i++)
        due += t->items[i].is_due;
    if (due == 0)
        return DI_OK;
    enum di_err err = sync_due(t);
    for (struct item *item = t->items; item < t->items + t->count && err == DI_OK; item++) {
        char from[HIDDEN_PATH_SIZE];
        (void)snprintf(from, sizeof from, HIDDEN_INCOMING "/%.40s",
                       t->copies ? item->name : item->path);
        if (item->is_due)
            err = hidden_replace(u->library_fd, from, item->name, item->kept);
        item->is_done = item->is_due && err == DI_OK;
    }
    const enum di_err synced = disk_sync(u->library_fd, fsync, NULL);
    for (const struct item *item = t->items; item < t->items + t->count && synced == DI_OK; item++)
        if (item->is_done)
            tell(u, item, item->kept[0] != '\0' ? UPDATE_REPLACED : UPDATE_NEW, "");
    return err != DI_OK ? err : synced;
}

static enum di_err take_all(struct taking *t)
{
    struct update *u = t->update;
    enum di_err err = DI_OK;
    for (size_t i = 0; i < t->count && err == DI_OK; i++) {
        err = t->copies && update_is_cancelled(u) ? DI_CANCELLED : consider(t, &t->items[i]);
        if (t->copies)
            u->cfg->progress(u->cfg->arg, ++u->offered, t->count);
    }
    const enum di_err named = name_due(t); /* also what came before a failure */
    if (named != DI_OK)
        err = named;
    if (err == DI_OK || err == DI_CANCELLED)
        return err;
    return update_fail(u, err, "cannot store files in", u->cfg->library, NULL);
}

enum di_err update_take(struct update *u, const char *dir)
{
    const char *source = dir != NULL ? dir : u->incoming;
    struct taking t = {.update = u,
                       .source_fd = open(source, O_RDONLY | O_DIRECTORY | O_CLOEXEC),
                       .copies = dir != NULL};
    enum di_err err = t.source_fd < 0 ? di_err_from_errno(errno)
                                      : library_texts(source, add_text, refuse_unreadable, &t);
    if (err == DI_OK)
        add_companions(&t);
    if (err == DI_OK && t.is_short)
        err = DI_NOMEM;
    err = err == DI_OK ? take_all(&t) : update_fail(u, err, "cannot read", source, NULL);
    if (err == DI_OK && u->failure->unread > 0)
        err = update_fail(u, DI_REMOTE, "cannot read all of", source,
                          "what could be read is in the library");
    for (size_t i = 0; i < t.count; i++) {
        free(t.items[i].path);
        free(t.items[i].title);
    }
    free(t.items);
    if (t.source_fd >= 0)
        (void)close(t.source_fd);
    return err;
}
