/*
 * Puts a peer's and a server's dashboard of 80 by 24 into each state, checks the rules that every
 * screen must follow, and presses every key of the key bars.
 */
/* ld: @tests/tui/steered.ld */
#include "../support/test.h"

#include "stage.h"

#include <stdlib.h>
#include <string.h>

#define ROWS 24
#define COLS 80
#define STEPS(...) ((const struct stage_step[]){__VA_ARGS__, {0}})

/* ---- the states ------------------------------------------------------------------------------ */

/* The taker has RFC 90000. The holder has a small RFC, and four that take 50 s each. */
static const struct stage_step joined[] = {
    {SERVER, START, ""},
    {HOLDER, START, "--manual --compress never --workers 1"},
    {HOLDER, PRESS, "rK"},
    {HOLDER, SEE, "5 here"},
    {HOLDER, SEE, "registration renewed"},
    {TAKER, START, "--manual --compress never"},
    {TAKER, PRESS, "rKpi"},
    {TAKER, SEE, "(6 known, 1 here)"},
    {TAKER, SEE, "1 of 1 peer answered"},
    {HOLDER, PRESS, ":limit up 4k" ENTER},
    {HOLDER, SEE, "/4.0 kB/s"},
    {AT(2)},
    {0},
};

static const struct stage_step downloading[] = {
    {TAKER, PRESS, ":get 90001-90005 serial" ENTER},
    {TAKER, HURRY, " 1 of 5 "},
    {TAKER, HURRY, "↓ {2-9} kB/s"},
    {0},
};

static const struct stage_step wrong_key[] = {
    {SERVER, SHELL, "\"$P2PDI\" key new --key $DIR/theirs >/dev/null 2>&1"},
    {SERVER, SHELL, "\"$P2PDI\" key new --key $DIR/ours >/dev/null 2>&1"},
    {SERVER, START, "--key $DIR/theirs"},
    {TAKER, START, "--manual --key $DIR/ours"},
    {TAKER, HURRY, "(1 known, 1 here)"}, /* the keys need an RFC under the cursor */
    {TAKER, PRESS, "r"},
    {TAKER, SEE, "registration failed"},
    {0},
};

#define REGISTERED .header = " registered TTL"
#define ONE_OF_FIVE .summary = " 1 of 5 · *s · {600-800} kB left "
#define SERVER_DOWN                                                                                \
    .cause = "connection refused; try: start a server", .problem = "cannot renew",                 \
    .has_no_server = true

/* All texts are patterns (stage.h). */
static struct state {
    const char *name;
    const struct stage_step *steps[3];
    const char *header;  /* the state of the registration */
    const char *summary; /* in the bottom border of the transfers; NULL: there is none */
    const char *cause, *server_cause;     /* stay on the screens; NULL: there is no trouble */
    const char *problem, *server_problem; /* in the logs; NULL: the log has no problem */
    bool has_queue, has_no_server, has_no_holder;
} states[] = {
    {"idle", {joined}, REGISTERED},
    {"downloading", {joined, downloading}, REGISTERED, ONE_OF_FIVE, .has_queue = true},
    {"paused",
     {joined, downloading,
      STEPS({TAKER, PRESS, "P"}, {TAKER, HURRY, "Transfers 4 queued|done, 4 queued"})},
     REGISTERED,
     ONE_OF_FIVE,
     .cause = "downloads paused",
     .has_queue = true},
    {"cancelled",
     {joined, downloading,
      STEPS({TAKER, PRESS, "X"}, {TAKER, SOON, "1 file, 1.0 kB, in "},
            {TAKER, PRESS, "4\\4 cancelled; not complete" ENTER}, {TAKER, SEE, ": 1 shown"},
            {TAKER, PRESS, ESC})},
     REGISTERED,
     .summary = " 1 done, 4 cancelled · 1.0 kB in "},
    {"holder_lost",
     {joined, downloading, STEPS({HOLDER, KILL, ""}, {TAKER, HURRY, "lost contact with peer 1"})},
     REGISTERED,
     .summary = " 1 of 5 · *s · {700-800} kB left ─",
     .cause = "awaiting a holder",
     .problem = "lost contact with peer 1",
     .has_queue = true,
     .has_no_holder = true},
    {"disk_full",
     {joined,
      STEPS({TAKER, FULL_DISK, ""}, {TAKER, PRESS, "D"}, {TAKER, HURRY, "5 of 5 RFCs failed"})},
     REGISTERED,
     .summary = " 0 of 5 done · 5 failed ",
     .cause = "disk is full",
     .problem = "no space left on device"},
    {"server_down",
     {joined, STEPS({SERVER, KILL, ""}, {TAKER, PRESS, "K"}, {TAKER, SEE, "cannot renew"})},
     .header = " registered TTL * RS not responding",
     SERVER_DOWN},
    {"registration_expired",
     {joined, STEPS({SERVER, KILL, ""}, {AT(7300)}, {TAKER, SEE, "cannot renew"},
                    {TAKER, PRESS, "i"}, {TAKER, SEE, "14:01:* 1 of 1 peer answered"})},
     .header = " registration expired ",
     SERVER_DOWN},
    {"wrong_key",
     {wrong_key},
     .header = " not registered * wrong key",
     .cause = "does not recognise your key",
     .problem = "registration failed",
     .server_cause = "a client has a wrong or missing network key",
     .server_problem = "refused * with a wrong or missing network key",
     .has_no_server = true,
     .has_no_holder = true},
};

