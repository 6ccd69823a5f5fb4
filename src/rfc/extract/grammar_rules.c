/*
 * Parses rules line by line. Also accepts the older notations: "|" for "/", ":=" for "=", and "#"
 * for a list. Pure.
 */
#include "grammar_rules.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <stdlib.h>
#include <string.h>

#define DEPTH_MAX 32
#define NAME_MAX_BYTES 80
#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

struct rule_parser {
    struct buf *out;
    struct grammar_rule rule;
    char closing_brackets[DEPTH_MAX];
    size_t depth, element_count;
    bool expects_element, is_in_prose, is_in_list;
    size_t list_offset, list_depth;  /* output offset and bracket depth of the element after "#" */
    uint32_t min_repeat, max_repeat; /* bounds of a "#" list; max_repeat 0 means no limit */
};

/* This runs on whole texts, and strspn would build a table of the letters for each call. */
struct slice grammar_scan_name(const char *p)
{
    size_t n = 0;
    if (is_upper(*p) || is_lower(*p))
        while (is_alnum(p[n]) || p[n] == '-')
            n++;
    return (struct slice){p, n};
}

void grammar_append_ascii(struct buf *out, const char *text)
{
    for (; *text != '\0'; text++)
        buf_append(out, *text >= ' ' && *text <= '~' ? text : "?", 1);
}

/*
 * Appends n bytes to the rule, and hashes them. Returns p + n, or NULL if ABNF forbids one of them.
 */
static const char *append_to_rule(struct rule_parser *s, const char *p, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (p[i] < ' ' || p[i] > '~')
            return NULL;
        s->rule.body_hash = s->rule.body_hash * 131 + (unsigned char)text_lower(p[i]);
    }
    buf_append(s->out, p, n);
    return p + n;
}

/* Ends an element of a rule. Expands a list "1#x" to ( x *( *WSP "," *WSP x ) ). */
static void end_element(struct rule_parser *s)
{
    s->expects_element = false;
    s->element_count++;
    s->rule.body_hash = s->rule.body_hash * 131 + s->min_repeat + s->max_repeat;
    s->rule.has_abnf_syntax |= s->rule.has_literal && s->element_count > 1;
    if (!s->is_in_list || s->depth != s->list_depth)
        return;
    const size_t len = s->out->len - s->list_offset;
    s->is_in_list = false;
    buf_printf(s->out, " %.0u*", s->min_repeat > 1 ? s->min_repeat - 1 : 0);
    if (s->max_repeat > 0)
        buf_append_u64(s->out, s->max_repeat - 1);
    buf_printf(s->out, "( *%cWSP \",\" *%cWSP ", GRAMMAR_NAME_MARK, GRAMMAR_NAME_MARK);
    /* reserve first, so the source does not move during the copy */
    if (buf_reserve(s->out, len) != NULL)
        buf_append(s->out, buf_bytes(s->out) + s->list_offset, len);
    buf_append_str(s->out, s->min_repeat == 0 ? " ) ]" : " ) )");
}

static const char *read_repeat(struct rule_parser *s, const char *p)
{
    const struct slice fewest = {p, strspn(p, DIGITS)};
    const char sign = p[fewest.n];
    if (sign != '*' && sign != '#')
        return append_to_rule(s, p, fewest.n);
    const struct slice most = {p + fewest.n + 1, strspn(p + fewest.n + 1, DIGITS)};
    if (sign == '#' && s->is_in_list)
        return NULL;
    if (sign == '*') {
        append_to_rule(s, p, fewest.n + 1 + most.n);
    } else {
        if (!text_parse_u32(fewest, UINT32_MAX, &s->min_repeat))
            s->min_repeat = 0;
        if (!text_parse_u32(most, UINT32_MAX, &s->max_repeat))
            s->max_repeat = 0;
        append_to_rule(s, s->min_repeat == 0 ? "[ " : "( ", 2);
        s->is_in_list = s->rule.has_list_notation = true;
        s->list_offset = s->out->len;
        s->list_depth = s->depth;
    }
    return most.p + most.n + strspn(most.p + most.n, " ");
}

/* Returns the length of "text", %s"text", %x41-5A or %d13.10, or 0 if p is none of these. */
static size_t literal_length(const char *p)
{
    const char *at = p[0] == '%' && (p[1] == 's' || p[1] == 'i') ? p + 2 : p;
    if (*at == '"')
        return (at = strchr(at + 1, '"')) != NULL ? (size_t)(at + 1 - p) : 0;
    if (*p != '%' || p[1] == '\0' || strchr("xdb", text_lower(p[1])) == NULL)
        return 0;
    const char *digits = text_lower(p[1]) == 'x' ? DIGITS "abcdefABCDEF" : DIGITS;
    size_t n = 2 + strspn(p + 2, digits);
    const char joint = p[n];
    for (bool has_more = joint == '.' || joint == '-'; has_more && strspn(p + n + 1, digits) > 0;
         has_more = joint == '.' && p[n] == '.')
        n += 1 + strspn(p + n + 1, digits);
    return n > 2 ? n : 0;
}

