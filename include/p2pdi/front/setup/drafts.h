/* Decides whether an argument names a file in place of an RFC, and reads that file. Main thread. */
#ifndef P2PDI_SETUP_DRAFTS_H
#define P2PDI_SETUP_DRAFTS_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/rfc/cite/place.h"

/*
 * Does it have a slash or the ending ".txt", name a file that exists, and name no RFC? It may end
 * with "#4.2".
 */
bool drafts_is_file(const char *argument);
/* Reads such a file as a draft (rfc/cite/draft.h), or reports why it cannot. */
enum cli_exit drafts_read(struct events *e, const char *argument, struct rfc_place *out)
    DI_MUST_CHECK;
/* Returns words to add to the complaint about an argument that only looks like a file; else "". */
const char *drafts_missing(struct slice argument);

#endif
