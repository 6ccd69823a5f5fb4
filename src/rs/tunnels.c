/*
 * Relays TCP connections to peers that cannot be reached directly (PROTOCOL.md, "Tunnels"). A
 * client, the asker, waits in a table until the peer picks up, that is, connects to the server too.
 * A worker then joins the two sockets. The thread "tunnels" copies the bytes in round-robin order,
 * limited by a token bucket. Only that thread closes a joined tunnel, so it copies without the
 * lock.
 */
#include "internal.h"

#include "p2pdi/common/base/bucket.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/server/tether.h"
#include "p2pdi/common/server/tunnel.h"

#include <stdlib.h>
#include <utlist.h>

#define FOR_PEER_MAX 256
/* An idle tunnel is closed after this time, which is twice the longest long poll. */
#define IDLE_US (120 * CLOCK_US_PER_S)
#define SWEEP_US (250 * CLOCK_US_PER_MS)
#define PORTION_MIN 1400
/* The poller's id for wake_fd; a tunnel's id is its index in the table. */
#define WAKE_FD UINT64_MAX

/* The two ends of a tunnel: the client that has asked for it, and the peer that it leads to. */
enum { ASKER, PEER };

static int other_end(int end)
{
    return end == ASKER ? PEER : ASKER;
}

struct tunnel {
    /* The table's lock guards the next four fields. */
    uint32_t peer; /* id of the peer that the tunnel leads to; 0 if this slot is free */
    struct addr asker;
    int fd[2]; /* the sockets of both ends; fd[PEER] is -1 until the peer has connected */
    bool is_cut;

    /* Once both ends are joined, only the thread "tunnels" uses the fields below. */
    int64_t until_us;
    enum server_copy from[2];
    uint32_t watched[2];
    /* Links in the queue of tunnels that have bytes to copy. prev is NULL outside that queue. */
    struct tunnel *prev, *next;
};

struct tunnels {
    struct rs *rs;
    struct poller *poller;
    struct wake_fd wake_fd;
    _Atomic(bool) stop;

    /* Only the thread "tunnels" uses the next three fields. */
    struct bucket bucket;
    struct tunnel *queue;
    size_t queued;

    struct lock lock; /* guards all below */
    struct thread thread;
    int64_t sweep_us; /* when to look for tunnels that have timed out */
    size_t open, max;
    size_t used; /* the slots from at[used] on were never taken */
    struct tunnel at[];
};

static void send_answer(struct rs *rs, int fd, const struct addr *to, struct buf *answer)
{
    service_trace(&rs->tracer, false, to, buf_bytes(answer), answer->len, NULL, 0);
    net_tunnel_send_raw(fd, buf_slice(answer));
    buf_fini(answer);
}

void tunnel_refuse(struct rs *rs, int fd, const struct addr *to, const struct wire_fault *fault)
{
    struct buf answer;

    buf_init(&answer, WIRE_HEAD_MAX);
    service_error_format(&answer, &(struct wire_request){.should_close = true}, fault);
    if (fault->status == 503)
        STATS_ADD(&rs->stats, tunnels_refused_total, 1);
    send_answer(rs, fd, to, &answer);
    server_tunnel_close(fd);
}

static void agree(struct rs *rs, int fd, const struct addr *to, const struct addr *other)
{
    char text[ADDR_TEXT_SIZE];
    struct buf answer;

    addr_format(other, text);
    buf_init(&answer, WIRE_HEAD_MAX);
    wire_head_begin(&answer, WIRE_FRAMED, 200);
    wire_head_field(&answer, "Location", text);
    wire_head_field_u64(&answer, "Content-Length", 0);
    wire_head_end(&answer);
    send_answer(rs, fd, to, &answer);
}

static bool is_waiting(const struct tunnel *t, uint32_t peer)
{
    return t->peer == peer && t->fd[PEER] < 0 && !t->is_cut;
}

/* ---- the thread ------------------------------------------------------------------------------ */

static void enqueue(struct tunnels *all, struct tunnel *t)
{
    if (t->prev != NULL)
        return;
    DL_APPEND(all->queue, t);
    all->queued++;
}

static void dequeue(struct tunnels *all, struct tunnel *t)
{
    if (t->prev == NULL)
        return;
    DL_DELETE(all->queue, t);
    t->prev = NULL;
    all->queued--;
}

