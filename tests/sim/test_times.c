/*
 * Each time that the manual promises, measured on the real code in virtual time (scene.h).
 * SEED=n draws other random pauses and orders of threads. TELL=words plays only the rows with these
 * words, and prints their traffic.
 */
/* ld: @tests/sim/world.ld @tests/sim/times.ld */
#include "../support/test.h"

#include "times.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define S SECOND
#define TICK (1010 * MS)   /* a listener looks at its deadlines once a second */
#define EARLY_US (10 * MS) /* a scene may begin to count after a disk has synced */

/* Does P2PDI_TIMEOUT_FACTOR multiply it? */
enum scaling { FIXED, SCALED };

/* clang-format off */
static const struct promise {
    const char *what;
    int64_t us, late_us; /* not before the first, and at most the second later */
    enum scaling scaling;
    scene_fn *scene;
    int variant;
} promises[] = {
    /* PROTOCOL.md, "Framed messages" and "Changes" */
    {"a peer closes an unused connection", 60 * S, TICK, FIXED, unused_connection, PEER},
    {"a peer closes an idle connection", 60 * S, TICK, FIXED, idle_connection, PEER},
    {"the RS closes an unused connection", 300 * S, TICK, FIXED, unused_connection, SERVER},
    {"the RS closes an idle connection", 300 * S, TICK, FIXED, idle_connection, SERVER},
    {"a peer waits for a whole head", 10 * S, TICK, FIXED, unfinished_head, PEER},
    {"the RS waits for a whole head", 10 * S, TICK, FIXED, unfinished_head, SERVER},
    {"Wait at a peer", 7 * S, TICK, FIXED, poll_at_peer, 7},
    {"the longest Wait at a peer", 60 * S, TICK, FIXED, poll_at_peer, 100},
    {"Wait at the RS", 7 * S, TICK, FIXED, poll_at_server, 7},
    {"the longest Wait at the RS", 60 * S, TICK, FIXED, poll_at_server, 100},
    {"Retry-After of the RS", 7 * S, 100 * MS, FIXED, server_says_retry, 7},
    {"Retry-After of a holder", 7 * S, 100 * MS, FIXED, holder_says_retry, 7},
    {"the longest Retry-After of the RS", 9 * S, 100 * MS, FIXED, server_says_retry, 9},
    {"the longest Retry-After of a holder", 9 * S, 100 * MS, FIXED, holder_says_retry, 9},
    /* "Peer to RS" */
    {"the TTL of a new record", 7200 * S, 300 * MS, FIXED, record_expires, NOT_RENEWED},
    {"the TTL after another REGISTER", 7200 * S, 300 * MS, FIXED, record_expires, BY_REGISTER},
    {"the TTL after KEEP-ALIVE", 7200 * S, 300 * MS, FIXED, record_expires, BY_KEEP_ALIVE},
    {"the TTL after PQUERY", 7200 * S, 300 * MS, FIXED, record_expires, BY_PQUERY},
    {"a tether ends with its record", 7200 * S, TICK, FIXED, tether_expires, 0},
    {"a peer renews within the TTL", MINUTE, 118 * MINUTE, FIXED, peer_renews, 0},
    {"the RS deletes an absent peer", 30 * DAY, 15 * MINUTE, FIXED, record_is_deleted, 0},
    {"a registration at noon counts", 30 * DAY - 12 * HOUR, MINUTE, FIXED, registration_counts, 0},
    {"the RS tries a near peer's port", 500 * MS, 500 * MS, FIXED, port_is_tried, 1},
    {"the RS tries a far peer's port", S, 20 * MS, FIXED, port_is_tried, 300},
    {"the RS tests a copy's tether", 500 * MS, 500 * MS, FIXED, tether_is_tested, 0},
    {"KEEP-ALIVE after the tether closes", 2 * S, 13 * S, FIXED, tether_closes, 0},
    {"an empty RS knows its peers again", 0, MINUTE + 50 * MS, FIXED, server_returns_empty, 0},
    {"a peer is dead", 40 * S, 300 * MS, FIXED, peer_is_dead, false},
    {"a peer is dead after the RS starts", 40 * S, 300 * MS, FIXED, peer_is_dead, true},
    {"the RS tries an open port again", 40 * S, 50 * MS, FIXED, port_is_tried_again, false},
    {"the RS tries a silent port again", 40 * S, 50 * MS, FIXED, port_is_tried_again, true},
    {"a firewalled peer sends Holds", 2 * S, 200 * MS, FIXED, firewalled_peer_tells, 0},
    {"get all tries a firewalled peer", 50 * MS, 5 * MS, FIXED, firewalled_peer_is_tried, 0},
    {"the age of a list of 1,000 rows", 0, S + 50 * MS, FIXED, list_is_old, 1000},
    {"the age of a shorter list", 0, 50 * MS, FIXED, list_is_old, 998},
    /* "Tunnels", and TUNNELS.md */
    {"the RS waits for a pick-up", 5 * S, 300 * MS, FIXED, nobody_picks_up, 0},
    {"an unused tunnel", 120 * S, 300 * MS, FIXED, idle_tunnel, SERVER},
    {"a tunnel after the client's byte", 120 * S, 300 * MS, FIXED, idle_tunnel, CLIENT},
    {"a tunnel after the holder's byte", 120 * S, 300 * MS, FIXED, idle_tunnel, HOLDER},
    {"a client forgets an outdated tunnel", 30 * S, 300 * MS, FIXED, tunnel_is_outdated, 0},
    {"one long download leaves its tunnel", 0, 2 * MINUTE, FIXED, tunnel_is_left, 1},
    {"short downloads leave their tunnel", 0, 2 * MINUTE, FIXED, tunnel_is_left, 200},
    {"a waiting mirror leaves its tunnel", 0, 2 * MINUTE, FIXED, tunnel_is_left, 0},
    {"the direct way after a tunnel has won", 40 * S, 1100 * MS, FIXED, direct_way_is_put_off, 0},
    {"the direct way after a tunnel fails", 0, 50 * MS, FIXED, tunnel_fails, false},
    {"the direct way at a full server", 0, 50 * MS, FIXED, server_is_full, 0},
    {"the direct way while the server hangs", S, 50 * MS, FIXED, tunnel_fails, true},
    {"a later tunnel gives way to the direct way", 50 * S, 300 * MS, FIXED, later_tunnel_gets_stale, 0},
    {"a dashboard notices consent", 0, 3 * S, FIXED, consent_is_noticed, false},
    {"a dashboard notices consent during a question", 0, 3 * S, FIXED, consent_is_noticed, true},
    {"TUNNEL waits for a tether that was just cut", 5 * S, 300 * MS, FIXED, tether_is_cut, 1},
    {"TUNNEL does not wait long after the cut", 0, 50 * MS, FIXED, tether_is_cut, 6},
    {"a peer counts as failed after a cut poll", 0, 0, FIXED, poll_is_cut, 0},
    {"forbidding closes a tunnel", 0, 50 * MS, FIXED, tunnel_is_withdrawn, false},
    {"leaving closes a tunnel", 0, 50 * MS, FIXED, tunnel_is_withdrawn, true},
    /* "Peer to peer" */
    {"the TTL of an index row", 7200 * S, 300 * MS, FIXED, index_row_expires, 0},
    {"a starting peer sends its index", 5 * S, TICK, FIXED, starting_peer, true},
    {"a starting peer answers GET RFC", 5 * S, TICK, FIXED, starting_peer, false},
    {"a poll hears of a new companion", S, TICK, FIXED, poll_hears_of_companion, 0},
    /* "Busy holders" */
    {"a peer keeps its place", 2 * S, 100 * MS, FIXED, place_is_kept, 0},
    {"302 after the last first copy", 30 * MS, 3 * MS, FIXED, first_copies_end, 0},
    {"302 after a document has left", 10 * S, 150 * MS, FIXED, first_copies_go_on, 0},
    {"the pause after the first 302", 0, 3 * MS, FIXED, pause_after_redirects, 1},
    {"the pause after the second 302", 31 * MS, 3 * MS, FIXED, pause_after_redirects, 2},
    {"the pause after the third 302", 62 * MS, 3 * MS, FIXED, pause_after_redirects, 3},
    {"the pause after the sixth 302", 500 * MS, 3 * MS, FIXED, pause_after_redirects, 6},
    {"the pause after the seventh 302", 500 * MS, 3 * MS, FIXED, pause_after_redirects, 7},
    {"Redirect: no, if that peer refuses", 0, 50 * MS, FIXED, client_insists, NAMED_REFUSES},
    {"Redirect: no, if it is unheard", S, 500 * MS, FIXED, client_insists, NAMED_IS_UNKNOWN},
    {"Redirect: no, if it offers nothing", 1400 * MS, 600 * MS, FIXED, client_insists, NAMED_ANSWERS},
    /* "Dictionaries" and "Relayed bodies" */
    {"the next dictionary", MINUTE, 2 * S, FIXED, next_dictionary, false},
    {"a slow dictionary is given up", 30 * S, 200 * MS, SCALED, dictionary_is_given_up, 0},
    {"the dictionary after a slow one", HOUR, 2 * S, FIXED, next_dictionary, true},
    {"other requests await a dictionary", 3 * S, 50 * MS, FIXED, dictionary_is_awaited, 0},
    {"a holder names the previous peer", 10 * S, 100 * MS, FIXED, previous_peer_is_named, 0},
    {"Wait for a relayed range", 7 * S, TICK, FIXED, relayed_range_is_awaited, 7},
    {"the longest Wait for that range", 60 * S, TICK, FIXED, relayed_range_is_awaited, 100},
    {"the previous peer sends nothing", 2 * S, 20 * MS, FIXED, previous_peer_stalls, 0},
    {"the previous peer sends 80 kB", 2800 * MS, 20 * MS, FIXED, previous_peer_stalls, 80000},
    {"a peer keeps a relayed body", 30 * S, 10 * S, FIXED, relayed_body_is_kept, 0},
    /* "HTTP" and "Searching" */
    {"the RS waits for /metrics", S, 50 * MS, SCALED, metrics_are_awaited, 0},
    {"the RS uses these answers", 2 * S, 100 * MS, FIXED, metrics_are_used, 0},
    {"a search of the own library", 3 * S, 50 * MS, SCALED, endless_search, false},
    {"a search that asks others", 10 * S, 50 * MS, SCALED, endless_search, true},
    {"the budget for quick searches", 3 * S, 25 * MS, FIXED, search_budget, 0},
    {"the budget for slow searches", 3 * S, 25 * MS, FIXED, search_budget, 10},
    {"the budget refills for 100 searches", 2 * S - 20 * MS, 40 * MS, FIXED, searches_after_burst, 100},
    /* "Finding a server", "A network with a key" and "Per-address limits" */
    {"the time for each DISCOVER", 300 * MS, MS, FIXED, no_server_answers, 0},
    {"further servers are named", 50 * MS, MS, FIXED, further_servers_answer, 0},
    {"the RS answers 200 DISCOVERs", S, 20 * MS, FIXED, discoveries_after_burst, 200},
    {"the RS waits for a handshake", 10 * S, TICK, FIXED, unfinished_handshake, 0},
    {"a client begins with an older key", 10 * S, 300 * MS, FIXED, older_key_comes_first, 0},
    {"500 connections after the burst", S, 20 * MS, FIXED, connections_after_burst, 500},
    {"50 REGISTERs after the burst", S - 20 * MS, 40 * MS, FIXED, registrations_after_burst, 50},
    /* "An experiment on several computers" */
    {"the wait after a wrong code", 2 * S, 100 * MS, FIXED, wrong_code, 0},
    {"a guest's long poll", 3 * S, TICK, FIXED, poll_at_leader, 0},
    {"a silent guest is gone", 15 * S, 100 * MS, SCALED, silent_guest, 0},
    {"a silent leader is gone", 15 * S, 100 * MS, SCALED, silent_leader, 0},
    /* SECURITY.md, "While the server is down" */
    {"a look-up asks remembered peers", 1500 * MS, 50 * MS, SCALED, server_is_silent, false},
    {"get asks remembered peers", 1500 * MS, 50 * MS, SCALED, server_is_silent, true},
    {"a remembered list lasts", DAY, MINUTE, FIXED, peers_are_remembered, 0},
    /* DASHBOARD.md */
    {"a dashboard asks for the TTLs", 18 * S, 100 * MS, FIXED, dashboard_asks_for_ttls, 0},
    /* A server cannot make a peer connect again and again (src/peer/discover/seeker.c). */
    {"ROUNDS_BURST newcomers are asked at once", 0, 100 * MS, FIXED, newcomers_are_asked, 16},
    {"after ROUNDS_BURST, one newcomer a second", 4 * S, 100 * MS, FIXED, newcomers_are_asked, 20},
};
/* clang-format on */

