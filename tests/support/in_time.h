/* A limit for the time on the wall. A busy machine breaks it, so only a run with FULL=1 checks it. */
#ifndef P2PDI_TESTS_SUPPORT_IN_TIME_H
#define P2PDI_TESTS_SUPPORT_IN_TIME_H

#include "test.h"

#include <stdlib.h>

static inline void assert_in_time(int64_t took_us, int64_t most_us)
{
    const char *full = getenv("FULL");

    if (full != NULL && full[0] != '\0')
        assert_in_range(took_us, 0, most_us);
}

#endif
