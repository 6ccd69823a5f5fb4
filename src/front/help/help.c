/* Writes the help texts, and the settings for --print-config. Main thread. */
#include "p2pdi/front/help/help.h"

#include "manual_text.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/front/batch/batch.h"
#include "p2pdi/front/console/output.h"
#include "p2pdi/front/options/config.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define DESCRIPTION_COLUMN BATCH_HELP_COLUMN
#define LINE_WIDTH_MAX 79

/* The command groups, most important first. Each ends where the next begins in COMMAND_MAP. */
static const struct command_group {
    enum command first_command;
    const char *name;
} command_groups[] = {
    {COMMAND_DEMO, "Share"},      {COMMAND_SEARCH, "Read"},  {COMMAND_CHECK, "Develop"},
    {COMMAND_UPDATE, "Download"}, {COMMAND_PEERS, "Manage"}, {COMMAND_EXPERIMENT, "Teach"},
};
#define COMMAND_GROUP_COUNT ARRAY_COUNT(command_groups)

static void list_command_group(struct buf *out, const struct command_group *t)
{
    const enum command end =
        t + 1 < command_groups + COMMAND_GROUP_COUNT ? t[1].first_command : COMMAND_COUNT;

    for (enum command c = t->first_command; c < end; c++)
        buf_printf(out, "%-10s%-12s%s\n", c == t->first_command ? t->name : "",
                   command_info(c)->name, command_info(c)->summary);
}

void help_program(struct buf *out)
{
    buf_append_str(out, "Usage: p2pdi COMMAND [OPTION]... [ARGUMENT]...\n"
                        "Share RFCs between computers and read them offline.\n\n");
    for (size_t i = 0; i < COMMAND_GROUP_COUNT; i++)
        list_command_group(out, &command_groups[i]);
    buf_append_str(out, "\nExamples:\n"
                        "  p2pdi               Browse the library\n"
                        "  p2pdi 9110#8.3      Read section 8.3 of RFC 9110\n"
                        "  p2pdi help peer     List a command's options\n"
                        "\nSee `man p2pdi` for the full manual.\n");
}

void help_batch(struct buf *out)
{
    buf_append_str(
        out, "Usage: p2pdi peer -c 'CMD; CMD'\n"
             "   or: p2pdi peer --batch [FILE]\n"
             "Separate commands with newlines or semicolons. '#' starts a comment.\n"
             "A failed command stops the script, unless you prefix the command with '-'.\n\n");
    batch_format_help(out);
    buf_append_str(out, "\nExamples:\n  p2pdi peer -c 'rfcquery; index caching'\n"
                        "  p2pdi peer -c 'register; wait peers 1; get 8609 8620-8650; hold'\n");
}

#define ON_LIBRARY_READERS (ON_LOOKUP | ON(LS) | ON(OPEN) | ON(STATUS))

/* Help text for an option of specific commands. In a table, the first matching row wins. */
struct option_text {
    enum option_id id;
    unsigned command_mask;
    const char *text; /* NULL ends the table */
};

/* Descriptions of options that have a different meaning for a particular command. */
static const struct option_text description_overrides[] = {
    {OPT_UP, ON(RS), "limit total tunnel traffic to RATE bytes per second"},
    {OPT_UP, ON(EXPERIMENT),
     "limit each peer's uploads to RATE bytes per second, or 0 for no limit"},
    {OPT_TUNNEL, ON(RS), "relay connections for peers behind NAT or a firewall"},
    {OPT_LISTEN, ON(EXPERIMENT), "listen on this address when leading an experiment"},
    {0},
};

