/* Where each command works: the table of docs/LIBRARY.md, and the rules for servers and words. */
#include "../../support/test.h"

#include "p2pdi/front/setup/cmd_context.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HERE "127.0.0.1:65423"

/* What the user has said, and what is there. */
enum {
    SHARE_TYPED = 1 << 0,
    SHARE_VARIABLE = 1 << 1,
    SHARE_CONFIGURED = 1 << 2,
    RS_NAMED = 1 << 3,
    DISCOVER = 1 << 4,
    NO_DISCOVER = 1 << 5,
    REPAIR = 1 << 6,
    CLASSIC = 1 << 7,
    NEAR_EMPTY = 1 << 8,
    NEAR_FILLED = 1 << 9,
    HOME_GONE = 1 << 10,
    HOME_FILLED = 1 << 11,
    HOME_IS_NEAR = 1 << 12,
    RUNNING = 1 << 13,
    TAKES_HOME = 1 << 14,
    TERMINAL = 1 << 15,
    KEY = 1 << 16,
    FOUND = 1 << 17,
    AGREED = 1 << 18,
    VARIABLE_MISSING = 1 << 19
};

static struct options options;
static struct host_state facts;

static void say(enum option_id id, const char *value, enum setting_source source)
{
    static char values[OPTION_COUNT][32];

    (void)snprintf(values[id], sizeof(values[id]), "%s", value);
    if (option_applies(id, options.command))
        options.settings[id] = (struct setting){.value = values[id], .source = source};
}

static void fill_options(enum command c, unsigned given)
{
    static const struct {
        unsigned when; /* 0: always */
        enum option_id id;
        const char *value;
        enum setting_source source;
    } said[] = {
        {0, OPT_SHARE, "./rfcs", SOURCE_DEFAULT},
        {0, OPT_RS, HERE, SOURCE_DEFAULT},
        {SHARE_TYPED, OPT_SHARE, "named", SOURCE_COMMAND_LINE},
        {SHARE_VARIABLE, OPT_SHARE, "named", SOURCE_ENVIRONMENT},
        {SHARE_CONFIGURED, OPT_SHARE, "named", SOURCE_USER},
        {RS_NAMED, OPT_RS, "team", SOURCE_USER},
        {DISCOVER, OPT_DISCOVER, "yes", SOURCE_COMMAND_LINE},
        {NO_DISCOVER, OPT_DISCOVER, "no", SOURCE_COMMAND_LINE},
        {REPAIR, OPT_REPAIR, "yes", SOURCE_COMMAND_LINE},
        {CLASSIC, OPT_CLASSIC, "yes", SOURCE_COMMAND_LINE},
    };

    options = (struct options){.command = c};
    for (size_t i = 0; i < sizeof(said) / sizeof(said[0]); i++)
        if ((given & said[i].when) == said[i].when)
            say(said[i].id, said[i].value, said[i].source);
}

static struct cmd_context decide(enum command c, unsigned given)
{
    fill_options(c, given);
    facts =
        (struct host_state){.has_key = given & KEY,
                            .can_prompt = given & TERMINAL,
                            .missing_variable = given & VARIABLE_MISSING ? "XDG_CONFIG_HOME" : NULL,
                            .share_library = {given & (NEAR_EMPTY | NEAR_FILLED),
                                              given & NEAR_FILLED, given & HOME_IS_NEAR},
                            .running_peer_library = {true, true, false},
                            .remembered_has_rfcs = given & HOME_FILLED,
                            .should_use_remembered_library = given & TAKES_HOME,
                            .has_run_discovery = given & FOUND,
                            .has_approved_server = given & AGREED};
    if (given & (HOME_GONE | HOME_FILLED))
        (void)snprintf(facts.remembered_library, sizeof(facts.remembered_library), "/home");
    if (given & RUNNING)
        facts.running_peer = (struct state_running_peer){.library = "/served", .rs_list = "joined"};
    if (given & FOUND)
        (void)snprintf(facts.discovered_server, sizeof(facts.discovered_server), "nearby");
    return cmd_context_resolve(cmd_needs_get(c), &options, &facts);
}

