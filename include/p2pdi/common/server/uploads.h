/* Tells whether a server is still sending files. Its service says which answers are uploads. */
#ifndef P2PDI_SERVER_UPLOADS_H
#define P2PDI_SERVER_UPLOADS_H

#include "p2pdi/common/server/server.h"

struct net_uploads {
    uint64_t begun; /* uploads since the server started */
    size_t running; /* connections whose upload has not ended */
};

/* When an upload ends. */
enum net_upload_end {
    UPLOAD_UNTIL_CLOSE, /* when the connection closes */
    /*
     * When the connection closes, or at the latest 15 s after the answer was sent, since browsers
     * keep idle connections open.
     */
    UPLOAD_EXPIRES
};

/* Counts the answer to the current request as an upload. Call it from serve(). */
void net_conn_begin_upload(struct net_conn *c, enum net_upload_end end);
/*
 * Lets the connection's upload end within 15 s. Call it from serve() for requests that could keep
 * the connection open for ever.
 */
void net_conn_expire_upload(struct net_conn *c);
/*
 * Counts the uploads, and restarts the idle timeouts of their connections. It looks at every
 * connection, so do not call it for each request. Any thread.
 */
struct net_uploads net_server_uploads(struct net_server *s);

#endif
