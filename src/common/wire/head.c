/* Lines and fields of a head, and the first line of a request (PROTOCOL.md). Pure, any thread. */
#include "head.h"

#include "p2pdi/common/base/minmax.h"

#include <string.h>

static const struct slice field_names[HEAD_FIELD_COUNT] = {
#define X(name, word) [HEAD_##name] = {(word), sizeof(word) - 1},
    HEAD_FIELD_MAP(X)
#undef X
};

const char *head_field_name(enum head_field id)
{
    return field_names[id].p;
}

bool head_is_token(struct slice s)
{
    /*
     * A bitmap of the characters allowed in a token: letters, digits and !#$%&'*+-.^_`|~ (RFC 9110,
     * 5.6.2).
     */
    static const uint64_t allowed[2] = {0x03ff6cfa00000000, 0x57ffffffc7fffffe};

    for (size_t i = 0; i < s.n; i++) {
        unsigned char c = (unsigned char)s.p[i];
        if (c >= 128 || !(allowed[c / 64] >> (c % 64) & 1))
            return false;
    }
    return s.n > 0;
}

struct slice head_next_line(struct slice *rest)
{
    const char *lf = rest->n > 0 ? memchr(rest->p, '\n', rest->n) : NULL;
    struct slice line = *rest;

    if (lf == NULL) {
        *rest = (struct slice){rest->p + rest->n, 0};
        return line;
    }
    line.n = (size_t)(lf - rest->p);
    rest->p += line.n + 1;
    rest->n -= line.n + 1;
    if (line.n > 0 && line.p[line.n - 1] == '\r')
        line.n--;
    return line;
}

/* ---- the first line -------------------------------------------------------------------------- */

struct slice head_skip_empty_lines(struct slice s)
{
    while (s.n >= 2 && s.p[0] == '\r' && s.p[1] == '\n')
        s = (struct slice){s.p + 2, s.n - 2};
    return s;
}

/* Parses "digit.digit". */
static bool parse_version(struct slice s, unsigned *major, unsigned *minor)
{
    if (s.n != 3 || !text_is_digit(s.p[0]) || s.p[1] != '.' || !text_is_digit(s.p[2]))
        return false;
    *major = (unsigned)(s.p[0] - '0');
    *minor = (unsigned)(s.p[2] - '0');
    return true;
}

int head_parse_request_line(struct slice line, struct head_request_line *first,
                            struct wire_fault *fault)
{
    const char *space = line.n > 0 ? text_find_last(line.p, ' ', line.n) : NULL;
    struct slice version = {0};
    unsigned major, minor;

    *first = (struct head_request_line){.form = WIRE_FRAMED};
    if (space != NULL) {
        first->method_and_target = (struct slice){line.p, (size_t)(space - line.p)};
        version = (struct slice){space + 1, line.n - first->method_and_target.n - 1};
    }

    if (slice_starts_with(version, SLICE("P2P-DI/")) &&
        parse_version((struct slice){version.p + 7, version.n - 7}, &major, &minor)) {
        if (major != 1 || minor != 0)
            return wire_fault_set(fault, 505,
                                  "unsupported version; this server supports P2P-DI/1.0");
        return 0;
    }
    if (slice_starts_with(version, SLICE("HTTP/")) &&
        parse_version((struct slice){version.p + 5, version.n - 5}, &major, &minor)) {
        first->form = WIRE_HTTP;
        if (major != 1)
            return wire_fault_set(fault, 505, "unsupported version; this server supports HTTP/1.1");
        /* A later minor version is treated as HTTP/1.1 (RFC 9110, 2.5). */
        first->http_minor = DI_MIN(minor, 1U);
        return 0;
    }
    return wire_fault_set(fault, 400, "the request line must end with P2P-DI/1.0 or HTTP/1.1");
}

bool head_parse_status(struct slice line, int *status, struct wire_fault *fault)
{
    static const char version[] = "P2P-DI/1.0 ";
    uint64_t code;

    if (!slice_starts_with(line, SLICE(version)) || line.n < sizeof(version) + 3 ||
        line.p[sizeof(version) + 2] != ' ' ||
        !text_parse_u64((struct slice){line.p + sizeof(version) - 1, 3}, 599, &code) ||
        code < 100) {
        wire_fault_set(
            fault, 400,
            "the status line must consist of P2P-DI/1.0, a status code and a reason phrase");
        return false;
    }
    *status = (int)code;
    return true;
}

/* ---- fields ---------------------------------------------------------------------------------- */

static enum head_field find_field(struct slice name, uint64_t known)
{
    for (; known != 0; known &= known - 1) {
        enum head_field id = (enum head_field)__builtin_ctzll(known);
        if (field_names[id].n == name.n && slice_equal_nocase(field_names[id], name))
            return id;
    }
    return HEAD_FIELD_COUNT;
}

