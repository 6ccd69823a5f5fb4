/*
 * Runs the loop of one download session: connects to a holder, sends pipelined requests and
 * receives the responses. Runs on a pool's thread ("download N"), and holds no lock.
 */
#include "fetch_session.h"

#include "p2pdi/common/base/timeout.h"

#include "body.h"
#include "dictionary.h"
#include "requests.h"
#include "responses.h"

#define SMALL_WINDOW_MAX 4 /* windows up to this size are refilled after every response */

static enum di_err open_connection(struct session *s)
{
    struct peer_env *env = s->owner->env;
    client_close(s->client);
    s->client = NULL;
    s->may_reconnect = false;
    s->response_count = 0;
    enum di_err err =
        client_open(&env->client_env, &s->holder, CLIENT_BUFFER, env->stop.waker,
                    clock_mono_us() + timeout_scaled(WAIT_CONNECT_HOLDER), &s->client);
    if (err == DI_OK)
        client_set_rate_limit(s->client, env->down_limit);
    return err;
}

/* Reuses *idle_conn if it is still open, and otherwise opens a new connection. */
static enum di_err reuse_or_connect(struct session *s, struct client **idle_conn)
{
    s->client = client_keep_if_alive(*idle_conn);
    *idle_conn = NULL;
    if (s->client == NULL)
        return open_connection(s);
    client_set_rate_limit(s->client, s->owner->env->down_limit);
    /*
     * The holder may close this idle connection just as our requests go out, so allow them to be
     * resent on a new connection.
     */
    s->may_reconnect = true;
    return DI_OK;
}

/* Is the holder still usable? The registration server may have reported that it has left. */
static bool is_holder_usable(const struct session *s)
{
    struct holding any = {.holder = s->holder};
    return s->owner->events.filter_usable(s->owner->events.arg, &any, 1) == 1;
}

/* Is it time to send more requests? `window` requests were in flight after the last refill. */
static bool should_refill_window(const struct session *s, size_t window)
{
    if (session_has_stale_tunnel(s) || s->is_switching_dictionary)
        return false;
    /* A large window is refilled in batches, since each message wakes threads on both sides. */
    return s->has_long_rtt || window <= SMALL_WINDOW_MAX || s->in_flight_count <= window / 2;
}

/*
 * Reconnects after the connection was closed, and resends the requests in flight. Returns DI_CLOSED
 * if the session should end instead.
 */
static enum di_err reconnect(struct session *s)
{
    if (!s->may_reconnect || s->in_flight_count == 0 || session_is_aborted(s) ||
        !is_holder_usable(s))
        return DI_CLOSED;
    const enum di_err err = open_connection(s);
    if (err != DI_OK)
        return err;
    return requests_resend(s);
}

/* Sends requests and receives responses until no request is left, or the connection fails. */
static enum di_err fetch_documents(struct session *s)
{
    enum di_err err = DI_OK;
    size_t window = 0;
    while (err == DI_OK) {
        if (should_refill_window(s, window)) {
            err = requests_fill_window(s);
            window = s->in_flight_count;
        }
        if (err == DI_OK && s->in_flight_count == 0)
            break;
        if (err == DI_OK)
            err = responses_receive(s);
        if (err == DI_CLOSED)
            err = reconnect(s);
    }
    return err;
}

void fetch_session_run(struct session *s, struct client **idle_conn)
{
    s->body->session = s;
    enum di_err err = reuse_or_connect(s, idle_conn);
    if (err == DI_OK) {
        session_on_connected(s);
        dictionary_begin(s);
        err = fetch_documents(s);
        if (err == DI_OK && s->is_switching_dictionary)
            err = dictionary_fetch(s);
        dictionary_end(s);
    }
    enum sched_why why = session_failure_reason(s, err);
    /*
     * Only the oldest request can have failed. The holder had not started responding to the others.
     */
    if (s->in_flight_count > 0 &&
        (s->in_flight[s->in_flight_head]->is_range || !session_is_aborted(s)))
        session_fail_transfer(s, session_pop_in_flight(s), why, 0);
    while (s->in_flight_count > 0)
        session_abandon_transfer(s, session_pop_in_flight(s));
    session_on_closed(s, why);
    s->body->session = NULL;
    if (err == DI_OK)
        *idle_conn = s->client;
    else
        client_close(s->client);
}
