/* Asks the network, tells what it found, and asks the user where that is needed. */
#include "p2pdi/front/setup/nearby.h"

#include "p2pdi/front/console/input.h"
#include "p2pdi/front/console/signals.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/client/find.h"
#include "p2pdi/common/net/keys.h"
#include "p2pdi/common/net/stream.h"
#include "p2pdi/peer/peer.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define FOUND_MAX 8

struct found {
    struct addr at[FOUND_MAX]; /* in the order of their answers */
    size_t count;
};

static void cancel(void *arg)
{
    net_waker_wake(arg);
}

/* A signal ends the wait. */
static void ask_network(struct found *out)
{
    struct net_waker *waker = NULL;

    if (net_waker_new(&waker) != DI_OK)
        return;
    signals_notify(cancel, waker);
    out->count = find_servers(waker, out->at, FOUND_MAX);
    signals_notify(NULL, NULL);
    net_waker_free(waker);
}

/* Has the user said yes? */
static bool agrees(void)
{
    struct input in;
    struct slice line;
    char *word = NULL;
    bool yes = false;

    input_init(&in, true);
    if (input_line(&in, &line) == INPUT_LINE) {
        char text[16];
        snprintf(text, sizeof(text), "%.*s", line.n < sizeof(text) ? (int)line.n : 0, line.p);
        if (option_value_copy(KIND_FLAG, text, &word) == DI_OK)
            (void)options_parse_flag(word, &yes);
        free(word);
    }
    input_fini(&in);
    return yes;
}

/* Does a person sit at the terminal who sees a question, and can answer? */
static bool can_ask_user(const struct events *e)
{
    return !e->json && e->line == NULL && e->level != EVENTS_QUIET && isatty(STDIN_FILENO) == 1 &&
           isatty(STDERR_FILENO) == 1 && !signals_in_background(STDIN_FILENO);
}

/* What somebody looks for is nothing for strangers to know. */
static bool may_send_words(struct events *e, const char *rs)
{
    if (!can_ask_user(e)) {
        events_say(e,
                   "a registration server answers in this network: --rs %s or --discover sends "
                   "the words to its peers",
                   rs);
        return false;
    }
    events_say(e,
               "A registration server answers in this network: %s\n"
               "Send your words to its peers? --discover does so without asking. [y/N]",
               rs);
    return agrees();
}

static void name_others(struct events *e, const struct found *f)
{
    struct buf text;
    char name[ADDR_TEXT_SIZE];

    buf_init(&text, FOUND_MAX * ADDR_TEXT_SIZE + 16);
    for (size_t i = 1; i < f->count; i++) {
        addr_format(&f->at[i], name);
        buf_printf(&text, "%s%s", i == 1 ? "" : ", ", name);
    }
    buf_append_char(&text, '\0');
    if (f->count > 1 && buf_status(&text) == DI_OK)
        events_say(e, "others answer, too; --rs chooses one: %s", buf_bytes(&text));
    buf_fini(&text);
}

/* Is the server of this machine there, which --rs means by default? Loopback tells at once. */
static bool one_runs_here(void)
{
    struct addr here = addr_ipv4(127, 0, 0, 1, PEER_RS_PORT);

    return net_prefer(&here, 1, clock_mono_us() + CLOCK_US_PER_S);
}

bool nearby_is_wanted(const struct options *o)
{
    return options_text(o, OPT_DISCOVER) != NULL ? options_flag(o, OPT_DISCOVER)
                                                 : net_keys_are_used();
}

bool nearby_is_alone(const struct options *o)
{
    return o->set[OPT_RS].source == SOURCE_DEFAULT && !options_flag(o, OPT_CLASSIC) &&
           !one_runs_here();
}

/* The other commands work alone, and tell of the server only if something is lacking. */
static bool needs_server(const struct options *o)
{
    return options_run_peer(o) || o->command == COMMAND_PEERS || o->command == COMMAND_VERIFY;
}

const struct options *nearby_server(const struct options *o, struct events *e, struct nearby *n)
{
    struct found found = {0};
    const bool wanted = nearby_is_wanted(o);
    const bool is_peer = options_run_peer(o);
    bool offers = wanted;

    n->has_searched = false;
    if ((!wanted && options_text(o, OPT_DISCOVER) != NULL) || !nearby_is_alone(o))
        return o;
    if (is_peer && !wanted && !can_ask_user(e)) {
        events_say(e, "no registration server runs here: --discover uses one of this network");
        return o;
    }
    ask_network(&found);
    n->has_searched = true;
    addr_format(&found.at[0], n->rs);
    if (found.count == 0) {
        if (signals_exit_code() == 0 && needs_server(o))
            events_say(e,
                       "no registration server runs here, and none in this network answers: "
                       "`p2pdi rs` starts one, --rs names one elsewhere.\n"
                       "If one runs, a firewall here or there may drop the search: use --rs then");
        if (!is_peer || !wanted)
            return o;
    } else if (is_peer && !wanted) {
        events_say(e,
                   "A registration server answers in this network: %s\n"
                   "Offer the documents in %s to everybody who uses it? [y/N]",
                   n->rs, options_text(o, OPT_SHARE));
        offers = agrees();
        if (offers)
            events_say(e, "to make that permanent, put the line `rs = %s` into %s", n->rs,
                       o->path[0] != NULL ? o->path[0] : "~/.config/p2pdi/config");
        else
            events_say(e, "using it only to download");
    } else if (o->command == COMMAND_SEARCH && !wanted) {
        if (!may_send_words(e, n->rs))
            return o;
    } else {
        events_say(e, "using the registration server %s, which answers in this network", n->rs);
    }
    name_others(e, &found);
    /* A server may start after the peer, and move. */
    if (is_peer && wanted)
        snprintf(n->rs, sizeof(n->rs), "%s", FIND_ANY);
    n->options = *o;
    n->options.set[OPT_RS] =
        (struct setting){.value = n->rs, .source = offers ? SOURCE_LINE : SOURCE_FOUND};
    return &n->options;
}
