/*
 * Relays TCP connections to peers that cannot be reached directly (PROTOCOL.md, "Tunnels"). A
 * client waits in a table until the peer picks up, that is, also connects to the server. A worker
 * then joins the two sockets. The "tunnels" thread copies the bytes in round-robin order, limited
 * by a token bucket. Only that thread closes a joined tunnel, so it copies without the lock.
 */
#include "internal.h"

#include "p2pdi/common/base/bucket.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/server/tether.h"
#include "p2pdi/common/server/tunnel.h"

#include <stdlib.h>
#include <utlist.h>

#define PER_PEER_MAX 256
/* An idle tunnel is closed after this time, which is twice the longest long poll. */
#define IDLE_TIMEOUT_US (120 * CLOCK_US_PER_S)
#define SWEEP_US (250 * CLOCK_US_PER_MS)
#define CHUNK_MIN 1400
/* The poller's id for wake_fd; a tunnel's id is its index in the table. */
#define WAKE_FD UINT64_MAX

/* The two ends of a tunnel: the requesting client and the target peer. */
enum { CLIENT, PEER };

static int other_end(int end)
{
    return end == CLIENT ? PEER : CLIENT;
}

struct tunnel {
    /* The table's lock guards the next four fields. */
    uint32_t peer_id; /* the target peer; 0 if this slot is free */
    struct addr client_addr;
    int fd[2]; /* the sockets of both ends; fd[PEER] is -1 until the peer has connected */
    bool is_aborted;

    /* Once both ends are joined, only the "tunnels" thread uses the fields below. */
    int64_t deadline_us;
    enum server_copy_status copy_state[2];
    uint32_t watched_events[2];
    /* Links in the queue of tunnels that have bytes to copy. prev is NULL outside that queue. */
    struct tunnel *prev, *next;
};

struct tunnels {
    struct rs *rs;
    struct poller *poller;
    struct wake_fd wake_fd;
    _Atomic(bool) should_stop;

    /* Only the "tunnels" thread uses the next three fields. */
    struct bucket bucket;
    struct tunnel *ready_queue;
    size_t queued_count;

    struct lock lock; /* guards the fields below */
    struct thread thread;
    int64_t next_sweep_us; /* when to check for tunnels that have timed out */
    size_t open_count, slots_max;
    size_t slots_used; /* slots from this index on have never been used */
    struct tunnel slots[];
};

static void send_response(struct rs *rs, int fd, const struct addr *to, struct buf *response)
{
    service_trace(&rs->tracer, false, to, buf_bytes(response), response->len, NULL, 0);
    net_tunnel_send_raw(fd, buf_slice(response));
    buf_fini(response);
}

void tunnel_refuse(struct rs *rs, int fd, const struct addr *to, const struct wire_fault *fault)
{
    struct buf response;

    buf_init(&response, WIRE_HEAD_MAX);
    service_format_error(&response, &(struct wire_request){.should_close = true}, fault);
    if (fault->status == 503)
        STATS_ADD(&rs->stats, tunnels_refused_total, 1);
    send_response(rs, fd, to, &response);
    server_tunnel_close(fd);
}

static void send_accept(struct rs *rs, int fd, const struct addr *to, const struct addr *other)
{
    char text[ADDR_TEXT_SIZE];
    struct buf response;

    addr_format(other, text);
    buf_init(&response, WIRE_HEAD_MAX);
    wire_head_begin(&response, WIRE_FRAMED, 200);
    wire_head_field(&response, "Location", text);
    wire_head_field_u64(&response, "Content-Length", 0);
    wire_head_end(&response);
    send_response(rs, fd, to, &response);
}

static bool is_waiting(const struct tunnel *t, uint32_t peer)
{
    return t->peer_id == peer && t->fd[PEER] < 0 && !t->is_aborted;
}

/* ---- the relay thread ------------------------------------------------------------------------ */

static void enqueue(struct tunnels *all, struct tunnel *t)
{
    if (t->prev != NULL)
        return;
    DL_APPEND(all->ready_queue, t);
    all->queued_count++;
}

