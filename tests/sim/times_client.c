/* Scenes in which a real peer asks: it stays registered, and downloads from played holders. One thread. */
#include "times.h"

#include "p2pdi/common/net/route.h"

#include <stdio.h>
#include <stdlib.h>

#define SIZE 100 /* of a played holder's RFCs */
#define GET_RFC "GET RFC "
#define GET_COMPANION "GET Companion "
#define GIVEN_UP "given up" /* a played holder says so when the peer has closed */
#define REDIRECT "P2P-DI/1.0 302 Found\r\nLocation: 10.0.0.4:4000\r\nContent-Length: 0\r\n\r\n"
#define TOO_MANY "P2P-DI/1.0 429 Too Many Requests\r\nRetry-After: %d\r\nContent-Length: 0\r\n\r\n"

/* Answers a request to a played holder. false: it gets the usual answer. */
typedef bool answer_fn(struct sock *s, const char *request);

static struct holder {
    int rfcs;
    answer_fn *answer;
} holders[HOSTS_MAX];
static int answer_variant; /* of the scene, for its answer_fn */

static const char *digest(void)
{
    static char hex[SHA256_HEX_SIZE];
    struct sha256 sha;

    sha256_of(scene_text(SIZE), SIZE, &sha);
    sha256_format(&sha, hex);
    return hex;
}

static void send_index(struct sock *s, const char *request, int rfcs)
{
    struct buf rows;

    if (scene_has(request, "Wait: "))
        scene_sleep(strtol(scene_word_after(request, "Wait: "), NULL, 10) * SECOND);
    if (scene_has(request, "Since: ")) {
        scene_send(s, "P2P-DI/1.0 304 Not Modified\r\nIndex-Version: 1\r\n\r\n");
        return;
    }
    buf_init(&rows, SEND_BUFFER);
    buf_append_str(&rows, "RFC\tTitle\tHostname\tPort\tTTL\tSize\tSHA-256\n");
    for (int rfc = 1; rfc <= rfcs; rfc++)
        buf_printf(&rows, "%d\tT\t10.0.0.%u\t4000\t7200\t%d\t%s\n", rfc, s->host->at + 1, SIZE,
                   digest());
    scene_send(s, OK "Index-Version: 1\r\nContent-Length: %zu\r\n\r\n%.*s", rows.len, (int)rows.len,
               buf_bytes(&rows));
}

static void send_rfc(struct sock *s, const char *fields)
{
    scene_send(s, OK "SHA-256: %s\r\n%sContent-Length: %d\r\n\r\n%s", digest(), fields, SIZE,
               scene_text(SIZE));
}

static void serve(void *sock)
{
    struct sock *s = sock;
    const struct holder *h = &holders[s->host->at];

    for (const char *request = scene_receive(s); request[0] != '\0'; request = scene_receive(s)) {
        if (h->answer != NULL && h->answer(s, request))
            continue;
        if (scene_has(request, "RFC-Index"))
            send_index(s, request, h->rfcs);
        else if (scene_has(request, GET_RFC))
            send_rfc(s, "");
        else
            scene_send(s, "P2P-DI/1.0 404 Not Found\r\nContent-Length: 0\r\n\r\n");
    }
}

static void play_holder(int host, int rfcs, answer_fn *answer)
{
    holders[host] = (struct holder){rfcs, answer};
    (void)scene_listen(host, serve);
    (void)scene_register(host, "");
}

static struct peer *start_team(void)
{
    scene_start_server();
    return scene_join(PEER, (struct peer_config){0});
}

static void get_all(void *peer)
{
    struct peer_result result = {0};

    EXPECT(peer_get(peer, &(struct get_request){.wants_all = true, .origin = GET_SCRIPT},
                    &result) == DI_OK);
}

static void begin_get_all(struct peer *p)
{
    (void)task_start(task_proc(), "get", get_all, p);
}

/* Returns the time between the peer's next two requests with that text. */
static int64_t time_between(int to, const char *text)
{
    const int64_t first_us = scene_await(PEER, to, text);

    return scene_await(PEER, to, text) - first_us;
}

/* ---- a peer and its server ------------------------------------------------------------------- */

int64_t peer_renews(UNUSED)
{
    int64_t longest_us = 0;

    (void)start_team();
    for (int i = 0; i < 5; i++) {
        const int64_t start_us = scene_mark();
        const int64_t took_us = scene_await(PEER, SERVER, "KEEP-ALIVE") - start_us;

        if (took_us > longest_us)
            longest_us = took_us;
    }
    return longest_us;
}

