/*
 * Asks the servers and peers that have not answered a get, all at once. A machine that has already
 * cost the get a timeout gets only a *glance*: just the time that an answer takes from a machine
 * that is back. The get's thread, and the threads "ask N".
 */
#include "last_look.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/at_once.h"
#include "p2pdi/peer/discover/holder_search.h"

/* A get that ends this soon after a peer's timeout does not ask that peer again. */
#define RETRY_AFTER_US CLOCK_US_PER_S

/* ---- servers --------------------------------------------------------------------------------- */

static bool is_any_server_heard(struct peer *p)
{
    for (size_t i = 0; i < rs_client_count(p->rs); i++)
        if (rs_client_is_heard(p->rs, i))
            return true;
    return false;
}

/* Could asking the servers again reveal more peers? A silent server or a dead peer may be back. */
static bool has_incomplete_list(struct peer *p)
{
    struct unheard_server servers[PEER_RS_MAX];
    struct addr dead;

    return !is_any_server_heard(p) || registrar_unheard(p->registrar, servers) > 0 ||
           registrar_dead(p->registrar, &dead) > 0;
}

/* Asks all servers for their lists, since a silent peer may be back at another port. */
static void ask_servers(struct peer *p)
{
    const bool glances = !is_any_server_heard(p);
    struct call_limits limits = purpose_limits(&p->env, glances ? LIST_LAST_GLANCE : LIST_LAST);

    if (glances)
        limits.deadline_us += timeout_extra_us(&p->env.sink.rtt);
    neighbours_refresh_anyway(p->neighbours, &limits);
}

static void note_servers(struct last_look *look)
{
    struct peer *p = look->peer;
    struct get_gaps *gaps = &look->gaps;

    gaps->has_no_server = neighbours_list_is_fixed(p->neighbours);
    if (look->what->has_from)
        return;
    gaps->is_sample = neighbours_is_sample(p->neighbours);
    gaps->server_count = registrar_unheard(p->registrar, gaps->servers);
    gaps->dead = registrar_dead(p->registrar, &gaps->one_dead);
}

/* ---- peers ----------------------------------------------------------------------------------- */

/* What a get asks the peers that have not answered it so far. */
struct question {
    struct last_look *look;
    struct numbers few; /* the RFCs to ask for one by one; if empty, whole indexes are asked for */
    bool retries;       /* also ask the peers that have cost the get a timeout */
};

/* Could an answer of that peer change the result of the get? */
static bool is_worth_asking(const struct missed_peer *peer)
{
    return !peer->state.is_silent || missed_may_have_more(peer);
}

/* Asks peer i of look->peers again, and notes whether that peer is still silent. */
static void ask_peer(void *arg, size_t i)
{
    const struct question *q = arg;
    struct peer *p = q->look->peer;
    struct missed_peer *peer = &q->look->peers.list[i];
    struct missed_neighbour *state = &peer->state, now;
    const bool glances = neighbours_has_cost_time(state->outcome);
    struct query query = purpose_query(glances ? ASK_LAST_GLANCE : ASK_LAST, clock_mono_us());

    if (peer->is_asked || !is_worth_asking(peer) || (glances && !q->retries))
        return;
    query.whom.only = &state->addr;
    query.few = q->few.count > 0 ? &q->few : NULL;
    if (glances)
        query.limits.first_us += timeout_extra_us(&p->env.sink.rtt);
    (void)query_many(&p->queries, &query);

    if (!neighbours_is_missed(p->neighbours, &state->addr, &now)) {
        state->is_silent = false;
        return;
    }
    /* An answer about single documents does not replace an index that the get needs. */
    state->is_silent = now.is_silent || (q->few.count == 0 && !now.has_told);
    /* Keep an earlier error, since a short second try can only show a timeout. */
    if (!glances)
        state->outcome = now.outcome != DI_OK ? now.outcome : DI_TIMEOUT;
}

