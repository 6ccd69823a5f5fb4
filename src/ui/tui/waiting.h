/* A page about a document that is on its way, or did not come. Pure but for the signs of cells.h. */
#ifndef P2PDI_TUI_WAITING_H
#define P2PDI_TUI_WAITING_H

#include "p2pdi/ui/reader/document.h"

#include "p2pdi/ui/tui/tui.h"

/*
 * Makes a page of w cells. title: empty if it is not known. us: since the download began. peers: the
 * snapshot's, for the names of machines. DI_NOMEM.
 */
enum di_err waiting_new(const struct tui_fetch *f, const char *title, int64_t us,
                        const struct rows *peers, int w, struct document **out) DI_MUST_CHECK;

#endif
