/* Writes the help texts, and the settings for --print-config. Main thread. */
#include "p2pdi/front/help/help.h"

#include "manual_text.h"

#include "p2pdi/front/batch/batch.h"
#include "p2pdi/front/console/output.h"
#include "p2pdi/front/options/config.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define COLUMN BATCH_HELP_COLUMN /* where explanations start */
#define LINE_MOST 79

/* The groups of commands, with the core first. Each ends where the next begins in COMMAND_MAP. */
static const struct task {
    enum command first;
    const char *name;
    /* One line for the whole group, so that the help fits a screen; may be NULL. */
    const char *summary;
} tasks[] = {
    {COMMAND_DEMO, "Share RFCs", NULL},
    {COMMAND_SEARCH, "Look up", NULL},
    {COMMAND_CHECK, "Implement", NULL},
    {COMMAND_UPDATE, "Get RFCs", NULL},
    {COMMAND_PEERS, "Watch", "List the peers, or show one that is running."},
    {COMMAND_STATUS, "Diagnose", "Find out how things stand."},
    {COMMAND_KEY, "Protect it", "Restrict who may join, and sign documents."},
    {COMMAND_EXPERIMENT, "Teach", NULL},
};
#define TASK_COUNT (sizeof(tasks) / sizeof(tasks[0]))

static void explain_task(struct buf *out, const struct task *t)
{
    const enum command end = t + 1 < tasks + TASK_COUNT ? t[1].first : COMMAND_COUNT;

    buf_printf(out, "%-15s", t->name);
    for (enum command c = t->first; c < end; c++) {
        const struct command_info *info = command_info(c);

        if (t->summary != NULL)
            buf_printf(out, "%s%s", info->name, c + 1 < end ? ", " : "   ");
        else
            buf_printf(out, "%*s%-12s%s\n", c > t->first ? 15 : 0, "", info->name, info->summary);
    }
    if (t->summary != NULL)
        buf_printf(out, "%s\n", t->summary);
}

void help_program(struct buf *out)
{
    buf_append_str(out,
                   "Usage: p2pdi COMMAND [OPTION]... [ARGUMENT]...\n"
                   "With p2pdi, computers get RFCs from each other. You can read them offline.\n");
    for (size_t i = 0; i < TASK_COUNT; i++)
        explain_task(out, &tasks[i]);
    buf_append_str(
        out, "Examples:\n"
             "  p2pdi 9110#8.3           Reads that section. `p2pdi` alone opens the library.\n"
             "  p2pdi help peer          Lists its options. `man p2pdi` tells more.\n");
}

void help_batch(struct buf *out)
{
    buf_append_str(out, "Usage: p2pdi peer -c 'CMD; CMD' | p2pdi peer --batch [FILE]\n"
                        "Commands stand one a line or with ; between them. # starts a comment."
                        "\nA command that fails ends the script, unless it has a - before it.\n\n");
    batch_format_help(out);
    buf_append_str(out, "\nExamples:\n  p2pdi peer -c 'rfcquery; index caching'\n"
                        "  p2pdi peer -c 'register; wait peers 1; get 8609 8620-8650; hold'\n");
}

#define ON_LOOK_UP (ON_CONSULT | ON(LS) | ON(OPEN) | ON(STATUS))

/* How the help describes the defaults that are more than a fixed value. The first matching row counts. */
static const struct {
    enum option_id id;
    unsigned commands;
    const char *text;
} defaults[] = {
    {OPT_SHARE, ON_LOOK_UP, "the one that `p2pdi status` names"},
    {OPT_SHARE, ON(DOCTOR) | ON(LIBRARY) | ON(VERIFY), "./rfcs, else the remembered one"},
    {OPT_RS, ON(STATUS), "your peer's"},
    {OPT_RS, ON_LOOK_UP, "your peer's, else one here or nearby"},
    {OPT_RS, ON_ALL, "127.0.0.1:65423, else one nearby"},
    {OPT_LISTEN, ON(RS), ":65423"},
    {OPT_LISTEN, ON(PEER) | ON(MIRROR), "its last port, else a free one"},
    {OPT_LISTEN, ON_ALL, "a free port"},
    {OPT_LIMIT, ON_ALL, "a screenful; in a pipe 10"},
    {OPT_PRECOMPRESS, ON(PEER), "yes"},
    {OPT_UP, ON(RS), "in all tunnels; no limit"},
    {OPT_TUNNEL, ON(RS), "yes"},
    {OPT_TUNNEL, ON_ALL, "no; with a key yes"},
    {OPT_FILES, ON(DEMO), "100"},
    {OPT_FILES, ON_ALL, "10 from each other"},
};

static const char *default_of(enum option_id id, enum command c)
{
    for (size_t i = 0; i < sizeof(defaults) / sizeof(defaults[0]); i++)
        if (defaults[i].id == id && (defaults[i].commands >> c & 1U) != 0)
            return defaults[i].text;
    return option_info(id)->value != NULL ? option_info(id)->deflt : NULL;
}

/* Writes an option's line of help: "-q, --quiet", its effect, and its default unless deflt is NULL. */
static void explain_option(struct buf *out, const struct option_info *o, const char *deflt)
{
    char letter[8] = "", left[LINE_MOST];
    const char *value = o->value != NULL ? o->value : "";
    const bool needs_blank = o->value != NULL && strncmp(o->value, "[=", 2) != 0;

    if (o->letter != 0)
        snprintf(letter, sizeof(letter), "-%c, ", o->letter);
    snprintf(left, sizeof(left), "%s--%s%s%s", letter, o->name, needs_blank ? " " : "", value);
    buf_printf(out, "  %-*s%s", COLUMN - 2, left, o->help);
    if (deflt != NULL)
        buf_printf(out, " (%s)", deflt);
    buf_append_char(out, '\n');
}

