/*
 * The state of one update: a table with an item for each file in the library, the source or the
 * signed list (items.c). Files first arrive in the "incoming" subdirectory of the hidden directory
 * (rsync.c, curl.c, or import.c for a local source). import.c validates and syncs them there, and
 * renames them into the library. At the end, the table shows whether the library is complete
 * (completeness.c).
 */
#ifndef P2PDI_UPDATE_UPDATE_STATE_H
#define P2PDI_UPDATE_UPDATE_STATE_H

#include "p2pdi/library/update/update.h"

#include "curl_reply.h"

#include "p2pdi/common/base/shell_word.h"
#include "p2pdi/library/companion/sums.h"
#include "p2pdi/library/fs/hidden_dir.h"

#include <limits.h>
#include <poll.h>
#include <stdio.h>

/*
 * The year 3000. Passing it as the current time puts every real date in the past. Only
 * placeholders, such as the year 9999 in errata, remain in the future.
 */
#define FAR_FUTURE_S INT64_C(32503680000)

#define HINT_COPY_AGAIN                                                                            \
    "run the same command again once the source has intact copies of the files listed above"
#define HINT_RSYNC_LOGIN                                                                           \
    "log in with --from rsync://USER@HOST/MODULE, and put the password in RSYNC_PASSWORD"
#define HINT_UNREADABLE "make the paths listed above readable, then run the same command again"

struct update_item {
    uint32_t file_number; /* the RFC's number, or SUMS_COMPANION */
    char name[SUMS_NAME_SIZE];
    bool is_individually_requested; /* requested by number, not as part of a range */

    /* The library's copy (the one a peer would serve). import.c keeps these fields up to date. */
    char *library_path;   /* path within the library; NULL if there is no readable copy */
    struct sha256 sha256; /* all zero if the library has no copy */
    bool is_intact;       /* the library's copy has no obvious defect */
    bool seems_truncated;
    struct companion_edition edition;

    /* The source's copy. */
    bool is_offered_by_source;
    bool is_skipped_by_rsync;    /* size and date match the library's copy */
    bool is_requested_from_site; /* this update requests the file from a web site */
    bool is_request_pending;     /* the request has yet to be made or retried */
    int64_t undelimited_bytes;   /* size of the last body ended by connection close, or 0 */
    char *source_path;           /* relative to source_fd; NULL until the file has arrived */
    char *excluded_path;         /* path of the source's only copy, if it is unshareable; or NULL */

    /* The outcome for the source's copy. */
    bool is_processed;
    bool is_refused;
    bool is_kept;         /* refused only because nothing proves that the library's copy is wrong */
    char *refusal_reason; /* NULL if out of memory */
    const char *hint;     /* advice for the user after a refusal */
    bool may_source_be_better; /* the source's copy was not used, but may be better */
    bool is_staged;            /* in "incoming", waiting to be renamed into the library */
    bool is_installed;
    bool overrides_peer_edition; /* replaces an edition from a peer that appears newer */
    char *title;
    char backup_path[HIDDEN_PATH_SIZE];
};

/* A subdirectory of the source that contains RFCs, directly or in its own subdirectories. */
struct text_dir {
    char *path; /* ends with a slash */
    size_t text_count;
};

struct update {
    const struct update_config *cfg;
    struct update_result *result;
    const char *source; /* the source's directory or address; never NULL */
    enum { FROM_DIRECTORY, FROM_RSYNC, FROM_SITE } source_kind;
    bool is_rfc_editor;
    char library[PATH_MAX];       /* absolute, so that rsync cannot mistake it for an address */
    char incoming[PATH_MAX + 32]; /* absolute path of the "incoming" directory */
    int library_fd, incoming_fd;
    int source_fd; /* the source directory, or "incoming" for a remote source */

    struct update_item *items; /* sorted by file */
    size_t item_count, item_cap;
    bool is_out_of_memory;       /* `items` is incomplete */
    size_t unreadable_dir_count; /* source directories that are unreadable or beyond a scan limit */
    /*
     * Subdirectories to search for companions and the signed list, besides the source's top level.
     */
    struct text_dir *text_dirs;
    size_t text_dir_count, text_dir_cap;
    size_t source_text_count;

    struct update_progress progress;
    enum di_err write_err; /* set if the disk has failed to write a file; the others are stored */

