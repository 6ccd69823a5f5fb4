/*
 * One update. Files come into the folder "incoming" in the hidden folder first (fetch.c, or take.c for a
 * directory). take.c checks them there, syncs them, and gives them their names in the library.
 */
#ifndef P2PDI_UPDATE_RUN_H
#define P2PDI_UPDATE_RUN_H

#include "p2pdi/peer/update/update.h"

#include <limits.h>
#include <poll.h>
#include <stdio.h>

struct update {
    const struct update_config *cfg;
    struct update_failure *failure;
    char library[PATH_MAX];       /* absolute, so that rsync cannot take it for an address */
    char incoming[PATH_MAX + 32]; /* the same */
    int library_fd, incoming_fd;
    size_t offered;
};

static inline bool update_is_cancelled(const struct update *u)
{
    return poll(&(struct pollfd){.fd = u->cfg->cancel_fd, .events = POLLIN}, 1, 0) == 1;
}

/* Describes a failure, and returns err. why NULL: the words of err. */
static inline enum di_err update_fail(const struct update *u, enum di_err err, const char *what,
                                      const char *place, const char *why)
{
    (void)snprintf(u->failure->what, sizeof u->failure->what, "%s %.200s", what, place);
    (void)snprintf(u->failure->why, sizeof u->failure->why, "%s",
                   why != NULL ? why : di_err_text(err));
    return err;
}

/* Brings what differs from the library into "incoming". */
enum di_err update_fetch(struct update *u) DI_MUST_CHECK;
/* Takes the files of a directory into the library. NULL: those in "incoming". */
enum di_err update_take(struct update *u, const char *dir) DI_MUST_CHECK;

#endif
