/*
 * Finds definitions of names and numbers in headings, grammar rules, IANA forms and sentences.
 * Pure.
 */
#include "p2pdi/rfc/extract/definitions.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <stdio.h>
#include <string.h>

#define SUBJECT_LINES 300      /* lines at the start of an RFC searched for protocol names */
#define SUBJECT_MENTIONS_MIN 3 /* mentions needed in those lines if the title omits the protocol */
/*
 * Lines examined in a registration form or at the start of a section. An enum longer than this
 * probably lists values that other RFCs define.
 */
#define NEAR_LINES 10
#define ENUM_LINES 80
#define NEAR_WORDS 8 /* maximum words between a cue such as "port" and its number */
#define BONUS 10
#define CUE_BUCKETS 1024

#define MEDIA_TYPES "application|audio|font|haptics|image|message|model|multipart|text|video"
/* A number next to one of these words is a count or a reference, not an assigned value. */
#define COUNTER_WORDS                                                                              \
    "rfc|section|figure|table|page|version|length|bit|bits|byte|bytes|octet|octets|seconds"

struct definition_scanner {
    const struct rfc_text *text;
    void (*visit)(void *arg, const struct rfc_definition *d);
    void *arg;
    /*
     * Bit sets indexed like rfc_kinds: the kinds that this RFC may define, and those whose
     * definitions get a bonus.
     */
    unsigned allowed_kinds, preferred_kinds;
    /* Indexed by a word's hash: bit set of the kinds whose cues may begin with that word. */
    unsigned cue_kinds_by_word[CUE_BUCKETS];
    size_t section_start, paragraph_start; /* the first lines of this section and paragraph */
    size_t iana_end, enum_end; /* the lines where the latest IANA section and the latest enum end */
    bool is_minor_section, lists_status_codes, is_short_enum;
    /* Bit set of kinds with a cue in this heading, or earlier in this IANA section. */
    unsigned section_cue_kinds;
    struct slice media_type; /* the top-level type ("text") of the current registration form */
    /*
     * Positions, counted in words. A cue is a phrase such as "port" that introduces a number. It
     * applies up to the next barrier, which is a number or the end of a sentence.
     */
    size_t word_count, cue_barrier, cue_ends[RFC_KINDS];
    unsigned cue_strengths[RFC_KINDS];
    struct slice prev_word,
        last_number; /* the previous word; the value at `cue_barrier`, or empty */
};

/*
 * Consumes the next word: letters and digits, with any inner "-_./+". Returns an empty slice at the
 * end.
 */
static struct slice next_word(const char **rest)
{
    const char *p = *rest;
    while (*p != '\0' && !is_alnum(*p))
        p++;
    const char *from = p;
    while (is_alnum(*p) || (*p > ' ' && is_alnum(p[1]) && strchr("-_./+", *p) != NULL))
        p++;
    *rest = p;
    return (struct slice){from, (size_t)(p - from)};
}

static size_t hash_word(const char *word)
{
    const unsigned char *p = (const unsigned char *)word;
    return ((p[0] & 31U) << 5 ^ (p[1] & 31U) ^ (p[1] == 0 ? 0 : p[2] & 31U) * 19) % CUE_BUCKETS;
}

static bool has_phrase(const char *list, const char *text)
{
    for (struct slice word; list != NULL && (word = next_word(&text)).n > 0;)
        if (rfc_kind_match_phrase(list, word.p) > 0)
            return true;
    return false;
}

static void report_definition(const struct definition_scanner *m, unsigned kind, struct slice name,
                              size_t line, unsigned strength)
{
    if ((m->preferred_kinds >> kind & 1) != 0)
        strength += BONUS;
    if (m->is_minor_section)
        strength -= BONUS;
    if ((m->allowed_kinds >> kind & 1) != 0 && name.n > 0 && name.n < RFC_NAME_SIZE)
        m->visit(m->arg, &(struct rfc_definition){kind, name, line, strength});
}

