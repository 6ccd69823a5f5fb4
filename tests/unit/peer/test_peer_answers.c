/* How a peer deals with wrong and unusual answers, of the registration server and of holders. */
/* ld: -Wl,--wrap=prng_below */
#include "../../support/test.h"

#include "../canned.h"
#include "../peer_world.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/random.h"
#include "p2pdi/peer/join/registrar.h"

#include <stdio.h>
#include <string.h>

#define HOUR_US (3600 * CLOCK_US_PER_S) /* a test that waits so long fails */

static struct canned rs, holder;
static struct node node;

uint64_t __real_prng_below(struct prng *r, uint64_t bound);
uint64_t __wrap_prng_below(struct prng *r, uint64_t bound);

/* Puts off the KEEP-ALIVE for the tether. It would take an answer that is meant for the test's request. */
uint64_t __wrap_prng_below(struct prng *r, uint64_t bound)
{
    return bound == REGISTRAR_TETHER_US ? HOUR_US : __real_prng_below(r, bound);
}

static int start(void **state)
{
    (void)state;
    canned_start(&rs);
    canned_start(&holder);
    canned_say(&rs, WIRE_REGISTER, REGISTERED, NULL);
    canned_say(&rs, WIRE_LEAVE, OK, NULL);
    canned_say(&rs, WIRE_PQUERY, NOBODY, NULL);
    world.rs_addr = rs.addr;
    node_init(&node, "a");
    node_start(&node, &world);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    node_fini(&node);
    canned_stop(&holder);
    canned_stop(&rs);
    return 0;
}

static enum di_err enrol(void)
{
    return peer_register(node.peer, WORLD_WAIT_US);
}

static struct peer_status status(void)
{
    struct peer_status s;
    peer_status(node.peer, &s);
    return s;
}

#define ANSWER_TEST(f) TEST_WITH(f, start, stop)

/* ---- the registration server ----------------------------------------------------------------- */

#define BUSY P "503 Service Unavailable" E

ANSWER_TEST(a_busy_server_is_asked_again_when_it_says_or_after_a_second)
{
    static const struct {
        const char *answer;
        int64_t wait_us;
    } cases[] = {
        {BUSY "Retry-After: 2" E E, 2 * CLOCK_US_PER_S},
        {BUSY "Retry-After: 0" E E, CLOCK_US_PER_S},
        {BUSY E, CLOCK_US_PER_S},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        canned_say(&rs, WIRE_REGISTER, cases[i].answer, REGISTERED);
        int64_t begin_us = clock_mono_us();
        assert_int_equal(enrol(), DI_OK);
        assert_true(clock_mono_us() - begin_us >= cases[i].wait_us);
        assert_int_equal(rs.asked[WIRE_REGISTER], 2);
    }
    /* That would be too late for the caller, which hears of it at once. */
    canned_say(&rs, WIRE_KEEP_ALIVE, P "429 Too Many Requests" E "Retry-After: 3600" E E, NULL);
    assert_int_equal(peer_keepalive(node.peer, HOUR_US / 2), DI_BUSY);
    assert_int_equal(rs.asked[WIRE_KEEP_ALIVE], 1);
}

/* The server has lost its records and cannot register the peer yet. The peer tries again by itself, and soon. */
ANSWER_TEST(a_peer_that_the_server_forgot_registers_again)
{
    for (size_t i = 0; i < 3; i++) {
        canned_say(&rs, WIRE_REGISTER, REGISTERED, NULL);
        assert_int_equal(enrol(), DI_OK);
        canned_say(&rs, WIRE_REGISTER, FAILURE, REGISTERED);
        canned_say(&rs, WIRE_PQUERY, UNKNOWN, NOBODY);
        canned_say(&rs, WIRE_KEEP_ALIVE, i == 1 ? UNKNOWN : P "404 Not Found" E E, NULL);
        enum di_err err = i == 0 ? peer_pquery(node.peer, WORLD_WAIT_US)
                                 : peer_keepalive(node.peer, WORLD_WAIT_US);
        /* The query goes on without a cookie, unless it was the one that tried to register. */
        assert_true(err == DI_REMOTE || (err == DI_OK) == (i == 0));
        canned_wait(&rs, WIRE_REGISTER, 2);
        WAIT_UNTIL(peer_is_registered(node.peer));
    }
}

/* ---- several threads that need the server ---- */

struct aside {
    struct thread thread;
    enum di_err (*call)(struct peer *p, int64_t patience_us);
    enum di_err err;
};

static void run_aside(void *arg)
{
    struct aside *a = arg;
    a->err = a->call(node.peer, WORLD_WAIT_US);
}

