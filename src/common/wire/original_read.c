/*
 * Reads the original programs' one-line messages and pickles (docs/ORIGINAL.md). Pure, any thread.
 */
#include "head.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/text_file.h"
#include "p2pdi/common/wire/line.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TEXT_MAX 4096      /* maximum size of one value in a pickle */
#define MEMO_MAX (1 << 19) /* entries in a pickle's memo: enough for an index of 4 MiB */

/* ---- requests -------------------------------------------------------------------------------- */

/*
 * Consumes the first line of *rest, and returns whether it is a one-line request. Only that form
 * has fields after the version. A line with a path before the version counts as HTTP.
 */
static bool split_one_line_request(struct slice *rest, struct slice *words, struct slice *fields)
{
    const struct slice version = SLICE(" P2P-DI/1.0 ");
    struct wire_fault fault;
    struct head_request_line first;

    *rest = head_skip_empty_lines(*rest);
    const struct slice line = head_next_line(rest);
    const char *at = line.n > 0 ? memmem(line.p, line.n, version.p, version.n) : NULL;
    if (at == NULL)
        return false;
    *words = (struct slice){line.p, (size_t)(at - line.p)};
    *fields = slice_trim((struct slice){at + version.n, line.n - words->n - version.n});
    return fields->n > 0 && fields->p[0] != '\r' && memchr(words->p, '/', words->n) == NULL &&
           head_parse_request_line(line, &first, &fault) == 400;
}

enum wire_parse_status wire_frame_any_form(struct wire_frame *f, const char *data, size_t len)
{
    const enum wire_parse_status v = wire_frame_request(f, data, len);
    struct slice rest = {data, len}, words, fields;

    if (v == WIRE_COMPLETE || !split_one_line_request(&rest, &words, &fields))
        return v;
    f->form = WIRE_LINE;
    if (rest.p[-1] != '\n')
        return v;
    f->head_len = len - rest.n;
    return WIRE_COMPLETE;
}

/*
 * Rewrites the request in the framed form, so that the framed parser can validate it. The port may
 * appear without a name, or as "Listening port 40001".
 */
static void rewrite_as_framed(struct buf *out, struct slice words, struct slice fields)
{
    uint64_t n;

    buf_append(out, words.p, words.n);
    buf_append_str(out, " P2P-DI/1.0\r\n");
    while (fields.n > 0) {
        struct slice value;
        struct slice name = slice_split(slice_split(fields, ' ', &fields), ':', &value);

        fields = slice_trim(fields);
        if (value.p == NULL && text_parse_u64(name, UINT64_MAX, &n)) {
            value = name;
            name = SLICE("Port");
        } else if (value.p != NULL && value.n == 0) {
            value = slice_split(fields, ' ', &fields);
            fields = slice_trim(fields);
        }
        if (value.p != NULL &&
            (slice_equal_nocase(name, SLICE("Port")) || slice_equal_nocase(name, SLICE("Cookie"))))
            buf_printf(out, "%.*s: %.*s\r\n", (int)name.n, name.p, (int)value.n, value.p);
    }
    buf_append_str(out, "\r\n");
}

int wire_parse_any_form(const char *request, size_t len, struct wire_request *out,
                        struct wire_fault *fault)
{
    struct slice rest = {request, len}, words, fields;
    struct wire_frame frame = {0};
    struct buf framed;

    if (!split_one_line_request(&rest, &words, &fields))
        return wire_request_parse(request, len, out, fault);
    *out = (struct wire_request){.method = WIRE_METHOD_COUNT, .should_close = true};
    *fault = (struct wire_fault){0};
    buf_init(&framed, WIRE_HEAD_MAX);
    rewrite_as_framed(&framed, words, fields);

    int status = 0;

    if (buf_status(&framed) != DI_OK) {
        status = wire_fault_set(fault, 431, "the line has too many fields");
    } else if (wire_frame_request(&frame, buf_bytes(&framed), framed.len) != WIRE_COMPLETE) {
        *fault = frame.fault;
        status = fault->status;
    } else if (!slice_equal_nocase(words, SLICE("CLOSE CONNECTION"))) {
        status = wire_request_parse(buf_bytes(&framed), framed.len, out, fault);
    }
    buf_fini(&framed);
    out->form = WIRE_LINE;
    if (out->method == WIRE_GET_RFC)
        out->should_close = true; /* closing marks the document's end */
    return status;
}

/* ---- responses ------------------------------------------------------------------------------- */