int64_t tether_closes(UNUSED)
{
    (void)start_team();
    const int64_t start_us = scene_mark();
    scene_stop_server();
    scene_start_server();
    return scene_await(PEER, SERVER, "KEEP-ALIVE") - start_us;
}

/* The worst case: the server returns just after a try, and the longest pause follows. */
int64_t server_returns_empty(UNUSED)
{
    int64_t longest_us = 0;

    (void)start_team();
    scene_stop_server();
    (void)scene_mark();
    for (int i = 0; i < 100; i++) {
        const int64_t pause_us = time_between(SERVER, CONNECTS);

        if (pause_us > longest_us)
            longest_us = pause_us;
    }
    scene_sleep(MS);
    scene_erase_disk(SERVER);
    scene_start_server();
    const int64_t try_us = scene_await(PEER, SERVER, CONNECTS);
    return longest_us + scene_await(SERVER, PEER, "Cookie: ") - try_us;
}

int64_t firewalled_peer_tells(UNUSED)
{
    w.host[PEER].is_firewalled = true;
    struct peer *p = start_team();
    play_holder(HOLDER, 1, NULL);
    begin_get_all(p);
    const int64_t start_us = scene_await(HOLDER, PEER, "SHA-256: ");
    return scene_await(PEER, SERVER, "Holds: 1") - start_us;
}

int64_t firewalled_peer_is_tried(UNUSED)
{
    struct peer *p = start_team();

    play_holder(HOLDER, 0, NULL);
    w.host[OTHER].is_firewalled = true;
    (void)scene_ask(OTHER, SERVER, "KEEP-ALIVE" V1 "Cookie: %s\r\nHolds: none\r\n",
                    scene_register(OTHER, ""));
    get_all(p);
    EXPECT(w.now_us - scene_await(PEER, OTHER, CONNECTS) < 125 * MS); /* it may try twice */
    return w.now_us - scene_last(PEER, OTHER, CONNECTS);
}

int64_t dashboard_asks_for_ttls(UNUSED)
{
    struct peer *p = start_team();

    play_holder(HOLDER, 1, NULL);
    peer_watch(p);
    scene_sleep(MINUTE);
    (void)scene_mark();
    const int64_t first_us = scene_await(SERVER, PEER, "10.0.0.3\t");
    EXPECT(scene_last(PEER, SERVER, "Limit: 1024\r\n") > first_us - SECOND);
    return scene_await(SERVER, PEER, "10.0.0.3\t") - first_us;
}

#define FIRST_PORT 5000
static int listed_newcomers, asked_newcomers;

/* The played server answers each long poll at once, and lists a new peer in place of the last. */
static bool list_newcomer(struct sock *s, const char *request)
{
    char rows[200];

    if (!scene_has(request, "PQUERY")) {
        scene_send(s, OK "Cookie: 76\r\nPeer: 1\r\nTTL: 7200\r\n\r\n");
        return true;
    }
    if (scene_has(request, "Wait: "))
        (void)scene_listen_at(HOLDER, (uint16_t)(FIRST_PORT + ++listed_newcomers), serve);
    const int len =
        snprintf(rows, sizeof(rows),
                 "Hostname\tPeer\tActive\tTTL\tPort\tRegistrations\tLast-Registered\tReachable\n"
                 "10.0.0.3\t%d\t1\t7200\t%d\t1\t2026-11-27T12:00:00Z\tyes\n",
                 2 + listed_newcomers, FIRST_PORT + listed_newcomers);
    scene_send(s, OK "Index-Version: a.%d\r\nActive-Peers: 1\r\nContent-Length: %d\r\n\r\n%s",
               listed_newcomers, len, rows);
    return true;
}

static bool count_newcomer(struct sock *s, const char *request)
{
    (void)request;
    if (s->local.port == FIRST_PORT + asked_newcomers)
        asked_newcomers++;
    return false;
}

/* Returns the time in which the peer asks so many newcomers, each in its turn. */
int64_t newcomers_are_asked(int count)
{
    holders[SERVER].answer = list_newcomer;
    holders[HOLDER].answer = count_newcomer;
    (void)scene_listen(SERVER, serve);
    (void)scene_listen_at(HOLDER, FIRST_PORT, serve);
    peer_watch(scene_start_peer(PEER, (struct peer_config){0}));
    const int64_t start_us = scene_await(PEER, SERVER, "Wait: ");

    while (asked_newcomers < count && w.now_us < start_us + MINUTE)
        scene_sleep(10 * MS);
    return w.now_us - start_us;
}

