/* Parses the batch language. Any thread. */
#include "p2pdi/front/batch/batch.h"

#include "p2pdi/front/console/problem.h"
#include "p2pdi/front/options/options.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/user_text.h"
#include "p2pdi/common/wire/message.h"
#include "p2pdi/rfc/cite/pattern.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIME_MAX_S INT64_C(8640000)

static const struct batch_verb_info verbs[] = {
#define X(ID, word, arguments, help) {word, arguments, help},
    BATCH_MAP(X)
#undef X
};

const struct batch_verb_info *batch_verb_info(enum batch_verb v)
{
    return &verbs[v];
}

/* ---- splitting into commands ----------------------------------------------------------------- */

/* Returns the text before the first "#". If `skip_numbers` is set, ignores a "#" before a digit. */
static struct slice before_comment(struct slice s, bool skip_numbers)
{
    for (size_t at = 0; at < s.n; at++)
        if (s.p[at] == '#' && !(skip_numbers && at + 1 < s.n && text_is_digit(s.p[at + 1])))
            s.n = at;
    return s;
}

static bool has_digit(struct slice s)
{
    for (size_t at = 0; at < s.n; at++)
        if (text_is_digit(s.p[at]))
            return true;
    return false;
}

static struct slice last_word(struct slice s)
{
    struct slice last = {0};

    for (struct slice rest = user_text_trim(s); rest.n > 0;)
        last = user_text_next_word(&rest);
    return last;
}

/*
 * Strips the comment from a command. "#8609" is an RFC number if it follows the word RFC, or is the
 * first number of a `get` or `cancel`. In "get 8609 #8610" the "#" starts a comment; since the user
 * may have meant a number, *suspect is set to that comment.
 */
static struct slice strip_comment(struct slice s, struct slice *suspect)
{
    const struct slice head = before_comment(s, false);
    const struct slice with_numbers = before_comment(s, true);
    struct batch_command c;
    char why[BATCH_WHY_SIZE];
    const char *hint = NULL;

    if (head.n == with_numbers.n)
        return head;
    const bool is_valid = batch_command_parse(with_numbers, &c, why, &hint) == DI_OK;
    const bool takes_set = c.verb == BATCH_GET || c.verb == BATCH_CANCEL;
    const bool takes_numbers = takes_set || c.verb == BATCH_INDEX;

    batch_command_fini(&c);
    if (takes_numbers && user_text_equals(last_word(head), "rfc"))
        return with_numbers;
    if (!takes_set || !is_valid)
        return head;
    if (!has_digit(head))
        return with_numbers;
    *suspect = user_text_trim((struct slice){head.p + head.n, with_numbers.n - head.n});
    return head;
}

bool batch_iter_next(struct batch_iter *t, struct slice *command)
{
    t->suspect_comment.n = 0;
    for (;;) {
        while (t->line.n > 0) {
            struct slice all = slice_split(t->line, ';', &t->line);
            struct slice kept = strip_comment(all, &t->suspect_comment);
            if (kept.n < all.n) /* a comment extends to the end of the line */
                t->line.n = 0;
            *command = user_text_trim(kept);
            if (command->n > 0)
                return true;
        }
        if (t->rest.p == NULL || t->rest.n == 0)
            return false;
        t->line = slice_split(t->rest, '\n', &t->rest);
        t->line_number++;
    }
}

/* ---- values ---------------------------------------------------------------------------------- */

/* Returns the length in microseconds of a unit such as "ms" or "minutes", or 0 if it is unknown. */
static int64_t unit_us(struct slice name)
{
    static const struct {
        const char *name;
        int64_t us;
    } units[] = {{"ms", CLOCK_US_PER_MS},         {"s", CLOCK_US_PER_S},
                 {"sec", CLOCK_US_PER_S},         {"second", CLOCK_US_PER_S},
                 {"m", 60 * CLOCK_US_PER_S},      {"min", 60 * CLOCK_US_PER_S},
                 {"minute", 60 * CLOCK_US_PER_S}, {"h", 3600 * CLOCK_US_PER_S},
                 {"hour", 3600 * CLOCK_US_PER_S}, {"d", 86400 * CLOCK_US_PER_S},
                 {"day", 86400 * CLOCK_US_PER_S}};

    if (name.n > 3 && text_lower(name.p[name.n - 1]) == 's')
        name.n--;
    for (size_t i = 0; i < ARRAY_COUNT(units); i++)
        if (user_text_equals(name, units[i].name))
            return units[i].us;
    return 0;
}

