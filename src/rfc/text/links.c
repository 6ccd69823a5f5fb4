/*
 * Finds the links in a text. Pure. A citation may span lines, so a paragraph is scanned as one
 * string: the NULs between its lines are temporarily replaced with spaces.
 */
#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/text/anchor.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * The maximum number of words searched for the citation in "Section 3 of the IPFIX Information
 * Model [RFC5102]".
 */
#define NAME_WORDS_MAX 12
#define TITLE_BYTES_MAX 100
#define ITEM_BYTES_MAX 5
#define CLAUSE_BYTES_MAX ((size_t)500)

/* The target of a citation. */
struct citation_target {
    uint32_t rfc;
    const struct rfc_reference *reference;
    const char *end;
};

struct link_scanner {
    struct rfc_text *text;
    const struct rfc_reference **references_by_label;
    size_t links_cap, line, cancel_check_count;
    enum di_err err;                      /* the first error, which stops the scan */
    const char *paragraph_start;          /* the beginning of the current paragraph */
    struct citation_target last_citation; /* last_citation.end is NULL if there is none */
    const char *pending_citation;         /* after "Section 4 of": where the citation begins */
    const char *after_used_citation;      /* the word after the last citation that had a section */
    char pending_section[RFC_SECTION_SIZE]; /* target section of the link at `pending_citation` */
    struct rfc_anchors figure_anchors;      /* the anchors of figures and tables, sorted by id */
    const char *figure_word; /* "figure" or "table" while parsing such a link; otherwise NULL */
};

static const char *skip_spaces(const char *s)
{
    for (;; s++) {
        if (s[0] == '\xc2' && s[1] == '\xa0') /* a no-break space */
            s++;
        if (*s != ' ' && (*s != '\xa0' || s[-1] != '\xc2'))
            return s;
    }
}

/* Counts a step and polls for cancellation. Returns false if the scan must stop. */
static bool can_continue_scan(struct link_scanner *f)
{
    if (f->err == DI_OK && rfc_text_is_cancelled(f->text, f->cancel_check_count++))
        f->err = DI_CANCELLED;
    return f->err == DI_OK;
}

/* Returns the line that contains s, which must not precede the current line. */
static size_t line_containing(const struct link_scanner *f, const char *s)
{
    size_t line = f->line;
    while (s > f->text->lines[line].text + f->text->lines[line].len)
        line++;
    return line;
}

/* Adds a link. If the link spans lines, only its part on the last line is kept. */
static void add_link(struct link_scanner *f, const char *from, const char *to, struct rfc_link link)
{
    struct rfc_text *t = f->text;

    f->line = line_containing(f, to);

    const struct rfc_line *l = &t->lines[f->line];

    if (link.rfc == 0 && link.target_line == f->line)
        return;
    if (f->err == DI_OK)
        f->err = ARRAY_ROOM_UP_TO(LINKS_MAX(t), t->links, t->link_count, f->links_cap);
    if (f->err != DI_OK)
        return;
    link.line = f->line;
    link.from = from < l->text ? l->indent : (uint16_t)(from - l->text);
    link.to = (uint16_t)(to - l->text);
    t->links[t->link_count++] = link;
}

/* ---- citations ------------------------------------------------------------------------------- */

static int compare_labels(const void *a, const void *b)
{
    const struct rfc_reference *x = *(const struct rfc_reference *const *)a;
    const struct rfc_reference *y = *(const struct rfc_reference *const *)b;
    int order = strcasecmp(x->label, y->label);

    if (order != 0 || x == y)
        return order;
    return x < y ? -1 : 1;
}

