/* Writes the manual pages in mdoc, from plain text and from the program's tables. Main thread. */
#include "p2pdi/front/batch/batch.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/help/help.h"

#include "manual_text.h"
#include "p2pdi/ui/widget/keys.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define LINE_WIDTH_MAX 72

/* Appends a character, escaping it if mdoc would interpret it or print a different glyph. */
static void append_escaped(struct buf *out, char c)
{
    static const char *const escapes[256] = {['\\'] = "\\e",  ['-'] = "\\-",    ['^'] = "\\(ha",
                                             ['~'] = "\\(ti", ['\''] = "\\(aq", ['"'] = "\\(dq"};

    if (escapes[(uint8_t)c] != NULL)
        buf_append_str(out, escapes[(uint8_t)c]);
    else
        buf_append_char(out, c);
}

/* Appends text as one macro argument. Without the \&, mdoc treats ";" as punctuation. */
static void append_quoted(struct buf *out, struct slice text)
{
    buf_append_str(out, "\"\\&");
    for (; text.n > 0; text = (struct slice){text.p + 1, text.n - 1})
        append_escaped(out, *text.p);
    buf_append_char(out, '"');
}

static void end_line(struct buf *out, size_t *column)
{
    if (*column > 0)
        buf_append_char(out, '\n');
    *column = 0;
}

/*
 * Appends a backquoted option or literal, and any punctuation that follows it. `c` points just past
 * the opening backquote. Returns the rest of the text.
 */
static const char *append_literal(struct buf *out, const char *c)
{
    struct slice text = {c, strcspn(c, "`")};
    bool is_option = text.n > 1 && *c == '-';

    buf_append_str(out, is_option ? ".Fl " : ".Ql ");
    append_quoted(out, is_option ? (struct slice){c + 1, text.n - 1} : text);
    for (c += text.n + 1; *c != '\0' && strchr(".,:;)", *c) != NULL; c++)
        buf_printf(out, " %c", *c);
    buf_append_char(out, '\n');
    return *c == ' ' ? c + 1 : c;
}

static void append_example(struct buf *out, struct slice line)
{
    buf_append_str(out, ".Dl ");
    append_quoted(out, line);
    buf_append_char(out, '\n');
}

/* Should the mdoc line break at this space? Each sentence and each literal starts a new line. */
static bool should_break_line(const char *space, size_t column)
{
    if (column == 0 || space[-1] == '.' || space[1] == '`')
        return true;
    return column + 1 + strcspn(space + 1, " ") > LINE_WIDTH_MAX;
}

/*
 * Appends prose as mdoc. In the input, a newline starts a paragraph and a tab starts an example
 * line.
 */
static void append_prose(struct buf *out, const char *c)
{
    size_t column = 0;

    while (*c != '\0') {
        if (*c == '\t') {
            const struct slice line = {c + 1, strcspn(c + 1, "\t\n")};

            end_line(out, &column);
            append_example(out, line);
            c = line.p + line.n;
        } else if (*c == '`') {
            end_line(out, &column);
            c = append_literal(out, c + 1);
        } else if (*c == '\n') {
            end_line(out, &column);
            buf_append_str(out, ".Pp\n");
            c++;
        } else if (*c == ' ' && should_break_line(c, column)) {
            end_line(out, &column);
            c++;
        } else {
            /* mdoc would treat a line that starts with "." as a macro. */
            if (column == 0 && *c == '.')
                buf_append_str(out, "\\&");
            append_escaped(out, *c);
            column++;
            c++;
        }
    }
    end_line(out, &column);
}

/* Appends a help text from a table, capitalising its first letter and adding a full stop. */
static void append_help_as_sentence(struct buf *out, const char *help)
{
    char text[HELP_SENTENCES_MAX];

    snprintf(text, sizeof(text), "%c%s.", toupper((unsigned char)*help), help + 1);
    append_prose(out, text);
}

/* ---- lists ----------------------------------------------------------------------------------- */

