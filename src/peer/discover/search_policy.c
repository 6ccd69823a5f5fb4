/*
 * Decides which peers to ask for documents, and how long to wait. The search for holders is a state
 * machine. The neighbours to long-poll are chosen on a ring of peer ids, like Chord's fingers.
 * Pure.
 */
#include "search_policy.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"

/* ---- one search ------------------------------------------------------------------------------ */

/* A neighbour that has responded to a per-document query is not queried again for this long. */
#define REQUERY_US (5 * CLOCK_US_PER_S)

static bool has_more_to_ask(const struct policy_search *s, const struct policy_input *f)
{
    return s->only_peer == NULL && f->neighbours.any_unqueried;
}

/*
 * Should the search ask the server for peers again? A holder may have joined, and a peer that
 * failed may have left. If no peer has failed, a job asks only once.
 */
static bool needs_peer_list(const struct policy_search *s, const struct policy_input *f)
{
    return s->can_give_up || f->neighbours.any_failed ||
           (s->only_peer == NULL && !s->has_queried_servers);
}

/* Returns the search's next step when no neighbour is left to ask. */
static enum policy_step final_step(const struct policy_search *s, const struct policy_input *f)
{
    if (s->can_give_up)
        return POLICY_GIVE_UP;
    /*
     * Wait for a pending index, unless we queried individual documents, in which case it would add
     * nothing.
     */
    if (s->probe_rfcs.count == 0 && f->neighbours.any_index_pending)
        return POLICY_AWAIT;
    return s->has_short_firewall_timeout ? POLICY_UNHURRY : POLICY_END;
}

/* Should the unresponsive neighbours be retried immediately? */
static bool should_retry(const struct policy_search *s, const struct policy_input *f)
{
    if (s->has_retried)
        return false;
    /*
     * In a search for a few RFCs, do not retry failed peers, so that the user learns quickly if no
     * peer has an RFC. Do query a new peer whose index another thread is still waiting for.
     */
    if (s->can_give_up && s->probe_rfcs.count > 0)
        return f->neighbours.any_index_pending && !f->neighbours.any_failed;
    return f->neighbours.any_failed;
}

static enum policy_step choose_step(const struct policy_search *s, const struct policy_input *f)
{
    if (!f->has_missing_rfcs)
        return POLICY_END;
    switch (s->last_step) {
    case POLICY_BEGIN:
    case POLICY_MORE:
        return POLICY_ASK;
    case POLICY_ASK:
    case POLICY_RETRY:
        if (has_more_to_ask(s, f))
            return POLICY_MORE;
        if (needs_peer_list(s, f))
            return POLICY_LIST;
        break;
    case POLICY_LIST:
        if (has_more_to_ask(s, f))
            return POLICY_MORE;
        if (should_retry(s, f))
            return POLICY_RETRY;
        if (f->may_failed_peer_respond)
            return POLICY_PAUSE;
        break;
    case POLICY_UNHURRY:
        return f->needs_firewalled_peer ? POLICY_ASK : POLICY_END;
    case POLICY_PAUSE:
        return POLICY_RETRY;
    /* The request that we waited for may have been cancelled, or got no response. */
    case POLICY_AWAIT:
        if (f->neighbours.any_index_pending)
            break;
        if (has_more_to_ask(s, f))
            return POLICY_MORE;
        if (f->neighbours.any_failed)
            return POLICY_LIST;
        break;
    default:
        break;
    }
    return final_step(s, f);
}

enum policy_step policy_next_step(struct policy_search *s, const struct policy_input *f)
{
    s->last_step = choose_step(s, f);
    if (s->last_step == POLICY_ASK || s->last_step == POLICY_RETRY)
        s->has_retried = s->last_step == POLICY_RETRY;
    if (s->last_step == POLICY_LIST)
        s->has_queried_servers = true;
    if (s->last_step == POLICY_UNHURRY)
        s->has_short_firewall_timeout = s->has_queried_servers = false;
    return s->last_step;
}