static void dequeue(struct tunnels *all, struct tunnel *t)
{
    if (t->prev == NULL)
        return;
    DL_DELETE(all->ready_queue, t);
    t->prev = NULL;
    all->queued_count--;
}

static void close_tunnel_locked(struct tunnels *all, struct tunnel *t)
{
    static const struct wire_fault unanswered = {404, "the peer did not accept the tunnel"};

    if (t->fd[PEER] < 0) {
        tunnel_refuse(all->rs, t->fd[CLIENT], &t->client_addr, &unanswered);
    } else {
        for (int i = CLIENT; i <= PEER; i++) {
            poller_remove_before_close(all->poller, t->fd[i]);
            server_tunnel_close(t->fd[i]);
        }
    }
    dequeue(all, t);
    t->peer_id = 0;
    all->open_count--;
    STATS_SET(&all->rs->stats, tunnels_open, (int64_t)all->open_count);
}

/*
 * Registers the tunnel's sockets with the poller. Returns false if that fails, or if both
 * directions have ended.
 */
static bool watch_sockets(struct tunnels *all, struct tunnel *t)
{
    for (int i = CLIENT; i <= PEER; i++) {
        unsigned wants = 0;
        if (t->copy_state[i] == SERVER_COPY_WANTS_READ)
            wants |= POLLER_READABLE;
        if (t->copy_state[other_end(i)] == SERVER_COPY_WANTS_WRITE)
            wants |= POLLER_WRITABLE;
        if (wants != 0 && poller_watch(all->poller, t->fd[i], (uint64_t)(t - all->slots), wants,
                                       &t->watched_events[i]) != 0)
            return false;
    }
    return t->copy_state[CLIENT] != SERVER_COPY_DONE || t->copy_state[PEER] != SERVER_COPY_DONE;
}

/*
 * Copies one chunk in each direction. Under a rate limit the chunks shrink as the queue grows, so
 * that no tunnel waits long for its turn.
 */
static void copy_chunk(struct tunnels *all, struct tunnel *t, int64_t now_us)
{
    size_t chunk = SIZE_MAX;
    size_t moved = 0;

    if (all->bucket.bytes_per_s != 0)
        chunk = CHUNK_MIN + (size_t)bucket_chunk_size(&all->bucket) / all->queued_count;
    dequeue(all, t);
    for (int i = CLIENT; i <= PEER; i++)
        if (t->copy_state[i] != SERVER_COPY_DONE)
            t->copy_state[i] = server_tunnel_copy(t->fd[i], t->fd[other_end(i)], chunk, &moved);
    bucket_spend(&all->bucket, moved, now_us);
    STATS_ADD(&all->rs->stats, tunnel_bytes_total, (int64_t)moved);
    stats_window_add(&all->rs->stats.tunnelled_bytes, moved);
    if (moved > 0)
        t->deadline_us = now_us + IDLE_TIMEOUT_US;
    if (t->copy_state[CLIENT] == SERVER_COPY_MORE || t->copy_state[PEER] == SERVER_COPY_MORE) {
        enqueue(all, t);
    } else if (!watch_sockets(all, t)) {
        lock_acquire(&all->lock);
        close_tunnel_locked(all, t);
        lock_release(&all->lock);
    }
}

/*
 * Was the tunnel aborted, has it timed out, or has its client hung up while waiting for the peer?
 */
static bool is_finished(const struct tunnel *t, int64_t now_us)
{
    if (t->is_aborted || now_us >= t->deadline_us)
        return true;
    return t->fd[PEER] < 0 && !server_tether_is_open(t->fd[CLIENT]);
}

static void sweep_locked(struct tunnels *all, int64_t now_us)
{
    for (struct tunnel *t = all->slots; t < all->slots + all->slots_used; t++)
        if (t->peer_id != 0 && is_finished(t, now_us))
            close_tunnel_locked(all, t);
    all->next_sweep_us = all->open_count > 0 ? now_us + SWEEP_US : INT64_MAX;
}