static bool is_status_code(struct slice word)
{
    uint32_t number = 0;
    return word.n == 3 && text_parse_u32(word, rfc_kinds[RFC_KIND_STATUS].max_number, &number) &&
           number >= 100;
}

/* ---- headings -------------------------------------------------------------------------------- */

/*
 * Returns the word count of the phrase from `nouns` that follows `name`. Skips a remark in
 * parentheses, as in: "iss" (Issuer) Claim.
 */
static size_t match_noun_after(const char *text, struct slice name, const char *nouns)
{
    size_t words = 0;
    for (; words == 0 && (text = memmem(text, strlen(text), name.p, name.n)) != NULL;) {
        text += name.n;
        const char *next = text + strspn(text, "\"') ");
        if (*next == '(' && strchr(next, ')') != NULL)
            next = strchr(next, ')') + 1;
        if (next > text)
            words = rfc_kind_match_phrase(nouns, next + strspn(next, ": "));
    }
    return words;
}

/*
 * Reports the names that a heading defines. A long heading scores less than `max_strength`.
 * `opening` holds the section's first lines if the title is a single word, and is "" otherwise.
 */
static void read_heading(const struct definition_scanner *m, const char *title, const char *opening,
                         unsigned max_strength)
{
    const char *rest = title, *text = *opening != '\0' ? opening : title;
    const unsigned length = (unsigned)strnlen(title, (size_t)6 * BONUS) / 6;
    const unsigned strength = max_strength > RFC_SCORE_CLEAR ? max_strength - length : max_strength;

    for (struct slice name; (name = next_word(&rest)).n > 0;) {
        if (is_status_code(name) &&
            (name.p == title || has_phrase("status code|response code", title)))
            report_definition(m, RFC_KIND_STATUS, name, m->section_start, RFC_SCORE_HEADING);
        for (unsigned k = 0; k < RFC_KINDS; k++) {
            if (rfc_kinds[k].heading_nouns == NULL || (m->allowed_kinds >> k & 1) == 0)
                continue;
            const size_t words = match_noun_after(text, name, rfc_kinds[k].heading_nouns);
            /*
             * "TCP Header" and "UTF-8 Header" are not header fields, but "Retry-After Header" is.
             */
            const bool is_field =
                memchr(name.p, '-', name.n) != NULL && is_lower(name.p[name.n - 1]);
            if (words > (k == RFC_KIND_FIELD && !is_field ? 1 : 0))
                report_definition(m, k, name, m->section_start, strength);
        }
    }
}

static void begin_section(struct definition_scanner *m, const struct rfc_section *s)
{
    char opening[400] = "";
    if (s->end > m->iana_end && has_phrase("iana", s->title))
        m->iana_end = s->end;
    m->section_start = s->line;
    m->cue_barrier = m->word_count;
    m->is_minor_section = (s->is_appendix && *s->number != 'X') || /* "X.7.1" is not an appendix */
                          has_phrase("collected|example|examples", s->title);
    m->lists_status_codes = has_phrase("reply codes|response codes|status codes", s->title);
    m->section_cue_kinds = 0;
    const size_t first = s->line + s->heading_lines;
    if (strchr(s->title, ' ') == NULL)
        join_lines(m->text, first, DI_MIN(first + NEAR_LINES, s->end), opening, sizeof opening);
    if (m->text->lines[s->line].part == RFC_PART_HEADING)
        read_heading(m, s->title, opening,
                     m->section_start < m->iana_end ? RFC_SCORE_LISTED : RFC_SCORE_HEADING + 2);
}

/* ---- lines ----------------------------------------------------------------------------------- */

size_t rfc_rule_name_length(const struct rfc_line *line)
{
    const char *name = line_after_indent(line);
    size_t n = 0;
    while (is_alnum(name[n]) || name[n] == '-')
        n++;
    const char *p = name + n + strspn(name + n, " ");
    if (*p == ':')
        p++;
    return !text_is_digit(*name) && *p == '=' && (p[1] == ' ' || p[1] == '\0') ? n : 0;
}

