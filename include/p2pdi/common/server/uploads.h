/* Tells whether a server is still sending files. Its service says which answers are uploads. */
#ifndef P2PDI_SERVER_UPLOADS_H
#define P2PDI_SERVER_UPLOADS_H

#include "p2pdi/common/server/server.h"

struct net_uploads {
    uint64_t begun; /* uploads since the server started */
    size_t running; /* connections whose client has not yet received all of an upload */
};

/* Counts the answer to the current request as an upload. Call it from serve(). */
void net_conn_begin_upload(struct net_conn *c);
/* Counts the uploads. It looks at every connection, so do not call it for each request. Any thread. */
struct net_uploads net_server_uploads(struct net_server *s);

#endif
