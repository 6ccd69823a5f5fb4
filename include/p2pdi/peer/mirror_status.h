/* Reports which documents a mirror is still missing (docs/MIRROR.md). Any thread. */
#ifndef P2PDI_PEER_MIRROR_STATUS_H
#define P2PDI_PEER_MIRROR_STATUS_H

#include "p2pdi/peer/peer.h"

#define MIRROR_RANGES_MAX 5

struct mirror_status {
    size_t held_count, pending_count;
    bool is_paused, is_library_away;
    bool uses_signed_list; /* the mirror follows a signed list, or waits for one */
    uint64_t list_serial;  /* serial number of the trusted list, or 0 if there is none */
    bool has_response;     /* at least one peer has reported what it holds */
    /* Some peers have not been asked for their indexes yet, or are still responding. */
    bool has_unqueried_peers;
    size_t silent_peer_count; /* peers that were queried, but have never sent their indexes */
    /*
     * The mirror is scanning or downloading. If so, the fields below are unset, except
     * missing_companions.
     */
    bool is_busy;

    bool needs_tunnel;         /* --tunnel would help one of the silent peers */
    size_t skipped_demo_count; /* offered demo documents, which a mirror ignores */
    size_t missing_count;      /* RFCs that are offered or in the trusted list, but not held */
    struct rfc_range missing_ranges[MIRROR_RANGES_MAX]; /* the lowest ranges of missing RFCs */
    size_t range_count;          /* total number of missing ranges; may exceed MIRROR_RANGES_MAX */
    unsigned missing_companions; /* bit 1 << c is set for each missing companion c */
};

/* Fills in the status without network access. Walks the entire index unless the peer is busy. */
void peer_mirror_status(struct peer *p, struct mirror_status *out);

#endif
