/*
 * Parses a list of RFCs line by line. After its bullet or ordinal, a line has either nothing but
 * items, or one item and a title. Pure.
 */
#include "p2pdi/rfc/cite/rfc_list.h"

#include "p2pdi/common/base/rfc_attrs.h"
#include "p2pdi/common/base/user_text.h"
#include "p2pdi/rfc/cite/location.h"
#include "p2pdi/rfc/cite/rfc_set.h"
#include "p2pdi/rfc/metadata/card.h"

#define DIGITS "0123456789"
#define BULLETS USER_TEXT_SPACES "-*+=_<>|:"
#define SEPARATORS USER_TEXT_SPACES USER_TEXT_QUOTES ",;&/()[]"
#define MARKER_ENDS ".:)]}" /* punctuation after an ordinal */
#define SMALL_MAX 99        /* numbers up to this are more often ordinals or versions than RFCs */

enum line_fault { LINE_OK, LINE_NO_RFC, LINE_AMBIGUOUS, LINE_CONTINUES, LINE_THOUSANDS };

static const struct {
    const char *why, *hint;
} faults[] = {
    [LINE_NO_RFC] = {"does not begin with an RFC",
                     "begin the line with an RFC, as in 'RFC 791', or with '#' to skip it"},
    [LINE_AMBIGUOUS] = {"has a number that may or may not be an RFC",
                        "write each RFC as in 'RFC 791', and put '#' before any other text"},
    [LINE_CONTINUES] = {"may be the end of a range that begins on the previous line",
                        "write the range on one line, or put a comma after an open range"},
    [LINE_THOUSANDS] = {"has a thousands separator in a number",
                        "write the number without a comma, or put a space between two RFCs"},
};

/* A line that begins as in "1 8601" or "-8601" has items only if its neighbours have no marker. */
enum marker { MARKER_NONE, MARKER_POSSIBLE, MARKER_CERTAIN, MARKER_AMBIGUOUS };

struct list_parser {
    struct buf *out;
    uint32_t ordinal;   /* the last ordinal, or 0 */
    enum marker marker; /* of the last line that had items */
    bool is_range_open; /* the last line ended in a dash */
};

/* ---- words ----------------------------------------------------------------------------------- */

static char peek(struct slice s)
{
    if (s.n == 0)
        return ' ';
    return user_text_peek_ascii(s, &(size_t){0});
}

static struct slice text_before(struct slice all, struct slice rest)
{
    return (struct slice){all.p, (size_t)(rest.p - all.p)};
}

/* Consumes one of the words, whose list ends with NULL. */
static bool consume_any(struct slice *s, const char *const *words)
{
    while (*words != NULL && !user_text_consume(s, *words))
        words++;
    return *words != NULL;
}
#define CONSUME_ANY(s, ...) consume_any(s, (const char *const[]){__VA_ARGS__, NULL})

static bool consume_digits(struct slice *s, uint32_t *out)
{
    const struct slice all = *s;
    user_text_skip(s, DIGITS);
    return text_parse_u32(text_before(all, *s), RFC_NUMBER_MAX, out);
}

/* Does the text begin with a section's number, as in "8" or "8.3"? */
static bool is_section_number(struct slice s)
{
    uint32_t number = 0;

    return consume_digits(&s, &number) && number <= SMALL_MAX;
}

/* Strips the comment. The "#" in a link, in "9110#8.3" and in "RFC #9110" does not start one. */
static struct slice strip_comment(struct slice line)
{
    bool is_in_link = false, follows_rfc = false;
    for (size_t at = 0; at < line.n; at++) {
        struct slice rest = slice_after(line, at);
        const bool follows_number = at > 0 && text_is_digit(line.p[at - 1]);
        const struct slice next = slice_after(rest, 1);
        if (line.p[at] == '#' && !is_in_link && !(follows_rfc && text_is_digit(peek(next))) &&
            !(follows_number && is_section_number(next)))
            return text_before(line, rest);
        if (strchr(USER_TEXT_SPACES, line.p[at]) != NULL)
            is_in_link = false;
        else
            follows_rfc = at >= 2 && user_text_equals((struct slice){rest.p - 2, 3}, "rfc");
        is_in_link |= slice_starts_with(rest, SLICE("://"));
    }
    return line;
}

