/*
 * Answers the requests of guests, and keeps the heartbeat; leader_conn.h has a guest's side. It runs on
 * the server's threads, so the guests stay while the lab's thread hashes files or waits for the user.
 */
#include "leader_server_impl.h"

#include "p2pdi/common/base/hash.h"
#include "p2pdi/common/base/random.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WHY_WAIT                                                                                   \
    "The experiment is already running. If it is repeated, this computer will take part."

void leader_lose_guest_locked(struct leader_server *r, struct guest *g, const char *how)
{
    if (is_there(g))
        text_clean(g->gone, sizeof(g->gone), slice_of(how));
    /* If the guest wakes up, its next request ends the connection. Then the guest joins again. */
    if (!g->takes_part)
        g->token = 0;
    wake_fd_signal(r->wake);
}

void leader_list_documents_locked(const struct leader_server *r, struct guest *g)
{
    char hex[SHA256_HEX_SIZE];

    if (g->listed_bytes == r->docs->bytes)
        return;
    g->listed_bytes = r->docs->bytes;
    for (size_t i = 0; i < r->docs->count; i++) {
        const struct experiment_document *d = &r->docs->list[i];

        sha256_format(&d->sha256, hex);
        experiment_message_format(
            &g->orders,
            &(struct experiment_message){EXPERIMENT_MSG_DOCUMENT, {d->number, d->bytes}, hex});
    }
}

/* Answers each long poll that has orders waiting or needs a heartbeat. Any thread. */
void leader_server_flush(struct leader_server *r)
{
    for (struct guest *g = r->guest; g < r->guest + GUESTS_MAX; g++) {
        struct buf answer;

        lock_acquire(&r->lock);
        struct server_token poll = g->poll;
        bool is_due = g->is_parked && (g->orders.len > 0 || clock_mono_us() - g->parked_us >=
                                                                EXPERIMENT_MSG_HEARTBEAT_US);
        if (is_due) {
            answer = g->orders;
            buf_init(&g->orders, QUEUE_MAX);
            g->is_parked = false;
        }
        lock_release(&r->lock);
        if (is_due) {
            experiment_message_format(&answer,
                                      &(struct experiment_message){.kind = EXPERIMENT_MSG_OVER});
            server_respond(r->server, poll, &answer, NULL, 0);
            buf_fini(&answer);
        }
    }
}

/* ---- the server's threads -------------------------------------------------------------------- */

static void admit_locked(struct leader_server *r, struct guest *g, struct server_conn *c,
                         struct slice about)
{
    struct slice machine;
    char name[64], host[ADDR_HOST_SIZE];

    buf_clear(&g->orders);
    *g = (struct guest){.token = 1 + random_cookie() % EXPERIMENT_MSG_NUMBER_MAX,
                        .from = *server_conn_remote(c),
                        .leader = *server_conn_local(c),
                        .orders = g->orders,
                        .reports = g->reports,
                        .heard_us = clock_mono_us()};
    text_clean(name, sizeof(name), slice_split(about, '\t', &machine));
    text_clean(g->about.machine, sizeof(g->about.machine), machine);
    addr_format_host(server_conn_remote(c), host);
    snprintf(g->about.name, sizeof(g->about.name), "%s (%s)", name, host);
    /* A latecomer gets the list when the repeat begins, since the documents may change until then. */
    if (r->phase == LEADER_GATHERING)
        leader_list_documents_locked(r, g);
    else if (r->phase == LEADER_RUNNING)
        experiment_message_format(
            &g->orders, &(struct experiment_message){EXPERIMENT_MSG_RESULT, .text = WHY_WAIT});
}

/* Returns a free record, or NULL if as many computers are there as --machines says. */
static struct guest *find_place_locked(struct leader_server *r)
{
    struct guest *place = NULL;
    size_t computers = 1;

    for (struct guest *g = r->guest; g < r->guest + GUESTS_MAX; g++) {
        if (is_there(g))
            computers++;
        else if (place == NULL && !g->takes_part)
            place = g;
    }
    return computers < r->cfg->machines ? place : NULL;
}

