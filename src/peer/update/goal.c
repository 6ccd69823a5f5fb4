/*
 * The goal of an update: with --trust the signed list, else the source (docs/LIBRARY.md, "When it is
 * done"). The caller's thread.
 */
#include "run.h"

#include "p2pdi/common/base/log.h"
#include "p2pdi/library/companion/trust.h"

#include <unistd.h>

#define HINT_SIGNER "ask the librarian for a new list, or for the fingerprint that --trust needs"

/* ---- the source's list ----------------------------------------------------------------------- */

/* An older list of a trusted signer is no failure: the library is ahead of that source. */
static void adopt(struct update *u)
{
    const char *why = trust_receive(u->list->body);
    if (!trust_has_signer(&u->list->signer) || u->list->serial >= trust_serial())
        u->list_why = why;
}

static void pass_on(const struct update *u)
{
    const enum di_err err = sums_renew(u->library_fd, u->list);
    const char *why = di_err_text(err);
    if (err == DI_MISMATCH)
        why = "another key has signed the library's";
    if (err == DI_INVALID)
        why = "the library has another file of that name, whose signer is not known";
    if (err != DI_OK && err != DI_EXISTS)
        log_write(LOG_WARN, "the source's " SUMS_FILE " is not taken: %s", why);
}

/* companions_look warns of a list that does not hold, but without --trust only if it begins as one. */
enum di_err goal_take_list(struct update *u)
{
    uint64_t serial = 0;
    sums_unref(u->list);
    u->list = NULL;
    const char *why = sums_read(u->source_fd, &u->list);
    if (!trust_is_on()) {
        if (u->list != NULL)
            pass_on(u);
        else if (sums_read_serial(u->source_fd, &serial) == DI_INVALID &&
                 faccessat(u->source_fd, SUMS_SIGNATURE_FILE, F_OK, 0) == 0)
            log_write(LOG_WARN, "the source's " SUMS_FILE " is not taken: %s", why);
        return DI_OK;
    }
    if (u->list != NULL)
        adopt(u);
    else if (sums_read_serial(u->source_fd, &serial) != DI_NOT_FOUND)
        u->list_why = why;
    if (trust_serial() != 0) {
        trust_keep(u->library_fd);
        return DI_OK;
    }
    char text[sizeof u->result->why] = "no list by a signer of --trust was found";
    if (u->list_why != NULL)
        (void)snprintf(text, sizeof text,
                       "no list by a signer of --trust was found; the source's is refused: %s",
                       u->list_why);
    return update_fail(u, DI_NOT_FOUND, "cannot update", u->cfg->library, text,
                       u->list_why != NULL ? HINT_SIGNER
                                           : "--from a signed library, or --trust none");
}

/* ---- what is lacking ------------------------------------------------------------------------- */

static bool is_lacking(const struct item *item)
{
    if (trust_is_on() && trust_judge(item->file, NULL) == TRUST_RIGHT)
        return !item_is_right(item);
    return item->is_offered && trust_allows(item->file, NULL) &&
           (!item->is_sound || item->is_unknown);
}

static void add_listed(struct update *u, const struct sums *list)
{
    for (size_t i = 0; list != NULL && i < list->count; i++)
        (void)items_get(u, list->entries[i].file);
}

/* Without --trust the source's list only warns. */
static void doubt(const struct update *u, const struct item *item)
{
    const struct sha256 *listed = u->list != NULL ? sums_find(u->list, item->file) : NULL;
    if (trust_is_on() || listed == NULL || sha256_equal(listed, &item->sha256))
        return;
    u->cfg->doubted(u->cfg->arg, item->name,
                    item->is_offered ? "differs from the source's signed list"
                                     : "is in the source's signed list, but not in the source");
}

enum di_err goal_check(struct update *u, enum di_err so_far)
{
    struct sums *trusted = trust_is_on() ? trust_list() : NULL;
    const char *hint = u->unread_dirs > 0 ? HINT_UNREAD : NULL;
    size_t lacking = u->unread_dirs;
    char why[64];
    add_listed(u, trusted != NULL ? trusted : u->list);
    sums_unref(trusted);
    for (size_t i = 0; i < u->count; i++) {
        const struct item *item = &u->items[i];
        const bool lacks = is_lacking(item);
        if (item->is_refused)
            item_tell(u, item, UPDATE_REFUSED, lacks);
        else if (so_far == DI_OK && lacks) /* after a failure nobody knows what the source has */
            item_tell(u, item, UPDATE_ABSENT, true);
        else if (so_far == DI_OK)
            doubt(u, item);
        if (lacks && hint == NULL)
            hint = item->hint;
        lacking += lacks;
        u->result->offered += item->is_offered;
    }
    if (so_far != DI_OK)
        return so_far;
    if (u->is_short)
        return update_fail(u, DI_NOMEM, "cannot update", u->cfg->library, NULL, "");
    if (u->list_why != NULL)
        return update_fail(u, DI_REMOTE, "cannot take the signed list of", u->from, u->list_why,
                           HINT_SIGNER);
    if (u->result->offered == 0 && u->unread_dirs == 0)
        return update_fail(u, DI_NOT_FOUND, "cannot update from", u->from,
                           "it has no files like rfc8609.txt", HINT_OTHER_SOURCE);
    if (lacking == 0)
        return DI_OK;
    (void)snprintf(why, sizeof why, "%zu %s lacking", lacking,
                   lacking == 1 ? "file is" : "files are");
    return update_fail(u, DI_REMOTE, "cannot complete", u->cfg->library, why, hint);
}
