/*
 * Downloads documents that the user wants to read: each in a thread of its own, so that it waits
 * for no other download. Any thread, unless a function says otherwise.
 */
#ifndef P2PDI_DASHBOARD_READER_FETCH_H
#define P2PDI_DASHBOARD_READER_FETCH_H

#include "p2pdi/peer/peer.h"
#include "p2pdi/ui/tui/tui.h"

struct reader_fetch;

enum di_err reader_fetch_new(struct peer *peer, struct reader_fetch **out) DI_MUST_CHECK;
/* Waits for the threads: call peer_cancel first. */
void reader_fetch_stop(struct reader_fetch *f);
/* Frees f; NULL is fine. The peer must have ended, since it reports events to f. */
void reader_fetch_free(struct reader_fetch *f);

/* Begins a download, unless it is under way. In the thread of the screen. */
void reader_fetch_begin(struct reader_fetch *f, uint32_t rfc);
/* Reports the progress of the download, or why it failed. In the thread of the screen. */
void reader_fetch_look(struct reader_fetch *f, uint32_t rfc, struct tui_fetch *out);
/* Records which peers were asked without success. Call this for each event of the peer. */
void reader_fetch_on_event(struct reader_fetch *f, const struct peer_event *ev);

#endif
