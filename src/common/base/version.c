/* The only object that knows the commit: a new commit compiles no other file again. Any thread. */
#include "p2pdi/common/base/version.h"

#ifndef P2PDI_COMMIT /* the Makefile defines this in a git checkout */
#define P2PDI_COMMIT ""
#endif

/* `git archive` puts the commit in place of what stands between the dollar signs (.gitattributes). */
#define ARCHIVED "$Format:%h$"

const char *p2pdi_version(void)
{
    if (P2PDI_COMMIT[0] != '\0')
        return P2PDI_VERSION "+" P2PDI_COMMIT;
    return ARCHIVED[0] != '$' ? P2PDI_VERSION "+" ARCHIVED : P2PDI_VERSION;
}