/* Parses a prose value, "<...>", which may continue on the next line. */
static const char *read_prose_value(struct rule_parser *s, const char *p)
{
    const size_t shortest = s->is_in_prose ? 2 : 3;
    size_t n = strcspn(p, ">");
    /* A nested <">, as in <any but <">>, becomes DQUOTE. */
    while (n >= shortest && strncmp(p + n - 2, "<\">", 3) == 0) {
        if (append_to_rule(s, p, n - 2) == NULL)
            return NULL;
        append_to_rule(s, "DQUOTE", strlen("DQUOTE"));
        p += n + 1;
        n = strcspn(p, ">");
    }
    s->is_in_prose = p[n] == '\0';
    p = append_to_rule(s, p, s->is_in_prose ? n : n + 1);
    if (!s->is_in_prose)
        end_element(s);
    return p;
}

static const char *read_element(struct rule_parser *s, const char *p)
{
    if (s->out->len > 0 && strchr(" ([/", buf_bytes(s->out)[s->out->len - 1]) == NULL)
        buf_append_char(s->out, ' ');
    if (*p == '<' && s->element_count == 0)
        s->rule.prose_value = slice_of(p + 1);
    s->rule.has_abnf_syntax |= scan_word(p, "1*|1#|%x") > 0;
    if ((p = read_repeat(s, p)) == NULL)
        return NULL;
    s->expects_element = true;
    if ((*p == '(' || *p == '[') && s->depth < DEPTH_MAX) {
        s->closing_brackets[s->depth++] = *p == '(' ? ')' : ']';
        return append_to_rule(s, p, 1);
    }
    if (*p == '<')
        return read_prose_value(s, p);
    const size_t name = grammar_scan_name(p).n, n = name > 0 ? name : literal_length(p);
    if (name > 0)
        buf_append_char(s->out, GRAMMAR_NAME_MARK);
    s->rule.has_literal |= name == 0;
    p = n > 0 && name <= NAME_MAX_BYTES ? append_to_rule(s, p, n) : NULL;
    end_element(s);
    return p;
}

/* Parses and appends the rest of a line. Returns false if it is not ABNF. */
static bool read_line(struct rule_parser *s, const char *p)
{
    while (p != NULL && *p != '\0') {
        if (s->is_in_prose) {
            p = read_prose_value(s, p);
        } else if (*p == ' ') {
            buf_append_char(s->out, *p++);
        } else if (*p == ';') {
            grammar_append_ascii(s->out, p);
            break;
        } else if ((*p == '/' || *p == '|') && !s->expects_element) {
            s->expects_element = true;
            append_to_rule(s, "/", 1);
            p++;
        } else if (s->depth > 0 && *p == s->closing_brackets[s->depth - 1] && !s->expects_element) {
            s->depth--;
            p = append_to_rule(s, p, 1);
            end_element(s);
        } else {
            p = read_element(s, p);
        }
    }
    return p != NULL;
}

/*
 * Returns the name that begins a line. Accepts "_", which ABNF forbids, so such a rule can be
 * reported.
 */
static struct slice leading_name(const struct rfc_line *l)
{
    const char *p = line_after_indent(l);
    return (struct slice){p, grammar_scan_name(p).n > 0 ? strspn(p, LETTERS DIGITS "-_") : 0};
}

/* Returns the "=" of the rule that begins on line i, or NULL. The "=" may be on the next line. */
static const char *find_equals_sign(const struct rfc_text *t, size_t i)
{
    const struct rfc_line *l = &t->lines[i];
    const struct slice name = leading_name(l);
    const char *p = name.p + name.n;
    if (name.n == 0 || name.n > NAME_MAX_BYTES || l->note != RFC_NOTE_NONE)
        return NULL;
    if (*p == '\0' && i + 1 < t->count)
        p = l[1].text;
    const char *sign = p + strspn(p, " ");
    sign += strspn(sign, ":");
    return *sign == '=' && sign[1] != '=' ? sign : NULL;
}

static bool is_rule_incomplete(const struct rule_parser *s)
{
    return s->expects_element || s->is_in_prose || s->depth > 0;
}

/*
 * Returns the text of the line after a rule if it might continue the rule, or NULL if it looks like
 * a sentence or a caption.
 */