/* Does the line have a quoted number with a thousands separator, as in the CSV cell "2,616"? */
static bool has_thousands_separator(struct slice line)
{
    bool is_quoted = false, has_number = false;
    for (size_t len = 0; line.n > 0; line = slice_after(line, len)) {
        const size_t digits = user_text_skip(&line, DIGITS);
        if (line.n == 0)
            break;
        const char c = user_text_peek_ascii(line, &len);
        struct slice after = slice_after(line, len);
        if (strchr(USER_TEXT_QUOTES, c) != NULL) {
            if (has_number)
                return true;
            is_quoted = !is_quoted;
        } else if (is_quoted && c == ',' && (digits == 1 || digits == 2)) {
            has_number |= user_text_skip(&after, DIGITS) == 3;
        }
    }
    return false;
}

/* ---- bullets and ordinals -------------------------------------------------------------------- */

/* Skips bullets, rules and emphasis, but not the dash of a range such as "-793". */
static void skip_bullets(struct slice *s)
{
    while (s->n > 0) {
        uint32_t cp = 0;
        const struct slice rest = slice_after(*s, text_utf8_next(*s, &cp));
        const bool is_symbol = cp == 0xb7 || (cp >= 0x2022 && cp <= 0x2bff && peek(*s) == '\x7f');
        if ((!is_symbol && strchr(BULLETS, peek(*s)) == NULL) ||
            (peek(*s) == '-' && text_is_digit(peek(rest))))
            return;
        *s = rest;
    }
}

/* Skips a certain ordinal: "1." or "[1]", or the "1" of "1 - RFC 8601". */
static enum marker skip_ordinal(struct list_parser *p, struct slice *line)
{
    struct slice s = *line;
    uint32_t number = 0;

    if (peek(s) == '-')
        return MARKER_POSSIBLE;
    user_text_skip(&s, "([{");
    if (!consume_digits(&s, &number) || slice_starts_with(s, SLICE("..")))
        return MARKER_NONE;
    const bool is_next = number <= 1 || number == p->ordinal + 1;
    const bool has_end = user_text_skip(&s, MARKER_ENDS) > 0 && !text_is_digit(peek(s));
    struct slice item = s;
    user_text_skip(&item, BULLETS SEPARATORS);
    if (!is_next && number > SMALL_MAX)
        return MARKER_NONE;
    if (item.n == 0)
        return has_end ? MARKER_AMBIGUOUS : MARKER_NONE;
    p->ordinal = number;
    struct slice name = item;
    if (has_end) {
        *line = s;
        return MARKER_CERTAIN;
    }
    if (strchr(",;", peek(s)) != NULL ||
        !CONSUME_ANY(&name, "rfc", "bcp", "std", "fyi", "http", "https"))
        return is_next ? MARKER_POSSIBLE : MARKER_NONE;
    *line = item;
    return is_next ? MARKER_CERTAIN : MARKER_AMBIGUOUS;
}

/* Skips the line's ordinal. Returns false if a number could be either an ordinal or an RFC. */
static bool skip_marker(struct list_parser *p, struct slice *line)
{
    const enum marker previous = p->marker;

    p->marker = skip_ordinal(p, line);
    if (p->marker == MARKER_POSSIBLE)
        return previous == MARKER_NONE;
    if (p->marker == MARKER_CERTAIN)
        return previous != MARKER_POSSIBLE;
    return p->marker == MARKER_NONE;
}

/* ---- items ----------------------------------------------------------------------------------- */

static bool append_series(struct buf *out, struct slice *rest)
{
    struct slice s = *rest;
    uint32_t number = 0;

    user_text_skip(&s, SEPARATORS);
    const struct slice name = s;
    if (!CONSUME_ANY(&s, "bcp", "std", "fyi"))
        return false;
    user_text_skip(&s, USER_TEXT_SPACES);
    if (!consume_digits(&s, &number) || strchr(SEPARATORS ".:", peek(s)) == NULL)
        return false;
    buf_printf(out, "%.3s%u,", name.p, number);
    *rest = s;
    return true;
}

/*
 * Could the range be something else: an ordinal, as in "101. RFC 791", or a number with
 * punctuation, as in "9110 - LINK" and "9110 - 2022"?
 */
static bool is_doubtful_range(struct slice word, struct slice rest, struct rfc_range range)
{
    struct slice s = word;
    uint32_t first = 0;

    if (user_text_skip(&s, "-.~") > 0)
        return !text_is_digit(peek(s)) || peek(word) == '~';
    const bool has_marker = text_is_digit(peek(word)) && user_text_skip(&rest, MARKER_ENDS) > 0;
    if (user_text_skip(&rest, USER_TEXT_SPACES) > 0 && rest.n > 0 && has_marker)
        return true;
    if (range.last == RFC_NUMBER_MAX)
        return word.p[word.n - 1] != '+' && strchr(" ,;", peek(rest)) == NULL;
    user_text_skip(&s, "RFCrfc ");
    return rfc_set_is_year(range.first) && consume_digits(&s, &first) && first > range.first;
}

