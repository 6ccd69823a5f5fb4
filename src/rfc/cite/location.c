/* Splits user input into an RFC and a section, in either order. Pure. */
#include "p2pdi/rfc/cite/location.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/user_text.h"
#include "p2pdi/rfc/cite/address.h"
#include "p2pdi/rfc/cite/rfc_set.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <ctype.h>
#include <string.h>

#define OPENING_CHARS USER_TEXT_SPACES "([<"
#define CLOSING_CHARS "?!.,;:)]> "
#define SECTION_MAX 99       /* a higher number is a search term, not a section: "rfc 9110 404" */
#define SECTION_BYTES_MAX 48 /* the longest "Section 8.3 of" that may precede an RFC */

static bool ends_with(struct slice text, struct slice end)
{
    return text.n > end.n && slice_equal((struct slice){text.p + text.n - end.n, end.n}, end);
}

struct slice rfc_location_trim(struct slice text)
{
    text = user_text_trim(text);
    while (text.n > 0 && strchr(CLOSING_CHARS, text.p[text.n - 1]) != NULL)
        text.n--;
    if (ends_with(text, SLICE("'s")))
        text.n -= 2;
    (void)user_text_skip(&text, OPENING_CHARS);
    return text;
}

static bool skip_section_word(struct slice *text)
{
    static const char *const words[] = {"section", "sect", "sec", "s", "appendix", "app"};
    const struct slice sign = SLICE("§");

    if (text->n > sign.n && memcmp(text->p, sign.p, sign.n) == 0) {
        *text = (struct slice){text->p + sign.n, text->n - sign.n};
        return true;
    }
    for (size_t i = 0; i < ARRAY_COUNT(words); i++)
        if (user_text_consume(text, words[i]))
            return true;
    return false;
}

/* Is the text a section number such as "4" or "A.1"? A lone letter, as in "rfc 1035 a", is not. */
static bool is_bare_section(struct slice text)
{
    struct slice rest;
    uint32_t first = 0;

    return (text.n > 2 && text.p[1] == '.' && text_is_digit(text.p[2])) ||
           text_parse_u32(slice_split(text, '.', &rest), SECTION_MAX, &first);
}

bool rfc_location_parse_section(struct slice text, bool allows_bare, char anchor[RFC_ANCHOR_SIZE])
{
    char typed[RFC_ANCHOR_SIZE], number[RFC_SECTION_SIZE];

    text = rfc_location_trim(text);
    if (!skip_section_word(&text) && !(allows_bare && is_bare_section(text)))
        return false;
    (void)user_text_skip(&text, USER_TEXT_SPACES);
    (void)text_sanitise(typed, sizeof(typed), text);
    if (!rfc_anchor_parse_number(typed, number))
        return false;
    /* Only the RFC's text can tell whether "8-9" is a range or a paragraph. */
    const bool may_be_range = text_is_digit(typed[0]) && typed[strspn(typed, "0123456789")] == '-';

    (void)text_sanitise(anchor, RFC_ANCHOR_SIZE, slice_of(may_be_range ? typed : number));
    return true;
}

/* The words and signs that may precede or join the numbers of sections. */
#define SECTION_LIST_WORDS                                                                         \
    "section|sec|s|§|appendices|appendix|and|through|to|–|—|-|.|,|;|:|&|+|/| "

bool rfc_location_is_section_list(const char *anchor)
{
    char upper[RFC_ANCHOR_SIZE] = "", number[RFC_SECTION_SIZE];
    size_t count = 0;

    for (size_t i = 0; i + 1 < sizeof upper && anchor[i] != '\0'; i++)
        upper[i] = (char)toupper((unsigned char)anchor[i]);
    for (size_t at = 0, n = 0; upper[at] != '\0'; at += n) {
        n = scan_word(upper + at, SECTION_LIST_WORDS);
        if (n == 0 && (n = scan_section(upper + at, number)) > 0)
            count++;
        if (n == 0)
            return false;
    }
    return count > 1;
}

/* Parses the name of a series such as "bcp14", alone or at the end of a URL. */
static bool parse_series(struct slice text, struct rfc_location *out)
{
    if (ends_with(text, SLICE("/")))
        text.n--;

    const char *slash = text.n > 0 ? text_find_last(text.p, '/', text.n) : NULL;

    if (slash != NULL)
        text = (struct slice){slash + 1, (size_t)(text.p + text.n - slash - 1)};
    out->series = rfc_series_parse(text, &out->series_number);
    return out->series != RFC_SERIES_NONE;
}

/*
 * Consumes one RFC from the start of `text`. Sets *is_bare if it is a number below RFC_BARE_MIN
 * without "RFC".
 */
static bool consume_rfc(struct slice *text, struct rfc_location *out, bool *is_bare)
{
    struct rfc_range range = {0};
    struct slice word, rest = *text;
    const char *possessive = memmem(rest.p, rest.n, "'s ", 3);

    if (possessive != NULL)
        rest.n = (size_t)(possessive - rest.p);
    if (rfc_set_next(&rest, RFC_NUMBER_MAX, &range, &word) != RFC_SET_RANGE ||
        range.first != range.last)
        return false;
    if (rest.p == possessive)
        rest.p += 2;
    *text = (struct slice){rest.p, (size_t)(text->p + text->n - rest.p)};
    *is_bare = range.first < RFC_BARE_MIN && text_is_digit(word.p[0]);
    out->rfc = range.first;
    return true;
}

