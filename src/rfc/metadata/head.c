/*
 * A document's title from its own head. RFCs begin with one or more blocks of header lines, in
 * two columns or at the right margin (organisation and number, authors and date); the block after
 * them, centred, is the title, sometimes in two blocks; then "Abstract" or "Status of" follow.
 * The oldest ones vary; some give no title.
 */
#include "p2pdi/rfc/metadata/head.h"

#include "p2pdi/rfc/text/lines.h"

#include <ctype.h>
#include <string.h>

#define BLOCK_LINES 8   /* a longer block is text */
#define TITLE_BLOCKS 3  /* that a title may have */
#define HEADER_BLOCKS 8 /* that may come before it */
#define LABEL_REST 8    /* between a label's word and its colon: "Obsoletes RFCs:" */
#define COLUMN_GAP 4    /* spaces between two columns of a header */
#define RIGHT_FROM 30   /* a line that begins here or later and ends ... */
#define RIGHT_TO 60     /* ... here or later stands at the right margin */
#define PAGE_WIDTH 72
#define OFF_CENTRE_MAX 20 /* of the lines of a title, in columns */
#define CENTRED_FROM 6    /* title lines of a second block begin here or later */

/* Lines without empty ones between, without blanks at their ends, with tabs as spaces. */
struct block {
    struct slice line[BLOCK_LINES];
    size_t count;
    bool longer; /* more lines than fit */
    char text[BLOCK_LINES][RFC_LINE_SIZE];
};

static size_t indent_of(struct slice line)
{
    size_t n = 0;
    while (n < line.n && line.p[n] == ' ')
        n++;
    return n;
}

/* Under or around a title: "-----", "=====". */
static bool is_ruler(struct slice line)
{
    for (size_t i = 0; i < line.n; i++)
        if (strchr("-=_*~+ ", line.p[i]) == NULL)
            return false;
    return true;
}

/* The next block of *rest; false at the end. Form feeds separate blocks too. */
static bool next_block(struct slice *rest, struct block *out)
{
    out->count = 0;
    out->longer = false;
    while (rest->n > 0) {
        char spare[RFC_LINE_SIZE], *text = out->count < BLOCK_LINES ? out->text[out->count] : spare;
        bool page_ends;
        struct slice line = {text, lines_next(rest, text, &page_ends)};
        if (line.n == 0 || page_ends) {
            if (out->count > 0)
                return true;
        } else if (out->count < BLOCK_LINES) {
            out->line[out->count++] = line;
        } else {
            out->longer = true;
        }
    }
    return out->count > 0;
}

static bool starts_with(struct slice s, const char *word)
{
    size_t n = strlen(word);
    return s.n >= n && slice_equal_nocase((struct slice){s.p, n}, slice_of(word));
}

/* A label at the left of the header: "Category: Informational", "NIC #7131". */
static bool is_label(struct slice line)
{
    static const char *const labels[] = {"RFC",     "NWG/RFC",   "NIC",  "Category",
                                         "Updates", "Obsoletes", "ISSN", "STD",
                                         "BCP",     "FYI",       "IEN"};
    if (starts_with(line, "Network Working Group") || starts_with(line, "Request for Comments"))
        return true;
    for (size_t i = 0; i < sizeof labels / sizeof labels[0]; i++) {
        size_t n = strlen(labels[i]);
        size_t end = line.n < n + LABEL_REST ? line.n : n + LABEL_REST;
        if (starts_with(line, labels[i]) &&
            (memchr(line.p + n, ':', end - n) != NULL || memchr(line.p + n, '#', end - n) != NULL))
            return true;
    }
    return false;
}

static bool has_columns(struct slice line)
{
    size_t gap = 0;
    for (size_t i = indent_of(line); i < line.n; i++) {
        gap = line.p[i] == ' ' ? gap + 1 : 0;
        if (gap >= COLUMN_GAP)
            return true;
    }
    return false;
}

static bool is_header_line(struct slice line)
{
    size_t indent = indent_of(line);
    if (indent >= RIGHT_FROM && line.n >= RIGHT_TO)
        return true;
    return has_columns(line) || (indent < CENTRED_FROM && is_label(slice_trim(line)));
}

static bool is_header(const struct block *b)
{
    for (size_t i = 0; i < b->count; i++)
        if (is_header_line(b->line[i]))
            return true;
    return false;
}

/*
 * Does the document's text begin here, so that the title has ended? A title may begin with the same
 * word.
 */
static bool is_heading(struct slice line)
{
    static const char *const headings[] = {"Abstract",        "Introduction", "Overview",
                                           "Preface",         "Contents",     "Table of Contents",
                                           "Copyright Notice"};
    line = slice_trim(line);
    for (size_t i = 0; i < sizeof headings / sizeof headings[0]; i++)
        if (slice_equal_nocase(line, slice_of(headings[i])))
            return true;
    return starts_with(line, "Status of this");
}

static bool is_centred(const struct block *b)
{
    for (size_t i = 0; i < b->count; i++)
        if (indent_of(b->line[i]) < CENTRED_FROM)
            return false;
    return true;
}

