/*
 * Reads the text of an RFC. Old RFCs have pages: footer, form feed and header stand in the middle
 * of a paragraph. They are removed with the blank lines around them, and one blank line is put back
 * unless the sentence goes on. Newer RFCs have a byte order mark and no pages. Pure.
 */
#include "p2pdi/common/rfc/text.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINE_MAX_BYTES 1024
#define TAB_STOP 8
#define TOP_LINES 16 /* where a document says what it obsoletes */

static size_t indent_of(const char *s)
{
    return strspn(s, " ");
}

static bool is_blank(const char *s)
{
    return s[indent_of(s)] == '\0';
}

/* ---- lines ----------------------------------------------------------------------------------- */

static enum di_err add_line(struct document *d, const char *text)
{
    char *line = strdup(text);

    if (line == NULL || !ARRAY_ROOM(d->lines, d->count, d->cap)) {
        free(line);
        return DI_NOMEM;
    }
    d->lines[d->count++] = line;
    return DI_OK;
}

static void drop_last(struct document *d)
{
    free(d->lines[--d->count]);
}

static void drop_blank_end(struct document *d)
{
    while (d->count > 0 && is_blank(d->lines[d->count - 1]))
        drop_last(d);
}

/* "Kempf   Standards Track   [Page 12]" */
static bool is_page_footer(const char *s)
{
    const char *at = strstr(s, "[Page ");
    const char *end = at == NULL ? NULL : strchr(at, ']');

    return end != NULL && is_blank(end + 1);
}

/* "RFC 8609   CCNx TLV   July 2019" */
static bool is_page_header(const char *s)
{
    return strncmp(s, "RFC ", 4) == 0 && text_is_digit(s[4 + strspn(s + 4, " ")]) &&
           strstr(s, "  ") != NULL;
}

/* Does the sentence go on over the page break? */
static bool goes_on(const char *before, const char *after)
{
    size_t n = strlen(before);
    return n > 0 && strchr(".:;!?)", before[n - 1]) == NULL &&
           indent_of(before) == indent_of(after) && indent_of(after) > 0 &&
           after[indent_of(after)] >= 'a' && after[indent_of(after)] <= 'z';
}

/* Turns tabs into blanks, removes overstrikes, then cleans the line. */
static void clean_line(struct slice s, char out[LINE_MAX_BYTES])
{
    char flat[LINE_MAX_BYTES];
    size_t n = 0;

    while (s.n > 0 && (s.p[s.n - 1] == '\r' || s.p[s.n - 1] == ' '))
        s.n--;
    for (size_t i = 0; i < s.n && n < sizeof(flat) - TAB_STOP; i++) {
        if (s.p[i] == '\t') {
            do
                flat[n++] = ' ';
            while (n % TAB_STOP != 0);
        } else if (s.p[i] == '\b') {
            n -= n > 0;
        } else if (s.p[i] != '\f') {
            flat[n++] = s.p[i];
        }
    }
    text_clean(out, LINE_MAX_BYTES, (struct slice){flat, n});
}

static enum di_err read_lines(struct document *d, struct slice rest)
{
    bool after_break = false;
    char line[LINE_MAX_BYTES];
    enum di_err err = DI_OK;

    if (rest.n >= 3 && memcmp(rest.p, "\xef\xbb\xbf", 3) == 0)
        rest = (struct slice){rest.p + 3, rest.n - 3};
    while (rest.n > 0 && err == DI_OK) {
        const char *end = memchr(rest.p, '\n', rest.n);
        struct slice raw = {rest.p, end == NULL ? rest.n : (size_t)(end - rest.p)};
        bool breaks = memchr(raw.p, '\f', raw.n) != NULL;

        rest.p += raw.n + (end != NULL);
        rest.n -= raw.n + (end != NULL);
        clean_line(raw, line);
        if (breaks) {
            drop_blank_end(d);
            if (d->count > 0 && is_page_footer(d->lines[d->count - 1]))
                drop_last(d);
            drop_blank_end(d);
            after_break = true;
        }
        if (after_break) {
            if (is_blank(line) || is_page_header(line))
                continue;
            if (d->count > 0 && !goes_on(d->lines[d->count - 1], line))
                err = add_line(d, "");
            after_break = false;
        }
        /* No blank lines at the start, and not more than two in a row. */
        if (is_blank(line) &&
            (d->count == 0 || (d->count >= 2 && is_blank(d->lines[d->count - 1]) &&
                               is_blank(d->lines[d->count - 2]))))
            continue;
        if (err == DI_OK)
            err = add_line(d, line);
    }
    drop_blank_end(d);
    return err;
}