static const struct state *state;

static void see(enum actor actor, const char *pattern)
{
    if (pattern != NULL)
        stage_play(STEPS({actor, SOON, pattern}));
}

static void miss(enum actor actor, const char *pattern)
{
    stage_play(STEPS({actor, MISS, pattern}));
}

/* ---- the rules ------------------------------------------------------------------------------- */

/* Reads "4.0 kB" or "12 B/s". An empty cell is 0. */
static double parse_bytes(const char *text)
{
    char *unit;
    const double number = strtod(text, &unit);

    return strncmp(unit, " kB", 3) == 0 ? number * 1000 : number;
}

/* Returns the number that follows the text on the screen; 0 if the text is not there. */
static double bytes_after(struct vt *v, const char *text)
{
    const int y = vt_find(v, text);
    char row[VT_LINE];

    if (y < 0)
        return 0;
    vt_row(v, y, row);
    return parse_bytes(strstr(row, text) + strlen(text));
}

/*
 * Advances the clock by a second, unless the rates add up; returns true if they do. During a download, the header must
 * have exactly the peers' rate. In some seconds, it also counts an index, or bytes that a downloader has received but
 * not yet reported.
 */
static bool advance_until_rates_agree(struct vt *v, void *arg)
{
    const double header = bytes_after(v, "↓ ");
    char cell[VT_LINE];
    double peers = 0;

    (void)arg;
    for (int y = 0; y < vt_find(v, "2 RFC index"); y++)
        if (vt_table_cell(v, y, "in/s", cell) && strstr(cell, "B/s") != NULL)
            peers += parse_bytes(cell);
    if (peers > header || vt_find(v, " active") < 0)
        return peers <= header;
    if (peers > 0 && peers == header)
        return true;
    stage_pass_second();
    return false;
}

/* Are the active rows on top, and does the summary count the finished ones? */
static bool do_transfers_agree(struct vt *v, void *arg)
{
    char cell[VT_LINE];
    bool has_passed_active = false;
    int done = 0;

    (void)arg;
    for (int y = vt_find(v, "3 Transfers") + 2; vt_table_cell(v, y, "rfc", cell); y++) {
        const bool is_active = strstr(cell, "↓") != NULL;

        if (is_active && has_passed_active)
            return false;
        has_passed_active = !is_active;
        if (vt_table_cell(v, y, "progress", cell) && strstr(cell, "▇ done") != NULL)
            done++;
    }
    return bytes_after(v, "└ ") == done;
}

/* These must never be on a dashboard. */
#define FALSE_OR_FOR_THE_SHELL                                                                     \
    "registered TTL 0:00:00|p2pdi: |p2pdi ls|p2pdi peers|`pquery`|register first|use -v"

static void check_frame(enum actor actor)
{
    vt_assert(stage_screen(actor), !stage_shows(actor, FALSE_OR_FOR_THE_SHELL));
}

/* Checks the peer's three panes, after a key has cleared the message. */
static void check_peer(void)
{
    struct vt *v = stage_screen(TAKER);

    vt_send(v, "2");
    see(TAKER, "[f]ind");
    see(TAKER, state->header);
    see(TAKER, state->summary != NULL ? state->summary : "\n└──");
    see(TAKER, state->cause);
    if (!state->has_no_server)
        miss(TAKER, "try: |RS not responding|RS error");
    v->has_stopped_clock = false;
    vt_wait_for(v, "rates that add up", advance_until_rates_agree, NULL);
    vt_wait_for(v, "a summary that matches the rows", do_transfers_agree, NULL);
    check_frame(TAKER);
}

