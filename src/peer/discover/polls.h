/*
 * Keeps long polls open to the partners, the few neighbours whose new documents this peer learns of
 * immediately. Called on the seeker's thread.
 */
#ifndef P2PDI_DISCOVER_POLLS_H
#define P2PDI_DISCOVER_POLLS_H

#include "p2pdi/peer/discover/query.h"

/*
 * A peer that responds to a long poll sooner than this, and without changes, does not support long
 * polls.
 */
#define POLL_QUIET_US CLOCK_US_PER_S

struct polls;

/* A polling thread calls on_failure(arg), without any lock, if a poll of polls_maintain_one fails. */
enum di_err polls_new(struct query_context *queries, void (*on_failure)(void *arg), void *arg,
                      struct polls **out);
void polls_free(struct polls *p);
/*
 * Keeps long polls of wait_s seconds open to the partners and to the peers that the user has named,
 * and ends all other polls. Polling of a peer stops if it fails, responds without waiting, or costs
 * too much CPU time; the next call restarts it.
 */
void polls_maintain(struct polls *p, unsigned wait_s);
/* Works like polls_maintain, but for this one neighbour. Returns whether it is being polled. */
bool polls_maintain_one(struct polls *p, const struct addr *neighbour, unsigned wait_s);
/* If `on`, ends all polls, and blocks new ones until called with `on` false. Any thread. */
void polls_suspend(struct polls *p, bool on);
/* Interrupts the polls. Each partner's next poll asks for an immediate response. Any thread. */
void polls_restart(struct polls *p);
/* Ends all polls, and joins their threads. */
void polls_end(struct polls *p);

#endif
