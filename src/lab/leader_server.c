/*
 * The leader's server; leader_conn.h has the connections of a guest. The server's threads answer what needs
 * no decision, and keep the heartbeat. So the guests stay while the lab's thread hashes files or
 * waits for the user.
 */
#include "leader_server.h"

#include "p2pdi/common/base/hash.h"
#include "p2pdi/common/base/random.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/net/multicast.h"
#include "p2pdi/common/server/server.h"
#include "p2pdi/common/system/system.h"
#include "p2pdi/rs/rs.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define GUESTS_MAX (EXPERIMENT_COMPUTERS_MAX - 1)
#define QUEUE_MAX ((size_t)128 << 20)
#define CODE_LENGTH 6
/*
 * After a wrong code, no code from that address is looked at for a while. Addresses share the
 * places of a table. So all addresses together can try 128 of 887 million codes in a second.
 */
#define PENALTY_US (2 * CLOCK_US_PER_S)
#define PENALTY_PLACES 256

struct guest {
    uint64_t token; /* 0: the place is free */
    struct experiment_computer about;
    struct addr from, leader; /* the two ends of its connection, as we see them */
    struct buf orders, reports;
    bool is_parked; /* its long poll waits */
    struct net_token poll;
    bool is_staying; /* it has a request that is never answered */
    struct net_token stay;
    int64_t heard_us, parked_us;
    unsigned resets; /* that it has not confirmed */
    char gone[300];  /* how it went; "": it is there */
};

struct leader_server {
    const struct lab_config *cfg;
    const struct documents *docs;
    struct net_server *server;
    struct stats_counters stats;
    char code[CODE_LENGTH + 1];
    char invitation[ADDR_TEXT_SIZE + CODE_LENGTH + 1];
    struct wake_fd news;
    struct guest *computer[EXPERIMENT_COMPUTERS_MAX]; /* from 1; only for the caller's thread */
    size_t computers;

    struct lock lock; /* guards what follows */
    struct guest guest[GUESTS_MAX];
    bool has_begun;
    struct rs *rs; /* of the current run; NULL: none */
    int64_t barred_until_us[PENALTY_PLACES];
};

static bool is_there(const struct guest *g)
{
    return g->token != 0 && g->gone[0] == '\0';
}

static void lose_locked(struct leader_server *r, struct guest *g, const char *how)
{
    if (is_there(g))
        text_clean(g->gone, sizeof(g->gone), slice_of(how));
    /* If it wakes up, its next request ends the connection. Then it joins again. */
    if (!r->has_begun)
        g->token = 0;
    wake_fd_signal(r->news);
}

/* Any thread. */
void leader_server_flush(struct leader_server *r)
{
    for (struct guest *g = r->guest; g < r->guest + GUESTS_MAX; g++) {
        struct buf answer;

        lock_acquire(&r->lock);
        struct net_token poll = g->poll;
        bool is_due = g->is_parked &&
                      (g->orders.len > 0 || clock_mono_us() - g->parked_us >= LAB_HEARTBEAT_US);
        if (is_due) {
            answer = g->orders;
            buf_init(&g->orders, QUEUE_MAX);
            g->is_parked = false;
        }
        lock_release(&r->lock);
        if (is_due) {
            lab_message_format(&answer, &(struct lab_message){.kind = LAB_OVER});
            net_server_answer(r->server, poll, &answer, NULL, 0);
            buf_fini(&answer);
        }
    }
}

/* ---- the server's threads -------------------------------------------------------------------- */

static void admit_locked(struct leader_server *r, struct guest *g, struct net_conn *c,
                         struct slice about)
{
    struct slice machine;
    char name[64], host[ADDR_HOST_SIZE], hex[SHA256_HEX_SIZE];