static void check_log(enum actor actor, const char *problem)
{
    vt_send(stage_screen(actor), "4\\problem" ENTER);
    see(actor, problem != NULL ? "\\problem: {1-9} shown" : "\\problem: 0 shown");
    see(actor, problem);
    check_frame(actor);
    vt_send(stage_screen(actor), ESC);
    miss(actor, "\\problem");
}

/* ---- the keys -------------------------------------------------------------------------------- */

enum needs { NOTHING, A_SERVER, A_HOLDER, A_QUEUE, A_KNOWN_PEER };

/* The keys that change the downloads are pressed last, in this order. */
static const struct bar_key {
    const char *label; /* in the key bar */
    const char *keys, *effect;
    const char *back;      /* keys that undo the effect; NULL: it needs no undoing */
    const char *otherwise; /* the effect if the state does not meet `needs`; NULL: it quits */
    const char *answer;    /* a message that follows the effect; NULL: none */
    enum needs needs;
    bool is_last;
} keys[] = {
    {"[r]egister", "r", "registered as peer", .needs = A_SERVER,
     .otherwise = "registration failed: "},
    {"[p]query", "p", "1 peer is active|no active peers", .needs = A_SERVER,
     .otherwise = "cannot fetch the peer list: "},
    {"[i]ndexes", "i", "1 of 1 peer answered", .needs = A_HOLDER,
     .otherwise = "0 of 1 peer responded|no peers to query|cannot fetch the peer list: "},
    {"[S]erver", "S", "[q]back", .back = "q", .needs = A_SERVER,
     .otherwise = "cannot open the server's dashboard: 127.0.0.1:*: "},
    /* The cursor is on an RFC that is in the library. */
    {"[d]ownload", "d", "nothing to download: ", .needs = A_KNOWN_PEER,
     .otherwise = "cannot join the network: "},
    {"[Enter]read", ENTER, "Network Working Group", .back = "q"},
    {"[Enter]list RFCs", ENTER, "held by *: 5 shown", .back = ESC,
     .answer = "RFCs known, |cannot fetch an index", .needs = A_KNOWN_PEER,
     .otherwise = "this pane has no rows"},
    {"[Enter]details", ENTER, "3 Peer {1-2}", .back = ESC, .needs = A_KNOWN_PEER,
     .otherwise = "this pane has no rows"},
    {"[Enter]full line", ENTER, "\n{2000-9999}-{1-12}-{1-31} ", .back = ESC},
    {"[Enter]messages", ENTER, "\n{2000-9999}-{1-12}-{1-31} ", .back = ESC},
    {"[Esc]all peers", "1" ENTER "3" ESC, .effect = "3 Recent requests"},
    {"[f]ind", "f", "full-text search:", .back = ESC},
    {"[\\]filter", "\\zzz" ENTER, "\\zzz: 0 shown", .back = ESC},
    {"[/]search", "/zzz" ENTER, "not found: zzz", .back = ESC},
    {"[<>]sort", ">", "address↑|ttl↑", .back = "<"},
    {"[z]oom", "z", "[Tab]RFC index|[Tab]transfers|[Tab]log|[Tab]rates|[Tab]requests", .back = "z"},
    {"[Tab]peers", "\t", .effect = "[Enter]list RFCs|[Enter]details"},
    {"[Tab]next pane", "\t", .effect = "\n[Tab]next pane [z]oom"},
    {"[:]command", ":help", "\n:help", .back = ESC},
    {"[?]help", "?", "P2P-DI: help", .back = "q"},
    {"[P]ause", "2P", "downloads paused ↓", .back = "P", .is_last = true},
    {"[P]resume", "2P", "downloads resumed", .is_last = true},
    {"[x]cancel", "3gx", "1 download cancelled (press d to undo)", .needs = A_QUEUE,
     .otherwise = "nothing to cancel", .is_last = true},
    {"[D]all", "2D", "downloading {1-5} document|looking for missing RFCs|5 of 5 RFCs failed",
     .needs = A_KNOWN_PEER, .otherwise = "cannot join the network: ", .is_last = true},
    {"[q]uit", "q", "Quit?", .needs = A_KNOWN_PEER, .is_last = true},
};
#define KEYS (sizeof(keys) / sizeof(keys[0]))

