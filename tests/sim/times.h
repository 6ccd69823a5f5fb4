/* The scenes that measure the promised times. The table in test_times.c says what each one measures. */
#ifndef P2PDI_TESTS_SIM_TIMES_H
#define P2PDI_TESTS_SIM_TIMES_H

#include "scene.h"

#define UNUSED int variant __attribute__((unused))

enum renewal { NOT_RENEWED, BY_REGISTER, BY_KEEP_ALIVE, BY_PQUERY };
/* The peer that an answer 302 names. */
enum named_peer { NAMED_REFUSES, NAMED_IS_UNKNOWN, NAMED_ANSWERS };

extern int64_t times_search_us; /* so long a peer works on a search */

/* Gives all programs of the scene two keys. */
void times_use_keys(void);

/* times_server.c */
scene_fn unused_connection, idle_connection, unfinished_head, poll_at_server, poll_at_peer,
    connections_after_burst, registrations_after_burst, record_expires, tether_expires,
    record_is_deleted, registration_counts, port_is_tried, tether_is_tested, peer_is_dead,
    port_is_tried_again, list_is_old, metrics_are_awaited, metrics_are_used, nobody_picks_up,
    idle_tunnel, tunnel_is_withdrawn, starting_peer, place_is_kept, first_copies_end,
    first_copies_go_on, previous_peer_is_named, relayed_body_is_kept, relayed_range_is_awaited,
    poll_hears_of_companion, endless_search, search_budget, searches_after_burst, wrong_code,
    poll_at_leader, silent_guest, silent_leader;

/* times_client.c */
scene_fn peer_renews, tether_closes, server_returns_empty, firewalled_peer_tells,
    firewalled_peer_is_tried, dashboard_asks_for_ttls, newcomers_are_asked, index_row_expires,
    server_says_retry, holder_says_retry, tunnel_is_outdated, tunnel_is_left, pause_after_redirects,
    client_insists, dictionary_is_given_up, next_dictionary, dictionary_is_awaited,
    previous_peer_stalls;

/* times_reach.c */
scene_fn direct_way_is_put_off, later_tunnel_gets_stale, tunnel_fails, server_is_full,
    consent_is_noticed, tether_is_cut, poll_is_cut;

/* times_wrapped.c */
scene_fn no_server_answers, further_servers_answer, discoveries_after_burst, unfinished_handshake,
    older_key_comes_first, server_is_silent, peers_are_remembered;

#endif
