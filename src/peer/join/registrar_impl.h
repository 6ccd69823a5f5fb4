/*
 * This peer's registrations and the servers' lists, for the files that work on them. Only these
 * include this; each calls only those below it:
 *
 *   peer_lists.c  the peers that the servers list
 *   ask_holds.c   what these peers hold
 *   registrar.c   what users ask for
 *   membership.c  the thread that keeps this peer registered with one server
 *   exchange.c    one message to a server, and what its answer changes
 */
#ifndef P2PDI_JOIN_REGISTRAR_IMPL_H
#define P2PDI_JOIN_REGISTRAR_IMPL_H

#include "p2pdi/common/base/random.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/client/client.h"
#include "p2pdi/common/index/changes.h"
#include "p2pdi/common/net/monitor.h"
#include "p2pdi/peer/join/registrar.h"

struct rows {
    struct wire_peer_row *list; /* each owns its holds */
    size_t count, cap;
};

/* The peers that one server lists (peer_lists.c). Guarded by the registrar's lock. */
struct roster {
    struct rows rows;
    int64_t aged_us;                    /* the rows say what is left of TTLs at that time */
    int64_t heard_us;                   /* when the last answer came */
    bool is_sample;                     /* the rows are some of the active peers */
    uint64_t active;                    /* active peers, without the dead */
    uint64_t dead_unsent;               /* dead peers for which a sample had no room */
    char version[CHANGES_VERSION_SIZE]; /* empty: the next answer is a whole list */

    /* Of one of several servers. */
    struct thread thread; /* asks the server */
    struct call_limits limits;
    uint64_t limit; /* asks for a random sample of so many peers if there are more; 0: for all */
    bool is_running;
    int64_t asked_us;       /* when the thread began */
    bool is_overdue;        /* a caller with a stake has gone on without its answer */
    enum di_err err;        /* how it ended last time */
    enum di_err merged_err; /* why the last merged list lacks this server's answer, or DI_OK */
};

/* What a caller may want of a thread at once. Each includes those before it. */
enum target {
    TARGET_NONE,
    TARGET_LISTED,  /* the peer is registered; or has left, if the user does not want that */
    TARGET_RENEWED, /* the RS has confirmed it since then */
    TARGET_ANEW     /* by a new REGISTER */
};

/*
 * The registration with one server. A thread of its own does all that changes it, so a server that
 * hangs delays no other. Two facts decide what it does next, at due_us:
 *
 *   wanted  registered
 *   no      no          nothing: the state at the start and after leaving
 *   yes     no          it registers; after a failure it tries again, later each time
 *   yes     yes         it renews the registration
 *   no      yes         nothing: if leaving failed, the RS's record runs out
 */
struct membership {
    struct registrar *all;
    size_t server; /* its number (rs_client.h) */
    struct thread thread;
    struct rtt rtt;

    /* Guarded by the registrar's lock. */
    bool registered;     /* the RS lists this peer, as far as is known here */
    int64_t due_us;      /* when the thread renews the registration, or tries again */
    uint64_t asked;      /* how many requests callers made, */
    uint64_t answered;   /* and how many of them the thread has dealt with */
    enum di_err result;  /* of the last one that it dealt with */
    uint64_t told;       /* the last request whose result the user was told */
    enum target target;  /* the greatest of the others, */
    int64_t deadline_us; /* how long a caller waits for it, */
    int64_t prompt_us;   /* and when it is done unless the server hangs */
    unsigned callers;    /* report the next event in their own threads: */
    bool has_news;
    struct peer_event news;

    bool has_cookie;
    bool is_shared; /* the cookie may be that of another server: see load_cookie */
    uint64_t cookie;
    uint32_t peer_id, ttl_s;
    enum wire_reachable reachable;
    bool gives; /* through tunnels: the RS has agreed to that */
    uint16_t alias,
        tried; /* its Port there if its own was taken, and that of REGISTER; 0: its own */
    char rs_version[WIRE_VERSION_SIZE];
    int64_t renewed_us; /* when the TTL started */
    int64_t holds_us;   /* when it tells a new Holds or Tunnel; INT64_MAX: nothing has changed */

    int64_t backoff_us; /* before the next try; 0: the last one succeeded */
    bool reported;      /* the user knows of the outage: it is reported once */

