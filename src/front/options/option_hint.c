/* Guesses what the user meant by a wrong option or argument, and writes a hint. Main thread. */
#include "p2pdi/front/options/options.h"

#include "p2pdi/common/base/user_text.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Returns the most similar name among the command's options, or with in_file among all keys of files. */
static const char *nearest_option(const struct options *o, const char *name, bool in_file)
{
    const char *candidates[OPTION_COUNT];
    size_t count = 0;

    for (enum option_id i = 0; i < OPTION_COUNT; i++)
        if (in_file ? option_info(i)->anywhere : option_applies(i, o->command))
            candidates[count++] = option_info(i)->name;
    return nearest_word(slice_of(name), candidates, count);
}

#define HINT_SIZE 200

/*
 * Appends up to `count` words, each after a blank, and stops at a NULL. Returns false if they do not
 * fit.
 */
static bool append_words(char text[HINT_SIZE], char *const *words, int count)
{
    size_t len = strlen(text);

    for (int i = 0; i < count && words[i] != NULL && len < HINT_SIZE; i++)
        len += (size_t)snprintf(text + len, HINT_SIZE - len, " %s", words[i]);
    return len < HINT_SIZE;
}

/*
 * Proposes `p2pdi get all` for `p2pdi get --all`, since people write the words of `get` as options.
 * The hint keeps the following arguments if the command is valid with them. Returns false if there is
 * no valid command to propose.
 */
static bool hint_at_word(const struct options *o, char *name, char *const *behind,
                         struct problem *p)
{
    char text[HINT_SIZE] = "get", all[HINT_SIZE];

    if (o->command != COMMAND_GET || !append_words(text, o->args, o->arg_count) ||
        !append_words(text, &name, 1))
        return false;
    memcpy(all, text, sizeof(all));
    if (append_words(all, behind, INT_MAX) && o->is_script(slice_of(all)))
        memcpy(text, all, sizeof(text));
    else if (!o->is_script(slice_of(text)))
        return false;
    problem_hint(p, "p2pdi %s", text);
    return true;
}

/* Do other programs use this name for the option that sets the download directory? */
static bool means_share(const char *name)
{
    static const char *const names[] = {"o", "O", "P", "out", "output", "dir", "directory", "to"};

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    return false;
}

void option_hint_unknown(const struct options *o, char *const *word, struct problem *p)
{
    struct slice rest = slice_of(*word);
    const char *nearest = NULL;
    char name[64];

    user_text_skip(&rest, "-");
    snprintf(name, sizeof(name), "%.*s", (int)strcspn(rest.p, "="), rest.p);
    problem_set(p, "", "there is no such option", "%s: %.80s", command_info(o->command)->name,
                *word);
    for (enum option_id i = 0; i < OPTION_COUNT; i++)
        if (strcmp(option_info(i)->name, name) == 0 && !option_applies(i, o->command))
            snprintf(p->why, sizeof(p->why), "`p2pdi %s` has no such option, other commands have",
                     command_info(o->command)->name);
    if (hint_at_word(o, name, word + 1, p))
        return;
    if (means_share(name) && option_applies(OPT_SHARE, o->command))
        nearest = "share DIR";
    else if (strlen(name) > 1)
        nearest = nearest_option(o, name, false);
    problem_hint(p, "p2pdi %s --%s", command_info(o->command)->name,
                 nearest != NULL ? nearest : "help");
}

/* Could a word such as "yes" or "1" be a file, a word to look for, an RFC number or a port? */
static bool may_be_argument(const struct options *o, const char *word)
{
    const enum command c = o->command;
    const bool takes_file = c == COMMAND_READ || c == COMMAND_INFO || c == COMMAND_CHECK;
    /* In `search cache --json no`, the query has ended before the flag. */
    const bool begins_query = (c == COMMAND_SEARCH || c == COMMAND_OPEN) && o->arg_count == 0;

    if (c == COMMAND_PEER)
        return access(word, F_OK) == 0;
    if (c == COMMAND_LS || begins_query || (takes_file && access(word, F_OK) == 0))
        return true;
    return command_info(c)->most > 0 && strcmp(word, "1") == 0;
}

bool option_hint_flag(const struct options *o, const char *flag, const char *word,
                      struct problem *p)
{
    bool yes = false;

    if (may_be_argument(o, word) || !options_parse_typed_flag(slice_of(word), &yes))
        return false;
    problem_set(p, "", "yes or no stands behind =", "--%s %.80s", flag, word);
    problem_hint(p, "p2pdi %s --%s=%s", command_info(o->command)->name, flag, yes ? "yes" : "no");
    return true;
}

