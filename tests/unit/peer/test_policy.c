/* The decisions of the search for holders, from tables. */
#include "../../support/test.h"

#include "p2pdi/common/base/random.h"

#include "../../../src/peer/discover/search_policy.h"

#define S CLOCK_US_PER_S
#define NOW (1000 * S)

/* What a search finds before a step. Something is missing, unless it is FOUND. */
enum { FOUND = 1, UNASKED = 2, FAILED = 4, MAY_ANSWER = 8, FIRST_INDEX = 16, WALLED = 32 };
/* What kind of search it is. */
enum { GET = 0, SEEKER = 1, FEW = 2, ONLY = 4, HURRIES = 8 };

static uint32_t rfcs[] = {8601, 8609};
static const struct addr holder = {.port = 4000};

static struct policy_search search_of(unsigned kind)
{
    return (struct policy_search){.can_give_up = kind & SEEKER,
                                  .has_short_firewall_timeout = kind & HURRIES,
                                  .probe_rfcs = {.items = rfcs, .count = kind & FEW ? 2 : 0},
                                  .only_peer = kind & ONLY ? &holder : NULL};
}

static struct policy_input facts_of(unsigned is)
{
    return (struct policy_input){.has_missing_rfcs = !(is & FOUND),
                                 .neighbours = {.any_unqueried = is & UNASKED,
                                                .any_failed = is & FAILED,
                                                .any_index_pending = is & FIRST_INDEX},
                                 .needs_firewalled_peer = is & WALLED,
                                 .may_failed_peer_respond = is & MAY_ANSWER};
}

/* clang-format off */
#define THEN(facts, step) {facts, POLICY_##step}
static const struct {
    const char *name;
    unsigned kind;
    struct { unsigned facts; enum policy_step step; } steps[10];
} searches[] = {
    {"nothing is missing", GET, {THEN(FOUND, END)}},
    {"another thread drops the question for an index", GET,
     {THEN(0, ASK), THEN(FIRST_INDEX, LIST), THEN(FIRST_INDEX, AWAIT), THEN(UNASKED, MORE),
      THEN(UNASKED, ASK), THEN(0, END)}},
    {"another thread gets no index", GET,
     {THEN(0, ASK), THEN(FIRST_INDEX, LIST), THEN(FIRST_INDEX, AWAIT), THEN(FAILED, LIST),
      THEN(FAILED, RETRY), THEN(0, END)}},
    {"a get asks the neighbours, then the RS", GET, {THEN(UNASKED, ASK), THEN(0, LIST), THEN(0, END)}},
    {"it asks those again that it knows", GET, {THEN(0, ASK)}},
    {"it asks all of them", GET,
     {THEN(UNASKED, ASK), THEN(UNASKED, MORE), THEN(UNASKED, ASK), THEN(UNASKED, MORE)}},
    {"also those that have just come, but the RS only once", GET,
     {THEN(0, ASK), THEN(0, LIST), THEN(UNASKED, MORE), THEN(UNASKED, ASK), THEN(0, END)}},
    {"all are asked for a short range", GET | FEW,
     {THEN(UNASKED, ASK), THEN(UNASKED, MORE), THEN(UNASKED, ASK), THEN(FOUND, END)}},
    {"a named holder is always asked, and no other", GET | ONLY,
     {THEN(0, ASK), THEN(UNASKED, END)}},
    {"one that failed gets a second try", GET,
     {THEN(0, ASK), THEN(FAILED, LIST), THEN(FAILED, RETRY), THEN(FAILED, LIST), THEN(FAILED, END)}},
    {"one that failed and left gets none", GET, {THEN(0, ASK), THEN(FAILED, LIST), THEN(0, END)}},
    {"one that may answer is waited for", GET | FEW,
     {THEN(0, ASK), THEN(FAILED, LIST), THEN(FAILED | MAY_ANSWER, RETRY), THEN(FAILED, LIST),
      THEN(FAILED | MAY_ANSWER, PAUSE), THEN(FAILED, RETRY), THEN(0, END)}},
    {"a get waits for the index that another thread asked for", GET,
     {THEN(0, ASK), THEN(0, LIST), THEN(FIRST_INDEX, AWAIT), THEN(FIRST_INDEX, AWAIT), THEN(0, END)}},
    {"a short range needs no index", GET | FEW, {THEN(0, ASK), THEN(0, LIST), THEN(FIRST_INDEX, END)}},
    {"a hurried peer with nothing new is left alone", GET | HURRIES,
     {THEN(0, ASK), THEN(0, LIST), THEN(0, UNHURRY), THEN(FAILED, END)}},
    {"one that is needed gets one more pass", GET | HURRIES,
     {THEN(0, ASK), THEN(0, LIST), THEN(0, UNHURRY), THEN(WALLED, ASK), THEN(0, LIST), THEN(WALLED, END)}},
    {"the seeker stops at the first holder", SEEKER | FEW, {THEN(0, ASK), THEN(FOUND, END)}},
    {"it asks all before it gives up", SEEKER, {THEN(0, ASK), THEN(UNASKED, MORE)}},
    {"also those that have just come", SEEKER, {THEN(0, ASK), THEN(0, LIST), THEN(UNASKED, MORE)}},
    {"also one that another thread is asking for its index, but only once", SEEKER | FEW,
     {THEN(0, ASK), THEN(0, LIST), THEN(FIRST_INDEX, RETRY), THEN(FIRST_INDEX, LIST), THEN(FIRST_INDEX, GIVE_UP)}},
    {"a slow index gets more time", SEEKER,
     {THEN(0, ASK), THEN(FAILED, LIST), THEN(FAILED, RETRY), THEN(FAILED, LIST), THEN(FAILED, GIVE_UP)}},
    {"a peer that is gone does not keep a number open", SEEKER | FEW,
     {THEN(0, ASK), THEN(FAILED, LIST), THEN(FAILED, GIVE_UP)}},
    {"one that may answer does", SEEKER | FEW,
     {THEN(0, ASK), THEN(FAILED, LIST), THEN(FAILED | MAY_ANSWER, PAUSE)}},
};
/* clang-format on */

