/* Tracks whether a server is still sending files. The service marks which responses are uploads. */
#ifndef P2PDI_SERVER_UPLOADS_H
#define P2PDI_SERVER_UPLOADS_H

#include "p2pdi/common/server/server.h"

struct server_upload_counts {
    uint64_t started_count; /* uploads since the server started */
    size_t running_count;   /* connections whose upload has not ended */
};

/* When an upload ends. */
enum server_upload_end {
    UPLOAD_UNTIL_CLOSE, /* when the connection closes */
    /*
     * When the connection closes, or at the latest 15 s after the response was sent, since browsers
     * keep idle connections open.
     */
    UPLOAD_EXPIRES
};

/* Counts the response to the current request as an upload. Call it from serve(). */
void server_conn_begin_upload(struct server_conn *c, enum server_upload_end end);
/*
 * Makes the connection's upload end within 15 s. Call it from serve() for requests that could keep
 * the connection open for ever.
 */
void server_conn_expire_upload(struct server_conn *c);
/*
 * Counts the uploads, and restarts the idle timeouts of their connections. It scans every
 * connection, so do not call it for each request. Any thread.
 */
struct server_upload_counts server_uploads(struct server *s);

#endif
