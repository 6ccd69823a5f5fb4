/*
 * Downloads documents that the user wants to read: each in a thread of its own, so that it waits
 * for no other download. Any thread, unless a function says otherwise.
 */
#ifndef P2PDI_DASHBOARD_READING_H
#define P2PDI_DASHBOARD_READING_H

#include "p2pdi/peer/peer.h"
#include "p2pdi/ui/tui/tui.h"

struct fetches;

enum di_err fetches_new(struct peer *peer, struct fetches **out) DI_MUST_CHECK;
/* Waits for the threads: call peer_cancel first. */
void fetches_stop(struct fetches *f);
/* Frees f; NULL is fine. The peer must have ended, since it reports events to f. */
void fetches_free(struct fetches *f);

/* Begins a download, unless it is under way. In the thread of the screen. */
void fetches_begin(struct fetches *f, uint32_t rfc);
/* Reports the progress of the download, or why it failed. In the thread of the screen. */
void fetches_look(struct fetches *f, uint32_t rfc, struct tui_fetch *out);
/* Records which peers were asked without success. Call this for each event of the peer. */
void fetches_on_event(struct fetches *f, const struct peer_event *ev);

#endif
