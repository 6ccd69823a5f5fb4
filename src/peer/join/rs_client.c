/*
 * Sends requests to a registration server, with failover between its addresses and retries while it
 * is busy. Explains failures to the user. Any thread; the lock is never held while waiting.
 */
#include "p2pdi/peer/join/rs_client.h"

#include "resolver.h"
#include "servers.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/hint.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/text.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/base/version.h"
#include "p2pdi/common/client/find_servers.h"
#include "p2pdi/common/client/originals.h"
#include "p2pdi/common/net/keys.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

/*
 * Maximum idle time of a reusable connection. After that, a NAT router may have dropped its
 * mapping.
 */
#define IDLE_CONN_MAX_US (20 * CLOCK_US_PER_S)
#define NAME_SIZE 64

/* The client's state for one server. */
struct server_state {
    struct resolver *resolver;
    struct rs_endpoint
        endpoint;           /* the server's name and addresses; the lock guards the addresses */
    size_t addr_index;      /* index of the address that responded last */
    bool is_responsive;     /* the last call got a response; false before the first call */
    bool is_silent;         /* the last call got no response; false before the first call */
    enum di_err last_error; /* why the last call got no response, or DI_OK */
    bool is_outage_reported;
    bool has_low_latency;     /* at least one connection had a short round-trip time */
    struct client *idle_conn; /* an open connection that no request is using, or NULL */
    int64_t idle_since_us;
};

struct rs_client {
    struct peer_env *env;
    struct rs_events events;
    char host[NAME_SIZE]; /* this machine's host name; the server uses it only for display */
    char os[NAME_SIZE];
    char user_agent[NAME_SIZE]; /* program and version */

    struct lock lock;
    size_t server_count;
    struct server_state servers[];
};

static void read_host_info(struct rs_client *c)
{
    struct utsname u;
    (void)snprintf(c->user_agent, sizeof(c->user_agent), WIRE_AGENT "%s", p2pdi_version());
    char host[NAME_SIZE] = "";
    if (c->env->cfg.name != NULL)
        snprintf(host, sizeof(host), "%s", c->env->cfg.name);
    else if (gethostname(host, sizeof(host) - 1) != 0)
        host[0] = '\0';
    (void)text_sanitise(c->host, sizeof(c->host), slice_of(host));
    if (uname(&u) == 0) {
        char os[2 * NAME_SIZE];
        snprintf(os, sizeof(os), "%.40s %.40s", u.sysname, u.release);
        (void)text_sanitise(c->os, sizeof(c->os), slice_of(os));
    }
}

enum di_err rs_client_new(struct peer_env *env, struct rs_client **out)
{
    struct rs_endpoint servers[PEER_RS_MAX];
    size_t count = servers_from_config(&env->cfg, servers);
    struct rs_client *c = calloc(1, sizeof(*c) + count * sizeof(c->servers[0]));
    enum di_err err = DI_OK;
    if (c == NULL)
        return DI_NOMEM;
    c->env = env;
    c->server_count = count;
    lock_init(&c->lock);
    read_host_info(c);
    for (size_t i = 0; i < count && err == DI_OK; i++) {
        c->servers[i].endpoint = servers[i];
        err = resolver_new(&servers[i], &c->servers[i].resolver);
    }
    if (err != DI_OK) {
        rs_client_free(c);
        return err;
    }
    *out = c;
    return DI_OK;
}

void rs_client_free(struct rs_client *c)
{
    if (c == NULL)
        return;
    for (size_t i = 0; i < c->server_count; i++) {
        resolver_free(c->servers[i].resolver);
        client_close(c->servers[i].idle_conn);
    }
    lock_fini(&c->lock);
    free(c);
}

size_t rs_client_server_count(const struct rs_client *c)
{
    return c->server_count;
}

unsigned rs_client_cookie_slot(const struct rs_client *c, size_t server)
{
    return c->servers[server].endpoint.cookie_slot;
}

void rs_client_set_events(struct rs_client *c, const struct rs_events *events)
{
    c->events = *events;
}

