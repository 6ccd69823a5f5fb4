/*
 * Performs lookups for a peer's dashboard: years and statuses for the index, full-text searches,
 * and notes for the reader. The first two run in a separate thread, so that the dashboard never
 * blocks on them.
 */
#ifndef P2PDI_DASHBOARD_SEARCH_WORKER_H
#define P2PDI_DASHBOARD_SEARCH_WORKER_H

#include "p2pdi/common/system/system.h"
#include "p2pdi/ui/tui/tui.h"

struct search_worker;
struct peer;

struct search_worker_config {
    const char *state_dir; /* the state directory (--state); may be NULL */
    const char *library;
    bool has_search_index;        /* false: local RFCs are neither indexed nor searched */
    struct peer *peer;            /* source of the peer list; NULL: no peers are queried */
    struct wake_fd wake;          /* wakes the dashboard when there are new results */
    const char *fallback_library; /* searched for RFCs that are not in `library`; may be NULL */
};

/*
 * Creates the worker, and installs the lookup callbacks in `cfg`. Returns NULL if out of memory;
 * the callbacks then stay NULL.
 */
struct search_worker *search_worker_new(const struct search_worker_config *config,
                                        struct tui_config *cfg);
void search_worker_free(struct search_worker *l);

#endif
