/*
 * Checks whether an update has fetched all files of the source or, with --trust, of the signed list
 * (docs/LIBRARY.md, "Results and exit status"). Runs on the caller's thread.
 */
#include "update_state.h"

#include "p2pdi/common/system/system.h"
#include "p2pdi/library/companion/trust.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#define HINT_SIGNER                                                                                \
    "ask the library's maintainer for a new list, or for the fingerprint to pass to --trust"
#define HINT_COPY_LIST                                                                             \
    "run the same command again once the source has intact copies of " SUMS_FILE                   \
    " and " SUMS_SIGNATURE_FILE
#define HINT_TOP_LEVEL                                                                             \
    "pass the directory that contains the RFCs to --from; subdirectories of an rsync source are "  \
    "not read"
#define WHY_WOULD_OVERWRITE                                                                        \
    "it would overwrite a file from an unknown signer; rename the existing file first"

/* ---- the source's list ----------------------------------------------------------------------- */

/*
 * Tries to adopt the source's signed list. An older list from a trusted signer is not an error: the
 * library is just ahead of that source.
 */
static void adopt_signed_list(struct update *u)
{
    const char *why = trust_receive(u->signed_list->body);
    if (!trust_has_signer(&u->signed_list->signer) || u->signed_list->serial >= trust_serial())
        u->signed_list_error = why;
}

static const char *signed_list_hint(const struct update *u)
{
    if (u->signed_list_error == NULL)
        return "specify a signed library with --from, or pass --trust none";
    return u->signed_list != NULL ? HINT_SIGNER : HINT_COPY_LIST;
}

/* Warns that the source's list was not copied into the library. */
static void warn_list_not_accepted(const struct update *u, const char *why)
{
    char message[200];
    (void)snprintf(message, sizeof message, "was not accepted: %s", why);
    u->cfg->on_warning(u->cfg->arg, "the source's " SUMS_FILE, message);
}

static void copy_list_to_library(const struct update *u)
{
    const enum di_err err = sums_write_if_newer(u->library_fd, u->signed_list);
    if (err == DI_MISMATCH)
        warn_list_not_accepted(u, "the library's list is signed with a different key");
    else if (err == DI_INVALID)
        warn_list_not_accepted(u, WHY_WOULD_OVERWRITE);
    else if (err != DI_OK && err != DI_EXISTS)
        warn_list_not_accepted(u, di_err_text(err));
}

/*
 * Does the source's SHA256SUMS appear to be a p2pdi signed list? One written by another program has
 * neither p2pdi's header line nor a signature file.
 */
static bool appears_to_have_list(int dir_fd, bool expects_list)
{
    uint64_t serial = 0;
    const enum di_err err = sums_read_serial(dir_fd, &serial);
    if (err == DI_INVALID && !expects_list)
        return faccessat(dir_fd, SUMS_SIGNATURE_FILE, F_OK, 0) == 0;
    return err != DI_NOT_FOUND;
}

static bool is_trusted(const struct sums *list)
{
    return list != NULL && trust_is_on() && trust_has_signer(&list->signer);
}

/*
 * Reads the signed list in a subdirectory of the source. Stores it in u->signed_list if it is the
 * newest from a trusted signer, or if there is no list yet and this is the main directory (the one
 * with most of the RFCs). Returns the reason if the main directory's list is invalid, otherwise
 * NULL.
 */
static const char *read_nested_list(struct update *u, const struct text_dir *dir)
{
    struct sums *list = NULL;
    const bool is_main = text_dir_is_main(u, dir);
    const int fd = openat(u->source_fd, dir->path, O_RDONLY | O_CLOEXEC);
    const char *why = fd >= 0 && appears_to_have_list(fd, false) ? sums_read(fd, &list) : NULL;
    close_if_open(fd);
    if (is_trusted(list) ? !is_trusted(u->signed_list) || list->serial > u->signed_list->serial
                         : is_main && u->signed_list == NULL) {
        sums_unref(u->signed_list);
        u->signed_list = list;
    } else {
        sums_unref(list);
    }
    return is_main ? why : NULL;
}

/*
 * Reads the source's top-level signed list into u->signed_list, or else the best one in text_dirs.
 * If no valid list is found, returns why one was rejected, or NULL if the source has none.
 */
static const char *read_source_signed_list(struct update *u)
{
    sums_unref(u->signed_list);
    u->signed_list = NULL;
    const char *why = sums_read(u->source_fd, &u->signed_list);
    if (u->signed_list != NULL)
        return NULL;
    if (!appears_to_have_list(u->source_fd, trust_is_on()))
        why = NULL;
    for (size_t i = 0; i < u->text_dir_count; i++) {
        const char *nested_why = read_nested_list(u, &u->text_dirs[i]);
        if (nested_why != NULL)
            why = nested_why;
    }
    return why;
}

enum di_err update_import_signed_list(struct update *u)
{
    const char *why = read_source_signed_list(u);
    if (!trust_is_on()) {
        if (u->signed_list != NULL)
            copy_list_to_library(u);
        else if (why != NULL)
            warn_list_not_accepted(u, why);
        return DI_OK;
    }
    if (u->signed_list != NULL)
        adopt_signed_list(u);
    else if (why != NULL)
        u->signed_list_error = why;
    if (trust_serial() != 0) {
        if (!trust_save_to_library(u->library_fd) && u->signed_list != NULL)
            warn_list_not_accepted(u, WHY_WOULD_OVERWRITE);
        return DI_OK;
    }
    char text[sizeof u->result->why] = "no list signed by a trusted key (--trust) was found";
    if (u->signed_list_error != NULL)
        (void)snprintf(text, sizeof text,
                       "no list signed by a trusted key (--trust) was found; the source's list was "
                       "rejected: %s",
                       u->signed_list_error);
    return update_fail(u, DI_NOT_FOUND, "cannot update", u->cfg->library, text,
                       signed_list_hint(u));
}

