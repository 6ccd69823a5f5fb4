/*
 * One update. It keeps a table of items: one for each file that the library, the source or the signed
 * list has (items.c). Files come into the folder "incoming" in the hidden folder first (rsync.c, curl.c,
 * or import.c for a directory). import.c checks them there, syncs them, and gives them their names in the
 * library. At the end the table tells whether the library has reached its goal (completeness.c).
 */
#ifndef P2PDI_UPDATE_RUN_H
#define P2PDI_UPDATE_RUN_H

#include "p2pdi/library/update/update.h"

#include "reply.h"

#include "p2pdi/library/companion/sums.h"
#include "p2pdi/library/fs/hidden.h"

#include <limits.h>
#include <poll.h>
#include <stdio.h>

/*
 * The year 3000. Passed as the current time, it makes every real date a past one. Only placeholders
 * stay in the future, such as the year 9999 in errata.
 */
#define ANY_TIME_S INT64_C(32503680000)

#define HINT_COPY_AGAIN                                                                            \
    "run the same command again once the source has intact copies of the files listed above"
#define HINT_UNREAD "make the paths listed above readable, then run the same command again"

struct item {
    uint32_t file; /* the RFC's number, or SUMS_COMPANION */
    char name[SUMS_NAME_SIZE];
    bool is_named; /* the user has asked for this very number */

    /* The library's copy, which a peer would offer. import.c keeps these fields up to date. */
    char *ours;           /* path below the library; NULL: there is no readable copy */
    struct sha256 sha256; /* all 0 if the library has no copy */
    bool is_sound;        /* nothing is plainly wrong with the library's copy */
    bool seems_cut;
    struct companion_edition edition;

    /* What the source has. */
    bool is_offered;
    bool is_skipped;        /* rsync skipped the file: size and date match the library's copy */
    bool is_asked;          /* this update requests the file from a web site */
    bool is_wanted;         /* the request to the web site is still to be made or retried */
    int64_t unmarked_bytes; /* length of the last reply that had no end marker; 0: none */
    char *theirs;           /* path below source_fd; NULL: the file has not arrived */
    char *left_out;         /* path of the only copy, if a peer would leave that out; else NULL */

    /* What the update does with the source's copy. */
    bool is_judged;
    bool is_refused;
    char *why;        /* why the copy is refused; NULL if there was no memory */
    const char *hint; /* advice for the user after a refusal */
    bool is_unknown;  /* the source's copy is not taken, though it may be better than ours */
    bool is_due;      /* the file waits in "incoming" to be renamed into the library */
    bool is_done;
    bool overrules; /* the file displaces an edition from a peer that looks newer */
    char *title;
    char kept[HIDDEN_PATH_SIZE];
};

/* A subdirectory of the source that contains texts at any depth. */
struct text_dir {
    char *path; /* ends with a slash */
    size_t text_count;
};

struct update {
    const struct update_config *cfg;
    struct update_result *result;
    const char *from; /* the source's directory or address; never NULL */
    enum { FROM_DIRECTORY, FROM_RSYNC, FROM_SITE } kind;
    bool is_editor;               /* the source is the RFC Editor */
    char library[PATH_MAX];       /* absolute, so that rsync cannot take it for an address */
    char incoming[PATH_MAX + 32]; /* absolute path of the folder "incoming" */
    int library_fd, incoming_fd;
    int source_fd; /* `from` if that is a directory, else "incoming" */

    struct item *items; /* sorted by file */
    size_t count, cap;
    bool is_out_of_memory; /* memory ran out, so items is incomplete */
    size_t unread_dirs;    /* directories of the source that are not read */
    /* The companions and the signed list may be in one of these, or at the top of the source. */
    struct text_dir *text_dirs;
    size_t text_dir_count, text_dir_cap;
    size_t source_text_count;

    struct update_progress progress;

    struct sums *list;    /* the source's signed list, by any signer; NULL: no valid one */
    const char *list_why; /* why --trust refuses the source's list; NULL: it does not */
};