    /*
     * The thread's own. A connection that the RS leaves open while it runs and lists this peer, so
     * that the thread notices when either ends. NULL: none.
     */
    struct client *tether;
    struct net_waker *waker; /* ends the thread's calls, and its wait for the tether's end */
    bool has_tether;         /* the thread waits there; guarded by the lock */
    bool is_rung;            /* rings come on the tether */
    int64_t rung_us;         /* the last one; 0: none has come */
    int64_t tether_due_us;   /* when it asks for a tether; INT64_MAX: with the next renewal */

    /* This machine's address when it registered or renewed; all zero: it has not. */
    struct addr source;
    bool is_changed; /* the network has, since the thread began to talk to the RS */

    bool leaving; /* the peer ends: only the last LEAVE is still to be sent, */
    bool is_over; /* and that has been tried */

    struct roster roster;
};

struct registrar {
    struct peer_env *env;
    struct rs_client *rs;
    struct join_events events;
    struct net_monitor *monitor; /* NULL: the system does not tell of changes */
    char run[24];                /* a number that only this run of the peer has, as text */

    struct lock lock; /* guards all below; never held while waiting for a server */
    struct cond changed;
    bool wanted;    /* the user wants this peer to be registered */
    bool tunnels;   /* and lets it give through tunnels */
    bool stop;      /* the threads end */
    bool wants_all; /* the next call for the lists waits for all servers */
    uint64_t lists; /* merged so far (peer_lists.c) */
    size_t dead;    /* see registrar_dead */
    struct addr one_dead;
    struct prng prng;
    size_t count;
    struct membership with[]; /* one for each server */
};

/* ---- registrar.c ----------------------------------------------------------------------------- */

void registrar_free_rows(struct rows *rows);

/* How far the servers are with something that all were asked for. */
struct progress {
    size_t good, busy;
    size_t hopeful;    /* of those that are busy: they have not been silent */
    int64_t prompt_us; /* until then, one that is busy will probably have done it; 0: none */
    int64_t extra_us;  /* what the farthest busy one adds to the deadline */
    enum di_err first; /* failure */
};
/*
 * Waits for the next answer. One server that has answered is enough: the hopeful ones get a moment
 * more, and at least until prompt_us. false: that is over. *good_us: 0 at first.
 */
bool registrar_wait_more_locked(struct registrar *r, const struct progress *p, int64_t *good_us,
                                int64_t deadline_us);
/*
 * What the answer to a PQUERY that was sent at asked_us says of this peer (PROTOCOL.md "PQUERY"):
 * its record lasts ttl_s more seconds. 0: the record is inactive or names another port, so the
 * thread registers again if that is wanted.
 */
void registrar_on_listed(struct membership *m, uint32_t ttl_s, int64_t asked_us);
/* Waits until the server lists this peer, if the user wants that. */
enum di_err registrar_await_listed(struct membership *m, int64_t deadline_us) DI_MUST_CHECK;

/* ---- membership.c ---------------------------------------------------------------------------- */

void membership_run(void *arg);
/* This machine has another address, or woke up. */
void membership_on_changed(struct membership *m, bool woke);

/* ---- exchange.c ------------------------------------------------------------------------------ */

/*
 * A random time from us / 2 to us * 3 / 2, so that peers that lost the RS together do not return
 * together.
 */
int64_t registrar_jitter_locked(struct registrar *r, int64_t us);
/* The RS grants another ttl_s seconds. The thread renews after about a third of them. */
void registrar_on_renewed_locked(struct membership *m, uint32_t ttl_s);
/* The RS does not list this peer. The thread registers it at once if the user wants that. */
void registrar_on_lapsed_locked(struct membership *m);
/* Something changed that the thread or a caller waits for. */
void registrar_tell_locked(struct membership *m);
/*
 * The RS does not know that cookie. The peer loses its number and its history there, so the user is
 * told what the RS says.
 */
void registrar_forget_cookie(struct membership *m, uint64_t cookie, const struct buf *why);

/* One message to the RS, and what its answer changes. Only for the thread. */
enum di_err exchange_register(struct membership *m, int64_t deadline_us) DI_MUST_CHECK;
enum di_err exchange_leave(struct membership *m, int64_t deadline_us) DI_MUST_CHECK;
/*
 * Registers anew if the RS does not list this peer. The thread gets a tether if the RS has one to
 * give.
 */
enum di_err exchange_keepalive(struct membership *m, int64_t deadline_us) DI_MUST_CHECK;

#endif