#define READERS (ON_LOOKUP | ON(LS) | ON(OPEN) | ON(STATUS))
#define CHECKERS (ON(DOCTOR) | ON(LIBRARY) | ON(VERIFY))
#define ASKERS (ON(UPDATE) | ON(MIRROR))
#define FILLERS (ASKERS | ON(GET) | ON(PEER))
#define ALL (READERS | CHECKERS | FILLERS | ON(SIGN))

static const struct {
    unsigned commands, given;
    const char *wanted; /* the libraries in order, "!" if the first must exist, and the remark */
} libraries[] = {
    {ALL, 0, "./rfcs"},
    {ALL, SHARE_TYPED | HOME_FILLED | RUNNING | NEAR_FILLED, "named!"},
    {ALL, SHARE_VARIABLE | HOME_FILLED | RUNNING | TAKES_HOME, "named"},
    {ALL, SHARE_CONFIGURED | HOME_FILLED | TERMINAL, "named"},
    {ALL, NEAR_FILLED | HOME_FILLED | HOME_IS_NEAR, "./rfcs"},

    {READERS, HOME_FILLED, "/home"},
    {READERS, HOME_FILLED | NEAR_FILLED, "./rfcs /home"},
    {READERS, HOME_FILLED | NEAR_EMPTY, "/home ./rfcs"},
    {READERS, HOME_FILLED | NEAR_FILLED | RUNNING, "/served! /home"},
    {READERS, HOME_FILLED | SHARE_CONFIGURED | RUNNING, "/served!"},
    {READERS, HOME_GONE | NEAR_FILLED, "./rfcs"},
    {READERS & ~ON(STATUS), HOME_GONE, "./rfcs gone"},
    {ON(STATUS), HOME_GONE, "./rfcs"},

    {CHECKERS, HOME_FILLED | RUNNING, "/home checks"},
    {CHECKERS, HOME_FILLED | NEAR_EMPTY, "./rfcs"},
    {CHECKERS, HOME_GONE, "./rfcs gone"},
    {ON(VERIFY) | ON(SIGN), HOME_FILLED | REPAIR, "./rfcs"},

    {FILLERS, HOME_FILLED | RUNNING, "./rfcs second"},
    {FILLERS, HOME_FILLED | NEAR_FILLED | TERMINAL, "./rfcs"},
    {FILLERS, HOME_GONE | TERMINAL, "./rfcs"},
    {FILLERS & ~ASKERS, HOME_FILLED | TERMINAL, "./rfcs second"},
    {ASKERS, HOME_FILLED | TERMINAL, "./rfcs offer"},
    {FILLERS | ON(SIGN) | ON(VERIFY), HOME_FILLED | TAKES_HOME | TERMINAL | REPAIR, "/home"},
};

TEST(each_command_takes_the_libraries_that_the_manual_names)
{
    static const char *const remarks[] = {"", " gone", " checks", " second", " offer"};
    char got[128];

    assert_int_equal(ALL, option_info(OPT_SHARE)->command_mask);
    for (size_t i = 0; i < sizeof(libraries) / sizeof(libraries[0]); i++)
        for (enum command c = 0; c < COMMAND_COUNT; c++) {
            if ((libraries[i].commands >> c & 1U) == 0)
                continue;

            const struct cmd_context w = decide(c, libraries[i].given);

            (void)snprintf(got, sizeof(got), "%s%s%s%s%s", w.library,
                           w.library_must_exist ? "!" : "", w.second_library != NULL ? " " : "",
                           w.second_library != NULL ? w.second_library : "", remarks[w.remark]);
            if (strcmp(got, libraries[i].wanted) != 0)
                fail_msg("row %zu, %s: %s", i, command_info(c)->name, got);
        }
}

