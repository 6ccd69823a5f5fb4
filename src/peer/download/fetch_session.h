/* Uses one connection as long as its holder has something that is wanted. */
#ifndef P2PDI_DOWNLOAD_FETCH_SESSION_H
#define P2PDI_DOWNLOAD_FETCH_SESSION_H

#include "session.h"

/*
 * Runs s until its holder has nothing more. Set before: pool, owner, holder, link, body. kept: an
 * idle connection to that holder, or NULL. It is taken; afterwards *kept is one that can be used
 * again, or NULL.
 */
void fetch_run(struct session *s, struct client **kept);

#endif