/*
 * Waits for the sockets, at most until until_us, and queues the tunnels that are ready. Returns the
 * time of the next check for timeouts.
 */
static int64_t await_events(struct tunnels *all, int64_t until_us)
{
    struct poller_event events[POLLER_EVENTS];
    const int64_t now_us = clock_mono_us();
    int wait_ms = 0;
    if (until_us == INT64_MAX)
        wait_ms = -1;
    else if (until_us > now_us)
        wait_ms = (int)((until_us - now_us) / CLOCK_US_PER_MS + 1);
    const int count = poller_wait(all->poller, events, wait_ms);

    lock_acquire(&all->lock);
    for (int i = 0; i < count; i++) {
        if (events[i].id == WAKE_FD) {
            wake_fd_clear(all->wake_fd);
            continue;
        }
        struct tunnel *t = &all->slots[events[i].id];
        if (t->peer_id != 0 && t->fd[PEER] >= 0)
            enqueue(all, t);
    }
    if (clock_mono_us() >= all->next_sweep_us)
        sweep_locked(all, clock_mono_us());
    until_us = all->next_sweep_us;
    lock_release(&all->lock);
    return until_us;
}

static void run_relay(void *arg)
{
    struct tunnels *all = arg;

    for (int64_t until_us = 0; !all->should_stop;) {
        until_us = await_events(all, until_us);
        const int64_t now_us = clock_mono_us();
        for (size_t n = all->queued_count; n > 0 && bucket_ready_time(&all->bucket, 0) <= now_us;
             n--)
            copy_chunk(all, all->ready_queue, now_us);
        if (all->queued_count > 0)
            until_us = DI_MIN(until_us, bucket_ready_time(&all->bucket, 0));
    }
}

/* ---- workers --------------------------------------------------------------------------------- */

static void sweep_soon_locked(struct tunnels *all)
{
    all->next_sweep_us = 0;
    wake_fd_signal(all->wake_fd);
}

/*
 * Returns 0 if another tunnel is allowed under the limit `max`, or else the status 503. `taken` is
 * the number of existing tunnels, and `own` the number of those from the client's address. An
 * eighth of the limit is reserved for other addresses.
 */
static int check_limit(size_t taken, size_t own, size_t max, const char *whose,
                       struct wire_fault *fault)
{
    const size_t own_max = max - (max + 7) / 8;

    if (taken >= max)
        return wire_fault_set(fault, 503, "the limit of %zu tunnels %s has been reached", max,
                              whose);
    if (own >= own_max)
        return wire_fault_set(fault, 503, "your address has reached its limit of %zu tunnels %s",
                              own_max, whose);
    return 0;
}

static int check_limits_locked(const struct tunnels *all, uint32_t peer, const struct addr *client,
                               struct wire_fault *fault)
{
    size_t own = 0, to_peer = 0, own_to_peer = 0;

    for (const struct tunnel *t = all->slots; t < all->slots + all->slots_used; t++) {
        const bool is_own = t->peer_id != 0 && quota_is_shared(&t->client_addr, client);
        if (is_own)
            own++;
        if (t->peer_id == peer)
            to_peer++;
        if (is_own && t->peer_id == peer)
            own_to_peer++;
    }
    if (check_limit(all->open_count, own, all->slots_max, "on this server", fault) != 0)
        return fault->status;
    return check_limit(to_peer, own_to_peer, PER_PEER_MAX, "to this peer", fault);
}

int tunnels_add(struct tunnels *all, uint32_t peer, int fd, const struct addr *client,
                struct wire_fault *fault)
{
    struct tunnel *t = all->slots;

