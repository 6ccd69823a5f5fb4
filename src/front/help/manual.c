/* Writes the manual pages in mdoc, from plain text and from the program's tables. Main thread. */
#include "p2pdi/front/batch/batch.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/help/help.h"

#include "manual_text.h"
#include "p2pdi/ui/widget/keys.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define LINE_MOST 72

/* Appends a character. Escapes it if mdoc would interpret it or print another glyph. */
static void put_char(struct buf *out, char c)
{
    static const char *const escapes[256] = {['\\'] = "\\e",  ['-'] = "\\-",    ['^'] = "\\(ha",
                                             ['~'] = "\\(ti", ['\''] = "\\(aq", ['"'] = "\\(dq"};

    if (escapes[(uint8_t)c] != NULL)
        buf_append_str(out, escapes[(uint8_t)c]);
    else
        buf_append_char(out, c);
}

/* Appends text as one argument of a macro. Without the \& mdoc takes ";" for punctuation. */
static void quoted(struct buf *out, struct slice text)
{
    buf_append_str(out, "\"\\&");
    for (; text.n > 0; text = (struct slice){text.p + 1, text.n - 1})
        put_char(out, *text.p);
    buf_append_char(out, '"');
}

static void end_line(struct buf *out, size_t *column)
{
    if (*column > 0)
        buf_append_char(out, '\n');
    *column = 0;
}

/*
 * Appends the option or literal text that stands in backquotes, with the punctuation after it. `c`
 * points behind the opening backquote. Returns the rest of the text.
 */
static const char *literal(struct buf *out, const char *c)
{
    struct slice text = {c, strcspn(c, "`")};
    bool is_option = text.n > 1 && *c == '-';

    buf_append_str(out, is_option ? ".Fl " : ".Ql ");
    quoted(out, is_option ? (struct slice){c + 1, text.n - 1} : text);
    for (c += text.n + 1; *c != '\0' && strchr(".,:;)", *c) != NULL; c++)
        buf_printf(out, " %c", *c);
    buf_append_char(out, '\n');
    return *c == ' ' ? c + 1 : c;
}

static void example(struct buf *out, struct slice line)
{
    buf_append_str(out, ".Dl ");
    quoted(out, line);
    buf_append_char(out, '\n');
}

/* Does the mdoc line end at this blank? Each sentence and each literal text begins a new line. */
static bool is_line_break(const char *blank, size_t column)
{
    if (column == 0 || blank[-1] == '.' || blank[1] == '`')
        return true;
    return column + 1 + strcspn(blank + 1, " ") > LINE_MOST;
}

/* Appends running text. A newline in it begins a paragraph, and a tab a line of an example. */
static void prose(struct buf *out, const char *c)
{
    size_t column = 0;

    while (*c != '\0') {
        if (*c == '\t') {
            const struct slice line = {c + 1, strcspn(c + 1, "\t\n")};

            end_line(out, &column);
            example(out, line);
            c = line.p + line.n;
        } else if (*c == '`') {
            end_line(out, &column);
            c = literal(out, c + 1);
        } else if (*c == '\n') {
            end_line(out, &column);
            buf_append_str(out, ".Pp\n");
            c++;
        } else if (*c == ' ' && is_line_break(c, column)) {
            end_line(out, &column);
            c++;
        } else {
            /* mdoc would take a line that begins with "." for a macro. */
            if (column == 0 && *c == '.')
                buf_append_str(out, "\\&");
            put_char(out, *c);
            column++;
            c++;
        }
    }
    end_line(out, &column);
}

/* Appends a help text from a table as sentences: adds the first capital and the last full stop. */
static void sentences(struct buf *out, const char *help)
{
    char text[HELP_SENTENCES_MAX];

    snprintf(text, sizeof(text), "%c%s.", toupper((unsigned char)*help), help + 1);
    prose(out, text);
}

/* ---- lists ----------------------------------------------------------------------------------- */

/* Begins an item of a list: a macro with a name, then arguments, if there are any. */
static void item(struct buf *out, const char *macro, const char *name, const char *arguments)
{
    buf_printf(out, ".It %s %s", macro, name);
    if (*arguments != '\0') {
        buf_append_str(out, strncmp(arguments, "[=", 2) == 0 ? " Ns Ar " : " Ar ");
        quoted(out, slice_of(arguments));
    }
    buf_append_char(out, '\n');
}

/* Lists the commands of the experiment, which have a page of their own, or else all other commands. */
static void commands_of(struct buf *out, bool of_lab)
{
    for (enum command i = 0; i < COMMAND_COUNT; i++) {
        const bool is_of_lab = (ON_LAB >> i & 1U) != 0;

        if (is_of_lab != of_lab)
            continue;
        item(out, "Cm p2pdi", command_info(i)->name, command_info(i)->arguments);
        sentences(out, command_info(i)->summary);
        buf_append_str(out, ".Pp\n");
        for (size_t j = 0; j < 2; j++) {
            prose(out, manual_examples[i][j]);
            example(out, slice_of(command_info(i)->examples[j]));
        }
    }
}