static bool is_met(enum needs needs)
{
    switch (needs) {
    case A_SERVER:
        return !state->has_no_server;
    case A_HOLDER:
        return !state->has_no_holder;
    case A_QUEUE:
        return state->has_queue;
    case A_KNOWN_PEER:
        return state->steps[0] == joined;
    default:
        return true;
    }
}

static void press(enum actor actor, const struct bar_key *key)
{
    struct vt *v = stage_screen(actor);
    const char *effect = is_met(key->needs) ? key->effect : key->otherwise;
    /* The holder's link needs time, but the server would find a killed holder dead after a while. */
    const enum stage_verb wait = state->has_no_holder ? SOON : HURRY;

    vt_send(v, key->keys);
    if (effect == NULL) {
        assert_int_equal(vt_wait_end(v), 0);
        return;
    }
    stage_play(STEPS({actor, wait, effect}));
    if (key->answer != NULL && is_met(key->needs))
        stage_play(STEPS({actor, wait, key->answer}));
    check_frame(actor);
    if (key->back != NULL && is_met(key->needs)) {
        vt_send(v, key->back);
        miss(actor, effect);
    }
}

static const struct bar_key *find_key(const char *label)
{
    for (const struct bar_key *key = keys; key < keys + KEYS; key++)
        if (strncmp(label, key->label, strlen(key->label)) == 0)
            return key;
    fail_msg("the table of keys has no row for %s", label);
    return NULL;
}

/* Goes to the pane, and reads its key bar. The prompt shows that the screen has caught up. */
static void focus(enum actor actor, char pane, char bar[VT_LINE])
{
    struct vt *v = stage_screen(actor);

    vt_send(v, (char[]){pane, ':', pane, '\0'});
    see(actor, (char[]){'\n', ':', pane, '\n', '\0'});
    vt_send(v, ESC);
    miss(actor, "\n:");
    see(actor, "\n[");
    vt_row(v, ROWS - 1, bar);
}

/* Presses each key in the first pane whose key bar has it. */
static void press_keys(enum actor actor, const char *panes)
{
    bool is_offered[KEYS] = {0};
    char bar[VT_LINE], other[VT_LINE];

    for (const char *pane = panes; *pane != '\0'; pane++) {
        focus(actor, *pane, bar);
        for (const char *at = strchr(bar, '['); at != NULL; at = strchr(at + 1, '[')) {
            const struct bar_key *key = find_key(at);

            if (!is_offered[key - keys] && !key->is_last) {
                press(actor, key);
                if (actor == TAKER)
                    check_peer();
                focus(actor, *pane, other);
            }
            is_offered[key - keys] = true;
        }
    }
    for (size_t i = 0; i < KEYS; i++)
        if (is_offered[i] && keys[i].is_last)
            press(actor, &keys[i]);
}

/* ---- all together ---------------------------------------------------------------------------- */

static void visit(void **row)
{
    state = *row;
    program_document("taker", 90000, "Sample", "", 10);
    stage_document(HOLDER, 90001, 1000);
    for (int rfc = 90002; rfc <= 90005; rfc++)
        stage_document(HOLDER, rfc, 200000);
    for (size_t i = 0; i < 3 && state->steps[i] != NULL; i++)
        stage_play(state->steps[i]);

    vt_resize(stage_screen(TAKER), ROWS, COLS);
    check_peer();
    check_log(TAKER, state->problem);
    press_keys(TAKER, "2134");
    if (stage_screen(SERVER) == NULL)
        return;
    vt_resize(stage_screen(SERVER), ROWS, COLS);
    check_log(SERVER, state->server_problem);
    vt_send(stage_screen(SERVER), "1");
    see(SERVER, "[Enter]details");
    see(SERVER, state->server_cause);
    press_keys(SERVER, "1234");
}

__attribute__((constructor)) static void add_states(void)
{
    static struct test tests[sizeof(states) / sizeof(states[0])];

    for (size_t i = 0; i < sizeof(states) / sizeof(states[0]); i++) {
        tests[i] = (struct test){
            {states[i].name, visit, stage_setup, stage_teardown, &states[i]}, (int)i, NULL};
        test_add(&tests[i]);
    }
}

int main(int argc, char **argv)
{
    return steered_main(argc, argv);
}