/*
 * Appends the text's items, and sets *last to the last range. Returns their number, or SIZE_MAX if
 * the text contains anything else.
 */
static size_t append_items(struct list_parser *p, struct slice rest, struct rfc_range *last)
{
    for (size_t count = 0;; count++) {
        const struct slice before = rest;
        struct slice word;
        if (append_series(p->out, &rest))
            continue;
        const enum rfc_set_part part = rfc_set_next(&rest, RFC_NUMBER_MAX, last, &word);
        if (part == RFC_SET_END)
            return count;
        if (part == RFC_SET_ALL) {
            buf_append_str(p->out, "all,");
        } else if (part == RFC_SET_RANGE && !is_doubtful_range(word, rest, *last)) {
            if (last->first < last->last)
                buf_printf(p->out, "%u-", last->first);
            buf_printf(p->out, "%u,", last->last);
            p->is_range_open =
                last->last == RFC_NUMBER_MAX && rest.n == 0 && word.p[word.n - 1] != '+';
        } else {
            /* rfc_set_next skips an "and" before a series. */
            rest = slice_after(before, (size_t)(word.p - before.p));
            if (!append_series(p->out, &rest))
                return SIZE_MAX;
        }
    }
}

/* ---- titles ---------------------------------------------------------------------------------- */

/* Does the title name an RFC other than `own`, or a series? */
static bool names_other_rfc(struct slice title, uint32_t own)
{
    for (; title.n > 0; title = slice_after(title, 1)) {
        struct slice s = title;
        uint32_t number = 0;
        if (!CONSUME_ANY(&s, "rfc", "rfcs", "bcp", "std", "fyi"))
            continue;
        user_text_skip(&s, USER_TEXT_SPACES "-_:./#");
        if (consume_digits(&s, &number) && number != own)
            return true;
    }
    return false;
}

/*
 * Consumes the next word. Outside a link, markup ends a word too, as in "**791**" and "791|792".
 * *tail keeps what follows such markup, so that a long word is scanned only once.
 */
static struct slice next_title_word(struct slice *rest, struct slice *tail)
{
    size_t n = 1;

    skip_bullets(tail);
    user_text_skip(tail, USER_TEXT_QUOTES);
    if (tail->n == 0) {
        skip_bullets(rest);
        *tail = user_text_next_word(rest);
        if (tail->n == 0 || memmem(tail->p, tail->n, "://", 3) != NULL)
            n = tail->n;
    }
    while (n < tail->n && strchr("*_|<>/", tail->p[n]) == NULL)
        n++;
    const struct slice word = {tail->p, n};
    *tail = slice_after(*tail, n);
    return word;
}

/* Could a number in the title be an RFC other than `own`, as in "RFC 791 (IP), 792 (ICMP)"? */
static bool has_other_rfc(struct slice title, uint32_t own)
{
    struct slice rest = title, tail = SLICE(""), previous = SLICE("and");

    for (struct slice word; (word = next_title_word(&rest, &tail)).n > 0; previous = word) {
        struct slice s = word, item;
        struct rfc_range r;
        if (rfc_set_next(&s, RFC_NUMBER_MAX, &r, &item) != RFC_SET_RANGE || r.last == own)
            continue;
        const bool is_date = rfc_month_parse(previous) != 0 || peek(s) == ')';
        const bool is_listed = strchr(",;", previous.p[previous.n]) != NULL ||
                               CONSUME_ANY(&previous, "and", "or", "&");
        if (!(is_date && rfc_set_is_year(r.last)) && (r.last > SMALL_MAX || is_listed) &&
            !CONSUME_ANY(&previous, "ISO", "IEEE"))
            return true;
    }
    return names_other_rfc(title, own);
}

/* Returns the text after the first number, file name or link. */
static struct slice find_title(struct slice s)
{
    bool has_digit = false;

    for (size_t len = 0; s.n > 0; s = slice_after(s, len)) {
        const char c = user_text_peek_ascii(s, &len), next = peek(slice_after(s, len));
        if (has_digit && (strchr(USER_TEXT_SPACES USER_TEXT_QUOTES ",;*|()]>", c) != NULL ||
                          (strchr("-:", c) != NULL && next >= 'A' && next <= 'Z')))
            break;
        has_digit |= text_is_digit(c);
    }
    return s;
}

/* Parses a line such as "RFC 9110: HTTP Semantics" or "[HTTP Semantics](LINK)". */
static enum line_fault append_titled_item(struct list_parser *p, struct slice line)
{
    struct slice rest, label = slice_split(line, ']', &rest), digits;
    struct rfc_range range = {0};
    uint32_t number = 0;

