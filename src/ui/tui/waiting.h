/*
 * Makes the page about a document that is being downloaded, or has failed. Uses the glyphs of
 * cells.h.
 */
#ifndef P2PDI_TUI_WAITING_H
#define P2PDI_TUI_WAITING_H

#include "p2pdi/ui/reader/document.h"

#include "p2pdi/ui/tui/tui.h"

/*
 * Makes a page that is w cells wide. `title` is empty if it is unknown. `us` is the time since the
 * download began. The snapshot's `peers` give the names of machines. May fail with DI_NOMEM.
 */
enum di_err waiting_new(const struct tui_fetch *f, const char *title, int64_t us,
                        const struct rows *peers, int w, struct document **out) DI_MUST_CHECK;

#endif
