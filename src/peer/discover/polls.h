/*
 * Keeps long polls open to the partners, the few neighbours whose new documents this peer learns of
 * at once. The seeker's thread calls these functions.
 */
#ifndef P2PDI_DISCOVER_POLLS_H
#define P2PDI_DISCOVER_POLLS_H

#include "p2pdi/peer/discover/query.h"

/*
 * A peer that answers a long poll sooner than this, and without changes, does not hold polls
 * open.
 */
#define POLL_QUIET_US CLOCK_US_PER_S

struct polls;

enum di_err polls_new(struct queries *with, struct polls **out) DI_MUST_CHECK;
void polls_free(struct polls *p);
/*
 * Keeps long polls of wait_s seconds open to the partners and to the peers that the user has named,
 * and ends all other polls. Polling a peer stops if the peer fails, answers without waiting, or
 * costs too much processor time. The next call starts polling that peer again.
 */
void polls_keep(struct polls *p, unsigned wait_s);
/* With `on`, ends all polls and lets none begin until a call without `on`. Any thread. */
void polls_hold(struct polls *p, bool on);
/* Ends all polls, and joins their threads. */
void polls_end(struct polls *p);

#endif
