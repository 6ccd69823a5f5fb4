/*
 * Lists the peers that have not responded to a job, and determines which of them may hold a missing
 * file. Runs on the job's thread.
 */
#include "missed_peers.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"

#include <stdlib.h>
#include <string.h>

void missed_peers_fini(struct missed_peers *m)
{
    free(m->list);
    *m = (struct missed_peers){0};
}

struct missed_peer *missed_peers_find(const struct missed_peers *m,
                                      const struct missed_neighbour *peer)
{
    for (size_t i = 0; i < m->count; i++) {
        const struct missed_neighbour *state = &m->list[i].state;

        if (addr_equal(&state->addr, &peer->addr) && state->tunnel_tag == peer->tunnel_tag &&
            state->registration_count == peer->registration_count)
            return &m->list[i];
    }
    return NULL;
}

static void compare_holds(struct get_context *g, const struct get_request *request,
                          struct missed_peer *peer)
{
    if (!holds_compare(g, peer->holds, request, &peer->surplus))
        peer->holds[0] = '\0';
}

static enum di_err add_peer(void *peers, struct missed_neighbour state)
{
    struct missed_peers *m = peers;

    if (!ARRAY_ROOM(m->list, m->count, m->cap))
        return DI_NOMEM;
    m->list[m->count++] = (struct missed_peer){.state = state};
    return DI_OK;
}

enum di_err missed_peers_collect(struct get_context *g, const struct get_request *request,
                                 int64_t job_start_us, struct missed_peers *m)
{
    const struct addr *only = request->has_from ? &request->from : NULL;

    missed_peers_fini(m);
    const enum di_err err = neighbours_list_missed(g->neighbours, only, job_start_us, add_peer, m);

    for (size_t i = 0; i < m->count; i++) {
        struct missed_peer *peer = &m->list[i];

        if (peer->state.is_firewalled && registrar_get_holds(g->registrar, &peer->state.addr,
                                                             peer->state.tunnel_tag, peer->holds))
            compare_holds(g, request, peer);
    }
    return err;
}

/*
 * Is the peer unreachable or silent, although it is not firewalled? A closed connection counts,
 * because the peer may have just exited. An invalid or busy response does not.
 */
static bool is_unreachable(const struct missed_peer *peer)
{
    const enum sched_why why = catalog_failure_reason(peer->state.outcome);

    return peer->state.is_silent && !peer->state.is_firewalled &&
           (sched_why_is_unreachable(why) || why == SCHED_CLOSED);
}

static bool is_any_silent(const struct missed_peers *m,
                          bool (*test)(const struct missed_peer *peer))
{
    for (size_t i = 0; i < m->count; i++)
        if (m->list[i].state.is_silent && test(&m->list[i]))
            return true;
    return false;
}

static void on_holds(void *arg, const struct wire_peer_row *row, struct slice holds)
{
    struct missed_peers *m = arg;

    for (size_t i = 0; i < m->count; i++) {
        struct missed_peer *peer = &m->list[i];
        const struct missed_neighbour *state = &peer->state;
        const bool is_its_row = registrar_row_matches(row, &state->addr, state->tunnel_tag);

        if (is_its_row && is_unreachable(peer) && holds.n > 0)
            (void)text_sanitise(peer->holds, sizeof(peer->holds), holds);
    }
}

/*
 * Caches the peer's Holds value, or restores it from the cache if no server sent one. If the cache
 * cannot grow, only the servers' latest responses are used.
 */
static void cache_holds(struct missed_peer *peer, struct missed_peers *holds_cache)
{
    struct missed_peer *cached = missed_peers_find(holds_cache, &peer->state);

    if (cached == NULL && add_peer(holds_cache, peer->state) == DI_OK)
        cached = &holds_cache->list[holds_cache->count - 1];
    if (cached == NULL)
        return;
    if (peer->holds[0] != '\0')
        *cached = *peer;
    else
        memcpy(peer->holds, cached->holds, sizeof(peer->holds));
}

void missed_query_holds(struct get_context *g, const struct get_request *request,
                        struct missed_peers *m, struct missed_peers *holds_cache)
{
    if (is_any_silent(m, is_unreachable) && select_may_skip_by_summary() && !request->has_from)
        registrar_query_holds(g->registrar, on_holds, m);
    for (size_t i = 0; i < m->count; i++) {
        if (is_unreachable(&m->list[i]))
            cache_holds(&m->list[i], holds_cache);
        compare_holds(g, request, &m->list[i]);
    }
}

static bool is_unneeded(const struct missed_peer *peer)
{
    return peer->holds[0] != '\0' && !holds_has_surplus(&peer->surplus);
}

bool missed_may_have_more(const struct missed_peer *peer)
{
    return select_accepts_unlisted() || !is_unneeded(peer);
}

/* ---- summaries for the job's result ---------------------------------------------------------- */

/* Should the final message blame the peer's firewall? Not if the server ran out of tunnels. */
static bool counts_as_firewalled(const struct missed_peer *peer)
{
    if (!peer->state.is_firewalled || peer->holds[0] == '\0')
        return false;
    return peer->state.outcome != DI_NO_TUNNEL || is_unneeded(peer);
}

/*
 * Counts a firewalled peer. The final message names only one, preferably one with RFCs that no
 * other peer has.
 */
