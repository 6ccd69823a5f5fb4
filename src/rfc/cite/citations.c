/*
 * Finds citations of RFCs in source code. Pure. Citations are rare, so the scanner first looks for
 * "rfc", and only then for a section number before and after it.
 */
#include "p2pdi/rfc/cite/citations.h"

#include "identifier_scanner.h"
#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <stdio.h>
#include <string.h>

#define CONTEXT_BYTES 160 /* how far to search for a citation's section, title or URL start */
#define SECTIONS_MAX 8
#define RANGE_MAX 20 /* RFCs; a larger number after a dash is probably a year */
#define DASHES "--|-|\\-|\xe2\x80\x93"
#define SECTION_WORDS                                                                              \
    "subsections|subsection|sections|section|sect.|sect|secs.|sec.|sec|appendices|appendix|app.|"  \
    "chapters|chapter|chap.|chap|ch.|ch|\xc2\xa7\xc2\xa7|\xc2\xa7|&sect;"
#define URL_DELIMITERS " \t\r\n\"'`<>()[]{}|\\"

#define ROFF_FONTS "\\fB|\\fI|\\fR|\\fP|\\f(CW|\\f(CR"

/* How markup languages write a space, or something invisible between two words. */
static const char *const spaces[] = {
    " |\t|\r",
    "\xc2\xa0|\xe2\x80\x87|\xe2\x80\x89|\xe2\x80\xaf|\xe2\x81\xa0",               /* Unicode */
    "&nbsp;|&thinsp;|&#160;|&#xa0;|&#x00a0;|&#8239;|&#x202f;|</abbr>|</acronym>", /* HTML, XML */
    ROFF_FONTS,                                                                   /* roff */
    "\\ |\\~|\\&",                                                                /* roff */
    "~|\\,|\\;",                                                                  /* TeX */
    "{nbsp}|{sp}",                                                                /* AsciiDoc */
    "@tie{}|@ ",                                                                  /* Texinfo */
    "E<nbsp>",                                                                    /* POD */
    "\\u00a0|\\u{a0}", /* string literals */
};

struct cited_sections {
    char numbers[SECTIONS_MAX][RFC_ANCHOR_SIZE];
    size_t count;
    bool is_certain;
};

struct citation_scanner {
    const char *text;
    const char *last_citation_end;
    const char *lines_counted_to;
    size_t line;
    /* The next "p2pdi: ignore" (NULL if there is none), and the end of the text that it covers. */
    const char *ignore_mark, *ignore_end;
    const char *ignore_line; /* the start of the line that contains `ignore_mark` */
    struct identifier_scanner identifiers;
    rfc_citation_fn *callback;
    void *arg;
};

static size_t scan_space(const char *s)
{
    size_t n = 0;

    for (size_t i = 0; i < ARRAY_COUNT(spaces) && n == 0; i++)
        n = scan_word(s, spaces[i]);
    return n;
}

/* Skips white space, including one line break and the comment leader on the next line. */
static const char *skip_space(const char *s)
{
    for (size_t n; (n = scan_space(s)) > 0;)
        s += n;

    const char *end = s + scan_word(s, "*/");

    end += strspn(end, " \r");
    if (*end != '\n')
        return s;
    end += 1 + scan_word(end + 1, ".\\\"");
    return end + strspn(end, " \t*/#;%!>-");
}

/* Returns the next item of a list such as "4, 5 and 6", or NULL if no separator follows. */
static const char *next_list_item(const char *s)
{
    const bool has_separator = *s == ',' || *s == '/';
    const char *next = skip_space(has_separator ? s + 1 : s);
    const size_t n = scan_word(next, "and|or|&");

    return n > 0 || has_separator ? skip_space(next + n) : NULL;
}

/* As next_list_item, but also returns the end of a range such as "4.1-4.3". */
static const char *next_section_item(const char *end, const char *number)
{
    const size_t chapter = strcspn(number, ".") + 1, dash = scan_word(end, DASHES);
    const bool is_range =
        dash > 0 && number[chapter - 1] == '.' && strncmp(end + dash, number, chapter) == 0;

    return is_range ? end + dash : next_list_item(end);
}

