/*
 * Opens a TCP connection by racing attempts to one or several addresses, as in Happy Eyeballs (RFC
 * 8305). Any thread.
 */
#include "p2pdi/common/net/connect.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/net/sockaddr.h"
#include "p2pdi/common/net/waker.h"

#include <errno.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdatomic.h>
#include <sys/resource.h>
#include <unistd.h>

/* Queries, polls, downloads and idle connections together get a quarter of the descriptors. */
#define FD_SHARES 16

/* Source address from net_set_source_address. If it is the wildcard, the kernel chooses. */
static struct addr source_address;
/* The interface on which we last reached a link-local address. We try that interface first. */
static _Atomic(uint16_t) last_interface;

size_t connect_fd_share(size_t wanted)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return wanted;
    return (size_t)DI_MIN(DI_MAX(limit.rlim_cur / FD_SHARES, 1U), wanted);
}

enum di_err socket_error(int errnum)
{
    return errnum == 0 ? DI_IO : di_err_from_errno(errnum);
}

enum di_err poll_until(struct pollfd *fds, size_t count, int64_t deadline_us)
{
    for (;;) {
        int64_t left_us = deadline_us - clock_mono_us();

        if (left_us <= 0)
            return DI_TIMEOUT;

        int n = system_poll(fds, count, left_us);

        if (n < 0 && errno != EINTR)
            return di_err_from_errno(errno);
        if (n > 0)
            return DI_OK;
    }
}

/* ---- several addresses ----------------------------------------------------------------------- */

/*
 * Enables TCP keep-alive, because the other machine may vanish without closing the connection. Such
 * a connection fails after 50 s of silence. Errors are ignored, since they only delay that.
 */
static void enable_keepalive(int fd)
{
    const int on = 1, idle_s = 30, every_s = 5, times = 4;

    (void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof(idle_s));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &every_s, sizeof(every_s));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &times, sizeof(times));
}

void connect_keep_nat_mapping(int fd)
{
    const int idle_s = 15;

    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof(idle_s));
}

/*
 * Binds fd to source_address. If this machine has lost that address, the kernel chooses another one.
 */
static void bind_source(int fd)
{
    struct sockaddr_storage sa;
    socklen_t len = sockaddr_from_addr(&source_address, &sa);

    system_socket_hint(fd, SOCKET_WILL_CONNECT);
    (void)!bind(fd, (struct sockaddr *)&sa, len);
}

/*
 * Creates a socket and begins to connect it. Sets *is_open if it has connected at once. After an
 * error, *fd is -1.
 */
static enum di_err start_connect(const struct addr *to, bool from_own, int *fd, bool *is_open)
{
    struct sockaddr_storage sa;
    socklen_t len = sockaddr_from_addr(to, &sa);
    const int on = 1;

    *fd = system_socket(sa.ss_family, SOCK_STREAM);
    if (*fd < 0)
        return errno == EAFNOSUPPORT ? DI_UNREACHABLE : di_err_from_errno(errno);
    enable_keepalive(*fd);
    if (from_own)
        bind_source(*fd);
    *is_open = setsockopt(*fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) == 0 &&
               connect(*fd, (struct sockaddr *)&sa, len) == 0;
    /* A connect() interrupted by a signal also continues in the background. */
    if (*is_open || errno == EINPROGRESS || errno == EINTR)
        return DI_OK;

    /* EINVAL: there is no such interface, or an interface is needed and was not given. */
    enum di_err err = errno == EINVAL ? DI_UNREACHABLE : socket_error(errno);

    close(*fd);
    *fd = -1;
    return err;
}

enum di_err connect_outcome(int fd)
{
    int errnum = 0;
    socklen_t len = sizeof(errnum);

    if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &errnum, &len) != 0)
        errnum = errno;
    return errnum == 0 ? DI_OK : socket_error(errnum);
}

static size_t lane_of_attempt(const struct race *r, size_t attempt)
{
    size_t lane = 0;

    while (attempt >= r->lanes[lane].end_attempt)
        lane++;
    return lane;
}

/* Records the result of attempt i. A failure also ends the other attempt to the same address. */
static void end_attempt(struct race *r, size_t i, enum di_err err)
{
    const size_t lane = lane_of_attempt(r, i);

    if (err == DI_OK || lane == 0)
        r->connect_duration_us = clock_mono_us() - r->attempt_start_us[i];
    if (err == DI_OK) {
        r->is_won = true;
        r->winning_attempt = i;
        return;
    }
    const size_t first = i - i % 2;

    for (size_t k = first; k < first + 2; k++) {
        close_if_open(r->fds[k].fd);
        r->fds[k].fd = -1;
    }
    if (lane == 0 && r->err != DI_REFUSED)
        r->err = err;
    r->lanes[lane].next_start_us = 0;
}

