/*
 * The registration server's inside, shared by its files only. Each file calls only those below it:
 *
 *   rs.c               builds the rest, and names the handler of each message
 *   pquery.c           PQUERY and its long polls
 *   members.c          REGISTER, LEAVE, KEEP-ALIVE
 *   port_conflict.c    two peers with one address and port
 *   tunnel_requests.c  TUNNEL, and who gives through tunnels
 *   tunnels.c          joins two connections, and copies their bytes
 *   snapshot.c         what a screen shows
 *   peer_list_text.c   the registered peers, as text
 *   page.c             the page for browsers, and the link to the library
 *   peer_metrics.c     asks the peers what that page shows of them
 *   probes.c           finds out whether others can connect to a peer
 *   liveness.c         finds out whether a peer has ended without leaving
 *   clones.c           finds out whether two peers have the same cookie
 *   registry.c         the records, in memory and on disk
 *   tethers.c          the connections by which peers notice that the RS has ended
 *
 * Lock order: registry.lock, that of the tunnels, then those inside store, net and the screen. The cache of lists holds
 * no lock when it calls peer_list_text.c.
 */
#ifndef P2PDI_RS_INTERNAL_H
#define P2PDI_RS_INTERNAL_H

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/quota.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/index/peer_index.h"
#include "p2pdi/common/server/server.h"
#include "p2pdi/common/service/gate.h"
#include "p2pdi/common/service/list_cache.h"
#include "p2pdi/common/service/service.h"
#include "p2pdi/common/system/sockets.h"
#include "p2pdi/common/wire/message.h"
#include "p2pdi/common/wire/rows.h"
#include "p2pdi/rs/records/records.h"
#include "p2pdi/rs/rs.h"

/* ---- probes.c --------------------------------------------------------------------------------- */

struct probes;
enum di_err probes_new(struct probes **out) DI_MUST_CHECK;
/* Answers what still waits, then ends the threads. NULL is fine. */
void probes_free(struct probes *p);
/*
 * Any thread. Calls done once, within a few seconds: from a thread of its own, or at once if too many
 * peers are being asked already. rtt_us is the round trip to that peer, or 0 if the system does not
 * know it. With -1, nobody waits for the result. Such a probe is made only if a thread is free.
 */
void probes_ask(struct probes *p, const struct addr *at, int64_t rtt_us,
                void (*done)(void *arg, enum wire_reachable r), void *arg);
/* The same, but only the peer with that tunnel tag counts as reachable. */
void probes_identify(struct probes *p, const struct addr *at, uint64_t tag, int64_t rtt_us,
                     void (*done)(void *arg, enum wire_reachable r), void *arg);

/* ---- tethers.c -------------------------------------------------------------------------------- */

/* Under the registry's lock. Zero it, and set poller. */
struct tethers {
    struct tether *by_cookie;
    struct tether *to_check; /* closed ones, the earliest check first */
    struct poller *poller;   /* watches the open ones; one thread may wait on it without the lock */
    size_t open;
};
void tethers_free(struct tethers *t);
/* Sets the gauges of /metrics. */
void tethers_count(const struct tethers *t, struct stats_counters *stats);
/*
 * Called by serve(). Makes c the tether of the peer with that cookie, which is listed at that address.
 * run: a number that stands for its process. False: there are too many.
 */
bool tethers_add(struct tethers *t, const struct sha256 *cookie, uint32_t run,
                 const struct addr *at, struct net_conn *c);
/* That process has registered at another address. */
void tethers_move(struct tethers *t, const struct sha256 *cookie, uint32_t run,
                  const struct addr *at);
/*
 * The tether of that cookie if another process than the one at that address holds it; else -1. The
 * caller must not close it.
 */
int tethers_find_other(struct tethers *t, const struct sha256 *cookie, uint32_t run,
                       const struct addr *at);
