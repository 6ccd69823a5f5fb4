/*
 * Reads rules line by line. It also takes the older notations: "|" for "/", ":=" for "=", and "#"
 * for a list. Pure.
 */
#include "grammar_rules.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/rfc/text/parse.h"

#include <stdlib.h>
#include <string.h>

#define DEPTH_MAX 32
#define NAME_MAX_BYTES 80
#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

struct scan {
    struct buf *out;
    struct grammar_rule rule;
    char closers[DEPTH_MAX];
    size_t depth, elements;
    bool wants_element, is_in_prose, is_in_list;
    size_t list_at, list_depth; /* output offset and bracket depth of the element after "#" */
    uint32_t fewest, most;      /* the bounds of a "#" list; most 0: no limit */
};

struct slice grammar_name(const char *p)
{
    return (struct slice){p, strspn(p, LETTERS) > 0 ? strspn(p, LETTERS DIGITS "-") : 0};
}

void grammar_append_ascii(struct buf *out, const char *text)
{
    for (; *text != '\0'; text++)
        buf_append(out, *text >= ' ' && *text <= '~' ? text : "?", 1);
}

/*
 * Appends n bytes to the rule, and hashes them. Returns p + n, or NULL if ABNF forbids one of them.
 */
static const char *put(struct scan *s, const char *p, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (p[i] < ' ' || p[i] > '~')
            return NULL;
        s->rule.sum = s->rule.sum * 131 + (unsigned char)text_lower(p[i]);
    }
    buf_append(s->out, p, n);
    return p + n;
}

/* Ends an element of a rule. Expands a list "1#x" to ( x *( *WSP "," *WSP x ) ). */
static void end_element(struct scan *s)
{
    s->wants_element = false;
    s->elements++;
    s->rule.sum = s->rule.sum * 131 + s->fewest + s->most;
    s->rule.is_typical |= s->rule.has_literal && s->elements > 1;
    if (!s->is_in_list || s->depth != s->list_depth)
        return;
    const size_t len = s->out->len - s->list_at;
    s->is_in_list = false;
    buf_printf(s->out, " %.0u*", s->fewest > 1 ? s->fewest - 1 : 0);
    if (s->most > 0)
        buf_append_u64(s->out, s->most - 1);
    buf_printf(s->out, "( *%cWSP \",\" *%cWSP ", GRAMMAR_MARK, GRAMMAR_MARK);
    if (buf_reserve(s->out, len) != NULL) /* so the bytes do not move while they are copied */
        buf_append(s->out, buf_bytes(s->out) + s->list_at, len);
    buf_append_str(s->out, s->fewest == 0 ? " ) ]" : " ) )");
}

static const char *read_repeat(struct scan *s, const char *p)
{
    const struct slice fewest = {p, strspn(p, DIGITS)};
    const char sign = p[fewest.n];
    if (sign != '*' && sign != '#')
        return put(s, p, fewest.n);
    const struct slice most = {p + fewest.n + 1, strspn(p + fewest.n + 1, DIGITS)};
    if (sign == '#' && s->is_in_list)
        return NULL;
    if (sign == '*') {
        put(s, p, fewest.n + 1 + most.n);
    } else {
        if (!text_parse_u32(fewest, UINT32_MAX, &s->fewest))
            s->fewest = 0;
        if (!text_parse_u32(most, UINT32_MAX, &s->most))
            s->most = 0;
        put(s, s->fewest == 0 ? "[ " : "( ", 2);
        s->is_in_list = s->rule.has_list = true;
        s->list_at = s->out->len;
        s->list_depth = s->depth;
    }
    return most.p + most.n + strspn(most.p + most.n, " ");
}

/* Returns the length of "text", %s"text", %x41-5A or %d13.10; 0: it is none of these. */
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
    for (bool goes_on = joint == '.' || joint == '-'; goes_on && strspn(p + n + 1, digits) > 0;
         goes_on = joint == '.' && p[n] == '.')
        n += 1 + strspn(p + n + 1, digits);
    return n > 2 ? n : 0;
}