/* Calls it in another thread, and waits until the server has the request. */
static void call_aside(struct aside *a, enum di_err (*call)(struct peer *p, int64_t patience_us),
                       enum wire_method method)
{
    *a = (struct aside){.call = call};
    assert_int_equal(thread_start(&a->thread, "aside", run_aside, a), DI_OK);
    canned_wait(&rs, method, 1);
}

ANSWER_TEST(a_peer_that_left_is_not_registered_again_by_a_late_answer)
{
    struct aside keeper, asker;
    assert_int_equal(enrol(), DI_OK);
    canned_say(&rs, WIRE_REGISTER, REGISTERED, NULL);
    canned_say(&rs, WIRE_PQUERY, UNKNOWN, NOBODY);
    /* This keeps the registrar busy, so that the others have to wait. */
    canned_say(&rs, WIRE_KEEP_ALIVE, BUSY "Retry-After: 1" E E, NULL);
    call_aside(&keeper, peer_keepalive, WIRE_KEEP_ALIVE);
    call_aside(&asker, peer_pquery, WIRE_PQUERY);
    WAIT_UNTIL(!peer_is_registered(node.peer));
    assert_int_equal(peer_leave(node.peer, 1000), DI_TIMEOUT);
    canned_say(&rs, WIRE_KEEP_ALIVE, OK, NULL);
    assert_int_equal(peer_leave(node.peer, WORLD_WAIT_US), DI_OK);
    thread_join(&asker.thread);
    thread_join(&keeper.thread);
    assert_int_equal(rs.asked[WIRE_REGISTER], 0);
    assert_false(peer_is_registered(node.peer));
}

ANSWER_TEST(a_get_uses_the_registration_of_another_thread)
{
    struct aside other;
    canned_say(&rs, WIRE_REGISTER, BUSY "Retry-After: 1" E E, REGISTERED);
    canned_say(&rs, WIRE_KEEP_ALIVE, OK, NULL);
    call_aside(&other, peer_register, WIRE_REGISTER);
    assert_int_equal(node_get(&node, 8609, NULL).no_holder_count, 1);
    assert_true(peer_is_registered(node.peer));
    assert_int_equal(node_seen(&node, PEER_EV_ERROR, 0, NULL), 0);
    thread_join(&other.thread);
    assert_int_equal(other.err, DI_OK);
    assert_int_equal(rs.asked[WIRE_REGISTER], 2);
}

static enum di_err register_for_an_hour(struct peer *p, int64_t timeout_us)
{
    (void)timeout_us;
    return peer_register(p, HOUR_US);
}

ANSWER_TEST(a_thread_that_waits_for_another_one_keeps_its_deadline)
{
    struct aside other;
    canned_say(&rs, WIRE_REGISTER, BUSY "Retry-After: 1800" E E, REGISTERED);
    call_aside(&other, register_for_an_hour, WIRE_REGISTER);
    assert_int_equal(peer_leave(node.peer, 1000), DI_TIMEOUT);
    assert_int_equal(peer_register(node.peer, 1000), DI_TIMEOUT);
    assert_int_equal(rs.asked[WIRE_LEAVE], 0);
    assert_int_equal(rs.asked[WIRE_REGISTER], 1);
    /* A peer that stops does not wait for a busy server. */
    peer_cancel(node.peer);
    assert_int_equal(peer_register(node.peer, WORLD_WAIT_US), DI_CANCELLED);
    thread_join(&other.thread);
    assert_int_equal(other.err, DI_CANCELLED);
}

/* ---- wrong answers of the server ---- */

ANSWER_TEST(an_incomplete_answer_is_no_registration)
{
    static const char *const answers[] = {
        OK,
        P "200 OK" E "Cookie: 76" E "TTL: 7200" E E,
        P "200 OK" E "Cookie: 76" E "Peer: 3" E E,
        P "200 OK" E "Peer: 3" E "TTL: 7200" E E,
        P "404 Not Found" E E,
        UNKNOWN,
        "HTTP/1.1 200 OK" E E,
        "SSH-2.0-OpenSSH_9.2" E E,
        P "200 OK" E "Content-Length: 1" E "Content-Length: 1" E E,
        P "200 OK" E "Content-Length: 99999999999" E E,
    };
    struct seen ev;
    for (size_t i = 0; i < sizeof(answers) / sizeof(answers[0]); i++) {
        canned_say(&rs, WIRE_REGISTER, answers[i], NULL);
        if (enrol() != DI_PROTOCOL)
            fail_msg("believed: %s", answers[i]);
        assert_false(peer_is_registered(node.peer));
        assert_int_equal(node_seen(&node, PEER_EV_ERROR, 0, &ev), i + 1);
        assert_non_null(strstr(ev.what, "registration failed"));
    }
    canned_say(&rs, WIRE_REGISTER, NULL, NULL);
    assert_int_equal(enrol(), DI_CLOSED);
}

