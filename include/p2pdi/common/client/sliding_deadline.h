/* Detects responses that arrive too slowly. One thread at a time. */
#ifndef P2PDI_CLIENT_SLIDING_DEADLINE_H
#define P2PDI_CLIENT_SLIDING_DEADLINE_H

#include "p2pdi/common/base/clock.h"

#include <stddef.h>
#include <stdint.h>

/*
 * A transfer continues as long as it delivers SLIDING_DEADLINE_BYTES every WAIT_CALL, however long
 * it takes in total: a slow connection is not a failure.
 */
#define SLIDING_DEADLINE_BYTES 1024
struct sliding_deadline {
    int64_t deadline_us;   /* deadline for the next bytes */
    size_t received_bytes; /* received since the deadline was set */
};
/*
 * Starts timing a response. Its first bytes are due at deadline_us, but not before WAIT_CALL has
 * passed.
 */
struct sliding_deadline sliding_deadline_begin(int64_t deadline_us);
void sliding_deadline_on_bytes(struct sliding_deadline *p, size_t count);

#endif