TEST(a_search_takes_these_steps)
{
    for (size_t i = 0; i < sizeof(searches) / sizeof(searches[0]); i++) {
        struct policy_search s = search_of(searches[i].kind);
        for (size_t k = 0; searches[i].steps[k].step != POLICY_BEGIN; k++) {
            const struct policy_input facts = facts_of(searches[i].steps[k].facts);
            if (policy_next_step(&s, &facts) != searches[i].steps[k].step)
                fail_msg("%s: step %zu is %d", searches[i].name, k + 1, s.last_step);
        }
    }
}

TEST(a_step_asks_these_neighbours)
{
    static const struct {
        unsigned kind;
        enum policy_step step;
        enum peer_selector_kind whom;
        bool is_brief; /* a peer that does not begin to answer at once fails */
    } rows[] = {
        {GET, POLICY_ASK, PEER_SELECTOR_ALL, true},
        {SEEKER, POLICY_ASK, PEER_SELECTOR_ALL, true},
        {GET, POLICY_RETRY, PEER_SELECTOR_FAILED, false},
        {GET | FEW, POLICY_ASK, PEER_SELECTOR_UNHEARD, false},
        {GET | FEW, POLICY_RETRY, PEER_SELECTOR_UNHEARD, false},
        {GET | ONLY, POLICY_ASK, PEER_SELECTOR_ALL, false},
        {GET | ONLY, POLICY_RETRY, PEER_SELECTOR_ALL, false},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct policy_search s = search_of(rows[i].kind);
        s.last_step = rows[i].step;
        const struct query q = policy_make_query(&s, NOW);
        assert_int_equal(q.selector.kind, rows[i].whom);
        assert_ptr_equal(q.selector.only_peer, s.only_peer);
        assert_ptr_equal(q.probe_rfcs, rows[i].kind & FEW ? &s.probe_rfcs : NULL);
        assert_int_equal(q.limits.first_byte_deadline_us != 0, rows[i].is_brief);
    }
    assert_int_equal(policy_make_update_query(1, false, NOW).selector.max_others, 1);
    assert_true(policy_make_update_query(SIZE_MAX, false, NOW).selector.max_others < 100);
}

