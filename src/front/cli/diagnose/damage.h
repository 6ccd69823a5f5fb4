/* Examines RFC files that are unusable or have rotted on disk, for `verify`. Main thread. */
#ifndef P2PDI_DIAGNOSE_DAMAGE_H
#define P2PDI_DIAGNOSE_DAMAGE_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/library/store/bit_rot.h"
#include "p2pdi/peer/peer.h"

/*
 * Why the library rejects a file with an RFC's file name. UNUSABLE_NONE means that there is no such
 * file.
 */
enum unusable_reason {
    UNUSABLE_NONE,
    UNUSABLE_EMPTY,
    UNUSABLE_NOT_TEXT,
    UNUSABLE_FORBIDDEN,
    UNUSABLE_READ_ERROR
};

enum unusable_reason damage_unusable_reason(const char *library, uint32_t rfc);

struct damage_report {
    struct events *events;
    const char *library;
    struct get_request selection; /* the files that `verify` checks */
    struct rot_check *rot_check;
    struct peer *peer; /* source of the other holders' hashes; NULL if none was queried */
    /* Set by damage_check_file: */
    size_t damaged_count;
    uint32_t last_damaged_rfc;
    char last_damaged_path[STATE_PATH_SIZE];
};

/*
 * Reports file f if it is corrupt. If its contents match the signed list (`is_signed` is true) or
 * are confirmed by the other holders, updates the cached hash instead.
 */
void damage_check_file(struct damage_report *d, const struct survey_entry *f, bool is_signed);
/* Explains how to replace or accept the damaged files. Returns CLI_EXIT_OK if there are none. */
enum cli_exit damage_report_summary(const struct damage_report *d);

#endif