static size_t off_centre(struct slice line)
{
    size_t left = indent_of(line);
    size_t right = line.n < PAGE_WIDTH ? PAGE_WIDTH - line.n : 0;
    return left > right ? left - right : right - left;
}

/* Is it text: many lines, or several of which one is not centred? */
static bool is_prose(const struct block *b)
{
    for (size_t i = 0; b->count > 1 && i < b->count; i++)
        if (off_centre(b->line[i]) > OFF_CENTRE_MAX)
            return true;
    return b->longer;
}

/* Appends the words of the block's lines from `first` on, up to a heading; returns the new
 * length. */
static size_t append_lines(char title[RFC_TITLE_SIZE], size_t len, const struct block *b,
                           size_t first)
{
    for (size_t i = first; i < b->count && !is_heading(b->line[i]); i++) {
        struct slice line = b->line[i];
        bool space = len > 0; /* one for any number of blanks */
        if (is_ruler(line))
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

/* The lines below a header that no empty line separates from it; b->count if there are none. */
static size_t below_header(const struct block *b)
{
    size_t i = b->count;
    while (i > 0 && !is_header_line(b->line[i - 1]) && indent_of(b->line[i - 1]) >= CENTRED_FROM)
        i--;
    return i;
}

static size_t find_title(struct slice head, char title[RFC_TITLE_SIZE])
{
    struct block b;
    size_t len = 0;
    bool more = next_block(&head, &b);
    for (int n = 0; more && n < HEADER_BLOCKS && (n == 0 || is_header(&b)); n++) {
        len = append_lines(title, 0, &b, below_header(&b));
        more = next_block(&head, &b);
    }
    if (!more || is_heading(b.line[0]))
        return len;
    if (is_prose(&b))
        return 0;
    len = append_lines(title, 0, &b, 0);
    /* Further blocks belong to the title if all blocks before the text are centred. */
    size_t whole = len;
    for (int n = 1; n < TITLE_BLOCKS && next_block(&head, &b); n++) {
        if (starts_with(b.line[0], "Abstract") || starts_with(b.line[0], "Status of"))
            return whole;
        if (b.longer || !is_centred(&b))
            break;
        whole = append_lines(title, whole, &b, 0);
    }
    return len;
}

struct slice titles_plain(struct slice text, struct buf *plain)
{
    return lines_plain(text, plain);
}

/* The first page, without a byte-order mark. */
static struct slice first_page(struct slice text, struct buf *plain)
{
    text.n = text.n < TITLE_HEAD_BYTES ? text.n : TITLE_HEAD_BYTES;
    return lines_plain(text, plain);
}

bool title_from_head(struct slice head, char out[RFC_TITLE_SIZE])
{
    char title[RFC_TITLE_SIZE];
    struct buf plain;
    head = first_page(head, &plain);
    size_t len = head.n == 0 ? 0 : find_title(head, title);
    if (len > 1 && title[len - 1] == '.')
        len--;
    buf_fini(&plain);
    return text_clean(out, RFC_TITLE_SIZE, (struct slice){title, len}) > 0;
}

/* ---- the number ------------------------------------------------------------------------------ */

static bool contains(struct slice line, const char *words)
{
    for (; line.n > 0; line = (struct slice){line.p + 1, line.n - 1})
        if (starts_with(line, words))
            return true;
    return false;
}

static bool names_publisher(struct slice line)
{
    static const char *const publishers[] = {
        "Working Group",          "Network Working",  "Task Force", "Architecture Board",
        "Independent Submission", "Editorial Stream", "NWG/RFC"};
    for (size_t i = 0; i < sizeof publishers / sizeof publishers[0]; i++)
        if (contains(line, publishers[i]))
            return true;
    return false;
}

/*
 * The N of "Request for Comments: N" or "NWG/RFC# N"; 0 if there is none, or more text follows in
 * the same column.
 */
static uint32_t number_in(struct slice line)
{
    static const char *const labels[] = {"Request for Comments: RFC", "Request for Comments",
                                         "Request for Comment", "Requests for Comments", "NWG/RFC"};
    line = slice_trim(line);
    size_t at = 0, end = 0;
    for (size_t i = 0; at == 0 && i < sizeof labels / sizeof labels[0]; i++)
        if (starts_with(line, labels[i]))
            at = strlen(labels[i]);
    if (at == 0)
        return 0;
    while (at < line.n && strchr(" :#", line.p[at]) != NULL)
        at++;
    for (end = at; end < line.n && isdigit((unsigned char)line.p[end]);)
        end++;
    uint64_t n = 0;
    bool alone =
        end == line.n || (end + 1 < line.n && line.p[end] == ' ' && line.p[end + 1] == ' ');
    return alone && text_parse_u64((struct slice){line.p + at, end - at}, UINT32_MAX, &n)
               ? (uint32_t)n
               : 0;
}

bool head_is_of_rfc(struct slice head, uint32_t *number)
{
    struct block b; /* a copy of the text */
    struct buf plain;
    *number = 0;
    head = first_page(head, &plain);
    bool is_rfc = next_block(&head, &b) && names_publisher(b.line[0]);
    buf_fini(&plain);
    for (size_t i = 0; is_rfc && i < b.count && *number == 0; i++)
        *number = number_in(b.line[i]);
    return is_rfc;
}
