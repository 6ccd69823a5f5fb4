/* How a client checks who responds at a listed address (PROTOCOL.md, "Identity"). */
#include "../../support/test.h"
#include "../canned.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/client/oneshot.h"
#include "p2pdi/common/net/identity.h"
#include "p2pdi/common/net/stream.h"
#include "p2pdi/common/wire/rows.h"

#include <string.h>

#define PROBED(field) P "200 OK" E "Nonce: 0" E field E
#define YES PROBED("Cookie-Tag: yes" E)
#define NO PROBED("Cookie-Tag: no" E)
#define BUSY P "503 Service Unavailable" E "Retry-After: 1" E "Content-Length: 4" E E "busy"
#define REQUEST "GET RFC-Index P2P-DI/1.0" E E
#define INDEX P "204 No Content" E E

static struct canned peer;

static int start_peer(void **state)
{
    (void)state;
    canned_start(&peer);
    canned_say(&peer, WIRE_GET_INDEX, INDEX, NULL);
    return 0;
}

static int stop_peer(void **state)
{
    (void)state;
    canned_stop(&peer);
    return 0;
}

#define TEST_PEER(name) TEST_WITH(name, start_peer, stop_peer)

/* Lists the peer once for each of the tags, as that many servers would. */
static void list(const uint32_t *tags, size_t count)
{
    struct wire_peer_row rows[2];

    for (size_t i = 0; i < count; i++)
        rows[i] = (struct wire_peer_row){.addr = peer.addr, .cookie_tag = tags[i]};
    net_identity_expect(rows, count);
}

static void list_one(uint32_t tag)
{
    list(&tag, 1);
}

static struct net_stream *open_and_request(void)
{
    struct net_stream *s = NULL;

    assert_int_equal(net_stream_open_measured(&peer.addr, true, INT64_MAX, test_deadline_us(), NULL,
                                              &(struct rtt){0}, &s),
                     DI_OK);
    assert_true(net_stream_is_idle_alive(s));
    assert_int_equal(net_stream_send(s, REQUEST, strlen(REQUEST), test_deadline_us()), DI_OK);
    return s;
}

/* Receives `text` one byte at a time. */
static enum di_err receive(struct net_stream *s, const char *text)
{
    for (; *text != '\0'; text++) {
        char byte = 0;
        const enum di_err err = net_stream_recv(s, &byte, 1, &(size_t){0}, test_deadline_us());

        if (err != DI_OK)
            return err;
        assert_int_equal(byte, *text);
    }
    return DI_OK;
}

static enum di_err get_index(void)
{
    struct net_stream *s = open_and_request();
    const enum di_err err = receive(s, INDEX);

    assert_int_equal(net_stream_is_idle_alive(s), err == DI_OK);
    net_stream_close(s);
    return err;
}

TEST_PEER(the_caller_gets_a_response_only_if_one_listed_tag_matches)
{
    static const struct {
        uint32_t tags[2];
        size_t count;
        const char *first, *second;
        size_t probes;
        enum di_err err;
    } cases[] = {
        {{7}, 1, YES, NULL, 1, DI_OK},
        {{7}, 1, NO, NULL, 1, DI_STRANGER},
        {{7}, 1, PROBED(""), NULL, 1, DI_STRANGER},
        {{7}, 1, P "403 Forbidden" E E, NULL, 1, DI_STRANGER},
        {{7}, 1, "HTTP/1.1 200 OK" E "Cookie-Tag: yes" E E, NULL, 1, DI_STRANGER},
        {{7}, 1, NULL, NULL, 1, DI_CLOSED},
        {{7, 8}, 2, NO, YES, 2, DI_OK},
        {{7, 8}, 2, YES, NO, 2, DI_OK},
        {{7, 8}, 2, NO, NO, 2, DI_STRANGER},
        {{7, 7}, 2, YES, NULL, 1, DI_OK},
        {{0}, 1, NO, NULL, 0, DI_OK},
        {{7, 0}, 2, NO, NULL, 0, DI_OK},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        list(cases[i].tags, cases[i].count);
        canned_say(&peer, WIRE_PROBE, cases[i].first, cases[i].second);
        const enum di_err err = get_index();

        if (err != cases[i].err || peer.asked[WIRE_PROBE] != cases[i].probes)
            fail_msg("case %zu: %s after %zu probes", i, di_err_text(err), peer.asked[WIRE_PROBE]);
    }
}

TEST_PEER(the_first_request_does_not_wait_for_the_check_and_silence_proves_nothing)
{
    list_one(7);
    canned_say(&peer, WIRE_PROBE, P "200 OK" E "Nonce: 0" E, NULL);
    canned_say(&peer, WIRE_GET_INDEX, "Cookie-Tag: ", "yes" E E INDEX);
    struct net_stream *s = open_and_request();

    canned_wait(&peer, WIRE_GET_INDEX, 1);
    assert_int_equal(net_stream_confirm_peer(s, clock_mono_us()), DI_TIMEOUT);
    assert_int_equal(net_stream_send(s, REQUEST, strlen(REQUEST), test_deadline_us()), DI_OK);
    assert_int_equal(receive(s, INDEX), DI_OK);
    assert_int_equal(peer.stats.connections_accepted_total, 1);
    net_stream_close(s);
}

TEST_PEER(a_busy_response_reaches_the_caller_but_nothing_after_it)
{
    list_one(7);
    canned_say(&peer, WIRE_PROBE, BUSY, NULL);
    struct net_stream *s = open_and_request();

    assert_int_equal(receive(s, BUSY), DI_OK);
    assert_int_equal(receive(s, INDEX), DI_CLOSED);
    assert_false(net_stream_is_idle_alive(s));
    net_stream_close(s);
}

TEST_PEER(search_terms_wait_for_the_check)
{
    static const struct {
        const char *path, *response;
        enum di_err err;
        bool is_sent;
    } cases[] = {
        {"/scores.json?q=secret", NO, DI_STRANGER, false},
        {"/scores.json?in=1&q=secret", NO, DI_STRANGER, false},
        {"/scores.json?q=secret", BUSY, DI_BUSY, false},
        {"/holdings.json", BUSY, DI_BUSY, true},
        {"/holdings.json", NO, DI_STRANGER, true},
    };
    struct oneshot *client = NULL;
    struct buf page;

    list_one(7);
    buf_init(&page, 1000);
    assert_int_equal(oneshot_new(NULL, NULL, &client), DI_OK);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const int64_t before = peer.stats.requests_total;

        canned_say(&peer, WIRE_PROBE, cases[i].response, NULL);
        assert_int_equal(
            oneshot_page(client, &peer.addr, slice_of(cases[i].path), test_deadline_us(), &page),
            cases[i].err);
        WAIT_UNTIL(peer.stats.connections_open == 0);
        assert_int_equal(peer.stats.requests_total - before, cases[i].is_sent ? 2 : 1);
    }
    oneshot_free(client);
    buf_fini(&page);
}

TEST_PEER(without_a_server_only_a_stranger_that_it_has_listed_stays_excluded)
{
    canned_say(&peer, WIRE_PROBE, NO, NULL);
    list_one(17);
    assert_int_equal(get_index(), DI_STRANGER);
    net_identity_forget(); /* the server may have been down already */
    assert_int_equal(get_index(), DI_OK);

    list_one(17);
    assert_int_equal(get_index(), DI_STRANGER);
    list_one(17);
    net_identity_forget();
    assert_int_equal(get_index(), DI_STRANGER);

    list_one(18); /* the peer has a new cookie */
    net_identity_forget();
    assert_int_equal(get_index(), DI_OK);
}