static void begin_attempt(struct race *r, struct race_lane *lane)
{
    const size_t i = lane->next_attempt++;
    const struct addr *to = &r->addrs[i / 2];
    const bool is_last_address = i / 2 + 1 >= lane->end_attempt / 2;
    /* If an address is listed twice in a row, its first entry uses source_address as the source. */
    const bool from_own = !is_last_address && addr_equal(to, to + 1);
    const bool is_second = i % 2 == 1;
    bool is_open = false;

    if (is_second && r->fds[i - 1].fd < 0)
        return;
    r->attempt_start_us[i] = clock_mono_us();
    const enum di_err err = start_connect(to, from_own, &r->fds[i].fd, &is_open);
    if (!is_second)
        lane->next_start_us = r->attempt_start_us[i] + NET_STAGGER_US;
    if (is_open || (err != DI_OK && !is_second))
        end_attempt(r, i, err);
}

/* Returns the lane whose next attempt is due first, or NULL if all attempts have begun. */
static struct race_lane *next_lane(struct race *r)
{
    struct race_lane *first = NULL;

    for (struct race_lane *l = r->lanes; l < r->lanes + r->lane_count; l++)
        if (l->next_attempt < l->end_attempt &&
            (first == NULL || l->next_start_us < first->next_start_us))
            first = l;
    return first;
}

static bool has_open_attempt(const struct race *r, size_t lane)
{
    for (size_t i = 0; i < r->attempt_count; i++)
        if (r->fds[i].fd >= 0 && lane_of_attempt(r, i) == lane)
            return true;
    return false;
}

/*
 * Works like poll_until, but polls once more at the deadline. On a busy machine the deadline may
 * pass although a socket is ready.
 */
static enum di_err poll_with_final_check(struct pollfd *fds, size_t count, int64_t deadline_us)
{
    const enum di_err err = poll_until(fds, count, deadline_us);

    if (err == DI_TIMEOUT && system_poll(fds, count, 0) > 0)
        return DI_OK;
    return err;
}

static void end_ready_attempts(struct race *r)
{
    for (size_t i = 0; i < r->attempt_count && !r->is_won; i++)
        if (r->fds[i].fd >= 0 && r->fds[i].revents != 0)
            end_attempt(r, i, connect_outcome(r->fds[i].fd));
}

enum di_err race_step(struct race *r, int64_t deadline_us, struct pollfd *extra_fds, size_t count)
{
    struct race_lane *next = next_lane(r);
    const bool has_attempt_ahead = next != NULL && next->next_start_us < deadline_us;
    const int64_t until_us = has_attempt_ahead ? next->next_start_us : deadline_us;
    const size_t own = r->attempt_count + 1;

    if (next != NULL && !has_open_attempt(r, lane_of_attempt(r, next->next_attempt))) {
        begin_attempt(r, next);
        return DI_OK;
    }
    for (size_t i = 0; i < count; i++)
        r->fds[own + i] = extra_fds[i];
    const enum di_err err = poll_with_final_check(r->fds, own + count, until_us);
    if (err == DI_TIMEOUT && has_attempt_ahead) {
        begin_attempt(r, next);
        return DI_OK;
    }
    if (err != DI_OK)
        return err;
    if (r->fds[r->attempt_count].revents != 0)
        return DI_CANCELLED;
    for (size_t i = 0; i < count; i++)
        extra_fds[i] = r->fds[own + i];
    end_ready_attempts(r);
    return DI_OK;
}

/*
 * Adds a lane that tries the addresses in order (RFC 8305). Each address begins NET_STAGGER_US
 * after the one before, or as soon as all earlier addresses have failed.
 */
static void add_lane(struct race *r, const struct addr *to, size_t count)
{
    struct race_lane *lane = &r->lanes[r->lane_count++];

    lane->next_attempt = r->attempt_count;
    for (size_t i = 0; i < count && r->attempt_count / 2 < CONNECT_MAX; i++) {
        r->addrs[r->attempt_count / 2] = to[i];
        r->attempt_count += 2;
    }
    lane->end_attempt = r->attempt_count;
}

/* Initialises the race's descriptors and result. Call it after the last add_lane. */
static void prepare_race(struct race *r, const struct net_waker *cancel)
{
    for (size_t i = 0; i < r->attempt_count; i++)
        r->fds[i] = (struct pollfd){.fd = -1, .events = POLLOUT};
    r->fds[r->attempt_count].fd = cancel == NULL ? -1 : net_waker_fd(cancel);
    r->fds[r->attempt_count].events = POLLIN;
    r->err = DI_UNREACHABLE;
}

