/* A connection to a peer or the RS, with a buffer; and whole requests with their answers. */
#ifndef P2PDI_CLIENT_CLIENT_H
#define P2PDI_CLIENT_CLIENT_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/client/pace.h"
#include "p2pdi/common/client/wrong_answers.h"
#include "p2pdi/common/net/stream.h"
#include "p2pdi/common/wire/message.h"

#include <stdbool.h>
#include <stdint.h>

#define PEER_BODY_MAX ((size_t)64 << 20)  /* of a list that this peer receives */
#define PEER_BODY_SHORT ((size_t)2 << 20) /* more than the rows of all RFCs take */

struct sink;

/* How long a request may take nearby. A machine that accepts the connection gets round trips besides. */
struct call_limits {
    int64_t deadline_us;
    int64_t first_us;        /* by then the answer must have begun; 0: by deadline_us */
    struct net_waker *waker; /* ends the call early: DI_CANCELLED. May be NULL */
    unsigned wait_s;         /* of a long poll: how long the server may wait for news */
    int64_t linger_us; /* how long a request that was sent still waits for its answer after that */
    size_t rows_max;   /* of an index: a longer one is not waited for, DI_LIMIT. 0: any */
    /*
     * For an index: a failure does not count against the peer. For lists of peers: a server that
     * was silent last time gets only a moment, whatever the stake.
     */
    bool is_glance;
    bool is_routine;         /* a screen's log only counts the request */
    bool hurries_firewalled; /* a firewalled peer (wire/rows.h) gets only a moment to accept */
    struct rtt *rtt;         /* learns the round trip; NULL: that of the sink */
    enum stake stake; /* of a list of peers: if another server has answered, and this one not */
};

/* One thread at a time. */
struct client;
#define CLIENT_BUFFER ((size_t)256 << 10) /* of a connection for documents */
#define CALL_BUFFER ((size_t)16 << 10)    /* of one for a single call */
enum di_err client_open(struct sink *sink, const struct addr *to, size_t cap,
                        struct net_waker *waker, int64_t deadline_us, struct client **out)
    DI_MUST_CHECK;
/* Receives no faster than the limit allows. NULL: no limit. */
void client_limit(struct client *c, struct net_limit *limit);
void client_close(struct client *c);
const struct addr *client_remote(const struct client *c);
/* NULL for a program of the original. */
struct net_stream *client_stream(const struct client *c);
/* c may be NULL. */
bool client_is_tunnel(const struct client *c);
/* Returns the round trip of connecting; 1 for a program of the original. */
int64_t client_rtt_us(const struct client *c);
/* Returns the deadline, put off by the round trips of one request. */
int64_t client_extend(const struct client *c, int64_t deadline_us);
/* Is it still open, with nothing left to read? */
bool client_is_idle_alive(struct client *c);
/* Sends a message made by wire_request_format. */
enum di_err client_send(struct client *c, const struct buf *message, int64_t deadline_us)
    DI_MUST_CHECK;
/* Sends one request, with the Host of this connection. */
enum di_err client_request(struct client *c, struct wire_request request, int64_t deadline_us)
    DI_MUST_CHECK;
/* Waits for the next answer's head. out's slices are valid until the next call. */
enum di_err client_head(struct client *c, struct wire_response *out, int64_t deadline_us)
    DI_MUST_CHECK;
/* Traces and explains the part of a head that has come, if any. Call it if client_head has waited in vain. */
void client_give_up_head(struct client *c);
/* Waits for the next bytes, at least one and at most max. They are valid until the next call. */
enum di_err client_bytes(struct client *c, uint64_t max, const char **bytes, size_t *len,
                         int64_t deadline_us) DI_MUST_CHECK;
/* Reads len bytes and appends them to out, unless it is NULL. A slow line gets more time (struct pace). */
enum di_err client_read(struct client *c, uint64_t len, struct buf *out, int64_t deadline_us)
    DI_MUST_CHECK;
/* Gets the relayed body that this head announces, before end_us. out is empty, and has the limit. */
enum di_err client_read_relayed(struct client *c, const struct wire_response *head, int64_t end_us,
                                struct buf *out) DI_MUST_CHECK;
/*
 * GET Companion: the empty out gets its bytes, and has the limit for them. The answer must begin before
 * deadline_us, and end before end_us. DI_NOT_FOUND, DI_REMOTE: the peer has refused, and the connection can
 * be used further. DI_MISMATCH: the bytes are not those that it announced. port: where this peer passes on
 * relayed bodies; 0: it takes none.
 */
enum di_err client_companion(struct client *c, const char *name, bool compressed, uint16_t port,
                             int64_t deadline_us, int64_t end_us, struct buf *out) DI_MUST_CHECK;

/* A whole answer. */
struct reply {
    struct client *client; /* head's slices point into its buffer */
    struct wire_response head;
    struct buf body;   /* as it was sent */
    size_t long_bytes; /* what it adds to the long bodies of all threads */
    int64_t rtt_us;    /* see client_rtt_us */
};
/*
 * Connects, sends the request and receives the answer; reply_fini closes the connection. After a failure there is
 * nothing to fini.
 *
 * *kept (kept may be NULL) is a connection to the same address from reply_release or reply_detach, or NULL.
 * The call takes it and uses it if it is still open. DI_CLOSED: the server may have closed it because it was idle.
 *
 * DI_BUSY: with this one, the long bodies of all threads would take more than PEER_BODY_MAX.
 */
enum di_err client_call(struct sink *sink, const struct addr *to,
                        const struct wire_request *request, const struct call_limits *limits,
                        struct client **kept, struct reply *out) DI_MUST_CHECK;
void reply_fini(struct reply *r);
/* The length of the decoded body, or more. */
size_t reply_length(const struct reply *r);
/* Decodes an index in place. DI_PROTOCOL: that fails. DI_LONG_INDEX: it is over max. DI_NOMEM. */
enum di_err reply_decode(struct reply *r, size_t max) DI_MUST_CHECK;
/* Gives the connection to the caller; head's slices are valid as long as it is. NULL: the server closes it. */
struct client *reply_release(struct reply *r);
/* The same, for client_call alone, with any sink. The reply stays valid by itself. */
struct client *reply_detach(struct reply *r);
/* What an unexpected status means: DI_BUSY (429, 503), DI_REMOTE (other 5xx), else DI_PROTOCOL. */
enum di_err reply_fault(const struct reply *r);
/* Returns the same, and explains DI_PROTOCOL to the user. request: its name, such as "PQUERY". */
enum di_err reply_unexpected(const struct reply *r, const struct addr *from, const char *request);

#endif