bool head_parse_field(struct slice line, uint64_t known, struct head_field_line *out,
                      struct wire_fault *fault)
{
    const char *colon = memchr(line.p, ':', line.n);
    struct slice name;

    if (line.p[0] == ' ' || line.p[0] == '\t') {
        wire_fault_set(fault, 400, "a header line begins with whitespace");
        return false;
    }
    if (colon == NULL) {
        wire_fault_set(fault, 400, "a header field is missing its colon");
        return false;
    }
    name = (struct slice){line.p, (size_t)(colon - line.p)};
    if (!head_is_token(name)) {
        wire_fault_set(fault, 400, "a header field name is empty or contains an invalid character");
        return false;
    }
    out->id = find_field(name, known);
    out->value = slice_trim((struct slice){colon + 1, line.n - name.n - 1});
    return true;
}

bool head_next_field(struct head_field_cursor *w, uint64_t known, struct head_field_line *out,
                     struct wire_fault *fault)
{
    /* The values of these fields are lists, so the fields may be repeated. */
    static const uint64_t lists = HEAD_BIT(HEAD_ACCEPT_ENCODING) | HEAD_BIT(HEAD_CONNECTION);
    static const uint64_t http_lists = HEAD_BIT(HEAD_ACCEPT) | HEAD_BIT(HEAD_EXPECT) |
                                       HEAD_BIT(HEAD_IF_MATCH) | HEAD_BIT(HEAD_IF_NONE_MATCH) |
                                       HEAD_BIT(HEAD_IF_MODIFIED_SINCE) |
                                       HEAD_BIT(HEAD_IF_UNMODIFIED_SINCE);
    const bool is_http = w->form == WIRE_HTTP;
    const unsigned max = is_http ? WIRE_HTTP_FIELDS_MAX : WIRE_FIELDS_MAX;
    struct slice line = head_next_line(&w->rest);

    if (line.n == 0)
        return false;
    if (++w->field_count > max) {
        wire_fault_set(fault, 431, "the header has more than %u fields", max);
        return false;
    }
    if (!head_parse_field(line, known, out, fault))
        return false;
    if (out->id == HEAD_FIELD_COUNT)
        return true;
    const uint64_t repeatable = is_http ? lists | http_lists : lists;
    if (w->seen_fields & ~repeatable & HEAD_BIT(out->id)) {
        wire_fault_set(fault, 400, "duplicate %s field", head_field_name(out->id));
        return false;
    }
    w->seen_fields |= HEAD_BIT(out->id);
    return true;
}

/* ---- lists in values ------------------------------------------------------------------------- */

bool head_list_has(struct slice list, const char *token)
{
    while (list.p != NULL) {
        struct slice item = slice_trim(slice_split(list, ',', &list));
        if (slice_equal_nocase(item, slice_of(token)))
            return true;
    }
    return false;
}

/* Parses "q=0.5" as 500. Anything else counts as the full weight. */
static unsigned parse_weight(struct slice parameters)
{
    struct slice q = slice_trim(parameters);
    uint64_t whole = 1, millionths = 0;

    if (q.n < 3 || text_lower(q.p[0]) != 'q' || q.p[1] != '=')
        return 1000;
    q = (struct slice){q.p + 2, q.n - 2};
    if (!text_next_decimal(&q, &whole, &millionths) || q.n > 0 || whole > 0)
        return 1000;
    return (unsigned)(millionths + 999) / 1000;
}

bool head_accepts_html(struct slice list)
{
    while (list.p != NULL) {
        struct slice parameters;
        struct slice type = slice_split(slice_split(list, ',', &list), ';', &parameters);
        if (slice_equal_nocase(slice_trim(type), SLICE("text/html")))
            return parse_weight(parameters) > 0;
    }
    return false;
}

unsigned head_parse_accept_encoding(struct slice list, enum wire_form form)
{
    unsigned zstd = 0, gzip = 0, plain = 0;

    while (list.p != NULL) {
        struct slice parameters;
        struct slice coding =
            slice_trim(slice_split(slice_split(list, ',', &list), ';', &parameters));
        if (slice_equal_nocase(coding, SLICE("zstd")))
            zstd = parse_weight(parameters);
        else if (slice_equal_nocase(coding, SLICE("gzip")) ||
                 slice_equal_nocase(coding, SLICE("x-gzip")))
            gzip = parse_weight(parameters);
        else if (slice_equal_nocase(coding, SLICE("identity")))
            plain = parse_weight(parameters);
    }

    const unsigned best = DI_MAX(zstd, gzip);
    unsigned least_weight = 1, accept = 0;

    if (form == WIRE_HTTP && best > 0)
        least_weight = DI_MAX(best, plain);
    if (zstd >= least_weight)
        accept |= WIRE_ZSTD;
    if (gzip >= least_weight)
        accept |= WIRE_GZIP;
    return accept;
}
