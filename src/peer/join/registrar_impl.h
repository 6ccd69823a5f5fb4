/*
 * Declares the state of this peer's registrations and of the servers' lists. Only the following
 * files include this header, and each calls only those below it:
 *
 *   peer_lists.c  the peers that the servers list
 *   newcomers.c   since when they are listed
 *   ask_holds.c   what these peers hold
 *   registrar.c   what users ask for
 *   membership.c  the thread that keeps this peer registered with one server
 *   rs_request.c    one message to a server, and what its answer changes
 */
#ifndef P2PDI_JOIN_REGISTRAR_IMPL_H
#define P2PDI_JOIN_REGISTRAR_IMPL_H

#include "p2pdi/common/base/random.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/client/client.h"
#include "p2pdi/common/index/changes.h"
#include "p2pdi/common/net/monitor.h"
#include "p2pdi/peer/join/registrar.h"

struct roster_rows {
    struct wire_peer_row *list; /* each row owns its string `holds` */
    size_t count, cap;
};

#define ROSTER_LEFT_MAX 64

/* The peers that one server lists (peer_lists.c). Guarded by the registrar's lock. */
struct roster {
    struct roster_rows rows;
    int64_t aged_us;                    /* the time from which the rows' TTLs count */
    int64_t heard_us;                   /* when the server last answered a PQUERY */
    bool is_sample;                     /* the rows are only a random sample of the active peers */
    uint64_t active;                    /* number of active peers, without the dead ones */
    uint64_t dead_unsent;               /* dead peers for which a sample had no room */
    char version[CHANGES_VERSION_SIZE]; /* the list's version; if empty, we ask for a whole list */
    uint32_t left[ROSTER_LEFT_MAX];     /* a ring with the ids of the peers that have left last */
    size_t left_count;

    /* The fields below are used only with several servers, which are asked in parallel. */
    struct thread thread; /* asks the server for its list of peers */
    struct call_limits limits;
    uint64_t limit; /* the most peers to ask for, as a random sample; 0 for all */
    bool is_running;
    int64_t asked_us;       /* when the last request for the list began */
    bool is_overdue;        /* a caller that needed this server's answer has stopped waiting */
    enum di_err err;        /* the result of the last request for the list */
    enum di_err merged_err; /* why the last merged list lacks this server's answer, or DI_OK */
};

/* What a caller asks of the thread for one server. Each value includes the lower ones. */
enum target {
    TARGET_NONE,
    TARGET_LISTED,  /* be registered, or have left, whichever the user wants */
    TARGET_RENEWED, /* also have the server confirm the registration */
    TARGET_ANEW     /* send a new REGISTER, even if this peer is registered */
};

/*
 * The registration with one server. Its own thread sends the requests, so a server that hangs
 * delays no other. Two flags decide what that thread does at due_us:
 *
 *   wanted  registered
 *   no      no          nothing: the state at the start and after leaving
 *   yes     no          it registers; after a failure it tries again, later each time
 *   yes     yes         it renews the registration
 *   no      yes         nothing: if leaving failed, the RS's record runs out
 */
struct membership {
    struct registrar *registrar;
    size_t server; /* the server's index in the user's list (rs_client.h) */
    struct thread thread;
    struct rtt rtt;

    /* Guarded by the registrar's lock. */
    bool registered;        /* the RS lists this peer, as far as is known here */
    int64_t due_us;         /* when the thread renews the registration, or tries again */
    uint64_t requests_made; /* how many requests callers have made to the thread */
    uint64_t requests_done; /* how many of the callers' requests the thread has finished */
    enum di_err result;     /* the result of the last finished request */
    uint64_t last_reported; /* sequence number of the last request whose result the user was told */
    /* The strongest action among the pending requests: be listed, renew, or register anew. */
    enum target target;
    int64_t deadline_us; /* the latest deadline of the pending requests */
    int64_t expected_us; /* when the pending requests should be done, unless the server hangs */
    unsigned callers;    /* how many callers wait; one of them emits `event` */
    bool has_event;
    struct peer_event event;

    bool has_cookie;
    bool is_cookie_shared; /* the cookie is an old release's, and may belong to another server */
    uint64_t cookie;
    uint32_t peer_id, ttl_s;
    enum wire_reachable reachable;
    bool serves_by_tunnel; /* the server has agreed to relay tunnels to this peer */
    uint16_t alias; /* the port under which the server lists us if ours was taken; otherwise 0 */
    uint16_t tried_alias; /* the alias that the current REGISTER asks for; 0 for our real port */
    char rs_version[WIRE_VERSION_SIZE];
    int64_t renewed_us; /* when the TTL started */
    /*
     * When to tell the server that our documents or our consent to tunnels have changed. INT64_MAX
     * if nothing has changed.
     */
    int64_t announce_due_us;

    int64_t backoff_us;      /* the pause before the next try; 0 if the last try succeeded */
    enum di_err failure;     /* why the last try failed; DI_OK after a success */
    bool is_outage_reported; /* the user was told of the current outage of this server */

