/*
 * Builds the snapshots that a peer's dashboard shows: peers, index and downloads
 * (stats/snapshot.h).
 */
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
 * Creates a view. Call it before the peer starts, so that the view gets all events. on_change(arg)
 * is called from any thread when a snapshot would show something new, at most once between two
 * snapshots. It must be quick, and must not call the view.
 */
enum di_err peer_view_new(void (*on_change)(void *arg), void *arg, struct peer_view **out);
void peer_view_free(struct peer_view *v);
/* Updates the view. The peer's event callback must pass every event to this function. */
void peer_view_on_event(struct peer_view *v, const struct peer_event *ev);
/*
 * Rewrites a PEER_EV_COMPLETE, which the view has already received, so that it describes the same
 * downloads as the dashboard's summary line. If some of those are unfinished, the event keeps its
 * own totals, unless the peer is stopping. Returns false if the event must not be logged, because
 * another job's summary will cover it or has done so already.
 */
bool peer_view_summarise_downloads(struct peer_view *v, struct peer_event *complete);
void peer_view_on_queue_change(struct peer_view *v);
/* Adds a line to the dashboard's log. level is an enum snap_level. Any thread. */
void peer_view_log(struct peer_view *v, int level, struct slice line);
/* Turns request logging on or off. It is initially off, and has no overhead while off. */
void peer_view_set_request_logging(struct peer_view *v, struct peer *p, bool on);
/*
 * Returns a new snapshot, to which the caller owns one reference, or NULL if out of memory. Only
 * one thread may call this, and it should do so at least once a second.
 */
struct snapshot *peer_view_snapshot(struct peer_view *v, struct peer *p);
/*
 * Ensures that `peer` is listed for each document it holds, even if the list of holders is
 * truncated. Only the thread that takes snapshots may call this.
 */
void peer_view_select_peer(struct peer_view *v, uint32_t peer);

#endif
