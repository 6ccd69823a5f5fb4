/* Asks the holder for documents. Errors are those of client_send. */
#ifndef P2PDI_DOWNLOAD_REQUESTS_H
#define P2PDI_DOWNLOAD_REQUESTS_H

#include "session.h"

/* Sends as many requests as the scheduler allows. */
enum di_err requests_fill_window(struct session *s) DI_MUST_CHECK;
/*
 * Sends all requests in flight once more, over a new connection. Drops those that are unwanted by
 * now.
 */
enum di_err requests_repeat(struct session *s) DI_MUST_CHECK;

#endif
