/* Decides when an answer arrives too slowly. One thread at a time. */
#ifndef P2PDI_CLIENT_SLIDING_DEADLINE_H
#define P2PDI_CLIENT_SLIDING_DEADLINE_H

#include "p2pdi/common/base/clock.h"

#include <stddef.h>
#include <stdint.h>

/*
 * A transfer goes on as long as it brings SLIDING_DEADLINE_BYTES in WAIT_CALL, however long that takes in
 * all: slow lines are no failure.
 */
#define SLIDING_DEADLINE_BYTES 1024
struct sliding_deadline {
    int64_t deadline_us; /* when the next bytes have to be here */
    size_t bytes;        /* received since the deadline was set */
};
/* Begins to time an answer. Its first bytes are due at deadline_us, but not before WAIT_CALL has passed. */
struct sliding_deadline sliding_deadline_begin(int64_t deadline_us);
void sliding_deadline_on_bytes(struct sliding_deadline *p, size_t count);

#endif
