/* Which RFCs does a list in a file mean? */
#include "../../support/seeded.h"
#include "../../support/test.h"

#include "p2pdi/rfc/cite/rfc_list.h"

#include <stdio.h>
#include <string.h>

#define TEXT_MAX 65536
#define COUNT(array) ((int)(sizeof(array) / sizeof((array)[0])))

/* Returns the list's items, or "line N" if that line is refused. */
static const char *parse(struct slice text)
{
    static char result[TEXT_MAX];
    struct rfc_list_error error;
    struct buf out;

    buf_init(&out, TEXT_MAX);
    if (rfc_list_parse(text, &out, &error))
        (void)snprintf(result, sizeof result, "%.*s", (int)out.len, buf_bytes(&out));
    else
        (void)snprintf(result, sizeof result, "line %zu", error.line_number);
    buf_fini(&out);
    return result;
}

static void check(const char *const cases[][2], int count)
{
    for (int i = 0; i < count; i++) {
        const char *got = parse(slice_of(cases[i][0]));
        if (strcmp(got, cases[i][1]) != 0)
            fail_msg("'%s' means '%s', not '%s'", cases[i][0], got, cases[i][1]);
    }
}

TEST(a_line_of_only_items_means_all_of_them)
{
    static const char *const cases[][2] = {
        {"RFC 791, 792", "791,792,"},
        {"RFC 8600-8605\n8610 - 8612\nRFC 20 to RFC 22", "8600-8605,8610-8612,20-22,"},
        {"RFC 9110 bcp14 and STD 97", "9110,bcp14,STD97,"},
        {"1\n2\n3 5 7\n20, RFC 791", "1,2,3,5,7,20,791,"},
        {"1 - 5", "1-5,"},
        {"-793", "1-793,"},
        {"9000-,\n791\n9500-", "9000-99999999,791,9500-99999999,"},
        {"[\n  791,\n  2026\n]", "791,2026,"},
        {"\"791\",\"792\"", "791,792,"},
        {"docs/rfc791.txt https://example.org/rfc/rfc9110#section-8 792", "791,9110,792,"},
        {"# 1\n791 # 792\n793#old\n#794\nRFC #795\n796#8.3 797", "791,793,795,796,797,"},
        {"791#1981 edition", "791,"},
        {"all", "all,"},
    };
    check(cases, COUNT(cases));
}

TEST(markup_and_titles_are_dropped)
{
    static const char *const cases[][2] = {
        {"8601\n--------\n9110\n-\n9112", "8601,9110,9112,"},
        {"```text\n- 793\n-RFC 794\n```", "793,794,"},
        {"1. RFC 791, 792 (1981)\n2) BCP 14: Key Words", "791,792,BCP14,"},
        {"99. RFC 791\n100. RFC 792", "791,792,"},
        {"| 1 | RFC 9110 | HTTP Semantics |\n|---|---|---|", "9110,"},
        {"8600-8605 Yang Modules", "8600-8605,"},
        {"0020 ASCII\n9110: https://example.org/rfc9110", "20,9110,"},
        {"RFC 9110 - https://example.org/rfc9110", "9110,"},
        {"RFC 3629 UTF-8, a transformation format of ISO 10646", "3629,"},
        {"RFC 9110 [1]", "9110,"},
        {"Section 8.3 of RFC 9110", "9110,"},
    };
    check(cases, COUNT(cases));
}

TEST(an_uncertain_line_is_refused_by_its_number)
{
    static const char *const cases[][2] = {
        {"791\r\n\r\nReading list", "line 3"},
        {"8600 -\n8610", "line 2"},
        {"8600\n...\n8610", "line 2"},
        {"RFC 9110 (obsoletes RFC 7231)", "line 1"},
        {"RFC 9110 - RFC 7231 Revised", "line 1"},
        {"RFC 791 (IP), 792 (ICMP)", "line 1"},
        {"RFC 791 (IP), 20 (ASCII)", "line 1"},
        {"RFC 9110 (HTTP), bcp14", "line 1"},
        {"[RFC 9110](https://example.org/rfc9111)", "line 1"},
        {"RFC 9110 - 2022", "line 1"},
        {"RFC 9000 and later", "line 1"},
        {"RFC 9000 onward", "line 1"},
        {"RFC 10 thru 20", "line 1"},
        {"**791** **792**", "line 1"},
        {"|791|792|", "line 1"},
        {">9000", "line 1"},
        {"860*", "line 1"},
        {"791 \u2192792", "line 1"},
        {"RFC 791 (IP)/792 (ICMP)", "line 1"},
        {"~~RFC 2616~~", "line 1"},
        {"1 Introduction", "line 1"},
        {"1. Introduction", "line 1"},
        {"2024 Reading List", "line 1"},
        {"101. RFC 791", "line 1"},
        {"1\t791\n2\t792", "line 2"},
        {"-791\n-792", "line 2"},
        {"\"2,616\"", "line 1"},
        {"791,\"RFC 10,001\"", "line 1"},
    };
    check(cases, COUNT(cases));
}

