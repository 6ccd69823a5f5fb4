/*
 * Parses the metadata in a document's first-page header. Pure. The header has two columns:
 *
 *     Request for Comments: 9111                     R. Fielding, Ed.
 *     Obsoletes: 7234, 2616,                                    Adobe
 *                2068                                       June 2022
 */
#include "p2pdi/rfc/text/scan_helpers.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/metadata/first_page.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define TOP_LINES 48
#define RIGHT_START_MIN 28 /* the header's right-hand column begins at this offset or later */

struct header_parser {
    struct rfc_header_fields *head;
    uint32_t *open_list; /* the list of numbers that may continue on the next line */
    size_t *open_list_count;
};

/* Adds the RFC numbers of "RFCs 882, #883 (NIC 41952)". Stops at another series, such as IEN. */
static void add_rfc_numbers(struct header_parser *r, const char *s)
{
    uint32_t rfc;

    while (*s != '\0' && scan_word(s, "NIC|IEN|STD|BCP|FYI|draft") == 0) {
        size_t n = *s == '(' ? strcspn(s, ")") : strspn(s, "0123456789");

        if (scan_rfc_number(s, &rfc) > 0 && *r->open_list_count < RFC_HEAD_NUMBERS_MAX)
            r->open_list[(*r->open_list_count)++] = rfc;
        s += n > 0 ? n : 1;
    }
}

static void read_left_column(struct header_parser *r, const char *s)
{
    struct rfc_header_fields *h = r->head;
    size_t n;

    if (scan_word(s, "Obsoletes|Replaces|Supersedes") > 0) {
        r->open_list = h->obsoletes;
        r->open_list_count = &h->obsoletes_count;
    } else if (scan_word(s, "Updates") > 0) {
        r->open_list = h->updates;
        r->open_list_count = &h->updates_count;
    } else if (!text_is_digit(*s) && (scan_word(s, "RFC") == 0 || strchr(s, ':') != NULL)) {
        r->open_list = NULL;
    }
    if (r->open_list != NULL)
        add_rfc_numbers(r, s);
    else if ((n = scan_word(s, "Category:")) > 0)
        text_sanitise(h->category, sizeof(h->category), slice_trim(slice_of(s + n)));
}

/* Parses a date such as "June 2022", "1 April 1990" or "August 13, 1982". */
static bool read_date(struct rfc_header_fields *h, const char *s)
{
    size_t len = strlen(s);
    uint32_t year;

    if (len < 8 || len > 20 || scan_rfc_number(s + len - 4, &year) != 4 || year < 1968 ||
        year > 2199)
        return false;
    s += strspn(s, "0123456789 -");
    for (unsigned month = 1; month <= 12; month++)
        if (strncasecmp(s, rfc_month_text(month), 3) == 0) {
            h->year = (int)year;
            h->month = (int)month;
            return true;
        }
    return false;
}

/*
 * Adds s to the authors if it has initials ("R. Fielding", "J-M. Valin"), unlike an organisation.
 */
static void read_author(struct rfc_header_fields *h, const char *s)
{
    size_t initials = strcspn(s, ". "), len = strlen(h->authors);

    if (is_upper(*s) && initials <= 3 && s[initials] == '.' && strchr(s, ' ') != NULL &&
        scan_word(s, "U.S.|St.|Univ") == 0 && len + strlen(s) + 2 < sizeof(h->authors))
        snprintf(h->authors + len, sizeof(h->authors) - len, "%s%s", len > 0 ? ", " : "", s);
}

/*
 * Returns the start of the right column, which follows the last gap, or the line's length if there
 * is none.
 */
static size_t right_column_offset(const struct rfc_line *l)
{
    for (size_t at = l->len; at >= RIGHT_START_MIN; at--)
        if (l->text[at - 1] == ' ' && l->text[at - 2] == ' ')
            return at;
    return l->len;
}

void rfc_text_parse_header(const struct rfc_text *t, struct rfc_header_fields *out)
{
    struct header_parser r = {.head = out};
    size_t end = t->section_count > 0 ? t->sections[0].line : t->count;
    char left[RFC_LINE_SIZE];
    bool first_block = true;

    *out = (struct rfc_header_fields){0};
    for (size_t i = 0; i < end && i < TOP_LINES; i++) {
        const struct rfc_line *l = &t->lines[i];
        size_t right = right_column_offset(l);

        first_block &= l->len > 0;
        text_sanitise(left, sizeof(left), slice_trim((struct slice){l->text, right}));
        /* Skip indented lines without a colon: they may be a title that begins with "Updates". */
        if (first_block || r.open_list != NULL || l->indent == 0 || strchr(left, ':') != NULL)
            read_left_column(&r, left);
        if (out->year == 0 && !read_date(out, l->text + right) && !read_date(out, left) &&
            first_block)
            read_author(out, l->text + right);
    }
}

static void set_relatives(struct rfc_relatives *r, const uint32_t *rfcs, size_t count)
{
    r->count = DI_MIN(count, RFC_RELATIVES_MAX);
    memcpy(r->rfcs, rfcs, r->count * sizeof *rfcs);
}

enum di_err rfc_card_from_first_page(struct slice head, struct rfc_card *card)
{
    struct rfc_text *text = NULL;
    struct rfc_header_fields header;
    const enum di_err err = rfc_text_new(card->rfc, head, &text);

    if (err != DI_OK)
        return err;
    rfc_text_parse_header(text, &header);
    rfc_text_free(text);
    (void)first_page_title(head, card->title);
    (void)text_sanitise(card->authors, sizeof card->authors, slice_of(header.authors));
    card->year = (unsigned)header.year;
    card->month = (unsigned)header.month;
    card->status = rfc_status_parse(slice_of(header.category));
    set_relatives(&card->relatives[RFC_OBSOLETES], header.obsoletes, header.obsoletes_count);
    set_relatives(&card->relatives[RFC_UPDATES], header.updates, header.updates_count);
    return DI_OK;
}