static enum query_purpose search_purpose(const struct policy_search *s)
{
    if (s->probe_rfcs.count > 0)
        return ASK_FEW;
    if (s->only_peer != NULL)
        return ASK_NAMED;
    return s->last_step == POLICY_RETRY ? ASK_INDEX_AGAIN : ASK_INDEX;
}

struct query policy_make_query(const struct policy_search *s, int64_t now_us)
{
    struct query q = purpose_make_query(search_purpose(s), now_us);
    q.selector.only_peer = s->only_peer;
    q.limits.has_short_firewall_timeout = s->has_short_firewall_timeout;
    if (s->probe_rfcs.count > 0) {
        q.probe_rfcs = &s->probe_rfcs;
        q.selector.since_us = DI_MAX(s->since_us, now_us - REQUERY_US);
    }
    return q;
}

/*
 * A downloading peer queries each new neighbour immediately. The newcomer may be the seed that has
 * the documents; if it is downloading too, its index is still short, and later deltas are cheap.
 */
struct query policy_make_update_query(size_t idle, bool downloads, int64_t now_us)
{
    struct query q = purpose_make_query(ASK_UPDATES, now_us);
    q.selector.max_others = DI_MIN(idle, q.selector.max_others);
    q.selector.includes_newcomers = downloads;
    return q;
}

/* ---- partners: the neighbours that this peer long-polls -------------------------------------- */

/*
 * The maximum number of partners, the neighbours that a peer long-polls.
 *
 * A peer is asked only for documents that others know it has. If many peers polled it, its own
 * requests would queue behind its responses; if few did, its uplink would be idle. So up to
 * CLASS_MAX peers form a ring by their ids, and all poll the peers at the same offsets ahead, which
 * gives each peer the same number of pollers. The gaps between the offsets grow, which keeps the
 * path between any two peers short.
 */
#define PARTNERS_MAX (SCHED_LARGE_SWARM_MIN - 1)
/*
 * How many neighbours a peer long-polls in a classroom-sized swarm (up to CLASS_MAX). More partners
 * would mean more connections per link, longer queues, and peers that fall behind.
 */
#define PARTNERS_IN_CLASS 3
/*
 * How many of its successors in the ring of ids a peer long-polls if there are over CLASS_MAX
 * peers. It chooses the rest at random, since offsets in the ring would shift with each new
 * peer.
 */
#define PARTNERS_NEXT 3
/*
 * No neighbour counts as lagging until this peer has this many documents. Below that, differences
 * are mostly random.
 */
#define LAGGING_MIN_DOCUMENTS 48

bool policy_is_lagging(size_t rows, size_t progress)
{
    return progress != NO_DOWNLOAD && progress >= LAGGING_MIN_DOCUMENTS && rows < progress / 2;
}

/* The neighbours that are eligible for long polls: a table, and the conditions that filter it. */
struct partner_ring {
    struct neighbour *table;
    size_t first_rows_max;
    bool excludes_lagging;
};

static bool may_become_partner(const struct partner_ring *r, const struct neighbour *e)
{
    if (e->is_partner || !neighbour_is_usable(e))
        return false;
    if (neighbour_has_failed(e) && !e->had_short_timeout)
        return false;
    if (r->excludes_lagging && e->is_lagging)
        return false;
    return e->first_index_row_count <= r->first_rows_max;
}

static size_t count_ring_members(const struct partner_ring *r)
{
    size_t count = 0;
    for (const struct neighbour *e = r->table; e != NULL; e = e->hh.next)
        if (may_become_partner(r, e))
            count++;
    return count;
}

/*
 * Returns how far the neighbour is ahead of the id `self` in the ring of peer ids. Its random
 * poll_rank breaks ties, and is all that counts if `self` is 0.
 */
static uint64_t ring_distance(const struct neighbour *e, uint32_t self)
{
    const uint32_t ahead = self != 0 ? e->row.peer_id - self : 0;
    return (uint64_t)ahead << 32 | e->poll_rank;
}

/*
 * Returns the next eligible neighbour in the ring after `beyond`, or after `self` if `beyond` is
 * NULL. Returns NULL if there is none.
 */