/* Parses a duration such as "2", "0.5", "500ms" or "2 minutes", up to 100 days. */
static bool parse_time(struct slice *rest, int64_t *out_us)
{
    struct slice unit = user_text_next_word(rest), after = *rest;
    uint64_t whole = 0, millionths = 0;

    if (!text_next_decimal(&unit, &whole, &millionths) || whole > TIME_MAX_S)
        return false;
    int64_t us = unit_us(unit.n > 0 ? unit : user_text_next_word(&after));
    if (us > 0)
        *rest = after;
    else if (unit.n == 0)
        us = CLOCK_US_PER_S;
    *out_us = (int64_t)whole * us + (int64_t)millionths * us / 1000000;
    return us > 0 && *out_us <= TIME_MAX_S * CLOCK_US_PER_S;
}

/* ---- commands -------------------------------------------------------------------------------- */

struct batch_parser {
    struct batch_command *out;
    struct slice rest;
    char *why;
    const char **hint;
};

static enum di_err syntax_error(struct batch_parser *p, const char *fmt, ...) DI_PRINTF(2, 3);
static enum di_err syntax_error(struct batch_parser *p, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(p->why, BATCH_WHY_SIZE, fmt, ap);
    va_end(ap);
    return DI_INVALID;
}

static enum di_err expect_no_more_arguments(struct batch_parser *p)
{
    struct slice word = user_text_next_word(&p->rest);
    const struct batch_verb_info *info = &verbs[p->out->verb];

    if (word.n > 0)
        return syntax_error(p, "unexpected argument '%.*s'; usage: %s%s%s", quote_len(word), word.p,
                            info->word, *info->arguments == '\0' ? "" : " ", info->arguments);
    return DI_OK;
}

/* Parses a peer ID or address: "7", "peer 7" or "from 7". */
static struct slice next_peer(struct batch_parser *p)
{
    struct slice word = user_text_next_word(&p->rest);
    while (user_text_equals(word, "peer") || user_text_equals(word, "from"))
        word = user_text_next_word(&p->rest);
    return word;
}

/* Finds a command by its name, or by an alias that people know from other programs. */
static bool find_verb(struct slice word, enum batch_verb *out)
{
    static const struct {
        const char *word;
        enum batch_verb verb;
    } aliases[] = {{"?", BATCH_HELP},
                   {"ls", BATCH_INDEX},
                   {"exit", BATCH_QUIT},
                   {"download", BATCH_GET},
                   {"getrfc", BATCH_GET},
                   {"query", BATCH_RFCQUERY},
                   {"keep-alive", BATCH_KEEPALIVE},
                   {"unregister", BATCH_LEAVE}};

    for (size_t i = 0; i < ARRAY_COUNT(aliases); i++) {
        if (user_text_equals(word, aliases[i].word)) {
            *out = aliases[i].verb;
            return true;
        }
    }
    for (*out = 0; *out < BATCH_VERBS; (*out)++)
        if (user_text_equals(word, verbs[*out].word))
            return true;
    return false;
}

/* Parses a non-numeric argument of `get` or `cancel`, such as `serial`. */
static enum di_err parse_option(struct batch_parser *p, struct slice word)
{
    static const char *const words[] = {"all", "missing", "serial", "from"};
    static const char *const hints[] = {"get all", "get missing", "get N... serial",
                                        "get N... from PEER"};
    struct batch_command *c = p->out;
    bool gets = c->verb == BATCH_GET;
    enum batch_verb next;

    if (gets && user_text_equals(word, "serial")) {
        c->is_serial = true;
        return DI_OK;
    }
    if (gets && user_text_equals(word, "from")) {
        if (c->peer_name.n > 0)
            return syntax_error(p, "'from' can be used only once in a command");
        c->peer_name = next_peer(p);
        return c->peer_name.n > 0 ? DI_OK
                                  : syntax_error(p, "'from' requires a peer ID or HOST:PORT");
    }
    if ((c->count > 0 || c->is_all) && find_verb(word, &next))
        return syntax_error(p, "missing ';' or newline before '%.*s'", quote_len(word), word.p);
    const char *nearest = nearest_word(word, words, gets ? 4 : 1);
    for (size_t i = 0; i < 4 && nearest != NULL; i++)
        if (words[i] == nearest)
            *p->hint = gets ? hints[i] : "cancel all";
    if (rfc_set_explain_invalid(word, p->why))
        return DI_INVALID;
    if (nearest == NULL && gets && isalpha((unsigned char)word.p[0]))
        *p->hint = "ls WORD..."; /* suggest a search of the titles instead */
    return syntax_error(p, "'%.*s' is not an RFC number, a range such as 8600-8610%s",
                        quote_len(word), word.p, gets ? ", 'all' or 'missing'" : " or 'all'");
}