/* Reads a prose value, "<...>", which may continue in the next line. */
static const char *read_prose(struct scan *s, const char *p)
{
    const size_t shortest = s->is_in_prose ? 2 : 3;
    size_t n = strcspn(p, ">");
    /* A nested <">, as in <any but <">>, becomes DQUOTE. */
    while (n >= shortest && strncmp(p + n - 2, "<\">", 3) == 0) {
        if (put(s, p, n - 2) == NULL)
            return NULL;
        put(s, "DQUOTE", strlen("DQUOTE"));
        p += n + 1;
        n = strcspn(p, ">");
    }
    s->is_in_prose = p[n] == '\0';
    p = put(s, p, s->is_in_prose ? n : n + 1);
    if (!s->is_in_prose)
        end_element(s);
    return p;
}

static const char *read_element(struct scan *s, const char *p)
{
    if (s->out->len > 0 && strchr(" ([/", buf_bytes(s->out)[s->out->len - 1]) == NULL)
        buf_append_char(s->out, ' ');
    if (*p == '<' && s->elements == 0)
        s->rule.prose = slice_of(p + 1);
    s->rule.is_typical |= scan_word(p, "1*|1#|%x") > 0;
    if ((p = read_repeat(s, p)) == NULL)
        return NULL;
    s->wants_element = true;
    if ((*p == '(' || *p == '[') && s->depth < DEPTH_MAX) {
        s->closers[s->depth++] = *p == '(' ? ')' : ']';
        return put(s, p, 1);
    }
    if (*p == '<')
        return read_prose(s, p);
    const size_t name = grammar_name(p).n, n = name > 0 ? name : literal_length(p);
    if (name > 0)
        buf_append_char(s->out, GRAMMAR_MARK);
    s->rule.has_literal |= name == 0;
    p = n > 0 && name <= NAME_MAX_BYTES ? put(s, p, n) : NULL;
    end_element(s);
    return p;
}