/* Help texts for the defaults that are not simply a fixed value. */
static const struct option_text default_texts[] = {
    {OPT_SHARE, ON_LIBRARY_READERS,
     "your running peer's library; otherwise ./rfcs if it contains RFCs; otherwise the library set "
     "up by `update` or `mirror`"},
    {OPT_SHARE, ON(DOCTOR) | ON(LIBRARY) | ON(VERIFY),
     "./rfcs if it exists; otherwise the library set up by `update` or `mirror`"},
    {OPT_RS, ON(STATUS), "the server that your running peer uses"},
    {OPT_RS, ON_LIBRARY_READERS,
     "the server that your running peer uses; otherwise a server on this machine or the local "
     "network"},
    {OPT_RS, ON_ALL, "127.0.0.1:65423, or a server found on the local network"},
    {OPT_LISTEN, ON(RS), ":65423"},
    {OPT_LISTEN, ON(PEER) | ON(MIRROR), "the port used last time, or any free port"},
    {OPT_LISTEN, ON_ALL, "any free port"},
    {OPT_FROM, ON_ALL, "the RFC Editor"},
    {OPT_STATE, ON_ALL, "~/.local/state/p2pdi"},
    {OPT_WORKERS, ON_ALL, "2 per core, minimum 4"},
    {OPT_LIMIT, ON_ALL, "10, or fewer if the screen is too small"},
    {OPT_PRECOMPRESS, ON(PEER), "yes"},
    {OPT_PRECOMPRESS, ON(MIRROR), "no"},
    {OPT_UP, ON(EXPERIMENT),
     "the rate at which the centralised task takes about 8 seconds (longer above ten peers), but "
     "at least 100k; no limit "
     "with --machines"},
    {OPT_UP, ON_ALL, "no limit"},
    {OPT_DOWN, ON_ALL, "no limit"},
    {OPT_WIFI, ON_ALL, "detect automatically"},
    {OPT_TUNNEL, ON(RS), "yes"},
    {OPT_TUNNEL, ON_ALL, "yes if a network key is set, otherwise no"},
    {OPT_KEY, ON_ALL, "~/.config/p2pdi/key"},
    {OPT_WEB, ON_ALL, "off if a network key is set, otherwise all"},
    {OPT_SEARCH, ON_ALL, "yes"},
    {OPT_REPEAT, ON_ALL, "1"},
    {OPT_RFCS, ON_ALL, "generate sample documents"},
    {OPT_PEERS, ON_ALL, "6"},
    {OPT_FILES, ON(DEMO), "100"},
    {OPT_FILES, ON_ALL, "depends on --peers; 50 for six peers"},
    {OPT_SIZE, ON_ALL, "a realistic mix of sizes"},
    {0},
};

static const char *find_option_text(const struct option_text *v, enum option_id id, enum command c)
{
    while (v->text != NULL && (v->id != id || (v->command_mask >> c & 1U) == 0))
        v++;
    return v->text;
}

static const char *option_description(enum option_id id, enum command c)
{
    const char *text = find_option_text(description_overrides, id, c);

    return text != NULL ? text : option_info(id)->help;
}

static const char *option_default_text(enum option_id id, enum command c)
{
    const char *text = find_option_text(default_texts, id, c);

    return text == NULL && option_info(id)->value_name != NULL ? option_info(id)->default_value
                                                               : text;
}

/*
 * Writes text starting at DESCRIPTION_COLUMN, wrapping as needed. Returns the last line's length.
 */
static size_t wrap_explanation(struct buf *out, struct slice text)
{
    for (;;) {
        const size_t n = output_fitting_len(text, LINE_WIDTH_MAX - DESCRIPTION_COLUMN);

        buf_append(out, text.p, n);
        text = slice_trim((struct slice){text.p + n, text.n - n});
        if (text.n == 0)
            return DESCRIPTION_COLUMN + n;
        buf_printf(out, "\n%*s", DESCRIPTION_COLUMN, "");
    }
}

/* Writes an option's help: "-q, --quiet", its effect, and its default unless `deflt` is NULL. */
static void explain_option(struct buf *out, const struct option_info *o, const char *effect,
                           const char *deflt)
{
    char letter[8] = "", left[LINE_WIDTH_MAX], label[2 * LINE_WIDTH_MAX];
    const char *value = o->value_name != NULL ? o->value_name : "";
    const bool needs_space = o->value_name != NULL && strncmp(o->value_name, "[=", 2) != 0;

    if (o->short_letter != 0)
        snprintf(letter, sizeof(letter), "-%c, ", o->short_letter);
    snprintf(left, sizeof(left), "%s--%s%s%s", letter, o->name, needs_space ? " " : "", value);
    buf_printf(out, "  %-*s", DESCRIPTION_COLUMN - 2, left);
    const size_t used = wrap_explanation(out, slice_of(effect));

    if (deflt != NULL) {
        snprintf(label, sizeof(label), "(default: %s)", deflt);
        if (used + 1 + strlen(label) <= LINE_WIDTH_MAX)
            buf_append_char(out, ' ');
        else
            buf_printf(out, "\n%*s", DESCRIPTION_COLUMN, "");
        (void)wrap_explanation(out, slice_of(label));
    }
    buf_append_char(out, '\n');
}

