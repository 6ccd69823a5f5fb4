/*
 * Sends requests to the registration servers (RS), with failover between the addresses of each
 * server, and with retries while a server is busy. The servers are numbered from 0, in the user's
 * order. Any thread.
 */
#ifndef P2PDI_JOIN_RS_CLIENT_H
#define P2PDI_JOIN_RS_CLIENT_H

#include "p2pdi/common/client/client.h"
#include "p2pdi/peer/env/env.h"

/* The hint for a server that responds in another protocol, or closes without responding. */
#define RS_BAD_RESPONSE_HINT                                                                       \
    "check --rs, and make sure that any forwarded port or proxy points to a running server; if "   \
    "the server uses the legacy "                                                                  \
    "protocol, pass --classic"
/* The hint for a server that does not respond in time. */
#define RS_SILENT_HINT                                                                             \
    "check --rs and your network connection; if the server uses the legacy protocol, pass "        \
    "--classic"

struct rs_client;

/* The client's callbacks, which are called on any thread, with no lock held. */
struct rs_events {
    /* Adds this peer's cookie for the server to the request, if the peer has one. */
    void (*add_identity)(void *arg, size_t server, struct wire_request *request);
    void (*on_no_response)(void *arg,
                           size_t server); /* one of the server's addresses did not respond */
    void *arg;
};

enum di_err rs_client_new(struct peer_env *env, struct rs_client **out);
/* Sets the callbacks. Call this before the first rs_call. */
void rs_client_set_events(struct rs_client *c, const struct rs_events *events);
void rs_client_free(struct rs_client *c);
/* Returns how many servers the user has named, but at least 1. */
size_t rs_client_server_count(const struct rs_client *c);
/* Returns the slot in which this peer stores its cookie for the server (state/state.h). */
unsigned rs_client_cookie_slot(const struct rs_client *c, size_t server);
/*
 * Sends the request with this peer's cookie and port. Retries while the server responds with 503 or
 * 429, and returns DI_BUSY if that lasts until the deadline. Any other error is that of the last
 * address tried.
 */
enum di_err rs_call(struct rs_client *c, size_t server, struct wire_request *request,
                    const struct call_limits *limits, struct reply *out);
/*
 * Returns the server's address that responded last, or else its first address. Sets *silent if the
 * last call got no response.
 */
struct addr rs_client_address(struct rs_client *c, size_t server, bool *silent);
/* Did the server respond to the last call? */
bool rs_client_is_responsive(struct rs_client *c, size_t server);

/*
 * The combined state of all servers. Before its first call, a server is neither responsive nor
 * silent.
 */
struct rs_survey {
    bool has_address;       /* at least one server has a resolved address */
    bool is_any_responsive; /* some server responded to its last call */
    bool are_all_silent;    /* no server responded to its last call */
};
struct rs_survey rs_client_survey(struct rs_client *c);

/* Writes the server's address to `out`, or its host name if that does not resolve. */
void rs_client_name(struct rs_client *c, size_t server, char *out, size_t size);

/*
 * Describes why the last call to the server failed. If that call got a response, uses `refusal`
 * instead: the caller's reason for rejecting the server's responses, or DI_OK.
 */
void rs_client_describe_error(struct rs_client *c, size_t server, enum di_err refusal,
                              struct rs_error *out);
/* Reports `err` as a failure of all servers, unless it is DI_OK or DI_CANCELLED. Returns `err`. */
enum di_err rs_report_error(struct rs_client *c, const char *what, enum di_err err);
/* Works like rs_report_error, but names only one server. */
enum di_err rs_report_server_error(struct rs_client *c, size_t server, const char *what,
                                   enum di_err err);
/*
 * Marks the servers connected in `kept` (reply_detach) as responsive. Takes ownership of the
 * high-latency connections, removing them from `kept`, to reuse them for later requests.
 * Returns whether every server has responded.
 */
bool rs_client_adopt_connections(struct rs_client *c, struct client *kept[PEER_RS_MAX]);

#endif
