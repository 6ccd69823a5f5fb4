/*
 * Sends REGISTER, LEAVE and KEEP-ALIVE to one server, and applies the responses to the
 * registration. The server's "registrar" thread sends; any thread may call the registrar_*
 * functions.
 */
#include "registrar_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/text.h"
#include "p2pdi/common/net/route.h"
#include "p2pdi/common/server/tunnel.h"
#include "p2pdi/common/state/state.h"
#include "p2pdi/peer/join/rs_client.h"

#define REGISTER_TRIES 4

void membership_wake_locked(struct membership *m)
{
    lock_assert_held(&m->registrar->lock);
    cond_broadcast(&m->registrar->changed);
    if (m->is_waiting_on_tether)
        net_waker_wake(m->waker);
}

void registrar_on_listed(struct membership *m, uint32_t ttl_s, int64_t asked_us)
{
    lock_acquire(&m->registrar->lock);
    if (lease_on_ttl(&m->lease, ttl_s, asked_us, clock_mono_us()))
        m->is_outage_reported = false;
    else
        membership_wake_locked(m);
    lock_release(&m->registrar->lock);
}

void registrar_forget_cookie(struct membership *m, uint64_t cookie, const struct buf *why)
{
    struct registrar *r = m->registrar;
    char text[160] = "unknown peer";
    lock_acquire(&r->lock);
    bool ours = m->has_cookie && m->cookie == cookie;
    bool is_cookie_shared = m->is_cookie_shared; /* the cookie may belong to another server */
    if (ours) {
        m->has_cookie = m->is_cookie_shared = false;
        lease_on_unlisted(&m->lease);
        membership_wake_locked(m);
    }
    lock_release(&r->lock);
    if (!ours || is_cookie_shared)
        return;
    struct slice advice; /* the part after ';' is not logged, since we act on it automatically */
    if (why->len > 0)
        (void)text_sanitise(text, sizeof(text), slice_split(buf_slice(why), ';', &advice));
    log_write(LOG_WARN, "registering as a new peer; the registration server reported: %s", text);
    if (state_cookie_delete(r->env->cfg.state_dir, rs_client_cookie_slot(r->rs, m->server_index)) !=
        DI_OK)
        log_write(LOG_WARN, "cannot remove the old registration cookie");
}

static enum di_err call_server(struct membership *m, struct wire_request *q, int64_t deadline_us,
                               struct reply *out)
{
    /*
     * A cancelled REGISTER still waits briefly for its response. The server may have created a
     * record, and without its cookie we could never send LEAVE.
     */
    struct call_limits limits = {.deadline_us = deadline_us, .waker = m->waker, .rtt = &m->rtt};
    if (q->method == WIRE_REGISTER)
        limits.cancel_grace_us = timeout_for_urgency(
            NULL, m->registrar->server_count > 1 ? URGENCY_EXTRA_RESULTS : URGENCY_HINT);
    return rs_call(m->registrar->rs, m->server_index, q, &limits, out);
}

static enum wire_reachable parse_reachable(struct slice word)
{
    if (slice_equal(word, SLICE("yes")))
        return WIRE_REACHABLE_YES;
    return slice_equal(word, SLICE("no")) ? WIRE_REACHABLE_NO : WIRE_REACHABLE_UNKNOWN;
}

/* Logs the likely reason why the server cannot connect to this peer, and the remedy. */
static void warn_unreachable(const struct registrar *r, bool has_requested_tunnel,
                             bool serves_by_tunnel)
{
    const struct addr *at = &r->env->addr;
    char text[ADDR_TEXT_SIZE];
    addr_format(at, text);
    if (addr_is_loopback(at)) {
        log_write(LOG_WARN,
                  "other machines cannot connect to this peer because it listens only on %s; "
                  "restart it with --listen :%u",
                  text, at->port);
        return;
    }
    if (serves_by_tunnel) {
        log_write(LOG_INFO, "other machines can reach this peer through the registration server");
        return;
    }
    const char *remedy =
        r->env->cfg.may_tunnel
            ? "Pass --tunnel, or press T in the dashboard, to accept connections through the server"
            : "Run `p2pdi peer --rs HOST --tunnel` to accept connections through the server";
    log_write(LOG_WARN,
              "other machines cannot connect to this peer because a firewall or NAT router is "
              "blocking port %u. Downloads still work. %s. Run `p2pdi doctor` to see how to "
              "allow direct connections",
              env_port(r->env),
              has_requested_tunnel ? "This server does not provide tunnels" : remedy);
}