/* ---- table of contents ----------------------------------------------------------------------- */

/* Returns how deep a heading like "3.1.4.  Title" is, here 2; -1: it is not numbered. */
static int numbered_depth(const char *s)
{
    int depth = 0;
    const char *p = s;

    if (strncmp(p, "Appendix ", 9) == 0 && p[9] >= 'A' && p[9] <= 'Z')
        return 0;
    if (*p >= 'A' && *p <= 'Z' && p[1] == '.')
        p++;
    else
        while (text_is_digit(*p))
            p++;
    if (p == s || p - s > 3)
        return -1;
    while (*p == '.' && text_is_digit(p[1])) {
        depth++;
        for (p++; text_is_digit(*p);)
            p++;
    }
    if (*p == '.')
        p++;
    return *p == ' ' && p[strspn(p, " ")] != '\0' ? depth : -1;
}

static bool is_contents_row(const char *s)
{
    size_t n = strlen(s);

    return strstr(s, "....") != NULL || strstr(s, ". . .") != NULL ||
           (n > 2 && text_is_digit(s[n - 1]) && strstr(s, "   ") != NULL);
}

static bool is_known_title(const char *s)
{
    static const char *const titles[] = {
        "Abstract",      "Status of",  "Copyright",      "Table of Contents",
        "Introduction",  "References", "Normative Ref",  "Informative",
        "Acknowledg",    "Author",     "Contributors",   "Security Cons",
        "IANA Cons",     "Index",      "Full Copyright", "Editors' Addr",
        "Editor's Addr", "IESG Note",  "Intellectual",
    };

    for (size_t i = 0; i < sizeof(titles) / sizeof(titles[0]); i++)
        if (strncasecmp(s, titles[i], strlen(titles[i])) == 0)
            return true;
    return false;
}

/*
 * A heading stands at the margin, after a blank line, below the block at the top. The last page
 * footer may do so too, if no form feed follows it, and its "H. Petrov" looks like the heading "H.
 * Title".
 */
static enum di_err find_headings(struct document *d)
{
    size_t start = 0;

    while (start < d->count && !is_blank(d->lines[start]))
        start++;
    for (size_t i = start; i < d->count; i++) {
        const char *s = d->lines[i];

        if (s[0] == ' ' || s[0] == '\0' || strlen(s) > 76 || is_contents_row(s) ||
            is_page_footer(s) || (i > 0 && !is_blank(d->lines[i - 1])))
            continue;

        int depth = numbered_depth(s);

        if (depth < 0 && !is_known_title(s))
            continue;
        if (!ARRAY_ROOM(d->headings, d->heading_count, d->heading_cap))
            return DI_NOMEM;
        d->headings[d->heading_count++] =
            (struct document_heading){.line = i, .depth = depth > 0 ? depth : 0};
    }
    return DI_OK;
}

enum di_err document_new(uint32_t rfc, const char *bytes, size_t len, struct document **out)
{
    struct document *d = calloc(1, sizeof(*d));

    *out = NULL;
    if (d == NULL)
        return DI_NOMEM;
    d->rfc = rfc;

    enum di_err err = read_lines(d, (struct slice){bytes, len});

    if (err == DI_OK)
        err = find_headings(d);
    if (err != DI_OK) {
        document_free(d);
        return err;
    }
    *out = d;
    return DI_OK;
}

enum di_err document_new_styled(uint32_t rfc, struct buf *text, struct buf *styles,
                                struct document **out)
{
    enum di_err err = buf_status(text) != DI_OK ? buf_status(text) : buf_status(styles);
    char *bytes;
    size_t len;

    if (err == DI_OK)
        err = document_new(rfc, buf_bytes(text), text->len, out);
    if (err == DI_OK)
        (*out)->styles = buf_detach(styles, &bytes, &len);
    buf_fini(text);
    buf_fini(styles);
    return err;
}

void document_free(struct document *d)
{
    if (d == NULL)
        return;
    for (size_t i = 0; i < d->count; i++)
        free(d->lines[i]);
    free(d->lines);
    free(d->headings);
    free(d->styles);
    free(d);
}

/* ---- references ------------------------------------------------------------------------------ */

/* Reads a number of at most six digits. Returns how many digits it has; 0: there is none. */
static size_t number_at(const char *s, uint32_t *value)
{
    size_t n = 0;
    uint64_t v;

    while (text_is_digit(s[n]))
        n++;
    if (n == 0 || n > 6 || !text_parse_u64((struct slice){s, n}, 999999, &v) || v == 0)
        return 0;
    *value = (uint32_t)v;
    return n;
}

