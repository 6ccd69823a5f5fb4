/* Parses numbers, ranges and lists of RFCs, as people write them. Pure. */
#include "p2pdi/rfc/cite/rfc_set.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/user_text.h"

#include <stdio.h>
#include <string.h>

#define LEADING_CHARS USER_TEXT_SPACES USER_TEXT_QUOTES ",;&+/#()[]{}"
#define TRAILING_CHARS USER_TEXT_SPACES USER_TEXT_QUOTES ",;&+/)]}"
#define TRAILING_PUNCTUATION ".~:" /* punctuation that may trail an item of a list */
#define MARKER_ENDS ".:)]}"        /* punctuation after the number of a list item */
#define MARKER_MAX 99
#define WORD_SHOWN_MAX 60
#define NUMBER_MAX 99999999 /* every caller of rfc_set_next accepts numbers up to this limit */

static char peek(struct slice s)
{
    size_t len = 0;
    if (s.n == 0)
        return ' ';
    return user_text_peek_ascii(s, &len);
}

/* Skips the word RFC, and what joins it to a number: "RFC 8609", "rfc-8609", "all RFCs". */
static bool skip_rfc_prefix(struct slice *s)
{
    if (!user_text_consume(s, "rfcs") && !user_text_consume(s, "rfc"))
        return false;
    struct slice after = *s;
    user_text_skip(&after, USER_TEXT_SPACES "-_:.#");
    if (text_is_digit(peek(after)))
        *s = after;
    return true;
}

static bool consume_number(struct slice *s, uint32_t max, uint32_t *out)
{
    struct slice at = *s;
    uint64_t value = 0;

    if (!text_is_digit(peek(at)) && (!skip_rfc_prefix(&at) || !text_is_digit(peek(at))))
        return false;
    while (text_is_digit(peek(at))) {
        size_t len = 0;
        value = value * 10 + (uint64_t)(user_text_peek_ascii(at, &len) - '0');
        if (value > max)
            return false;
        at = (struct slice){at.p + len, at.n - len};
    }
    if (peek(at) == '.')
        (void)(user_text_consume(&at, ".txt.gz") || user_text_consume(&at, ".txt"));
    *out = (uint32_t)value;
    *s = at;
    return true;
}

/*
 * Consumes the "-", "..", "~" or "to" of a range. After "-" and "..", the second number is
 * optional.
 */
static bool consume_range_separator(struct slice *s)
{
    struct slice at = *s;
    bool has_space = user_text_skip(&at, USER_TEXT_SPACES) > 0;
    const size_t dashes = user_text_skip(&at, "-");
    bool dash = dashes > 0;
    size_t dots = dash ? 0 : user_text_skip(&at, ".");

    /* "to" needs a space before it, since "6to4" is a word and not a range. */
    bool joins = dash || dots > 0 || user_text_skip(&at, "~") > 0 ||
                 (has_space && (user_text_consume(&at, "to") || user_text_consume(&at, "through")));
    if (!joins || dots == 1 || dashes > 2) /* a longer run of dashes is a rule */
        return false;
    struct slice number = at;
    user_text_skip(&number, USER_TEXT_SPACES);
    (void)skip_rfc_prefix(&number);
    if (!dash && dots != 2 && !text_is_digit(peek(number)))
        return false;
    *s = at;
    return true;
}

/* Does a list item end at s? It does not if a range separator follows. */
static bool is_item_end(struct slice s)
{
    struct slice after = s;

    user_text_skip(&after, TRAILING_PUNCTUATION);
    return strchr(TRAILING_CHARS, peek(after)) != NULL && !consume_range_separator(&s);
}