/* Has the peer of that cookie asked for a tether since it registered? */
bool tethers_has(struct tethers *t, const struct sha256 *cookie);
/* Has its tether closed, and no new one been announced? */
bool tethers_has_closed(struct tethers *t, const struct sha256 *cookie);
/* Has the peer's tether closed within the last few seconds? A proxy may have cut it. */
bool tethers_has_just_closed(struct tethers *t, const struct sha256 *cookie);
/* That peer gives through tunnels. It is rung so often as soon as a new tether is ready. */
void tethers_expect(struct tethers *t, const struct sha256 *cookie, size_t rings);
/* Tells that peer to pick up a tunnel. */
void tethers_ring(struct tethers *t, const struct sha256 *cookie);
/* The peer notices it, if it is there. */
void tethers_cut(struct tethers *t, const struct sha256 *cookie);
/* The same for all that are listed at that address, or would be. */
void tethers_cut_at(struct tethers *t, const struct addr *at);
/* Handles an event of the poller. If the tether has closed, frees its descriptor and plans a check. */
void tethers_on_event(struct tethers *t, uint64_t id, int64_t check_us);
/* Plans a check of a peer whose tether has ended with the last run of the RS. false: no room. */
bool tethers_restore(struct tethers *t, const struct sha256 *cookie, int64_t check_us);
/* Moves the check of a closed tether behind all others. check_us 0: cancels it. */
void tethers_plan_check(struct tethers *t, const struct sha256 *cookie, int64_t check_us);
/* Tells when the earliest check is due, and of which peer. INT64_MAX: none is planned. */
int64_t tethers_next_check(const struct tethers *t, struct sha256 *cookie);

/* ---- registry.c ------------------------------------------------------------------------------ */

/*
 * Called for each record that changed, with the registry's lock held, so that changes come in their
 * order. It is quick and does not call the registry.
 */
typedef void registry_changed_fn(void *arg, const struct peer_record *r);

struct registry {
    struct record_store *store;
    struct stats_counters *stats;
    bool makes_tunnels; /* then a peer that gives through them is never shadowed */

    struct lock lock;
    /* guarded by lock; under it nothing waits: calls of the store queue and return */
    struct peer_index *index;
    registry_changed_fn *changed; /* may be NULL */
    void *changed_arg;
    int64_t clock_ahead_s; /* the wall clock of the stored times is so far ahead of clock_mono_us */
    int64_t swept_s;       /* when old records were last looked for, wall clock */
    bool has_deleted;      /* some of them, which the screen may still show */
    struct tethers tethers;
    bool has_shadowed;               /* registry_is_shadowed_locked was true for some record */
    struct stored_record unsaved[3]; /* what the last change is to store */
    size_t unsaved_count;
};

struct registry_time {
    int64_t mono_us, wall_s;
};

/*
 * Opens the store below the directory and restores the records. records_max 0: the default. why
 * gets a sentence on failure.
 */
enum di_err registry_open(const char *dir, size_t records_max, struct stats_counters *stats,
                          struct registry **out, char why[DI_WHY_SIZE]) DI_MUST_CHECK;
/* Commits what is queued, and closes. Frees after the last registry_on_probed. NULL is fine. */
void registry_close(struct registry *g);
/*
 * Deactivates the records whose time is up, and returns the time. Call it before looking at the
 * index. Monotonic time decides, so that nobody drops off the list when the clock is set.
 */
struct registry_time registry_tick_locked(struct registry *g);
/* Calls changed for each record there is, and from then on for each that changes. */
void registry_watch_locked(struct registry *g, registry_changed_fn *changed, void *arg);

/* The digest that the request's cookie is stored under. DI_NOT_FOUND: it has none. DI_NOMEM. */
enum di_err registry_cookie(const struct wire_request *w, struct sha256 *out) DI_MUST_CHECK;
/*
 * These take a record with the cookie and what the request says, and fill it in as it is
 * afterwards. REGISTER: must_exist: a cookie that is not known is DI_NOT_FOUND. run: of which process.
 * DI_LIMIT: the registry is full. LEAVE: the record stays as it is if the request comes from another port than
 * the record lists: an earlier run of the peer sent it. Port 0: it does not say. DI_NOT_FOUND. Call
 * registry_save_locked after either, before the lock is released.
 */
enum di_err registry_register_locked(struct registry *g, struct peer_record *r, bool must_exist,
                                     uint32_t run) DI_MUST_CHECK;
enum di_err registry_leave_locked(struct registry *g, struct peer_record *r) DI_MUST_CHECK;
/* Keeps in the record whether others can connect to the peer at that address. */
void registry_on_probed(struct registry *g, const struct sha256 *cookie, const struct addr *at,
                        enum wire_reachable reachable);
