/* Builds the page that shows a pending or failed download. Uses the glyphs of cells.h. */
#ifndef P2PDI_TUI_DOWNLOAD_PAGE_H
#define P2PDI_TUI_DOWNLOAD_PAGE_H

#include "p2pdi/ui/reader/document.h"

#include "p2pdi/ui/tui/tui.h"

/*
 * Creates a page that is w cells wide. `title` is empty if it is unknown. `elapsed_us` is the time
 * since the download began. Host names are taken from the snapshot's `peers`. May fail with
 * DI_NOMEM.
 */
enum di_err download_page_new(const struct tui_fetch_status *f, const char *title,
                              int64_t elapsed_us, const struct rows *peers, int w,
                              struct document **out);

#endif
