/*
 * Fans the user's requests to register, renew or leave out to all servers, and waits for the first
 * success. Runs on the caller's thread. membership.c does the work, in a thread for each server.
 */
#include "registrar_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/server/tunnel.h"
#include "p2pdi/common/state/state.h"
#include "p2pdi/peer/join/rs_client.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SOON_US CLOCK_US_PER_S

/* ---- the RS client's events ------------------------------------------------------------------ */

static void sign(void *arg, size_t server, struct wire_request *request)
{
    struct registrar *r = arg;
    lock_acquire(&r->lock);
    request->has_cookie = r->with[server].has_cookie;
    request->cookie = r->with[server].cookie;
    request->tunnel = r->tunnels && request->nonce.n > 0;
    const uint16_t alias =
        request->method == WIRE_REGISTER ? r->with[server].tried : r->with[server].alias;
    if (alias != 0)
        request->port = alias;
    lock_release(&r->lock);
}

/*
 * Called when the server has not answered a request. Schedules an early KEEP-ALIVE, which finds out
 * whether the server is back.
 */
static void on_silence(void *arg, size_t server)
{
    struct registrar *r = arg;
    struct membership *m = &r->with[server];
    lock_acquire(&r->lock);
    int64_t soon_us = clock_mono_us() + registrar_jitter_locked(r, SOON_US);
    if (r->wanted && soon_us < m->due_us) {
        m->due_us = soon_us;
        registrar_tell_locked(m);
    }
    lock_release(&r->lock);
}

/* p2pdi's server answers "unknown" if too many firewalled peers register at once to probe them all. */
bool registrar_tells_holds(const struct membership *m)
{
    return m->reachable != WIRE_REACHABLE_UNKNOWN || m->rs_version[0] != '\0';
}

void registrar_on_library_changed(struct registrar *r)
{
    lock_acquire(&r->lock);
    for (struct membership *m = r->with; m < r->with + r->count; m++)
        if (registrar_tells_holds(m) && m->holds_us == INT64_MAX) {
            m->holds_us = clock_mono_us() + 2 * SOON_US;
            registrar_tell_locked(m);
        }
    lock_release(&r->lock);
}

/* ---- creating and freeing -------------------------------------------------------------------- */

/*
 * Loads the stored cookie for this server. Releases up to 0.3 kept one cookie for all servers. If
 * we have no cookie for this server yet, we try that shared cookie, which this server may have
 * issued.
 */
static void load_cookie(struct membership *m)
{
    const struct state_dir *state = m->all->env->cfg.state;
    unsigned place = rs_client_place(m->all->rs, m->server);
    enum di_err err = state_cookie_load(state, place, &m->cookie);
    if (err == DI_NOT_FOUND && place > 0) {
        err = state_cookie_load(state, 0, &m->cookie);
        m->is_shared = err == DI_OK;
    }
    m->has_cookie = err == DI_OK;
    if (err != DI_OK && err != DI_NOT_FOUND)
        log_write(LOG_WARN, "the kept cookie cannot be used, registering as new: %s",
                  di_err_text(err));
}

enum di_err registrar_new(struct peer_env *env, struct rs_client *rs,
                          const struct join_events *events, struct registrar **out)
{
    size_t count = rs_client_count(rs);
    struct registrar *r = calloc(1, sizeof(*r) + count * sizeof(r->with[0]));
    enum di_err err = DI_OK;
    if (r == NULL)
        return DI_NOMEM;
    r->env = env;
    r->rs = rs;
    r->events = *events;
    r->count = count;
    rs_client_set_events(rs, &(struct rs_events){.sign = sign, .silent = on_silence, .arg = r});
    lock_init(&r->lock);
    cond_init(&r->changed);
    prng_seed(&r->prng, env->cfg.seed);
    snprintf(r->run, sizeof(r->run), "%" PRIu64, random_cookie());
    env->tunnel_tag = wire_tunnel_tag(slice_of(r->run));
    for (size_t i = 0; i < count && err == DI_OK; i++) {
        struct membership *m = &r->with[i];
        m->all = r;
        m->server = i;
        m->tether_due_us = m->holds_us = INT64_MAX;
        if (!env->cfg.only_downloads)
            load_cookie(m);
        err = net_waker_new(&m->waker);
    }
    if (err != DI_OK) {
        registrar_free(r);
        return DI_LIMIT;
    }
    *out = r;
    return DI_OK;
}

void registrar_free_rows(struct rows *rows)
{
    for (size_t i = 0; i < rows->count; i++)
        free(rows->list[i].holds);
    free(rows->list);
}

