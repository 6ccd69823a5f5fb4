/* Warns once about each document that cannot be read from disk. Any thread. */
#include "p2pdi/common/base/unreadable.h"

#include "p2pdi/common/base/log.h"

#include <stdatomic.h>
#include <stddef.h>

#define WARNINGS_MAX 100 /* a completely failed disk must not flood the log */

void unreadable_warn_once(uint32_t rfc, const char *why)
{
    /* Lock-free, since both background tasks and workers call this. 0 marks a free slot. */
    static _Atomic(uint32_t) warned[WARNINGS_MAX];

    for (size_t i = 0; i < WARNINGS_MAX; i++) {
        uint32_t found = 0;

        if (atomic_compare_exchange_strong(&warned[i], &found, rfc)) {
            log_write(LOG_WARN, "cannot read RFC %u from the library: %s", rfc, why);
            return;
        }
        if (found == rfc)
            return;
    }
}