static const struct {
    enum command command;
    unsigned given;
    const char *wanted; /* the servers, and what may happen */
} servers[] = {
    {COMMAND_READ, 0, HERE " look recall"},
    {COMMAND_READ, NO_DISCOVER | KEY, HERE " recall"},
    {COMMAND_READ, CLASSIC, HERE " recall"},
    {COMMAND_READ, FOUND, HERE " recall"},
    {COMMAND_READ, FOUND | AGREED, "nearby recall"},
    {COMMAND_READ, RUNNING, "joined recall"},
    {COMMAND_READ, RUNNING | RS_NAMED, "team recall"},
    {COMMAND_READ, RUNNING | SHARE_TYPED, HERE " look recall"},
    {COMMAND_READ, RS_NAMED | VARIABLE_MISSING, "none recall"},
    {COMMAND_STATUS, RS_NAMED, "team recall"},

    {COMMAND_SEARCH, RS_NAMED, "team words"},
    {COMMAND_SEARCH, RS_NAMED | KEY, "team words recall"},
    {COMMAND_SEARCH, FOUND, HERE " words"},
    {COMMAND_SEARCH, FOUND | AGREED, "nearby words"},
    {COMMAND_SEARCH, FOUND | DISCOVER, "nearby words"},
    {COMMAND_SEARCH, FOUND | KEY, "nearby words recall"},
    {COMMAND_SEARCH, RS_NAMED | VARIABLE_MISSING, "none"},
    {COMMAND_OPEN, RS_NAMED, "team words"},
    {COMMAND_OPEN, FOUND, HERE " words"},

    {COMMAND_PEER, RS_NAMED | CLASSIC, "team offer words"},
    {COMMAND_PEER, RS_NAMED | VARIABLE_MISSING, "team offer words"},
    {COMMAND_PEER, FOUND, HERE " offer words"},
    {COMMAND_MIRROR, FOUND | AGREED, "nearby offer words"},
    {COMMAND_GET, RUNNING, HERE " look offer recall"},
    {COMMAND_GET, FOUND, HERE " offer recall"},
    {COMMAND_GET, FOUND | DISCOVER, "nearby offer recall"},
    {COMMAND_GET, RS_NAMED | CLASSIC, "team recall"},
    {COMMAND_VERIFY, RS_NAMED, "team recall"},
    {COMMAND_UPDATE, RS_NAMED, "none recall"},
};

TEST(only_peers_and_doctor_ask_a_server_that_the_user_has_not_approved)
{
    for (enum command c = 0; c < COMMAND_COUNT; c++) {
        const struct cmd_context w = decide(c, FOUND);
        const bool is_asked = w.servers_source == SERVERS_DISCOVERED;

        assert_int_equal(is_asked, c == COMMAND_PEERS || c == COMMAND_DOCTOR);
        assert_false(is_asked && (w.is_server_chosen || w.may_share_documents));
    }
}

TEST(documents_and_words_go_only_to_a_server_that_the_user_has_chosen)
{
    char got[128];

    for (size_t i = 0; i < sizeof(servers) / sizeof(servers[0]); i++) {
        const struct cmd_context w = decide(servers[i].command, servers[i].given);

        (void)snprintf(got, sizeof(got), "%s%s%s%s%s", w.servers != NULL ? w.servers : "none",
                       w.may_discover_server ? " look" : "", w.may_share_documents ? " offer" : "",
                       w.may_send_search_terms ? " words" : "",
                       w.may_use_remembered_peers ? " recall" : "");
        if (strcmp(got, servers[i].wanted) != 0)
            fail_msg("row %zu: %s", i, got);
    }
}

/* These tests are about the real default, and connect to nobody. */
__attribute__((constructor)) static void use_real_default(void)
{
    unsetenv("P2PDI_DEFAULT_RS");
}
