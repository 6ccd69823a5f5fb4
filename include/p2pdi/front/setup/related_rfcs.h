/*
 * Finds related RFCs for `get`: the parts of a series, the references of an RFC, and the successors
 * of an obsolete RFC. Main thread.
 */
#ifndef P2PDI_SETUP_RELATED_RFCS_H
#define P2PDI_SETUP_RELATED_RFCS_H

#include "p2pdi/front/batch/batch.h"
#include "p2pdi/front/console/events.h"
#include "p2pdi/front/setup/cmd_context.h"

#include "p2pdi/common/base/thread.h"
#include "p2pdi/lookup/lookup.h"

/* Does the line name a series, such as "bcp14" or "STD 97"? */
bool related_has_series(struct slice line);
/*
 * Parses a `get` line for the single numbers that it has besides its series. Only the ranges of
 * `out` are valid. Always call batch_command_fini.
 */
void related_parse_typed(struct slice line, struct batch_command *out);
/* Appends the line, replacing each series with the numbers of its RFCs. Reports any failure. */
enum cli_exit related_expand_series(struct cmd_context *w, struct events *e, struct slice line,
                                    struct buf *out);

/*
 * Checks the first few RFC numbers, and reports those for which no text exists, since retrying
 * cannot help.
 */
void related_report_absent(struct cmd_context *w, struct peer *peer, struct events *e,
                           struct slice numbers);

/*
 * Fills the empty command `out` with the RFCs cited by the requested RFCs, and prints how many
 * there are. Reads only requested RFCs that are in the library. `out` has no ranges if there is
 * nothing to download.
 */
enum di_err related_collect_references(const struct cmd_context *w, struct peer *peer,
                                       struct events *e, enum reference_scope which,
                                       const struct batch_command *requested,
                                       struct batch_command *out);

/* State of the "successors" thread, which checks whether RFCs are obsolete while they download. */
struct successor_lookup {
    const char *state_dir, *library;
    struct peer *peer;
    struct number_set rfcs;
    struct briefs briefs; /* owned by the thread until it exits */

    struct lock lock; /* guards the fields below */
    struct cond changed;
    struct thread thread;
    bool is_done, should_stop;
};

/*
 * Selects the RFCs to look up. Only individual numbers in a short command are selected, so that a
 * large download incurs no extra work.
 */
void successor_lookup_init(struct successor_lookup *s, const struct cmd_context *w,
                           const struct batch_command *c);
/*
 * Starts the thread, unless it has already been started. Call this once the peer knows other peers.
 * Any thread; does not block.
 */
void successor_lookup_start(struct successor_lookup *s, struct peer *peer);
/* Waits briefly for the thread, and prints the successors of each obsolete RFC. */
void successor_lookup_report(struct successor_lookup *s, struct peer *peer, struct events *e);
void successor_lookup_fini(struct successor_lookup *s);

#endif