void registrar_free(struct registrar *r)
{
    if (r == NULL)
        return;
    for (size_t i = 0; i < r->count; i++) {
        client_close(r->with[i].tether);
        net_waker_free(r->with[i].waker);
        registrar_free_rows(&r->with[i].roster.rows);
    }
    cond_fini(&r->changed);
    lock_fini(&r->lock);
    free(r);
}

/* ---- what the user asks for ------------------------------------------------------------------ */

static void set_wanted_locked(struct registrar *r, bool is_wanted)
{
    r->wanted = is_wanted;
    if (r->env->server != NULL)
        net_server_allow_tunnels(r->env->server, is_wanted && r->tunnels);
}

const char *registrar_allow_tunnels(struct registrar *r, bool allows)
{
    if (allows && addr_is_loopback(&r->env->addr))
        return "it listens only on loopback";
    if (allows && !r->env->cfg.may_tunnel)
        return r->env->cfg.classic ? "the original's server makes none"
                                   : "its server was not named with --rs";
    lock_acquire(&r->lock);
    for (size_t i = 0; i < r->count && r->tunnels != allows; i++) {
        r->with[i].holds_us = r->wanted ? 0 : INT64_MAX;
        registrar_tell_locked(&r->with[i]);
    }
    r->tunnels = allows;
    set_wanted_locked(r, r->wanted);
    lock_release(&r->lock);
    return NULL;
}

static void ask_one_locked(struct membership *m, enum target target, int64_t deadline_us)
{
    lock_assert_held(&m->all->lock);
    /* REGISTER gets more time, since the server may take a second to probe this peer's port. */
    bool registers = m->all->wanted && target != TARGET_RENEWED;
    if (m->answered == m->asked)
        m->prompt_us = clock_mono_us() + (registers ? timeout_of(WAIT_OTHER_SERVERS) : 0);
    m->asked++;
    m->target = (enum target)DI_MAX(m->target, target);
    m->deadline_us = DI_MAX(m->deadline_us, deadline_us);
    registrar_tell_locked(m);
}

/*
 * Passes a request to each server's thread. The caller that waits for the results reports
 * failures.
 */
static void ask_locked(struct registrar *r, enum target target, int64_t deadline_us)
{
    for (size_t i = 0; i < r->count; i++) {
        r->with[i].reported = true;
        ask_one_locked(&r->with[i], target, deadline_us);
    }
}

static struct progress look_locked(struct registrar *r, const uint64_t asked[PEER_RS_MAX])
{
    struct progress p = {.first = DI_OK};
    lock_assert_held(&r->lock);
    for (size_t i = 0; i < r->count; i++) {
        const struct membership *m = &r->with[i];
        if (m->answered < asked[i]) {
            p.busy++;
            p.hopeful++;
            p.extra_us = DI_MAX(p.extra_us, timeout_extra_us(&m->rtt));
            if (rs_client_is_heard(r->rs, i))
                p.prompt_us = DI_MAX(p.prompt_us, m->prompt_us);
        } else if (m->result == DI_OK) {
            p.good++;
        } else if (p.first == DI_OK) {
            p.first = m->result;
        }
    }
    return p;
}

bool registrar_wait_more_locked(struct registrar *r, const struct progress *p, int64_t *good_us,
                                int64_t deadline_us)
{
    int64_t until_us = INT64_MAX;
    lock_assert_held(&r->lock);
    if (p->busy == 0 || (p->good > 0 && p->hopeful == 0))
        return false;
    if (p->good > 0) {
        if (*good_us == 0)
            *good_us = clock_mono_us();
        until_us = DI_MAX(*good_us + timeout_for(NULL, STAKE_NOTHING), p->prompt_us);
    }
    return timeout_wait(&r->changed, &r->lock, DI_MIN(until_us, deadline_us + p->extra_us));
}

/* Tells the user of each server that has failed, when another server has succeeded. */
static void report_others(struct registrar *r, const uint64_t asked[PEER_RS_MAX], const char *what)
{
    for (size_t i = 0; i < r->count; i++) {
        struct membership *m = &r->with[i];
        lock_acquire(&r->lock);
        const bool is_told = m->told >= asked[i];
        enum di_err err = DI_OK;
        if (!is_told && m->answered < asked[i]) {
            m->reported = false; /* still pending: the server's thread will report a failure */
        } else if (!is_told) {
            m->told = m->answered;
            err = m->result;
        }
        lock_release(&r->lock);
        (void)rs_report_one(r->rs, i, what, err);
    }
}