void option_hint_search(char *const *words, const char *command, struct problem *p)
{
    struct buf line;

    buf_init(&line, HINT_SIZE);
    buf_append_str(&line, "p2pdi search");
    for (; *words != NULL && **words != '-'; words++) {
        const char *quote = *quote_for(*words) != '\0' ? "'" : "";

        buf_printf(&line, " %s", quote);
        cli_append_quoted(&line, *words, "");
        buf_append_str(&line, quote);
    }
    buf_append_char(&line, '\0');
    const char *search = buf_status(&line) == DI_OK ? buf_bytes(&line) : "p2pdi search WORDS";
    if (command != NULL && strcmp(command, "search") == 0)
        problem_hint(p, "p2pdi search");
    else if (command != NULL)
        problem_hint(p, "p2pdi %s, or %s", command, search);
    else
        problem_hint(p, "%s, or p2pdi --help", search);
    buf_fini(&line);
}

/* Does c point to a leading zero in a number of an IPv4 address, as in "127.0.0.010"? */
static bool is_leading_zero(const char *text, const char *c)
{
    if (*c != '0' || !text_is_digit(c[1]))
        return false;
    const bool begins_number = c == text || strchr(".,/[ ", c[-1]) != NULL;
    const char after_address = c[strspn(c, "0123456789.")];

    return begins_number && strchr(":,/] ", after_address) != NULL;
}

void option_hint_zeros(const struct options *o, enum option_id id, char *text, struct problem *p)
{
    enum option_kind kind = option_info(id)->kind;
    const char *need = NULL;

    for (char *c = text; *c != '\0'; c++)
        while (is_leading_zero(text, c))
            memmove(c, c + 1, strlen(c));
    if ((kind != KIND_SERVERS && kind != KIND_LISTEN) || !option_value_is_good(kind, text, &need))
        return;
    snprintf(p->why, sizeof(p->why), "a number with a leading zero may be decimal or octal");
    problem_hint(p, "p2pdi %s --%s %s%.150s%s", command_info(o->command)->name,
                 option_info(id)->name, quote_for(text), text, quote_for(text));
}

void option_hint_argument(const struct options *o, const char *word, struct problem *p)
{
    char script[HINT_SIZE] = "";
    struct stat st;
    bool exists = stat(word, &st) == 0, is_peer = o->command == COMMAND_PEER;
    const char *quote = quote_for(word);
    enum option_id id = OPT_HELP;

    if (is_peer && append_words(script, o->args, o->arg_count) && o->is_script(slice_of(script))) {
        problem_hint(p, "p2pdi peer -c %c%s%c", quote_of(script), script + 1, quote_of(script));
        return;
    }
    if (exists && S_ISDIR(st.st_mode) && option_applies(OPT_SHARE, o->command))
        id = OPT_SHARE;
    else if (exists && is_peer)
        id = OPT_BATCH;
    else if (!exists && strpbrk(word, ".:") != NULL && option_applies(OPT_RS, o->command))
        id = OPT_RS;
    else if (o->command == COMMAND_RS && strpbrk(word, ":0123456789") != NULL)
        id = OPT_LISTEN;
    if (id == OPT_HELP)
        problem_hint(p, "p2pdi %s --help", command_info(o->command)->name);
    else
        problem_hint(p, "p2pdi %s --%s %s%.150s%s%s", command_info(o->command)->name,
                     option_info(id)->name, quote, word, quote,
                     is_peer && id == OPT_RS ? ", if that is a server" : "");
}

void option_hint_key(const struct options *o, const char *line, const char *value,
                     struct problem *p)
{
    static const char variable[] = "P2PDI_";
    size_t len = strcspn(line, " \t:=");
    char word[64];

    if (value == NULL)
        value = line + len + strspn(line + len, " \t:=");
    snprintf(word, sizeof(word), "%.*s", (int)len, line);
    const char *name = word + strspn(word, "-");
    if (strncasecmp(name, variable, strlen(variable)) == 0)
        name += strlen(variable);
    const char *nearest = nearest_option(o, name, true);
    if (*line == '[')
        problem_hint(p, "%s.workers = ..., for that command alone", command_info(o->command)->name);
    else if (nearest != NULL)
        problem_hint(p, "%s = %.150s", nearest, *value == '\0' ? "..." : value);
    else
        problem_hint(p, "p2pdi %s --help: keys are options without --",
                     command_info(o->command)->name);
}
