/* Receives the holder's answers. */
#ifndef P2PDI_DOWNLOAD_ANSWERS_H
#define P2PDI_DOWNLOAD_ANSWERS_H

#include "session.h"

/*
 * Receives the answer to the oldest request in flight. After an error the connection cannot be
 * used. DI_CLOSED with may_reconnect: the requests that are still in flight can be repeated over a
 * new one.
 */
enum di_err answers_receive(struct session *s) DI_MUST_CHECK;

#endif