/* The groups of options, in the order in which a command's help lists them. */
enum option_group { GROUP_OWN, GROUP_LOCATION, GROUP_RELATED, GROUP_SHARED };
/* Options accepted by at least this many commands belong to GROUP_SHARED. */
#define SHARED_MIN_COMMANDS 10

static enum option_group classify_option(enum option_id id)
{
    size_t commands = 0;

    if (id == OPT_SHARE || id == OPT_RS)
        return GROUP_LOCATION;
    for (enum command c = 0; c < COMMAND_COUNT; c++)
        if (option_applies(id, c))
            commands++;
    if (commands == 1)
        return GROUP_OWN;
    return commands < SHARED_MIN_COMMANDS ? GROUP_RELATED : GROUP_SHARED;
}

static void list_shared_options(struct buf *out, enum command c)
{
    buf_append_str(out, "\nShared options (see `p2pdi help options`):\n ");
    size_t line = out->len - 1;

    for (enum option_id i = 0; i < OPTION_COUNT; i++) {
        const struct option_info *o = option_info(i);

        if (!option_applies(i, c) || classify_option(i) != GROUP_SHARED)
            continue;
        const size_t width = o->short_letter != 0 ? strlen(" -q") : strlen(" --") + strlen(o->name);

        if (out->len - line + width > LINE_WIDTH_MAX) {
            line = out->len + 1;
            buf_append_str(out, "\n ");
        }
        if (o->short_letter != 0)
            buf_printf(out, " -%c", o->short_letter);
        else
            buf_printf(out, " --%s", o->name);
    }
    buf_append_char(out, '\n');
}

void help_shared_options(struct buf *out)
{
    buf_append_str(out, "These options are shared by many commands.\n"
                        "To turn off a flag, append =no, as in --quiet=no.\n\n");
    for (enum option_id i = 0; i < OPTION_COUNT; i++)
        if (classify_option(i) == GROUP_SHARED)
            explain_option(out, option_info(i), option_info(i)->help,
                           option_default_text(i, COMMAND_PEER));
}

/* Does `word` equal `name` or its plural? */
static bool matches_name(const char *word, const char *name)
{
    const size_t len = strlen(name);

    if (strncasecmp(word, name, len) != 0)
        return false;
    return word[len] == '\0' || strcasecmp(word + len, "s") == 0;
}

/* Explains a command of the batch language. Returns false if the word is not one. */
static bool explain_batch_command(struct buf *out, const char *word)
{
    for (enum batch_verb i = 0; i < BATCH_VERBS; i++) {
        const struct batch_verb_info *b = batch_verb_info(i);
        char text[HELP_SENTENCES_MAX];

        if (strcasecmp(word, b->word) != 0)
            continue;
        buf_printf(out, "  %s%s%s\n", b->word, *b->arguments == '\0' ? "" : " ", b->arguments);
        snprintf(text, sizeof(text), "%c%s.", toupper((unsigned char)*b->help), b->help + 1);
        output_wrap(out, 0, slice_of(text));
        buf_append_str(out,
                       "\nThis is a batch command. See `p2pdi help batch` for the full list.\n");
        return true;
    }
    return false;
}

bool help_explain_word(struct buf *out, const char *word)
{
    bool is_known = false;

    for (enum option_id i = 0; i < OPTION_COUNT; i++) {
        if (!matches_name(word, option_info(i)->name))
            continue;
        explain_option(out, option_info(i), option_info(i)->help, NULL);
        output_wrap(out, 0, slice_of(manual_options[i]));
        buf_append_char(out, '\n');
        is_known = true;
    }
    if (!is_known)
        return explain_batch_command(out, word);
    buf_append_str(out, "See `man p2pdi` for more information.\n");
    return true;
}