    buf_clear(&g->orders);
    *g = (struct guest){.token = 1 + random_cookie() % LAB_NUMBER_MAX,
                        .from = *net_conn_remote(c),
                        .leader = *net_conn_local(c),
                        .orders = g->orders,
                        .reports = g->reports,
                        .heard_us = clock_mono_us()};
    text_clean(name, sizeof(name), slice_split(about, '\t', &machine));
    text_clean(g->about.machine, sizeof(g->about.machine), machine);
    addr_format_host(net_conn_remote(c), host);
    snprintf(g->about.name, sizeof(g->about.name), "%s (%s)", name, host);
    for (size_t i = 0; i < r->docs->count; i++) {
        const struct lab_document *d = &r->docs->list[i];

        sha256_format(&d->sha256, hex);
        lab_message_format(&g->orders,
                           &(struct lab_message){LAB_DOCUMENT, {d->number, d->bytes}, hex});
    }
}

static struct lab_message join_locked(struct leader_server *r, struct net_conn *c,
                                      const struct lab_message *m)
{
    const struct addr *from = net_conn_remote(c);
    int64_t *barred_us = &r->barred_until_us[hash_bytes(from->ip, 16) % PENALTY_PLACES];
    struct slice about, code = slice_split(slice_of(m->text), '\t', &about);
    struct guest *g = r->guest, *end = r->guest + r->cfg->machines - 1;

    if (m->n[0] != LAB_VERSION)
        return (struct lab_message){LAB_REFUSED, .text = "the leader runs another version"};
    if (clock_mono_us() < *barred_us)
        return (struct lab_message){.kind = LAB_WAIT};
    if (about.p == NULL || !slice_equal_nocase(code, slice_of(r->code))) {
        *barred_us = clock_mono_us() + PENALTY_US;
        return (struct lab_message){LAB_REFUSED, .text = "the code is wrong"};
    }
    while (g < end && is_there(g))
        g++;
    if (r->has_begun || g == end)
        return (struct lab_message){LAB_REFUSED, .text = "the experiment has begun"};
    admit_locked(r, g, c, about);
    return (struct lab_message){LAB_WELCOME,
                                .n = {g->token, r->cfg->peers, r->cfg->files, r->docs->bytes}};
}

/* Notes what a guest says. false: the token is nobody's. */
static bool hear_locked(struct leader_server *r, struct net_conn *c, const struct lab_message *m)
{
    struct guest *g = r->guest;
    char how[300];

    while (g < r->guest + GUESTS_MAX && (g->token == 0 || g->token != m->n[REPORT_TOKEN]))
        g++;
    if (g == r->guest + GUESTS_MAX)
        return false;
    g->heard_us = clock_mono_us();
    if (m->kind == LAB_NEXT) {
        g->poll = net_conn_park(c);
        g->is_parked = true;
        g->parked_us = g->heard_us;
    } else if (m->kind == LAB_STAY) {
        g->stay = net_conn_park(c);
        g->is_staying = true;
    } else if (m->kind == LAB_LEAVE) {
        snprintf(how, sizeof(how), "has left: %s", m->text);
        lose_locked(r, g, how);
    } else if (m->kind == LAB_CLEAN && g->resets > 0) {
        g->resets--;
    } else if (m->kind >= LAB_EVENT && g->resets == 0 && r->has_begun) {
        lab_message_format(&g->reports, m);
        wake_fd_signal(r->news);
    }
    return true;
}

static bool read_zeros(void *arg, uint64_t offset, void *out, size_t len)
{
    (void)arg;
    (void)offset;
    memset(out, 0, len);
    return true;
}

static void keep(void *arg)
{
    (void)arg;
}

