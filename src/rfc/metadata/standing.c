/* Determines whether an RFC is still current. Pure. */
#include "p2pdi/rfc/metadata/standing.h"

enum rfc_standing rfc_standing_of(bool is_obsolete, bool is_updated, bool has_index)
{
    if (is_obsolete)
        return RFC_STANDING_OBSOLETE;
    if (is_updated)
        return RFC_STANDING_UPDATED;
    return has_index ? RFC_STANDING_CURRENT : RFC_STANDING_UNKNOWN;
}

const char *rfc_standing_word(enum rfc_standing standing)
{
    static const char *const words[] = {"unknown", "current", "updated", "obsolete"};
    return words[standing];
}