    lock_acquire(&all->lock);
    int status = check_limits_locked(all, peer, client, fault);
    if (!all->thread.is_started && thread_start(&all->thread, "tunnels", run_relay, all) != DI_OK)
        status = wire_fault_set(fault, 503, "the server has reached its thread limit");
    if (status == 0) {
        while (t->peer_id != 0)
            t++;
        *t = (struct tunnel){.peer_id = peer,
                             .client_addr = *client,
                             .fd = {fd, -1},
                             .deadline_us = clock_mono_us() + SERVER_PICK_UP_US,
                             .copy_state = {SERVER_COPY_WANTS_READ, SERVER_COPY_WANTS_READ}};
        if (t == all->slots + all->slots_used)
            all->slots_used++;
        all->open_count++;
        STATS_SET(&all->rs->stats, tunnels_open, (int64_t)all->open_count);
        if (all->next_sweep_us == INT64_MAX)
            sweep_soon_locked(all);
    }
    lock_release(&all->lock);
    return status;
}

bool tunnels_join(struct tunnels *all, const struct peer_record *r, int fd)
{
    struct tunnel *oldest = NULL;

    lock_acquire(&all->lock);
    for (struct tunnel *t = all->slots; t < all->slots + all->slots_used; t++) {
        if (!is_waiting(t, r->peer_id))
            continue;
        const bool is_older = oldest == NULL || t->deadline_us < oldest->deadline_us;
        if (is_older && server_tether_is_open(t->fd[CLIENT]))
            oldest = t;
    }
    if (oldest != NULL) {
        oldest->fd[PEER] = fd;
        oldest->deadline_us = clock_mono_us() + IDLE_TIMEOUT_US;
        STATS_ADD(&all->rs->stats, tunnels_total, 1);
        send_accept(all->rs, fd, &r->addr, &oldest->client_addr);
        send_accept(all->rs, oldest->fd[CLIENT], &oldest->client_addr, &r->addr);
        oldest->is_aborted = !watch_sockets(all, oldest);
    }
    lock_release(&all->lock);
    return oldest != NULL;
}

size_t tunnels_waiting_count(struct tunnels *all, uint32_t peer)
{
    size_t count = 0;

    lock_acquire(&all->lock);
    for (const struct tunnel *t = all->slots; t < all->slots + all->slots_used; t++)
        if (is_waiting(t, peer))
            count++;
    lock_release(&all->lock);
    return count;
}

void tunnels_close_for_peer(struct tunnels *all, uint32_t peer)
{
    lock_acquire(&all->lock);
    for (struct tunnel *t = all->slots; t < all->slots + all->slots_used; t++)
        if (t->peer_id == peer)
            t->is_aborted = true;
    if (all->open_count > 0)
        sweep_soon_locked(all);
    lock_release(&all->lock);
}

/* ---- start and stop -------------------------------------------------------------------------- */

enum di_err tunnels_new(struct rs *rs, size_t max, uint64_t rate, struct tunnels **out)
{
    struct tunnels *all = calloc(1, sizeof(*all) + max * sizeof(all->slots[0]));

    if (all == NULL)
        return DI_NOMEM;
    all->rs = rs;
    all->slots_max = max;
    all->poller = poller_new();
    lock_init(&all->lock);
    bucket_init(&all->bucket, rate, clock_mono_us());
    if (wake_fd_open(&all->wake_fd) != 0 || all->poller == NULL ||
        poller_watch(all->poller, all->wake_fd.fd, WAKE_FD,
                     POLLER_READABLE | POLLER_LEVEL_TRIGGERED, &(uint32_t){0}) != 0) {
        tunnels_free(all);
        return DI_LIMIT;
    }
    STATS_SET(&rs->stats, tunnels_possible, (int64_t)max);
    STATS_SET(&rs->stats, up_limit_bytes, (int64_t)rate);
    *out = all;
    return DI_OK;
}

void tunnels_free(struct tunnels *all)
{
    if (all == NULL)
        return;
    all->should_stop = true;
    if (all->thread.is_started)
        wake_fd_signal(all->wake_fd);
    thread_join(&all->thread);
    sweep_locked(all, INT64_MAX);
    wake_fd_close(all->wake_fd);
    poller_free(all->poller);
    lock_fini(&all->lock);
    free(all);
}
