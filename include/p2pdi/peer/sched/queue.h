/*
 * Reports what each wanted document is waiting for, for the dashboard. Pure, under the caller's
 * lock.
 */
#ifndef P2PDI_SCHED_QUEUE_H
#define P2PDI_SCHED_QUEUE_H

#include "p2pdi/peer/sched/sched.h"

/* What a wanted document is waiting for, ordered from most to least promising. */
enum sched_wait_reason {
    SCHED_WAIT_TURN,       /* queued behind other documents on an active connection */
    SCHED_WAIT_CONNECTION, /* no connection to a holder is open */
    SCHED_WAIT_BUSY,       /* the holder is serving other peers first */
    SCHED_WAIT_SILENT,     /* the holder is not sending anything */
    SCHED_WAIT_HOLDER,     /* no holder is known, or all holders have failed */
    SCHED_WAIT_RETURN,     /* a search has found no holder; the document waits until one appears */
    SCHED_WAIT_LOCK,       /* another process has locked the document's partial file */
    SCHED_WAIT_LIBRARY     /* the library's directory is missing; set by the caller */
};

struct sched_queue_entry {
    uint32_t rfc;
    enum sched_wait_reason wait_reason;
    uint32_t holder_count;   /* number of usable holders */
    struct addr holder;      /* the holder that was asked, is best or must return; port 0: none */
    uint64_t stored_bytes;   /* bytes stored by earlier requests */
    int64_t silent_since_us; /* when the holder fell silent; 0: unknown, or not silent */
};

/*
 * Writes one entry for each wanted document, in the order of sched_list_wanted. `out` must have room for
 * sched_pending_count() entries.
 */
void sched_list_queue(const struct sched *s, int64_t now_us, struct sched_queue_entry *out);
/* Has this holder been reported to sched_on_holder_gone, and not returned since? */
bool sched_has_holder_left(const struct sched *s, const struct addr *holder);

#endif
