/* Sends pipelined requests to a holder. The functions return the errors of client_send. */
#ifndef P2PDI_DOWNLOAD_REQUESTS_H
#define P2PDI_DOWNLOAD_REQUESTS_H

#include "session.h"

/* Sends as many requests as the scheduler allows. */
enum di_err requests_fill_window(struct session *s);
/* Resends the requests in flight on a new connection, except those no longer wanted. */
enum di_err requests_resend(struct session *s);

#endif
