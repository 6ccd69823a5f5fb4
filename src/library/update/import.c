/* Checks the files of a source, and puts those that differ into the library. The caller's thread. */
#include "run.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/coding.h"
#include "p2pdi/common/base/user_text.h"
#include "p2pdi/common/state/disk.h"
#include "p2pdi/library/companion/trust.h"
#include "p2pdi/library/fs/beneath.h"
#include "p2pdi/library/store/survey.h"
#include "p2pdi/rfc/metadata/content_check.h"
#include "p2pdi/rfc/metadata/first_page.h"
#include "p2pdi/rfc/metadata/verdict.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NS_PER_S INT64_C(1000000000)
#define UNPACKED_MAX ((size_t)64 << 20)
/* Up to this many files are synced one by one, since syncfs also waits for other programs' writes. */
#define SYNCED_SINGLY_MAX 32
#define UTF16 "was saved as UTF-16, probably on Windows"
#define HINT_BINARY                                                                                \
    "copy the files to the source unmodified (in binary mode or as an archive), then run the "     \
    "same command again"

/* A whole file in memory. */
struct content {
    char *owned;
    struct slice bytes; /* p NULL: there is no such file */
    struct file_id id;
};

static enum di_err load(int dir_fd, const char *path, struct content *out)
{
    int fd = -1;
    size_t len = 0;
    enum di_err err = linked_open(dir_fd, path, &fd, &out->id);
    if (err != DI_OK)
        return err;
    if (out->id.size_bytes > BENEATH_FILE_MAX)
        err = DI_LIMIT;
    else if ((out->owned = malloc((size_t)out->id.size_bytes + 1)) == NULL)
        err = DI_NOMEM;
    else if ((err = file_read(fd, 0, out->owned, (size_t)out->id.size_bytes, &len)) == DI_OK)
        out->bytes = (struct slice){out->owned, len};
    (void)close(fd);
    return err;
}

/* ---- what is refused ------------------------------------------------------------------------- */

/* Tells what Windows or an editor has done to a text. NULL: nothing that shows. */
static const char *how_resaved(struct slice bytes)
{
    if (content_check_is_utf16(bytes))
        return UTF16;
    if (memmem(bytes.p, bytes.n, "\r\n", 2) != NULL)
        return "has Windows (CRLF) line endings";
    return NULL;
}

/* Does the text match the signed list without its byte order mark? Many RFCs have one of their own. */
static bool has_gained_mark(const struct item *item, struct slice bytes)
{
    struct sha256 digest;
    if (!slice_starts_with(bytes, TEXT_BOM))
        return false;
    sha256_of(bytes.p + TEXT_BOM.n, bytes.n - TEXT_BOM.n, &digest);
    return trust_check(item->file, &digest) == TRUST_OK;
}

static void refuse_unlike_list(struct update *u, struct item *item, struct slice theirs)
{
    char why[200];
    const char *how =
        has_gained_mark(item, theirs) ? "was saved with a byte order mark" : how_resaved(theirs);
    const char *cause = item_is_text(item) || theirs.n == 0 ? content_check_of(theirs) : NULL;
    if (cause == NULL && item_is_text(item) && strchr("\n\f", theirs.p[theirs.n - 1]) == NULL)
        cause = "it appears to be truncated";
    if (how != NULL) {
        (void)snprintf(why, sizeof why, "its hash does not match the signed list: the file %s",
                       how);
        item_refuse(u, item, why, HINT_BINARY);
    } else if (cause != NULL) {
        (void)snprintf(why, sizeof why, "its hash does not match the signed list (%s)", cause);
        item_refuse(u, item, why, HINT_COPY_AGAIN);
    } else {
        item_refuse(u, item, "its hash does not match the signed list",
                    "use a source that has the signed versions, or ask the library's maintainer to "
                    "sign the new ones");
    }
}

/* Has the file a date after the edition's that was ignored for being in the future? */
static bool has_later_date(enum companion c, struct slice bytes, struct companion_edition edition)
{
    struct companion_edition later;
    return companion_parse_edition(c, bytes, ANY_TIME_S, &later) == NULL &&
           later.date_s > edition.date_s;
}

