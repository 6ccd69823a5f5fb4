/* Only this file embeds the commit hash, so a new commit recompiles nothing else. Any thread. */
#include "p2pdi/common/base/version.h"

#ifndef P2PDI_COMMIT /* the Makefile defines this in a git checkout */
#define P2PDI_COMMIT ""
#endif

/* `git archive` replaces this placeholder with the commit hash (see .gitattributes). */
#define ARCHIVED "$Format:%h$"

const char *p2pdi_version(void)
{
    if (P2PDI_COMMIT[0] != '\0')
        return P2PDI_VERSION "+" P2PDI_COMMIT;
    return ARCHIVED[0] != '$' ? P2PDI_VERSION "+" ARCHIVED : P2PDI_VERSION;
}
