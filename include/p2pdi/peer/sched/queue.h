/* Tells a screen what each wanted document waits for. Pure, under the caller's lock. */
#ifndef P2PDI_SCHED_QUEUE_H
#define P2PDI_SCHED_QUEUE_H

#include "p2pdi/peer/sched/sched.h"

/* From the best to the worst. */
enum sched_wait {
    SCHED_WAIT_TURN,   /* a link to the holder is at work */
    SCHED_WAIT_LINK,   /* no link to it is open */
    SCHED_WAIT_BUSY,   /* it serves others first */
    SCHED_WAIT_SILENT, /* nothing comes from it */
    SCHED_WAIT_HOLDER, /* no holder is known, or all have failed */
    SCHED_WAIT_RETURN, /* the same, and a search has found none */
    SCHED_WAIT_LOCK,   /* another process has its file */
    SCHED_WAIT_LIBRARY /* the library is away; the caller knows that */
};

struct sched_queued {
    uint32_t rfc;
    enum sched_wait wait;
    uint32_t holders;    /* that may be asked */
    struct addr holder;  /* the one that was asked, or else the best one; port 0: none */
    uint64_t kept_bytes; /* that earlier requests have stored */
    int64_t silent_us;   /* since when it is silent; 0: unknown */
};

/* Writes sched_pending entries, in the order of sched_wanted. */
void sched_queue(const struct sched *s, int64_t now_us, struct sched_queued *out);

#endif