/* The RFC Editor's own edition wins whatever its date is: errata can be withdrawn. */
static void judge_companion(struct update *u, struct item *item, struct slice theirs)
{
    const enum companion c = item->file - SUMS_COMPANION(0);
    struct companion_edition edition;
    const char *why = companion_parse_edition(c, theirs, clock_wall_s(), &edition);
    const bool looks_older = why == NULL && companion_is_newer(item->edition, edition);
    const bool is_early =
        (why != NULL || (looks_older && !u->is_editor)) && has_later_date(c, theirs, edition);
    if (is_early && u->is_editor) {
        u->cfg->doubted(
            u->cfg->arg, item->name,
            "is dated in the future and will be ignored for now; check this computer's clock");
    } else if (is_early) {
        item_refuse(u, item, "it is dated in the future; check this computer's clock",
                    "check the system clock with 'date', then run the same command again");
        item->is_unknown = true;
    } else if (why != NULL) {
        const char *no_text = content_check_of(theirs);
        if (no_text != NULL)
            why = no_text;
        item_refuse(u, item, why, item->is_asked ? HINT_LATER : HINT_COPY_AGAIN);
        item->is_unknown = item->is_asked; /* the site may have a newer, sound file */
    } else if (looks_older && !u->is_editor) {
        item_refuse(u, item, "the library has a newer edition", "");
    } else {
        item->overrules = looks_older && strcmp(item->ours, item->name) != 0;
        if (edition.is_damaged)
            u->cfg->doubted(u->cfg->arg, item->name, "has damaged entries, which will be ignored");
    }
}

/*
 * Returns why the source's copy is worse than ours, or NULL. The source is believed, unless the two
 * texts or its own signed list prove that its copy is damaged.
 */
static const char *why_worse(const struct update *u, const struct item *item, struct slice theirs,
                             struct slice ours)
{
    const struct sha256 *listed = u->list != NULL ? sums_find(u->list, item->file) : NULL;
    struct candidate both[2] = {{.size_bytes = ours.n, .sha256 = item->sha256},
                                {.size_bytes = theirs.n}};
    sha256_of(theirs.p, theirs.n, &both[1].sha256);
    verdict_read(both, 2, 0, ours);
    verdict_read(both, 2, 1, theirs);
    const bool is_ours_listed = listed != NULL && sha256_equal(listed, &item->sha256);
    if (both[1].evidence.flaw == FLAW_CUT ||
        (is_ours_listed && theirs.n < ours.n && memcmp(theirs.p, ours.p, theirs.n) == 0))
        return "it is a truncated version of the library's copy";
    if (both[1].evidence.flaw == FLAW_CRLF)
        return "it is identical to the library's copy except for CRLF line endings";
    if (content_check_is_utf16(theirs) && !content_check_is_utf16(ours) && item->is_sound)
        return "it " UTF16;
    return NULL;
}

/*
 * Returns why the source's copy is clearly not an RFC, or NULL. Some web sites send a line such as
 * "Server busy" with status 200. The shortest published RFCs have four lines.
 */
static const char *why_no_rfc(const struct item *item, struct slice theirs)
{
    const char *why = content_check_of(theirs);
    if (why != NULL || !item->is_asked)
        return why;
    struct slice rest = user_text_trim(theirs);
    (void)slice_split(rest, '\n', &rest);
    (void)slice_split(rest, '\n', &rest);
    return rest.n == 0 ? "it is a short message from the server" : NULL;
}

static void judge_text(struct update *u, struct item *item, struct slice theirs)
{
    struct content ours = {0};
    const char *why = why_no_rfc(item, theirs);
    if (why == NULL && item->ours != NULL) {
        const enum di_err err = load(u->library_fd, item->ours, &ours);
        if (err == DI_OK) {
            why = why_worse(u, item, theirs, ours.bytes);
        } else {
            item->is_unknown = err == DI_NOMEM;
            if (item->is_unknown)
                why = di_err_text(err);
        }
    }
    free(ours.owned);
    if (why != NULL)
        item_refuse(u, item, why, HINT_COPY_AGAIN);
    else if (how_resaved(theirs) != NULL)
        u->cfg->doubted(u->cfg->arg, item->name, how_resaved(theirs));
}

/* Refuses the item if it has to. With --trust the signed list decides on the files that it names. */
static void judge(struct update *u, struct item *item, struct slice theirs,
                  const struct sha256 *digest)
{
    const enum trust_result verdict = trust_check(item->file, digest);
    if (trust_is_on() && verdict == TRUST_OK)
        return;
    if (verdict == TRUST_DIFFERS)
        refuse_unlike_list(u, item, theirs);
    else if (!trust_allows(item->file, digest))
        item_refuse(u, item, "it is not in the signed list", "");
    else if (item_is_text(item))
        judge_text(u, item, theirs);
    else
        judge_companion(u, item, theirs);
}

/* ---- into "incoming" ------------------------------------------------------------------------- */

static void set_date(int dir_fd, const char *name, const struct file_id *of)
{
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT},
                                      {of->mtime_ns / NS_PER_S, (long)(of->mtime_ns % NS_PER_S)}};
    (void)utimensat(dir_fd, name, times, AT_SYMLINK_NOFOLLOW);
}

