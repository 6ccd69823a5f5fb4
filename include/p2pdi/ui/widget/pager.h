/* Shows a document in $PAGER, outside curses. UI thread only. */
#ifndef P2PDI_WIDGET_PAGER_H
#define P2PDI_WIDGET_PAGER_H

#include "p2pdi/rfc/text/text.h"

/*
 * Runs $PAGER (or less) until it exits or should_stop returns true. Pagers known to accept "+LINE"
 * start at `line`. Call terminal_release first. Returns DI_IO if no pager could be run.
 */
enum di_err pager_run(const struct rfc_text *t, size_t line, bool (*should_stop)(void *arg),
                      void *arg);

#endif