static struct experiment_message join_locked(struct leader_server *r, struct server_conn *c,
                                             const struct experiment_message *m)
{
    const struct addr *from = server_conn_remote(c);
    int64_t *barred_us = &r->barred_until_us[hash_bytes(from->ip, 16) % PENALTY_PLACES];
    struct slice about, code = slice_split(slice_of(m->text), '\t', &about);
    struct guest *g = find_place_locked(r);

    if (m->n[0] != EXPERIMENT_MSG_VERSION)
        return (struct experiment_message){
            EXPERIMENT_MSG_REFUSED,
            .text = "the leader is running an incompatible version of p2pdi"};
    if (clock_mono_us() < *barred_us)
        return (struct experiment_message){.kind = EXPERIMENT_MSG_WAIT};
    if (about.p == NULL || !slice_equal_nocase(code, slice_of(r->code))) {
        *barred_us = clock_mono_us() + PENALTY_US;
        return (struct experiment_message){EXPERIMENT_MSG_REFUSED, .text = EXPERIMENT_WRONG_CODE};
    }
    if (g == NULL)
        return (struct experiment_message){
            EXPERIMENT_MSG_REFUSED,
            .text = "the experiment is full (the leader's --machines limit has been reached)"};
    admit_locked(r, g, c, about);
    return (struct experiment_message){
        EXPERIMENT_MSG_WELCOME, .n = {g->token, r->cfg->peers, r->cfg->files, r->most_bytes}};
}

static struct guest *find_guest_locked(struct leader_server *r, uint64_t token)
{
    for (struct guest *g = r->guest; g < r->guest + GUESTS_MAX; g++) {
        if (g->token != 0 && g->token == token)
            return g;
    }
    return NULL;
}

