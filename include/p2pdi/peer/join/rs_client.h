/*
 * Sends requests to the registration servers: tries the addresses of each in turn, and waits while
 * it is busy. The servers are numbered from 0, in the user's order. Any thread.
 */
#ifndef P2PDI_JOIN_RS_CLIENT_H
#define P2PDI_JOIN_RS_CLIENT_H

#include "p2pdi/common/client/client.h"
#include "p2pdi/peer/env/env.h"

#include <stdbool.h>

/* The hint if a server answers in another form, or closes the connection without an answer. */
#define RS_STRANGE_HINT "check --rs; a server of the original experiment needs --classic"
/* The hint if no answer comes. */
#define RS_SILENT_HINT                                                                             \
    "check --rs and the network; a server of the original experiment needs --classic"

struct rs_client;

/* Called by any thread, without a lock. */
struct rs_events {
    /* Sets the cookie for that server, if there is one. */
    void (*sign)(void *arg, size_t server, struct wire_request *request);
    void (*silent)(void *arg, size_t server); /* an address did not answer */
    void *arg;
};

enum di_err rs_client_new(struct peer_env *env, struct rs_client **out) DI_MUST_CHECK;
/* To be called before the first rs_call. */
void rs_client_set_events(struct rs_client *c, const struct rs_events *events);
void rs_client_free(struct rs_client *c);
/* How many servers the user named, at least 1. */
size_t rs_client_count(const struct rs_client *c);
/* Which of its cookies this peer shows to that server (state/state.h). */
unsigned rs_client_place(const struct rs_client *c, size_t server);
/*
 * Sends the request with this peer's cookie and port. Tries again while the RS answers 503 or 429.
 * DI_BUSY: it did until the deadline. Any other error is that of the last address tried.
 */
enum di_err rs_call(struct rs_client *c, size_t server, struct wire_request *request,
                    const struct call_limits *limits, struct reply *out) DI_MUST_CHECK;
/* The address that answered last, else the first one. *silent: the last call had no answer. */
struct addr rs_client_address(struct rs_client *c, size_t server, bool *silent);
/* Has it answered, and not been silent since? */
bool rs_client_is_heard(struct rs_client *c, size_t server);
/* Writes its address, or its name if that does not resolve. */
void rs_client_name(struct rs_client *c, size_t server, char *out, size_t size);
/* Reports err as an event, unless it is DI_OK or DI_CANCELLED. Returns err. */
enum di_err rs_report(struct rs_client *c, const char *what, enum di_err err);
/* The same about one of several servers. */
enum di_err rs_report_one(struct rs_client *c, size_t server, const char *what, enum di_err err);
/*
 * Notes that these connections (reply_detach) have brought answers. Takes those to far servers, for
 * REGISTER and LEAVE. Returns whether each server had one.
 */
bool rs_client_adopt(struct rs_client *c, struct client *kept[PEER_RS_MAX]);

#endif
