/* What a peer's screen shows (stats/snapshot.h): peers, the index, downloads. */
#ifndef P2PDI_VIEW_VIEW_H
#define P2PDI_VIEW_VIEW_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/text.h"
#include "p2pdi/peer/env/event.h"

#include <stdint.h>

struct peer;
struct peer_view;
struct snapshot;

/*
 * Build it before the peer, so that it gets all events. Any thread calls news(arg) when a snapshot
 * would show something new, at most once between two snapshots. It must be quick and not call back.
 */
enum di_err peer_view_new(void (*news)(void *arg), void *arg, struct peer_view **out) DI_MUST_CHECK;
void peer_view_free(struct peer_view *v);
/* The receiver of the peer's events passes each on to this. */
void peer_view_on_event(struct peer_view *v, const struct peer_event *ev);
void peer_view_on_queue(struct peer_view *v);
/* Adds a line to the log; level: enum snap_level. Any thread. */
void peer_view_log(struct peer_view *v, int level, struct slice line);
/* Turns the lines about requests on or off. They are off at the start, and cost nothing then. */
void peer_view_log_messages(struct peer_view *v, struct peer *p, bool on);
/* The caller owns one reference. NULL: no memory. For one thread, at least once a second. */
struct snapshot *peer_view_snapshot(struct peer_view *v, struct peer *p);
/* Documents name this holder even if they have many others. For the thread of snapshots. */
void peer_view_choose(struct peer_view *v, uint32_t peer);

#endif