/* Begins a list item: a macro with a name, followed by any arguments. */
static void begin_item(struct buf *out, const char *macro, const char *name, const char *arguments)
{
    buf_printf(out, ".It %s %s", macro, name);
    if (*arguments != '\0') {
        buf_append_str(out, strncmp(arguments, "[=", 2) == 0 ? " Ns Ar " : " Ar ");
        append_quoted(out, slice_of(arguments));
    }
    buf_append_char(out, '\n');
}

/* Lists either the experiment commands, which have their own page, or all the other commands. */
static void append_commands(struct buf *out, bool for_experiment)
{
    for (enum command i = 0; i < COMMAND_COUNT; i++) {
        const bool is_experiment = (ON_EXPERIMENTS >> i & 1U) != 0;

        if (is_experiment != for_experiment)
            continue;
        begin_item(out, "Cm p2pdi", command_info(i)->name, command_info(i)->arguments_synopsis);
        append_help_as_sentence(out, command_info(i)->summary);
        buf_append_str(out, ".Pp\n");
        for (size_t j = 0; j < 2; j++) {
            append_prose(out, manual_examples[i][j]);
            append_example(out, slice_of(command_info(i)->examples[j]));
        }
    }
}

/* Appends a sentence listing the commands that accept the option. */
static void append_accepting_commands(struct buf *text, enum option_id id)
{
    size_t count = 0, named = 0;

    if (option_info(id)->command_mask == ON_ALL) {
        buf_append_str(text, "All commands accept this option.");
        return;
    }
    for (enum command c = 0; c < COMMAND_COUNT; c++)
        if (option_applies(id, c))
            count++;
    buf_append_str(text, "This option applies to");
    for (enum command c = 0; c < COMMAND_COUNT; c++) {
        if (!option_applies(id, c))
            continue;
        named++;
        buf_printf(text, " `%s`", command_info(c)->name);
        if (named == count)
            buf_append_char(text, '.');
        else if (named + 1 == count)
            buf_append_str(text, " and");
        else
            buf_append_char(text, ',');
    }
}

static void append_options(struct buf *out, bool for_experiment)
{
    for (enum option_id i = 0; i < OPTION_COUNT; i++) {
        const struct option_info *o = option_info(i);
        const bool is_experiment = (o->command_mask & ~ON_EXPERIMENTS) == 0;
        char macro[16] = "Fl", name[32];
        struct buf text;

        if (is_experiment != for_experiment)
            continue;
        if (o->short_letter != 0)
            snprintf(macro, sizeof(macro), "Fl %c , Fl", o->short_letter);
        snprintf(name, sizeof(name), "-%s", o->name);
        begin_item(out, macro, name, o->value_name == NULL ? "" : o->value_name);
        append_prose(out, manual_options[i]);
        buf_init(&text, HELP_SENTENCES_MAX);
        append_accepting_commands(&text, i);
        buf_append_char(&text, '\0');
        if (buf_status(&text) == DI_OK)
            append_prose(out, buf_bytes(&text));
        buf_fini(&text);
    }
}

static void list_commands(struct buf *out)
{
    append_commands(out, false);
}

static void list_options(struct buf *out)
{
    append_options(out, false);
}

static void list_experiment_items(struct buf *out)
{
    append_commands(out, true);
    append_options(out, true);
}

static void list_batch_commands(struct buf *out)
{
    for (enum batch_verb i = 0; i < BATCH_VERBS; i++) {
        begin_item(out, "Ic", batch_verb_info(i)->word, batch_verb_info(i)->arguments);
        append_help_as_sentence(out, batch_verb_info(i)->help);
    }
}

static void list_key_bindings(struct buf *out)
{
    for (size_t i = 0; i < keys_count; i++) {
        if (keys_starts_section(i))
            buf_printf(out, "%s.Ss %s\n.Bl -tag -width Shift-Down -compact\n", i > 0 ? ".El\n" : "",
                       keys[i].help_section);
        buf_append_str(out, ".It Sy ");
        append_quoted(out, slice_of(keys[i].label));
        buf_append_char(out, '\n');
        append_help_as_sentence(out, keys[i].description);
    }
    buf_append_str(out, ".El\n");
}