/* false: the connection has to close. */
static bool answer(struct leader_server *r, struct net_conn *c, const struct lab_message *m)
{
    struct buf out;
    bool is_good = m->kind >= LAB_JOIN;

    buf_init(&out, LAB_LINE_MAX);
    lock_acquire(&r->lock);
    if (m->kind == LAB_JOIN) {
        struct lab_message verdict = join_locked(r, c, m);

        lab_message_format(&out, &verdict);
    } else if (is_good) {
        is_good = hear_locked(r, c, m);
    }
    lock_release(&r->lock);

    if (is_good && m->kind == LAB_NEXT)
        leader_server_flush(r);
    else if (is_good && m->kind == LAB_PULL && m->n[1] > 0 && m->n[1] <= LAB_PROBE_MAX)
        net_conn_send_read(c, read_zeros, 0, m->n[1], keep, NULL);
    else if (is_good && m->kind == LAB_FETCH)
        is_good =
            m->n[1] < r->docs->count && documents_read(r->docs, (size_t)m->n[1], &out) == DI_OK;
    if (is_good && out.len > 0)
        net_conn_send_buf(c, &out);
    buf_fini(&out);
    return is_good;
}

/* Parses a message that ends with its newline; m->text points into line. */
static bool parse(const char *bytes, size_t len, char *line, struct lab_message *m)
{
    memcpy(line, bytes, len - 1);
    line[len - 1] = '\0';
    return lab_message_parse(line, m) == DI_OK;
}

/* The run's RS, and so its tunnels, are only for this computer and those that have joined. */
static void pass_to_rs(struct leader_server *r, struct net_conn *c)
{
    const struct addr *from = net_conn_remote(c);
    bool has_joined = addr_same_host(from, net_conn_local(c));

    lock_acquire(&r->lock);
    for (const struct guest *g = r->guest; g < r->guest + GUESTS_MAX; g++)
        has_joined = has_joined || (is_there(g) && addr_same_host(from, &g->from));
    if (has_joined && r->rs != NULL)
        rs_adopt(r->rs, c);
    else
        net_conn_close_after(c);
    lock_release(&r->lock);
}

static void serve(void *ctx, struct net_conn *c, const char *bytes, size_t len)
{
    if (bytes[0] >= 'A' && bytes[0] <= 'Z') { /* the words of guests are in small letters */
        pass_to_rs(ctx, c);
        return;
    }

    char *line = malloc(len);
    struct lab_message m;

    if (line == NULL || !parse(bytes, len, line, &m) || !answer(ctx, c, &m))
        net_conn_close_after(c);
    free(line);
}

static enum net_verdict frame(void *ctx, struct net_frame *f, const char *data, size_t len)
{
    const char *end = memchr(data + f->scanned, '\n', len - f->scanned);
    char line[64];
    struct lab_message m;

    (void)ctx;
    f->scanned = len;
    if (end == NULL)
        return NET_MORE;
    f->message_len = (size_t)(end - data) + 1;
    if (f->message_len <= sizeof(line) && parse(data, f->message_len, line, &m) &&
        m.kind == LAB_PUSH)
        f->skip_len = m.n[1];
    return f->skip_len <= LAB_PROBE_MAX ? NET_WHOLE : NET_BAD;
}

static void refuse(void *ctx, enum net_refusal why, const char *data, size_t len, struct buf *out)
{
    (void)ctx;
    (void)data;
    (void)len;
    if (why == NET_REFUSE_BUSY)
        lab_message_format(out, &(struct lab_message){LAB_REFUSED, .text = "the leader is busy"});
}

static void dropped(void *ctx, struct net_token token)
{
    struct leader_server *r = ctx;

    lock_acquire(&r->lock);
    for (struct guest *g = r->guest; g < r->guest + GUESTS_MAX; g++) {
        if (g->is_staying && memcmp(&g->stay, &token, sizeof(token)) == 0)
            lose_locked(r, g, "has left: its program was killed, or lost the connection");
    }
    lock_release(&r->lock);
}

static void lose_silent_locked(struct leader_server *r)
{
    const int64_t silence_us = timeout_of(WAIT_LAB_SILENCE);
    char how[100];

    snprintf(how, sizeof(how), "has been silent for %d s: it sleeps, or its network is gone",
             (int)(silence_us / CLOCK_US_PER_S));
    for (struct guest *g = r->guest; g < r->guest + GUESTS_MAX; g++) {
        if (is_there(g) && clock_mono_us() - g->heard_us > silence_us)
            lose_locked(r, g, how);
    }
}

