/* Reports the texts that have rotted on the disk, for `verify`. Main thread. */
#ifndef P2PDI_DIAGNOSE_DAMAGE_H
#define P2PDI_DIAGNOSE_DAMAGE_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/library/store/bit_rot.h"

struct damage {
    struct events *events;
    const char *library;
    struct rot_check *check;
    struct peer *peer; /* knows what the other holders have; NULL: nobody was asked */
    /* Set by damage_note: */
    size_t count;
    uint32_t last_rfc;
    char last_path[STATE_PATH_SIZE];
};

/*
 * Names a surveyed text if it has rotted. If the signed list (is_signed) or the other holders confirm
 * its bytes, the cached hash is corrected instead.
 */
void damage_note(struct damage *d, const struct surveyed *f, bool is_signed);
/* Says how to replace or accept the damaged files. Returns CLI_EXIT_OK if there are none. */
enum cli_exit damage_conclude(const struct damage *d);

#endif
