/* Finds the RFCs, the section and the series that a query names. Pure. */
#include "query_impl.h"

#include "p2pdi/common/base/user_text.h"
#include "p2pdi/rfc/cite/rfc_set.h"

#include <string.h>

bool query_names_rfc(const struct search_query *q, uint32_t rfc)
{
    for (size_t i = 0; i < q->rfc_count; i++)
        if (q->rfcs[i] == rfc)
            return true;
    return false;
}

/* Returns the query text spanned by `count` consecutive pieces. */
static struct slice pieces_text(const struct query_piece *first, size_t count)
{
    const struct slice last = first[count - 1].text;
    return rfc_location_trim(
        (struct slice){first->text.p, (size_t)(last.p + last.n - first->text.p)});
}

static bool has_byte(struct slice text, char c)
{
    return memchr(text.p, c, text.n) != NULL;
}

static bool contains_rfc(struct slice text)
{
    for (size_t i = 0; i + 3 <= text.n; i++)
        if (slice_equal_nocase((struct slice){text.p + i, 3}, SLICE("rfc")))
            return true;
    return false;
}

static void add_rfc(struct search_query *q, uint32_t rfc)
{
    if (q->rfc_count < QUERY_RFCS_MAX && !query_names_rfc(q, rfc))
        q->rfcs[q->rfc_count++] = rfc;
}

/*
 * Parses a text that names only an RFC or a location in it. Rejects a media type such as
 * "message/rfc822".
 */
static bool parse_location(struct slice text, struct rfc_location *out)
{
    const bool is_path = has_byte(text, '/') && !has_byte(text, '.') && *text.p != '/';
    return !is_path && rfc_location_parse(text, out) == RFC_LOCATION_SURE && out->rfc != 0;
}

static void add_location(struct search_query *q, const struct rfc_location *location)
{
    if (q->rfc_count == 0)
        (void)text_sanitise(q->anchor, sizeof q->anchor, slice_of(location->anchor));
    else if (location->anchor[0] != '\0')
        q->names_more_sections = true;
    add_rfc(q, location->rfc);
}

/*
 * Parses a query that is a list of RFCs, such as "9110, 9111" or "9110-9112". Small numbers, as in
 * "401 403", do not count.
 */
static bool parse_rfc_list(struct search_query *q)
{
    struct slice rest = slice_of(q->typed_text), word;
    struct rfc_range range;
    enum rfc_set_part part = RFC_SET_END;
    if (has_byte(rest, '"') || has_byte(rest, '#'))
        return false;
    while ((part = rfc_set_next(&rest, RFC_NUMBER_MAX, &range, &word)) == RFC_SET_RANGE) {
        const bool means_rfcs = range.first >= RFC_BARE_MIN || contains_rfc(word);
        const bool has_room = range.last - range.first < QUERY_RFCS_MAX - q->rfc_count;
        if (!means_rfcs || !has_room)
            break;
        for (uint32_t rfc = range.first; rfc <= range.last; rfc++)
            add_rfc(q, rfc);
    }
    if (part != RFC_SET_END || q->rfc_count < 2)
        q->rfc_count = 0;
    return q->rfc_count > 0;
}

/*
 * Parses "rfc5280", "RFC 5280", "9111#4.2" or a URL starting at piece p. Returns the number of
 * pieces consumed.
 */
static size_t parse_rfc_name(struct search_query *q, const struct query_piece *p, size_t left)
{
    struct rfc_location location;
    size_t used = left > 1 && !p[1].is_quoted && user_text_equals(pieces_text(p, 1), "rfc") ? 2 : 1;
    if (!parse_location(pieces_text(p, used), &location) ||
        (!contains_rfc(pieces_text(p, used)) && location.anchor[0] == '\0'))
        return 0;
    add_location(q, &location);
    return used;
}

/* Reads "section 4.2", "appendix A" or "§4.2" at that piece. Returns the number of pieces used. */
static size_t parse_section_name(const struct query_piece *p, size_t left, bool is_bare,
                                 char anchor[RFC_ANCHOR_SIZE])
{
    for (size_t used = 1; used <= 2 && used <= left; used++)
        if (!p[used - 1].is_quoted &&
            rfc_location_parse_section(pieces_text(p, used), is_bare, anchor))
            return used;
    return 0;
}

static void mark_references(struct query_piece *first, size_t count)
{
    for (size_t i = 0; i < count; i++)
        first[i].is_reference = true;
}

/* A bare number is an RFC if it comes first and a section follows: "9110 section 8.3". */
static void read_number_and_section(struct search_query *q, struct query_piece *p, size_t count)
{
    uint32_t rfc = 0;
    size_t used = 0;
    if (count < 2 || p->is_quoted || !text_parse_u32(pieces_text(p, 1), RFC_NUMBER_MAX, &rfc) ||
        rfc == 0)
        return;
    used = parse_section_name(p + 1, count - 1, false, q->anchor);
    if (used > 0) {
        add_rfc(q, rfc);
        mark_references(p, 1 + used);
    }
}

static void read_section_of_rfc(struct search_query *q, struct query_piece *pieces, size_t count)
{
    for (size_t i = 0; i < count && q->anchor[0] == '\0'; i++) {
        const bool is_bare =
            i > 0 && i + 1 == count && pieces[i - 1].is_reference; /* as in "rfc 9110 8.3" */
        mark_references(pieces + i, parse_section_name(pieces + i, count - i, is_bare, q->anchor));
    }
}

/*
 * Parses "bcp14", "STD 97", or a link that ends in such a name. The name remains a search term, in
 * case no library knows the series.
 */
static void read_series(struct search_query *q, const struct query_piece *p, size_t left)
{
    for (size_t used = 1; used <= 2 && used <= left && q->series == RFC_SERIES_NONE; used++) {
        const struct slice text = pieces_text(p, used);
        struct rfc_location location;
        if (!p[used - 1].is_quoted && !(used > 1 && has_byte(text, '/')) &&
            rfc_location_parse(text, &location) == RFC_LOCATION_SURE) {
            q->series = location.series;
            q->series_number = location.series_number;
        }
        q->series_span = (struct query_span){(uint16_t)(text.p - q->typed_text), (uint16_t)text.n};
    }
}

void query_parse_references(struct search_query *q, struct query_piece *pieces, size_t count)
{
    const struct slice all = slice_of(q->typed_text);
    struct rfc_location location;
    if (q->restricted_rfc != 0) {
        add_rfc(q, q->restricted_rfc);
        q->is_within_rfcs = true;
        read_section_of_rfc(q, pieces, count);
    }
    if (count == 0 || q->restricted_rfc != 0)
        return;
    /* Words may follow "9110#8.3"; they are not part of the anchor. */
    if (!has_byte(all, '"') && !has_byte(all, '/') && parse_location(all, &location) &&
        strchr(location.anchor, ' ') == NULL) {
        add_location(q, &location);
        q->is_within_rfcs = location.anchor[0] != '\0';
        mark_references(pieces,
                        /* keep a bare "3478" as a term: it may be a port */
                        q->is_within_rfcs ? count : 0);
        return;
    }
    if (parse_rfc_list(q))
        mark_references(pieces, count);
    for (size_t i = 0; i < count; i++)
        if (!pieces[i].is_quoted && !pieces[i].is_reference) {
            mark_references(pieces + i, parse_rfc_name(q, pieces + i, count - i));
            read_series(q, pieces + i, count - i);
        }
    if (q->rfc_count == 0)
        read_number_and_section(q, pieces, count);
    else if (q->rfc_count == 1)
        read_section_of_rfc(q, pieces, count);
    q->is_within_rfcs = q->rfc_count > 0;
}