/* Parses and appends the rest of a line. Returns false if it is not ABNF. */
static bool read_line(struct scan *s, const char *p)
{
    while (p != NULL && *p != '\0') {
        if (s->is_in_prose) {
            p = read_prose(s, p);
        } else if (*p == ' ') {
            buf_append_char(s->out, *p++);
        } else if (*p == ';') {
            grammar_append_ascii(s->out, p);
            break;
        } else if ((*p == '/' || *p == '|') && !s->wants_element) {
            s->wants_element = true;
            put(s, "/", 1);
            p++;
        } else if (s->depth > 0 && *p == s->closers[s->depth - 1] && !s->wants_element) {
            s->depth--;
            p = put(s, p, 1);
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
static struct slice name_of(const struct rfc_line *l)
{
    const char *p = line_words(l);
    return (struct slice){p, grammar_name(p).n > 0 ? strspn(p, LETTERS DIGITS "-_") : 0};
}

/* Returns the "=" of the rule that begins in line i, or NULL. The "=" may stand in the next line. */
static const char *find_sign(const struct rfc_text *t, size_t i)
{
    const struct rfc_line *l = &t->lines[i];
    const struct slice name = name_of(l);
    const char *p = name.p + name.n;
    if (name.n == 0 || name.n > NAME_MAX_BYTES || l->note != RFC_NOTE_NONE)
        return NULL;
    if (*p == '\0' && i + 1 < t->count)
        p = l[1].text;
    const char *sign = p + strspn(p, " ");
    sign += strspn(sign, ":");
    return *sign == '=' && sign[1] != '=' ? sign : NULL;
}

static bool is_open(const struct scan *s)
{
    return s->wants_element || s->is_in_prose || s->depth > 0;
}

/* Returns the line after a rule if it might belong to the rule; NULL for a sentence or a caption. */
static const char *doubtful_rest(const struct rfc_line *l)
{
    const char *p = line_words(l);
    const bool is_near = l[-1].len > 0 || l[-1].source > l[-2].source + 1;
    const bool is_prose =
        (l[-1].len == 0 && is_alnum(*p) && !is_lower(*p)) || l->text[l->len - 1] == '.';
    return scan_word(p, "\"|*(|1*|%x") > 0 || (is_near && !is_prose) ? p : NULL;
}

/*
 * Reads a rule's continuation lines. column: where its "=" stands. Returns false if they are not
 * ABNF.
 */
static bool read_further(struct scan *s, const struct rfc_text *t, size_t column)
{
    const size_t indent = t->lines[s->rule.line].indent;
    struct scan before = {0}; /* the state at the last empty line, if the rule may end there */
    size_t len = 0, least = indent;
    for (size_t i = s->rule.end; i < t->count && find_sign(t, i) == NULL; i++) {
        const struct rfc_line *l = &t->lines[i];
        const char *p = line_words(l);
        const bool may_end = !is_open(s) && *p != '/' && *p != '|';
        /* Behind an empty line that is no page break, an indented paragraph may follow. */
        if (l->len == 0 && (l->source == l[-1].source + 1 || l[-1].len == 0))
            least = column;
        if (l->len == 0 || (*p == ';' && l->indent <= least))
            continue;
        if (may_end && (l->indent <= least || l->part == RFC_PART_HEADING)) {
            s->rule.rest = l->indent >= indent ? doubtful_rest(l) : NULL;
            break;
        }
        if (i > s->rule.end) {
            before = may_end ? *s : (struct scan){0};
            before.rule.rest = doubtful_rest(l);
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
        s->rule.end = i + 1;
        least = indent;
    }
    return !is_open(s);
}

/*
 * Reads the rule that begins in line `first`. Returns false if the line is clearly not meant as a
 * rule.
 */
static bool read_rule(struct scan *s, const struct rfc_text *t, size_t first, const char *sign)
{
    const struct rfc_line *head = &t->lines[first];
    struct grammar_rule *r = &s->rule;
    r->name = name_of(head);
    const bool is_below = r->name.p[r->name.n] == '\0';
    const size_t column = (size_t)(sign - head[is_below ? 1 : 0].text);
    r->end = first + (is_below ? 2 : 1);
    r->adds = sign[1] == '/';
    buf_printf(s->out, "%*s%s", (int)strspn(r->name.p + r->name.n, " "), "", r->adds ? "=/" : "=");
    const bool is_good = read_line(s, sign + (r->adds ? 2 : 1)) && read_further(s, t, column);
    r->is_broken = !is_good || r->name.n != grammar_name(r->name.p).n;
    r->len = s->out->len - r->at;
    if (s->elements != 1)
        r->prose.n = 0;
    buf_append_char(s->out, '\0');
    /* Without a blank around "=", the line is probably an example such as realm="x". */
    return sign != r->name.p + r->name.n || sign[1] == ' ' || r->adds || (is_good && r->is_typical);
}

enum di_err grammar_rules_find(const struct rfc_text *t, struct grammar_rules *out)
{
    buf_init(&out->bodies, SIZE_MAX / 2);
    for (size_t i = 0; i < t->count; i++) {
        if (rfc_text_is_cancelled(t, i))
            return DI_CANCELLED;
        const char *sign = find_sign(t, i);
        struct scan s = {&out->bodies, {.line = i, .at = out->bodies.len}, .wants_element = true};
        if (sign == NULL || !read_rule(&s, t, i, sign))
            continue;
        if (!ARRAY_ROOM(out->at, out->count, out->cap))
            return DI_NOMEM;
        s.rule.section = rfc_text_section_at(t, i);
        out->at[out->count++] = s.rule;
        out->end = out->at + out->count;
    }
    for (size_t first = 0, end = 0; first < out->count; first = end) {
        size_t good = 0;
        for (; end < out->count && out->at[end].section == out->at[first].section; end++)
            if (!out->at[end].is_broken)
                good++;
        for (size_t i = first; i < end; i++)
            out->at[i].neighbours = good;
    }
    return buf_status(&out->bodies);
}