/*
 * Reports a grammar rule, unless it is an import such as <see [URI]>. A rule whose body begins with
 * "Name:" also defines a header field.
 */
static void read_grammar_rule(const struct definition_scanner *m, size_t line)
{
    const struct slice name = {line_after_indent(&m->text->lines[line]),
                               rfc_rule_name_length(&m->text->lines[line])};
    const char *rest = name.n > 0 ? name.p + name.n + strspn(name.p + name.n, " :=") : "";
    if (*rest == '<' && (has_phrase("see|defined|section|rfc", rest) || strchr(rest, '[') != NULL))
        return;
    report_definition(m, RFC_KIND_RULE, name, line, RFC_SCORE_CLEAR);
    const struct slice field = *rest == '"' && is_upper(rest[1]) ? next_word(&rest) : SLICE("");
    if (scan_word(rest, ":\"|\" \":\"|\" hcolon") > 0)
        report_definition(m, RFC_KIND_FIELD, field, line, RFC_SCORE_HEADING);
}

/*
 * Returns the line of the section that a registration form refers to, or else of the current
 * section.
 */
static size_t form_target_line(const struct definition_scanner *m, size_t line)
{
    for (size_t i = line, count = 0; i < line + NEAR_LINES && i < m->text->count; i++) {
        const struct rfc_link *link = rfc_text_line_links(m->text, i, &count);
        if (count > 0 && link->kind == RFC_LINK_SECTION && link->rfc == 0)
            return link->target_line;
        if (count > 0 && link->rfc == m->text->rfc &&
            rfc_text_find_section(m->text, link->section) != NULL)
            return rfc_text_find_section(m->text, link->section)->line;
    }
    return m->section_start;
}

/* Parses "Label: value". The value may be on a later line. */
static void read_registration_form(struct definition_scanner *m, size_t line)
{
    const char *label = line_after_indent(&m->text->lines[line]), *rest = strchr(label, ':');
    char name[2 * RFC_NAME_SIZE];
    if (rest == NULL || rest - label > (int)sizeof "o  MIME media type name")
        return;
    rest++;
    if (label[1] == ' ') /* skip a bullet */
        label += 1 + strspn(label + 1, " ");
    for (size_t i = line + 1; *rest == '\0' && i < line + 3 && i < m->text->count; i++)
        rest = m->text->lines[i].text;
    const struct slice value = next_word(&rest);
    if (rfc_kind_match_phrase(MEDIA_TYPES, value.p) > 0 && has_phrase("type", label))
        m->media_type = value;
    for (unsigned k = 0; k < RFC_KINDS; k++) {
        if (rfc_kind_match_phrase(rfc_kinds[k].form_labels, label) == 0)
            continue;
        const struct slice type = memchr(value.p, '/', value.n) == NULL ? m->media_type : SLICE("");
        (void)snprintf(name, sizeof name, "%.*s/%.*s", (int)type.n, type.p, (int)value.n, value.p);
        if (k == RFC_KIND_MEDIA)
            report_definition(m, k, slice_of(name), m->section_start, RFC_SCORE_HEADING + BONUS);
        else
            report_definition(m, k, value, form_target_line(m, line),
                              RFC_SCORE_CLEAR + (rfc_kinds[k].max_number > 0 ? BONUS : 3));
    }
}