/* Records a guest's message. Returns false if no guest has the message's token. */
static bool hear_locked(struct leader_server *r, struct server_conn *c,
                        const struct experiment_message *m)
{
    struct guest *g = find_guest_locked(r, m->n[REPORT_TOKEN]);
    char how[300];

    if (g == NULL)
        return false;
    g->heard_us = clock_mono_us();
    if (m->kind == EXPERIMENT_MSG_NEXT) {
        g->poll = server_conn_park(c);
        g->is_parked = true;
        g->parked_us = g->heard_us;
        g->repeats = strcmp(m->text, EXPERIMENT_MSG_REPEATS) == 0;
    } else if (m->kind == EXPERIMENT_MSG_STAY) {
        g->stay = server_conn_park(c);
        g->is_staying = true;
    } else if (m->kind == EXPERIMENT_MSG_LEAVE) {
        snprintf(how, sizeof(how), "has left: %s", m->text);
        leader_lose_guest_locked(r, g, how);
    } else if (m->kind == EXPERIMENT_MSG_CLEAN && g->resets > 0) {
        g->resets--;
    } else if (m->kind >= EXPERIMENT_MSG_EVENT && g->resets == 0 && g->takes_part) {
        experiment_message_format(&g->reports, m);
        wake_fd_signal(r->wake);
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

/* Handles a guest's request. Returns false if the connection has to close. */
static bool answer(struct leader_server *r, struct server_conn *c,
                   const struct experiment_message *m)
{
    struct buf out;
    bool is_good = m->kind >= EXPERIMENT_MSG_JOIN;

    buf_init(&out, EXPERIMENT_MSG_LINE_MAX);
    lock_acquire(&r->lock);
    if (m->kind == EXPERIMENT_MSG_JOIN) {
        struct experiment_message verdict = join_locked(r, c, m);

        experiment_message_format(&out, &verdict);
    } else if (is_good) {
        is_good = hear_locked(r, c, m);
    }
    lock_release(&r->lock);

    if (is_good && m->kind == EXPERIMENT_MSG_NEXT)
        leader_server_flush(r);
    else if (is_good && m->kind == EXPERIMENT_MSG_PULL && m->n[1] > 0 &&
             m->n[1] <= EXPERIMENT_MSG_PROBE_MAX)
        server_conn_send_read(c, read_zeros, 0, m->n[1], keep, NULL);
    else if (is_good && m->kind == EXPERIMENT_MSG_FETCH)
        is_good =
            m->n[1] < r->docs->count && documents_read(r->docs, (size_t)m->n[1], &out) == DI_OK;
    if (is_good && out.len > 0)
        server_conn_send_buf(c, &out);
    buf_fini(&out);
    return is_good;
}

/* Parses a message that ends with its newline; m->text points into line. */
static bool parse(const char *bytes, size_t len, char *line, struct experiment_message *m)
{
    memcpy(line, bytes, len - 1);
    line[len - 1] = '\0';
    return experiment_message_parse(line, m) == DI_OK;
}

/*
 * Hands a connection to the run's registration server. Only this computer and its guests may use that
 * server and its tunnels.
 */
static void pass_to_rs(struct leader_server *r, struct server_conn *c)
{
    const struct addr *from = server_conn_remote(c);
    bool has_joined = addr_same_host(from, server_conn_local(c));

    lock_acquire(&r->lock);
    for (const struct guest *g = r->guest; g < r->guest + GUESTS_MAX; g++)
        if (is_there(g) && addr_same_host(from, &g->from))
            has_joined = true;
    if (has_joined && r->rs != NULL)
        rs_adopt(r->rs, c);
    else
        server_conn_close_after(c);
    lock_release(&r->lock);
}

static void serve(void *ctx, struct server_conn *c, const char *bytes, size_t len)
{
    /* Requests for the registration server begin with a capital, and messages of guests do not. */
    if (bytes[0] >= 'A' && bytes[0] <= 'Z') {
        pass_to_rs(ctx, c);
        return;
    }

    char *line = malloc(len);
    struct experiment_message m;

    if (line == NULL || !parse(bytes, len, line, &m) || !answer(ctx, c, &m))
        server_conn_close_after(c);
    free(line);
}

static enum frame_status frame(void *ctx, struct server_frame *f, const char *data, size_t len)
{
    const char *end = memchr(data + f->scanned, '\n', len - f->scanned);
    char line[64];
    struct experiment_message m;

    (void)ctx;
    f->scanned = len;
    if (end == NULL)
        return FRAME_INCOMPLETE;
    f->message_len = (size_t)(end - data) + 1;
    if (f->message_len <= sizeof(line) && parse(data, f->message_len, line, &m) &&
        m.kind == EXPERIMENT_MSG_PUSH)
        f->skip_len = m.n[1];
    return f->skip_len <= EXPERIMENT_MSG_PROBE_MAX ? FRAME_COMPLETE : FRAME_MALFORMED;
}

static void refuse(void *ctx, enum server_refusal why, const char *data, size_t len,
                   struct buf *out)
{
    (void)ctx;
    (void)data;
    (void)len;
    if (why == SERVER_REFUSE_BUSY)
        experiment_message_format(out, &(struct experiment_message){EXPERIMENT_MSG_REFUSED,
                                                                    .text = "the leader is busy"});
}

static void dropped(void *ctx, struct server_token token)
{
    struct leader_server *r = ctx;

    lock_acquire(&r->lock);
    for (struct guest *g = r->guest; g < r->guest + GUESTS_MAX; g++) {
        if (g->is_staying && memcmp(&g->stay, &token, sizeof(token)) == 0)
            leader_lose_guest_locked(
                r, g, "has left: its p2pdi process was killed or the connection was lost");
    }
    lock_release(&r->lock);
}

static void tick(void *ctx, int64_t now_us)
{
    (void)now_us;
    leader_server_flush(ctx);
}

const struct server_callbacks leader_service = {
    .frame = frame, .serve = serve, .refuse = refuse, .on_dropped = dropped, .tick = tick};
