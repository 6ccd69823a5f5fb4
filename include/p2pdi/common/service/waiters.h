/*
 * Long polls: requests on parked connections that wait for news or their deadline; one a
 * connection.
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
/* Worker, right after net_conn_park. Takes request (heap memory), but not if it fails. DI_LIMIT. */
enum di_err waiters_add(struct waiters *w, struct net_token token, int64_t deadline_us,
                        void *request) DI_MUST_CHECK;
/* Listener (dropped callback). Forgets the request of a connection that is gone. */
void waiters_drop(struct waiters *w, struct net_token token);
/*
 * Listener (tick callback). Calls visit for each request that waits. True: visit has answered it
 * by net_server_answer. False: it waits on. expired: its deadline has come.
 */
void waiters_walk(struct waiters *w, int64_t now_us,
                  bool (*visit)(void *arg, struct net_token token, void *request, bool expired),
                  void *arg);

#endif