/* Waits for the pending requests to the servers. One server that succeeds is enough. */
static enum di_err await(struct registrar *r, int64_t deadline_us, const char *what)
{
    uint64_t asked[PEER_RS_MAX] = {0};
    struct progress p;
    int64_t good_us = 0;
    lock_acquire(&r->lock);
    for (size_t i = 0; i < r->count; i++)
        asked[i] = r->with[i].asked;
    do
        p = look_locked(r, asked);
    while (registrar_wait_more_locked(r, &p, &good_us, deadline_us));
    lock_release(&r->lock);
    if (p.good > 0 && p.good < r->count)
        report_others(r, asked, what);
    if (p.good > 0)
        return DI_OK;
    return p.busy > 0 ? DI_TIMEOUT : p.first;
}

/* Emits the events that the servers' threads have left for this caller, such as "registered". */
static void tell_news(struct registrar *r)
{
    for (size_t i = 0; i < r->count; i++) {
        struct membership *m = &r->with[i];
        lock_acquire(&r->lock);
        struct peer_event news = m->news;
        bool has_news = m->has_news;
        m->has_news = false;
        m->callers--;
        lock_release(&r->lock);
        if (has_news)
            emit(r->env, news);
    }
}

/*
 * Carries out the user's request with all servers. `what` is the message if only some of them
 * fail.
 */
static enum di_err carry_out(struct registrar *r, bool is_wanted, enum target target,
                             int64_t timeout_us, const char *what)
{
    int64_t deadline_us = clock_mono_us() + timeout_us;
    lock_acquire(&r->lock);
    set_wanted_locked(r, is_wanted);
    for (size_t i = 0; i < r->count; i++)
        r->with[i].callers++;
    ask_locked(r, target, deadline_us);
    lock_release(&r->lock);
    enum di_err err = await(r, deadline_us, what);
    tell_news(r);
    return err;
}

enum di_err registrar_register(struct registrar *r, int64_t timeout_us)
{
    if (r->env->cfg.only_downloads) {
        log_write(LOG_WARN, "this peer does not register: it only downloads from the server that "
                            "was found. With --rs it would offer its documents there");
        return DI_ACCESS;
    }
    enum di_err err =
        carry_out(r, true, TARGET_ANEW, timeout_us, "registering failed; trying again");
    return rs_report(r->rs, "registering failed", err);
}

void registrar_begin(struct registrar *r)
{
    lock_acquire(&r->lock);
    set_wanted_locked(r, true);
    ask_locked(r, TARGET_LISTED, 0);
    lock_release(&r->lock);
}

enum di_err registrar_await(struct registrar *r, int64_t deadline_us)
{
    return await(r, deadline_us, "registering failed; trying again");
}

enum di_err registrar_leave(struct registrar *r, int64_t timeout_us)
{
    static const char what[] = "leaving failed";
    return rs_report(r->rs, what, carry_out(r, false, TARGET_LISTED, timeout_us, what));
}

enum di_err registrar_keepalive(struct registrar *r, int64_t timeout_us)
{
    static const char what[] = "the registration was not renewed";
    lock_acquire(&r->lock);
    bool is_wanted = r->wanted;
    lock_release(&r->lock);
    enum di_err err = DI_NOT_FOUND;
    if (is_wanted)
        err = carry_out(r, true, TARGET_RENEWED, timeout_us, what);
    return rs_report(r->rs, what, err);
}

/* ---- the state of the registrations ---------------------------------------------------------- */

struct registration registrar_look_at(struct registrar *r, size_t server)
{
    const struct membership *m = &r->with[server];
    lock_acquire(&r->lock);
    int64_t gone_s = (clock_mono_us() - m->renewed_us) / CLOCK_US_PER_S;
    struct registration is = {
        .registered = m->registered,
        .peer_id = m->peer_id,
        .ttl_s = m->registered ? (uint32_t)DI_MAX(m->ttl_s - gone_s, 0) : 0,
        .reachable = m->reachable,
        .allows_tunnels = r->tunnels,
        .gives = m->registered && m->gives && r->tunnels,
    };
    memcpy(is.rs_version, m->rs_version, sizeof(is.rs_version));
    lock_release(&r->lock);
    return is;
}

struct registration registrar_look(struct registrar *r)
{
    struct registration is = registrar_look_at(r, 0);
    for (size_t i = 1; i < r->count && !is.registered; i++) {
        struct registration other = registrar_look_at(r, i);
        if (other.registered)
            is = other;
    }
    return is;
}