/* Consumes a number or a range, which may be descending. */
static bool consume_range(struct slice *s, uint32_t max, struct rfc_range *out)
{
    *out = (struct rfc_range){1, max};
    const bool is_bare = text_is_digit(peek(*s));
    bool has_first = consume_number(s, max, &out->first);

    struct slice after = *s;
    if (has_first && user_text_skip(&after, "+") == 1 && is_item_end(after)) { /* "9000+" */
        *s = after;
        return true;
    }
    if (!consume_range_separator(s)) {
        out->last = out->first;
        return has_first && is_item_end(*s);
    }
    struct slice end = *s;
    user_text_skip(&end, USER_TEXT_SPACES);
    /* The dash in "- RFC 8601" is a bullet, and the one in "1 - RFC 8601" follows an ordinal. */
    if (!text_is_digit(peek(end)) && (!has_first || (is_bare && out->first <= MARKER_MAX)) &&
        skip_rfc_prefix(&(struct slice){end.p, end.n}))
        return false;
    if (consume_number(&end, max, &out->last))
        *s = end;
    else if (!has_first)
        return false;
    return is_item_end(*s);
}

/*
 * "8600-10" may mean 8600-8610, as with page numbers. Returns the expanded end, or 0 if the range
 * is unambiguous, like "5-1" and "10000-9000".
 */
static uint64_t expand_abbreviated_end(const struct rfc_range *r)
{
    uint64_t scale = 10;
    while (scale <= r->last)
        scale *= 10;
    if (r->first < 100 || r->first < scale || (r->first == scale && r->last >= 100))
        return 0;
    return r->first - r->first % scale + r->last + (r->first % scale > r->last ? scale : 0);
}

/*
 * Returns the last component of a path or URL if it begins with "rfc" or is in rfc/; otherwise an
 * empty slice.
 */
static struct slice rfc_file_name(struct slice path)
{
    while (path.n > 0 && path.p[path.n - 1] == '/')
        path.n--;
    const char *slash = path.n == 0 ? NULL : text_find_last(path.p, '/', path.n);
    const char *begin = slash == NULL ? path.p : slash + 1;
    struct slice name = {begin, path.n - (size_t)(begin - path.p)}, after = name;
    bool is_in_rfc = begin - path.p >= 4 && memcmp(begin - 4, "rfc/", 4) == 0;
    return is_in_rfc || skip_rfc_prefix(&after) ? name : (struct slice){0};
}

/*
 * Parses a word that is a file name or a URL. A trailing "#..." may contain commas, so it is
 * consumed from `rest` up to the next space.
 */
static bool consume_file_or_url(struct slice word, struct slice *rest, uint32_t max,
                                struct rfc_range *out)
{
    struct slice anchor, query, path = slice_split(slice_split(word, '#', &anchor), '?', &query);
    const bool is_number_with_anchor =
        anchor.p != NULL && text_is_digit(peek(path)) && memchr(path.p, '/', path.n) == NULL;
    struct slice name = is_number_with_anchor ? path : rfc_file_name(path);
    uint32_t other = 0;

    if (name.n > 5 && user_text_equals((struct slice){name.p + name.n - 5, 5}, ".html"))
        name.n -= 5;
    /* In "8609#8610" the second number is unlikely to be a section. */
    if (name.n == 0 || !consume_range(&name, max, out) || name.n > 0 ||
        (anchor.p != NULL && text_parse_u32(anchor, UINT32_MAX, &other) && other > 99))
        return false;
    while (anchor.p != NULL && rest->n > 0 && *rest->p != ' ')
        *rest = (struct slice){rest->p + 1, rest->n - 1};
    return true;
}

/* Does the text begin with a list marker or a year, as in "1. RFC 791", "[1]" or "(2022)"? */
static bool is_marker_or_year(struct slice s, bool follows_bracket)
{
    uint32_t number = 0;

    if (!text_is_digit(peek(s)) || !consume_number(&s, NUMBER_MAX, &number))
        return false;
    if (follows_bracket && strchr(")]", peek(s)) != NULL)
        return number <= MARKER_MAX || rfc_set_is_year(number);
    return number <= MARKER_MAX && user_text_skip(&s, MARKER_ENDS) == 1 &&
           user_text_skip(&s, USER_TEXT_SPACES) > 0 && s.n > 0;
}

