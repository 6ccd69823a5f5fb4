/* What the dashboards of real programs show of the protocol: messages, uploads and departures. */
/* ld: @tests/tui/steered.ld */
#include "../support/test.h"

#include "stage.h"

#include <stdio.h>

/* Starts a server, a holder with two RFCs, and a taker that knows them. All get these options. */
static void start_network(const char *options)
{
    char peer[128];

    snprintf(peer, sizeof(peer), "--manual --compress never %s", options);
    stage_document(HOLDER, 90001, 5000);
    stage_document(HOLDER, 90002, 5000);
    stage_play((const struct stage_step[]){
        {SERVER, START, options},
        {HOLDER, START, peer},
        {HOLDER, PRESS, "rK"},
        {HOLDER, SEE, "2 here"},
        {HOLDER, SEE, "registration renewed"},
        {TAKER, START, peer},
        {TAKER, PRESS, "rKpi"},
        {TAKER, SEE, "1 of 1 peer answered"},
        {0},
    });
}

#define GET_REQUEST "Request\n GET RFC 90001 P2P-DI/1.0\n Host: 127.0.0.1"
#define OK_RESPONSE "Response\n P2P-DI/1.0 200 OK"

static const struct stage_step messages_on_all_sides[] = {
    {TAKER, PRESS, ":get 90001" ENTER},
    {TAKER, SOON, " 1 of 1 done"},
    {TAKER, PRESS, "4\\GET RFC 90001" ENTER ENTER},
    {TAKER, SEE, "P2P-DI: message"},
    {TAKER, SEE, GET_REQUEST},
    {TAKER, SEE, OK_RESPONSE},
    {TAKER, SEE, "Content-Length: 5000"},
    {TAKER, PRESS, "q"},
    {TAKER, SEE, "4 Log"},
    {HOLDER, PRESS, "4\\GET RFC 90001  200" ENTER},
    {HOLDER, SEE, "[Enter]messages"},
    {HOLDER, PRESS, ENTER},
    {HOLDER, SEE, GET_REQUEST},
    {HOLDER, SEE, OK_RESPONSE},
    {HOLDER, SEE, "Content-Length: 5000"},
    /* The server sends this response later, from another thread. */
    {SERVER, PRESS, "3\\REGISTER" ENTER ENTER},
    {SERVER, SEE, "Request\n REGISTER P2P-DI/1.0"},
    {SERVER, SEE, OK_RESPONSE "\n Cookie: *\n Peer: {1-2}"},
    {SERVER, MISS, "Cookie: {0-10000000000000000000}"},
    {0},
};

STAGE_TEST(enter_shows_a_request_and_its_response)
{
    start_network("");
    stage_play(messages_on_all_sides);
}

STAGE_TEST(enter_shows_the_messages_inside_the_encryption)
{
    stage_play((const struct stage_step[]){
        {SERVER, SHELL, "\"$P2PDI\" key new --key $DIR/key >/dev/null 2>&1"}, {0}});
    start_network("--key $DIR/key");
    stage_play(messages_on_all_sides);
}

STAGE_TEST(a_peer_shows_its_own_requests_without_its_cookie)
{
    start_network("");
    stage_play((const struct stage_step[]){
        {TAKER, SEE, "-> peer 1 GET RFC-Index 200 OK"},
        {TAKER, PRESS, "4\\KEEP-ALIVE" ENTER ENTER},
        {TAKER, SEE, "Request\n KEEP-ALIVE P2P-DI/1.0"},
        {TAKER, SEE, "Cookie: "},
        {TAKER, SEE, OK_RESPONSE "\n TTL: 7200"},
        {TAKER, MISS, "Cookie: {0-10000000000000000000}"},
        {0},
    });
}

STAGE_TEST(a_sender_cannot_add_lines_or_escape_sequences_to_the_page)
{
    stage_play((const struct stage_step[]){
        {SERVER, START, ""},
        {SERVER, ASK,
         "LEAVE P2P-DI/1.0\r\nOS: one\u2424Peer: 7\302\2332Jtwo\r\nConnection: close\r\n\r\n"},
        {SERVER, SEE, "LEAVE 401 "},
        {SERVER, PRESS, "3" ENTER},
        {SERVER, SEE, "Request\n LEAVE P2P-DI/1.0\n OS: one\uFFFDPeer: 7 2Jtwo\n Connection"},
        {SERVER, SEE, "Response\n P2P-DI/1.0 401 Unauthorized"},
        {0},
    });
}

STAGE_TEST(a_holder_says_what_it_has_sent_after_its_uploads_have_ended)
{
    start_network("");
    stage_play((const struct stage_step[]){
        {HOLDER, SEE, "no downloads yet"},
        {TAKER, PRESS, ":get 90001-90002" ENTER},
        {TAKER, SOON, " 2 of 2 done"},
        {HOLDER, HURRY, "sent 2 RFCs so far"},
        {0},
    });
}

STAGE_TEST(a_holder_that_has_unregistered_is_said_to_have_left)
{
    start_network("");
    stage_play((const struct stage_step[]){
        {TAKER, PRESS, "P:get 90001" ENTER},
        {TAKER, SEE, " 0 of 1 "},
        {HOLDER, PRESS, "L"},
        {HOLDER, SEE, "LEAVE 200 OK"},
        {TAKER, PRESS, "p"},
        {TAKER, SEE, "no other peers"},
        {TAKER, PRESS, "P"},
        {TAKER, HURRY, " has left; its RFCs stay queued"},
        {TAKER, MISS, "lost contact"},
        {0},
    });
}

STAGE_TEST(a_standards_track_rfc_of_unknown_level_is_marked_std)
{
    stage_play((const struct stage_step[]){
        {HOLDER, SHELL,
         "mkdir $DIR/holder && printf 'Network Working Group        A. Author\\n"
         "Request for Comments: 90001        Nobody\\nCategory: Standards Track        May 2020\\n"
         "\\n\\n        Sample\\n\\n1.  Introduction\\n' >$DIR/holder/rfc90001.txt"},
        {SERVER, START, ""},
        {HOLDER, START, "--manual"},
        {HOLDER, HURRY, "90001 Sample *2020 Std "},
        {0},
    });
}

int main(int argc, char **argv)
{
    return steered_main(argc, argv);
}