/* Appends the sentence that names the commands which take an option. */
static void takers(struct buf *text, enum option_id id)
{
    size_t count = 0, named = 0;

    if (option_info(id)->commands == ON_ALL) {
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

static void options_of(struct buf *out, bool of_lab)
{
    for (enum option_id i = 0; i < OPTION_COUNT; i++) {
        const struct option_info *o = option_info(i);
        const bool is_of_lab = (o->commands & ~ON_LAB) == 0;
        char macro[16] = "Fl", name[32];
        struct buf text;

        if (is_of_lab != of_lab)
            continue;
        if (o->letter != 0)
            snprintf(macro, sizeof(macro), "Fl %c , Fl", o->letter);
        snprintf(name, sizeof(name), "-%s", o->name);
        item(out, macro, name, o->value == NULL ? "" : o->value);
        prose(out, manual_options[i]);
        buf_init(&text, HELP_SENTENCES_MAX);
        takers(&text, i);
        buf_append_char(&text, '\0');
        if (buf_status(&text) == DI_OK)
            prose(out, buf_bytes(&text));
        buf_fini(&text);
    }
}

static void commands(struct buf *out)
{
    commands_of(out, false);
}

static void options(struct buf *out)
{
    options_of(out, false);
}

static void lab(struct buf *out)
{
    commands_of(out, true);
    options_of(out, true);
}

static void batch(struct buf *out)
{
    for (enum batch_verb i = 0; i < BATCH_VERBS; i++) {
        item(out, "Ic", batch_info(i)->word, batch_info(i)->arguments);
        sentences(out, batch_info(i)->help);
    }
}

static void key_lists(struct buf *out)
{
    for (size_t i = 0; i < keys_count; i++) {
        if (keys_starts_section(i))
            buf_printf(out, "%s.Ss %s\n.Bl -tag -width Shift-Down -compact\n", i > 0 ? ".El\n" : "",
                       keys[i].section);
        buf_append_str(out, ".It Sy ");
        quoted(out, slice_of(keys[i].shown));
        buf_append_char(out, '\n');
        sentences(out, keys[i].what);
    }
    buf_append_str(out, ".El\n");
}

/* Appends the list item for a JSON event. `members` has the names of its members, and ends with NULL. */
static void event(struct buf *out, const char *name, const char *more, const char *const *members)
{
    buf_printf(out, ".It Cm %s\n", name);
    prose(out, more);
    if (**members == '\0')
        return;
    buf_append_str(out, ".br\nFields:\n.Va \"");
    for (size_t i = 0; members[i] != NULL; i++)
        buf_printf(out, "%s%s", i > 0 ? ", " : "", members[i]);
    buf_append_str(out, "\" .\n");
}

static void events(struct buf *out)
{
#define M(kind, name, value) name
#define X(KIND, name, more, ...) event(out, name, more, (const char *const[]){__VA_ARGS__, NULL});
    PEER_EVENT_MAP(X)
#undef X
#define X(name, type, more, ...) event(out, #name, more, (const char *const[]){__VA_ARGS__, NULL});
    RESULT_EVENT_MAP(X)
#undef X
#define X(name, more, members) event(out, name, more, (const char *const[]){members, NULL});
    OTHER_EVENT_MAP(X)
#undef X
#undef M
}

static void exits(struct buf *out)
{
#define X(name, code, meaning)                                                                     \
    buf_printf(out, ".It %d\n", code);                                                             \
    prose(out, meaning);
    CLI_EXIT_MAP(X)
#undef X
}

/* ---- the pages ------------------------------------------------------------------------------- */

static void put_section(struct buf *out, const struct manual_section *s)
{
    static void (*const items[])(struct buf *) = {
        [MANUAL_COMMANDS] = commands, [MANUAL_OPTIONS] = options, [MANUAL_EXITS] = exits,
        [MANUAL_BATCH] = batch,       [MANUAL_EVENTS] = events,   [MANUAL_LAB] = lab};

    buf_printf(out, ".Sh %s\n", s->name);
    prose(out, s->text);
    if (s->list == MANUAL_KEYS) {
        key_lists(out);
    } else if (s->list != MANUAL_NO_LIST) {
        buf_append_str(out, ".Bl -tag -width Ds\n");
        items[s->list](out);
        buf_append_str(out, ".El\n");
    }
}

void help_man(struct buf *out, const char *topic)
{
    buf_append_str(out, ".Dd $Mdocdate$\n.Dt P2PDI");
    for (size_t i = 0; i < manual_topic_count; i++) {
        if (strcmp(topic, manual_topics[i].name) != 0)
            continue;
        buf_append_char(out, '-');
        for (const char *c = topic; *c != '\0'; c++)
            buf_append_char(out, (char)toupper((unsigned char)*c));
        buf_printf(out, " 7\n.Os\n.Sh NAME\n.Nm p2pdi-%s\n.Nd %s\n", topic,
                   manual_topics[i].summary);
        put_section(out, &manual_topics[i].section);
        buf_append_str(out, ".Sh SEE ALSO\n.Xr p2pdi 1\n");
        return;
    }
    buf_append_str(out,
                   " 1\n.Os\n.Sh NAME\n.Nm p2pdi\n.Nd share RFCs between computers and read them "
                   "offline\n.Sh SYNOPSIS\n"
                   ".Nm\n.Op Ar rfc Ns Op # Ns Ar section\n"
                   ".Nm\n.Ar command\n.Op Ar option ...\n.Op Ar argument ...\n");
    for (size_t i = 0; i < manual_section_count; i++)
        put_section(out, &manual_sections[i]);
}
