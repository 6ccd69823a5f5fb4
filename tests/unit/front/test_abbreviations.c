/* Each abbreviation of an option that a release accepted keeps its meaning. */
#include "../../support/test.h"

#include "p2pdi/front/batch/batch.h"
#include "p2pdi/front/options/options.h"

#include <stdio.h>
#include <string.h>

#define EVERYWHERE "json quiet verbose print-config help version"

/* The options of each command, besides those that all have. A release adds its rows. */
static const struct {
    const char *command, *options;
} released[] = {
    /* f9f2ebd */
    {"rs", "listen state workers trace"},
    {"peer", "rs listen share state workers downloads compress up down batch command manual trace"},
    {"get", "rs listen share state workers downloads compress up down trace"},
    {"ls", "rs trace"},
    {"peers", "rs trace"},
    {"experiment", "up task rfcs peers files seed out"},
    {"demo", "rfcs peers files seed"},
    {"doctor", "rs listen share state trace"},
    /* 33f4ef0 */
    {"rs", "listen state workers discover trace"},
    {"peer", "rs listen share state workers downloads compress up down batch command manual "
             "classic discover trace bell"},
    {"get", "rs listen share state workers downloads compress up down classic discover trace bell"},
    {"ls", "rs classic discover trace"},
    {"peers", "rs classic discover trace"},
    {"top", "state trace"},
    {"experiment", "up task rfcs peers files seed out"},
    {"demo", "rfcs peers files seed"},
    {"library", "share"},
    {"doctor", "rs listen share state classic discover trace"},
    /* 59a7c775 */
    {"update", "share from state key trust unlisted"},
    {"get", "rs listen share state workers downloads compress up down announce key trust "
            "unlisted web with-references classic discover trace bell"},
    {"mirror", "rs listen share state workers downloads compress precompress up down announce "
               "key trust unlisted web search classic discover trace bell"},
    {"search", "rs share state key trust unlisted search current limit classic discover trace"},
    {"read", "rs share state key trust unlisted search classic discover trace"},
    {"info", "rs share state key trust unlisted search classic discover trace"},
    {"ls", "rs share state key classic discover trace"},
    {"rs", "listen state workers key web discover trace"},
    {"peer", "rs listen share state workers downloads compress precompress up down announce "
             "key trust unlisted batch command web manual mirror search classic discover trace "
             "bell"},
    {"peers", "rs key classic discover trace"},
    {"top", "state key trace"},
    {"key", "key"},
    {"sign", "share with yes"},
    {"verify", "rs share state compress down key trust unlisted classic discover repair trace"},
    {"library", "share"},
    {"doctor", "rs listen share state announce key trust unlisted web classic discover trace"},
    {"demo", "rfcs peers files seed"},
    {"experiment", "up task repeat machines join rfcs peers files seed out"},
    /* 872906d2; its other commands have the options of 59a7c775 */
    {"update", "from share state key trust unlisted search"},
    {"read", "requirements share rs state key trust unlisted search classic discover trace"},
    {"info", "bibtex share rs state key trust unlisted search classic discover trace"},
    {"open", "share state key trust unlisted search"},
    {"ls", "share rs state key trust unlisted classic discover trace"},
    {"check", "share rs state key trust unlisted search classic discover trace"},
    {"mcp", "share rs state key trust unlisted search classic discover trace"},
    {"top", "state key trust unlisted trace"},
    {"status", "share state key trust unlisted search"},
    {"library", "share state"},
    /* 9f60b796 */
    {"read",
     "rs share state key trust unlisted search requirements grammar classic discover trace"},
    {"open", "rs share state key trust unlisted search discover"},
    {"ls", "rs share state key trust unlisted author since classic discover trace"},
    {"check", "rs share state key trust unlisted search exclude no-ignore baseline format classic "
              "discover trace"},
    {"diff", "rs share state key trust unlisted search classic discover trace"},
    /* 90d5c7f8 */
    {"rs", "listen state workers up tunnel key web discover trace"},
    {"peer", "rs listen share state workers downloads compress precompress up down announce "
             "tunnel key trust unlisted batch command web manual mirror search classic discover "
             "trace bell"},
    {"mirror", "rs listen share state workers downloads compress precompress up down announce "
               "tunnel key trust unlisted web search classic discover trace bell"},
    {"doctor",
     "rs listen share state announce tunnel key trust unlisted web classic discover trace"},
    {"experiment", "listen up task repeat machines join rfcs peers files seed out"},
    {"demo", "rfcs peers files seed try"},
    /* 71c1b423 */
    {"get", "rs listen share from state workers downloads compress up down announce key trust "
            "unlisted web with-references classic discover trace bell"},
    {"experiment", "listen up task repeat machines join rfcs peers files size seed out"},
};

static const char *const samples[] = {
    "1",     "127.0.0.1:1", "1m",   "never", "yes",
    "40001", "all",         "2020", "text",  "SHA256:0ho+W9H8XZIOxwDzztrOneSp49y4pOMxe/LjgGLp/90"};

/* Does the command take the abbreviation for that option, with some value that suits it? */
static bool means(const char *command, struct slice abbreviation, struct slice name)
{
    enum command c = 0;
    enum option_id id = 0;
    bool taken = false;

    while (strcmp(command_info(c)->name, command) != 0)
        c++;
    while (id < OPTION_COUNT &&
           (!option_applies(id, c) || !slice_equal(slice_of(option_info(id)->name), name)))
        id++;
    assert_true(id < OPTION_COUNT);
    for (size_t i = 0; i < sizeof(samples) / sizeof(samples[0]) && !taken; i++) {
        char first[] = "command", word[128], help[] = "--help";
        char *argv[] = {first, word, help, NULL};
        struct problem problem = {0};
        struct options o;

        snprintf(word, sizeof(word), "--%.*s=%s", (int)abbreviation.n, abbreviation.p, samples[i]);
        taken = options_load(&o, c, 3, argv, NULL, NULL, batch_is_script, &problem) == DI_OK &&
                o.settings[id].source == SOURCE_COMMAND_LINE;
        options_fini(&o);
    }
    return taken;
}

/* names: each has a blank before it. */
static size_t count_beginnings(const char *names, struct slice prefix)
{
    size_t count = 0;
    for (const char *at = names; (at = strchr(at, ' ')) != NULL;)
        count += strncmp(++at, prefix.p, prefix.n) == 0;
    return count;
}

TEST(released_abbreviations_keep_their_meaning)
{
    size_t lost = 0;

    for (size_t r = 0; r < sizeof(released) / sizeof(released[0]); r++) {
        char names[512];
        snprintf(names, sizeof(names), " %s " EVERYWHERE, released[r].options);
        for (const char *at = names; (at = strchr(at, ' ')) != NULL;) {
            at++;
            const struct slice name = {at, strcspn(at, " ")};
            for (struct slice prefix = {at, 1}; prefix.n <= name.n; prefix.n++) {
                if ((prefix.n < name.n && count_beginnings(names, prefix) > 1) ||
                    means(released[r].command, prefix, name))
                    continue;
                print_message("%s --%.*s meant --%.*s: add it to ABBREVIATION_MAP\n",
                              released[r].command, (int)prefix.n, prefix.p, (int)name.n, name.p);
                lost++;
            }
        }
    }
    assert_int_equal(lost, 0);
}