/*
 * Appends the list item for a JSON event. `members` is a NULL-terminated array of its field names.
 */
static void append_event(struct buf *out, const char *name, const char *more,
                         const char *const *members)
{
    buf_printf(out, ".It Cm %s\n", name);
    append_prose(out, more);
    if (**members == '\0')
        return;
    buf_append_str(out, ".br\nFields:\n.Va \"");
    for (size_t i = 0; members[i] != NULL; i++)
        buf_printf(out, "%s%s", i > 0 ? ", " : "", members[i]);
    buf_append_str(out, "\" .\n");
}

static void list_events(struct buf *out)
{
#define M(kind, name, value) name
#define X(KIND, name, more, ...)                                                                   \
    append_event(out, name, more, (const char *const[]){__VA_ARGS__, NULL});
    PEER_EVENT_MAP(X)
#undef X
#define X(name, type, more, ...)                                                                   \
    append_event(out, #name, more, (const char *const[]){__VA_ARGS__, NULL});
    RESULT_EVENT_MAP(X)
#undef X
#define X(name, more, members) append_event(out, name, more, (const char *const[]){members, NULL});
    OTHER_EVENT_MAP(X)
#undef X
#undef M
}

static void list_exit_codes(struct buf *out)
{
#define X(name, code, meaning)                                                                     \
    buf_printf(out, ".It %d\n", code);                                                             \
    append_prose(out, meaning);
    CLI_EXIT_MAP(X)
#undef X
}

/* ---- the pages ------------------------------------------------------------------------------- */

static void append_section(struct buf *out, const struct manual_section *s)
{
    static void (*const items[])(struct buf *) = {
        [MANUAL_COMMANDS] = list_commands, [MANUAL_OPTIONS] = list_options,
        [MANUAL_EXITS] = list_exit_codes,  [MANUAL_BATCH] = list_batch_commands,
        [MANUAL_EVENTS] = list_events,     [MANUAL_EXPERIMENT] = list_experiment_items};

    buf_printf(out, ".Sh %s\n", s->name);
    append_prose(out, s->text);
    if (s->generated_list == MANUAL_KEYS) {
        list_key_bindings(out);
    } else if (s->generated_list != MANUAL_NO_LIST) {
        buf_append_str(out, ".Bl -tag -width Ds\n");
        items[s->generated_list](out);
        buf_append_str(out, ".El\n");
    }
}

bool help_man_page(struct buf *out, const char *topic)
{
    static const char start[] = ".Dd $Mdocdate$\n.Dt P2PDI";

    for (size_t i = 0; i < manual_topic_count; i++) {
        if (strcmp(topic, manual_topics[i].name) != 0)
            continue;
        buf_printf(out, "%s-", start);
        for (const char *c = topic; *c != '\0'; c++)
            buf_append_char(out, (char)toupper((unsigned char)*c));
        buf_printf(out, " 7\n.Os\n.Sh NAME\n.Nm p2pdi-%s\n.Nd %s\n", topic,
                   manual_topics[i].summary);
        append_section(out, &manual_topics[i].section);
        buf_append_str(out, ".Sh SEE ALSO\n.Xr p2pdi 1\n");
        return true;
    }
    if (topic[0] != '\0')
        return false;
    buf_append_str(out, start);
    buf_append_str(out,
                   " 1\n.Os\n.Sh NAME\n.Nm p2pdi\n.Nd share RFCs between computers and read them "
                   "offline\n.Sh SYNOPSIS\n"
                   ".Nm\n.Op Ar rfc Ns Op # Ns Ar section\n"
                   ".Nm\n.Ar command\n.Op Ar option ...\n.Op Ar argument ...\n");
    for (size_t i = 0; i < manual_section_count; i++)
        append_section(out, &manual_sections[i]);
    return true;
}
