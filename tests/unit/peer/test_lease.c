/*
 * Plays every order of up to three events against the state machine of a registration, with a
 * model of the server and of the thread that sends the requests.
 */
#include "../../support/test.h"

#include "../../../src/peer/join/lease.h"

#include "p2pdi/common/base/minmax.h"

#include <stdio.h>

#define SECOND CLOCK_US_PER_S
#define TTL_S 7200
#define EVENTS_MAX 3
/* Far below the TTL, so that the regular renewal cannot hide a request that was forgotten. */
#define SETTLE_US (90 * SECOND)
#define POLL_US (SECOND / 4) /* shorter than any delay that a PQUERY could postpone */
#define REQUESTS_MAX 40      /* more than this is a loop without a backoff */

#define EVENT_MAP(X)                                                                               \
    X(NO_EVENT)                                                                                    \
    X(USER_REGISTERS)                                                                              \
    X(USER_GETS) /* registers only if that is necessary */                                         \
    X(USER_RENEWS)                                                                                 \
    X(USER_LEAVES)                                                                                 \
    X(ADDRESS_CHANGES)                                                                             \
    X(ADDRESS_RETURNS)                                                                             \
    X(SLEEP_OUTLASTS_TTL)                                                                          \
    X(LIBRARY_CHANGES)                                                                             \
    X(PQUERY)       /* a response at once, or silence */                                           \
    X(OLD_PQUERY)   /* the response to a PQUERY from before the previous event */                  \
    X(SERVER_STOPS) /* it keeps its records */                                                     \
    X(SERVER_FORGETS)

/* What the thread does between two events. */
#define GAP_MAP(X)                                                                                 \
    X(NOTHING)                                                                                     \
    X(SENDS)          /* the server applies the next request; its response stays in flight */      \
    X(RECEIVES)       /* that response arrives */                                                  \
    X(LOSES_RESPONSE) /* that response is lost */

#define X(name) name,
enum event { EVENT_MAP(X) EVENT_COUNT };
enum gap { GAP_MAP(X) GAP_COUNT };
#undef X
#define X(name) #name,
static const char *const event_names[] = {EVENT_MAP(X)}, *const gap_names[] = {GAP_MAP(X)};
#undef X

struct record {
    bool is_active;
    struct addr addr;
    unsigned library_version;
};

struct model {
    struct lease lease;
    int64_t now_us;

    /* The machine and its user. */
    bool is_wanted, has_ever_wanted;
    struct addr addr;
    unsigned library_version;
    struct {
        uint32_t ttl_s;
        int64_t asked_us;
    } old_pquery;

    /* The server. Each restart closes the tether. */
    bool is_server_up;
    unsigned server_run;
    struct record record;

    /* The thread. */
    bool is_in_flight, is_answered, was_active, has_tether;
    struct lease_request request;
    unsigned request_run, request_count;
};

static struct addr address(unsigned host)
{
    char text[ADDR_TEXT_SIZE];
    struct addr a;

    (void)snprintf(text, sizeof(text), "192.0.2.%u:4000", host);
    assert_true(addr_parse(slice_of(text), &a));
    return a;
}

/* ---- the thread and the server --------------------------------------------------------------- */

/* Like a real server, this one takes a peer's address only from a REGISTER. */
static void apply_request(struct model *m)
{
    const enum lease_method method = m->request.method;

    m->was_active = m->record.is_active;
    if (method == LEASE_REGISTER || (method == LEASE_KEEP_ALIVE && !m->was_active))
        m->record = (struct record){.is_active = true, .addr = m->addr};
    else if (method == LEASE_KEEP_ALIVE)
        m->record.library_version = m->library_version;
    else if (method == LEASE_LEAVE)
        m->record.is_active = false;
}