static void tick(void *ctx, int64_t now_us)
{
    (void)now_us;
    leader_server_flush(ctx);
}

/* ---- the caller's thread --------------------------------------------------------------------- */

/* Makes the code of letters and digits that nobody mistakes for each other on a blackboard. */
static void make_code(char code[CODE_LENGTH + 1])
{
    static const char letters[] = "23456789abcdefghjkmnpqrstuvwxyz";

    for (size_t i = 0; i < CODE_LENGTH; i++)
        code[i] = letters[random_cookie() % (sizeof(letters) - 1)];
}

enum di_err leader_server_open(const struct lab_config *cfg, const struct documents *docs,
                               struct leader_server **out, char why[DI_LONG_WHY_SIZE])
{
    static const struct net_service service = {
        .frame = frame, .serve = serve, .refuse = refuse, .dropped = dropped, .tick = tick};
    struct net_server_config server = {
        .listen = cfg->listen, .workers = 2, .message_max = LAB_LINE_MAX, .name = "lab"};
    struct leader_server *r = calloc(1, sizeof(*r));
    struct addr own = cfg->listen;
    char where[ADDR_TEXT_SIZE];

    if (r == NULL)
        return DI_NOMEM;
    r->cfg = cfg;
    r->docs = docs;
    make_code(r->code);
    lock_init(&r->lock);
    for (size_t i = 0; i < GUESTS_MAX; i++) {
        buf_init(&r->guest[i].orders, QUEUE_MAX);
        buf_init(&r->guest[i].reports, QUEUE_MAX);
    }
    (void)wake_fd_open(&r->news);

    enum di_err err = r->news.fd < 0
                          ? di_err_from_errno(errno)
                          : net_server_start(&server, &service, r, &r->stats, &r->server, why);

    if (err != DI_OK) {
        r->server = NULL;
        leader_server_close(r, "");
        return err;
    }
    if (addr_is_any(&own) && !net_own_address(&own))
        own = addr_ipv4(127, 0, 0, 1, 0);
    own.port = net_server_addr(r->server)->port;
    addr_format(&own, where);
    snprintf(r->invitation, sizeof(r->invitation), "%s/%s", where, r->code);
    *out = r;
    return DI_OK;
}

static bool has_orders(struct leader_server *r)
{
    bool has = false;

    lock_acquire(&r->lock);
    for (const struct guest *g = r->guest; g < r->guest + GUESTS_MAX; g++)
        has = has || (is_there(g) && g->orders.len > 0);
    lock_release(&r->lock);
    return has;
}

void leader_server_close(struct leader_server *r, const char *trouble)
{
    int64_t until_us = clock_mono_us() + timeout_of(WAIT_LAB_FAREWELL);

    if (r == NULL)
        return;
    if (r->server != NULL) {
        leader_server_order_all(r, &(struct lab_message){LAB_BYE, .text = trouble});
        /* A guest that is between two polls gets it with the next one. */
        do {
            leader_server_flush(r);
            clock_nap();
        } while (has_orders(r) && clock_mono_us() < until_us);
        net_server_stop(r->server, timeout_of(WAIT_LAB_FAREWELL));
        net_server_free(r->server);
    }
    for (size_t i = 0; i < GUESTS_MAX; i++) {
        buf_fini(&r->guest[i].orders);
        buf_fini(&r->guest[i].reports);
    }
    wake_fd_close(r->news);
    lock_fini(&r->lock);
    free(r);
}

const char *leader_server_invitation(const struct leader_server *r)
{
    return r->invitation;
}

static size_t number_guests_locked(struct leader_server *r, struct experiment_computer *out)
{
    lose_silent_locked(r);
    r->computers = 1;
    for (struct guest *g = r->guest; g < r->guest + GUESTS_MAX; g++) {
        if (is_there(g)) {
            *out++ = g->about;
            r->computer[r->computers++] = g;
        }
    }
    return r->computers - 1;
}

