/*
 * Finds a document's title and number on its first page. Pure. RFCs begin with blocks of header
 * lines, in two columns or at the right margin (organisation and number, authors and date). The
 * centred title follows, sometimes in two blocks, and then "Abstract" or "Status of". The oldest
 * RFCs vary; some give no title.
 */
#include "p2pdi/rfc/metadata/first_page.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/text_file.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <ctype.h>
#include <string.h>

#define BLOCK_LINES 8      /* a block with more lines is prose, not a title */
#define TITLE_BLOCKS 3     /* maximum blocks in a title */
#define HEADER_BLOCKS 8    /* maximum header blocks before the title */
#define LABEL_SUFFIX_MAX 8 /* max bytes between a label and its colon: "Obsoletes RFCs:" */
#define COLUMN_GAP "    "  /* minimum gap between the two columns of a header */
#define RIGHT_START_MIN 30 /* a right-aligned line begins at this column or later */
#define RIGHT_END_MIN 60   /* a right-aligned line ends at this column or later */
#define PAGE_WIDTH 72
#define OFF_CENTRE_MAX 20    /* columns by which a title's left and right margins may differ */
#define CENTRED_INDENT_MIN 6 /* minimum indentation of a centred line */

/* Consecutive non-empty lines, with tabs expanded and trailing spaces removed. */
struct line_block {
    struct slice lines[BLOCK_LINES]; /* each is NUL-terminated */
    size_t count;
    bool is_too_long; /* the block has more than BLOCK_LINES lines */
    char text[BLOCK_LINES][RFC_LINE_SIZE];
};

static size_t indent_of(struct slice line)
{
    return strspn(line.p, " ");
}

/* Is the line an underline or a border, such as "-----" or "====="? */
static bool is_horizontal_rule(struct slice line)
{
    return strspn(line.p, "-=_*~+ ") == line.n;
}

/* Reads the next block from *rest. Returns false at the end. Form feeds also separate blocks. */
static bool next_block(struct slice *rest, struct line_block *out)
{
    out->count = 0;
    out->is_too_long = false;
    while (rest->n > 0) {
        char spare[RFC_LINE_SIZE], *text = out->count < BLOCK_LINES ? out->text[out->count] : spare;
        bool page_ends;
        struct slice line = {text, lines_next(rest, text, &page_ends)};
        if (line.n == 0 || page_ends) {
            if (out->count > 0)
                return true;
        } else if (out->count < BLOCK_LINES) {
            out->lines[out->count++] = line;
        } else {
            out->is_too_long = true;
        }
    }
    return out->count > 0;
}

/* Is s a label in the header's left column, such as "Category: Informational" or "NIC #7131"? */
static bool is_header_label(const char *s)
{
    const size_t n =
        scan_word(s, "RFC|NWG/RFC|NIC|Category|Updates|Obsoletes|ISSN|STD|BCP|FYI|IEN");
    const char *mark = strpbrk(s + n, ":#");

    return scan_word(s, "Network Working Group|Request for Comments") > 0 ||
           (n > 0 && mark != NULL && mark - (s + n) < LABEL_SUFFIX_MAX);
}

static bool is_header_line(struct slice line)
{
    size_t indent = indent_of(line);
    if (indent >= RIGHT_START_MIN && line.n >= RIGHT_END_MIN)
        return true;
    return strstr(line.p + indent, COLUMN_GAP) != NULL ||
           (indent < CENTRED_INDENT_MIN && is_header_label(line.p + indent));
}

static bool is_header_block(const struct line_block *b)
{
    for (size_t i = 0; i < b->count; i++)
        if (is_header_line(b->lines[i]))
            return true;
    return false;
}

/*
 * Is the line a first heading such as "Abstract"? A title that only begins with such a word is not.
 */
static bool is_opening_heading(struct slice line)
{
    static const char headings[] =
        "Abstract|Introduction|Overview|Preface|Contents|Table of Contents|Copyright Notice";
    line = slice_trim(line);
    return scan_word(line.p, headings) == line.n || scan_word(line.p, "Status of this") > 0;
}

static bool is_centred(const struct line_block *b)
{
    for (size_t i = 0; i < b->count; i++)
        if (indent_of(b->lines[i]) < CENTRED_INDENT_MIN)
            return false;
    return true;
}

static size_t distance_from_centre(struct slice line)
{
    size_t left = indent_of(line);
    size_t right = line.n < PAGE_WIDTH ? PAGE_WIDTH - line.n : 0;
    return left > right ? left - right : right - left;
}

