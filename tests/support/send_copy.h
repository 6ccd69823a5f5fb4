/* For the services of tests, which answer with bytes that they do not own. A worker runs it. */
#ifndef TESTS_SEND_COPY_H
#define TESTS_SEND_COPY_H

#include "p2pdi/common/server/server.h"

/* Copies. Lack of memory closes the connection. */
static inline void send_copy(struct server_conn *c, const void *bytes, size_t len)
{
    struct buf copy;

    buf_init(&copy, len);
    buf_append(&copy, bytes, len);
    server_conn_send_buf(c, &copy);
}

#endif
