/*
 * Looks things up for a peer's dashboard: years and statuses for the index, searches of the texts, and
 * notes for the reader. The first two run in a thread of their own, so the screen does not wait.
 */
#ifndef P2PDI_DASHBOARD_SEARCH_WORKER_H
#define P2PDI_DASHBOARD_SEARCH_WORKER_H

#include "p2pdi/common/system/system.h"
#include "p2pdi/ui/tui/tui.h"

struct search_worker;
struct peer;

struct search_worker_config {
    const char *state; /* the state directory (--state); may be NULL */
    const char *library;
    bool has_index;      /* false: the texts here are neither indexed nor searched */
    struct peer *peer;   /* knows the other peers; NULL: none are asked */
    struct wake_fd wake; /* wakes the screen when there are new results */
    const char *second;  /* a second library, for what the first lacks; may be NULL */
};

/* Sets the callbacks of cfg that take `library`. NULL: there is no memory, and they stay NULL. */
struct search_worker *search_worker_new(const struct search_worker_config *with,
                                        struct tui_config *cfg);
void search_worker_free(struct search_worker *l);

#endif