TEST(a_neighbour_that_failed_is_awaited_so_long)
{
    enum wait { NOT, BRIEFLY, OUTAGE, LONGER };
    static const struct {
        enum di_err outcome;
        bool was_reached, others_answer, is_online;
        enum wait wait;
    } rows[] = {
        {DI_OK, true, false, true, NOT},
        {DI_PROTOCOL, true, false, true, NOT},
        {DI_BUSY, false, true, true, LONGER},
        {DI_TIMEOUT, true, false, true, OUTAGE},
        {DI_UNREACHABLE, true, false, true, OUTAGE},
        {DI_TIMEOUT, true, true, true, BRIEFLY},
        {DI_TIMEOUT, false, false, true, NOT},
        {DI_TIMEOUT, false, false, false, OUTAGE},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const struct neighbour e = {.last_outcome = rows[i].outcome,
                                    .index_state =
                                        rows[i].was_reached ? INDEX_KNOWN : INDEX_UNKNOWN};
        int64_t others_us = rows[i].others_answer ? NOW + S : 0;
        int64_t us = policy_failed_peer_deadline_us(&e, NOW, others_us, rows[i].is_online) - NOW;
        enum wait wait = us <= 0                 ? NOT
                         : us < SCHED_OUTAGE_US  ? BRIEFLY
                         : us == SCHED_OUTAGE_US ? OUTAGE
                                                 : LONGER;
        assert_int_equal(wait, rows[i].wait);
    }
    const struct neighbour heard = {
        .last_outcome = DI_TIMEOUT, .is_user_named = true, .last_alive_us = NOW + S};
    assert_int_equal(policy_failed_peer_deadline_us(&heard, NOW, NOW + 2 * S, true),
                     NOW + S + SCHED_OUTAGE_US);
}

TEST(only_the_first_documents_wait_for_a_slow_neighbour)
{
    assert_int_equal(policy_vote_deadline_us(NOW, NOW + S, NOW + S), NOW + 4 * S);
    assert_true(policy_vote_deadline_us(NOW, NOW + S, NOW + 6 * S) < NOW + 6 * S);
    /* A neighbour that comes later than the holder gets its moment, too. */
    assert_true(policy_vote_deadline_us(NOW, NOW - 60 * S, NOW) > NOW);
}

TEST(an_index_counts_until_its_peer_leaves)
{
    static const struct {
        enum index_event event;
        bool has_told, is_being_asked;
    } life[] = {
        {INDEX_ON_ASK, false, true},       {INDEX_ON_NO_RESPONSE, false, false},
        {INDEX_ON_ASK, false, true},       {INDEX_ON_RESPONSE, true, false},
        {INDEX_ON_ASK, true, true},        {INDEX_ON_NO_RESPONSE, true, false},
        {INDEX_ON_ASK, true, true},        {INDEX_ON_LEAVE, false, true},
        {INDEX_ON_RESPONSE, false, false}, {INDEX_ON_ASK, false, true},
        {INDEX_ON_RESPONSE, true, false},  {INDEX_ON_LEAVE, false, false},
    };
    struct neighbour e = {0};
    for (size_t i = 0; i < sizeof(life) / sizeof(life[0]); i++) {
        e.index_state = policy_next_index_state(e.index_state, life[i].event);
        assert_int_equal(neighbour_has_responded(&e), life[i].has_told);
        assert_int_equal(neighbour_is_being_queried(&e), life[i].is_being_asked);
    }
}