static struct neighbour *next_in_ring(const struct partner_ring *r, uint32_t self,
                                      const struct neighbour *beyond)
{
    struct neighbour *best = NULL;
    for (struct neighbour *e = r->table; e != NULL; e = e->hh.next) {
        if (!may_become_partner(r, e))
            continue;
        if (beyond != NULL && ring_distance(e, self) <= ring_distance(beyond, self))
            continue;
        if (best == NULL || ring_distance(e, self) < ring_distance(best, self))
            best = e;
    }
    return best;
}

/*
 * While a swarm of up to CLASS_MAX peers is downloading, the ring of peer ids excludes seeds and
 * lagging peers. A seed is a peer that started with more documents than this peer has, and with
 * more than half as many as the best-stocked peer. It downloads nothing, and all peers query it
 * anyway. A lagging peer has little to offer. In the ring, either kind would cost some peers a
 * useful source, and others a client. An excluded peer is still polled by its predecessor.
 */
void policy_choose_partners(struct neighbour *table, uint32_t self, size_t progress)
{
    struct partner_ring ring = {table, SIZE_MAX, false}, receivers = {table, progress, true};
    for (struct neighbour *e = table; e != NULL; e = e->hh.next) {
        e->is_partner = false;
        receivers.first_rows_max = DI_MAX(receivers.first_rows_max, e->first_index_row_count / 2);
    }
    const size_t all = count_ring_members(&ring);
    const bool is_class = all <= CLASS_MAX;
    struct neighbour *next = next_in_ring(&ring, self, NULL);
    if (is_class && count_ring_members(&receivers) >= PARTNERS_MAX)
        ring = receivers;
    size_t spare = 0; /* how many peers of the ring may be skipped */
    if (is_class && all > PARTNERS_MAX)
        spare = count_ring_members(&ring) - PARTNERS_IN_CLASS;
    const size_t partners = spare > 0 ? PARTNERS_IN_CLASS : PARTNERS_MAX;
    for (size_t i = 0; i < partners; i++) {
        const bool follows_ring = is_class || i < PARTNERS_NEXT;
        struct neighbour *e = next_in_ring(&ring, follows_ring ? self : 0, NULL);
        for (size_t passed = spare * i * i / partners / partners; passed > 0; passed--)
            e = next_in_ring(&ring, self, e);
        if (e != NULL)
            e->is_partner = true;
    }
    if (next != NULL)
        next->is_partner = true;
}

/* ---- one neighbour --------------------------------------------------------------------------- */

/* How long to wait for a silent neighbour while others are responding. It has probably left. */
#define ABSENCE_US (10 * CLOCK_US_PER_S)
/* How long to wait for a busy neighbour, such as one that is still reading its library. */
#define BUSY_US (60 * CLOCK_US_PER_S)
/* The assumed maximum delay between a holder's first response and our first request to it. */
#define FIRST_REQUEST_US (100 * CLOCK_US_PER_MS)
#define VOTE_WAIT_MIN_US (50 * CLOCK_US_PER_MS)

enum index_state policy_next_index_state(enum index_state state, enum index_event event)
{
    /* clang-format off */
    static const enum index_state after[INDEX_STATES][INDEX_EVENTS] = {
        /*                  ask             answer         no answer      leave */
        [INDEX_UNKNOWN]  = {INDEX_ASKING,   INDEX_UNKNOWN, INDEX_UNKNOWN, INDEX_UNKNOWN},
        [INDEX_ASKING]   = {INDEX_ASKING,   INDEX_KNOWN,   INDEX_UNKNOWN, INDEX_LAPSED},
        [INDEX_KNOWN]    = {INDEX_UPDATING, INDEX_KNOWN,   INDEX_KNOWN,   INDEX_UNKNOWN},
        [INDEX_UPDATING] = {INDEX_UPDATING, INDEX_KNOWN,   INDEX_KNOWN,   INDEX_LAPSED},
        [INDEX_LAPSED]   = {INDEX_LAPSED,   INDEX_UNKNOWN, INDEX_UNKNOWN, INDEX_LAPSED},
    };
    /* clang-format on */
    return after[state][event];
}

