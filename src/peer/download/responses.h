/* Receives the holder's responses. */
#ifndef P2PDI_DOWNLOAD_RESPONSES_H
#define P2PDI_DOWNLOAD_RESPONSES_H

#include "session.h"

/*
 * Receives the response to the oldest request in flight. After an error the connection cannot be
 * used. If the error is DI_CLOSED and s->may_reconnect is set, the caller may repeat the remaining
 * requests over a new connection.
 */
enum di_err responses_receive(struct session *s);

#endif