/* Marks the peer as dead, unless it has sent something since that copy of its record was made. */
bool registry_mark_dead(struct registry *g, const struct peer_record *seen);
/*
 * Queues the change. The store's writer calls durable when it is on disk, or has failed; not if
 * this fails.
 */
enum di_err registry_save_locked(struct registry *g, void (*durable)(void *arg, enum di_err err),
                                 void *arg) DI_MUST_CHECK;
/*
 * TTL 7200 for the owner of the request's cookie; *r is its record. DI_NOT_FOUND: no such cookie,
 * or none sent. DI_CLOSED: the record (filled in) is inactive, or lists another port than the
 * request says, and stays so. The same if it lists another address than from; NULL: any. A record
 * that is shadowed, as below, is fine for its owner.
 */
enum di_err registry_renew(struct registry *g, const struct wire_request *w,
                           const struct addr *from, struct peer_record *r) DI_MUST_CHECK;
/*
 * Does the list have another peer at the address of r, which has been inactive since that one
 * registered? Behind a NAT router two peers may have the same address and port. Only one of them can
 * be reached there. The other one is told that it is registered, or it would register again, and the
 * two would displace each other for ever. from: it must still be at that address. A peer without a
 * tether may have ended.
 */
bool registry_is_shadowed_locked(struct registry *g, const struct peer_record *r,
                                 const struct addr *from);

/* ---- clones.c -------------------------------------------------------------------------------- */

/*
 * r is to be registered by process run. Does another process with its cookie run? Then one of the two
 * machines is a copy of the other. Waits for a second at most, so only workers call it.
 */
bool registry_has_clone(struct registry *g, const struct peer_record *r, uint32_t run);

/* ---- liveness.c ------------------------------------------------------------------------------ */

struct liveness;
/* interval_us 0: the default. */
enum di_err liveness_new(struct rs *rs, int64_t interval_us, struct liveness **out) DI_MUST_CHECK;
/* Plans a check of each peer that an earlier run had reached. Call it once the server runs. */
void liveness_resume(struct liveness *l);
/* Worker. Starts the thread, unless it runs. */
void liveness_start(struct liveness *l);
/* Call it after the server has stopped. NULL is fine. */
void liveness_free(struct liveness *l);

/* ---- tunnels.c ------------------------------------------------------------------------------- */

struct tunnels;
/* rate: bytes a second for all together; 0: no limit. */
enum di_err tunnels_new(struct rs *rs, size_t max, uint64_t rate, struct tunnels **out)
    DI_MUST_CHECK;
/* Call it after the server has stopped. NULL is fine. */
void tunnels_free(struct tunnels *all);
/* Lets an asker wait for that peer. Returns 0 and takes fd, or returns 503 with fault. */
int tunnels_add(struct tunnels *all, uint32_t peer, int fd, const struct addr *asker,
                struct wire_fault *fault);
/* Joins that peer's socket with its oldest asker. false: there is none, and fd stays the caller's. */
bool tunnels_join(struct tunnels *all, const struct peer_record *r, int fd);
size_t tunnels_waiting(struct tunnels *all, uint32_t peer);
/* Closes all tunnels to that peer. */
void tunnels_cut(struct tunnels *all, uint32_t peer);
/* Answers on a socket of net_tunnel_take, and closes it. */
void tunnel_refuse(struct rs *rs, int fd, const struct addr *to, const struct wire_fault *fault);

/* ---- tunnel_requests.c, port_conflict.c ------------------------------------------------------ */

/* Returns the sender's tunnel tag if both it and this server agree to tunnels; else 0. */
uint64_t rs_tunnel_tag(const struct service_request *q);
/* Replaces the tag that r has had. Under the registry's lock. */
void rs_note_consent_locked(const struct service_request *q, const struct peer_record *r,
                            uint64_t tag);
/* If another peer is listed there, parks this REGISTER, and later refuses it or serves it again. */
bool rs_conflict_makes_wait(struct service_request *q, const struct addr *at);
#define RS_PROVEN_PLACES 64

/* ---- peer_metrics.c -------------------------------------------------------------------------- */

#define PEER_METRICS_MAX 256 /* further peers are not asked */

struct peer_metrics_answers {
    struct peer_metrics_answer {
        struct addr addr;
        bool on_all_interfaces; /* as in its record */
        bool has_answered;      /* else the rest is not known */
        bool has_library;       /* false: its program only lists its files */
        enum gate_web web;
        uint32_t documents;
    } at[PEER_METRICS_MAX];
    size_t count;
};

