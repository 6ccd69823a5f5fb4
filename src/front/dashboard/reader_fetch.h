/*
 * Downloads documents that the user wants to read. Each has its own thread, so that it does not
 * wait for other downloads. Any thread, unless noted otherwise.
 */
#ifndef P2PDI_DASHBOARD_READER_FETCH_H
#define P2PDI_DASHBOARD_READER_FETCH_H

#include "p2pdi/peer/peer.h"
#include "p2pdi/ui/tui/tui.h"

struct reader_fetch;

enum di_err reader_fetch_new(struct peer *peer, struct reader_fetch **out);
/* Joins the threads. Call peer_cancel first. */
void reader_fetch_stop(struct reader_fetch *f);
/* Frees `f`, which may be NULL. The peer must have stopped, since it reports events to `f`. */
void reader_fetch_free(struct reader_fetch *f);

/* Starts a download, unless it is already running. Dashboard thread only. */
void reader_fetch_begin(struct reader_fetch *f, uint32_t rfc);
/* Gets the progress of a download, or the reason why it failed. Dashboard thread only. */
void reader_fetch_status(struct reader_fetch *f, uint32_t rfc, struct tui_fetch_status *out);
/* Records the peers that a failed download tried. Call this for every peer event. */
void reader_fetch_on_event(struct reader_fetch *f, const struct peer_event *ev);

#endif