    struct sums *signed_list;      /* the source's valid signed list, by any signer; or NULL */
    const char *signed_list_error; /* why --trust rejects the source's list, or NULL */
};

static inline bool update_is_cancelled(const struct update *u)
{
    return poll(&(struct pollfd){.fd = u->cfg->cancel_fd, .events = POLLIN}, 1, 0) == 1;
}

static inline void update_start_step(struct update *u, size_t total)
{
    u->progress = (struct update_progress){.total = total};
    u->cfg->on_progress(u->cfg->arg, &u->progress);
}

/* Counts a file of the current step as done. */
static inline void update_advance_progress(struct update *u)
{
    u->progress.done++;
    u->cfg->on_progress(u->cfg->arg, &u->progress);
}

/* Describes a failure in u->result, and returns err. If why is NULL, the text of err is used. */
static inline enum di_err update_fail(const struct update *u, enum di_err err, const char *what,
                                      const char *path, const char *why, const char *hint)
{
    struct update_result *r = u->result;
    (void)snprintf(r->what, sizeof r->what, "%s %.200s", what, hide_password(path).text);
    (void)snprintf(r->why, sizeof r->why, "%s", why != NULL ? why : di_err_text(err));
    (void)snprintf(r->hint, sizeof r->hint, "%s", hint);
    return err;
}

/* ---- items.c --------------------------------------------------------------------------------- */

static inline bool item_is_text(const struct update_item *item)
{
    return item->file_number < SUMS_COMPANION(0);
}

/* Does the directory hold most of the source's RFCs? If not, its other files may be unrelated. */
static inline bool text_dir_is_main(const struct update *u, const struct text_dir *dir)
{
    return dir->text_count > u->source_text_count / 2;
}

/*
 * Finds or adds an item; adding one invalidates pointers to the others. Returns NULL if the RFC is
 * not selected, or if out of memory.
 */
struct update_item *items_get(struct update *u, uint32_t file);
void items_free(struct update *u);
/*
 * Were only individual RFCs requested? If so, each missing one is reported as a separate failure.
 */
bool items_are_all_individual(const struct update *u);
/* Records the files in the library. */
enum di_err items_read_library(struct update *u);
/* Records the RFC files in source_fd, and fills text_dirs. */
enum di_err items_read_source_texts(struct update *u);
/* Records the best edition of each companion at the top of source_fd or in one of text_dirs. */
enum di_err items_read_source_companions(struct update *u);
/* Records the location of the source's file. Copies `path`. */
void item_set_source_path(struct update *u, struct update_item *item, const char *path);
/* Records why the source's file was refused. Copies `why`. */
void item_refuse(struct update *u, struct update_item *item, const char *why, const char *hint);
/*
 * Does the library's copy match the trusted list or, if no such list covers it, have no obvious
 * defect?
 */
bool item_is_valid(const struct update_item *item);
void item_report_change(const struct update *u, const struct update_item *item,
                        enum update_change_kind kind, bool is_missing);

/* ---- the steps ------------------------------------------------------------------------------- */

/* Downloads new and changed files into "incoming", and imports the source's signed list. */
enum di_err update_fetch_rsync(struct update *u);
/*
 * Fetches the companions that the source has not yet provided. If `with_texts` is set, also fetches
 * the missing RFCs.
 */
enum di_err update_fetch_web(struct update *u, const char *site, bool with_texts);
/* Validates the files that have arrived since the last call, and moves them into the library. */
enum di_err update_import_arrived_files(struct update *u);
/* Decompresses a gzip file in "incoming" in place. Returns DI_PROTOCOL if it is incomplete. */
enum di_err update_gunzip_incoming(const struct update *u, const char *name);
/* Records, for later updates, that the source has no better copy of the file with this hash. */
void update_mark_compared(const struct update *u, const struct sha256 *text);
bool update_was_compared(const struct update *u, const struct sha256 *text);

/*
 * Adopts or copies the source's signed list, if its signer and serial allow that. Returns
 * DI_NOT_FOUND if --trust is set and no trusted list is known.
 */
enum di_err update_import_signed_list(struct update *u);
/*
 * Reports the files that were installed, refused or are missing. `earlier_err` is the result of
 * fetching; if it is an error, it is returned.
 */
enum di_err update_check_completeness(struct update *u, enum di_err earlier_err);

#endif
