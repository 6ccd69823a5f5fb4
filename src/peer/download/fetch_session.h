/* Downloads over one connection for as long as its holder has wanted documents. */
#ifndef P2PDI_DOWNLOAD_FETCH_SESSION_H
#define P2PDI_DOWNLOAD_FETCH_SESSION_H

#include "session.h"

/*
 * Runs the session until its holder has no more wanted documents. The caller sets the fields pool,
 * owner, holder, conn_id, epoch and body. Takes ownership of *idle_conn, which is an idle
 * connection to the holder or NULL. On return, *idle_conn is a reusable connection, or NULL.
 */
void fetch_session_run(struct session *s, struct client **idle_conn);

#endif
