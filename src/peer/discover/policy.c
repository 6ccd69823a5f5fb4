/* See policy.h. Pure. */
#include "policy.h"

#include "p2pdi/common/base/timeout.h"

/* ---- one search ------------------------------------------------------------------------------ */

/* Neighbours that are asked at a time besides the partners: for news, and in a search. */
#define ASKED_BESIDES 4
#define ASKED_IN_NEED 48
/* A neighbour that has just answered about single documents need not be asked again. */
#define AGAIN_US (5 * CLOCK_US_PER_S)

static bool has_more_to_ask(const struct policy_search *s, const struct policy_facts *f)
{
    return s->only == NULL && f->neighbours.any_unasked;
}

/* A holder may have come, and one that failed may have left. A get asks once if none has failed. */
static bool needs_list(const struct policy_search *s, const struct policy_facts *f)
{
    return s->gives_up || f->neighbours.any_failed || (s->only == NULL && !s->has_listed);
}

/* Nobody is left to ask. */
static enum policy_step finish(const struct policy_search *s, const struct policy_facts *f)
{
    if (s->gives_up)
        return POLICY_GIVE_UP;
    /* If all have told of each document, their indexes say no more. */
    return s->few.count == 0 && f->neighbours.any_first_index ? POLICY_AWAIT : POLICY_END;
}

static enum policy_step decide(const struct policy_search *s, const struct policy_facts *f)
{
    bool any_failed = f->neighbours.any_failed;
    if (!f->lacks)
        return POLICY_END;
    switch (s->last) {
    case POLICY_BEGIN:
    case POLICY_MORE:
        return POLICY_ASK;
    case POLICY_ASK:
    case POLICY_RETRY:
        if (has_more_to_ask(s, f))
            return POLICY_MORE;
        return needs_list(s, f) ? POLICY_LIST : finish(s, f);
    case POLICY_LIST:
        if (has_more_to_ask(s, f))
            return POLICY_MORE;
        /* A number that nobody has is reported soon: only a peer that may answer delays that. */
        if (any_failed && !s->has_retried && !(s->gives_up && s->few.count > 0))
            return POLICY_RETRY;
        return f->may_answer ? POLICY_PAUSE : finish(s, f);
    case POLICY_PAUSE:
        return POLICY_RETRY;
    case POLICY_AWAIT: /* the other thread may have dropped its question, or got no answer */
        if (f->neighbours.any_first_index)
            return finish(s, f);
        if (has_more_to_ask(s, f))
            return POLICY_MORE;
        return any_failed ? POLICY_LIST : finish(s, f);
    default:
        return finish(s, f);
    }
}

enum policy_step policy_next(struct policy_search *s, const struct policy_facts *f)
{
    s->last = decide(s, f);
    if (s->last == POLICY_ASK || s->last == POLICY_RETRY)
        s->has_retried = s->last == POLICY_RETRY;
    s->has_listed = s->has_listed || s->last == POLICY_LIST;
    return s->last;
}

static struct query query_index(enum whom_kind kind, size_t others, int64_t now_us)
{
    return (struct query){.whom = {.kind = kind, .others = others},
                          .scope = RFC_SCOPE_OWN,
                          .limits = {.deadline_us = now_us + timeout_of(WAIT_CALL)}};
}

struct query policy_query(const struct policy_search *s, int64_t now_us)
{
    struct query q = query_index(WHOM_ALL, ASKED_IN_NEED, now_us);
    q.whom.only = s->only;
    if (s->few.count > 0) {
        q.few = &s->few;
        q.whom.kind = WHOM_UNHEARD;
        q.whom.since_us = s->since_us > now_us - AGAIN_US ? s->since_us : now_us - AGAIN_US;
    } else if (s->only == NULL && s->last == POLICY_RETRY) {
        q = query_index(WHOM_FAILED, SIZE_MAX, now_us);
    } else if (s->only ==
               NULL) { /* most answer at once; a slow one gets its time in POLICY_RETRY */
        q.limits.first_us = now_us + timeout_of(WAIT_PROMPT);
    }
    return q;
}

/*
 * A peer that downloads asks each newcomer at once. It may be the first holder. If it is a receiver, its
 * index is still short, and its later news are only numbers.
 */
struct query policy_query_news(size_t idle, bool downloads, int64_t now_us)
{
    struct query q =
        query_index(WHOM_NOT_POLLED, idle < ASKED_BESIDES ? idle : ASKED_BESIDES, now_us);
    q.whom.newcomers = downloads;
    return q;
}