/* Parses status code definitions: "X.7.1 Text", "Code: X.7.26", "535 5.7.8 Text" or "421 Text". */
static void read_status_code(const struct definition_scanner *m, size_t line)
{
    const char *rest = line_after_indent(&m->text->lines[line]);
    if (rest[1] == ')') /* skips an item's number, such as "1)" */
        rest += 2;
    if (strchr("XC123456 ", *rest) == NULL)
        return;
    const struct slice first = next_word(&rest);
    const bool is_reply = is_status_code(first), is_form = slice_equal(first, SLICE("Code"));
    const struct slice code = is_reply || is_form ? next_word(&rest) : first;
    char name[sizeof "X.123.123"];
    if (is_reply && m->lists_status_codes && code.n > 0)
        report_definition(m, RFC_KIND_STATUS, first, line, RFC_SCORE_CLEAR);
    if (code.n < 5 || code.n >= sizeof name || code.p[1] != '.' ||
        strchr(is_reply ? "245" : "X", *code.p) == NULL)
        return;
    const bool is_row =
        !is_form && ((line + 1 < m->text->count && m->text->lines[line + 1].len > 0) ||
                     m->paragraph_start != line);
    (void)snprintf(name, sizeof name, "X%.*s", (int)code.n - 1, code.p + 1);
    unsigned strength = RFC_SCORE_HEADING;
    if (is_row)
        strength = RFC_SCORE_HINT;
    else if (is_reply)
        strength -= BONUS;
    report_definition(m, RFC_KIND_MAIL, slice_of(name), line, strength);
}

/* ---- numbers --------------------------------------------------------------------------------- */

/* Parses an enum member such as "name(43)". It scores lower if its line cites another RFC. */
static void read_enum_member(struct definition_scanner *m, size_t line, struct slice number)
{
    const struct rfc_line *lines = m->text->lines;
    if (line > m->enum_end) {
        for (m->enum_end = line; m->enum_end + 1 < m->text->count &&
                                 m->enum_end < line + ENUM_LINES &&
                                 strchr(lines[m->enum_end].text, '}') == NULL;)
            m->enum_end++;
        m->is_short_enum = m->enum_end < line + NEAR_LINES;
    }
    unsigned strength = m->is_short_enum ? RFC_SCORE_HEADING + BONUS : RFC_SCORE_LISTED;
    size_t count = 0;
    const struct rfc_link *link = rfc_text_line_links(m->text, line, &count);
    if (count > 0 && link->rfc != m->text->rfc)
        strength = BONUS + 1;
    for (unsigned k = 0; k < RFC_KINDS; k++)
        if (rfc_kinds[k].enum_name != NULL &&
            strstr(lines[m->enum_end].text, rfc_kinds[k].enum_name) != NULL) {
            report_definition(m, k, number, line, strength);
            report_definition(m, k, m->prev_word, m->section_start, strength);
        }
}

static void read_number(struct definition_scanner *m, size_t line, struct slice word,
                        uint32_t number)
{
    const char *text = m->text->lines[line].text, *rest = word.p + word.n;
    const bool is_for_iana = line < m->iana_end;
    if (word.p > text && word.p[-1] == '(' && m->prev_word.p + m->prev_word.n + 1 == word.p)
        read_enum_member(m, line, word);
    for (unsigned k = 0; k < RFC_KINDS; k++) {
        const bool is_cued =
            m->cue_ends[k] > m->cue_barrier && m->word_count < m->cue_ends[k] + NEAR_WORDS;
        if ((!is_cued && (m->section_cue_kinds >> k & 1) == 0) || number > rfc_kinds[k].max_number)
            continue;
        unsigned strength =
            is_cued && m->word_count <= m->cue_ends[k] + 2 ? m->cue_strengths[k] : RFC_SCORE_HINT;
        if (is_for_iana ||
            (is_cued ? has_phrase("iana|assigned|known|default", text)
                     : strstr(line_after_indent(&m->text->lines[line]), "   ") != NULL))
            strength += BONUS;
        report_definition(m, k, word, m->paragraph_start, strength);
        const char *after = rest;
        const struct slice name = next_word(&after); /* in a table, the name follows the number */
        if (rfc_kinds[k].enum_name != NULL && memchr(name.p, '_', name.n) != NULL)
            report_definition(m, k, name, m->section_start, RFC_SCORE_CLEAR - 1);
    }
}