/* Saves the cookie to disk before anything relies on it. */
static void save_cookie(struct membership *m, uint64_t cookie)
{
    const struct state_dir *state = m->registrar->env->cfg.state_dir;
    lock_acquire(&m->registrar->lock);
    bool is_cookie_shared = m->is_cookie_shared && m->cookie == cookie;
    lock_release(&m->registrar->lock);
    enum di_err err =
        state_cookie_save(state, rs_client_cookie_slot(m->registrar->rs, m->server_index), cookie);
    /* The legacy shared cookie turned out to belong to this server, so delete the shared copy. */
    if (err == DI_OK && is_cookie_shared)
        err = state_cookie_delete(state, 0);
    if (err != DI_OK)
        log_write(LOG_WARN, "cannot save the registration cookie: %s", di_err_text(err));
}

/*
 * Emits the event, or hands it to a caller that is waiting for this server. The dashboard shows an
 * event as the result of a command only if the command's own thread emits it.
 */
static void emit_or_defer(struct membership *m, struct peer_event ev)
{
    lock_acquire(&m->registrar->lock);
    bool is_awaited = m->waiting_caller_count > 0 && !m->has_deferred_event;
    if (is_awaited) {
        m->has_deferred_event = true;
        m->deferred_event = ev;
    }
    lock_release(&m->registrar->lock);
    if (!is_awaited)
        emit(m->registrar->env, ev);
}

/* Lets the commands beside this peer follow a discovered server to a new address. */
static void publish_server(const struct registrar *r, const struct addr *rs)
{
    char text[ADDR_TEXT_SIZE];
    if (r->env->cfg.running_marker_fd == NULL)
        return;
    addr_format(rs, text);
    state_running_replace_servers(*r->env->cfg.running_marker_fd, text);
}

static enum di_err accept_registration(struct membership *m, const struct wire_request *q,
                                       const struct reply *reply)
{
    struct registrar *r = m->registrar;
    const struct wire_response *head = &reply->head;
    const struct addr *from = client_remote(reply->client);
    if (head->status != 200)
        return reply_warn_unexpected(reply, from, "REGISTER");
    if (!head->has_cookie || !head->has_peer_id)
        return warn_bad_response(from, "REGISTER: the %s field is missing",
                                 head->has_cookie ? "Peer" : "Cookie");
    /* A registration that expires immediately would be renewed in a tight loop. */
    if (!head->has_ttl || head->ttl_s == 0)
        return warn_bad_response(from, "REGISTER: the TTL field is missing or 0");
    save_cookie(m, head->cookie);
    publish_server(r, from);
    enum wire_reachable reachable = parse_reachable(head->reachable);
    const bool serves_by_tunnel = q->allows_tunnels && head->tunnel_tag != 0;
    bool silent = false;
    struct addr rs = rs_client_address(r->rs, m->server_index, &silent);
    lock_acquire(&r->lock);
    m->has_cookie = true;
    m->is_cookie_shared = false;
    m->cookie = head->cookie;
    bool has_new_id = m->peer_id != head->peer_id;
    m->peer_id = head->peer_id;
    bool was_reported = m->reachable == WIRE_REACHABLE_NO;
    m->reachable = reachable;
    m->serves_by_tunnel = serves_by_tunnel;
    m->alias_port = m->tried_alias_port;
    if (m->server_index == 0)
        r->env->alias_port = m->alias_port;
    wire_parse_version(head->server_agent, m->rs_version);
    m->is_outage_reported = false;
    lease_on_registered(&m->lease, head->ttl_s, clock_mono_us());
    membership_wake_locked(m);
    lock_release(&r->lock);
    if (reachable == WIRE_REACHABLE_NO && !was_reported)
        warn_unreachable(r, q->allows_tunnels, serves_by_tunnel);
    if (has_new_id)
        r->events.id_assigned(r->events.arg);
    emit_or_defer(m, (struct peer_event){.kind = PEER_EV_REGISTERED,
                                         .addr = rs,
                                         .peer_id = head->peer_id,
                                         .ttl_s = head->ttl_s,
                                         .reachable = reachable,
                                         .uses_tunnel = serves_by_tunnel});
    return DI_OK;
}

