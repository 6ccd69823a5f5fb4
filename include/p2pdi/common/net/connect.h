/* Connects sockets, and waits for them. Any thread. */
#ifndef P2PDI_NET_CONNECT_H
#define P2PDI_NET_CONNECT_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/net/stream.h"
#include "p2pdi/common/system/sockets.h"

#include <poll.h>

#define CONNECT_MAX 32 /* addresses at once */

/*
 * Connects, with a second attempt if the first is silent. An address that is link-local and has no zone
 * is tried on every link. *took_us: how long the attempt took that ended last. cancel may be NULL.
 */
enum di_err connect_one(const struct addr *to, int64_t deadline_us, const struct net_waker *cancel,
                        int *fd, int64_t *took_us) DI_MUST_CHECK;

#define RACE_BESIDE_MAX 4
#define RACE_LANES_MAX 8

/* Attempts that begin one after the other. All lanes of a race start at the same time. */
struct race_lane {
    size_t next, end; /* the attempts that have not begun */
    int64_t next_us;  /* when the next one begins */
};

/* Attempts 2 * i and 2 * i + 1 go to address i. The second begins only if the first is silent. */
struct race {
    struct addr to[CONNECT_MAX];
    struct pollfd fds[2 * CONNECT_MAX + 1 + RACE_BESIDE_MAX]; /* attempts, waker, the caller's */
    int64_t began_us[2 * CONNECT_MAX];
    struct race_lane lanes[RACE_LANES_MAX];
    size_t count, lane_count;
    size_t won;      /* the attempt that was accepted; count: none yet */
    int64_t took_us; /* of that attempt, else of the last one that failed in the first lane */
    /* Of the first lane: DI_REFUSED if any address refused, for somebody is there; else the last. */
    enum di_err err;
};

/*
 * These are connect_one in steps, for a caller that waits for other sockets, too. Each address gets a
 * lane, so the nearest one wins. count: 0 to RACE_LANES_MAX.
 */
void race_begin(struct race *r, const struct addr *to, size_t count,
                const struct net_waker *cancel);
/* Begins the next attempt if it is time, else waits for the others and for those beside them. */
enum di_err race_step(struct race *r, int64_t deadline_us, struct pollfd *beside, size_t count)
    DI_MUST_CHECK;
bool race_is_won(const struct race *r);
bool race_is_over(const struct race *r);
/* Have all attempts of that lane failed? */
bool race_lane_has_failed(const struct race *r, size_t lane);
/* Returns the lane of the attempt that has won. */
size_t race_winner(const struct race *r);
/* err: what has ended it early, or DI_OK. */
enum di_err race_end(struct race *r, enum di_err err, int *fd, int64_t *took_us) DI_MUST_CHECK;
/* Takes all steps, and ends it. */
enum di_err race_run(struct race *r, int64_t deadline_us, int *fd, int64_t *took_us) DI_MUST_CHECK;

/* Begins a single attempt; from_own: see net_connect_from. It has an outcome once fd has room. */
enum di_err connect_begin(const struct addr *to, bool from_own, int *fd) DI_MUST_CHECK;
enum di_err connect_outcome(int fd);
/* Has the system send something often enough for routers that soon forget an idle connection. */
void connect_keep_mapped(int fd);

/*
 * Lists a link-local address without a zone with the zone of each link, the likeliest first; any
 * other address alone. Returns how many there are.
 */
size_t on_each_link(const struct addr *a, struct addr out[CONNECT_MAX]);

/* Waits until one of them is ready. DI_TIMEOUT. */
enum di_err poll_until(struct pollfd *fds, size_t count, int64_t deadline_us) DI_MUST_CHECK;
/* What the errno of a call on a connection means; never DI_OK. */
enum di_err socket_error(int errnum);

#endif