/*
 * Records a cue: words such as "option code" that announce a number. A cue is strong if it is long,
 * or begins a paragraph, as "Type 135" does.
 */
static void read_cue(struct definition_scanner *m, size_t line, struct slice word, unsigned k)
{
    const size_t words = rfc_kind_match_phrase(rfc_kinds[k].number_cues, word.p);
    const size_t end = m->word_count + (memchr(word.p, '-', word.n) != NULL ? 1 : words);
    if (words == 0 || end <= m->cue_ends[k])
        return;
    const bool opens = word.p == line_after_indent(&m->text->lines[m->paragraph_start]);
    m->cue_ends[k] = end;
    m->cue_strengths[k] = opens || words > 2 ? RFC_SCORE_HEADING : RFC_SCORE_LISTED;
    if (line == m->section_start || line < m->iana_end)
        m->section_cue_kinds |= 1U << k;
    if (words > 1 && m->word_count < m->cue_barrier + NEAR_WORDS)
        report_definition(m, k, m->last_number, m->paragraph_start,
                          RFC_SCORE_HINT + (line < m->iana_end ? BONUS : 0));
}

/* Does the line have a free-standing number? The bit ruler "0 1 2 3" of a diagram does not count. */
static bool has_number(const struct rfc_text *t, size_t line)
{
    const char *text = line < t->count ? line_after_indent(&t->lines[line]) : "";
    for (const char *p = text; (p = strpbrk(p, "0123456789")) != NULL;) {
        const bool begins = p == text || (!is_alnum(p[-1]) && p[-1] != '.' && p[-1] != '[');
        while (text_is_digit(*p))
            p++;
        if (begins && (*p <= ' ' || (!is_alnum(*p) && !is_alnum(p[1]))))
            return strstr(text, "0 1 2 3") == NULL;
    }
    return false;
}

static void read_words(struct definition_scanner *m, size_t line)
{
    const char *first = line_after_indent(&m->text->lines[line]), *rest = first;
    for (struct slice word; (word = next_word(&rest)).n > 0; m->prev_word = word) {
        uint32_t number = 0;
        m->word_count++;
        for (unsigned some = m->cue_kinds_by_word[hash_word(word.p)]; some != 0; some &= some - 1)
            read_cue(m, line, word, (unsigned)__builtin_ctz(some));
        const bool is_number =
            text_is_digit(*word.p) && *rest != ']' && text_parse_u32(word, UINT16_MAX, &number);
        const bool is_value =
            is_number && line != m->section_start && (*rest != '.' || word.p != first) &&
            rfc_kind_match_phrase(COUNTER_WORDS, m->prev_word.p) == 0 &&
            rfc_kind_match_phrase(COUNTER_WORDS, *rest == ' ' ? rest + 1 : rest) == 0;
        if (is_value)
            read_number(m, line, word, number);
        if (is_number || *rest == '.') {
            m->cue_barrier = m->word_count;
            m->last_number = is_value && *rest != '.' ? word : SLICE("");
        }
    }
}

/* ---- the text -------------------------------------------------------------------------------- */

/*
 * Counts, for each kind, how often a line names its protocol in capitals, such as "DNS" or
 * "DHCPv6".
 */
static void count_protocol_mentions(const char *line, unsigned named[RFC_KINDS])
{
    for (const char *p = line; *p != '\0'; p++) {
        const bool begins_acronym =
            is_upper(*p) && is_upper(p[1]) && (p == line || !is_alnum(p[-1]));
        if (!begins_acronym)
            continue;
        for (unsigned k = 0; k < RFC_KINDS; k++)
            if (rfc_kinds[k].protocol_names != NULL &&
                rfc_kind_match_phrase(rfc_kinds[k].protocol_names, p) > 0)
                named[k]++;
    }
}

/*
 * May an RFC define names of this kind? `mentions` is how often its first pages mention the kind's
 * protocol.
 */
