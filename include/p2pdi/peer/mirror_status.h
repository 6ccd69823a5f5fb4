/* Tells which documents a mirror still lacks (docs/MIRROR.md). Any thread. */
#ifndef P2PDI_PEER_MIRROR_STATUS_H
#define P2PDI_PEER_MIRROR_STATUS_H

#include "p2pdi/peer/peer.h"

#define MIRROR_RANGES_MAX 5

struct mirror_status {
    size_t held, pending;
    bool is_paused, is_library_away;
    bool is_trusting; /* the mirror follows a signed list, or waits for one */
    uint64_t serial;  /* the serial number of the trusted list; 0: there is no list */
    bool has_heard;   /* some peer has told what it holds */
    /* Some peers have not been asked for their indexes yet, or are still answering. */
    bool has_unasked;
    size_t silent; /* peers that were asked, and have never sent their indexes */
    /* The mirror is scanning or downloading. Of the fields below, only `companions` is then set. */
    bool is_busy;

    bool needs_tunnel; /* --tunnel would help one of the silent peers */
    size_t skipped;    /* generated demo documents that peers offer; a mirror takes none */
    size_t lacking;    /* RFCs that are not here, though offered or in the trusted list */
    struct rfc_range ranges[MIRROR_RANGES_MAX]; /* the lowest ranges of lacking RFCs */
    size_t range_count;  /* all ranges of lacking RFCs, also those that `ranges` has no room for */
    unsigned companions; /* the bit 1 << c for each lacking companion c, such as rfc-index.txt */
};

/*
 * Fills in the status without asking other machines. Unless the peer is busy, it reads the whole
 * index.
 */
void peer_mirror_status(struct peer *p, struct mirror_status *out);

#endif