/* Parses "section 4.2" or "Appendices A and B". Returns the end of the match, or NULL. */
static const char *parse_sections(const char *s, struct cited_sections *out)
{
    const size_t word = scan_word(s, SECTION_WORDS);
    const char *end = NULL, *first = word > 0 ? skip_space(s + word) : s;

    out->count = 0;
    if (word == 0 || (first == s + word && !text_is_digit(*first)))
        return NULL;

    const bool is_appendix = scan_word(s, "app") > 0;
    const bool is_plural = text_lower(s[word - 1]) == 's' || scan_word(s, "\xc2\xa7\xc2\xa7") > 0;

    out->is_certain = is_appendix ? is_upper(*first) : text_is_digit(*first) || first[0] != 'I';
    for (s = first; s != NULL && out->count < SECTIONS_MAX;
         s = next_section_item(end, out->numbers[out->count - 1])) {
        char *number = out->numbers[out->count];
        /* Skips a repeated word, as in "section 4 and section 5". */
        const char *again = skip_space(s + scan_word(s, SECTION_WORDS));
        const size_t n = scan_section(again, number);
        const bool is_bare = s != first && again == s;

        if (n == 0)
            break;
        if (is_bare && is_upper(*s) != is_upper(*first))
            break;
        if (is_bare && !is_plural && strchr(number, '.') == NULL)
            break;
        end = again + n;
        out->count++;
    }
    return end;
}

/* Skips a title in brackets or quotes, and the white space after it. */
static const char *skip_title(const char *s)
{
    const char *close = NULL;

    if (*s == '(' || *s == '"')
        close = memchr(s + 1, *s == '(' ? ')' : '"', strnlen(s + 1, CONTEXT_BYTES));
    if (close == NULL)
        return s;
    return skip_space(close[1] == ',' ? close + 2 : close + 1);
}

/*
 * Skips an optional title and one of the prepositions in `words`, as in "section 4 (Framing) of RFC
 * 9112". Returns the text that follows, or NULL if there is no such preposition.
 */
static const char *skip_preposition(const char *s, const char *words)
{
    if (*s == '.' || *s == ',')
        s++;
    s = skip_title(skip_space(s));

    const size_t n = scan_word(s, words);

    if (n == 0 || is_alnum(s[n]))
        return NULL;
    s = skip_space(s + n);
    s = skip_space(s + scan_word(s, "the "));
    s += scan_word(s, "\\cite{");
    return s + strspn(s, "[(<{`*_\":@!?\\");
}

/* Finds "section 4 of" directly before a citation. Returns where these words begin, or NULL. */
static const char *find_sections_before(const struct citation_scanner *f, const char *citation,
                                        struct cited_sections *out)
{
    for (const char *s = citation - f->last_citation_end > CONTEXT_BYTES ? citation - CONTEXT_BYTES
                                                                         : f->last_citation_end;
         s < citation; s++) {
        const char *end = s > f->text && is_alnum(s[-1]) ? NULL : parse_sections(s, out);

        if (end != NULL && skip_preposition(end, "of|in|from") == citation)
            return s;
        if (end != NULL && end + scan_word(end, ", | ") == citation) {
            out->is_certain = false;
            return s;
        }
    }
    out->count = 0;
    return NULL;
}

/* Parses the ", section 4.2" or " 4.2" after a citation. Returns the end of the match. */
static const char *parse_sections_after(const char *s, struct cited_sections *out)
{
    const char *gap = s + scan_word(s, ROFF_FONTS), *end;

    gap += strspn(gap, "])>}`*_");
    gap = skip_space(gap + scan_word(gap, ",|:|/|-|'s"));
    if (scan_word(skip_title(gap), SECTION_WORDS) > 0)
        gap = skip_title(gap);
    gap = skip_space(gap + scan_word(gap, "(|[|- |in "));

    const char *line_end = memchr(s, '\n', (size_t)(gap - s));

    out->count = 0;
    if (line_end != text_find_last(s, '\n', (size_t)(gap - s))) /* two line breaks */
        return s;
    if ((end = parse_sections(gap, out)) != NULL) {
        const char *other = skip_preposition(end, "of|in");

        /* In "RFC 793, section 4 of RFC 1122" the section belongs to the second RFC. */
        if (skip_preposition(end, "of") == NULL && (other == NULL || scan_word(other, "rfc") == 0))
            return end;
    }

    const size_t n = scan_section(gap, out->numbers[0]);
    const bool is_bare_section =
        end == NULL && n > 0 && strchr(out->numbers[0], '.') != NULL && line_end == NULL;

    out->is_certain = false;
    out->count = is_bare_section ? 1 : 0;
    return is_bare_section ? gap + n : s;
}