/* The groups of options, in the order in which a command's help lists them. */
enum option_group { GROUP_OWN, GROUP_WHERE, GROUP_RELATED, GROUP_SHARED };
#define SHARED_BY 10 /* an option of at least this many commands is in GROUP_SHARED */

static enum option_group group_of(enum option_id id)
{
    size_t commands = 0;

    if (id == OPT_SHARE || id == OPT_RS)
        return GROUP_WHERE;
    if (id == OPT_BELL || id == OPT_WIFI) /* `p2pdi peer --help` has to fit a screen */
        return GROUP_SHARED;
    for (enum command c = 0; c < COMMAND_COUNT; c++)
        if (option_applies(id, c))
            commands++;
    if (commands == 1)
        return GROUP_OWN;
    return commands < SHARED_BY ? GROUP_RELATED : GROUP_SHARED;
}

static void name_shared_options(struct buf *out, enum command c)
{
    size_t line = out->len;

    buf_append_str(out, "Also (`p2pdi help options`):");
    for (enum option_id i = 0; i < OPTION_COUNT; i++) {
        const struct option_info *o = option_info(i);

        if (!option_applies(i, c) || group_of(i) != GROUP_SHARED)
            continue;
        if (out->len - line + strlen(" --") + strlen(o->name) > LINE_MOST) {
            line = out->len + 1;
            buf_append_str(out, "\n ");
        }
        if (o->letter != 0)
            buf_printf(out, " -%c", o->letter);
        else
            buf_printf(out, " --%s", o->name);
    }
    buf_append_char(out, '\n');
}

void help_shared_options(struct buf *out)
{
    buf_append_str(out, "Many commands share these options. =no undoes one that takes no value.\n");
    for (enum option_id i = 0; i < OPTION_COUNT; i++)
        if (group_of(i) == GROUP_SHARED)
            explain_option(out, option_info(i), NULL);
}

/* Is the word that name, or its plural? */
static bool is_name(const char *word, const char *name)
{
    const size_t len = strlen(name);

    if (strncasecmp(word, name, len) != 0)
        return false;
    return word[len] == '\0' || strcasecmp(word + len, "s") == 0;
}

/* Explains a command of the batch language. Returns false if the word is none. */
static bool explain_batch_word(struct buf *out, const char *word)
{
    for (enum batch_verb i = 0; i < BATCH_VERBS; i++) {
        const struct batch_info *b = batch_info(i);

        if (strcasecmp(word, b->word) != 0)
            continue;
        buf_printf(out, "  %s%s%s\n", b->word, *b->arguments == '\0' ? "" : " ", b->arguments);
        output_wrap(out, 0, slice_of(b->help));
        buf_append_str(out, "\nThis is a command for a peer. `p2pdi help batch` lists them all.\n");
        return true;
    }
    return false;
}

bool help_option(struct buf *out, const char *word)
{
    bool is_known = false;

    for (enum option_id i = 0; i < OPTION_COUNT; i++) {
        if (!is_name(word, option_info(i)->name))
            continue;
        explain_option(out, option_info(i), NULL);
        output_wrap(out, 0, slice_of(manual_options[i]));
        buf_append_char(out, '\n');
        is_known = true;
    }
    if (!is_known)
        return explain_batch_word(out, word);
    buf_append_str(out, "`man p2pdi` tells more.\n");
    return true;
}

void help_command(struct buf *out, enum command c)
{
    const struct command_info *info = command_info(c);

    buf_printf(out, "Usage: p2pdi %s [OPTION]...%s%s\n%s\n", info->name,
               *info->arguments == '\0' ? "" : " ", info->arguments, info->summary);
    if (c == COMMAND_CHECK)
        buf_append_str(
            out, "To accept one, write \"p2pdi: ignore\" in its line or in the line above.\n");
    for (enum option_group group = 0; group < GROUP_SHARED; group++)
        for (enum option_id i = 0; i < OPTION_COUNT; i++)
            if (option_applies(i, c) && group_of(i) == group)
                explain_option(out, option_info(i), default_of(i, c));
    name_shared_options(out, c);
    buf_printf(out, "Examples:\n  %s\n  %s\n", info->examples[0], info->examples[1]);
}

void help_settings(struct buf *out, const struct options *o)
{
    for (enum option_id i = 0; i < OPTION_COUNT; i++) {
        const struct setting *s = &o->set[i];
        char environment[OPTION_ENVIRONMENT_SIZE];

        if (!option_info(i)->anywhere || s->value == NULL)
            continue;
        /* `experiment` takes --listen only from the command line. */
        if (i == OPT_LISTEN && o->command == COMMAND_EXPERIMENT)
            continue;
        /* Leaves out a default key file that does not exist: naming it in a configuration is an error. */
        if (i == OPT_KEY && s->source == SOURCE_DEFAULT && access(s->value, F_OK) != 0)
            continue;
        buf_printf(out, "%s = ", option_info(i)->name);
        config_append_value(out, s->value);
        buf_append_str(out, "  # ");
        if (s->source == SOURCE_LINE) {
            buf_printf(out, "--%s\n", option_info(i)->name);
        } else if (s->source == SOURCE_ENVIRONMENT) {
            option_environment_name(i, environment);
            buf_printf(out, "%s\n", environment);
        } else if (s->source == SOURCE_USER || s->source == SOURCE_SYSTEM) {
            buf_printf(out, "%s:%u\n", o->path[s->source == SOURCE_USER ? 0 : 1], s->line);
        } else {
            buf_append_str(out, "default\n");
        }
    }
}
