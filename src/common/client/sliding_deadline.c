/* Extends the deadline of a response as long as its bytes keep arriving. Any thread. */
#include "p2pdi/common/client/sliding_deadline.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"

struct sliding_deadline sliding_deadline_begin(int64_t deadline_us)
{
    int64_t soon_us = clock_mono_us() + timeout_scaled(WAIT_CALL);
    return (struct sliding_deadline){.deadline_us = DI_MAX(deadline_us, soon_us)};
}

void sliding_deadline_on_bytes(struct sliding_deadline *p, size_t count)
{
    p->received_bytes += count;
    if (p->received_bytes >= SLIDING_DEADLINE_BYTES)
        *p = sliding_deadline_begin(p->deadline_us);
}