struct peer_metrics;
enum di_err peer_metrics_new(struct rs *rs, struct peer_metrics **out) DI_MUST_CHECK;
/* Call it after the server has stopped. NULL is fine. */
void peer_metrics_free(struct peer_metrics *c);
/*
 * Worker. If the answers are old, parks the request and serves it again once there are new ones.
 * false: go on with those that are there.
 */
bool peer_metrics_makes_wait(struct peer_metrics *c, struct service_request *q);
void peer_metrics_copy(struct peer_metrics *c, struct peer_metrics_answers *out);

/* ---- page.c ---------------------------------------------------------------------------------- */

#define RS_PAGE_ROWS_MAX 1000

/* Gives a record the address at which a client at local (rs_list_local) looks for that peer. */
void rs_page_place(struct peer_record *r, const struct addr *local);
/* Writes the page with about->count records. */
void rs_page_write(struct buf *out, struct page_about *about, const struct rs *rs,
                   const struct addr *local, const struct peer_record *peers);
/* Is it /library, or an address of the public sites? */
bool rs_is_forwarded(const struct wire_request *r);
/* Answers such a request. */
void rs_lead_to_library(struct service_request *q);

/* ---- peer_list_text.c ------------------------------------------------------------------------ */

enum rs_list_kind { RS_LIST_ROWS, RS_LIST_JSON, RS_LIST_HTML, RS_LISTS };

/* More rows are never written for one client alone, nor sent as a delta. */
#define RS_OWN_ROWS_MAX 1024

/*
 * For the cache of lists; its context is struct rs. Only RS_LIST_ROWS has deltas, with the peers
 * that departed, too. An empty text: the version is not known, or more changed than is worth a
 * delta.
 */
extern const struct list_source rs_lists;
/*
 * The address at which the client reaches this machine: what struct list_key needs to list the peers
 * on it. All zero if the client is on it, too.
 */
struct addr rs_list_local(struct net_conn *c);
/*
 * Writes the rows of at most n active peers, drawn at random, without the peer `but`. With all_holds,
 * the column Holds also has the values of Holds-On-Request. DI_NOMEM.
 */
enum di_err rs_list_sample(struct registry *g, size_t n, uint32_t but, const struct addr *local,
                           bool all_holds, struct service_page **out) DI_MUST_CHECK;
/*
 * The text of rows without the row of one peer (0: with all rows). Returns how many rows that are.
 */
size_t rs_list_but(struct service_page *page, uint32_t but, struct service_body *out);

/* ---- the server ------------------------------------------------------------------------------ */

struct rs_view;

struct rs {
    struct service service;
    struct registry *registry;
    struct quota registrations; /* for each address */
    struct probes *probes;
    struct tunnels *tunnels;                    /* NULL: it makes none */
    _Atomic(uint64_t) proven[RS_PROVEN_PLACES]; /* tags of peers that have just won a conflict */
    struct peer_metrics *peer_metrics;
    struct liveness *liveness;
    struct stats_counters stats;
    int64_t started_us;
    struct service_tracer tracer;
    struct rs_view *view; /* NULL: no screen */
};
static inline struct rs *rs_of(const struct service_request *q)
{
    return q->service->owner;
}

/* ---- snapshot.c: these do nothing without a screen ------------------------------------------- */

enum di_err rs_view_start(struct rs *rs, const struct rs_config *cfg) DI_MUST_CHECK;
void rs_view_free(struct rs *rs);
/* A request was answered, or waits for its answer. */
void rs_view_note(const struct service_request *q, bool understood);

/* ---- handlers: PROTOCOL.md "Peer to RS", "HTTP" ---------------------------------------------- */

void rs_on_register(struct service_request *q);
void rs_on_leave(struct service_request *q);
void rs_on_keep_alive(struct service_request *q);
void rs_on_tunnel(struct service_request *q);
void rs_on_pquery(struct service_request *q);
/* Appends the answer to a request of the one-line form (docs/ORIGINAL.md). */
void rs_line_answer(struct buf *answer, const struct service_request *q, uint64_t cookie);
/* Listener: answers a long poll (struct service_role). */
bool rs_answer_poll(struct service *s, struct net_token token, const void *request, bool expired,
                    int64_t round_us);

#endif
