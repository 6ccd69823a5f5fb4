/*
 * What `get` knows of RFCs beside their numbers: the parts of a series, what a text cites, and what
 * replaces it. Main thread.
 */
#ifndef P2PDI_SETUP_RELATED_H
#define P2PDI_SETUP_RELATED_H

#include "p2pdi/front/batch/batch.h"
#include "p2pdi/front/console/events.h"
#include "p2pdi/front/setup/where.h"

#include "p2pdi/common/base/thread.h"
#include "p2pdi/lookup/consult/consult.h"

/* Does the line name a series, such as "bcp14" or "STD 97"? */
bool related_has_series(struct slice line);
/* Appends the line, with the numbers of its parts in place of each series. Reports a failure. */
enum cli_exit related_expand_series(struct where *w, struct events *e, struct slice line,
                                    struct buf *out) DI_MUST_CHECK;

/* Says which of a few numbers have no text anywhere, so that nobody looks further. */
void related_tell_absent(struct where *w, struct peer *peer, struct events *e,
                         struct slice numbers);

/*
 * Fills an empty command with what the texts of `asked` cite, as far as they are here. Says what it
 * found. The result has no ranges if there is nothing to get.
 */
enum di_err related_references(const struct where *w, struct peer *peer, struct events *e,
                               enum references which, const struct batch_command *asked,
                               struct batch_command *out) DI_MUST_CHECK;

/* Finds out which RFCs are obsolete while they are downloaded, in the thread "successors". */
struct successors {
    const char *state, *library;
    struct peer *peer;
    struct number_set rfcs;
    struct briefs briefs; /* only for the thread, until it has ended */

    struct lock lock; /* guards what follows */
    struct cond changed;
    struct thread thread;
    bool is_over, stop;
};

/* Looks only at a few single numbers, so that a large get has nothing more to do. */
void successors_init(struct successors *s, const struct where *w, const struct batch_command *c);
/* Begins, unless it has. Call it when the peer knows others. Any thread; is quick. */
void successors_start(struct successors *s, struct peer *peer);
/* Waits a moment for the answer, and names the successors. */
void successors_tell(struct successors *s, struct peer *peer, struct events *e);
void successors_fini(struct successors *s);

#endif