int64_t index_row_expires(UNUSED)
{
    struct peer *p = start_team();
    const struct addr holder = scene_addr(HOLDER);

    play_holder(HOLDER, 1, NULL);
    EXPECT(peer_rfcquery(p, &holder, SECOND) == DI_OK);
    const int64_t start_us = w.now_us;
    scene_skip(119 * MINUTE);
    while (scene_has(scene_ask(CLIENT, PEER, "GET RFC-Index" V1), "10.0.0.3\t"))
        scene_sleep(250 * MS);
    return w.now_us - start_us;
}

static bool refuse(struct sock *s, const char *request)
{
    if (scene_has(request, "RFC-Index"))
        return false;
    scene_send(s, TOO_MANY, answer_variant);
    return true;
}

int64_t server_says_retry(int after_s)
{
    answer_variant = after_s;
    holders[SERVER].answer = refuse;
    (void)scene_listen(SERVER, serve);
    EXPECT(peer_register(scene_start_peer(PEER, (struct peer_config){0}), SECOND) != DI_OK);
    return time_between(SERVER, "REGISTER");
}

int64_t holder_says_retry(int after_s)
{
    struct peer *p = start_team();

    answer_variant = after_s;
    play_holder(HOLDER, 1, refuse);
    begin_get_all(p);
    return time_between(HOLDER, GET_RFC);
}

/* ---- tunnels --------------------------------------------------------------------------------- */

int64_t tunnel_is_outdated(UNUSED)
{
    struct peer *p = start_team();
    const struct addr holder = scene_addr(HOLDER);
    const char *cookie = scene_register(HOLDER, "Nonce: 1\r\nTunnel: yes\r\n");

    EXPECT(peer_pquery(p, SECOND) == DI_OK);
    scene_sleep(MINUTE);
    (void)scene_ask(HOLDER, SERVER, "KEEP-ALIVE" V1 "Cookie: %s\r\n", cookie);
    const int64_t start_us = w.now_us;
    while (net_route_has_tunnel(&holder)) {
        EXPECT(peer_pquery(p, SECOND) == DI_OK);
        scene_sleep(250 * MS);
    }
    return w.now_us - start_us;
}

/* The RFCs take five minutes. Without any, the peer waits for them in long polls. */
int64_t tunnel_is_left(int rfcs)
{
    struct peer *p = start_team();

    if (rfcs > 0)
        scene_put_rfcs(HOLDER, rfcs, (size_t)(600000 / rfcs));
    w.host[HOLDER].is_firewalled = true;
    (void)scene_join(HOLDER, (struct peer_config){.may_tunnel = true,
                                                  .allows_tunnels = true,
                                                  .up_rate = 2000,
                                                  .compress = PEER_COMPRESS_NEVER});
    EXPECT(peer_sync(p) == DI_OK);
    (void)scene_await(SERVER, HOLDER, rfcs > 0 ? GET_RFC : "Wait: ");
    scene_sleep(SECOND);
    w.host[HOLDER].is_firewalled = false;
    const int64_t start_us = w.now_us;
    scene_sleep(4 * MINUTE);
    EXPECT(scene_last(HOLDER, PEER, "") > w.now_us - 61 * SECOND);
    return scene_last(HOLDER, SERVER, "") - start_us;
}

/* ---- busy holders ---------------------------------------------------------------------------- */

static bool redirect(struct sock *s, const char *request)
{
    if (!scene_has(request, GET_RFC) || scene_has(request, "Redirect: no"))
        return false;
    scene_send(s, REDIRECT);
    return true;
}

/* Lets the holder of one RFC name OTHER. Returns the time of the first 302. */
static int64_t begin_redirects(int named)
{
    struct peer *p = start_team();

    play_holder(HOLDER, 1, redirect);
    if (named == NAMED_ANSWERS)
        play_holder(OTHER, 0, NULL);
    /* With seven neighbours the rule of two seconds does not hold. */
    for (int i = 0; named == NAMED_IS_UNKNOWN && i < 6; i++)
        (void)scene_ask(CLIENT, SERVER, "REGISTER" V1 "Port: %d\r\n", 5000 + i);
    if (named == NAMED_REFUSES)
        (void)scene_register(OTHER, "");
    begin_get_all(p);
    return scene_await(HOLDER, PEER, " 302 ");
}