    if (peek(line) == '[' && rest.n > 0 && !names_other_rfc(label, 0) &&
        !text_is_digit(peek(slice_after(label, 1))))
        line = rest;
    else
        label.n = 0;
    skip_bullets(&line);
    struct slice title = find_title(line);
    if (append_items(p, text_before(line, title), &range) != 1)
        return LINE_NO_RFC;
    if (range.last == RFC_NUMBER_MAX || peek(line) == '-' || has_other_rfc(label, range.last) ||
        has_other_rfc(title, range.last))
        return LINE_AMBIGUOUS;
    /* "1 Introduction" and "2024 Reading List" are headings. */
    digits = line;
    user_text_skip(&digits, SEPARATORS);
    if (title.n > 0 && peek(digits) != '0' && consume_digits(&digits, &number) &&
        (number <= SMALL_MAX || rfc_set_is_year(number)))
        return LINE_AMBIGUOUS;
    /* These words continue the request, as in "RFC 9000 and later". */
    user_text_skip(&title, USER_TEXT_SPACES);
    if (peek(title) >= 'a' && CONSUME_ANY(&title, "and", "or", "to", "thru", "till", "until", "up",
                                          "onward", "onwards", "ff", "et", "from", "serial"))
        return LINE_AMBIGUOUS;
    return LINE_OK;
}

/* ---- lines ----------------------------------------------------------------------------------- */

/* Is the line a Markdown fence, such as "```text"? */
static bool is_fence(struct slice line)
{
    return (slice_starts_with(line, SLICE("```")) || slice_starts_with(line, SLICE("~~~"))) &&
           find_title(line).n == 0 && !text_is_digit(line.p[line.n - 1]);
}

/* Is the line a pattern for several numbers, such as ">9000" or "860*"? */
static bool is_pattern(struct slice s)
{
    const bool has_sign = user_text_skip(&s, "<>=") > 0;

    return user_text_skip(&s, DIGITS) > 0 && (s.n == 0 ? has_sign : slice_equal(s, SLICE("*")));
}

/* Strips a final year in parentheses. */
static struct slice strip_year(struct slice line)
{
    const size_t len = strlen("(2022)");
    uint32_t year = 0;

    if (line.n > len && line.p[line.n - len] == '(' && line.p[line.n - 1] == ')' &&
        text_parse_u32((struct slice){line.p + line.n - len + 1, len - 2}, UINT32_MAX, &year) &&
        rfc_set_is_year(year))
        line.n -= len;
    return line;
}

static enum line_fault parse_line(struct list_parser *p, struct slice line)
{
    const size_t start = p->out->len;
    struct rfc_range range;

    line = user_text_trim(strip_comment(line));
    if (is_fence(line))
        return LINE_OK;
    if (is_pattern(line))
        return LINE_AMBIGUOUS;
    skip_bullets(&line);
    if (line.n == 0)
        return LINE_OK;
    if (p->is_range_open)
        return LINE_CONTINUES;
    if (has_thousands_separator(line))
        return LINE_THOUSANDS;
    if (!skip_marker(p, &line) || peek(line) == '~' || slice_equal(line, SLICE("...")))
        return LINE_AMBIGUOUS;
    skip_bullets(&line);
    if (append_items(p, strip_year(line), &range) != SIZE_MAX)
        return LINE_OK;
    p->out->len = start;
    const enum line_fault fault = append_titled_item(p, line);
    const uint32_t cited = fault == LINE_NO_RFC ? rfc_location_parse_rfc_number(line) : 0;
    if (cited == 0)
        return fault;
    buf_printf(p->out, "%u,", cited); /* as in "Section 8.3 of RFC 9110" */
    return LINE_OK;
}

bool rfc_list_parse(struct slice text, struct buf *out, struct rfc_list_error *error)
{
    struct list_parser p = {.out = out};

    for (size_t number = 1; text.n > 0; number++) {
        struct slice line = {text.p, 0};
        while (line.n < text.n && text.p[line.n] != '\n' && text.p[line.n] != '\r')
            line.n++;
        text = slice_after(text, line.n);
        (void)slice_strip_prefix(&text, SLICE("\r"));
        (void)slice_strip_prefix(&text, SLICE("\n"));
        const enum line_fault fault = parse_line(&p, line);
        if (fault != LINE_OK) {
            *error = (struct rfc_list_error){number, line, faults[fault].why, faults[fault].hint};
            return false;
        }
    }
    return true;
}