/* Parses the arguments of `get` or `cancel`. `cancel` without numbers means all downloads. */
static enum di_err parse_rfc_selection(struct batch_parser *p)
{
    struct batch_command *c = p->out;
    struct rfc_range range;
    struct slice word;
    enum rfc_set_part part = RFC_SET_END;
    enum di_err err = DI_OK;

    while (err == DI_OK &&
           (part = rfc_set_next(&p->rest, WIRE_RFC_MAX, &range, &word)) != RFC_SET_END) {
        if (part == RFC_SET_WORD)
            err = parse_option(p, word);
        else if (part == RFC_SET_ALL)
            c->is_all = true;
        else if (ARRAY_ROOM(c->ranges, c->count, c->cap))
            c->ranges[c->count++] = range;
        else
            err = DI_NOMEM;
    }
    if (err != DI_OK)
        return err;
    if (c->is_all && c->count > 0)
        return syntax_error(p, "RFC numbers cannot be combined with 'all' or 'missing'");
    if (c->count == 0 && !c->is_all && c->verb == BATCH_GET)
        return syntax_error(
            p, "no RFCs specified; use numbers, ranges such as 8600-8650, 'all' or 'missing'");
    c->is_all = c->count == 0;
    return DI_OK;
}

/* Parses the arguments of `wait`. "peers 5" and "5 peers" mean the same. */
static enum di_err parse_wait(struct batch_parser *p)
{
    struct batch_command *c = p->out;
    struct slice noun = user_text_next_word(&p->rest), number = user_text_next_word(&p->rest);

    if (number.n > 0 && text_parse_u64(noun, UINT32_MAX, &c->count_or_rate)) {
        struct slice first = noun;
        noun = number;
        number = first;
    }
    c->waits_for_rfcs = user_text_equals(noun, "rfcs") || user_text_equals(noun, "rfc");
    if (!c->waits_for_rfcs && !user_text_equals(noun, "peers") && !user_text_equals(noun, "peer"))
        return syntax_error(
            p, "'wait' requires 'peers N' or 'rfcs N'; to wait N seconds, use 'sleep N'");
    if (!text_parse_u64(number, UINT32_MAX, &c->count_or_rate))
        return syntax_error(p, "'wait %.*s' requires a number", quote_len(noun), noun.p);
    struct slice word = user_text_next_word(&p->rest);
    if (word.n == 0)
        return DI_OK;
    if (!user_text_equals(word, "timeout"))
        return syntax_error(p, "expected 'timeout', but found '%.*s'", quote_len(word), word.p);
    if (!parse_time(&p->rest, &c->time_us))
        return syntax_error(p, "'timeout' requires a number of seconds, such as 2 or 0.5");
    return expect_no_more_arguments(p);
}

static enum di_err parse_on_off(struct batch_parser *p)
{
    struct slice word = user_text_next_word(&p->rest);
    bool on = true;

    if (word.n > 0 && !options_parse_typed_flag(word, &on))
        return syntax_error(p, "expected 'on' or 'off', but found '%.*s'", quote_len(word), word.p);
    p->out->is_off = !on;
    return expect_no_more_arguments(p);
}

static enum di_err parse_limit(struct batch_parser *p)
{
    struct slice direction = user_text_next_word(&p->rest), rate = user_text_trim(p->rest);

    p->out->is_upload = user_text_equals(direction, "up");
    if ((!p->out->is_upload && !user_text_equals(direction, "down")) || rate.n == 0)
        return syntax_error(
            p,
            "'limit' requires 'up' or 'down' followed by a rate or 'off', as in 'limit down 500k'");
    if (!user_text_equals(rate, "off") && !options_parse_rate(rate, &p->out->count_or_rate))
        return syntax_error(p,
                            "'%.*s' is not a valid rate; use a value such as 2MB (bytes) or 16Mbit "
                            "(bits), or 'off' for no limit; the minimum is 1k",
                            quote_len(rate), rate.p);
    return DI_OK;
}