static bool ends_in_rfc(const char *s)
{
    size_t n = strlen(s);

    return n >= 3 && strcmp(s + n - 3, "RFC") == 0;
}

/* Returns the length of what separates two numbers of a list, such as " and "; 0: the list ends. */
static size_t list_gap(const char *s)
{
    static const char *const gaps[] = {", and ", ", or ", ", ", " and ", " or "};

    for (size_t i = 0; i < sizeof(gaps) / sizeof(gaps[0]); i++) {
        size_t n = strlen(gaps[i]);

        if (strncmp(s, gaps[i], n) == 0 && text_is_digit(s[n]))
            return n;
    }
    return 0;
}

/* The references of a line. */
struct links {
    const struct document *document;
    const char *text;
    struct document_link *out;
    size_t count;
};

/* Adds the number at s, or the numbers of a list. The first reference begins at from. */
static void add_numbers(struct links *l, const char *from, const char *s, bool is_list)
{
    size_t digits, gap;
    uint32_t rfc;

    while (l->count < DOCUMENT_LINKS_MAX && (digits = number_at(s, &rfc)) > 0) {
        if (rfc != l->document->rfc)
            l->out[l->count++] = (struct document_link){(size_t)(from - l->text),
                                                        (size_t)(s + digits - l->text), rfc};
        gap = is_list ? list_gap(s + digits) : 0;
        if (gap == 0)
            break;
        s += digits + gap;
        from = s;
    }
}

size_t document_links(const struct document *d, size_t line,
                      struct document_link out[DOCUMENT_LINKS_MAX])
{
    static const char *const top_words[] = {"Obsoletes: ", "Updates: "};
    const char *s = d->lines[line], *number;
    struct links l = {d, s, out, 0};

    if (line > 0 && ends_in_rfc(d->lines[line - 1])) {
        number = s + indent_of(s);
        add_numbers(&l, number, number, false);
    }
    for (size_t i = 0; i < 2 && line < TOP_LINES; i++)
        if (strncmp(s, top_words[i], strlen(top_words[i])) == 0) {
            number = s + strlen(top_words[i]);
            number += indent_of(number);
            add_numbers(&l, number, number, true);
        }
    for (const char *p = s; (p = strstr(p, "RFC")) != NULL; p += 3) {
        bool is_list = p[3] == 's';

        number = p + 3 + is_list;
        number += *number == ' ' || *number == '-';
        add_numbers(&l, p, number, is_list);
    }
    return l.count;
}

/* Joins the lines from *line to the next blank one, and moves *line behind them. */
static void next_paragraph(const struct document *d, size_t *line, char *out, size_t size)
{
    size_t n = 0;

    out[0] = '\0';
    for (; *line < d->count && !is_blank(d->lines[*line]); ++*line) {
        const char *s = d->lines[*line];
        bool joined = n == 0 || out[n - 1] == '-';

        n += (size_t)snprintf(out + n, size - n, "%s%s", joined ? "" : " ", s + indent_of(s));
        if (n >= size)
            n = size - 1;
    }
    while (*line < d->count && is_blank(d->lines[*line]))
        ++*line;
}

/* The first line of the lists of references; the end of the document if it has none. */
static size_t references_start(const struct document *d)
{
    for (size_t i = 0; i < d->heading_count; i++)
        if (strcasestr(d->lines[d->headings[i].line], "references") != NULL)
            return d->headings[i].line;
    return d->count;
}

/* [RFC8610]  Birkholz, H., "Concise Data Definition Language", RFC 8610, June 2019. */
bool document_reference_title(const struct document *d, uint32_t rfc, char out[DOCUMENT_TITLE_SIZE])
{
    char text[4096];
    uint32_t number;

    for (size_t line = references_start(d); line < d->count;) {
        const char *from = NULL, *to = NULL; /* the last words in quotation marks */
        bool quoted = false;

        next_paragraph(d, &line, text, sizeof(text));
        for (const char *p = text; *p != '\0'; p++) {
            if (*p == '"') {
                quoted = !quoted;
                if (quoted)
                    from = p + 1;
                else
                    to = p;
            } else if (to != NULL && !quoted && strncmp(p, "RFC ", 4) == 0 &&
                       number_at(p + 4, &number) > 0 && number == rfc) {
                size_t n = (size_t)(to - from);

                n -= n > 0 && from[n - 1] == ',';
                snprintf(out, DOCUMENT_TITLE_SIZE, "%.*s", (int)n, from);
                return n > 0;
            }
        }
    }
    return false;
}