enum wire_parse_status wire_line_parse_response(struct slice text, enum wire_method m,
                                                uint64_t *cookie, size_t *end)
{
    const struct slice ok = wire_line_ok_prefix(m);
    struct slice rest;

    *cookie = 0;
    *end = ok.n;
    if (memcmp(text.p, ok.p, text.n < ok.n ? text.n : ok.n) != 0)
        return WIRE_MALFORMED;
    if (text.n < ok.n)
        return WIRE_INCOMPLETE;
    if (m == WIRE_REGISTER) {
        const struct slice word =
            slice_split((struct slice){text.p + ok.n, text.n - ok.n}, ' ', &rest);
        if (rest.p == NULL)
            return WIRE_INCOMPLETE;
        return text_parse_u64(word, INT64_MAX, cookie) ? WIRE_COMPLETE : WIRE_MALFORMED;
    }
    /* Skip the server's address, up to the pickle: no address contains its first byte. */
    while (*end < text.n && (unsigned char)text.p[*end] < 0x80 &&
           strchr("(}", text.p[*end]) == NULL)
        ++*end;
    return m == WIRE_PQUERY && *end == text.n ? WIRE_INCOMPLETE : WIRE_COMPLETE;
}

/* ---- pickles --------------------------------------------------------------------------------- */

/*
 * A pickle is a program for a stack machine. This reader only reports its strings and numbers in
 * order. It builds no objects, so a short pickle cannot expand into a large amount of data. In the
 * pickles that we read, every number that is not a value is a key of the outer dict; other strings
 * are names, each followed by its value.
 */
struct pickle_reader {
    struct slice rest;
    struct slice last_string; /* the last item read; p is NULL if it was not a string */
    struct slice *memo;       /* the pickle's memo: strings that later instructions refer to */
    size_t memo_count, memo_cap;
    uint64_t outer_key;
    struct slice pending_name; /* the name whose value comes next; p NULL: none */
    bool is_escaped;           /* strings use the escapes of pickle protocol 0 */
    struct buf decoded;
    wire_pickle_fn *visit;
    void *arg;
};

enum pickle_action { ACTION_SKIP, ACTION_TEXT, ACTION_NUMBER, ACTION_MEMO_PUT, ACTION_MEMO_GET };
/* An argument_size meaning "terminated by LF". Other sizes denote little-endian arguments. */
#define LINE_ARGUMENT 16

/*
 * The supported instructions, apart from "0" and "." (see Python's pickletools.py for their names).
 */
static const struct pickle_instruction {
    const char *opcodes;
    size_t argument_size;
    enum pickle_action action;
} instructions[] = {
    {"(}]dlsaue", 0, ACTION_SKIP},
    {"\x80", 1, ACTION_SKIP},
    {"\x95", 8, ACTION_SKIP},
    {"V", LINE_ARGUMENT, ACTION_TEXT},
    {"X", 4, ACTION_TEXT},
    {"\x8c", 1, ACTION_TEXT},
    {"I", LINE_ARGUMENT, ACTION_NUMBER},
    {"K", 1, ACTION_NUMBER},
    {"M", 2, ACTION_NUMBER},
    {"J", 4, ACTION_NUMBER},
    {"p", LINE_ARGUMENT, ACTION_MEMO_PUT},
    {"q", 1, ACTION_MEMO_PUT},
    {"r", 4, ACTION_MEMO_PUT},
    {"\x94", 0, ACTION_MEMO_PUT},
    {"g", LINE_ARGUMENT, ACTION_MEMO_GET},
    {"h", 1, ACTION_MEMO_GET},
    {"j", 4, ACTION_MEMO_GET},
};

static bool read_bytes(struct pickle_reader *r, size_t n, struct slice *out)
{
    *out = (struct slice){r->rest.p, n};
    if (r->rest.n < n)
        return false;
    r->rest = (struct slice){r->rest.p + n, r->rest.n - n};
    return true;
}

/* Reads an instruction's argument, both as text and as a number. Negative numbers become 0. */
static enum wire_parse_status read_argument(struct pickle_reader *r,
                                            const struct pickle_instruction *i, struct slice *text,
                                            uint64_t *n)
{
    *n = 0;
    if (i->argument_size == LINE_ARGUMENT) {
        *text = slice_split(r->rest, '\n', &r->rest);
        if (r->rest.p == NULL)
            return text->n > TEXT_MAX ? WIRE_MALFORMED : WIRE_INCOMPLETE;
        if (i->action == ACTION_TEXT || text_parse_u64(*text, INT64_MAX, n))
            return WIRE_COMPLETE;
        return i->action == ACTION_NUMBER && text->n > 1 && text->p[0] == '-' ? WIRE_COMPLETE
                                                                              : WIRE_MALFORMED;
    }
    if (!read_bytes(r, i->argument_size, text))
        return WIRE_INCOMPLETE;
    for (size_t at = 0; at < text->n; at++)
        *n |= (uint64_t)(unsigned char)text->p[at] << (8 * at);
    if (i->action == ACTION_TEXT && *n <= TEXT_MAX)
        return read_bytes(r, (size_t)*n, text) ? WIRE_COMPLETE : WIRE_INCOMPLETE;
    if (i->action == ACTION_NUMBER && *n > INT32_MAX)
        *n = 0;
    return i->action == ACTION_TEXT ? WIRE_MALFORMED : WIRE_COMPLETE;
}

