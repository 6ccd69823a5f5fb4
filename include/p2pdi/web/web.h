/*
 * Serves a peer's dynamic pages: the library for browsers (docs/WEB.md), and the responses to other
 * peers' searches (PROTOCOL.md, "Searching"). Workers only queue the requests. Separate threads
 * handle them, so document transfers are never delayed. Each thread starts when it is first needed.
 *
 * The "web" thread renders the pages that need no other peer, and the "web-others" threads render
 * those that query other peers. An unresponsive peer therefore never delays a local text, and two
 * peers never wait for each other.
 */
#ifndef P2PDI_WEB_WEB_H
#define P2PDI_WEB_WEB_H

#include "p2pdi/peer/env/addon.h"

/* The pages, for peer_config.addon. With peer_config.should_index, it also runs the indexer. */
extern const struct addon web_addon;

/*
 * Appends to the URL of an RFC's page what opens it at the anchor, which may be "". A server never
 * sees the fragment, so the page also gets the anchor as a parameter, and reports if it is missing.
 */
void web_append_anchor(struct buf *out, const char *anchor);

#endif