struct addr rs_client_address(struct rs_client *c, size_t server, bool *silent)
{
    const struct server_state *l = &c->servers[server];
    lock_acquire(&c->lock);
    struct addr at = l->endpoint.addrs[l->addr_index];
    *silent = l->is_silent;
    lock_release(&c->lock);
    return at;
}

bool rs_client_is_responsive(struct rs_client *c, size_t server)
{
    lock_acquire(&c->lock);
    bool is_heard = c->servers[server].is_responsive;
    lock_release(&c->lock);
    return is_heard;
}

struct rs_survey rs_client_survey(struct rs_client *c)
{
    struct rs_survey s = {.are_all_silent = true};
    lock_acquire(&c->lock);
    for (size_t i = 0; i < rs_client_server_count(c); i++) {
        const struct server_state *l = &c->servers[i];
        s.has_address = s.has_address || l->endpoint.addrs[l->addr_index].port != 0;
        s.is_any_responsive = s.is_any_responsive || l->is_responsive;
        s.are_all_silent = s.are_all_silent && l->is_silent;
    }
    lock_release(&c->lock);
    return s;
}

static bool is_transport_error(enum di_err err)
{
    return err == DI_REFUSED || err == DI_UNREACHABLE || err == DI_TIMEOUT || err == DI_CLOSED;
}

/* Makes `a` the server's address to try first, if it is one of the server's addresses. */
static void prefer_address_locked(struct server_state *l, const struct addr *a)
{
    for (size_t i = 0; i < l->endpoint.addr_count; i++)
        if (addr_equal(&l->endpoint.addrs[i], a))
            l->addr_index = i;
}

/*
 * Copies the server's addresses to `out`, starting with the one that responded last, and returns
 * their count. If the name was resolved again, the new addresses first replace the old ones.
 */
static size_t list_addresses(struct rs_client *c, struct server_state *l,
                             struct addr out[PEER_RS_MAX])
{
    struct addr found[PEER_RS_MAX];
    size_t count = resolver_take_results(l->resolver, found);
    for (size_t i = 0; i < count; i++)
        originals_record_protocol(c->env->client_env.originals, &found[i],
                                  c->env->cfg.uses_classic_protocol);
    lock_acquire(&c->lock);
    struct rs_endpoint *s = &l->endpoint;
    if (count > 0) {
        struct addr last = s->addrs[l->addr_index];
        memcpy(s->addrs, found, count * sizeof(found[0]));
        s->addr_count = count;
        l->addr_index = 0;
        prefer_address_locked(l, &last);
    }
    count = s->addr_count;
    for (size_t i = 0; i < count; i++)
        out[i] = s->addrs[(l->addr_index + i) % count];
    lock_release(&c->lock);
    return count;
}

/* Records that the server has responded on `conn`, and whether the round trip is short. */
static void record_response_locked(struct rs_client *c, struct server_state *l,
                                   const struct client *conn)
{
    bool is_any_far = false;
    lock_assert_held(&c->lock);
    prefer_address_locked(l, client_remote(conn));
    l->is_responsive = true;
    if (!l->has_low_latency)
        l->has_low_latency = client_rtt_us(conn) < RTT_FAR_US;
    for (size_t i = 0; i < c->server_count; i++)
        if (c->servers[i].is_responsive && !c->servers[i].has_low_latency)
            is_any_far = true;
    c->env->has_far_server = is_any_far;
}

bool rs_client_adopt_connections(struct rs_client *c, struct client *kept[PEER_RS_MAX])
{
    bool has_all = true;
    lock_acquire(&c->lock);
    for (struct server_state *l = c->servers; l < c->servers + c->server_count; l++) {
        for (size_t i = 0; i < PEER_RS_MAX && !l->is_responsive; i++) {
            if (kept[i] == NULL ||
                !addr_is_among(l->endpoint.addrs, l->endpoint.addr_count, client_remote(kept[i])))
                continue;
            record_response_locked(c, l, kept[i]);
            /*
             * Reuse only connections to distant servers, and only if we listen on all addresses: a
             * peer bound to one address must send REGISTER from it.
             */
            if (l->has_low_latency || !addr_is_any(&c->env->addr))
                continue;
            l->idle_conn = kept[i];
            l->idle_since_us = clock_mono_us();
            kept[i] = NULL;
        }
        if (!l->is_responsive)
            has_all = false;
    }
    lock_release(&c->lock);
    return has_all;
}