/* Is the block prose? It is if it is long, or has several lines that are not all centred. */
static bool is_prose(const struct line_block *b)
{
    for (size_t i = 0; b->count > 1 && i < b->count; i++)
        if (distance_from_centre(b->lines[i]) > OFF_CENTRE_MAX)
            return true;
    return b->is_too_long;
}

/* Appends the words of the block from line `first` up to a heading. Returns the new length. */
static size_t append_title_lines(char title[RFC_TITLE_SIZE], size_t len, const struct line_block *b,
                                 size_t first)
{
    for (size_t i = first; i < b->count && !is_opening_heading(b->lines[i]); i++) {
        struct slice line = b->lines[i];
        bool space = len > 0; /* collapse runs of spaces */
        if (is_horizontal_rule(line))
            continue;
        for (size_t k = 0; k < line.n; k++) {
            if (line.p[k] == ' ' || iscntrl((unsigned char)line.p[k])) {
                space = len > 0;
                continue;
            }
            if (len + 2 > RFC_TITLE_SIZE)
                return len;
            if (space)
                title[len++] = ' ';
            space = false;
            title[len++] = line.p[k];
        }
    }
    return len;
}

/*
 * Returns the index of the first title line at the end of a header block; b->count if there is
 * none.
 */
static size_t title_start_in_header(const struct line_block *b)
{
    size_t i = b->count;
    while (i > 0 && !is_header_line(b->lines[i - 1]) &&
           indent_of(b->lines[i - 1]) >= CENTRED_INDENT_MIN)
        i--;
    return i;
}

static size_t find_title(struct slice head, char title[RFC_TITLE_SIZE])
{
    struct line_block b;
    size_t len = 0;
    bool more = next_block(&head, &b);
    for (int n = 0; more && n < HEADER_BLOCKS && (n == 0 || is_header_block(&b)); n++) {
        len = append_title_lines(title, 0, &b, title_start_in_header(&b));
        more = next_block(&head, &b);
    }
    if (!more || is_opening_heading(b.lines[0]))
        return len;
    if (is_prose(&b))
        return 0;
    len = append_title_lines(title, 0, &b, 0);
    /*
     * Include further blocks in the title only if they are all centred and lead up to "Abstract" or
     * "Status of".
     */
    size_t full_len = len;
    for (int n = 1; n < TITLE_BLOCKS && next_block(&head, &b); n++) {
        if (scan_word(b.lines[0].p, "Abstract|Status of") > 0)
            return full_len;
        if (b.is_too_long || !is_centred(&b))
            break;
        full_len = append_title_lines(title, full_len, &b, 0);
    }
    return len;
}

/* Returns the start of the text, without a byte order mark. */
static struct slice first_page_of(struct slice text)
{
    text.n = DI_MIN(text.n, TITLE_HEAD_BYTES);
    return text_skip_bom(text);
}

bool first_page_title(struct slice head, char out[RFC_TITLE_SIZE])
{
    char title[RFC_TITLE_SIZE];
    head = first_page_of(head);
    size_t len = head.n == 0 ? 0 : find_title(head, title);
    if (len > 1 && title[len - 1] == '.')
        len--;
    return text_sanitise(out, RFC_TITLE_SIZE, (struct slice){title, len}) > 0;
}

/* ---- the number ------------------------------------------------------------------------------ */

static bool names_publisher(struct slice line)
{
    return contains_word(line.p, "Working Group|Network Working|Task Force|Architecture Board|"
                                 "Independent Submission|Editorial Stream|NWG/RFC");
}

/*
 * Returns the N of "Request for Comments: N" or "NWG/RFC# N". Returns 0 if there is none, or if
 * more text follows in the same column.
 */
static uint32_t parse_rfc_number(struct slice line)
{
    const char *s = line.p + indent_of(line);
    const size_t label = scan_word(s, "Request for Comments: RFC|Request for Comments|"
                                      "Request for Comment|Requests for Comments|NWG/RFC");
    uint32_t rfc = 0;

    s += label + strspn(s + label, " :#");
    const size_t n = strspn(s, "0123456789");
    const bool alone = s[n] == '\0' || strncmp(s + n, "  ", 2) == 0;
    return label > 0 && alone && text_parse_u32((struct slice){s, n}, UINT32_MAX, &rfc) ? rfc : 0;
}

bool first_page_is_rfc(struct slice head, uint32_t *number)
{
    struct line_block b;
    *number = 0;
    head = first_page_of(head);
    bool is_rfc = next_block(&head, &b) && names_publisher(b.lines[0]);
    for (size_t i = 0; is_rfc && i < b.count && *number == 0; i++)
        *number = parse_rfc_number(b.lines[i]);
    return is_rfc;
}