static void add_firewalled(struct silent_peers *s, const struct missed_peer *peer,
                           bool needs_tunnel)
{
    const bool has_surplus = holds_has_surplus(&peer->surplus);
    const bool has_named_surplus = s->firewalled.rfcs.count > 0 || s->firewalled.companions != 0;
    const bool is_better =
        has_surplus ? s->firewalled.rfcs.count == 0 : needs_tunnel && !has_named_surplus;

    if (s->firewalled.count == 0 || is_better) {
        s->firewalled.example = peer->state.addr;
        s->firewalled.rfcs = peer->surplus.rfcs;
        s->firewalled.companions = peer->surplus.companion_mask;
        s->firewalled.needs_tunnel = needs_tunnel;
    }
    s->firewalled.count++;
}

struct silent_peers missed_summarise(struct get_context *g, const struct get_request *request,
                                     struct missed_peers *m, bool needs_evidence)
{
    struct silent_peers s = {0};

    for (size_t i = 0; i < m->count; i++) {
        struct missed_peer *peer = &m->list[i];

        if (peer->stage == MISSED_ANSWERED)
            peer->state.is_silent = false;
        else if (needs_evidence)
            peer->state.is_silent = !peer->state.is_new;
        compare_holds(g, request, peer); /* files may have arrived since the server reported */
        if (peer->state.is_new && peer->stage != MISSED_ANSWERED && !is_unneeded(peer)) {
            s.skipped.count++;
            s.skipped.example = peer->state.addr;
        }
        if (!peer->state.is_silent)
            continue;
        if (peer->state.outcome == DI_OK)
            peer->state.outcome = DI_TIMEOUT;
        const bool needs_tunnel = neighbours_history(g->neighbours, &peer->state.addr).needs_tunnel;

        if (counts_as_firewalled(peer)) {
            add_firewalled(&s, peer, needs_tunnel);
        } else if (is_unneeded(peer)) {
            s.unneeded.count++;
            s.unneeded.example = peer->state.addr;
            s.unneeded.needs_tunnel = needs_tunnel;
        } else {
            if (s.unresponsive.count < PEER_SILENT_MAX)
                s.unresponsive.first[s.unresponsive.count] = (struct sched_attempt){
                    .holder = peer->state.addr, .why = catalog_failure_reason(peer->state.outcome)};
            s.unresponsive.count++;
            if (needs_tunnel)
                s.unresponsive.needs_tunnel = true;
        }
    }
    return s;
}

bool get_summarise_silent_peers(struct get_context *g, struct silent_peers *out)
{
    const struct get_request all = {.wants_all = true};
    struct missed_peers m = {0};
    const enum di_err err = missed_peers_collect(g, &all, 0, &m);

    *out = missed_summarise(g, &all, &m, false);
    missed_peers_fini(&m);
    return err == DI_OK;
}

bool get_silent_peer_may_have_more(struct get_context *g)
{
    const struct get_request all = {.wants_all = true};
    struct missed_peers m = {0}, holds_cache = {0};
    const enum di_err err = missed_peers_collect(g, &all, 0, &m);

    missed_query_holds(g, &all, &m, &holds_cache);
    bool may = err != DI_OK;

    /* Include peers with a request in flight, although they are not yet known to be silent. */
    for (size_t i = 0; i < m.count && !may; i++)
        may = missed_may_have_more(&m.list[i]);
    missed_peers_fini(&holds_cache);
    missed_peers_fini(&m);
    return may;
}

/* ---- checks during the search ---------------------------------------------------------------- */

/* Is `test` true for any silent peer? Returns false if out of memory. */
static bool any_silent_peer_matches(struct get_context *g, const struct get_request *request,
                                    int64_t job_start_us,
                                    bool (*test)(const struct missed_peer *peer))
{
    struct missed_peers m = {0};
    const bool has =
        missed_peers_collect(g, request, job_start_us, &m) == DI_OK && is_any_silent(&m, test);

    missed_peers_fini(&m);
    return has;
}

static bool is_needed_firewalled_peer(const struct missed_peer *peer)
{
    return peer->state.is_firewalled && missed_may_have_more(peer);
}

bool missed_needs_firewalled_peer(struct get_context *g, const struct get_request *request,
                                  int64_t job_start_us)
{
    return any_silent_peer_matches(g, request, job_start_us, is_needed_firewalled_peer);
}

static bool allows_tunnels(const struct missed_peer *peer)
{
    return peer->state.tunnel_tag != 0;
}

bool missed_any_accepts_tunnels(struct get_context *g, const struct get_request *request,
                                int64_t job_start_us)
{
    return any_silent_peer_matches(g, request, job_start_us, allows_tunnels);
}

bool missed_are_all_unneeded(struct get_context *g, const struct get_request *request,
                             int64_t job_start_us, int64_t start_us,
                             struct missed_peers *holds_cache)
{
    const bool had_time = clock_mono_us() >= start_us + timeout_scaled(WAIT_CONNECT_HOLDER);
    struct missed_peers m = {0};
    bool are_unneeded =
        select_may_skip_by_summary() && missed_peers_collect(g, request, job_start_us, &m) == DI_OK;

    missed_query_holds(g, request, &m, holds_cache);
    for (size_t i = 0; i < m.count && are_unneeded; i++) {
        const struct missed_peer *peer = &m.list[i];

        if (peer->state.outcome != DI_OK && !peer->state.is_latecomer)
            are_unneeded = is_unneeded(peer) && (had_time || peer->state.outcome != DI_TIMEOUT);
    }
    missed_peers_fini(&m);
    return are_unneeded;
}