static bool may_define_kind(const struct rfc_kind *kind, const char *title, unsigned mentions)
{
    if (has_phrase(kind->protocol_names, title))
        return true;
    if (kind->protocol_names != NULL && mentions < SUBJECT_MENTIONS_MIN)
        return false;
    return !has_phrase(kind->excluded_titles, title);
}

static void choose_allowed_kinds(struct definition_scanner *m, const char *title)
{
    unsigned named[RFC_KINDS] = {0};
    for (size_t i = 0; i < m->text->count; i++) {
        const char *line = m->text->lines[i].text;
        if (strstr(line, "BNF") != NULL)
            m->allowed_kinds = 1U << RFC_KIND_RULE;
        if (i < SUBJECT_LINES)
            count_protocol_mentions(line, named);
    }
    for (unsigned k = RFC_KIND_RULE + 1; k < RFC_KINDS; k++) {
        const struct rfc_kind *row = &rfc_kinds[k];
        if (!may_define_kind(row, title, named[k]))
            continue;
        m->allowed_kinds |= 1U << k;
        if (has_phrase(row->preferred_titles, title))
            m->preferred_kinds |= 1U << k;
        for (const char *cue = row->number_cues; cue != NULL; cue = strchr(cue, '|')) {
            if (*cue == '|')
                cue++;
            m->cue_kinds_by_word[hash_word(cue)] |= 1U << k;
        }
    }
}

/* Reports the authors in the RFC's header, such as "R. Fielding, Ed., J. Reschke". */
static void read_authors(const struct definition_scanner *m)
{
    struct rfc_header_fields head;
    char name[RFC_NAME_SIZE];
    rfc_text_parse_header(m->text, &head);
    for (struct slice rest = slice_of(head.authors); rest.n > 0;) {
        const struct slice author = slice_trim(slice_split(rest, ',', &rest));
        const char *last = text_find_last(author.p, ' ', author.n);
        if (last == NULL)
            continue;
        (void)snprintf(name, sizeof name, "%c%.*s", *author.p, (int)(author.p + author.n - last),
                       last);
        report_definition(m, RFC_KIND_AUTHOR, slice_of(name), m->section_start, RFC_SCORE_CLEAR);
        report_definition(m, RFC_KIND_AUTHOR, slice_of(name + 2), m->section_start,
                          RFC_SCORE_CLEAR);
    }
}

void rfc_definitions_find(const struct rfc_text *t, const char *title,
                          void (*visit)(void *arg, const struct rfc_definition *d), void *arg)
{
    struct definition_scanner m = {
        .text = t, .prev_word = SLICE(""), .media_type = SLICE(""), .visit = visit, .arg = arg};
    bool has_begun = false;
    /*
     * A sliding window of three bits: whether this line and the next two contain a number. Words
     * far from any number are skipped.
     */
    unsigned numbered = 7;
    choose_allowed_kinds(&m, title);
    for (size_t i = 0, section = 0; i < t->count && !rfc_text_is_cancelled(t, i); i++) {
        numbered >>= 1;
        if (has_number(t, i + 2))
            numbered |= 1U << 2;
        if (section < t->section_count && t->sections[section].line <= i)
            begin_section(&m, &t->sections[section++]);
        if (t->lines[i].len == 0 || t->lines[i].part > RFC_PART_ABSTRACT)
            continue;
        if (!has_begun) {
            read_authors(&m);
            read_heading(&m, title, "", RFC_SCORE_CLEAR - 1);
        }
        has_begun = true;
        if (i == 0 || t->lines[i - 1].len == 0)
            m.paragraph_start = i;
        read_status_code(&m, i);
        read_grammar_rule(&m, i);
        read_registration_form(&m, i);
        if (i == m.section_start || i < m.iana_end || numbered != 0) {
            read_words(&m, i);
        } else {
            m.word_count += NEAR_WORDS;
            m.cue_barrier = m.word_count;
        }
    }
}