void race_forget_waker(struct race *r)
{
    r->fds[r->attempt_count].fd = -1;
}

bool race_is_won(const struct race *r)
{
    return r->is_won;
}

bool race_lane_has_failed(const struct race *r, size_t lane)
{
    return r->lanes[lane].next_attempt == r->lanes[lane].end_attempt && !has_open_attempt(r, lane);
}

bool race_is_over(const struct race *r)
{
    if (r->is_won)
        return true;
    for (size_t lane = 0; lane < r->lane_count; lane++)
        if (!race_lane_has_failed(r, lane))
            return false;
    return true;
}

size_t race_winning_lane(const struct race *r)
{
    return lane_of_attempt(r, r->winning_attempt);
}

enum di_err race_end(struct race *r, enum di_err err, int *fd, int64_t *took_us)
{
    *fd = -1;
    for (size_t i = 0; i < r->attempt_count; i++) {
        if (r->is_won && i == r->winning_attempt)
            *fd = r->fds[i].fd;
        else
            close_if_open(r->fds[i].fd);
    }
    *took_us = r->connect_duration_us;
    if (*fd < 0)
        return err != DI_OK ? err : r->err;
    if (addr_is_link_local(&r->addrs[r->winning_attempt / 2]))
        atomic_store(&last_interface, addr_zone(&r->addrs[r->winning_attempt / 2]));
    return DI_OK;
}

enum di_err race_run(struct race *r, int64_t deadline_us, int *fd, int64_t *took_us)
{
    enum di_err err = DI_OK;

    while (err == DI_OK && !race_is_over(r))
        err = race_step(r, deadline_us, NULL, 0);
    return race_end(r, err, fd, took_us);
}

bool net_prefer_reachable(struct addr *list, size_t count, int64_t deadline_us)
{
    struct race r = {0};
    int fd = -1;

    add_lane(&r, list, count);
    prepare_race(&r, NULL);
    if (race_run(&r, deadline_us, &fd, &(int64_t){0}) != DI_OK)
        return false;
    close(fd);

    size_t won = r.winning_attempt / 2;
    struct addr first = list[won];

    for (; won > 0; won--)
        list[won] = list[won - 1];
    list[0] = first;
    return true;
}

/* ---- one address ----------------------------------------------------------------------------- */

size_t connect_expand_zones(const struct addr *a, struct addr out[CONNECT_MAX])
{
    uint16_t last = atomic_load(&last_interface);
    size_t count = 0;

    out[0] = *a;
    if (!addr_is_link_local(a) || addr_zone(a) != 0)
        return 1;
    addr_set_zone(&out[0], last);
    if (last != 0)
        count = 1;

    struct if_nameindex *links = if_nameindex();

    if (links == NULL)
        return count;
    for (size_t i = 0; links[i].if_index != 0 && count < CONNECT_MAX; i++) {
        if (links[i].if_index == last)
            continue;
        out[count] = *a;
        addr_set_zone(&out[count++], links[i].if_index);
    }
    if_freenameindex(links);
    return count;
}

void net_set_source_address(const struct addr *own)
{
    if (addr_is_loopback(own))
        return;
    source_address = *own;
    source_address.port = 0;
}

static bool has_source_for(const struct addr *to)
{
    return !addr_is_any(&source_address) && addr_is_ipv4(&source_address) == addr_is_ipv4(to);
}

void race_begin(struct race *r, const struct addr *to, size_t count, const struct net_waker *cancel)
{
    *r = (struct race){0};
    for (size_t i = 0; i < count; i++) {
        struct addr all[CONNECT_MAX];
        size_t ways = connect_expand_zones(&to[i], all);

        /*
         * Try from source_address first, and then from any source address, because the other machine
         * may have no route back to source_address.
         */
        if (ways == 1 && has_source_for(&to[i]))
            all[ways++] = all[0];
        add_lane(r, all, ways);
    }
    prepare_race(r, cancel);
}

enum di_err connect_one(const struct addr *to, int64_t deadline_us, const struct net_waker *cancel,
                        int *fd, int64_t *took_us)
{
    struct race r;

    race_begin(&r, to, 1, cancel);
    return race_run(&r, deadline_us, fd, took_us);
}

enum di_err connect_begin(const struct addr *to, bool from_own, int *fd)
{
    struct addr all[CONNECT_MAX];

    (void)connect_expand_zones(to, all);
    return start_connect(all, from_own && has_source_for(to), fd, &(bool){false});
}