static bool is_kept(const struct promise *p, unsigned factor)
{
    const int64_t took_us = scene_play(p->scene, p->variant, factor);
    const int64_t scale = p->scaling == SCALED ? factor : 1;
    const int64_t due_us = p->us * scale, latest_us = (p->us + p->late_us) * scale;
    const int64_t early_us = due_us >= SECOND ? EARLY_US : 0;
    const bool is_right = took_us >= due_us - early_us && took_us <= latest_us;

    if (took_us < 0)
        printf("WRONG %s: the scene has failed\n", p->what);
    else if (!is_right || getenv("TELL") != NULL)
        printf("%s %s: %.3f s, promised %.3f to %.3f s\n", is_right ? "right" : "WRONG", p->what,
               (double)took_us / S, (double)due_us / S, (double)latest_us / S);
    return is_right;
}

static int count_broken(unsigned factor)
{
    const char *words = getenv("TELL");
    int broken = 0;

    test_needs_linux("the kernel that the world simulates");
    for (size_t i = 0; i < sizeof(promises) / sizeof(promises[0]); i++)
        if ((words == NULL || scene_has(promises[i].what, words)) && !is_kept(&promises[i], factor))
            broken++;
    (void)fflush(stdout); /* a failed assertion aborts */
    return broken;
}

TEST(nothing_happens_before_its_time_or_long_after)
{
    assert_int_equal(count_broken(1), 0);
}

TEST(the_factor_lengthens_only_waits_for_an_answer)
{
    assert_int_equal(count_broken(20), 0);
}

/* What runs at the end of a program must not write to the world's disks. */
int main(void)
{
    const int failed = test_run();

    (void)fflush(stdout);
    _exit(failed);
}