/* Parses the ".html#section-4.2" that ends a URL. Returns the end of the match. */
static const char *parse_anchor(const char *s, struct cited_sections *out)
{
    char number[RFC_SECTION_SIZE];
    const char *hash = s + strcspn(s, "#," URL_DELIMITERS);
    size_t n = 0;

    if (*hash != '#')
        return hash;
    while (is_alnum(hash[n + 1]) || (hash[n + 1] != '\0' && strchr("-_.", hash[n + 1]) != NULL))
        n++;
    snprintf(out->numbers[0], RFC_ANCHOR_SIZE, "%.*s", n < RFC_ANCHOR_SIZE ? (int)n : 0, hash + 1);
    out->is_certain = rfc_anchor_parse_number(out->numbers[0], number);
    out->count = 1;
    return hash + 1 + n;
}

/* Returns the start of the URL whose path contains this "rfc", or NULL if it is not in a URL. */
static const char *find_url_start(const struct citation_scanner *f, const char *rfc)
{
    const char *s = rfc;

    while (s > f->last_citation_end && rfc - s < CONTEXT_BYTES &&
           strchr(URL_DELIMITERS, s[-1]) == NULL)
        s--;

    const size_t n = (size_t)(rfc - s);

    if (n == 0 || rfc[-1] != '/')
        return NULL;
    return memmem(s, n, "://", 3) != NULL || memmem(s, n, ".org/", 5) != NULL ? s : NULL;
}

/* Is this "rfc822" part of an identifier, as in time.RFC822, RFC822-MIB or message/rfc822? */
static bool is_part_of_identifier(const struct citation_scanner *f, const char *s, const char *end)
{
    const bool is_joined = s - f->text >= 2 && is_lower(s[-2]);

    if (scan_word(end, ".txt|.html|-RFC") > 0)
        return false;
    if (s - f->text >= 10 && scan_word(s - 10, "reference.RFC.") > 0) /* an include of RFCXML */
        return false;
    if (is_joined && (s[-1] == '.' || (*s == 'r' && (s[-1] == '/' || s[-1] == '-'))))
        return true;
    if (*end == '.')
        return is_lower(text_lower(end[1]));
    return *end == '(' || (*end == '_' && is_alnum(end[1])) ||
           (*end == '-' && is_upper(end[1]) && is_upper(end[2]));
}

/* The byte 0xa0 is the no-break space of Latin-1. */
static const char *find_ignore_mark(const char *s)
{
    while ((s = strstr(s, "p2pdi:")) != NULL &&
           scan_word(s + 6 + scan_space(s + 6), "ignore|\xa0ignore") == 0)
        s++;
    return s;
}

/*
 * Finds the next "p2pdi: ignore". It applies to its own line, and also to the next unless "rfc"
 * appears earlier on the same line.
 */
static void next_ignore_mark(struct citation_scanner *f, const char *line)
{
    f->ignore_mark = find_ignore_mark(line);
    if (f->ignore_mark == NULL)
        return;

    const char *before = text_find_last(line, '\n', (size_t)(f->ignore_mark - line));
    bool follows_rfc = false;

    f->ignore_line = before != NULL ? before + 1 : line;
    for (const char *s = f->ignore_line; s < f->ignore_mark && !follows_rfc; s++)
        follows_rfc = scan_word(s, "rfc") > 0;
    f->ignore_end = f->ignore_mark + strcspn(f->ignore_mark, "\n");
    if (!follows_rfc && *f->ignore_end != '\0')
        f->ignore_end = f->ignore_end + 1 + strcspn(f->ignore_end + 1, "\n");
}