void help_command(struct buf *out, enum command c)
{
    const struct command_info *info = command_info(c);

    buf_printf(out, "Usage: p2pdi %s [OPTION]...%s%s\n%s.\n", info->name,
               *info->arguments_synopsis == '\0' ? "" : " ", info->arguments_synopsis,
               info->summary);
    if (c == COMMAND_CHECK)
        buf_append_str(
            out,
            "To skip a citation, write \"p2pdi: ignore\" on the same line or the line above.\n");
    if (c == COMMAND_KEY)
        buf_append_str(
            out, "\n  new                        create a key\n"
                 "  add                        add a key that was created on another machine\n"
                 "  show                       print the keys\n"
                 "  drop NAME                  remove the key with this name\n"
                 "\nWith no arguments, `p2pdi key` lists the key names.\n");
    const size_t before_options = out->len;

    for (enum option_group group = 0; group < GROUP_SHARED; group++) {
        for (enum option_id i = 0; i < OPTION_COUNT; i++) {
            if (!option_applies(i, c) || classify_option(i) != group)
                continue;
            if (out->len == before_options)
                buf_append_char(out, '\n');
            explain_option(out, option_info(i), option_description(i, c),
                           option_default_text(i, c));
        }
    }
    list_shared_options(out, c);
    buf_printf(out, "\nExamples:\n  %s\n  %s\n", info->examples[0], info->examples[1]);
}

/* Would this option's default count as the user's choice, if it stood in a configuration file? */
static bool is_choice_once_set(enum option_id id)
{
    return id == OPT_SHARE || id == OPT_RS || id == OPT_LISTEN || id == OPT_PRECOMPRESS ||
           id == OPT_LIMIT;
}

void help_settings(struct buf *out, const struct options *o)
{
    for (enum option_id i = 0; i < OPTION_COUNT; i++) {
        const struct setting *s = &o->settings[i];
        char environment[OPTION_ENVIRONMENT_SIZE];

        if (!option_info(i)->is_configurable || s->value == NULL)
            continue;
        /* `experiment` accepts --listen only on the command line. */
        if (i == OPT_LISTEN && o->command == COMMAND_EXPERIMENT)
            continue;
        /*
         * Omit the default key file if it does not exist: configuring a missing key file is an
         * error.
         */
        if (i == OPT_KEY && s->source == SOURCE_DEFAULT && access(s->value, F_OK) != 0)
            continue;
        if (s->source == SOURCE_DEFAULT && is_choice_once_set(i))
            buf_append_str(out, "# ");
        /* Without the command's name, these keys would mean something else in a file. */
        if (i == OPT_LISTEN || (o->command == COMMAND_RS && (i == OPT_TUNNEL || i == OPT_UP)))
            buf_printf(out, "%s.", command_info(o->command)->name);
        buf_printf(out, "%s = ", option_info(i)->name);
        const bool mirrors = o->command == COMMAND_MIRROR || options_flag(o, OPT_MIRROR);
        if (i == OPT_PRECOMPRESS && s->source == SOURCE_DEFAULT && mirrors)
            config_append_value(out, option_default_text(i, COMMAND_MIRROR));
        else if (i == OPT_FROM && strchr(s->value, '@') != NULL)
            config_append_value(out, hide_password(s->value).text);
        else
            config_append_value(out, s->value);
        buf_append_str(out, "  # ");
        if (s->source == SOURCE_COMMAND_LINE) {
            buf_printf(out, "--%s\n", option_info(i)->name);
        } else if (s->source == SOURCE_ENVIRONMENT) {
            option_environment_name(i, environment);
            buf_printf(out, "%s\n", environment);
        } else if (s->source == SOURCE_USER || s->source == SOURCE_SYSTEM) {
            buf_printf(out, "%s:%u\n", o->config_paths[s->source == SOURCE_USER ? 0 : 1], s->line);
        } else {
            buf_append_str(out, "default\n");
        }
    }
}