/*
 * Takes l->idle_conn if the request may use it, and otherwise returns NULL. A first PQUERY leaves
 * it to the REGISTER that is sent at the same time, and a long poll would occupy it.
 */
static struct client *borrow_idle_conn(struct rs_client *c, struct server_state *l,
                                       const struct addr *rs, const struct wire_request *request)
{
    const bool may_reuse = request->method == WIRE_REGISTER || request->method == WIRE_LEAVE ||
                           (request->since_version.n > 0 && request->wait_s == 0);
    struct client *conn = NULL;
    lock_acquire(&c->lock);
    if (may_reuse && l->idle_conn != NULL && addr_equal(client_remote(l->idle_conn), rs) &&
        clock_mono_us() < l->idle_since_us + IDLE_CONN_MAX_US) {
        conn = l->idle_conn;
        l->idle_conn = NULL;
    }
    lock_release(&c->lock);
    return conn;
}

/*
 * Sends the request to the address `rs`, over l->idle_conn if possible, or else over a new
 * connection. Sets *was_kept if the response arrived over l->idle_conn.
 */
static enum di_err call_address(struct rs_client *c, struct server_state *l, const struct addr *rs,
                                const struct wire_request *request,
                                const struct call_limits *limits, struct reply *out, bool *was_kept)
{
    struct client *conn = borrow_idle_conn(c, l, rs, request);
    enum di_err err = DI_CLOSED;
    if (conn != NULL)
        err = client_call(&c->env->client_env, rs, request, limits, &conn, out);
    *was_kept = err == DI_OK;
    if (err == DI_CLOSED)
        err = client_call(&c->env->client_env, rs, request, limits, NULL, out);
    return err;
}

/* Records the outcome of a call to the server. Returns whether that ends a reported outage. */
static bool record_outcome(struct rs_client *c, struct server_state *l, enum di_err err,
                           const struct reply *reply)
{
    lock_acquire(&c->lock);
    const bool is_back = err == DI_OK && l->is_outage_reported;
    if (err != DI_CANCELLED) { /* a cancelled call reveals nothing about the server */
        l->last_error = err;
        l->is_silent = is_transport_error(err);
        l->is_responsive = !l->is_silent;
    }
    if (err == DI_OK) {
        record_response_locked(c, l, reply->client);
        l->is_outage_reported = false;
    }
    lock_release(&c->lock);
    return is_back;
}

/* Logs the end of a server's outage. Names the server if there are several. */
static void report_recovery(struct rs_client *c, size_t server)
{
    char name[RS_ERROR_SIZE] = "";
    if (c->server_count > 1)
        rs_client_name(c, server, name, sizeof(name));
    log_recovery("the registration server %s%sis responding again", name,
                 c->server_count > 1 ? " " : "");
}

/* Tries each address in turn, starting with the one that responded last. */
static enum di_err try_all_addresses(struct rs_client *c, size_t server,
                                     const struct wire_request *request,
                                     const struct call_limits *limits, struct reply *out)
{
    struct peer_env *env = c->env;
    struct server_state *l = &c->servers[server];
    struct addr rs[PEER_RS_MAX];
    size_t count = list_addresses(c, l, rs);
    /* Each address gets this much time to start its response. */
    int64_t prompt_us = limits->first_byte_deadline_us - clock_mono_us();

    enum di_err err = DI_UNREACHABLE;
    for (size_t i = 0; i < count; i++) {
        struct call_limits until = *limits;
        int64_t soon_us = clock_mono_us() + timeout_scaled(WAIT_SERVER_ADDRESS) +
                          request->wait_s * CLOCK_US_PER_S;
        if (i + 1 < count)
            until.deadline_us = DI_MIN(until.deadline_us, soon_us);
        if (limits->first_byte_deadline_us != 0)
            until.first_byte_deadline_us = clock_mono_us() + prompt_us;
        bool was_kept = false;
        err = call_address(c, l, &rs[i], request, &until, out, &was_kept);
        const bool is_back = record_outcome(c, l, err, out);
        if (was_kept) {
            lock_acquire(&c->lock);
            l->idle_conn = reply_detach(out);
            lock_release(&c->lock);
        }
        if (is_back)
            report_recovery(c, server);
        if (err == DI_OK)
            net_limit_spend(env->down_limit, out->head.content_length);
        if (!is_transport_error(err))
            break;
        c->events.on_no_response(c->events.arg, server);
    }
    if (is_transport_error(err))
        resolver_begin(l->resolver);
    return err;
}