static bool is_suppressed_by_mark(struct citation_scanner *f, const char *begin, const char *end)
{
    while (f->ignore_mark != NULL && f->ignore_end < begin)
        next_ignore_mark(f, f->ignore_mark + strcspn(f->ignore_mark, "\n"));
    return f->ignore_mark != NULL && f->ignore_line < end;
}

static void report_citation(struct citation_scanner *f, const char *begin, const char *end,
                            uint32_t rfc, const struct cited_sections *found)
{
    for (const char *s;
         (s = memchr(f->lines_counted_to, '\n', (size_t)(begin - f->lines_counted_to))) != NULL;
         f->lines_counted_to = s + 1)
        f->line++;
    f->lines_counted_to = begin;
    for (size_t i = 0; i == 0 || i < found->count; i++) {
        struct rfc_citation c = {.line = f->line,
                                 .offset = (size_t)(begin - f->text),
                                 .rfc = rfc,
                                 .is_suppressed = is_suppressed_by_mark(f, begin, end)};

        if (i < found->count) {
            memcpy(c.anchor, found->numbers[i], sizeof(c.anchor));
            c.is_anchor_certain = found->is_certain;
        }
        f->callback(f->arg, &c);
    }
}

/* Reports the rest of "RFC 7230-7235". Returns the end of the range. */
static const char *report_range(struct citation_scanner *f, const char *end, uint32_t rfc)
{
    const char *next = end + scan_word(end, DASHES);
    uint32_t last = 0;
    const size_t digits = scan_rfc_number(next, &last);

    if (digits < 3 || is_alnum(next[digits]) || last <= rfc || last - rfc >= RANGE_MAX)
        return end;
    while (rfc < last)
        report_citation(f, next, next + digits, ++rfc, &(struct cited_sections){0});
    return next + digits;
}

/*
 * Reports the remaining numbers of "RFCs 793 and 1122" or "RFC 1034/1035". Returns the end of the
 * list.
 */
static const char *report_further_rfcs(struct citation_scanner *f, const char *end, bool is_plural)
{
    static const struct cited_sections none = {0};

    while (is_plural || *end == '/') {
        const char *next = next_list_item(end);
        uint32_t rfc;

        if (next == NULL)
            break;

        const size_t digits = scan_rfc_number(next, &rfc);

        if (digits < 3 || is_alnum(next[digits]))
            break;
        report_citation(f, next, next + digits, rfc, &none);
        end = report_range(f, next + digits, rfc);
    }
    return end;
}

/*
 * Parses the role :rfc:`7231` of Sphinx or {rfc}`7231` of MyST, if it has a title, as in
 * :rfc:`404 Not Found <7231#section-6.5.4>`. The title is left to be scanned like other text.
 */
static bool parse_titled_role(struct citation_scanner *f, const char *s)
{
    const char *title = s + scan_word(s, "rfc:`|rfc}`");
    const char *close = title > s ? memchr(title, '`', strnlen(title, CONTEXT_BYTES)) : NULL;
    const char *target = close != NULL ? text_find_last(title, '<', (size_t)(close - title)) : NULL;
    struct cited_sections found = {0};
    uint32_t rfc;
    const size_t digits = target != NULL ? scan_rfc_number(target + 1, &rfc) : 0;

    if (digits == 0 || parse_anchor(target + 1 + digits, &found) != close - 1)
        return false;
    report_citation(f, s, close, rfc, &found);
    f->last_citation_end = title;
    return true;
}

/* Returns where the value of an XML attribute begins, or "". `name` includes the "=". */
static const char *find_attribute(const char *tag, const char *end, const char *name)
{
    const char *at = memmem(tag, (size_t)(end - tag), name, strlen(name));

    return at != NULL ? at + strlen(name) + 1 : "";
}

/*
 * Parses the <xref target="RFC7231" section="6.5"/> or <seriesInfo name="RFC" value="7231"/> of
 * RFCXML. `s` points to its "RFC".
 */
