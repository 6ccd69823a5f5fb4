/* Shows a document in $PAGER, outside of curses. In the thread of tui_run. */
#ifndef P2PDI_WIDGET_PAGER_H
#define P2PDI_WIDGET_PAGER_H

#include "p2pdi/rfc/text/text.h"

#include <stdbool.h>

/*
 * Runs $PAGER (or less) until it ends or should_stop returns true. A known pager starts at `line`.
 * The caller has called screen_leave. DI_IO: no pager ran.
 */
enum di_err pager_run(const struct rfc_text *t, size_t line, bool (*should_stop)(void *arg),
                      void *arg) DI_MUST_CHECK;

#endif
