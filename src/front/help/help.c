/* Help and settings as text. Main thread. */
#include "p2pdi/front/help/help.h"

#include "p2pdi/front/batch/batch.h"
#include "p2pdi/front/options/config.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define COLUMN BATCH_HELP_COLUMN /* where explanations start */
#define HALF 39                  /* of a line */

static void explain(struct buf *out, const char *left, const char *right)
{
    buf_printf(out, "  %-*s%s\n", COLUMN - 2, left, right);
}

/* The groups of commands, with daily use first. Each ends where another begins in COMMAND_MAP. */
static const struct task {
    enum command first;
    const char *name;
    const char *summary; /* for all its commands, so that the help fits a screen; may be NULL */
} tasks[] = {
    {COMMAND_SEARCH, "Look up", NULL},
    {COMMAND_CHECK, "Implement", NULL},
    {COMMAND_UPDATE, "Get RFCs", NULL},
    {COMMAND_RS, "Run a network", NULL},
    {COMMAND_STATUS, "Diagnose", "Find out how things stand."},
    {COMMAND_KEY, "Protect it", "Keep strangers and false texts out."},
    {COMMAND_DEMO, "Teach", "Watch peers at work, and time them."},
};
#define TASK_COUNT (sizeof(tasks) / sizeof(tasks[0]))

static void explain_task(struct buf *out, const struct task *t)
{
    enum command end = COMMAND_COUNT;

    for (size_t i = 0; i < TASK_COUNT; i++)
        if (tasks[i].first > t->first && tasks[i].first < end)
            end = tasks[i].first;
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
    buf_append_str(out, "Usage: p2pdi COMMAND [OPTION]... [ARGUMENT]...\n"
                        "An RFC library that the computers of a team share with each other.\n");
    for (size_t i = 0; i < TASK_COUNT; i++)
        explain_task(out, &tasks[i]);
    buf_append_str(
        out, "Examples:\n"
             "  p2pdi 9110#8.3           Reads that section. `p2pdi` alone opens the library.\n"
             "  p2pdi help get           Lists its options; `help batch` the batch language.\n");
}

void help_batch(struct buf *out)
{
    buf_append_str(out, "Usage: p2pdi peer -c 'CMD; CMD' | p2pdi peer --batch [FILE]\n"
                        "Commands stand one a line or with ; between them. # starts a comment."
                        "\nA command that fails ends the script, unless it has a - before it.\n\n");
    batch_format_help(out);
    buf_append_str(out, "\nExamples:\n  p2pdi peer -c 'rfcquery; index caching'\n"
                        "  p2pdi peer -c 'wait peers 1; get 8609 8620-8650; hold'\n");
}

#define PART_SIZE 80

/* "-q, --quiet" and what it does, with its default. */
static void format_option(const struct option_info *o, char left[PART_SIZE], char right[PART_SIZE])
{
    char letter[8] = "";
    bool show = o->value != NULL && o->deflt != NULL;

    if (o->letter != 0)
        snprintf(letter, sizeof(letter), "-%c, ", o->letter);
    snprintf(left, PART_SIZE, "%s--%s%s%s", letter, o->name,
             o->value == NULL || strncmp(o->value, "[=", 2) == 0 ? "" : " ",
             o->value == NULL ? "" : o->value);
    snprintf(right, PART_SIZE, "%s%s%s%s", o->help, show ? " (" : "", show ? o->deflt : "",
             show ? ")" : "");
}

static void explain_option(struct buf *out, enum option_id id)
{
    char left[PART_SIZE], right[PART_SIZE];

    if (id == OPTION_COUNT)
        return;
    format_option(option_info(id), left, right);
    explain(out, left, right);
}

static bool may_share_line(enum option_kind kind)
{
    return kind == KIND_PORT || kind == KIND_FLAG || kind == KIND_RATE || kind == KIND_THREADS ||
           kind == KIND_KEY || kind == KIND_SIGNERS || kind == KIND_WEB || kind == KIND_COMPRESS;
}

enum option_group { GROUP_OWN, GROUP_LIBRARY, GROUP_SHARED, GROUPS };

static enum option_group group_of(enum option_id id)
{
    size_t commands = 0;

    for (enum command c = 0; c < COMMAND_COUNT; c++)
        commands += option_applies(id, c);
    if (commands == 1)
        return GROUP_OWN;
    return id == OPT_SHARE ? GROUP_LIBRARY : GROUP_SHARED;
}

/* Two options share a line if they are short, so that the help fits a screen. */
static void explain_options(struct buf *out, enum command c, enum option_group group)
{
    enum option_id waits = OPTION_COUNT; /* a short one, for another */
    char left[PART_SIZE], right[PART_SIZE], first[HALF], second[HALF];

    for (enum option_id i = 0; i < OPTION_COUNT; i++) {
        enum option_kind kind = option_info(i)->kind;
        if (!option_applies(i, c) || group_of(i) != group)
            continue;
        format_option(option_info(i), left, right);
        if (!may_share_line(kind) || snprintf(second, HALF, "%s  %s", left, right) >= HALF) {
            explain_option(out, waits);
            explain(out, left, right);
            waits = OPTION_COUNT;
        } else if (waits == OPTION_COUNT) {
            memcpy(first, second, HALF);
            waits = i;
        } else {
            buf_printf(out, "  %-*s%s\n", HALF, first, second);
            waits = OPTION_COUNT;
        }
    }
    explain_option(out, waits);
}

void help_command(struct buf *out, enum command c)
{
    const struct command_info *info = command_info(c);

    buf_printf(out, "Usage: p2pdi %s [OPTION]...%s%s\n%s\n", info->name,
               *info->arguments == '\0' ? "" : " ", info->arguments, info->summary);
    if (c == COMMAND_CHECK)
        buf_append_str(
            out, "To accept one, write \"p2pdi: ignore\" in its line or in the line above.\n");
    for (enum option_group group = 0; group < GROUPS; group++)
        explain_options(out, c, group);
    buf_printf(out, "Examples:\n  %s\n  %s\n", info->examples[0], info->examples[1]);
}

void help_settings(struct buf *out, const struct options *o)
{
    for (enum option_id i = 0; i < OPTION_COUNT; i++) {
        const struct setting *s = &o->set[i];
        char environment[OPTION_ENVIRONMENT_SIZE];

        if (!option_info(i)->anywhere || s->value == NULL)
            continue;
        /* As a setting, a file that is not there would be an error. */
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
