/*
 * Keeps the long polls: requests on parked connections that wait for a change or their deadline. A
 * connection has at most one.
 */
#ifndef P2PDI_SERVICE_WAITERS_H
#define P2PDI_SERVICE_WAITERS_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/server/server.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct waiters;
enum di_err waiters_new(struct waiters **out) DI_MUST_CHECK;
/* Frees the requests that still wait, too. */
void waiters_free(struct waiters *w);
/* Any thread. Does no request wait? */
bool waiters_is_empty(const struct waiters *w);
/*
 * Adds a long poll. A worker calls this right after server_conn_park. On success it takes `request`,
 * which is heap memory. DI_LIMIT, DI_NOMEM.
 */
enum di_err waiters_add(struct waiters *w, struct server_token token, int64_t deadline_us,
                        void *request) DI_MUST_CHECK;
/*
 * Forgets the request of a closed connection. The listener calls this from the callback `dropped`.
 */
void waiters_drop(struct waiters *w, struct server_token token);
/*
 * Calls visit for each waiting request; expired: its deadline has come. visit returns true if it
 * has answered by server_respond; else the request keeps waiting. The listener calls this from
 * the callback `tick`.
 */
void waiters_walk(struct waiters *w, int64_t now_us,
                  bool (*visit)(void *arg, struct server_token token, void *request, bool expired),
                  void *arg);

#endif
