/* How far a mirror is from its goal (docs/MIRROR.md). Any thread. */
#ifndef P2PDI_PEER_MIRROR_STATUS_H
#define P2PDI_PEER_MIRROR_STATUS_H

#include "p2pdi/peer/peer.h"

#define MIRROR_RANGES_MAX 5

struct mirror_status {
    size_t held, pending;
    bool is_paused, is_library_away;
    bool is_trusting; /* it follows a signed list, or waits for one */
    uint64_t serial;  /* of the trusted list; 0: there is none */
    bool has_heard;   /* some peer has told what it holds */
    bool has_unasked; /* some have not been asked for that yet, or are still answering */
    size_t silent;    /* peers that were asked, and have never told it */
    bool is_busy;     /* it reads or downloads, and what follows is not known */

    bool needs_tunnel; /* --tunnel would help one of the silent peers */
    size_t skipped;    /* generated samples that peers offer, and that the mirror leaves out */
    size_t lacking;    /* RFCs that a peer has offered, or that the trusted list names */
    struct rfc_range ranges[MIRROR_RANGES_MAX]; /* the first of them */
    size_t range_count;                         /* of all */
    unsigned companions;                        /* 1 << c for each one that is lacking */
};

/* Walks through the whole index, unless the peer is busy. Asks nobody. */
void peer_mirror_status(struct peer *p, struct mirror_status *out);

#endif