enum di_err rs_call(struct rs_client *c, size_t server, struct wire_request *request,
                    const struct call_limits *limits, struct reply *out)
{
    request->form = WIRE_FRAMED;
    request->host = slice_of(c->host);
    request->os = slice_of(c->os);
    request->user_agent = slice_of(c->user_agent);
    request->has_port = true;
    request->port = env_port(c->env);
    for (;;) {
        c->events.add_identity(c->events.arg, server, request);
        enum di_err err = try_all_addresses(c, server, request, limits, out);
        /* A busy server with a network key may refuse the TLS handshake, and send no reply. */
        const bool is_busy = err == DI_BUSY || (err == DI_OK && reply_status_error(out) == DI_BUSY);
        if (!is_busy)
            return err;
        int64_t pause_s = 1; /* pause at least a second, regardless of Retry-After */
        if (err == DI_OK && out->head.has_retry_after)
            pause_s = DI_MAX(pause_s, (int64_t)out->head.retry_after_s);
        const int64_t again_us = clock_mono_us() + pause_s * CLOCK_US_PER_S;
        reply_fini(out);
        if (again_us >= limits->deadline_us)
            return DI_BUSY;
        if (stop_sleep(&c->env->stop, again_us) != DI_OK)
            return DI_CANCELLED;
    }
}

static const char *error_text(enum di_err err)
{
    if (err == DI_NOT_FOUND)
        return "this peer is not registered with that server";
    if (err == DI_PROTOCOL)
        return "the service at that address is not a registration server";
    return di_err_text(err);
}

static const char *error_hint(enum di_err err)
{
    switch (err) {
    case DI_REFUSED:
        return "start a server on that host with `p2pdi rs`, or check --rs";
    case DI_PROTOCOL:
    case DI_CLOSED:
        return RS_BAD_RESPONSE_HINT;
    case DI_TIMEOUT:
        return RS_SILENT_HINT;
    case DI_FULL_LIST:
        return "restart the server to clear its peer list; old records are never removed "
               "automatically";
    case DI_NOT_FOUND:
        return "register first";
    case DI_KEY_NEEDED:
    case DI_KEY_NONE:
    case DI_KEY_UNKNOWN:
        return net_keys_error_hint(err);
    case DI_BUSY:
        return "the server is overloaded; try again later";
    case DI_REMOTE:
        return "check the server's log; the server may have run out of memory or disk space";
    default:
        return is_transport_error(err)
                   ? "check --rs and your network connection, then test the server "
                     "with `p2pdi peers`"
                   : "check --rs, and test the server with `p2pdi peers`";
    }
}

/*
 * Returns the dashboard's variant of error_hint, which names a key to press; NULL if there is none.
 */
static const char *error_key_hint(enum di_err err)
{
    if (err == DI_NOT_FOUND)
        return "press r to register";
    if (err == DI_UNREACHABLE)
        return "check --rs and your network connection, then press p to test the server";
    return NULL;
}

