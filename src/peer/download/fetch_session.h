/* Uses one connection as long as its holder has something that is wanted. */
#ifndef P2PDI_DOWNLOAD_FETCH_SESSION_H
#define P2PDI_DOWNLOAD_FETCH_SESSION_H

#include "session.h"

/*
 * Runs the session until its holder has nothing more that is wanted. The caller sets the fields
 * pool, owner, holder, link, epoch and body. Takes *kept, which is an idle connection to the holder
 * or NULL. On return *kept is a connection that can be reused, or NULL.
 */
void fetch_run(struct session *s, struct client **kept);

#endif
