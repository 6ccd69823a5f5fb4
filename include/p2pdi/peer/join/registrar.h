/*
 * This peer's registration with each RS that the user named: registers, renews, registers again
 * after an outage, leaves. Any thread. The threads "registrar" do what is due by themselves.
 */
#ifndef P2PDI_JOIN_REGISTRAR_H
#define P2PDI_JOIN_REGISTRAR_H

#include "p2pdi/common/client/client.h"
#include "p2pdi/common/wire/message.h"
#include "p2pdi/common/wire/rows.h"
#include "p2pdi/peer/env/env.h"

#include <stdbool.h>
#include <stdint.h>

/*
 * About so long after registering, the peer sends a KEEP-ALIVE that makes its tether. Without a tether, a
 * copy of this machine could take this peer's record.
 */
#define REGISTRAR_TETHER_US INT64_C(20000)

struct registrar;
struct rs_client;

struct registration {
    bool registered;
    uint32_t peer_id;
    uint32_t ttl_s; /* what is left of it */
    enum wire_reachable reachable;
    bool allows_tunnels, gives;         /* its owner has agreed; this server has, too */
    char rs_version[WIRE_VERSION_SIZE]; /* of the RS's program; empty: unknown */
};

/* Called by any thread, without a lock. */
struct join_events {
    void (*numbered)(void *arg);                     /* an RS gave this peer another peer id */
    void (*write_holds)(void *arg, struct buf *out); /* the field Holds, if any; may be NULL */
    void *arg;
};

enum di_err registrar_new(struct peer_env *env, struct rs_client *rs,
                          const struct join_events *events, struct registrar **out) DI_MUST_CHECK;
enum di_err registrar_start(struct registrar *r) DI_MUST_CHECK;
/* Lets this peer give through tunnels, or closes them. Does not wait. Returns why it cannot, or NULL. */
const char *registrar_allow_tunnels(struct registrar *r, bool allows);
/* Sends LEAVE where this peer is registered, and ends the threads. */
void registrar_stop(struct registrar *r);
void registrar_free(struct registrar *r);

/*
 * These wait at most timeout_us, and report failures (see peer_register in peer.h). All servers are
 * asked at the same time. One that answers is enough: the others get a moment more, and what they
 * answer later counts as well.
 */
enum di_err registrar_register(struct registrar *r, int64_t timeout_us) DI_MUST_CHECK;
enum di_err registrar_leave(struct registrar *r, int64_t timeout_us) DI_MUST_CHECK;
enum di_err registrar_keepalive(struct registrar *r, int64_t timeout_us) DI_MUST_CHECK;
/* Lets the threads register while the caller goes on. registrar_await returns the result. */
void registrar_begin(struct registrar *r);
enum di_err registrar_await(struct registrar *r, int64_t deadline_us) DI_MUST_CHECK;

/* The library has changed. The servers get the new Holds value within seconds. */
void registrar_on_library_changed(struct registrar *r);

/* With any server? */
bool registrar_is_registered(struct registrar *r);
/* With the first server that has this peer, else with the first. */
struct registration registrar_look(struct registrar *r);
struct registration registrar_look_at(struct registrar *r, size_t server);
/* Wakes all callers that wait, once a stop was requested. */
void registrar_wake(struct registrar *r);

/* ---- the servers' lists of peers (peer_lists.c) ---------------------------------------------- */

/* One list of the active peers that the servers know. */
struct merged_list {
    struct wire_peer_row *rows; /* on the heap; each peer once */
    size_t count;
    uint64_t number; /* a later list has a higher one */
    uint64_t active; /* active peers, at least */
    bool is_sample;  /* the rows are some of them */
    bool is_partial; /* a server that is probably not down has yet to answer */
};
/*
 * Asks all servers at once, and takes what the first ones answer, as above. A server that has more
 * than limit peers gives a random sample of so many. With limit 0 all give the whole list, and get
 * more time for it. So they do if limits has a stake.
 *
 * With wait_s in limits it first waits until a server has news. If there are several servers, the
 * first answer wakes the waker. With the waker that ends the peer it does not wait for news then.
 */
enum di_err registrar_ask_lists(struct registrar *r, uint64_t limit,
                                const struct call_limits *limits, struct merged_list *out)
    DI_MUST_CHECK;
struct unheard_server {
    char name[PEER_RS_NAME_SIZE];
    enum di_err why;
    bool hangs; /* it accepts connections */
};
/* Of several servers, lists those that fail or that the last merged list lacks. Returns how many. */
size_t registrar_unheard(struct registrar *r, struct unheard_server out[PEER_RS_MAX]);
/* The next call waits for each server that is up, and gets true TTLs: a renewal is no news. */
void registrar_want_whole_lists(struct registrar *r);
/* Tells how many dead peers the last list has left out, and the address of one. */
size_t registrar_dead(struct registrar *r, struct addr *one);
/* Copies the column Holds of the peer with that address and tunnel tag. false: no server has one. */
bool registrar_holds(struct registrar *r, const struct addr *peer, uint64_t tag,
                     char out[WIRE_HOLDS_MAX + 1]);
/*
 * Asks each server that has answered last time for the Holds values of all its peers, and waits for
 * the answers. Calls visit for each row that has a value. A server that fails adds no rows.
 */
typedef void registrar_holds_fn(void *arg, const struct wire_peer_row *row, struct slice holds);
void registrar_ask_holds(struct registrar *r, registrar_holds_fn *visit, void *arg);
/* Does a server's row mean the peer with that address and tunnel tag? */
bool registrar_is_row_of(const struct wire_peer_row *row, const struct addr *peer, uint64_t tag);
/* Does a server list that peer as dead, and none as living? */
bool registrar_names_dead(struct registrar *r, const struct addr *peer);
/* Makes the next request to each server ask for its list, not for the changes. */
void registrar_forget_versions(struct registrar *r);
/* Does a server list that peer, in an answer that has come since then? */
bool registrar_names(struct registrar *r, const struct wire_peer_row *peer, int64_t since_us);
/*
 * Leaves each peer once, of rows that several servers gave, one server after another. Ids differ
 * afterwards: peers that had the same at different servers get new ones. Returns how many are left.
 */
size_t registrar_merge_rows(struct wire_peer_row *rows, size_t count);

#endif