ANSWER_TEST(the_server_tells_a_peer_whether_it_can_be_reached)
{
    canned_say(&rs, WIRE_REGISTER,
               P "200 OK" E "Cookie: 76" E "Peer: 3" E "TTL: 7200" E "Reachable: no" E E,
               P "200 OK" E "Cookie: 76" E "Peer: 3" E "TTL: 7200" E "Reachable: yes" E E);
    assert_int_equal(enrol(), DI_OK);
    assert_int_equal(status().reachable, WIRE_REACHABLE_NO);
    assert_int_equal(enrol(), DI_OK);
    assert_int_equal(status().reachable, WIRE_REACHABLE_YES);
}

ANSWER_TEST(a_peer_with_an_unknown_cookie_registers_once_without_it)
{
    uint64_t cookie = 0;
    assert_int_equal(enrol(), DI_OK);
    canned_say(&rs, WIRE_REGISTER, UNKNOWN, REGISTERED);
    assert_int_equal(enrol(), DI_OK);
    assert_int_equal(rs.asked[WIRE_REGISTER], 2);
    assert_true(node_cookie(&node) != 0);
    canned_say(&rs, WIRE_REGISTER, UNKNOWN, NULL);
    assert_int_equal(enrol(), DI_PROTOCOL);
    assert_int_equal(rs.asked[WIRE_REGISTER], 2);
    assert_int_equal(state_cookie_load(&node.state, 0, &cookie), DI_NOT_FOUND);
}

ANSWER_TEST(a_renewal_registers_again_if_the_record_is_gone)
{
    assert_int_equal(enrol(), DI_OK);
    canned_say(&rs, WIRE_KEEP_ALIVE, P "200 OK" E "TTL: 600" E E, OK);
    assert_int_equal(peer_keepalive(node.peer, WORLD_WAIT_US), DI_OK);
    assert_in_range(status().ttl_s, 500, 600);
    assert_int_equal(peer_keepalive(node.peer, WORLD_WAIT_US), DI_OK);
    assert_in_range(status().ttl_s, 7100, 7200); /* the answer may leave it out */
    canned_say(&rs, WIRE_REGISTER, REGISTERED, NULL);
    canned_say(&rs, WIRE_KEEP_ALIVE, P "404 Not Found" E E, UNKNOWN);
    assert_int_equal(peer_keepalive(node.peer, WORLD_WAIT_US), DI_OK);
    assert_int_equal(peer_keepalive(node.peer, WORLD_WAIT_US), DI_OK);
    assert_int_equal(rs.asked[WIRE_REGISTER], 2);
    canned_say(&rs, WIRE_KEEP_ALIVE, FAILURE, NULL);
    assert_int_equal(peer_keepalive(node.peer, WORLD_WAIT_US), DI_REMOTE);
}

ANSWER_TEST(a_peer_that_the_server_does_not_know_has_left)
{
    assert_int_equal(enrol(), DI_OK);
    canned_say(&rs, WIRE_LEAVE, FAILURE, UNKNOWN);
    assert_int_equal(peer_leave(node.peer, WORLD_WAIT_US), DI_REMOTE);
    assert_true(peer_is_registered(node.peer));
    assert_int_equal(peer_leave(node.peer, WORLD_WAIT_US), DI_OK);
    assert_false(peer_is_registered(node.peer));
}

ANSWER_TEST(a_wrong_peer_list_is_refused)
{
    static const struct {
        const char *answer;
        enum di_err err;
    } cases[] = {
        {NOBODY, DI_OK},
        {P "204 No Active Peers" E "Active-Peers: 0" E E, DI_OK},
        {P "204 No Active Peers" E "Index-Version: "
           "a.12345678901234567890123456789012345678901234567890123456789012345678901234567890" E E,
         DI_OK},
        {P "200 OK" E "Index-Version: a.2" E "Active-Peers: 1" E "Content-Length: 5" E E "hello",
         DI_PROTOCOL},
        {P "200 OK" E "Index-Version: a.2" E "Active-Peers: 0" E
           "Content-Length: 70" E E PEERS_HEADER,
         DI_OK},
        {P "304 Not Modified" E "Index-Version: a.2" E E, DI_OK},
        {P "404 Not Found" E E, DI_PROTOCOL},
        {FAILURE, DI_REMOTE},
    };
    assert_int_equal(sizeof(PEERS_HEADER) - 1, 70);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        canned_say(&rs, WIRE_PQUERY, cases[i].answer, NULL);
        if (peer_pquery(node.peer, WORLD_WAIT_US) != cases[i].err)
            fail_msg("not as expected: %s", cases[i].answer);
    }
}

