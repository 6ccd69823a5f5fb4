/* The page that shows a request and its response. UI thread only. */
#ifndef P2PDI_TUI_MESSAGE_PAGE_H
#define P2PDI_TUI_MESSAGE_PAGE_H

#include "p2pdi/common/stats/snapshot.h"
#include "p2pdi/ui/reader/document.h"

/* Creates the page for a terminal of w cells, with `summary` at its top. May fail with DI_NOMEM. */
enum di_err message_page_new(const char *summary, const struct snap_heads *heads, int w,
                             struct document **out);

#endif
