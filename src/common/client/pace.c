/* Extends the deadline of an answer as long as its bytes keep arriving. Any thread. */
#include "p2pdi/common/client/pace.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"

struct pace pace_begin(int64_t deadline_us)
{
    int64_t soon_us = clock_mono_us() + timeout_of(WAIT_CALL);
    return (struct pace){.deadline_us = DI_MAX(deadline_us, soon_us)};
}

void pace_on_bytes(struct pace *p, size_t count)
{
    p->bytes += count;
    if (p->bytes >= PACE_BYTES)
        *p = pace_begin(p->deadline_us);
}
