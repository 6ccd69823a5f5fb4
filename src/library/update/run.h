/*
 * One update. It keeps a table of items: one for each file that the library, the source or the signed
 * list has (items.c). Files come into the folder "incoming" in the hidden folder first (rsync.c, web.c,
 * or take.c for a directory). take.c checks them there, syncs them, and gives them their names in the
 * library. At the end the table tells whether the library has reached its goal (goal.c).
 */
#ifndef P2PDI_UPDATE_RUN_H
#define P2PDI_UPDATE_RUN_H

#include "p2pdi/library/update/update.h"

#include "reply.h"

#include "p2pdi/library/companion/sums.h"
#include "p2pdi/library/folder/hidden.h"

#include <limits.h>
#include <poll.h>
#include <stdio.h>

/* The year 3000. As the present it leaves only placeholders in the future: errata have 9999. */
#define ANY_TIME_S INT64_C(32503680000)

#define HINT_COPY_AGAIN "the same command, once the source has right copies of what is named above"
#define HINT_UNREAD "the same command, once what is named above can be read"

struct item {
    uint32_t file; /* see SUMS_COMPANION */
    char name[SUMS_NAME_SIZE];

    /* What a peer would offer from the library. take.c brings it up to date. */
    char *ours;           /* its path below the library; NULL: there is none that can be read */
    struct sha256 sha256; /* all 0 if there is none */
    bool is_sound;        /* nothing is plainly wrong with it */
    bool seems_cut;
    struct companion_edition edition;

    /* What the source has. */
    bool is_offered;
    bool is_skipped;        /* rsync took it for the library's file, by its size and date */
    bool is_asked;          /* of a web site */
    bool is_wanted;         /* the site is still to be asked */
    int64_t unmarked_bytes; /* came from the site, with nothing that marked their end */
    char *theirs;           /* its path below source_fd; NULL: it has not come */

    /* What becomes of that. */
    bool is_judged;
    bool is_refused;
    char *why;        /* it is refused; NULL if there was no memory */
    const char *hint; /* what helps then */
    bool is_unknown;  /* it is not taken, and may be better than ours */
    bool is_due;      /* it waits in "incoming" for its name */
    bool is_done;
    bool overrules; /* an edition from a peer, which looks newer */
    char *title;
    char kept[HIDDEN_PATH_SIZE];
};

struct update {
    const struct update_config *cfg;
    struct update_result *result;
    const char *from; /* never NULL */
    enum { FROM_DIRECTORY, FROM_RSYNC, FROM_SITE } kind;
    bool is_editor;               /* the source is the RFC Editor */
    char library[PATH_MAX];       /* absolute, so that rsync cannot take it for an address */
    char incoming[PATH_MAX + 32]; /* the same */
    int library_fd, incoming_fd;
    int source_fd; /* the directory of `from`, else "incoming" */

    struct item *items; /* ascending */
    size_t count, cap;
    bool is_short;      /* of memory: the table is not whole */
    size_t unread_dirs; /* of the source */

    struct sums *list;    /* the source's, whoever has signed it; NULL: it has none that holds */
    const char *list_why; /* --trust refuses the source's list; NULL: it does not */
};

static inline bool update_is_cancelled(const struct update *u)
{
    return poll(&(struct pollfd){.fd = u->cfg->cancel_fd, .events = POLLIN}, 1, 0) == 1;
}

/* Describes a failure, and returns err. why NULL: the words of err. */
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

/* Finds or adds the item; adding moves the others. NULL: there is no memory. */
struct item *items_get(struct update *u, uint32_t file);
void items_free(struct update *u);
/* Notes what the library has. */
enum di_err items_read_library(struct update *u) DI_MUST_CHECK;
/* Notes the files in source_fd. */
enum di_err items_read_source(struct update *u) DI_MUST_CHECK;
/* Notes where the source's file is. Copies path. */
void item_arrive(struct update *u, struct item *item, const char *path);
/* Notes why the source's file is not taken. Copies why. */
void item_refuse(struct update *u, struct item *item, const char *why, const char *hint);
/* Has the library the listed file, or a sound one if no trusted list names it? */
bool item_is_right(const struct item *item);
void item_tell(const struct update *u, const struct item *item, enum update_change_kind kind,
               bool is_lacking);

/* ---- the steps ------------------------------------------------------------------------------- */

/* Brings what differs from the library into "incoming", and takes the source's list. */
enum di_err update_by_rsync(struct update *u) DI_MUST_CHECK;
/* Brings the companions that no item offers yet, and with_texts also the texts that are missing. */
enum di_err update_by_web(struct update *u, const char *site, bool with_texts) DI_MUST_CHECK;
/* Takes the files that have come since its last call into the library. */
enum di_err update_take(struct update *u) DI_MUST_CHECK;
/* Replaces a gzip file in "incoming" by its content. DI_PROTOCOL: it is not whole. */
enum di_err update_unpack(const struct update *u, const char *name) DI_MUST_CHECK;
/* Remembers for later updates that the source has nothing better than that text of the library. */
void update_note_compared(const struct update *u, const struct sha256 *text);
bool update_was_compared(const struct update *u, const struct sha256 *text);

/* Takes the signed list in source_fd, as far as the rules allow. DI_NOT_FOUND: --trust has none. */
enum di_err goal_take_list(struct update *u) DI_MUST_CHECK;
/* Tells what was taken, what not, and what is lacking. so_far: how fetching went; an error there stays. */
enum di_err goal_check(struct update *u, enum di_err so_far) DI_MUST_CHECK;

#endif
