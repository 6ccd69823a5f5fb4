/* Finds the RFCs, the section and the series that a query names. Pure. */
#include "query_impl.h"

#include "p2pdi/common/base/typed.h"
#include "p2pdi/rfc/rfc_set.h"

#include <string.h>

#define STOPS "?!.,;:)]"
#define SECTION_MAX 99 /* a higher number behind an RFC is a word, as in "rfc 9110 404" */

bool query_names(const struct search_query *q, uint32_t rfc)
{
    for (size_t i = 0; i < q->rfc_count; i++)
        if (q->rfcs[i] == rfc)
            return true;
    return false;
}

static struct slice without_stops(struct slice text)
{
    while (text.n > 0 && strchr(STOPS, text.p[text.n - 1]) != NULL)
        text.n--;
    if (text.n > 2 && memcmp(text.p + text.n - 2, "'s", 2) == 0)
        text.n -= 2;
    (void)typed_skip(&text, "([");
    return text;
}

/* Returns the text of `count` pieces. */
static struct slice text_of(const struct piece *first, size_t count)
{
    const struct slice last = first[count - 1].text;
    return without_stops((struct slice){first->text.p, (size_t)(last.p + last.n - first->text.p)});
}

static bool has_byte(struct slice text, char c)
{
    return memchr(text.p, c, text.n) != NULL;
}

static bool says_rfc(struct slice text)
{
    for (size_t i = 0; i + 3 <= text.n; i++)
        if (slice_equal_nocase((struct slice){text.p + i, 3}, SLICE("rfc")))
            return true;
    return false;
}

static void add_rfc(struct search_query *q, uint32_t rfc)
{
    if (q->rfc_count < QUERY_RFCS_MAX && !query_names(q, rfc))
        q->rfcs[q->rfc_count++] = rfc;
}

/* Reads one RFC in any way that `read` takes, and what stands behind a "#". 0: it is none. */
static uint32_t read_rfc(struct slice text, struct slice *anchor)
{
    struct slice word;
    struct rfc_range range;
    *anchor = SLICE("");
    for (size_t i = 1; i < text.n && anchor->n == 0; i++)
        if (text.p[i] == '#' && text.p[i - 1] != ' ' && strcspn(text.p, "0123456789") < i) {
            *anchor = (struct slice){text.p + i + 1, text.n - i - 1};
            text.n = i;
        }
    /* "message/rfc822" is a media type. */
    bool is_path = has_byte(text, '/') && !has_byte(text, '.') && *text.p != '/';
    bool is_one = rfc_set_next(&text, RFC_NUMBER_MAX, &range, &word) == RFC_SET_RANGE &&
                  range.first == range.last && text.n == 0;
    return is_one && !is_path ? range.first : 0;
}

/* Reads a query that is a list, as "9110, 9111" or "9110-9112". "401 403" is none. */
static bool read_list(struct search_query *q)
{
    struct slice rest = slice_of(q->typed), word;
    struct rfc_range range;
    enum rfc_set_part part = RFC_SET_END;
    if (has_byte(rest, '"') || has_byte(rest, '#'))
        return false;
    while ((part = rfc_set_next(&rest, RFC_NUMBER_MAX, &range, &word)) == RFC_SET_RANGE &&
           (range.first >= QUERY_BARE_RFC_MIN || says_rfc(word)) &&
           range.last - range.first < QUERY_RFCS_MAX - q->rfc_count)
        for (uint32_t rfc = range.first; rfc <= range.last; rfc++)
            add_rfc(q, rfc);
    if (part != RFC_SET_END || q->rfc_count < 2)
        q->rfc_count = 0;
    return q->rfc_count > 0;
}

/* Reads "rfc5280", "RFC 5280", "9111#4.2" or a link at that piece. Returns how many it took. */
static size_t take_rfc(struct search_query *q, const struct piece *p, size_t left)
{
    struct slice anchor;
    size_t taken = left > 1 && !p[1].is_quoted && typed_is(text_of(p, 1), "rfc") ? 2 : 1;
    uint32_t rfc = read_rfc(text_of(p, taken), &anchor);
    if (rfc == 0 || (!says_rfc(text_of(p, taken)) && anchor.n == 0))
        return 0;
    if (q->rfc_count == 0)
        (void)text_clean(q->anchor, sizeof q->anchor, anchor);
    add_rfc(q, rfc);
    return taken;
}

static bool read_section(struct slice text, char anchor[RFC_ANCHOR_SIZE])
{
    char typed[RFC_ANCHOR_SIZE], number[RFC_SECTION_SIZE];
    (void)text_clean(typed, sizeof typed, text);
    if (!rfc_anchor_number(typed, number))
        return false;
    (void)text_clean(anchor, RFC_ANCHOR_SIZE, slice_of(number));
    return true;
}