static void ask_peers(struct last_look *look, bool retries)
{
    struct peer *p = look->peer;
    struct question q = {.look = look, .retries = retries};

    holder_search_list_few(look->what, &q.few);
    at_once_run(&(struct at_once){.count = look->peers.count, .ask = ask_peer, .arg = &q});
    numbers_fini(&q.few);
    downloads_close_unused(p->downloads);
}

/* Gets the servers' lists again, and asks the peers that are new in them. DI_NOMEM. */
static enum di_err ask_new_peers(struct last_look *look, bool retries)
{
    struct missed_peers asked = look->peers;

    ask_servers(look->peer);
    note_servers(look);
    look->peers = (struct missed_peers){0};
    const enum di_err err = missed_list(look->peer, look->what, &look->peers);

    for (size_t i = 0; i < look->peers.count; i++) {
        struct missed_peer *peer = &look->peers.list[i];
        const struct missed_peer *before = missed_find(&asked, &peer->state);

        if (before != NULL) {
            peer->state = before->state;
            peer->is_asked = true;
        }
    }
    missed_fini(&asked);
    ask_peers(look, retries);
    return err;
}

/* Lists and asks the peers whose answers the get lacks. DI_NOMEM. */
static enum di_err ask_missed_peers(struct last_look *look, bool retries)
{
    struct peer *p = look->peer;
    enum di_err err = missed_list(p, look->what, &look->peers);
    const size_t silent = neighbours_silent(p->neighbours, NULL, NULL, 0);

    ask_peers(look, retries);
    /* A peer that has just failed may have left its server, or be back at another port. */
    if (err == DI_OK && neighbours_silent(p->neighbours, NULL, NULL, 0) > silent)
        err = ask_new_peers(look, retries);
    for (size_t i = 0; i < look->peers.count; i++) {
        struct missed_neighbour *state = &look->peers.list[i].state;

        if (!neighbours_may_ask(p->neighbours, &state->addr))
            state->is_silent = false;
    }
    return err;
}

/* ---- the look -------------------------------------------------------------------------------- */

/*
 * Lists the peers whose answers are missing, and notes whether the get has to ask again.
 * only_silent: leaves out the peers that have failed only after they had answered the get.
 */
static enum di_err note_missed(struct last_look *look, bool only_silent)
{
    const enum di_err err = missed_list(look->peer, look->what, &look->peers);

    for (size_t i = 0; i < look->peers.count; i++) {
        const struct missed_peer *peer = &look->peers.list[i];
        const bool counts = only_silent ? peer->state.is_silent : peer->state.owes_index;

        if (counts)
            look->has_missed = true;
        if (counts && is_worth_asking(peer))
            look->must_ask = true;
    }
    return err;
}

enum di_err last_look_begin(struct last_look *look)
{
    look->asked_us = clock_mono_us();
    /* An interrupted get skips last_look_take, but still reports the dead peers. */
    note_servers(look);
    look->may_ask = !look->what->has_from;
    if (look->may_ask && has_incomplete_list(look->peer))
        look->has_missed = look->must_ask = true;
    return note_missed(look, false);
}

enum di_err last_look_take(struct last_look *look)
{
    struct peer *p = look->peer;
    const struct peer_get *what = look->what;
    const bool is_open = !select_is_final(p->catalog, what);
    const bool retries = clock_mono_us() >= look->asked_us + RETRY_AFTER_US;
    enum di_err err = note_missed(look, true);
    const bool asks = err == DI_OK && look->may_ask && look->must_ask && is_open;

    if (asks)
        ask_servers(p);
    /*
     * Note the silent servers before asking the peers. In the other order, a server that answers
     * late would count as heard, although nobody has asked its peers.
     */
    note_servers(look);
    if (asks) {
        err = ask_missed_peers(look, retries);
        missed_ask_holds(p, what, &look->peers, &look->told);
    }
    if (asks && retries)
        look->asked_us = clock_mono_us();
    look->gaps.is_open = !select_is_final(p->catalog, what);
    look->gaps.silent = missed_sum_up(p, &look->peers);
    return err;
}

void last_look_fini(struct last_look *look)
{
    missed_fini(&look->peers);
    missed_fini(&look->told);
}