/* Consumes a \uXXXX or \UXXXXXXXX escape from *s. Returns false if there is no valid one. */
static bool parse_escape(struct slice *s, uint32_t *c)
{
    if (s->n < 2 || s->p[0] != '\\' || text_lower(s->p[1]) != 'u')
        return false;

    const size_t digits = s->p[1] == 'U' ? 8 : 4;
    char hex[9] = "";

    if (s->n < 2 + digits)
        return false;
    memcpy(hex, s->p + 2, digits);
    const unsigned long value = strtoul(hex, NULL, 16);
    if (strspn(hex, "0123456789abcdefABCDEF") != digits || value > 0x10ffff)
        return false;
    *c = (uint32_t)value;
    *s = slice_after(*s, 2 + digits);
    return true;
}

/* Decodes a protocol 0 string: Latin-1, with \uXXXX and \UXXXXXXXX for other characters. */
static struct slice unescape_pickle_string(struct buf *out, struct slice s)
{
    buf_clear(out);
    for (struct slice rest = s; rest.n > 0;) {
        uint32_t c = (unsigned char)rest.p[0];

        if (!parse_escape(&rest, &c))
            rest = slice_after(rest, 1);
        text_append_utf8(out, c);
    }
    return buf_status(out) == DI_OK ? buf_slice(out) : s;
}

static void handle_value(struct pickle_reader *r, struct slice value)
{
    if (r->pending_name.p != NULL) {
        if (r->visit != NULL)
            r->visit(r->arg, r->outer_key, r->pending_name,
                     r->is_escaped ? unescape_pickle_string(&r->decoded, value) : value);
        r->pending_name.p = NULL;
    } else if (!text_parse_u64(value, UINT64_MAX, &r->outer_key)) {
        r->pending_name = value;
    }
}

static enum wire_parse_status run_instruction(struct pickle_reader *r,
                                              const struct pickle_instruction *i)
{
    struct slice text;
    char digits[24];
    uint64_t n;
    enum wire_parse_status v = read_argument(r, i, &text, &n);

    if (v != WIRE_COMPLETE)
        return v;
    switch (i->action) {
    case ACTION_MEMO_PUT:
        if (i->argument_size == 0)
            n = r->memo_count;
        if (n > r->memo_count || n >= MEMO_MAX || !ARRAY_ROOM(r->memo, r->memo_count, r->memo_cap))
            return WIRE_MALFORMED;
        if (n == r->memo_count)
            r->memo_count++;
        r->memo[n] = r->last_string;
        return v;
    case ACTION_MEMO_GET:
        if (r->memo == NULL || n >= r->memo_count)
            return WIRE_MALFORMED;
        text = r->memo[n];
        break;
    case ACTION_NUMBER:
        (void)snprintf(digits, sizeof(digits), "%ju", (uintmax_t)n);
        handle_value(r, slice_of(digits));
        text.p = NULL;
        break;
    case ACTION_SKIP:
        text.p = NULL;
        break;
    case ACTION_TEXT:
        r->is_escaped = i->argument_size == LINE_ARGUMENT;
        break;
    }
    r->last_string = text;
    if (text.p != NULL)
        handle_value(r, text);
    return v;
}

/* Reads a pickle, calling visit for each value. Sets *len to the number of bytes consumed. */
static enum wire_parse_status read_pickle(struct slice data, wire_pickle_fn *visit, void *arg,
                                          size_t *len)
{
    const struct pickle_instruction *end = instructions + ARRAY_COUNT(instructions);
    struct pickle_reader r = {.rest = data, .visit = visit, .arg = arg};
    enum wire_parse_status v = WIRE_COMPLETE;
    struct slice op;

    buf_init(&r.decoded, (size_t)2 * TEXT_MAX);
    while (v == WIRE_COMPLETE) {
        if (!read_bytes(&r, 1, &op)) {
            v = WIRE_INCOMPLETE;
        } else if (*op.p == '.') {
            break;
        } else if (*op.p == '0') { /* pickle's POP drops the last item */
            r.pending_name.p = NULL;
        } else {
            const struct pickle_instruction *i = instructions;
            while (i < end && (*op.p == '\0' || strchr(i->opcodes, *op.p) == NULL))
                i++;
            v = i < end ? run_instruction(&r, i) : WIRE_MALFORMED;
        }
    }
    buf_fini(&r.decoded);
    free(r.memo);
    *len = data.n - r.rest.n;
    return v;
}

enum wire_parse_status wire_pickle_read(struct slice data, wire_pickle_fn *visit, void *arg)
{
    size_t len = 0;

    return read_pickle(data, visit, arg, &len);
}

enum wire_parse_status wire_pickle_check(struct slice data, size_t *len)
{
    return read_pickle(data, NULL, NULL, len);
}