static void end_locked(struct tunnels *all, struct tunnel *t)
{
    static const struct wire_fault unanswered = {404, "the peer did not accept the tunnel"};

    if (t->fd[PEER] < 0) {
        tunnel_refuse(all->rs, t->fd[ASKER], &t->asker, &unanswered);
    } else {
        for (int i = ASKER; i <= PEER; i++) {
            poller_forget(all->poller, t->fd[i]);
            server_tunnel_close(t->fd[i]);
        }
    }
    dequeue(all, t);
    t->peer = 0;
    all->open--;
    STATS_SET(&all->rs->stats, tunnels_open, (int64_t)all->open);
}

/*
 * Lets the poller watch the tunnel's sockets. Returns false if that fails, or if both directions
 * have ended.
 */
static bool watch(struct tunnels *all, struct tunnel *t)
{
    for (int i = ASKER; i <= PEER; i++) {
        unsigned wants = 0;
        if (t->from[i] == SERVER_COPY_WANTS_READ)
            wants |= POLLER_READABLE;
        if (t->from[other_end(i)] == SERVER_COPY_WANTS_WRITE)
            wants |= POLLER_WRITABLE;
        if (wants != 0 && poller_watch(all->poller, t->fd[i], (uint64_t)(t - all->at), wants,
                                       &t->watched[i]) != 0)
            return false;
    }
    return t->from[ASKER] != SERVER_COPY_DONE || t->from[PEER] != SERVER_COPY_DONE;
}

/*
 * Copies one portion of bytes in each direction. Under a rate limit the portions shrink as the
 * queue grows, so that no tunnel waits long for its turn.
 */
static void copy_portion(struct tunnels *all, struct tunnel *t, int64_t now_us)
{
    size_t portion = SIZE_MAX;
    size_t moved = 0;

    if (all->bucket.rate != 0)
        portion = PORTION_MIN + (size_t)bucket_portion(&all->bucket) / all->queued;
    dequeue(all, t);
    for (int i = ASKER; i <= PEER; i++)
        if (t->from[i] != SERVER_COPY_DONE)
            t->from[i] = server_tunnel_copy(t->fd[i], t->fd[other_end(i)], portion, &moved);
    bucket_spend(&all->bucket, moved, now_us);
    STATS_ADD(&all->rs->stats, tunnel_bytes_total, (int64_t)moved);
    stats_window_add(&all->rs->stats.tunnelled, moved);
    if (moved > 0)
        t->until_us = now_us + IDLE_US;
    if (t->from[ASKER] == SERVER_COPY_MORE || t->from[PEER] == SERVER_COPY_MORE) {
        enqueue(all, t);
    } else if (!watch(all, t)) {
        lock_acquire(&all->lock);
        end_locked(all, t);
        lock_release(&all->lock);
    }
}

/* Was the tunnel cut, has it timed out, or has its client hung up while waiting for the peer? */
static bool is_over(const struct tunnel *t, int64_t now_us)
{
    if (t->is_cut || now_us >= t->until_us)
        return true;
    return t->fd[PEER] < 0 && !server_tether_is_open(t->fd[ASKER]);
}

static void sweep_locked(struct tunnels *all, int64_t now_us)
{
    for (struct tunnel *t = all->at; t < all->at + all->used; t++)
        if (t->peer != 0 && is_over(t, now_us))
            end_locked(all, t);
    all->sweep_us = all->open > 0 ? now_us + SWEEP_US : INT64_MAX;
}

/*
 * Waits for the sockets, at most until until_us, and queues the tunnels that are ready. Returns
 * when the timeouts have to be checked next.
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
        struct tunnel *t = &all->at[events[i].id];
        if (t->peer != 0 && t->fd[PEER] >= 0)
            enqueue(all, t);
    }
    if (clock_mono_us() >= all->sweep_us)
        sweep_locked(all, clock_mono_us());
    until_us = all->sweep_us;
    lock_release(&all->lock);
    return until_us;
}

static void run(void *arg)
{
    struct tunnels *all = arg;

    for (int64_t until_us = 0; !all->stop;) {
        until_us = await_events(all, until_us);
        const int64_t now_us = clock_mono_us();
        for (size_t n = all->queued; n > 0 && bucket_ready_time(&all->bucket, 0) <= now_us; n--)
            copy_portion(all, all->queue, now_us);
        if (all->queued > 0)
            until_us = DI_MIN(until_us, bucket_ready_time(&all->bucket, 0));
    }
}

/* ---- workers --------------------------------------------------------------------------------- */

static void sweep_soon_locked(struct tunnels *all)
{
    all->sweep_us = 0;
    wake_fd_signal(all->wake_fd);
}