/* Has neither the server nor this peer ever reached the neighbour? */
static bool was_never_reached(const struct neighbour *e)
{
    return !e->is_user_named && !neighbour_has_responded(e) &&
           e->row.reachable != WIRE_REACHABLE_YES;
}

/*
 * A neighbour that may be behind a firewall gets a short timeout. A firewall drops the attempt
 * silently, whereas even a busy peer's kernel accepts a connection immediately.
 */
int64_t policy_connect_timeout_us(const struct neighbour *e)
{
    if (e->row.tunnel.tag != 0 && (neighbour_has_failed(e) || e->last_alive_us != 0))
        /* The tunnel may be slow if the server's link is saturated. */
        return timeout_scaled(WAIT_CONNECT_HOLDER);
    if (neighbour_is_firewalled(e))
        return timeout_scaled(WAIT_CONNECT);
    return timeout_scaled(was_never_reached(e) ? WAIT_CONNECT_UNREACHED : WAIT_CONNECT_HOLDER);
}

int64_t policy_failed_peer_deadline_us(const struct neighbour *e, int64_t since_us,
                                       int64_t others_us, bool is_online)
{
    if (e->last_outcome == DI_BUSY)
        return since_us + BUSY_US;
    if (!neighbour_was_unreachable(e) || (is_online && was_never_reached(e)))
        return 0;
    if (e->last_alive_us >= since_us)
        return e->last_alive_us + SCHED_OUTAGE_US;
    return since_us + (others_us > since_us ? ABSENCE_US : SCHED_OUTAGE_US);
}

int64_t policy_tunnel_deadline_us(const struct neighbour *e, int64_t since_us, int64_t newest_us)
{
    if (e->row.tunnel.tag == 0 || e->last_alive_us >= since_us || e->had_short_timeout)
        return 0;
    if (e->last_outcome == DI_NO_TUNNEL)
        return newest_us + BUSY_US;
    /* If other neighbours were also slow to respond, the server or its network is overloaded. */
    if (neighbour_has_failed(e) && newest_us > since_us + timeout_scaled(WAIT_PROMPT))
        return newest_us + ABSENCE_US;
    /*
     * Allow a retry. A distant peer that has just registered may not yet have opened the persistent
     * connection on which the server announces tunnels.
     */
    return e->last_outcome == DI_TIMEOUT ? since_us + ABSENCE_US / 2 : 0;
}

int64_t policy_vote_deadline_us(int64_t asked_us, int64_t heard_us, int64_t start_us)
{
    const int64_t first_us = DI_MIN(start_us, DI_MAX(heard_us, asked_us) + FIRST_REQUEST_US);
    const int64_t wait_us = 3 * (first_us - asked_us);
    return first_us + DI_MAX(wait_us, VOTE_WAIT_MIN_US);
}

/* ---- between rounds -------------------------------------------------------------------------- */

/* The longest pause between rounds of queries. */
#define QUIET_ROUND_US (16 * CLOCK_US_PER_S)
/* The longest pause between rounds of queries while the user only watches the dashboard. */
#define WATCH_ROUND_US (60 * CLOCK_US_PER_S)
#define RETRY_MIN_US (2 * CLOCK_US_PER_S)
#define RETRY_MAX_US (60 * CLOCK_US_PER_S)

int64_t policy_round_pause_us(int64_t last_pause_us, bool is_quiet, bool only_watches)
{
    if (!is_quiet)
        return ROUND_EVERY_US;
    return DI_MIN(2 * last_pause_us, only_watches ? WATCH_ROUND_US : QUIET_ROUND_US);
}

bool policy_is_sync_retry_due(struct sync_backoff *r, size_t missing, int64_t stored,
                              int64_t now_us)
{
    if (stored > r->stored_count)
        *r = (struct sync_backoff){.stored_count = stored};
    if (missing == 0 || now_us < r->retry_at_us)
        return false;
    if (r->pause_us == 0)
        r->pause_us = RETRY_MIN_US;
    else
        r->pause_us = DI_MIN(2 * r->pause_us, RETRY_MAX_US);
    r->retry_at_us = now_us + r->pause_us;
    return true;
}