int64_t pause_after_redirects(int count)
{
    int64_t last_us = begin_redirects(NAMED_ANSWERS);

    for (int i = 1; i < count; i++)
        last_us = scene_await(HOLDER, PEER, " 302 ");
    return scene_await(PEER, HOLDER, GET_RFC) - last_us;
}

int64_t client_insists(int named)
{
    const int64_t start_us = begin_redirects(named);

    return scene_await(PEER, HOLDER, "Redirect: no") - start_us;
}

/* ---- dictionaries and relayed bodies --------------------------------------------------------- */

/* Offers a dictionary with each RFC. That is missing, or it never comes to its end. */
static bool offer_dictionary(struct sock *s, const char *request)
{
    char field[100];

    if (scene_has(request, GET_RFC)) {
        (void)snprintf(field, sizeof(field), "Shared-Dictionary: %064d\r\n", 1);
        scene_sleep(250 * MS);
        send_rfc(s, field);
        return true;
    }
    if (!scene_has(request, GET_COMPANION) || !answer_variant)
        return false;
    scene_send(s, OK "SHA-256: %064d\r\nContent-Length: 2000000\r\n\r\n", 1);
    while (!s->got_fin && !s->got_reset) {
        scene_send(s, "%s", scene_text(300));
        scene_sleep(100 * MS);
    }
    sock_post(s, SEG_DATA, GIVEN_UP, sizeof(GIVEN_UP)); /* also after a reset */
    return true;
}

static struct peer *start_with_dictionary(bool is_endless)
{
    struct peer *p = start_team();

    answer_variant = is_endless;
    play_holder(HOLDER, 400, offer_dictionary);
    return p;
}

int64_t dictionary_is_given_up(UNUSED)
{
    begin_get_all(start_with_dictionary(true));
    const int64_t start_us = scene_await(PEER, HOLDER, GET_COMPANION);
    return scene_await(HOLDER, PEER, GIVEN_UP) - start_us;
}

int64_t next_dictionary(int is_endless)
{
    struct peer *p = start_with_dictionary(is_endless);

    begin_get_all(p);
    const int64_t start_us = scene_await(PEER, HOLDER, GET_COMPANION);
    (void)scene_await(PEER, HOLDER, GET_RFC);
    /* The pause saves enough RFCs for another dictionary. */
    peer_pause(p, true);
    scene_sleep(start_us + (is_endless ? HOUR : MINUTE) - 5 * SECOND - w.now_us);
    peer_pause(p, false);
    return scene_await(PEER, HOLDER, GET_COMPANION) - start_us;
}

static bool list_late(struct sock *s, const char *request)
{
    (void)s;
    if (scene_has(request, "RFC-Index"))
        scene_sleep(2 * SECOND);
    return false;
}

int64_t dictionary_is_awaited(UNUSED)
{
    struct peer *p = start_with_dictionary(true);

    play_holder(OTHER, 400, list_late);
    begin_get_all(p);
    const int64_t start_us = scene_await(HOLDER, PEER, "Shared-Dictionary: ");
    return scene_await(PEER, OTHER, GET_RFC) - start_us;
}

static bool name_previous(struct sock *s, const char *request)
{
    if (scene_has(request, "RFC-Index"))
        scene_send(
            s, OK "Relay: %064d 100000\r\nLocation: 10.0.0.4:4000\r\nContent-Length: 0\r\n\r\n", 1);
    return true;
}

static bool relay_and_stall(struct sock *s, const char *request)
{
    if (scene_has(request, "Range: bytes=0-"))
        scene_send(s,
                   "P2P-DI/1.0 206 Partial Content\r\nContent-Range: bytes 0-99999/100000\r\n"
                   "Content-Length: 100000\r\n\r\n%s",
                   scene_text((size_t)answer_variant));
    return scene_has(request, GET_COMPANION);
}

int64_t previous_peer_stalls(int after_bytes)
{
    struct peer *p = start_team();

    answer_variant = after_bytes;
    play_holder(HOLDER, 0, name_previous);
    play_holder(OTHER, 0, relay_and_stall);
    begin_get_all(p);
    const int64_t start_us = scene_await(HOLDER, PEER, "Relay: ");
    return scene_await(PEER, HOLDER, GET_COMPANION) - start_us;
}