enum rfc_set_part rfc_set_next(struct slice *rest, uint32_t max, struct rfc_range *out,
                               struct slice *word)
{
    for (;;) {
        const bool follows_bracket =
            user_text_skip(rest, LEADING_CHARS) > 0 && strchr("([", rest->p[-1]) != NULL;
        struct slice s = *rest;
        bool digit = text_is_digit(peek(s));
        *word = s;
        if (s.n == 0)
            return RFC_SET_END;
        if (!digit &&
            (user_text_consume(&s, "and") || skip_rfc_prefix(&s) ||
             user_text_skip(&s, TRAILING_PUNCTUATION) > 0) &&
            is_item_end(s)) {
            *rest = s;
            continue;
        }
        s = *rest;
        if (!digit && (user_text_consume(&s, "all") || user_text_consume(&s, "missing")) &&
            is_item_end(s)) {
            word->n = (size_t)(s.p - word->p);
            *rest = s;
            return RFC_SET_ALL;
        }
        s = *rest;
        bool found = !is_marker_or_year(s, follows_bracket) && consume_range(&s, max, out);
        if (found) {
            word->n = (size_t)(s.p - word->p);
        } else {
            s = *rest;
            *word = user_text_next_word(&s);
            found = consume_file_or_url(*word, &s, max, out);
        }
        *rest = s;
        if (!found || out->last == 0 || expand_abbreviated_end(out) > 0)
            return RFC_SET_WORD;
        if (out->first > out->last)
            *out = (struct rfc_range){out->last, out->first};
        if (out->first == 0)
            out->first = 1;
        return RFC_SET_RANGE;
    }
}

/* Is the word a valid set by itself? Then the error is in what follows it, as in "all -8609". */
static bool is_valid_alone(struct slice word)
{
    struct rfc_range r;
    struct slice part;
    enum rfc_set_part kind = rfc_set_next(&word, NUMBER_MAX, &r, &part);
    return (kind == RFC_SET_RANGE || kind == RFC_SET_ALL) && word.n == 0;
}

bool rfc_set_explain_invalid(struct slice word, char why[RFC_SET_WHY_SIZE])
{
    struct slice s = word, rest = word, marker = word, name = rfc_file_name(word);
    struct rfc_range r = {0};
    uint32_t number = 0;
    char more[64];

    if (user_text_consume(&s, "bcp") || user_text_consume(&s, "std") ||
        user_text_consume(&s, "fyi"))
        snprintf(more, sizeof(more), "a series number; specify the RFC number instead");
    else if (consume_range(&s, UINT32_MAX, &r) && r.last > 0 && expand_abbreviated_end(&r) > 0)
        snprintf(more, sizeof(more), "ambiguous; write %u-%ju or %u-%u", r.first,
                 (uintmax_t)expand_abbreviated_end(&r), r.last, r.first);
    else if (user_text_skip(&marker, "0123456789") > 0 && marker.n == 1 &&
             strchr(MARKER_ENDS, *marker.p) != NULL)
        snprintf(more, sizeof(more), "a list marker or a year, not an RFC number");
    else if (is_valid_alone(word))
        snprintf(more, sizeof(more), "followed by a dash; list the RFCs you want, as in 1-4,6-9");
    else if (name.n > 0 && consume_number(&name, UINT32_MAX, &number) && peek(name) == '.')
        snprintf(more, sizeof(more), "not an RFC number; write %u", number);
    else if (user_text_skip(&rest, "0123456789-~.:?*") > 0 && rest.n == 0)
        snprintf(more, sizeof(more), "not an RFC number or range, such as 8609 or 8600-8610");
    else
        return false;
    snprintf(why, RFC_SET_WHY_SIZE, "'%.*s' is %s", (int)DI_MIN(word.n, WORD_SHOWN_MAX), word.p,
             more);
    return true;
}
