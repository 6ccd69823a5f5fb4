/*
 * Decides whether there is time to compress a document for a connection. Pure.
 *
 * While the link still has as many bytes to carry as the document has, compressing is free. Otherwise
 * the link may have to wait: a stall. Stalls may take a small share of a connection's time. A slow link
 * never uses that up. A fast one does, and gets plain bytes until it has enough to carry again.
 */
#ifndef P2PDI_SERVE_STALL_H
#define P2PDI_SERVE_STALL_H

#include "p2pdi/common/base/clock.h"

#define STALL_ONE_IN 8
#define STALL_AT_ONCE_US (50 * CLOCK_US_PER_MS)

enum stall { STALL_NONE, STALL_ALLOWED, STALL_REFUSED };

/* paid_us: when the connection will have earned its stalls so far; 0 at first. */
static inline enum stall stall_judge(int64_t paid_us, uint64_t backlog_bytes, uint64_t size_bytes,
                                     int64_t now_us)
{
    if (backlog_bytes >= size_bytes)
        return STALL_NONE;
    return paid_us - now_us < STALL_AT_ONCE_US * STALL_ONE_IN ? STALL_ALLOWED : STALL_REFUSED;
}

static inline void stall_count(int64_t *paid_us, int64_t took_us, int64_t now_us)
{
    *paid_us = (*paid_us > now_us ? *paid_us : now_us) + took_us * STALL_ONE_IN;
}

#endif