/*
 * Chooses the port for the next REGISTER: our own port, or an alias if the server reports that the
 * port is taken (409). Reuses our earlier alias, unless an alias was just refused.
 */
static void choose_port(struct membership *m, bool is_taken)
{
    const uint16_t any = net_route_alias_port(random_cookie());
    const uint16_t other = m->tried_alias_port == 0 && m->alias_port != 0 ? m->alias_port : any;
    lock_acquire(&m->registrar->lock);
    m->tried_alias_port = is_taken ? other : 0;
    lock_release(&m->registrar->lock);
}

/*
 * Sends REGISTER. Includes our Holds value if a p2pdi server has listed us before, because behind a
 * NAT router, another peer with our port may displace us before our next KEEP-ALIVE.
 */
static enum di_err call_register(struct membership *m, struct wire_request *q, int64_t deadline_us,
                                 struct reply *out)
{
    const struct registrar_events *events = &m->registrar->events;
    struct buf holds;
    buf_init(&holds, WIRE_HOLDS_MAX);
    if (m->rs_version[0] != '\0' && events->write_holds != NULL)
        events->write_holds(events->arg, &holds);
    if (buf_status(&holds) == DI_OK)
        q->holds_on_request = buf_slice(&holds);
    const enum di_err err = call_server(m, q, deadline_us, out);
    q->holds_on_request = SLICE("");
    buf_fini(&holds);
    return err;
}

/*
 * Registers, with our cookie if we have one. Tries again without the cookie after a 401, and with
 * another port after a 409.
 */
enum di_err rs_request_register(struct membership *m, int64_t deadline_us)
{
    choose_port(m, false);
    for (int i = 0; i < REGISTER_TRIES; i++) {
        struct wire_request q = {.method = WIRE_REGISTER, .nonce = slice_of(m->registrar->run_id)};
        struct reply reply;
        enum di_err err = call_register(m, &q, deadline_us, &reply);
        if (err != DI_OK)
            return err;
        const bool is_unknown = reply.head.status == 401 && q.has_cookie;
        const bool is_taken = reply.head.status == 409 && q.allows_tunnels;
        if (is_unknown)
            registrar_forget_cookie(m, q.cookie, &reply.body);
        else if (is_taken)
            choose_port(m, true);
        else
            err = accept_registration(m, &q, &reply);
        reply_fini(&reply);
        if (!is_unknown && !is_taken)
            return err;
    }
    return DI_PROTOCOL;
}

static void mark_unlisted(struct membership *m)
{
    lock_acquire(&m->registrar->lock);
    lease_on_unlisted(&m->lease);
    lock_release(&m->registrar->lock);
}

enum di_err rs_request_leave(struct membership *m, int64_t deadline_us)
{
    struct wire_request q = {.method = WIRE_LEAVE};
    struct reply reply;
    enum di_err err = call_server(m, &q, deadline_us, &reply);
    if (err != DI_OK)
        return err;
    /* A 401 counts as success: a server that does not know this peer does not list it either. */
    if (reply.head.status != 200 && reply.head.status != 401)
        err = reply_warn_unexpected(&reply, client_remote(reply.client), "LEAVE");
    struct addr rs = *client_remote(reply.client);
    reply_fini(&reply);
    if (err != DI_OK)
        return err;
    mark_unlisted(m); /* the thread registers again if the user has since requested it */
    emit_or_defer(m, (struct peer_event){.kind = PEER_EV_LEFT, .addr = rs});
    return DI_OK;
}