/* Reads "section 4.2", "appendix A" or "§4.2" at that piece. Returns how many it took. */
static size_t take_section(const struct piece *p, size_t left, char anchor[RFC_ANCHOR_SIZE])
{
    struct slice word = p->text;
    if (!typed_take(&word, "section") && !typed_take(&word, "sec") &&
        !typed_take(&word, "appendix") && strncmp(word.p, "§", strlen("§")) != 0)
        return 0;
    for (size_t taken = 1; taken <= 2 && taken <= left; taken++)
        if (!p[taken - 1].is_quoted && read_section(text_of(p, taken), anchor))
            return taken;
    return 0;
}

/* Is the piece a section without the word, as in "rfc 9110 8.3"? */
static bool is_bare_section(const struct piece *p, char anchor[RFC_ANCHOR_SIZE])
{
    struct slice text = text_of(p, 1), rest;
    uint32_t first = 0;
    bool is_appendix = text.n > 2 && text.p[1] == '.' && text_is_digit(text.p[2]);
    return !p->is_quoted &&
           (is_appendix || text_parse_u32(slice_split(text, '.', &rest), SECTION_MAX, &first)) &&
           read_section(text, anchor);
}

static void mark_names(struct piece *first, size_t count)
{
    for (size_t i = 0; i < count; i++)
        first[i].is_name = true;
}

/* A bare number is an RFC if it comes first and a section follows: "9110 section 8.3". */
static void read_number_and_section(struct search_query *q, struct piece *p, size_t count)
{
    uint32_t rfc = 0;
    size_t taken = 0;
    if (count < 2 || p->is_quoted || !text_parse_u32(text_of(p, 1), RFC_NUMBER_MAX, &rfc) ||
        rfc == 0)
        return;
    taken = take_section(p + 1, count - 1, q->anchor);
    if (taken == 0 && count == 2 && rfc >= QUERY_BARE_RFC_MIN)
        taken = is_bare_section(p + 1, q->anchor);
    if (taken > 0) {
        add_rfc(q, rfc);
        mark_names(p, 1 + taken);
    }
}

static void read_section_of_rfc(struct search_query *q, struct piece *pieces, size_t count)
{
    for (size_t i = 0; i < count && q->anchor[0] == '\0'; i++) {
        size_t taken = take_section(pieces + i, count - i, q->anchor);
        if (taken == 0 && i > 0 && i + 1 == count && pieces[i - 1].is_name)
            taken = is_bare_section(pieces + i, q->anchor);
        mark_names(pieces + i, taken);
    }
}

/* Reads "bcp14", "STD 97", or a link that ends so. It stays a term, as nobody may know its RFCs. */
static void read_series(struct search_query *q, const struct piece *p, size_t left)
{
    for (size_t taken = 1; taken <= 2 && taken <= left && q->series == RFC_SERIES_NONE; taken++) {
        struct slice text = text_of(p, taken), name = text;
        name.n -= name.n > 0 && name.p[name.n - 1] == '/';
        const char *slash = taken == 1 ? memrchr(name.p, '/', name.n) : NULL;
        if (slash != NULL)
            name = (struct slice){slash + 1, (size_t)(name.p + name.n - slash - 1)};
        if (!p[taken - 1].is_quoted)
            q->series = rfc_series_parse(name, &q->series_number);
        q->series_typed = (struct query_span){(uint16_t)(text.p - q->typed), (uint16_t)text.n};
    }
}

void query_read_names(struct search_query *q, struct piece *pieces, size_t count)
{
    struct slice anchor;
    if (count == 0)
        return;
    uint32_t only = read_rfc(text_of(pieces, count), &anchor);
    if (only != 0 && anchor.n == 0 && !has_byte(slice_of(q->typed), '"') &&
        !has_byte(slice_of(q->typed), '/')) {
        add_rfc(q, only); /* "3478" stays a term: it is a port, too */
        return;
    }
    if (read_list(q))
        mark_names(pieces, count);
    for (size_t i = 0; i < count; i++)
        if (!pieces[i].is_quoted && !pieces[i].is_name) {
            mark_names(pieces + i, take_rfc(q, pieces + i, count - i));
            read_series(q, pieces + i, count - i);
        }
    if (q->rfc_count == 0)
        read_number_and_section(q, pieces, count);
    else if (q->rfc_count == 1)
        read_section_of_rfc(q, pieces, count);
    q->is_within = q->rfc_count > 0;
}
