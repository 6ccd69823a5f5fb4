/* Opens TCP connections by racing several attempts, as in Happy Eyeballs (RFC 8305). Any thread. */
#ifndef P2PDI_NET_CONNECT_H
#define P2PDI_NET_CONNECT_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/net/stream.h"
#include "p2pdi/common/system/sockets.h"

#include <poll.h>

#define CONNECT_MAX 32 /* maximum number of addresses in one race */

/*
 * Connects to `to`, with a second attempt if the first gets no response. A link-local address
 * without a zone is tried on every interface. Sets *took_us to the duration of the attempt that
 * ended last. cancel may be NULL.
 */
enum di_err connect_one(const struct addr *to, int64_t deadline_us, const struct net_waker *cancel,
                        int *fd, int64_t *took_us);

#define RACE_EXTRA_FDS_MAX 4 /* maximum number of caller descriptors for race_step */
#define RACE_LANES_MAX 8

/* A sequence of connection attempts with staggered starts. A race runs its lanes in parallel. */
struct race_lane {
    size_t next_attempt, end_attempt; /* half-open range of the attempts not yet begun */
    int64_t next_start_us;            /* when the lane's next attempt begins */
};

/*
 * Competing connection attempts; the first to connect wins. Attempts 2 * i and 2 * i + 1 go to
 * address i. The second of them begins only if the first gets no response.
 */
struct race {
    struct addr addrs[CONNECT_MAX];
    /*
     * One socket for each attempt, then the waker, then the descriptors that race_step was given.
     */
    struct pollfd fds[2 * CONNECT_MAX + 1 + RACE_EXTRA_FDS_MAX];
    int64_t attempt_start_us[2 * CONNECT_MAX];
    struct race_lane lanes[RACE_LANES_MAX];
    size_t attempt_count, lane_count;
    bool is_won;
    size_t winning_attempt; /* valid if is_won */
    /* Duration of the winning connection attempt, or else of the last failed one in lanes[0]. */
    int64_t connect_duration_us;
    /*
     * Why the connection attempts of lanes[0] failed: DI_REFUSED if any address refused, since that
     * proves that the host is up, and otherwise the latest error.
     */
    enum di_err err;
};

/*
 * Prepares a race to `count` addresses (0 to RACE_LANES_MAX). Each address gets its own lane, so
 * the nearest one wins. With race_step and race_end, a caller can connect while it also waits for
 * other sockets.
 */
void race_begin(struct race *r, const struct addr *to, size_t count,
                const struct net_waker *cancel);
/*
 * Begins the next attempt if it is due, or else waits for the running attempts. Also polls the
 * caller's `count` descriptors in extra_fds, and sets their revents.
 */
enum di_err race_step(struct race *r, int64_t deadline_us, struct pollfd *extra_fds, size_t count);
/* Stops watching the waker that can cancel the race, so that the waker may be freed first. */
void race_forget_waker(struct race *r);
bool race_is_won(const struct race *r);
bool race_is_over(const struct race *r);
/* Have all connection attempts of the given lane failed? */
bool race_lane_has_failed(const struct race *r, size_t lane);
size_t race_winning_lane(const struct race *r);
/*
 * Closes the losing attempts, and stores the winner's socket in *fd. Returns an error if there is
 * no winner. `err` is the error that ended the race early, or DI_OK.
 */
enum di_err race_end(struct race *r, enum di_err err, int *fd, int64_t *took_us);
/* Calls race_step until the race is over, and then race_end. */
enum di_err race_run(struct race *r, int64_t deadline_us, int *fd, int64_t *took_us);

/*
 * Begins a single non-blocking connect. With from_own, it uses the source address set by
 * net_set_source_address. Once *fd is writable, connect_outcome returns the result.
 */
enum di_err connect_begin(const struct addr *to, bool from_own, int *fd);
enum di_err connect_outcome(int fd);
/* Makes TCP send keep-alive probes often enough for NAT routers that drop idle mappings quickly. */
void connect_keep_nat_mapping(int fd);

/*
 * Expands a link-local address without a zone into one address for each interface, the likeliest
 * first. Any other address is just copied. Returns the number of addresses in out.
 */
size_t connect_expand_zones(const struct addr *a, struct addr out[CONNECT_MAX]);

/*
 * Returns `wanted`, or less if the descriptor limit is low: how many connections one purpose, such
 * as downloading or polling, may keep open.
 */
size_t connect_fd_share(size_t wanted);

/* Waits until one of fds is ready. Returns DI_TIMEOUT at the deadline. */
enum di_err poll_until(struct pollfd *fds, size_t count, int64_t deadline_us);
/* Translates the errno of a failed socket call. Never returns DI_OK. */
enum di_err socket_error(int errnum);

#endif