static inline bool update_is_cancelled(const struct update *u)
{
    return poll(&(struct pollfd){.fd = u->cfg->cancel_fd, .events = POLLIN}, 1, 0) == 1;
}

static inline void update_start_step(struct update *u, size_t total)
{
    u->progress = (struct update_progress){.total = total};
    u->cfg->progress(u->cfg->arg, &u->progress);
}

/* Counts a file of the current step as done. */
static inline void update_advance(struct update *u)
{
    u->progress.done++;
    u->cfg->progress(u->cfg->arg, &u->progress);
}

/* Describes a failure in u->result, and returns err. If why is NULL, the text of err is used. */
static inline enum di_err update_fail(const struct update *u, enum di_err err, const char *what,
                                      const char *place, const char *why, const char *hint)
{
    struct update_result *r = u->result;
    (void)snprintf(r->what, sizeof r->what, "%s %.200s", what, place);
    (void)snprintf(r->why, sizeof r->why, "%s", why != NULL ? why : di_err_text(err));
    (void)snprintf(r->hint, sizeof r->hint, "%s", hint);
    return err;
}

/* ---- items.c --------------------------------------------------------------------------------- */

static inline bool item_is_text(const struct item *item)
{
    return item->file < SUMS_COMPANION(0);
}

/* Does the directory have most of the source's texts? If not, its other files may be unrelated. */
static inline bool text_dir_is_main(const struct update *u, const struct text_dir *dir)
{
    return dir->text_count > u->source_text_count / 2;
}

/* Finds or adds the item; adding moves the others. NULL: the RFC is not asked for, or there is no memory. */
struct item *items_get(struct update *u, uint32_t file);
void items_free(struct update *u);
/* Are only single numbers requested? Each of them then fails by itself if it is missing. */
bool items_are_all_named(const struct update *u);
/* Notes what the library has. */
enum di_err items_read_library(struct update *u) DI_MUST_CHECK;
/* Records the texts in source_fd, and fills text_dirs. */
enum di_err items_read_source_texts(struct update *u) DI_MUST_CHECK;
/* Records the best edition of each companion at the top of source_fd or in one of text_dirs. */
enum di_err items_read_source_companions(struct update *u) DI_MUST_CHECK;
/* Notes where the source's file is. Copies path. */
void item_arrive(struct update *u, struct item *item, const char *path);
/* Notes why the source's file is not taken. Copies why. */
void item_refuse(struct update *u, struct item *item, const char *why, const char *hint);
/* Does the library's copy match the trusted list? If no such list names the file: is the copy sound? */
bool item_is_right(const struct item *item);
void item_tell(const struct update *u, const struct item *item, enum update_change_kind kind,
               bool is_lacking);

/* ---- the steps ------------------------------------------------------------------------------- */

/*
 * Fetches the files that differ from the library's into "incoming", and takes the source's signed
 * list.
 */
enum di_err update_by_rsync(struct update *u) DI_MUST_CHECK;
/* Fetches the companions that the source has not offered yet; with_texts: also the missing texts. */
enum di_err update_by_web(struct update *u, const char *site, bool with_texts) DI_MUST_CHECK;
/* Checks the files that have arrived since the last call, and moves them into the library. */
enum di_err update_take(struct update *u) DI_MUST_CHECK;
/* Replaces a gzip file in "incoming" by its content. DI_PROTOCOL: it is not whole. */
enum di_err update_unpack(const struct update *u, const char *name) DI_MUST_CHECK;
/* Remembers for later updates that the source has nothing better than that text of the library. */
void update_note_compared(const struct update *u, const struct sha256 *text);
bool update_was_compared(const struct update *u, const struct sha256 *text);

/*
 * Adopts or copies the source's signed list, if its signer and serial allow that. DI_NOT_FOUND:
 * --trust is given, and no trusted list is known.
 */
enum di_err goal_take_list(struct update *u) DI_MUST_CHECK;
/*
 * Reports the files that were taken, refused or are missing. so_far is the result of fetching; if
 * it is an error, it is returned.
 */
enum di_err goal_check(struct update *u, enum di_err so_far) DI_MUST_CHECK;

#endif
