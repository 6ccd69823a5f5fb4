/* Requests pages from a peer or server over HTTP (PROTOCOL.md, "HTTP"). */
#ifndef P2PDI_CLIENT_HTTP_PAGES_H
#define P2PDI_CLIENT_HTTP_PAGES_H

#include "p2pdi/common/client/client.h"

struct http_page {
    struct slice path;
    struct buf *body; /* must be empty; its maximum limits the size, before and after decoding */
    /*
     * The result. DI_NOT_FOUND: 404. DI_ACCESS: 401 or 403. DI_BUSY: 429 or 503. DI_LIMIT: the body
     * is too long. Other errors: the response is invalid, or has not arrived.
     */
    enum di_err err;
};

/*
 * Sends all requests at once, and then reads the responses until deadline_us. `env` is that of c.
 * Returns whether the connection can be reused.
 */
bool client_get_pages(struct client *c, struct client_env *env, struct http_page *pages,
                      size_t count, int64_t deadline_us);

#endif