/* Sends the next request if it is due by until_us. Returns whether a request is in flight. */
static bool send_request(struct model *m, int64_t until_us)
{
    if (m->is_in_flight)
        return true;
    if (m->has_tether && m->is_wanted && m->request_run != m->server_run)
        lease_on_tether_lost(&m->lease, false, m->now_us);
    m->has_tether = m->has_tether && m->is_wanted && m->request_run == m->server_run;
    if (lease_due_us(&m->lease) > until_us)
        return false;
    m->now_us = DI_MAX(m->now_us, lease_due_us(&m->lease)) + 1;
    m->request = lease_begin_request(&m->lease, &m->addr, m->now_us);
    assert_true(m->is_wanted || m->request.method == LEASE_NOTHING ||
                m->request.method == LEASE_LEAVE);
    m->is_in_flight = true;
    m->is_answered = m->is_server_up;
    m->request_count++;
    if (m->request.method != LEASE_NOTHING) {
        m->has_tether = false;
        m->request_run = m->server_run;
    }
    if (m->is_answered)
        apply_request(m);
    return true;
}

/* Reports the response as rs_request.c does. A KEEP-ALIVE that gets 404 registers again. */
static void end_request(struct model *m)
{
    const enum lease_method method = m->request.method;
    const bool is_inactive = method == LEASE_KEEP_ALIVE && !m->was_active;
    enum di_err err = DI_OK;

    m->now_us++;
    m->is_in_flight = false;
    if (method != LEASE_NOTHING && !m->is_answered) {
        lease_on_silence(&m->lease, m->now_us);
        err = DI_TIMEOUT;
    } else if (method == LEASE_KEEP_ALIVE && !is_inactive) {
        m->has_tether = true;
        (void)lease_on_ttl(&m->lease, TTL_S, 0, m->now_us);
    } else {
        if (method == LEASE_LEAVE || is_inactive)
            lease_on_unlisted(&m->lease);
        if (method == LEASE_REGISTER || is_inactive)
            lease_on_registered(&m->lease, TTL_S, m->now_us);
    }
    (void)lease_end_request(&m->lease, &m->request, err, false, m->now_us);
}

static void play_gap(struct model *m, enum gap gap)
{
    if (gap == NOTHING || !send_request(m, m->now_us + SETTLE_US) || gap == SENDS)
        return;
    if (gap == LOSES_RESPONSE)
        m->is_answered = false;
    end_request(m);
}

/* ---- the events ------------------------------------------------------------------------------ */

static void ask_for(struct model *m, bool is_wanted, enum lease_target target)
{
    m->is_wanted = is_wanted;
    m->has_ever_wanted = m->has_ever_wanted || is_wanted;
    lease_on_user_choice(&m->lease, is_wanted);
    lease_on_caller(&m->lease, target);
}

/* A cancelled request may still get its response; LOSES_RESPONSE plays the other outcome. */
static void change_network(struct model *m, struct addr addr, bool woke)
{
    m->addr = addr;
    (void)lease_on_network_changed(&m->lease, &addr, woke, m->now_us);
}

static void query_peers(struct model *m)
{
    if (m->is_server_up)
        (void)lease_on_ttl(&m->lease, m->record.is_active ? TTL_S : 0, m->now_us, m->now_us);
    else
        lease_on_silence(&m->lease, m->now_us);
}

static void play_event(struct model *m, enum event event, unsigned position)
{
    m->now_us++;
    if (event == OLD_PQUERY)
        (void)lease_on_ttl(&m->lease, m->old_pquery.ttl_s, m->old_pquery.asked_us, m->now_us);
    m->old_pquery.ttl_s = m->record.is_active ? TTL_S : 0;
    m->old_pquery.asked_us = m->now_us;
    switch (event) {
    case USER_REGISTERS:
        ask_for(m, true, TARGET_REREGISTER);
        break;
    case USER_GETS:
    case USER_LEAVES:
        ask_for(m, event == USER_GETS, TARGET_LISTED);
        break;
    case USER_RENEWS:
        if (m->is_wanted)
            ask_for(m, true, TARGET_RENEWED);
        break;
    case ADDRESS_CHANGES:
    case ADDRESS_RETURNS:
        change_network(m, address(event == ADDRESS_RETURNS ? 1 : 2 + position), false);
        break;
    case SLEEP_OUTLASTS_TTL:
        m->record.is_active = false;
        change_network(m, m->addr, true);
        break;
    case LIBRARY_CHANGES:
        m->library_version++;
        lease_on_update(&m->lease, m->now_us + 2 * SECOND);
        break;
    case PQUERY:
        query_peers(m);
        break;
    case SERVER_STOPS:
    case SERVER_FORGETS:
        m->server_run++;
        m->is_server_up = event == SERVER_FORGETS;
        m->record.is_active = m->record.is_active && event == SERVER_STOPS;
        break;
    default:
        break;
    }
}