    /*
     * An idle connection that the server keeps open while it runs and lists this peer, or NULL.
     * When it closes, we know that the registration may be gone. Only this server's thread uses
     * it.
     */
    struct client *tether;
    struct net_waker *waker; /* cancels the thread's requests, and its wait on `tether` */
    bool has_tether; /* the thread is blocked on the connection `tether`; guarded by the lock */
    bool is_rung;    /* the server announces tunnels on the connection `tether` */
    int64_t rung_us; /* when the server last announced a tunnel; 0 if never */
    /* When to open the standing connection to the server. INT64_MAX: with the next renewal. */
    int64_t tether_due_us;

    /* This machine's address at the last registration or renewal; all zero before the first. */
    struct addr source;
    bool is_changed; /* the network has changed since the thread's current request began */

    bool leaving;     /* the peer is stopping, and the thread sends the last LEAVE */
    bool is_finished; /* the thread has tried its last LEAVE, if any, and ends */

    struct roster roster;
};

struct registrar {
    struct peer_env *env;
    struct rs_client *rs;
    struct join_events events;
    struct net_monitor *monitor; /* NULL if the system does not report network changes */
    char run_id[24]; /* a random number, as text, that identifies this process in Nonce */

    struct lock lock; /* guards all below; never held while waiting for a server */
    struct cond changed;
    bool wanted;    /* the user wants this peer to be registered */
    bool tunnels;   /* the user lets others download from this peer through tunnels */
    bool stop;      /* tells the threads to end */
    bool wants_all; /* the next registrar_ask_lists waits for all servers */
    uint64_t lists; /* how many merged lists of peers were made so far */
    size_t dead;    /* how many dead peers the last merged list has left out */
    struct addr one_dead;
    struct prng prng;
    size_t count;
    struct membership memberships[]; /* one for each server */
};

/* ---- newcomers.c ----------------------------------------------------------------------------- */

/* Sets last_absent_us in the rows of an answer. Call this before the answer changes the roster. */
void registrar_note_newcomers_locked(struct roster *l, struct roster_rows *answer, bool is_delta);

/* ---- registrar.c ----------------------------------------------------------------------------- */

void registrar_free_rows(struct roster_rows *rows);

/* The state of a request that went to all servers. */
struct progress {
    size_t succeeded;      /* servers that have answered with success */
    size_t pending;        /* servers whose answer is outstanding */
    size_t likely;         /* servers whose outstanding answer will probably still come */
    int64_t expected_us;   /* by when the outstanding answers are expected, or 0 */
    int64_t extra_us;      /* extra time for the round trips to the farthest outstanding server */
    enum di_err first_err; /* the error of the first server that has failed, or DI_OK */
};
/*
 * Waits for the next server's answer, and returns false once the wait is over. After one success,
 * servers that will probably answer get a moment more, and at least until p->expected_us. The
 * caller sets *first_success_us to 0 before the first call.
 */
bool registrar_wait_more_locked(struct registrar *r, const struct progress *p,
                                int64_t *first_success_us, int64_t deadline_us);
/*
 * Applies our own TTL from the answer to a PQUERY that was sent at asked_us (PROTOCOL.md "PQUERY").
 * A ttl_s of 0 means that our record is inactive or has another port. The thread then registers
 * again, if the user wants that.
 */
void registrar_on_listed(struct membership *m, uint32_t ttl_s, int64_t asked_us);
/* Waits until the server lists this peer. Returns at once if the user does not want to register. */
enum di_err registrar_await_listed(struct membership *m, int64_t deadline_us) DI_MUST_CHECK;

/* ---- membership.c ---------------------------------------------------------------------------- */

void membership_run(void *arg);
/* Call this when the network has changed, or the machine has woken up. Renews soon if need be. */
void membership_on_changed(struct membership *m, bool woke);

/* ---- rs_request.c ------------------------------------------------------------------------------ */

/*
 * Returns a random time from us / 2 to us * 3 / 2, so that peers that lost the server together do
 * not all return together.
 */
int64_t registrar_jitter_locked(struct registrar *r, int64_t us);
/* Notes that the server has granted ttl_s seconds. Schedules a renewal after about ttl_s / 3. */
void registrar_on_renewed_locked(struct membership *m, uint32_t ttl_s);
/*
 * Notes that the server does not list this peer. The thread registers at once, if that is
 * wanted.
 */
void registrar_on_lapsed_locked(struct membership *m);
/* Does this peer tell that server what it holds? */
bool rs_request_announces_holds(const struct membership *m);
/* Wakes the server's thread and all waiting callers, after the state has changed. */
void membership_wake_locked(struct membership *m);
/*
 * Drops a cookie that the server has refused. The peer loses its id and its history there, so the
 * user is shown `why`, the server's explanation.
 */
void registrar_forget_cookie(struct membership *m, uint64_t cookie, const struct buf *why);

/* Each exchange_* function sends its request and applies the answer. Only m->thread calls them. */
enum di_err rs_request_register(struct membership *m, int64_t deadline_us) DI_MUST_CHECK;
enum di_err rs_request_leave(struct membership *m, int64_t deadline_us) DI_MUST_CHECK;
/*
 * Renews the registration, or registers again if the server does not list this peer. Keeps the
 * connection open in m->tether if the server agrees.
 */
enum di_err rs_request_keepalive(struct membership *m, int64_t deadline_us) DI_MUST_CHECK;

#endif