/* Keeps the connection open as m->tether, if the server has agreed by echoing our Nonce. */
static void adopt_tether(struct membership *m, const struct wire_request *q, struct reply *reply)
{
    if (reply->head.status == 200 && slice_equal(reply->head.nonce, slice_of(m->registrar->run_id)))
        m->tether = reply_take_client(reply);
    m->has_tunnel_notices = m->tether != NULL && q->allows_tunnels && reply->head.tunnel_tag != 0;
    lock_acquire(&m->registrar->lock);
    m->serves_by_tunnel = m->has_tunnel_notices;
    lock_release(&m->registrar->lock);
    if (m->has_tunnel_notices)
        net_stream_expect_tunnel_signals(client_stream(m->tether),
                                         m->reachable != WIRE_REACHABLE_YES);
}

static void close_tether(struct membership *m)
{
    client_close(m->tether);
    m->tether = NULL;
}

/*
 * Holds is sent even if reachability is unknown, which a p2pdi server reports when too many
 * firewalled peers register at once for it to probe them all.
 */
bool rs_request_should_send_holds(const struct membership *m)
{
    return m->reachable != WIRE_REACHABLE_UNKNOWN || m->rs_version[0] != '\0';
}

/* Adds this peer's Holds value to the request, which then points into `holds`. */
static void add_holds(const struct membership *m, struct wire_request *q, struct buf *holds)
{
    const struct registrar_events *events = &m->registrar->events;
    if (rs_request_should_send_holds(m) && events->write_holds != NULL)
        events->write_holds(events->arg, holds);
    if (buf_status(holds) != DI_OK)
        return;
    if (m->reachable == WIRE_REACHABLE_NO)
        q->holds = buf_slice(holds);
    else
        q->holds_on_request = buf_slice(holds);
}

/* Renews the registration. Registers again after a 401 (unknown cookie) or 404 (inactive record). */
enum di_err rs_request_keepalive(struct membership *m, int64_t deadline_us)
{
    struct wire_request q = {.method = WIRE_KEEP_ALIVE, .nonce = slice_of(m->registrar->run_id)};
    struct reply reply;
    struct buf holds;
    /*
     * If the server announces tunnels on the old connection, keep it until the new one exists. The
     * server does not open tunnels to a peer without such a connection.
     */
    if (!m->has_tunnel_notices)
        close_tether(m);
    buf_init(&holds, WIRE_HOLDS_MAX);
    add_holds(m, &q, &holds);
    enum di_err err = call_server(m, &q, deadline_us, &reply);
    buf_fini(&holds);
    close_tether(m);
    if (err != DI_OK)
        return err;
    int status = reply.head.status;
    uint32_t ttl_s = reply.head.has_ttl ? reply.head.ttl_s : WIRE_TTL_MAX_S;
    bool is_reached = parse_reachable(reply.head.reachable) == WIRE_REACHABLE_YES;
    if (status == 200 && ttl_s == 0)
        err = warn_bad_response(client_remote(reply.client),
                                "KEEP-ALIVE: TTL is 0, but must be between 1 and 7200");
    else if (status != 200 && status != 401 && status != 404)
        err = reply_warn_unexpected(&reply, client_remote(reply.client), "KEEP-ALIVE");
    if (status == 401)
        registrar_forget_cookie(m, q.cookie, &reply.body);
    if (status == 200)
        publish_server(m->registrar, client_remote(reply.client));
    adopt_tether(m, &q, &reply);
    reply_fini(&reply);
    if (err != DI_OK)
        return err;
    if (status == 404)
        mark_unlisted(m);
    if (status == 401 || status == 404)
        return rs_request_register(m, deadline_us);
    lock_acquire(&m->registrar->lock);
    if (is_reached)
        m->reachable = WIRE_REACHABLE_YES;
    /*
     * Now that the server can reach us, it drops our library summary (Holds). Resend the summary
     * immediately, as Holds-On-Request.
     */
    if (is_reached && q.holds.n > 0)
        lease_on_update(&m->lease, 0);
    lock_release(&m->registrar->lock);
    registrar_on_listed(m, ttl_s, 0);
    return DI_OK;
}
