/*
 * One session from the connection to its end. Runs on a pool's thread ("fetch N"), and holds no
 * lock.
 */
#include "fetch_session.h"

#include "p2pdi/common/base/timeout.h"

#include "answers.h"
#include "body.h"
#include "dictionary.h"
#include "requests.h"

#define FEW_REQUESTS 4 /* with no more in flight, each answer is followed by the next request */

static enum di_err connect_anew(struct session *s)
{
    struct peer_env *env = s->owner->env;
    client_close(s->client);
    s->client = NULL;
    s->may_reconnect = false;
    s->answers = 0;
    enum di_err err = client_open(&env->sink, &s->holder, CLIENT_BUFFER, env->stop.waker,
                                  clock_mono_us() + timeout_of(WAIT_CONNECT_HOLDER), &s->client);
    if (err == DI_OK)
        client_limit(s->client, env->down);
    return err;
}

/* Uses the idle connection if it is still open. */
static enum di_err connect(struct session *s, struct client **kept)
{
    s->client = *kept;
    *kept = NULL;
    if (s->client == NULL || !client_is_idle_alive(s->client))
        return connect_anew(s);
    client_limit(s->client, s->owner->env->down);
    s->may_reconnect = true; /* it may have been idle too long for the holder */
    return DI_OK;
}

/*
 * Is the holder still there, and may it be downloaded from? The RS or other sessions may have told
 * otherwise.
 */
static bool is_holder_usable(const struct session *s)
{
    struct holding any = {.holder = s->holder};
    return s->owner->events.usable(s->owner->events.arg, &any, 1) == 1;
}

static enum di_err run(struct session *s)
{
    enum di_err err = DI_OK;
    size_t asked = 0; /* requests that were in flight after the last were sent */
    while (err == DI_OK) {
        const bool is_stale =
            client_is_tunnel(s->client) && net_stream_is_stale(client_stream(s->client));
        /* Of many requests, several go out at once: each message wakes threads on both sides. */
        if (!s->changes_dictionary && !is_stale &&
            (s->is_far || s->count <= asked / 2 || asked <= FEW_REQUESTS)) {
            err = requests_fill_window(s);
            asked = s->count;
        }
        if (err == DI_OK && s->count == 0)
            break;
        if (err == DI_OK)
            err = answers_receive(s);
        if (err == DI_CLOSED && s->may_reconnect && s->count > 0 && !session_is_called_off(s) &&
            is_holder_usable(s)) {
            err = connect_anew(s);
            if (err == DI_OK)
                err = requests_repeat(s);
        }
    }
    return err == DI_OK && s->changes_dictionary ? dictionary_fetch(s) : err;
}

void fetch_run(struct session *s, struct client **kept)
{
    s->body->session = s;
    enum di_err err = connect(s, kept);
    if (err == DI_OK) {
        session_connected(s);
        dictionary_begin(s);
        err = run(s);
        dictionary_end(s);
    }
    enum sched_why why = session_why(s, err);
    if (s->count > 0 && (s->ring[s->first]->is_range || !session_is_called_off(s)))
        session_fail(s, session_pop(s), why, 0);
    while (s->count > 0)
        session_abandon(s, session_pop(s));
    session_closed(s, why);
    s->body->session = NULL;
    if (err == DI_OK)
        *kept = s->client;
    else
        client_close(s->client);
}