bool registrar_is_registered(struct registrar *r)
{
    return registrar_look(r).registered;
}

/* ---- what an answer to PQUERY says about our registration ------------------------------------ */

void registrar_on_listed(struct membership *m, uint32_t ttl_s, int64_t asked_us)
{
    lock_acquire(&m->all->lock);
    if (m->registered && ttl_s > 0)
        registrar_on_renewed_locked(m, ttl_s);
    else if (m->registered && m->renewed_us < asked_us)
        registrar_on_lapsed_locked(m);
    lock_release(&m->all->lock);
}

enum di_err registrar_await_listed(struct membership *m, int64_t deadline_us)
{
    struct registrar *r = m->all;
    enum di_err err = DI_OK;
    lock_acquire(&r->lock);
    if (r->wanted && !m->registered) {
        ask_one_locked(m, TARGET_LISTED, deadline_us);
        uint64_t asked = m->asked;
        while (m->answered < asked && cond_wait_until(&r->changed, &r->lock, deadline_us))
            continue;
        err = m->answered < asked ? DI_TIMEOUT : m->result;
    }
    lock_release(&r->lock);
    return err;
}

/* ---- start and stop -------------------------------------------------------------------------- */

static void on_changed(void *arg, bool woke)
{
    struct registrar *r = arg;
    if (r->events.network_changed != NULL)
        r->events.network_changed(r->events.arg);
    for (size_t i = 0; i < r->count; i++)
        membership_on_changed(&r->with[i], woke);
}

enum di_err registrar_start(struct registrar *r)
{
    (void)registrar_allow_tunnels(r, r->env->cfg.tunnels);
    enum di_err err = net_monitor_watch(on_changed, r, &r->monitor);
    if (err != DI_OK)
        log_write(LOG_DEBUG, "changes of the network are not noticed: %s", di_err_text(err));
    err = DI_OK;
    for (size_t i = 0; i < r->count && err == DI_OK; i++)
        err = thread_start(&r->with[i].thread, "registrar", membership_run, &r->with[i]);
    return err;
}

void registrar_wake(struct registrar *r)
{
    lock_acquire(&r->lock);
    for (size_t i = 0; i < r->count; i++) {
        struct membership *m = &r->with[i];
        registrar_tell_locked(m);
        if (!m->leaving)
            net_waker_wake(m->waker); /* cancels the thread's request to its server */
    }
    lock_release(&r->lock);
}

/*
 * Returns until when to wait for the servers' answers to LEAVE. *left_us is when this peer first
 * finished leaving some server. The caller sets it to 0 before the first call.
 */
static int64_t leaving_until_us_locked(struct registrar *r, int64_t *left_us)
{
    int64_t wait_us = 0;
    bool is_leaving = false;
    lock_assert_held(&r->lock);
    for (size_t i = 0; i < r->count; i++) {
        const struct membership *m = &r->with[i];
        const int64_t own_us = timeout_for(&m->rtt, STAKE_HINT);
        bool is_busy = m->thread.started && !m->is_over;
        if (is_busy)
            is_leaving = true;
        if (is_busy && rs_client_is_heard(r->rs, i))
            wait_us = DI_MAX(wait_us, own_us);
        const bool has_left = m->is_over && !m->registered && m->backoff_us == 0;
        if (has_left && *left_us == 0)
            *left_us = clock_mono_us();
    }
    return is_leaving && *left_us == 0 ? INT64_MAX : *left_us + wait_us;
}

/*
 * Waits for the answers to LEAVE. Once one server has answered, the others get only a short
 * time.
 */
static void await_leaves(struct registrar *r)
{
    int64_t left_us = 0;
    lock_acquire(&r->lock);
    while (timeout_wait(&r->changed, &r->lock, leaving_until_us_locked(r, &left_us)))
        continue;
    for (size_t i = 0; i < r->count; i++)
        net_waker_wake(r->with[i].waker);
    lock_release(&r->lock);
}

void registrar_stop(struct registrar *r)
{
    lock_acquire(&r->lock);
    r->stop = true;
    for (size_t i = 0; i < r->count; i++)
        registrar_tell_locked(&r->with[i]);
    lock_release(&r->lock);
    net_monitor_free(r->monitor);
    r->monitor = NULL;
    await_leaves(r);
    for (size_t i = 0; i < r->count; i++) {
        thread_join(&r->with[i].thread);
        thread_join(&r->with[i].roster.thread);
    }
}
