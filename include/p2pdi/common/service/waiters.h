/*
 * Pending long polls: requests on parked connections that wait for a change or their deadline. A
 * connection has at most one.
 */
#ifndef P2PDI_SERVICE_WAITERS_H
#define P2PDI_SERVICE_WAITERS_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/server/server.h"

#include <stddef.h>
#include <stdint.h>

struct waiters;
enum di_err waiters_new(struct waiters **out);
/* Also frees any pending requests. */
void waiters_free(struct waiters *w);
/* Are there no pending requests? Any thread. */
bool waiters_is_empty(const struct waiters *w);
/*
 * Adds a long poll. A worker calls this right after server_conn_park. On success it takes ownership
 * of `request`, which must be on the heap. Fails with DI_LIMIT or DI_NOMEM.
 */
enum di_err waiters_add(struct waiters *w, struct server_token token, int64_t deadline_us,
                        void *request);
/* Drops the request of a closed connection. The listener calls this from its `dropped` callback. */
void waiters_drop(struct waiters *w, struct server_token token);
/*
 * Calls visit for each pending request, with `expired` set if its deadline has passed. visit
 * returns true if it has responded through server_respond; otherwise the request keeps waiting. The
 * listener calls this from its `tick` callback.
 */
void waiters_walk(struct waiters *w, int64_t now_us,
                  bool (*visit)(void *arg, struct server_token token, void *request, bool expired),
                  void *arg);

#endif