/* ---- partners -------------------------------------------------------------------------------- */

/*
 * A peer is asked only for documents that others know it has. If many polled it, its own requests
 * would wait behind its answers; if few did, its link would idle. So the peers of a class form a ring
 * by their ids, and all choose the same places ahead of them. Then each is polled by equally many. The
 * places lie further and further apart, which keeps the way between any two peers short.
 */
#define PARTNERS_MAX (SCHED_CLASS_MIN - 1)
/*
 * In a class a peer polls only so many. With more, more connections share each link, its queue grows,
 * and some peers fall behind.
 */
#define PARTNERS_IN_CLASS 3
/*
 * Among more than CLASS_MAX peers, places would change with each one that comes. There only so many
 * partners are the next in the ring, and the others are chosen by lot.
 */
#define PARTNERS_NEXT 3
#define BEHIND_FROM 48 /* documents; with fewer, chance decides who has more */

bool policy_is_behind(size_t rows, size_t progress)
{
    return progress != NO_DOWNLOAD && progress >= BEHIND_FROM && rows < progress / 2;
}

/* The neighbours that partners are chosen from. */
struct ring {
    struct neighbour *table;
    size_t first_rows_max;
    bool must_keep_up;
};

static bool may_become_partner(const struct ring *r, const struct neighbour *e)
{
    return !e->partner && neighbour_is_usable(e) && (!neighbour_has_failed(e) || e->was_hurried) &&
           e->first_rows <= r->first_rows_max && !(r->must_keep_up && e->is_behind);
}

static size_t count_ring(const struct ring *r)
{
    size_t count = 0;
    for (const struct neighbour *e = r->table; e != NULL; e = e->hh.next)
        count += may_become_partner(r, e);
    return count;
}

/* With self 0, the lot alone decides. */
static uint64_t distance(const struct neighbour *e, uint32_t self)
{
    return (uint64_t)(self != 0 ? e->row.peer - self : 0) << 32 | e->lot;
}

/* The nearest one that is further away than `beyond`, which may be NULL. */
static struct neighbour *nearest(const struct ring *r, uint32_t self,
                                 const struct neighbour *beyond)
{
    struct neighbour *best = NULL;
    for (struct neighbour *e = r->table; e != NULL; e = e->hh.next)
        if (may_become_partner(r, e) &&
            (beyond == NULL || distance(e, self) > distance(beyond, self)) &&
            (best == NULL || distance(e, self) < distance(best, self)))
            best = e;
    return best;
}

/*
 * While a class downloads, it leaves two kinds of peers out of the ring. A first holder began with more
 * documents than this peer has, and with more than half as many as the richest one. It takes nothing,
 * and all ask it anyway. A peer that is behind has little to give. In the ring, either would leave some
 * peers with a partner less, and others with a client less. The peer before it still polls it.
 */
void policy_choose_partners(struct neighbour *table, uint32_t self, size_t progress)
{
    struct ring ring = {table, SIZE_MAX, false}, receivers = {table, progress, true};
    for (struct neighbour *e = table; e != NULL; e = e->hh.next) {
        e->partner = false;
        if (e->first_rows / 2 > receivers.first_rows_max)
            receivers.first_rows_max = e->first_rows / 2;
    }
    const size_t all = count_ring(&ring);
    const bool is_class = all <= CLASS_MAX;
    struct neighbour *next = nearest(&ring, self, NULL);
    if (is_class && count_ring(&receivers) >= PARTNERS_MAX)
        ring = receivers;
    const size_t spare = is_class && all > PARTNERS_MAX ? count_ring(&ring) - PARTNERS_IN_CLASS : 0;
    const size_t partners = spare > 0 ? PARTNERS_IN_CLASS : PARTNERS_MAX;
    for (size_t i = 0; i < partners; i++) {
        struct neighbour *e = nearest(&ring, is_class || i < PARTNERS_NEXT ? self : 0, NULL);
        for (size_t passed = spare * i * i / partners / partners; passed > 0; passed--)
            e = nearest(&ring, self, e);
        if (e != NULL)
            e->partner = true;
    }
    if (next != NULL)
        next->partner = true;
}

/* ---- one neighbour --------------------------------------------------------------------------- */