/* ---- missing files --------------------------------------------------------------------------- */

static bool is_item_missing(const struct update_item *item)
{
    if (item->is_individually_requested && !item_is_valid(item))
        return true;
    if (trust_is_on() && trust_check(item->file_number, NULL) == TRUST_OK)
        return !item_is_valid(item);
    return item->is_offered_by_source && !item->is_kept && trust_allows(item->file_number, NULL) &&
           (!item->is_intact || item->may_source_be_better);
}

static void add_signed_list_items(struct update *u, const struct sums *list)
{
    for (size_t i = 0; list != NULL && i < list->count; i++)
        (void)items_get(u, list->entries[i].file_number);
}

/*
 * Adds the individually requested RFCs, so that they count as missing even if the source does not
 * have them.
 */
static void add_requested_items(struct update *u)
{
    for (size_t i = 0; i < u->cfg->range_count; i++) {
        const struct rfc_range range = u->cfg->ranges[i];
        struct update_item *item = range.first == range.last ? items_get(u, range.first) : NULL;
        if (item != NULL && !item->is_offered_by_source)
            item->hint =
                "use another source; to check whether an RFC was ever issued, run p2pdi info";
    }
}

/* Without --trust, warns if a file differs from the source's signed list. */
static void warn_of_mismatch(const struct update *u, const struct update_item *item)
{
    const struct sha256 *listed =
        u->signed_list != NULL ? sums_find(u->signed_list, item->file_number) : NULL;
    if (trust_is_on() || listed == NULL || sha256_equal(listed, &item->sha256))
        return;
    u->cfg->on_warning(u->cfg->arg, item->name,
                       item->is_offered_by_source
                           ? "does not match its hash in the source's signed list"
                           : "is in the source's signed list, but is missing from the source");
}

static bool has_replaced_old_file(const struct update_item *item)
{
    return item->backup_path[0] != '\0' ||
           (item->library_path != NULL && strcmp(item->library_path, item->name) != 0);
}

/* Adds the item to the totals in u->result. */
static void count_item(const struct update *u, const struct update_item *item)
{
    if (item->excluded_path != NULL)
        u->result->excluded_count++;
    else if (item->is_offered_by_source)
        u->result->offered_count++;
    if (item->library_path == NULL || item->source_path != NULL || item->is_skipped_by_rsync)
        return;
    if (item_is_text(item))
        u->result->uncompared_count++;
    else
        u->result->is_companion_uncompared[item->file_number - SUMS_COMPANION(0)] = true;
}

enum di_err update_check_completeness(struct update *u, enum di_err earlier_err)
{
    struct sums *trusted = trust_is_on() ? trust_current_list() : NULL;
    const char *hint = u->unreadable_dir_count > 0 ? HINT_UNREADABLE : NULL;
    size_t missing_count = u->unreadable_dir_count;
    bool offers_text = false;
    char why[64];
    for (const struct update_item *item = u->items; item < u->items + u->item_count; item++)
        if (item->is_installed)
            item_report_change(u, item, has_replaced_old_file(item) ? UPDATE_REPLACED : UPDATE_NEW,
                               false);
    add_signed_list_items(u, trusted != NULL ? trusted : u->signed_list);
    sums_unref(trusted);
    add_requested_items(u);
    for (size_t i = 0; i < u->item_count; i++) {
        const struct update_item *item = &u->items[i];
        const bool is_missing = is_item_missing(item);
        if (item->is_refused)
            item_report_change(u, item, UPDATE_REFUSED, is_missing);
        else if (earlier_err == DI_OK &&
                 is_missing) /* after a failure, we do not know what the source has */
            item_report_change(u, item, UPDATE_ABSENT, true);
        else if (earlier_err == DI_OK)
            warn_of_mismatch(u, item);
        if (is_missing && hint == NULL)
            hint = item->hint;
        if (is_missing)
            missing_count++;
        offers_text |= item->is_offered_by_source && item_is_text(item);
        count_item(u, item);
    }
    if (earlier_err != DI_OK)
        return earlier_err;
    if (u->write_err != DI_OK)
        return update_fail(u, u->write_err, "cannot store files in", u->cfg->library, NULL, "");
    if (u->is_out_of_memory)
        return update_fail(u, DI_NOMEM, "cannot update", u->cfg->library, NULL, "");
    if (u->signed_list_error != NULL)
        return update_fail(u, DI_REMOTE, "cannot accept the signed list from", u->source,
                           u->signed_list_error, signed_list_hint(u));
    const bool has_ranges = u->cfg->range_count > 0;
    const char *other = u->result->is_top_level_only ? HINT_TOP_LEVEL : HINT_OTHER_SOURCE;
    if (has_ranges && missing_count == 0 && !offers_text && !items_are_all_individual(u))
        return update_fail(u, DI_REMOTE, "cannot update from", u->source,
                           "it has none of the requested RFCs", other);
    if (!has_ranges && u->result->offered_count == 0 && u->unreadable_dir_count == 0)
        return update_fail(u, DI_NOT_FOUND, "cannot update from", u->source,
                           "it has no files with names like rfc8609.txt", other);
    if (missing_count == 0)
        return DI_OK;
    (void)snprintf(why, sizeof why, "%zu %s missing", missing_count,
                   missing_count == 1 ? "file is" : "files are");
    return update_fail(u, DI_REMOTE, "cannot finish updating", u->cfg->library, why, hint);
}