/*
 * Gives the library's identical copy the source's date, so that rsync skips it next time. A date
 * from file_mark_changed stays, or the hash of the replaced file would seem valid again.
 */
static void adopt_date(const struct update *u, const struct item *item,
                       const struct file_id *theirs)
{
    struct file_id ours;
    if (beneath_stat(u->library_fd, item->ours, &ours) == DI_OK &&
        ours.mtime_ns != theirs->mtime_ns + FILE_MARK_NS)
        set_date(u->library_fd, item->ours, theirs);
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

enum di_err update_unpack(const struct update *u, const char *name)
{
    struct content c = {0};
    struct buf text;
    buf_init(&text, UNPACKED_MAX);
    enum di_err err = load(u->incoming_fd, name, &c);
    if (err == DI_OK)
        err = coding_gunzip(c.bytes, &text);
    c.bytes = buf_slice(&text);
    if (err == DI_OK)
        err = unlinkat(u->incoming_fd, name, 0) == 0 ? copy_in(u, name, &c) : DI_IO;
    buf_fini(&text);
    free(c.owned);
    return err;
}

/*
 * Names the marker file for a text that was compared with the source. The name depends on the
 * source, since another site may have a better copy.
 */
static const char *name_note(const struct update *u, const struct sha256 *text,
                             char out[SHA256_HEX_SIZE])
{
    struct sha256_stream both;
    struct sha256 name;
    sha256_start(&both);
    sha256_add(&both, u->from, strlen(u->from));
    sha256_add(&both, text, sizeof *text);
    sha256_finish(&both, &name);
    sha256_format(&name, out);
    return out;
}

void update_note_compared(const struct update *u, const struct sha256 *text)
{
    char name[SHA256_HEX_SIZE];
    hidden_mark_compared(u->library_fd, name_note(u, text, name));
}

bool update_was_compared(const struct update *u, const struct sha256 *text)
{
    char name[SHA256_HEX_SIZE];
    return hidden_was_compared(u->library_fd, name_note(u, text, name));
}

static bool is_folder(int dir_fd, const char *name)
{
    struct stat st;
    return fstatat(dir_fd, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR(st.st_mode);
}

/*
 * Refuses the item, which could not be stored because of err. Returns err if no other file could be
 * stored either: the disk is full, or the library is missing or not writable.
 */
static enum di_err refuse_unstored(struct update *u, struct item *item, enum di_err err)
{
    char why[DI_WHY_SIZE];
    item->is_due = item->is_sound = false;
    item->sha256 = (struct sha256){0};
    if (err == DI_NO_SPACE || err == DI_READ_ONLY || err == DI_NOMEM ||
        access(u->library, W_OK) != 0 || access(u->incoming, W_OK) != 0)
        return err;
    (void)snprintf(why, sizeof why, "it cannot be stored in the library: %s", di_err_text(err));
    item_refuse(u, item, why,
                "make sure that the files listed above can be overwritten, then run the same "
                "command again");
    item->is_unknown = true;
    return DI_OK;
}

/* Makes the source's copy wait in "incoming", to be moved into the library. */
static enum di_err stage(struct update *u, struct item *item, const struct content *theirs,
                         const struct sha256 *digest)
{
    const struct slice bytes = theirs->bytes;
    char title[RFC_TITLE_SIZE];
    const enum di_err err = u->kind == FROM_DIRECTORY ? copy_in(u, item->name, theirs) : DI_OK;
    if (err == DI_IO) /* a new file has no damage of its own, so the disk is failing */
        return err;
    if (err != DI_OK)
        return refuse_unstored(u, item, err);
    item->is_due = item->is_sound = true;
    item->sha256 = *digest;
    item->seems_cut = bytes.n > 0 && library_seems_truncated(bytes.n, bytes.p[bytes.n - 1]);
    if (item_is_text(item) && title_from_head(bytes, title))
        item->title = strdup(title);
    return DI_OK;
}

/* Decides on one file. An error means that nothing more can be stored. */
static enum di_err consider(struct update *u, struct item *item)
{
    struct content theirs = {0};
    struct sha256 digest;
    enum di_err err = load(u->source_fd, item->theirs, &theirs);
    if (err != DI_OK) {
        item_refuse(u, item, di_err_text(err), HINT_UNREAD);
        item->is_unknown = true;
        free(theirs.owned);
        return DI_OK;
    }
    if (u->kind == FROM_DIRECTORY)
        u->progress.bytes += theirs.bytes.n;
    sha256_of(theirs.bytes.p, theirs.bytes.n, &digest);
    const bool is_here = sha256_equal(&digest, &item->sha256);
    if (!is_here || (!item_is_right(item) && trust_allows(item->file, NULL)))
        judge(u, item, theirs.bytes, &digest);
    if (!item->is_refused && is_here) {
        item->is_sound = true;
        if (u->kind == FROM_RSYNC && item_is_text(item) && strstr(item->ours, item->theirs) != NULL)
            adopt_date(u, item, &theirs.id);
    } else if (!item->is_refused && is_folder(u->library_fd, item->name)) {
        item_refuse(u, item, "the library has a directory with that name",
                    "rename that directory, then run the same command again");
        item->is_unknown = true;
    } else if (!item->is_refused) {
        err = stage(u, item, &theirs, &digest);
    }
    const bool is_cut_text = item_is_text(item) && item->seems_cut;
    const bool has_site_answered = item->is_asked && !item->is_unknown;
    if (is_cut_text && has_site_answered &&
        (!item->is_refused || why_no_rfc(item, theirs.bytes) == NULL))
        update_note_compared(u, &item->sha256);
    free(theirs.owned);
    return err;
}

/* ---- into the library ------------------------------------------------------------------------ */

static const char *path_in_incoming(const struct update *u, const struct item *item)
{
    return u->kind == FROM_DIRECTORY ? item->name : item->theirs;
}

/* Syncs the files that wait in "incoming": many by one syncfs if possible, else one by one. */
static enum di_err sync_due(const struct update *u, size_t due)
{
    enum di_err err = DI_OK;
    if (due > SYNCED_SINGLY_MAX && disk_kind(u->incoming_fd, NULL) < DISK_FOREIGN &&
        system_sync_disk(u->incoming_fd) == 0)
        return DI_OK;
    for (const struct item *item = u->items; item < u->items + u->count && err == DI_OK; item++) {
        int fd = -1;
        if (!item->is_due ||
            (err = beneath_open(u->incoming_fd, path_in_incoming(u, item), &fd, NULL)) != DI_OK)
            continue;
        err = disk_submit(fd, fdatasync, NULL);
        (void)close(fd);
    }
    return err == DI_OK ? disk_flush(u->incoming_fd, NULL) : err;
}

static enum di_err install_item(const struct update *u, struct item *item)
{
    char from[HIDDEN_PATH_SIZE];
    (void)snprintf(from, sizeof from, HIDDEN_INCOMING "/%.40s", path_in_incoming(u, item));
    if (item_is_text(item))
        return hidden_replace(u->library_fd, from, item->name, item->kept);
    const enum di_err err = hidden_replace_edition(u->library_fd, from, item->name, item->kept);
    if (err != DI_OK || !item->overrules)
        return err;
    return hidden_retire_edition(u->library_fd, item->name, item->kept);
}

static enum di_err install_due(struct update *u)
{
    size_t due = 0;
    for (size_t i = 0; i < u->count; i++)
        if (u->items[i].is_due)
            due++;
    if (due == 0)
        return DI_OK;
    enum di_err err = sync_due(u, due);
    for (struct item *item = u->items; item < u->items + u->count; item++) {
        if (err != DI_OK)
            item->is_due = false;
        if (item->is_due && (err = install_item(u, item)) != DI_OK)
            err = refuse_unstored(u, item, err);
    }
    const enum di_err synced = disk_sync(u->library_fd, fsync, NULL);
    for (struct item *item = u->items; item < u->items + u->count; item++) {
        if (item->is_due && synced == DI_OK)
            item->is_done = true;
        item->is_due = false;
    }
    return err != DI_OK ? err : synced;
}

enum di_err update_take(struct update *u)
{
    const bool copies = u->kind == FROM_DIRECTORY;
    enum di_err err = DI_OK;
    size_t total = 0;
    for (size_t i = 0; i < u->count; i++)
        if (u->items[i].theirs != NULL)
            total++;
    if (copies)
        update_start_step(u, total);
    for (size_t i = 0; i < u->count && err == DI_OK; i++) {
        if (u->items[i].theirs == NULL || u->items[i].is_judged)
            continue;
        u->items[i].is_judged = true;
        err = copies && update_is_cancelled(u) ? DI_CANCELLED : consider(u, &u->items[i]);
        if (copies)
            update_advance(u);
    }
    /* Also store the files that arrived before a failure. */
    const enum di_err installed = install_due(u);
    if (installed != DI_OK)
        err = installed;
    if (err == DI_OK || err == DI_CANCELLED)
        return err;
    return update_fail(u, err, "cannot store files in", u->cfg->library, NULL, "");
}