TEST(pauses_grow_while_nothing_happens)
{
    struct sync_backoff sync = {0};
    assert_int_equal(policy_round_pause_us(2 * S, true, false), 4 * S);
    assert_int_equal(policy_round_pause_us(8 * S, false, false), ROUND_EVERY_US);
    assert_true(policy_round_pause_us(NOW, true, false) < policy_round_pause_us(NOW, true, true));

    assert_false(policy_is_sync_retry_due(&sync, 0, 0, NOW));
    assert_true(policy_is_sync_retry_due(&sync, 3, 0, NOW));
    int64_t first_us = sync.pause_us;
    assert_false(policy_is_sync_retry_due(&sync, 3, 0, NOW + first_us - 1));
    assert_true(policy_is_sync_retry_due(&sync, 3, 0, NOW + first_us));
    assert_int_equal(sync.pause_us, 2 * first_us);
    assert_false(policy_is_sync_retry_due(&sync, 2, 0, NOW + first_us)); /* one is only listed */
    assert_true(policy_is_sync_retry_due(&sync, 2, 1, NOW + first_us));  /* one has come */
}

/* ---- partners -------------------------------------------------------------------------------- */

#define CLASS 40
#define ODD 7 /* the peer that differs from the others */
enum oddity { HAS_FAILED, IS_FIRST_HOLDER, IS_BEHIND, ODDITIES };

/* Peer `self` hears of the others one by one. Adds 1 to polled[id] for each of its partners then. */
static void choose_in_class(uint32_t self, enum oddity odd, struct prng *prng, unsigned *polled)
{
    struct neighbour all[CLASS + 1] = {0}, *table = NULL;

    for (uint32_t id = 1; id <= CLASS; id++) {
        all[id] = (struct neighbour){
            .addr = holder,
            .row.peer_id = id,
            .is_listed = id != self,
            .poll_rank = (uint32_t)prng_next(prng),
            .last_outcome = id == ODD && odd == HAS_FAILED ? DI_TIMEOUT : DI_OK,
            .first_index_row_count = id == ODD && odd == IS_FIRST_HOLDER ? 600 : id % 3,
            .is_lagging = id == ODD && odd == IS_BEHIND,
            .hh.next = table};
        table = &all[id];
        policy_choose_partners(table, self, 100);
    }
    for (uint32_t id = 1; id <= CLASS; id++)
        polled[id] += all[id].is_partner;
}

TEST(all_peers_of_a_class_are_polled_by_equally_many)
{
    struct prng prng;

    prng_seed(&prng, 1);
    for (enum oddity odd = 0; odd < ODDITIES; odd++) {
        unsigned polled[CLASS + 1] = {0};

        for (uint32_t self = 1; self <= CLASS; self++)
            if (self != ODD)
                choose_in_class(self, odd, &prng, polled);
        assert_in_range(polled[1], 2, CLASS / 4);
        assert_int_equal(polled[ODD], odd == HAS_FAILED ? 0 : 1);
        for (uint32_t id = 1; id <= CLASS; id++)
            assert_true(id == ODD || polled[id] == polled[1]);
    }
}

TEST(a_peer_of_the_smallest_class_polls_three_receivers_and_at_most_the_first_holder)
{
    struct neighbour all[7], *table = NULL;
    unsigned partners = 0;

    for (uint32_t i = 0; i < 7; i++) {
        all[i] = (struct neighbour){.addr = holder,
                                    .row.peer_id = i + 1,
                                    .is_listed = true,
                                    .first_index_row_count = i == 0 ? 600 : 0,
                                    .hh.next = table};
        table = &all[i];
    }
    policy_choose_partners(table, 8, 100);
    for (size_t i = 1; i < 7; i++)
        partners += all[i].is_partner;
    assert_int_equal(partners, 3);
}

TEST(a_neighbour_is_behind_only_in_a_download_that_is_well_under_way)
{
    assert_true(policy_is_lagging(60, 300));
    assert_false(policy_is_lagging(200, 300));
    assert_false(policy_is_lagging(0, 5));
    assert_false(policy_is_lagging(0, NO_DOWNLOAD));
}

TEST(peers_without_an_id_do_not_all_poll_the_same)
{
    unsigned polled[CLASS + 1] = {0};
    struct prng prng;

    prng_seed(&prng, 1);
    for (unsigned i = 0; i < CLASS; i++)
        choose_in_class(0, HAS_FAILED, &prng, polled);
    for (uint32_t id = 1; id <= CLASS; id++)
        assert_true(polled[id] <= CLASS / 2);
}