static enum di_err parse_arguments(struct batch_parser *p)
{
    struct batch_command *c = p->out;

    switch (c->verb) {
    case BATCH_GET:
    case BATCH_CANCEL:
        return parse_rfc_selection(p);
    case BATCH_WAIT:
        return parse_wait(p);
    case BATCH_SLEEP:
        if (!parse_time(&p->rest, &c->time_us))
            return syntax_error(p, "'sleep' requires a number of seconds, such as 2 or 0.5");
        break;
    case BATCH_RFCQUERY:
        c->peer_name = next_peer(p);
        if (user_text_equals(c->peer_name, "all"))
            c->peer_name.n = 0;
        break;
    case BATCH_SYNC:
    case BATCH_TUNNEL:
        return parse_on_off(p);
    case BATCH_LIMIT:
        return parse_limit(p);
    case BATCH_INDEX:
        c->pattern = pattern_from_argument(p->rest);
        return DI_OK;
    default:
        break;
    }
    return expect_no_more_arguments(p);
}

enum batch_verb batch_parse_verb(struct slice *text)
{
    enum batch_verb verb = BATCH_VERBS;
    return find_verb(user_text_next_word(text), &verb) ? verb : BATCH_VERBS;
}

enum di_err batch_command_parse(struct slice text, struct batch_command *out,
                                char why[BATCH_WHY_SIZE], const char **hint)
{
    struct batch_parser p = {.out = out, .rest = user_text_trim(text), .why = why, .hint = hint};

    *out = (struct batch_command){.time_us = -1};
    *hint = NULL;
    size_t len = 0;
    if (p.rest.n > 0 && user_text_peek_ascii(p.rest, &len) == '-') {
        out->may_fail = true;
        p.rest = (struct slice){p.rest.p + len, p.rest.n - len};
    }
    struct slice all = p.rest;
    struct slice word = user_text_next_word(&p.rest);
    if (user_text_equals(word, "p2pdi")) /* accept the shell form too: "p2pdi get 1" */
        word = user_text_next_word(&p.rest);
    if (find_verb(word, &out->verb))
        return parse_arguments(&p);
    const char *words[BATCH_VERBS];
    for (size_t i = 0; i < BATCH_VERBS; i++)
        words[i] = verbs[i].word;
    const char *nearest = nearest_word(word, words, BATCH_VERBS);
    struct rfc_range range;
    struct slice part;
    if (nearest != NULL)
        *hint = nearest;
    else if (rfc_set_next(&all, WIRE_RFC_MAX, &range, &part) == RFC_SET_RANGE)
        *hint = "get N...";
    return syntax_error(&p, "unknown batch command '%.*s'", quote_len(word), word.p);
}

void batch_command_fini(struct batch_command *c)
{
    free(c->ranges);
    c->ranges = NULL;
    c->count = c->cap = 0;
}

bool batch_is_script(struct slice text)
{
    struct batch_iter t = {.rest = text};
    struct slice one;
    bool good = false;

    while (batch_iter_next(&t, &one)) {
        struct batch_command c;
        char why[BATCH_WHY_SIZE];
        const char *hint = NULL;

        good = batch_command_parse(one, &c, why, &hint) == DI_OK && c.verb != BATCH_UNDO;
        batch_command_fini(&c);
        if (!good)
            break;
    }
    return good;
}

void batch_format_help(struct buf *out)
{
    for (enum batch_verb i = 0; i < BATCH_VERBS; i++) {
        const struct batch_verb_info *b = batch_verb_info(i);
        char left[80];
        int width = snprintf(left, sizeof(left), "  %s %s", b->word, b->arguments);

        if (width < BATCH_HELP_COLUMN)
            buf_printf(out, "%-*s", BATCH_HELP_COLUMN, left);
        else
            buf_printf(out, "%s\n%*s", left, BATCH_HELP_COLUMN, "");
        /* Only the first sentence of the help text is shown; the manual has the rest. */
        buf_printf(out, "%.*s\n", (int)strcspn(b->help, "."), b->help);
    }
}