/* ---- a holder -------------------------------------------------------------------------------- */

#define SHA "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define OTHER "fedcba9876543210fedcba9876543210fedcba9876543210fedcba9876543210"
#define HAS P "200 OK" E "SHA-256: " SHA E

#define INDEX_HEADER "RFC\tTitle\tHostname\tPort\tTTL\tSize\tSHA-256\n"

/* The holder offers RFC 8609, 5 bytes long. */
static void offer(const char *sha)
{
    static char index[400];
    char fresh[400], rows[200];
    int n = snprintf(rows, sizeof(rows), INDEX_HEADER "8609\tT\t127.0.0.1\t%u\t7200\t5\t%s\n",
                     holder.addr.port, sha);
    snprintf(fresh, sizeof(fresh),
             P "200 OK" E "Index-Version: b.1" E "Content-Length: %d" E E "%s", n, rows);
    /* The holder may still be sending the last answer: write to the buffer only if it is another one. */
    if (strcmp(fresh, index) != 0)
        memcpy(index, fresh, sizeof(index));
    canned_say(&holder, WIRE_GET_INDEX, index, NULL);
}

ANSWER_TEST(a_failed_download_says_what_the_holder_answered)
{
    static const struct {
        const char *answer;
        enum sched_why why;
    } cases[] = {
        {P "404 Not Found" E "Content-Length: 4" E E "not\n", SCHED_NOT_FOUND},
        {P "409 Conflict" E E, SCHED_CHANGED},
        {P "416 Range Not Satisfiable" E E, SCHED_CHANGED},
        {P "200 OK" E "SHA-256: " OTHER E "Content-Length: 5" E E "hello", SCHED_CHANGED},
        {FAILURE, SCHED_REMOTE},
        {P "200 OK" E "Content-Length: 5" E E "hello", SCHED_PROTOCOL},
        {HAS E, SCHED_PROTOCOL},
        {HAS "Content-Length: 6" E E "hello!", SCHED_PROTOCOL},
        {HAS "Content-Length: 5" E "Content-Encoding: gzip" E E "hello", SCHED_PROTOCOL},
        {P "206 Partial Content" E "SHA-256: " SHA E "Content-Range: bytes 1-4/5" E
           "Content-Length: 4" E E "ello",
         SCHED_PROTOCOL},
        {P "206 Partial Content" E "SHA-256: " SHA E "Content-Range: bytes 0-4/6" E
           "Content-Length: 5" E E "hello",
         SCHED_PROTOCOL},
        {P "206 Partial Content" E "SHA-256: " SHA E "Content-Range: bytes 0-3/5" E
           "Content-Length: 4" E E "hell",
         SCHED_PROTOCOL},
        {P "206 Partial Content" E "SHA-256: " SHA E "Content-Length: 5" E E "hello",
         SCHED_PROTOCOL},
        {P "206 Partial Content" E "SHA-256: " SHA E "Content-Range: bytes 0-4/5" E
           "Content-Length: 5" E "Content-Encoding: zstd" E E "hello",
         SCHED_PROTOCOL},
        {HAS "Content-Length: 99999" E "Content-Encoding: zstd" E E "hello", SCHED_PROTOCOL},
        {HAS "Content-Length: 5" E "Content-Encoding: zstd" E E "hello", SCHED_PROTOCOL},
        {P "404 Not Found" E "Content-Length: 99999" E E "not", SCHED_NOT_FOUND},
        {"nothing of ours" E E, SCHED_PROTOCOL},
        {NULL, SCHED_CLOSED},
        {HAS "Content-Length: 5" E E "hello", SCHED_MISMATCH},
    };
    offer(SHA);
    assert_int_equal(enrol(), DI_OK);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct seen ev;
        assert_int_equal(peer_rfcquery(node.peer, &holder.addr, WORLD_WAIT_US), DI_OK);
        canned_say(&holder, WIRE_GET_RFC, cases[i].answer, NULL);
        struct peer_result result = node_get(&node, 8609, &holder.addr);
        assert_int_equal(result.done_count, 0);
        assert_int_equal(result.failed_count, 1);
        assert_int_equal(node_seen(&node, PEER_EV_FAILED, 8609, &ev), i + 1);
        assert_int_equal(ev.ev.count, 1);
        if (ev.tried[0].why != cases[i].why)
            fail_msg("%s: %s", cases[i].answer == NULL ? "closed" : cases[i].answer,
                     sched_why_text(ev.tried[0].why));
        assert_int_equal(result.mismatch_count, cases[i].why == SCHED_MISMATCH);
    }
}