size_t leader_server_guests(struct leader_server *r, struct experiment_computer *out)
{
    lock_acquire(&r->lock);
    size_t guests = number_guests_locked(r, out);
    lock_release(&r->lock);
    return guests;
}

size_t leader_server_begin(struct leader_server *r, struct experiment_computer *out,
                           struct addr *own)
{
    lock_acquire(&r->lock);
    size_t guests = number_guests_locked(r, out);
    r->has_begun = true;
    for (size_t i = 1; i <= guests && addr_is_loopback(own); i++)
        *own = r->computer[i]->leader;
    lock_release(&r->lock);
    own->port = 0;
    return guests;
}

static void replace_rs(struct leader_server *r, struct rs *rs)
{
    lock_acquire(&r->lock);
    struct rs *old = r->rs;
    r->rs = rs;
    lock_release(&r->lock);
    rs_stop(old);
}

enum di_err leader_server_start_rs(struct leader_server *r, const char *dir, uint16_t *port,
                                   char why[DI_LONG_WHY_SIZE])
{
    const struct rs_config cfg = {.listen = addr_ipv4(127, 0, 0, 1, 0), .state = dir, .workers = 4};
    struct rs *rs = NULL;
    const enum di_err err = rs_start(&cfg, &rs, why);

    if (err == DI_OK)
        why[0] = '\0';
    replace_rs(r, rs);
    *port = net_server_addr(r->server)->port;
    return err;
}

void leader_server_stop_rs(struct leader_server *r)
{
    if (r != NULL)
        replace_rs(r, NULL);
}

static void order_locked(struct guest *g, const struct lab_message *order)
{
    lab_message_format(&g->orders, order);
    if (order->kind == LAB_RESET) {
        g->resets++;
        buf_clear(&g->reports);
    }
}

void leader_server_order(struct leader_server *r, size_t computer, const struct lab_message *order)
{
    lock_acquire(&r->lock);
    order_locked(r->computer[computer], order);
    lock_release(&r->lock);
}

void leader_server_order_all(struct leader_server *r, const struct lab_message *order)
{
    if (r == NULL)
        return;
    lock_acquire(&r->lock);
    for (struct guest *g = r->guest; g < r->guest + GUESTS_MAX; g++) {
        if (is_there(g))
            order_locked(g, order);
    }
    lock_release(&r->lock);
}

void leader_server_dismiss(struct leader_server *r, size_t computer, const char *why)
{
    lock_acquire(&r->lock);
    order_locked(r->computer[computer], &(struct lab_message){LAB_BYE, .text = why});
    lose_locked(r, r->computer[computer], "was dismissed");
    lock_release(&r->lock);
}

int leader_server_fd(const struct leader_server *r)
{
    return r->news.fd;
}

static enum di_err read_guest(struct leader_server *r, size_t computer, lab_report_fn *take,
                              void *arg)
{
    struct guest *g = r->computer[computer];
    char gone[sizeof(g->gone)];
    const char *line;

    lock_acquire(&r->lock);
    struct buf reports = g->reports;
    buf_init(&g->reports, QUEUE_MAX);
    memcpy(gone, g->gone, sizeof(gone));
    lock_release(&r->lock);

    enum di_err err = buf_status(&reports);

    while (err == DI_OK && (line = lab_take_line(&reports)) != NULL) {
        struct lab_message m;

        err = lab_message_parse(line, &m);
        if (err == DI_OK)
            err = take(arg, computer, &m);
    }
    buf_fini(&reports);
    if (err == DI_OK && gone[0] != '\0')
        err = take(arg, computer, &(struct lab_message){LAB_LEAVE, .text = gone});
    return err;
}

enum di_err leader_server_read(struct leader_server *r, lab_report_fn *take, void *arg)
{
    enum di_err err = DI_OK;

    wake_fd_clear(r->news);
    lock_acquire(&r->lock);
    lose_silent_locked(r);
    lock_release(&r->lock);
    for (size_t i = 1; i < r->computers && err == DI_OK; i++)
        err = read_guest(r, i, take, arg);
    return err;
}
