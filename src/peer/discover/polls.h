/* Long polls to the partners, which answer as soon as they have news. For the seeker's thread. */
#ifndef P2PDI_DISCOVER_POLLS_H
#define P2PDI_DISCOVER_POLLS_H

#include "p2pdi/peer/discover/query.h"

/* A partner is quiet after that long without news. One that answers sooner holds nothing back. */
#define POLL_QUIET_US CLOCK_US_PER_S

struct polls;

enum di_err polls_new(struct queries *with, struct polls **out) DI_MUST_CHECK;
void polls_free(struct polls *p);
/*
 * Polls all partners and those that the user named, wait_s at a time, and no others. Polling one
 * of them ends when it fails, does not hold its answer back, or costs too much time. The next call
 * begins again with it.
 */
void polls_keep(struct polls *p, unsigned wait_s);
/* Any thread: makes all polls end, and lets none begin while it is on. */
void polls_hold(struct polls *p, bool on);
/* Ends all polls, and waits for that. */
void polls_end(struct polls *p);

#endif
