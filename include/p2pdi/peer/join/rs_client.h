/*
 * Sends requests to the registration servers (RS), with failover between the addresses of each
 * server, and with retries while a server is busy. The servers are numbered from 0, in the user's
 * order. Any thread.
 */
#ifndef P2PDI_JOIN_RS_CLIENT_H
#define P2PDI_JOIN_RS_CLIENT_H

#include "p2pdi/common/client/client.h"
#include "p2pdi/peer/env/env.h"

#include <stdbool.h>

/* The hint for the user if a server answers in another protocol, or closes without an answer. */
#define RS_STRANGE_HINT                                                                            \
    "check --rs, and make sure that any forwarded port or proxy points to a running server; if "   \
    "the server uses the legacy "                                                                  \
    "protocol, pass --classic"
/* The hint for the user if a server does not answer in time. */
#define RS_SILENT_HINT                                                                             \
    "check --rs and your network connection; if the server uses the legacy protocol, pass "        \
    "--classic"

struct rs_client;

/* Callbacks of the client. Any thread calls them, without holding a lock. */
struct rs_events {
    /* Adds this peer's cookie for the server to the request, if the peer has one. */
    void (*sign)(void *arg, size_t server, struct wire_request *request);
    void (*silent)(void *arg, size_t server); /* one of the server's addresses did not answer */
    void *arg;
};

enum di_err rs_client_new(struct peer_env *env, struct rs_client **out) DI_MUST_CHECK;
/* Sets the callbacks. Call this before the first rs_call. */
void rs_client_set_events(struct rs_client *c, const struct rs_events *events);
void rs_client_free(struct rs_client *c);
/* Returns how many servers the user has named, but at least 1. */
size_t rs_client_count(const struct rs_client *c);
/* Returns the number under which this peer stores its cookie for the server (state/state.h). */
unsigned rs_client_place(const struct rs_client *c, size_t server);
/*
 * Sends the request with this peer's cookie and port. Tries again while the server answers 503 or
 * 429. DI_BUSY: the server stayed busy until the deadline. Any other error is that of the last
 * address tried.
 */
enum di_err rs_call(struct rs_client *c, size_t server, struct wire_request *request,
                    const struct call_limits *limits, struct reply *out) DI_MUST_CHECK;
/*
 * Returns the server's address that answered last, or else its first address. Sets *silent if the
 * last call got no answer.
 */
struct addr rs_client_address(struct rs_client *c, size_t server, bool *silent);
/* Did the server answer the last call? */
bool rs_client_is_heard(struct rs_client *c, size_t server);

/* The state of all servers together. Before its first call, a server is neither heard nor silent. */
struct rs_survey {
    bool has_address;    /* some server has an address; a host name may not have resolved */
    bool is_any_heard;   /* some server has answered its last call */
    bool are_all_silent; /* each server has left its last call unanswered */
};
struct rs_survey rs_client_survey(struct rs_client *c);

/* Writes the server's address to `out`, or its host name if that does not resolve. */
void rs_client_name(struct rs_client *c, size_t server, char *out, size_t size);

/*
 * Describes why the last call to the server failed. If that call got a response, uses `refusal`
 * instead: the caller's reason for rejecting the server's responses, or DI_OK.
 */
void rs_client_error(struct rs_client *c, size_t server, enum di_err refusal, struct rs_error *out);
/* Reports `err` as a failure of all servers, unless it is DI_OK or DI_CANCELLED. Returns `err`. */
enum di_err rs_report(struct rs_client *c, const char *what, enum di_err err);
/* Works like rs_report, but names only one server. */
enum di_err rs_report_one(struct rs_client *c, size_t server, const char *what, enum di_err err);
/*
 * Notes that the servers have already answered on the connections in `kept` (reply_detach). Takes
 * the connections with a long round trip out of `kept`, to reuse them for REGISTER and LEAVE.
 * Returns whether every server has answered.
 */
bool rs_client_adopt(struct rs_client *c, struct client *kept[PEER_RS_MAX]);

#endif