/*
 * Returns 0 if another tunnel fits into the limit `max`, or else the status 503. `taken` tunnels
 * exist, and `own` of them come from the client's address. An eighth of the limit is reserved for
 * other addresses.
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

static int check_limits_locked(const struct tunnels *all, uint32_t peer, const struct addr *asker,
                               struct wire_fault *fault)
{
    size_t own = 0, to_peer = 0, own_to_peer = 0;

    for (const struct tunnel *t = all->at; t < all->at + all->used; t++) {
        const bool is_own = t->peer != 0 && quota_is_shared(&t->asker, asker);
        if (is_own)
            own++;
        if (t->peer == peer)
            to_peer++;
        if (is_own && t->peer == peer)
            own_to_peer++;
    }
    if (check_limit(all->open, own, all->max, "on this server", fault) != 0)
        return fault->status;
    return check_limit(to_peer, own_to_peer, FOR_PEER_MAX, "to this peer", fault);
}

int tunnels_add(struct tunnels *all, uint32_t peer, int fd, const struct addr *asker,
                struct wire_fault *fault)
{
    struct tunnel *t = all->at;

    lock_acquire(&all->lock);
    int status = check_limits_locked(all, peer, asker, fault);
    if (!all->thread.started && thread_start(&all->thread, "tunnels", run, all) != DI_OK)
        status = wire_fault_set(fault, 503, "the server has reached its thread limit");
    if (status == 0) {
        while (t->peer != 0)
            t++;
        *t = (struct tunnel){.peer = peer,
                             .asker = *asker,
                             .fd = {fd, -1},
                             .until_us = clock_mono_us() + SERVER_PICK_UP_US,
                             .from = {SERVER_COPY_WANTS_READ, SERVER_COPY_WANTS_READ}};
        if (t == all->at + all->used)
            all->used++;
        all->open++;
        STATS_SET(&all->rs->stats, tunnels_open, (int64_t)all->open);
        if (all->sweep_us == INT64_MAX)
            sweep_soon_locked(all);
    }
    lock_release(&all->lock);
    return status;
}

bool tunnels_join(struct tunnels *all, const struct peer_record *r, int fd)
{
    struct tunnel *oldest = NULL;

    lock_acquire(&all->lock);
    for (struct tunnel *t = all->at; t < all->at + all->used; t++) {
        if (!is_waiting(t, r->peer))
            continue;
        const bool is_older = oldest == NULL || t->until_us < oldest->until_us;
        if (is_older && server_tether_is_open(t->fd[ASKER]))
            oldest = t;
    }
    if (oldest != NULL) {
        oldest->fd[PEER] = fd;
        oldest->until_us = clock_mono_us() + IDLE_US;
        STATS_ADD(&all->rs->stats, tunnels_total, 1);
        agree(all->rs, fd, &r->addr, &oldest->asker);
        agree(all->rs, oldest->fd[ASKER], &oldest->asker, &r->addr);
        oldest->is_cut = !watch(all, oldest);
    }
    lock_release(&all->lock);
    return oldest != NULL;
}

size_t tunnels_waiting(struct tunnels *all, uint32_t peer)
{
    size_t count = 0;

    lock_acquire(&all->lock);
    for (const struct tunnel *t = all->at; t < all->at + all->used; t++)
        if (is_waiting(t, peer))
            count++;
    lock_release(&all->lock);
    return count;
}

void tunnels_cut(struct tunnels *all, uint32_t peer)
{
    lock_acquire(&all->lock);
    for (struct tunnel *t = all->at; t < all->at + all->used; t++)
        if (t->peer == peer)
            t->is_cut = true;
    if (all->open > 0)
        sweep_soon_locked(all);
    lock_release(&all->lock);
}

/* ---- start and stop -------------------------------------------------------------------------- */

enum di_err tunnels_new(struct rs *rs, size_t max, uint64_t rate, struct tunnels **out)
{
    struct tunnels *all = calloc(1, sizeof(*all) + max * sizeof(all->at[0]));

    if (all == NULL)
        return DI_NOMEM;
    all->rs = rs;
    all->max = max;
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
    all->stop = true;
    if (all->thread.started)
        wake_fd_signal(all->wake_fd);
    thread_join(&all->thread);
    sweep_locked(all, INT64_MAX);
    wake_fd_close(all->wake_fd);
    poller_free(all->poller);
    lock_fini(&all->lock);
    free(all);
}