/*
 * In these styles, N stands for the RFC's number and O for the line's ordinal. A list may be
 * refused only if it uses a style that begins with "?".
 */
static const char *const markers[] = {
    "",    "  ",   "- ",   "* ",  "+ ",    "\u2022 ", "\u2013 ", "> - ", "- [ ] ", "- [x] ",  "O. ",
    "O) ", "(O) ", "[O] ", "O: ", "?O - ", "?O\t",    "?O,",     "?a) ", "?O.O ",  "?| O | ",
};
static const char *const names[] = {
    "RFC N",
    "RFCN",
    "rfc-N",
    "RFC\u00a0N",
    "[RFCN]",
    "**RFC N**",
    "`RFC N`",
    "rfcN.txt",
    "https://example.org/rfc/rfcN.html#section-2",
    "<https://example.org/info/rfcN>",
    "[RFC N](https://example.org/rfc/rfcN)",
    "?[Lanterns 2](https://example.org/rfc/rfcN)",
    "?N",
};
static const char *const titles[] = {
    "",
    ",",
    " (2022)",
    " # see 2616",
    " Lantern Semantics",
    ": Lantern/1.1 over IPv6",
    " - The Lantern Protocol Version 2",
    " \u2014 SHA-256 and X.509 for Lanterns (June 1999)",
    ", \"Lanterns, Wicks and Fuel\" (2014)",
    "\tLanterns\thttps://example.org/rfc/rfcN",
    "? - 100 Continue",
    "? 6 Lanterns",
    "?: Updates to RFC 2026",
    "? Lanterns, 2022",
};
static const char *const fillers[] = {
    "", "---", "========", "* * *", "\u2500\u2500\u2500", "```", "## Part 2", "?Part 2", "?2 Wicks",
};
static const char *const line_ends[] = {"\n", "\r\n", "\r", " \n"};

struct random_list {
    struct buf text;
    int rfc, ordinal;
    bool may_be_refused;
};

static void append_style(struct random_list *l, const char *style)
{
    l->may_be_refused |= *style == '?';
    for (const char *c = style + strspn(style, "?"); *c != '\0'; c++) {
        if (*c == 'N')
            buf_printf(&l->text, "%d", l->rfc);
        else if (*c == 'O')
            buf_printf(&l->text, "%d", l->ordinal);
        else
            buf_append_char(&l->text, *c);
    }
}
#define PICK(styles) (styles)[seeded_between(0, COUNT(styles) - 1)]

static bool play_list(void)
{
    static const int highest[] = {120, 2100, 12000};
    const char *marker = PICK(markers), *name = PICK(names), *title = PICK(titles);
    const char *line_end = PICK(line_ends);
    const bool is_mixed = seeded_chance(30);
    const int count = seeded_between(2, seeded_chance(5) ? 150 : 6);
    struct random_list l = {0};
    struct buf wanted;

    buf_init(&l.text, TEXT_MAX);
    buf_init(&wanted, TEXT_MAX);
    for (l.ordinal = 1; l.ordinal <= count; l.ordinal++) {
        l.rfc = seeded_between(1, PICK(highest));
        buf_printf(&wanted, "%d,", l.rfc);
        append_style(&l, marker);
        append_style(&l, is_mixed ? PICK(names) : name);
        append_style(&l, is_mixed ? PICK(titles) : title);
        buf_append_str(&l.text, line_end);
        if (seeded_chance(15)) {
            append_style(&l, PICK(fillers));
            buf_append_str(&l.text, line_end);
        }
    }
    const struct slice got = slice_of(parse(buf_slice(&l.text)));
    seeded_step("%.*s means %s", (int)l.text.len, buf_bytes(&l.text), got.p);
    const bool is_right = slice_equal(got, buf_slice(&wanted)) ||
                          (l.may_be_refused && slice_starts_with(got, SLICE("line")));
    buf_fini(&wanted);
    buf_fini(&l.text);
    return is_right;
}

TEST(a_random_list_means_exactly_its_rfcs_or_is_refused)
{
    SEEDED_ROUNDS(20000, play_list);
}

/* This takes hours if the rest of the word is scanned again after each slash. */
TEST(a_long_word_in_a_title_is_scanned_once)
{
    struct buf line;

    buf_init(&line, (size_t)8 << 20);
    buf_append_str(&line, "RFC 791 ");
    while (line.len < (size_t)4 << 20)
        buf_append_str(&line, "a/");
    assert_string_equal(parse(buf_slice(&line)), "791,");
    buf_append_str(&line, "792");
    assert_string_equal(parse(buf_slice(&line)), "line 1");
    buf_fini(&line);
}
