/*
 * The registration with one server, as a state machine: which request to send, and when. Pure: the
 * time and all other inputs are arguments. Only these functions change a struct lease.
 *
 * Any thread may report an event with lease_on_*. The server's thread waits for lease_due_us, and
 * then calls lease_begin_request, sends the request, and calls lease_end_request.
 */
#ifndef P2PDI_JOIN_LEASE_H
#define P2PDI_JOIN_LEASE_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/random.h"

/*
 * The maximum backoff, before jitter. It ensures that all peers contact a restarted server within
 * 60 s.
 */
#define LEASE_BACKOFF_MAX_US (40 * CLOCK_US_PER_S)

/* What a waiting caller requires. Each value implies the lower ones. */
enum lease_target {
    TARGET_NONE,
    TARGET_LISTED,    /* register or leave, according to is_wanted */
    TARGET_RENEWED,   /* also renew the registration */
    TARGET_REREGISTER /* send a new REGISTER, even if this peer is registered */
};

struct lease {
    bool is_wanted;           /* the user wants this peer to be registered */
    enum lease_target target; /* the strongest among the callers that await the next request */

    /* The server lists this peer, as far as we know. After a failed LEAVE, the record must expire. */
    bool is_registered;
    struct addr source; /* the address that the server knows this machine by; all zero: unknown */
    uint32_t ttl_s;     /* counts from renewed_at_us */
    int64_t renewed_at_us; /* the last response that renewed the registration */

    /* Each reason for a request has its own time, which is INT64_MAX if it does not apply. */
    int64_t renew_at_us;   /* the TTL is running down; each renewal postpones this */
    int64_t recheck_at_us; /* the server was silent; any renewal cancels this */
    int64_t update_at_us;  /* our documents or our tunnel setting have changed */
    int64_t owed_at_us;    /* the record or the tether may be wrong; only a request settles this */

    int64_t backoff_us;       /* the pause before the next try; 0 if the last try succeeded */
    enum di_err last_error;   /* why the last try failed; DI_OK after a success */
    bool has_network_changed; /* since the last request began */
    struct prng prng;
};

void lease_init(struct lease *l, uint64_t seed);

/* ---- events ---------------------------------------------------------------------------------- */

void lease_on_user_choice(struct lease *l, bool is_wanted);
void lease_on_caller(struct lease *l, enum lease_target target);
/* The server must learn of a change in our documents or our tunnel setting, at at_us. */
void lease_on_update(struct lease *l, int64_t at_us);
/*
 * The network has changed, or the machine has woken. `source` is the address from which it now
 * reaches the server, or all zero. Returns whether a request in flight must be cancelled, because
 * its response may go to the old address.
 */
bool lease_on_network_changed(struct lease *l, const struct addr *source, bool woke,
                              int64_t now_us);
/* The server has not responded to a request of any thread. */
void lease_on_silence(struct lease *l, int64_t now_us);
/* The tether has closed. It is reopened sooner if other peers need tunnels to this one. */
void lease_on_tether_lost(struct lease *l, bool needs_tunnels, int64_t now_us);
/* The server has accepted a REGISTER. */
void lease_on_registered(struct lease *l, uint32_t ttl_s, int64_t now_us);
/*
 * The response to a KEEP-ALIVE or PQUERY that was sent at asked_us states our TTL. 0 means that our
 * record is inactive or has another port. Returns whether the registration is renewed.
 */
bool lease_on_ttl(struct lease *l, uint32_t ttl_s, int64_t asked_us, int64_t now_us);
/* The server has accepted a LEAVE, or reports that it does not list this peer. */
void lease_on_unlisted(struct lease *l);

/* ---- requests -------------------------------------------------------------------------------- */

enum lease_method { LEASE_NOTHING, LEASE_REGISTER, LEASE_KEEP_ALIVE, LEASE_LEAVE };

struct lease_request {
    enum lease_method method;
    enum lease_target target; /* what the callers of this request require */
    struct addr source;
};

/* Returns when the next request is due: 0 if a caller is waiting, INT64_MAX if none is planned. */
int64_t lease_due_us(const struct lease *l);
/* Chooses the request to send from the address `source`. */
struct lease_request lease_begin_request(struct lease *l, const struct addr *source,
                                         int64_t now_us);
/*
 * Records the result of the request, and plans a retry after a failure; with is_urgent, the backoff
 * does not grow. Returns false if the network has changed under the request, which is then repeated
 * for the same callers.
 */
bool lease_end_request(struct lease *l, const struct lease_request *q, enum di_err err,
                       bool is_urgent, int64_t now_us);

#endif
