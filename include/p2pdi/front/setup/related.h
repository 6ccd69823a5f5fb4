/*
 * Finds related RFCs for `get`: the parts of a series, the references of a text, and the successors
 * of an obsolete RFC. Main thread.
 */
#ifndef P2PDI_SETUP_RELATED_H
#define P2PDI_SETUP_RELATED_H

#include "p2pdi/front/batch/batch.h"
#include "p2pdi/front/console/events.h"
#include "p2pdi/front/setup/cmd_context.h"

#include "p2pdi/common/base/thread.h"
#include "p2pdi/lookup/lookup.h"

/* Does the line name a series, such as "bcp14" or "STD 97"? */
bool related_has_series(struct slice line);
/* Appends the line, with the numbers of its parts in place of each series. Reports a failure. */
enum cli_exit related_expand_series(struct cmd_context *w, struct events *e, struct slice line,
                                    struct buf *out) DI_MUST_CHECK;

/* Tells the user which of the first few RFC numbers have no text anywhere, so retrying is useless. */
void related_tell_absent(struct cmd_context *w, struct peer *peer, struct events *e,
                         struct slice numbers);

/*
 * Fills the empty command `out` with the RFCs that are cited by those of `asked` that the library
 * has. Prints how many there are. `out` has no ranges if there is nothing to get.
 */
enum di_err related_references(const struct cmd_context *w, struct peer *peer, struct events *e,
                               enum references which, const struct batch_command *asked,
                               struct batch_command *out) DI_MUST_CHECK;

/* Finds out which RFCs are obsolete while they are downloaded, in the thread "successors". */
struct successors {
    const char *state, *library;
    struct peer *peer;
    struct number_set rfcs;
    struct briefs briefs; /* only the thread uses this until it has ended */

    struct lock lock; /* guards what follows */
    struct cond changed;
    struct thread thread;
    bool is_over, stop;
};

/*
 * Chooses the RFCs to look up: the single numbers of a short command. So a large get has no extra
 * work.
 */
void successors_init(struct successors *s, const struct cmd_context *w,
                     const struct batch_command *c);
/*
 * Starts the thread, unless it was started. Call it once the peer knows other peers. Any thread;
 * does not block.
 */
void successors_start(struct successors *s, struct peer *peer);
/* Waits briefly for the thread, and prints the successors of each obsolete RFC. */
void successors_tell(struct successors *s, struct peer *peer, struct events *e);
void successors_fini(struct successors *s);

#endif