/* If others answer and only this neighbour is silent, it has probably left. */
#define ABSENCE_US (10 * CLOCK_US_PER_S)
#define BUSY_US (60 * CLOCK_US_PER_S) /* it reads its library */
/* So soon after a holder's answer the first request goes to it, if it has something. */
#define FIRST_REQUEST_US (100 * CLOCK_US_PER_MS)
#define OTHERS_MIN_US (50 * CLOCK_US_PER_MS)

enum index_state policy_index_after(enum index_state state, enum index_event event)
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

/* Has neither the RS nor this peer ever reached it? */
static bool is_doubtful(const struct neighbour *e)
{
    return !e->named && !neighbour_has_told(e) && e->row.reachable != WIRE_REACHABLE_YES;
}

/* A busy peer answers late, but its system accepts at once. A firewall drops the attempt without a word. */
int64_t policy_connect_us(const struct neighbour *e)
{
    if (e->row.tunnel.tag != 0 && (neighbour_has_failed(e) || e->heard_us != 0))
        return timeout_of(WAIT_CONNECT_HOLDER); /* the server's link may be full */
    if (neighbour_is_firewalled(e))
        return timeout_of(WAIT_CONNECT);
    return timeout_of(is_doubtful(e) ? WAIT_CONNECT_UNREACHED : WAIT_CONNECT_HOLDER);
}

int64_t policy_await_until_us(const struct neighbour *e, int64_t since_us, int64_t others_us,
                              bool is_online)
{
    bool is_silent = e->outcome == DI_TIMEOUT || e->outcome == DI_UNREACHABLE;
    if (e->outcome == DI_BUSY)
        return since_us + BUSY_US;
    if (!is_silent || e->was_hurried || (is_online && is_doubtful(e)))
        return 0;
    if (e->heard_us >= since_us)
        return e->heard_us + SCHED_OUTAGE_US;
    return since_us + (others_us > since_us ? ABSENCE_US : SCHED_OUTAGE_US);
}

int64_t policy_await_tunnel_until_us(const struct neighbour *e, int64_t since_us, int64_t newest_us)
{
    if (e->row.tunnel.tag == 0 || e->heard_us >= since_us || e->was_hurried)
        return 0;
    if (e->outcome == DI_NO_TUNNEL)
        return newest_us + BUSY_US;
    /* If others took long, too, the server or its link is crowded. */
    if (neighbour_has_failed(e) && newest_us > since_us + timeout_of(WAIT_PROMPT))
        return newest_us + ABSENCE_US;
    /* A far peer that has just registered has no tether yet, so it gets a second try. */
    return e->outcome == DI_TIMEOUT ? since_us + ABSENCE_US / 2 : 0;
}

int64_t policy_await_others_until_us(int64_t asked_us, int64_t heard_us, int64_t start_us)
{
    int64_t first_us = (heard_us > asked_us ? heard_us : asked_us) + FIRST_REQUEST_US;
    if (start_us < first_us)
        first_us = start_us;
    const int64_t wait_us = 3 * (first_us - asked_us);
    return first_us + (wait_us > OTHERS_MIN_US ? wait_us : OTHERS_MIN_US);
}

/* ---- between rounds -------------------------------------------------------------------------- */

/* The longest pauses between rounds; the second while a user only watches. */
#define QUIET_ROUND_US (16 * CLOCK_US_PER_S)
#define WATCH_ROUND_US (60 * CLOCK_US_PER_S)
#define RETRY_FIRST_US (2 * CLOCK_US_PER_S)
#define RETRY_LAST_US (60 * CLOCK_US_PER_S)

static int64_t doubled(int64_t us, int64_t most_us)
{
    return 2 * us < most_us ? 2 * us : most_us;
}

int64_t policy_pause_us(int64_t last_pause_us, bool is_quiet, bool only_watches)
{
    return is_quiet ? doubled(last_pause_us, only_watches ? WATCH_ROUND_US : QUIET_ROUND_US)
                    : ROUND_EVERY_US;
}

bool policy_sync_is_due(struct policy_sync *r, size_t missing, int64_t now_us)
{
    if (missing < r->missing) /* the last try was not in vain */
        *r = (struct policy_sync){0};
    r->missing = missing;
    if (missing == 0 || now_us < r->at_us)
        return false;
    r->pause_us = r->pause_us == 0 ? RETRY_FIRST_US : doubled(r->pause_us, RETRY_LAST_US);
    r->at_us = now_us + r->pause_us;
    return true;
}