/* ---- the orders ------------------------------------------------------------------------------ */

/* Lets the server respond to everything. Meanwhile, a busy peer keeps asking for the peer list. */
static void settle(struct model *m, bool is_busy)
{
    const int64_t end_us = m->now_us + SETTLE_US;

    m->is_server_up = true;
    while (m->now_us < end_us && m->request_count <= REQUESTS_MAX) {
        const int64_t until_us = is_busy ? m->now_us + POLL_US : end_us;

        if (send_request(m, until_us)) {
            end_request(m);
            continue;
        }
        m->now_us = until_us;
        if (is_busy)
            query_peers(m);
    }
}

/* Returns what is wrong with the state that the model has settled in, or NULL. */
static const char *find_fault(const struct model *m)
{
    if (m->request_count > REQUESTS_MAX)
        return "the requests do not end";
    if (!m->has_ever_wanted && m->record.is_active)
        return "the peer has registered unasked";
    if (!m->is_wanted)
        return lease_due_us(&m->lease) == INT64_MAX ? NULL : "a request is planned after leaving";
    if (!m->record.is_active || !m->lease.is_registered)
        return "the peer is not registered";
    if (!addr_equal(&m->record.addr, &m->addr))
        return "the server lists an old address";
    if (m->record.library_version != m->library_version)
        return "the server has missed a change of the library";
    if (!m->has_tether)
        return "the peer has no tether";
    if (lease_due_us(&m->lease) >= m->lease.renewed_at_us + TTL_S * SECOND / 2)
        return "no renewal is planned";
    return NULL;
}

/* Each digit of `order` is an event and the gap after it. */
static void play_order(const struct model *start, unsigned order, bool is_busy)
{
    struct model m = *start;
    const unsigned base = (unsigned)EVENT_COUNT * GAP_COUNT;

    for (unsigned i = 0, rest = order; i < EVENTS_MAX; i++, rest /= base) {
        play_event(&m, (enum event)(rest % base / GAP_COUNT), i);
        play_gap(&m, (enum gap)(rest % GAP_COUNT));
    }
    settle(&m, is_busy);
    const char *fault = find_fault(&m);

    if (fault == NULL)
        return;
    for (unsigned i = 0, rest = order; i < EVENTS_MAX; i++, rest /= base)
        printf("%s, %s\n", event_names[rest % base / GAP_COUNT], gap_names[rest % GAP_COUNT]);
    fail_msg("%s%s", fault, is_busy ? " while PQUERY is repeated" : "");
}

static void play_all_orders(const struct model *start)
{
    unsigned count = 1;

    for (unsigned i = 0; i < EVENTS_MAX; i++)
        count *= (unsigned)EVENT_COUNT * GAP_COUNT;
    for (unsigned order = 0; order < count; order++) {
        play_order(start, order, false);
        play_order(start, order, true);
    }
}

static struct model manual_peer(void)
{
    struct model m = {.now_us = SECOND, .addr = address(1), .is_server_up = true};

    lease_init(&m.lease, 1);
    return m;
}

TEST(a_manual_peer_ends_up_registered_exactly_if_its_user_wants_it)
{
    const struct model m = manual_peer();

    play_all_orders(&m);
}

TEST(a_registered_peer_stays_listed_under_its_current_address_until_it_leaves)
{
    struct model m = manual_peer();

    ask_for(&m, true, TARGET_LISTED);
    settle(&m, false);
    play_all_orders(&m);
}