/* Formats the servers `first` to `last` as a list of addresses, or of names if unresolved. */
static void format_server_names_locked(struct rs_client *c, size_t first, size_t last, char *out,
                                       size_t size)
{
    out[0] = '\0';
    lock_assert_held(&c->lock);
    for (size_t i = first; i <= last; i++) {
        const struct server_state *l = &c->servers[i];
        char name[SERVER_HOST_SIZE + 8] = "no registration server";
        if (l->endpoint.addr_count > 0)
            addr_format(&l->endpoint.addrs[l->addr_index], name);
        else if (l->endpoint.host[0] != '\0')
            snprintf(name, sizeof(name), "%s:%u", l->endpoint.host, l->endpoint.port);
        text_append(out, size, "%s%s", i > first ? ", " : "", name);
    }
}

void rs_client_name(struct rs_client *c, size_t server, char *out, size_t size)
{
    lock_acquire(&c->lock);
    format_server_names_locked(c, server, server, out, size);
    lock_release(&c->lock);
}

/*
 * Describes in `why` how the servers `first` to `last` have failed with `err`. Returns an error
 * event with that reason and a hint.
 */
static struct peer_event explain_failure_locked(struct rs_client *c, size_t first, size_t last,
                                                enum di_err err, char why[RS_ERROR_SIZE])
{
    struct peer_event ev = {.kind = PEER_EV_ERROR, .why = why};
    char names[400];
    bool is_found = false;
    for (size_t i = first; i <= last; i++)
        if (c->servers[i].endpoint.addr_count > 0 || c->servers[i].endpoint.host[0] == '\0')
            is_found = true;
    format_server_names_locked(c, first, last, names, sizeof(names));
    if (is_found) {
        snprintf(why, RS_ERROR_SIZE, "%s: %s", names, error_text(err));
        ev.hint = error_hint(err);
        ev.key_hint = error_key_hint(err);
    } else if (strcmp(c->servers[first].endpoint.host, FIND_ANY) == 0) {
        snprintf(why, RS_ERROR_SIZE, "no registration server responded on the local network");
        ev.hint = "start one with `p2pdi rs`; if this machine's firewall blocks discovery "
                  "replies, specify the server with --rs";
    } else {
        snprintf(why, RS_ERROR_SIZE, "%s %s not resolve", names, last > first ? "do" : "does");
        ev.hint = "use `getent hosts` to check the host name passed to --rs";
    }
    return ev;
}

void rs_client_describe_error(struct rs_client *c, size_t server, enum di_err refusal,
                              struct rs_error *out)
{
    const struct server_state *l = &c->servers[server];
    *out = (struct rs_error){0};
    lock_acquire(&c->lock);
    out->err = l->last_error;
    if (l->endpoint.addr_count == 0) {
        out->err = DI_UNREACHABLE;
        snprintf(out->name, sizeof(out->name), "%s", l->endpoint.host);
    } else if (l->last_error == DI_OK && !is_transport_error(refusal) &&
               net_keys_error_hint(refusal) == NULL) {
        out->err = refusal;
    }
    if (out->err != DI_OK) {
        const struct peer_event ev = explain_failure_locked(c, server, server, out->err, out->why);
        snprintf(out->hint, sizeof(out->hint), "%s",
                 ev.key_hint != NULL ? ev.key_hint : hint_strip_flag(ev.hint));
    }
    lock_release(&c->lock);
}

/* Reports a failure of the servers with the numbers `first` to `last`. Returns `err`. */
static enum di_err report_failure(struct rs_client *c, size_t first, size_t last, const char *what,
                                  enum di_err err)
{
    if (err == DI_OK || err == DI_CANCELLED)
        return err;
    char why[RS_ERROR_SIZE];
    lock_acquire(&c->lock);
    for (size_t i = first; i <= last && is_transport_error(err); i++)
        c->servers[i].is_outage_reported = true;
    struct peer_event ev = explain_failure_locked(c, first, last, err, why);
    lock_release(&c->lock);
    ev.what = what;
    emit(c->env, ev);
    return err;
}

enum di_err rs_report_error(struct rs_client *c, const char *what, enum di_err err)
{
    return report_failure(c, 0, c->server_count - 1, what, err);
}

enum di_err rs_report_server_error(struct rs_client *c, size_t server, const char *what,
                                   enum di_err err)
{
    return report_failure(c, server, server, what, err);
}