ANSWER_TEST(a_busy_holder_is_asked_again)
{
#define HELLO "2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824"
    static const char *const answers[] = {
        P "503 Service Unavailable" E "Retry-After: 0" E E,
        P "503 Service Unavailable" E E,
        P "429 Too Many Requests" E "Retry-After: 1" E E,
        P "302 Found" E E,
    };
    for (size_t i = 0; i < sizeof(answers) / sizeof(answers[0]); i++) {
        offer(HELLO);
        assert_int_equal(enrol(), DI_OK);
        assert_int_equal(peer_rfcquery(node.peer, &holder.addr, WORLD_WAIT_US), DI_OK);
        canned_say(&holder, WIRE_GET_RFC, answers[i],
                   P "200 OK" E "SHA-256: " HELLO E "Content-Length: 5" E E "hello");
        if (node_get(&node, 8609, &holder.addr).done_count != 1)
            fail_msg("not asked again after: %s", answers[i]);
        assert_int_equal(holder.asked[WIRE_GET_RFC], 2);
        (void)stop(state);
        (void)start(state);
    }
}

ANSWER_TEST(many_documents_are_looked_up_one_by_one_only_if_the_index_is_long)
{
    static const struct {
        const char *index;
        bool is_long;
    } cases[] = {
        {P "200 OK" E "Index-Version: b.1" E "Content-Length: 41" E E INDEX_HEADER, false},
        {P "416 Range Not Satisfiable" E E, true},
        /* An older peer ignores Limit. Its rows never come. */
        {P "200 OK" E "Index-Version: b.1" E "Content-Length: 500000" E E INDEX_HEADER, true},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct get_request what = {.ranges = &(struct rfc_range){8601, 8620},
                                         .range_count = 1,
                                         .has_from = true,
                                         .from = holder.addr};
        struct peer_result result;
        canned_say(&holder, WIRE_GET_INDEX, cases[i].index, NULL);
        assert_int_equal(peer_get(node.peer, &what, &result), DI_OK);
        assert_int_equal(result.silent_peer_count, 0);
        assert_true(holder.asked[WIRE_GET_INDEX] >= 1);
        assert_int_equal(holder.looks > 0, cases[i].is_long);
        (void)stop(state);
        (void)start(state);
    }
}

ANSWER_TEST(a_wrong_index_is_refused)
{
    static const struct {
        const char *answer;
        enum di_err err;
    } cases[] = {
        {P "304 Not Modified" E "Index-Version: b.1" E E, DI_PROTOCOL}, /* nothing was known */
        {P "200 OK" E "Content-Length: 3" E E "RFC", DI_PROTOCOL},
        {P "200 OK" E "Content-Length: 3" E "Content-Encoding: zstd" E E "RFC", DI_PROTOCOL},
        {P "200 OK" E "Content-Length: 3" E "Content-Encoding: gzip" E E "RFC", DI_PROTOCOL},
        {P "200 OK" E "Index-Version: b.1" E "Delta: yes" E "Content-Length: 0" E E, DI_PROTOCOL},
        {P "200 OK" E "Index-Version: "
           "b.12345678901234567890123456789012345678901234567890123456789012345678901234567890" E
           "Content-Length: 41" E E INDEX_HEADER,
         DI_OK},
        {P "302 Found" E E, DI_BUSY},
        {P "429 Too Many Requests" E E, DI_BUSY},
        {P "503 Service Unavailable" E E, DI_BUSY},
        {P "404 Not Found" E E, DI_PROTOCOL},
        {NULL, DI_CLOSED},
    };
    assert_int_equal(sizeof(INDEX_HEADER) - 1, 41);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        canned_say(&holder, WIRE_GET_INDEX, cases[i].answer, NULL);
        enum di_err err = peer_rfcquery(node.peer, &holder.addr, WORLD_WAIT_US);
        if (err != cases[i].err)
            fail_msg("%s: %s", cases[i].answer == NULL ? "closed" : cases[i].answer,
                     di_err_text(err));
    }
    offer(SHA);
    assert_int_equal(peer_rfcquery(node.peer, &holder.addr, WORLD_WAIT_US), DI_OK);
}