static const struct rfc_reference *find_reference_by_label(const struct link_scanner *f,
                                                           const char *s, size_t n)
{
    size_t low = 0, high = f->text->reference_count;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (strncasecmp(f->references_by_label[middle]->label, s, n) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    if (n == 0 || low == f->text->reference_count ||
        !slice_equal_nocase(slice_of(f->references_by_label[low]->label), (struct slice){s, n}))
        return NULL;
    return f->references_by_label[low];
}

/* Parses a label such as "[HTTP]", or one item of "[1, 2]": either "[1" or ", 2]". */
static bool read_label(const struct link_scanner *f, const char *s, struct citation_target *out)
{
    const char *label = skip_spaces(s + 1);
    size_t n = 0;

    while (n < RFC_LABEL_SIZE && label[n] != '\0' && strchr("[],", label[n]) == NULL)
        n++;
    if (label[n] != ']' && label[n] != ',')
        return false;
    out->reference = find_reference_by_label(f, label, n);
    out->end = label + n;
    if (*out->end == ']')
        out->end++;
    if (out->reference == NULL)
        return n > 0 && scan_rfc(label, &out->rfc) == n;

    /* "a[1]" and "[1] IMPLICIT" are code, not citations. */
    const bool is_subscript =
        *s == '[' && s > f->paragraph_start && is_alnum(s[-1]) && !is_upper(s[-1]);

    if (text_is_digit(*label) && (is_subscript || scan_word(out->end, " IMPLICIT| EXPLICIT") > 0))
        return false;
    /* "[RFC793]" opens the RFC that it shows, even if its entry has another number. */
    if (scan_rfc(label, &out->rfc) != n)
        out->rfc = out->reference->rfc;
    return true;
}

/* Parses "RFC 793", or the label of a reference, such as "[HTTP]". */
static bool read_citation(const struct link_scanner *f, const char *s, struct citation_target *out)
{
    *out = (struct citation_target){0};
    if (*s == '[' || *s == ',')
        return read_label(f, s, out);

    size_t n = scan_rfc(s, &out->rfc);

    out->end = s + n;
    if (n == 0 && strncmp(s, "RFC ", 4) == 0) {
        s = skip_spaces(s + 3);
        n = scan_rfc_number(s, &out->rfc);
        out->end = s + n;
    }
    return n > 0;
}

static void add_citation_link(struct link_scanner *f, const char *from,
                              const struct citation_target *c)
{
    struct rfc_link link = {.rfc = c->rfc, .reference = c->reference};
    const char *first = *from == ',' ? skip_spaces(from + 1) : from;

    /* In "Section 6 of RFC 9110 [HTTP] (Section 2)", both citations already have their section. */
    if (from == f->pending_citation || from == f->after_used_citation) {
        f->after_used_citation = skip_spaces(c->end);
        f->last_citation.end = NULL;
    } else {
        f->last_citation = *c;
    }
    if (c->rfc != 0 && c->rfc == f->text->rfc)
        return;
    if (c->rfc == 0)
        link.target_line = c->reference->line;
    else if (from == f->pending_citation)
        memcpy(link.section, f->pending_section, sizeof(link.section));
    add_link(f, first, c->end, link);
}

/* Returns the text after a separator in a list of numbers, or NULL if the list ends. */
static const char *next_in_list(const char *s)
{
    const bool has_separator = *s == ',' || *s == '-';
    const char *next = skip_spaces(has_separator ? s + 1 : s);

    next = skip_spaces(next + scan_word(next, "and |or |to |through |& "));
    return has_separator || next > skip_spaces(s) ? next : NULL;
}

/* Adds a link for each number in "RFCs 793, 879 and 1122". Returns the end of the list. */
static const char *add_rfc_list_links(struct link_scanner *f, const char *from, const char *s)
{
    struct citation_target c = {.end = s};

    for (size_t n; (n = scan_rfc_number(s, &c.rfc)) > 0; from = s) {
        c.end = s + n;
        add_citation_link(f, from, &c);
        s = next_in_list(c.end);
        if (s == NULL)
            break;
    }
    return c.end;
}

/* ---- sections -------------------------------------------------------------------------------- */

/* Skips a title after a section number, either in parentheses or in quotes after a comma. */
static const char *skip_title(const char *s)
{
    const char *open = skip_spaces(*s == ',' || *s == '.' ? s + 1 : s);
    const char *close = NULL;

    if (*open == '(' || *open == '"')
        close = memchr(open + 1, *open == '(' ? ')' : '"', strnlen(open + 1, TITLE_BYTES_MAX));
    if (close != NULL)
        s = close[1] == ',' ? close + 2 : close + 1;
    else if (s[0] == '.' && strncmp(s, ". of ", 5) == 0)
        s++;
    return skip_spaces(s);
}

/*
 * Skips an item suffix after a section number, such as the ".e" of "4.e" or the "(a)" of "3.2(a)".
 */
static const char *skip_item_suffix(const char *s)
{
    while ((*s == '.' || *s == '(') && is_alnum(s[1])) {
        size_t n = 2;

        while (is_alnum(s[n]))
            n++;
        if (n > ITEM_BYTES_MAX)
            break;
        if (*s == '(' && s[n] == ')')
            n++;
        s += n;
    }
    return s;
}

/* Does a proper name begin at s, such as "the Trust Legal Provisions"? */
static bool begins_proper_name(const char *s)
{
    s += scan_word(s, "the ");

    const char *second = skip_spaces(s + strcspn(s, " "));

    return is_upper(s[0]) && is_lower(s[1]) && is_upper(second[0]) && is_lower(second[1]);
}

enum section_owner { OWNER_UNSPECIFIED, OWNER_THIS, OWNER_CITED, OWNER_UNKNOWN };

/*
 * Determines which document a section number refers to, from the words after it ("of [HTTP]",
 * "above").
 */
static enum section_owner read_section_owner(struct link_scanner *f, const char *s,
                                             struct citation_target *out)
{
    const char *words = skip_title(skip_item_suffix(s));
    const char *next_row = words + strspn(words, " |"); /* a table's cell may continue there */

    if (scan_word(next_row, "of RFC|of [") > 0)
        words = next_row;

    size_t n = scan_word(words, "of |in |within |from ");
    bool is_of = n > 0 && text_lower(*words) == 'o', quoted = false;

    /* In a list of references, "RFC 5" at the start of the next line begins the next item. */
    if (n == 0 && scan_word(words, "RFC") > 0 && line_containing(f, words) > line_containing(f, s))
        return OWNER_UNSPECIFIED;
    s = skip_spaces(n > 0 ? words + n : s);
    if (scan_word(s, n > 0 ? "this |the present |the current " : "above|below") > 0)
        return OWNER_THIS;
    is_of = is_of || (n > 0 && begins_proper_name(s));
    if (n > 0 && *s == '[' && !read_citation(f, s, out)) /* a label that is not in the references */
        return OWNER_UNKNOWN;
    for (int i = 0; i < NAME_WORDS_MAX && *s != '\0'; i++) {
        if (i > 0 && *s == '(')
            s++;
        if (*s != ',' && read_citation(f, s, out)) {
            f->pending_citation = s;
            return OWNER_CITED;
        }
        if (!is_of || (!quoted && scan_word(s, "Section|Appendix|is |are |as ") > 0))
            break;
        for (; *s != '\0' && *s != ' ' && (*s != '[' || s[-1] == ' '); s++)
            if (*s == '"')
                quoted = !quoted;
        if (!quoted && strchr(".;:)", s[-1]) != NULL && *skip_spaces(s) != '[')
            break;
        s = skip_spaces(s);
    }
    return is_of ? OWNER_UNKNOWN : OWNER_UNSPECIFIED;
}

/* Compares anchors by their ids, which are their first members. */
static int compare_anchors(const void *a, const void *b)
{
    return strcmp(a, b);
}

/*
 * Adds a link to a figure or table, except within its own caption. "Figure 3-1" does not link to
 * figure 3.
 */
static void add_figure_link(struct link_scanner *f, const char *from, const char *to,
                            struct rfc_link link)
{
    char id[RFC_ID_SIZE];

    (void)snprintf(id, sizeof(id), "%s-%s", f->figure_word, link.section);

    const struct rfc_anchor *a =
        bsearch(id, f->figure_anchors.items, f->figure_anchors.count, sizeof(*a), compare_anchors);

    f->pending_citation = NULL;
    if (a != NULL && link.rfc == 0 && *to != '-' &&
        (from == f->paragraph_start || from[-1] != '-') && (f->line < a->line || f->line >= a->end))
        add_link(f, from, to, (struct rfc_link){.kind = RFC_LINK_FIGURE, .target_line = a->line});
}

static void add_section_link(struct link_scanner *f, const char *from, const char *to,
                             struct rfc_link link)
{
    if (link.rfc == 0 || link.rfc == f->text->rfc) {
        const struct rfc_section *s = rfc_text_find_section(f->text, link.section);

        if (s == NULL)
            return;
        link.rfc = 0;
        link.target_line = s->line;
        memcpy(link.section, s->number, sizeof(link.section));
    }
    link.kind = RFC_LINK_SECTION;
    add_link(f, from, to, link);
}

/* Returns the next number of "Sections 4, 5.1 and 6", or NULL. */
static const char *next_section_number(const char *end, bool is_plural, bool is_letter)
{
    const char *s = next_in_list(end);
    char number[RFC_SECTION_SIZE];

    if (s == NULL || scan_section(s, number) == 0 || is_letter != is_upper(*s))
        return NULL;
    return is_plural || strchr(number, '.') != NULL ? s : NULL;
}

/* Skips the " and Section 5" of "Section 4 and Section 5 of [HTTP]", up to four times. */
static const char *skip_further_sections(const char *s)
{
    for (int i = 0; i < 4; i++) {
        const char *next = next_in_list(s);
        const size_t word = next != NULL ? scan_word(next, "Section |Appendix ") : 0;

        if (word == 0)
            break;
        next = skip_spaces(next + word);

        char number[RFC_SECTION_SIZE];
        const size_t digits = scan_section(next, number);

        if (digits == 0)
            break;
        s = next + digits;
    }
    return s;
}

/* Are both places in one clause of a MIB or YANG module: reference "RFC 9110: HTTP, Section 4"? */
static bool is_in_reference_clause(const struct link_scanner *f, const char *cited, const char *s)
{
    const size_t n = DI_MIN((size_t)(s - f->paragraph_start), CLAUSE_BYTES_MAX);
    const char *open = text_find_last(s - n, '"', n), *word = open;

    while (word != NULL && word > s - n && word[-1] == ' ')
        word--;
    return open != NULL && open < cited && word - (s - n) >= 9 &&
           scan_word(word - 9, "reference") > 0;
}

/* Determines from the surrounding words which document the section numbers in [s, end) refer to. */
static enum section_owner find_section_owner(struct link_scanner *f, const char *s, const char *end,
                                             struct citation_target *out)
{
    enum section_owner owner_kind = read_section_owner(f, end, out);

    if (owner_kind == OWNER_THIS || owner_kind == OWNER_CITED)
        return owner_kind;
    /* The citation may come first: "[HTTP], Section 4". */
    if (f->last_citation.end != NULL) {
        const char *cited = f->last_citation.end;
        const char *next = skip_spaces(cited + scan_word(cited, "],|),|]:|,|]|'s|:| :|-| -"));

        if (next + scan_word(next, "(|in ") == s ||
            (owner_kind == OWNER_UNSPECIFIED && is_in_reference_clause(f, cited, s))) {
            owner_kind = OWNER_CITED;
            *out = f->last_citation;
        }
        f->last_citation.end = NULL; /* a citation applies only to the section directly after it */
    }
    /* "[X.509], Section 4" means another document, even if that label is not in the references. */
    if (owner_kind == OWNER_UNSPECIFIED && s - f->paragraph_start > 3 &&
        strncmp(s - 3, "], ", 3) == 0)
        return OWNER_UNKNOWN;
    return owner_kind;
}

/*
 * Adds the links for "Section 4", "Appendices A and B" or "Figure 3" at s. Returns the end of the
 * match.
 */
static const char *add_section_list_links(struct link_scanner *f, const char *s, size_t word)
{
    const char *first = skip_spaces(s + word), *end = NULL;
    bool is_plural = text_lower(s[word - 1]) == 's', is_letter = is_upper(*first);
    struct rfc_link link = {0};
    struct citation_target owner = {0};

    if (scan_section(first, link.section) == 0 || (first == s + word && is_alnum(first[-1])))
        return s + word;
    f->line = line_containing(f, s); /* keeps the scan linear, even if no link is added */
    memcpy(f->pending_section, link.section, sizeof(f->pending_section));
    for (const char *p = first; p != NULL; p = next_section_number(end, is_plural, is_letter))
        end = p + scan_section(p, link.section);

    const char *last = skip_further_sections(end);
    const enum section_owner owner_kind = find_section_owner(f, s, last, &owner);

    if (owner_kind == OWNER_UNKNOWN || (owner_kind == OWNER_CITED && owner.rfc == 0))
        return end;
    if (owner_kind == OWNER_CITED) {
        link.rfc = owner.rfc;
        link.reference = owner.reference;
    }
    for (const char *p = first; p != NULL && can_continue_scan(f);
         s = p = next_section_number(end, is_plural, is_letter)) {
        end = p + scan_section(p, link.section);
        if (f->figure_word != NULL)
            add_figure_link(f, s, end, link);
        else
            add_section_link(f, s, end, link);
    }
    /* In "[HTTP], Section 4 and Section 5", the citation applies to the next section, too. */
    if (owner_kind == OWNER_CITED && last > end)
        f->last_citation = (struct citation_target){owner.rfc, owner.reference, next_in_list(end)};
    return end;
}

/* ---- paragraphs ------------------------------------------------------------------------------ */

static void scan_paragraph_links(struct link_scanner *f, const char *s)
{
    const char *end = s + strlen(s);
    struct citation_target c;
    size_t n;

    f->paragraph_start = s;
    f->last_citation.end = NULL;
    while ((s = scan_link_start(s, end)) < end && can_continue_scan(f)) {
        if (*s != '[' && s > f->paragraph_start && (is_alnum(s[-1]) || s[-1] == '/')) {
            s++;
        } else if (read_citation(f, s, &c)) {
            bool in_brackets = *s == '[';

            do {
                add_citation_link(f, s, &c);
                s = c.end;
            } while (in_brackets && s[-1] != ']' && read_citation(f, s, &c));
        } else if ((n = scan_word(s, "RFCs |RFC's ")) > 0) {
            s = add_rfc_list_links(f, s, skip_spaces(s + n));
        } else if (f->figure_anchors.count > 0 &&
                   (n = scan_word(s, "Figures|Figure|Fig.|Tables|Table")) > 0) {
            f->figure_word = text_lower(*s) == 'f' ? "figure" : "table";
            s = add_section_list_links(f, s, n);
            f->figure_word = NULL;
        } else {
            n = scan_word(s, "Sections|Section|Sec.|Appendix|Appendices|Chapter");
            s = n > 0 ? add_section_list_links(f, s, n) : s + 1;
        }
    }
}

/*
 * Finds the links in a line of the first-page header or the table of contents, where RFC and
 * section numbers appear without a prefix.
 */
static void scan_front_matter_links(struct link_scanner *f, bool *in_list)
{
    const struct rfc_line *l = &f->text->lines[f->line];
    const char *s = line_after_indent(l);
    struct rfc_link link = {0};
    size_t n;

    if (l->part == RFC_PART_HEAD) {
        n = scan_word(s, "Obsoletes:|Updates:");
        *in_list = n > 0 || (*in_list && text_is_digit(*s) && l->indent < 20);
        if (*in_list)
            s = add_rfc_list_links(f, skip_spaces(s + n), skip_spaces(s + n));
    } else if ((n = scan_section(s, link.section)) > 0 && (s[n] == '.' || n > 1 || !is_upper(*s))) {
        add_section_link(f, s, s + n, link);
        s += n;
    }
    scan_paragraph_links(f, s);
}

static void set_line_separators(struct rfc_text *t, size_t line, size_t end, char c)
{
    while (++line < end)
        t->bytes[t->lines[line].text - t->bytes - 1] = c;
}

static enum di_err find_all_links(struct rfc_text *t, struct rfc_anchors figures)
{
    struct link_scanner f = {.text = t,
                             .figure_anchors = figures,
                             .references_by_label = calloc(t->reference_count + 1, sizeof(void *))};
    bool in_list = false;

    if (f.references_by_label == NULL)
        return DI_NOMEM;
    for (size_t i = 0; i < t->reference_count; i++)
        f.references_by_label[i] = &t->references[i];
    qsort((void *)f.references_by_label, t->reference_count, sizeof(void *), compare_labels);
    for (size_t line = 0, end; line < t->count && can_continue_scan(&f); line = end) {
        const struct rfc_line *l = &t->lines[line];

        f.line = line;
        end = line + 1;
        if (l->part == RFC_PART_HEAD || l->part == RFC_PART_CONTENTS) {
            scan_front_matter_links(&f, &in_list);
            continue;
        }
        while (l->len > 0 && end < t->count && t->lines[end].len > 0 &&
               t->lines[end].part == l->part)
            end++;
        set_line_separators(t, line, end, ' ');
        scan_paragraph_links(&f, l->text);
        set_line_separators(t, line, end, '\0');
    }
    free((void *)f.references_by_label);
    return f.err;
}

enum di_err links_find(struct rfc_text *t)
{
    return find_all_links(t, (struct rfc_anchors){0});
}

enum di_err rfc_anchors_link_figures(struct rfc_text *t, const struct rfc_anchors *all)
{
    struct rfc_anchors figures = {malloc((all->count + 1) * sizeof(*all->items)), 0};
    enum di_err err = figures.items != NULL ? DI_OK : DI_NOMEM;

    for (size_t i = 0; i < all->count && err == DI_OK; i++)
        if (rfc_anchor_is_figure(&all->items[i]))
            figures.items[figures.count++] = all->items[i];
    if (figures.count > 0) {
        qsort(figures.items, figures.count, sizeof(*figures.items), compare_anchors);
        t->link_count = 0;
        err = find_all_links(t, figures);
    }
    free(figures.items);
    return err == DI_LIMIT ? DI_OK : err;
}