static const char *possible_continuation(const struct rfc_line *l)
{
    const char *p = line_after_indent(l);
    const bool is_near = l[-1].len > 0 || l[-1].source_line > l[-2].source_line + 1;
    const bool is_prose =
        (l[-1].len == 0 && is_alnum(*p) && !is_lower(*p)) || l->text[l->len - 1] == '.';
    return scan_word(p, "\"|*(|1*|%x") > 0 || (is_near && !is_prose) ? p : NULL;
}

/*
 * Parses a rule's continuation lines; `column` is the column of its "=". Returns false if they are
 * not ABNF.
 */
static bool read_continuation(struct rule_parser *s, const struct rfc_text *t, size_t column)
{
    const size_t indent = t->lines[s->rule.line].indent;
    struct rule_parser before = {
        0}; /* the state at the last empty line, if the rule may end there */
    size_t len = 0, least = indent;
    for (size_t i = s->rule.end_line; i < t->count && find_equals_sign(t, i) == NULL; i++) {
        const struct rfc_line *l = &t->lines[i];
        const char *p = line_after_indent(l);
        const bool may_end = !is_rule_incomplete(s) && *p != '/' && *p != '|';
        /* An empty line that is not a page break may be followed by an indented paragraph. */
        if (l->len == 0 && (l->source_line == l[-1].source_line + 1 || l[-1].len == 0))
            least = column;
        if (l->len == 0 || (*p == ';' && l->indent <= least))
            continue;
        if (may_end && (l->indent <= least || l->part == RFC_PART_HEADING)) {
            s->rule.omitted_line = l->indent >= indent ? possible_continuation(l) : NULL;
            break;
        }
        if (i > s->rule.end_line) {
            before = may_end ? *s : (struct rule_parser){0};
            before.rule.omitted_line = possible_continuation(l);
            len = s->out->len;
        }
        if (s->is_in_prose)
            buf_append_char(s->out, ' ');
        else
            buf_printf(s->out, "\n%*s", l->indent > indent ? (int)(l->indent - indent) : 1, "");
        if (!read_line(s, p)) {
            if (before.out == NULL)
                return false;
            *s = before; /* backtracks: the lines after the gap were a paragraph or a caption */
            s->out->len = len;
            break;
        }
        s->rule.end_line = i + 1;
        least = indent;
    }
    return !is_rule_incomplete(s);
}

/* Parses the rule that begins on line `first`. Returns false if the line is clearly not a rule. */
static bool read_rule(struct rule_parser *s, const struct rfc_text *t, size_t first,
                      const char *sign)
{
    const struct rfc_line *head = &t->lines[first];
    struct grammar_rule *r = &s->rule;
    r->name = leading_name(head);
    const bool is_below = r->name.p[r->name.n] == '\0';
    const size_t column = (size_t)(sign - head[is_below ? 1 : 0].text);
    r->end_line = first + (is_below ? 2 : 1);
    r->is_extension = sign[1] == '/';
    buf_printf(s->out, "%*s%s", (int)strspn(r->name.p + r->name.n, " "), "",
               r->is_extension ? "=/" : "=");
    const bool is_valid =
        read_line(s, sign + (r->is_extension ? 2 : 1)) && read_continuation(s, t, column);
    r->is_broken = !is_valid || r->name.n != grammar_scan_name(r->name.p).n;
    r->body_len = s->out->len - r->body_offset;
    if (s->element_count != 1)
        r->prose_value.n = 0;
    buf_append_char(s->out, '\0');
    /* Without a space around "=", the line is probably an example such as realm="x". */
    return sign != r->name.p + r->name.n || sign[1] == ' ' || r->is_extension ||
           (is_valid && r->has_abnf_syntax);
}

enum di_err grammar_rules_find(const struct rfc_text *t, struct grammar_rules *out)
{
    buf_init(&out->bodies, SIZE_MAX / 2);
    for (size_t i = 0; i < t->count; i++) {
        if (rfc_text_is_cancelled(t, i))
            return DI_CANCELLED;
        const char *sign = find_equals_sign(t, i);
        struct rule_parser s = {
            &out->bodies, {.line = i, .body_offset = out->bodies.len}, .expects_element = true};
        if (sign == NULL || !read_rule(&s, t, i, sign))
            continue;
        if (!ARRAY_ROOM(out->items, out->count, out->cap))
            return DI_NOMEM;
        s.rule.section = rfc_text_section_at(t, i);
        out->items[out->count++] = s.rule;
        out->end = out->items + out->count;
    }
    for (size_t first = 0, end = 0; first < out->count; first = end) {
        size_t good = 0;
        for (; end < out->count && out->items[end].section == out->items[first].section; end++)
            if (!out->items[end].is_broken)
                good++;
        for (size_t i = first; i < end; i++)
            out->items[i].section_rule_count = good;
    }
    return buf_status(&out->bodies);
}