/* Cuts the "-sec14.html" off a link to the W3C's copy of an RFC, which has a page for each section. */
static void cut_section_page(struct slice *text, char anchor[RFC_ANCHOR_SIZE])
{
    const char *dash =
        ends_with(*text, SLICE(".html")) ? text_find_last(text->p, '-', text->n) : NULL;
    struct slice number = dash != NULL ? slice_after(*text, (size_t)(dash - text->p)) : SLICE("");

    if (!slice_strip_prefix(&number, SLICE("-sec")))
        return;
    number.n -= strlen(".html");
    if (rfc_location_parse_section(number, true, anchor))
        text->n = (size_t)(dash - text->p);
}

/* Parses a URL whose path has one of the forms of the RFC Editor or the IETF. */
static bool parse_url(struct slice text, struct rfc_location *out)
{
    struct slice path, query;
    struct rfc_address address;

    (void)(slice_strip_prefix(&text, SLICE("https://")) ||
           slice_strip_prefix(&text, SLICE("http://")));

    const struct slice host = slice_split(text, '/', &path);

    text = slice_after(text, host.n);
    path = slice_split(text, '?', &query);
    /* The file "rfcs/2024.pdf" names no RFC, and "rfc.example.org/7" is another project's. */
    if (host.n < 3 || memchr(host.p, '.', host.n) == NULL ||
        !rfc_address_parse(path, query, &address) ||
        (address.series == RFC_SERIES_NONE && !slice_has_substring(text, "rfc")))
        return false;
    out->series = address.series;
    if (address.series == RFC_SERIES_NONE)
        out->rfc = address.number;
    else
        out->series_number = address.number;
    return true;
}

static bool parse_rfc(struct slice text, struct rfc_location *out)
{
    bool is_bare = false;

    text = rfc_location_trim(text);
    cut_section_page(&text, out->anchor);
    return parse_url(text, out) || parse_series(text, out) ||
           (consume_rfc(&text, out, &is_bare) && text.n == 0);
}

/* Parses "9110#8.3". The "#" in "RFC #9110" does not start an anchor. */
static bool parse_with_anchor(struct slice text, struct rfc_location *out)
{
    size_t digit = 0;
    struct slice anchor;

    while (digit < text.n && !text_is_digit(text.p[digit]))
        digit++;
    text.n = digit + slice_split((struct slice){text.p + digit, text.n - digit}, '#', &anchor).n;
    if (anchor.p == NULL || !parse_rfc(text, out))
        return false;
    (void)text_sanitise(out->anchor, sizeof(out->anchor), user_text_trim(anchor));
    return true;
}

/* Parses "Section 8.3 of RFC 9110". */
static bool parse_section_first(struct slice text, struct rfc_location *out)
{
    for (size_t i = 1; i < text.n && i < SECTION_BYTES_MAX; i++) {
        struct slice rest = {text.p + i, text.n - i};

        if (user_text_skip(&rest, USER_TEXT_SPACES) == 0 ||
            !rfc_location_parse_section((struct slice){text.p, i}, false, out->anchor))
            continue;
        (void)(user_text_consume(&rest, "of") || user_text_consume(&rest, "in"));
        return parse_rfc(rest, out);
    }
    return false;
}

/* Parses "RFC 9110, Section 8.3", or an RFC followed by a section title. */
static enum rfc_location_match parse_rfc_first(struct slice text, struct rfc_location *out)
{
    bool is_bare = false;

    if (!consume_rfc(&text, out, &is_bare))
        return RFC_LOCATION_NONE;
    (void)user_text_skip(&text, OPENING_CHARS CLOSING_CHARS);
    if (rfc_location_parse_section(text, !is_bare, out->anchor))
        return RFC_LOCATION_SURE;
    (void)text_sanitise(out->anchor, sizeof(out->anchor), text);
    return RFC_LOCATION_MAYBE;
}

enum rfc_location_match rfc_location_parse(struct slice text, struct rfc_location *out)
{
    static bool (*const forms[])(struct slice, struct rfc_location *) = {
        parse_with_anchor, parse_rfc, parse_section_first};

    text = rfc_location_trim(text);
    if (user_text_consume(&text, "see"))
        text = rfc_location_trim(text);
    for (size_t i = 0; i < ARRAY_COUNT(forms); i++) {
        *out = (struct rfc_location){0};
        if (text.n > 0 && forms[i](text, out))
            return RFC_LOCATION_SURE;
    }
    *out = (struct rfc_location){0};
    return text.n > 0 ? parse_rfc_first(text, out) : RFC_LOCATION_NONE;
}

uint32_t rfc_location_parse_rfc_number(struct slice text)
{
    enum rfc_set_part part = RFC_SET_RANGE;
    struct slice rest = text, word;
    struct rfc_range range;
    struct rfc_location location;

    while (part == RFC_SET_RANGE || part == RFC_SET_ALL)
        part = rfc_set_next(&rest, RFC_NUMBER_MAX, &range, &word);
    /* In "8609#8610" the second number is unlikely to be a section. */
    if (part == RFC_SET_END || memchr(text.p, '#', text.n) != NULL ||
        rfc_location_parse(text, &location) != RFC_LOCATION_SURE)
        return 0;
    return location.rfc;
}