static bool parse_xml_tag(struct citation_scanner *f, const char *s)
{
    const size_t before = DI_MIN((size_t)(s - f->last_citation_end), (size_t)CONTEXT_BYTES);
    const char *tag = text_find_last(s - before, '<', before);
    const char *close = memchr(s, '>', strnlen(s, CONTEXT_BYTES));
    struct cited_sections found = {0};
    uint32_t rfc;

    if (tag == NULL || close == NULL || scan_word(tag, "<xref|<relref|<seriesInfo") == 0)
        return false;

    const bool is_name = s == find_attribute(tag, close, "name=") && s[3] == s[-1];
    const char *number = is_name ? find_attribute(tag, close, "value=") : s + 3;
    const size_t digits = scan_rfc_number(number, &rfc);

    if (digits == 0 ||
        (!is_name && (s != find_attribute(tag, close, "target=") || number[digits] != s[-1])))
        return false;

    const char *begin = find_sections_before(f, tag + 1, &found), *end = close + 1;

    if (scan_section(find_attribute(tag, close, "section="), found.numbers[0]) > 0) {
        found.count = 1;
        found.is_certain = true;
    }
    if (found.count == 0)
        end = parse_sections_after(end, &found);
    report_citation(f, begin != NULL ? begin : s, end, rfc, &found);
    f->last_citation_end = end;
    return true;
}

/* Returns where the number begins after the "RFC" or "RFCs" at s. */
static const char *find_number(const struct citation_scanner *f, const char *s)
{
    const bool is_macro = s > f->text && (s[-1] == '\\' || s[-1] == '@'); /* as in \rfc{7231} */
    const size_t joiner = scan_word(s + 3, "-|\\-|\xe2\x80\x91|:`|}`|#| #|.");

    if (joiner > 0)
        return s + 3 + joiner;
    return skip_space(s[3] == 's' || s[3] == ':' || (is_macro && s[3] == '{' && text_is_digit(s[4]))
                          ? s + 4
                          : s + 3);
}

static void parse_citation(struct citation_scanner *f, const char *s)
{
    const bool is_plural = s[3] == 's';
    const char *digits = find_number(f, s);
    struct cited_sections found = {0};
    uint32_t rfc;
    const char *end = digits + scan_rfc_number(digits, &rfc), *link = find_url_start(f, s);

    if (end == digits || is_alnum(*end) || (link == NULL && is_part_of_identifier(f, s, end)))
        return;

    const struct slice word = {s, (size_t)(end - s)};
    const char *begin = find_sections_before(f, link != NULL ? link : s, &found);

    if (link != NULL || *end == '#' || scan_word(end, ".txt|.html") > 0)
        end = parse_anchor(end, &found);
    if (found.count == 0)
        end = parse_sections_after(end, &found);

    const bool stands_alone = link == NULL && found.count == 0 && end == word.p + word.n;
    const bool is_one_word = digits - s <= 4 && strchr("cC-", digits[-1]) != NULL;

    if (stands_alone && is_one_word && identifier_scanner_matches(&f->identifiers, word))
        return;
    report_citation(f, begin != NULL ? begin : s, end, rfc, &found);
    if (found.count == 0)
        end = report_further_rfcs(f, report_range(f, end, rfc), is_plural);
    f->last_citation_end = end;
}

/* Does a word begin at s? It does in "_rfc822_" and "\fBRFC 822", but not in "parse_rfc822". */
static bool begins_word(const char *text, const char *s)
{
    for (size_t n = 2; n <= strlen("\\f(CW") && n <= (size_t)(s - text); n++)
        if (scan_word(s - n, ROFF_FONTS "|\\n|\\t") == n)
            return true;
    if (s > text && s[-1] == '_')
        s--;
    return s == text || !is_alnum(s[-1]);
}

void rfc_citations_find(const char *text, rfc_citation_fn *each, void *arg)
{
    struct citation_scanner f = {.text = text,
                                 .last_citation_end = text,
                                 .lines_counted_to = text,
                                 .line = 1,
                                 .identifiers = {.text = text},
                                 .callback = each,
                                 .arg = arg};

    next_ignore_mark(&f, text);
    for (const char *s = text; (s = strcasestr(s, "rfc")) != NULL;) {
        if (begins_word(text, s) && !parse_titled_role(&f, s) && !parse_xml_tag(&f, s))
            parse_citation(&f, s);
        s = s < f.last_citation_end ? f.last_citation_end : s + 3;
    }
}
