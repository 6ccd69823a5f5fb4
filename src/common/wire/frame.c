/*
 * Finds where a message ends (PROTOCOL.md, "Framed messages"). Pure; the listener thread calls it
 * on the bytes received so far.
 *
 * It examines each byte once and never looks ahead, so it decides at the same byte however the
 * input is split. Only f->scanned_len is preserved between calls.
 */
#include "head.h"

#include <string.h>

/* Returns the line that ends with the LF at data[end], without its CRLF. */
static struct slice line_ending_at(const char *data, size_t end)
{
    const char *lf = text_find_last(data, '\n', end);
    const char *start = lf == NULL ? data : lf + 1;

    return (struct slice){start, (size_t)(data + end - start) - 1};
}

/* Is the byte printable, a tab, or beyond ASCII? */
static bool is_text_byte(unsigned char c)
{
    return (c >= ' ' && c != 0x7f) || c == '\t';
}

static bool check_byte(struct wire_frame *f, const char *data, size_t at)
{
    unsigned char c = (unsigned char)data[at];
    bool after_cr = at > 0 && data[at - 1] == '\r';

    if (c == '\n' && !after_cr)
        wire_fault_set(&f->fault, 400, "byte %zu of the header is an LF without a preceding CR",
                       at);
    else if (c != '\n' && after_cr)
        wire_fault_set(&f->fault, 400,
                       "byte %zu of the header is a CR that is not followed by an LF", at - 1);
    else if (!is_text_byte(c) && c != '\r' && c != '\n')
        wire_fault_set(&f->fault, 400, "byte %zu of the header is a control character", at);
    return f->fault.status == 0;
}

static bool check_first_line(struct wire_frame *f, struct slice line, bool is_request)
{
    struct head_request_line first;
    int status;

    return is_request ? head_parse_request_line(line, &first, &f->fault) == 0
                      : head_parse_status(line, &status, &f->fault);
}

/*
 * Returns the maximum length of a head. HTTP requests get a higher limit, provided that the request
 * line ends within WIRE_HEAD_MAX.
 */
static size_t max_head_len(const char *data, size_t len, bool is_request)
{
    struct head_request_line first;
    struct wire_fault fault;

    if (!is_request || len < WIRE_HEAD_MAX)
        return WIRE_HEAD_MAX;

    struct slice rest = head_skip_empty_lines((struct slice){data, WIRE_HEAD_MAX});

    (void)head_parse_request_line(head_next_line(&rest), &first, &fault);
    return first.form == WIRE_HTTP && rest.p[-1] == '\n' ? WIRE_HTTP_HEAD_MAX : WIRE_HEAD_MAX;
}

static enum wire_parse_status scan_head(struct wire_frame *f, const char *data, size_t len,
                                        bool is_request)
{
    const size_t max = max_head_len(data, len, is_request), end = len < max ? len : max;

    while (f->scanned_len < end) {
        size_t at = f->scanned_len++;
        struct head_field_line field;

        if (!check_byte(f, data, at))
            return WIRE_MALFORMED;
        if (data[at] == '\n') {
            const struct slice line = line_ending_at(data, at);
            const char *first =
                is_request ? head_skip_empty_lines((struct slice){data, at + 1}).p : data;
            if (line.p == first) {
                if (!check_first_line(f, line, is_request))
                    return WIRE_MALFORMED;
            } else if (line.p > first && line.n == 0) {
                f->head_len = at + 1;
                return WIRE_COMPLETE;
            } else if (line.p > first && !head_parse_field(line, 0, &field, &f->fault)) {
                return WIRE_MALFORMED;
            }
        } else if (data[at] != '\r') {
            while (f->scanned_len < end && is_text_byte((unsigned char)data[f->scanned_len]))
                f->scanned_len++;
        }
    }
    if (end < max)
        return WIRE_INCOMPLETE;
    wire_fault_set(&f->fault, 431, "the header is longer than %zu bytes", max);
    return WIRE_MALFORMED;
}

/* ---- bodies ---------------------------------------------------------------------------------- */

static const uint64_t body_fields =
    HEAD_BIT(HEAD_CONTENT_LENGTH) | HEAD_BIT(HEAD_TRANSFER_ENCODING);

/* Reads Content-Length into f->body_len. */
static bool parse_content_length(struct wire_frame *f, struct slice value, uint64_t max)
{
    if (!text_parse_u64(value, UINT64_MAX, &f->body_len))
        wire_fault_set(&f->fault, 400, "Content-Length is not a valid number");
    else if (f->body_len > max)
        wire_fault_set(&f->fault, 413, "the body is longer than %llu bytes",
                       (unsigned long long)max);
    return f->fault.status == 0;
}

/*
 * Checks Transfer-Encoding (RFC 9112, section 6). The end of a chunked body is not located; the
 * connection closes after the response instead (wire_request_parse). Until then the server reads up
 * to WIRE_REQUEST_BODY_MAX bytes, so that the client can finish sending and receive the response.
 */
static bool check_transfer_encoding(struct wire_frame *f, struct slice value,
                                    const struct head_request_line *first)
{
    const char *comma = value.n > 0 ? text_find_last(value.p, ',', value.n) : NULL;
    struct slice last = value;

    if (comma != NULL)
        last = slice_trim((struct slice){comma + 1, value.n - (size_t)(comma + 1 - value.p)});
    if (first->form != WIRE_HTTP || first->http_minor == 0)
        wire_fault_set(&f->fault, 400,
                       "Transfer-Encoding is not supported in this protocol version");
    else if (!slice_equal_nocase(last, SLICE("chunked")))
        wire_fault_set(&f->fault, 400, "the last Transfer-Encoding must be chunked");
    else if (comma != NULL)
        wire_fault_set(&f->fault, 501, "only chunked Transfer-Encoding is supported");
    f->body_len = WIRE_REQUEST_BODY_MAX;
    return f->fault.status == 0;
}

static bool read_request_body_len(struct wire_frame *f, const char *data,
                                  const struct head_request_line *first)
{
    struct head_field_cursor walk = {
        .rest = head_skip_empty_lines((struct slice){data, f->head_len}),
        .form = first->form,
    };
    struct head_field_line field;

    (void)head_next_line(&walk.rest);
    while (head_next_field(&walk, body_fields, &field, &f->fault)) {
        if (field.id == HEAD_CONTENT_LENGTH &&
            !parse_content_length(f, field.value, WIRE_REQUEST_BODY_MAX))
            return false;
        if (field.id == HEAD_TRANSFER_ENCODING && !check_transfer_encoding(f, field.value, first))
            return false;
    }
    if ((walk.seen_fields & body_fields) == body_fields && f->fault.status == 0)
        wire_fault_set(&f->fault, 400,
                       "Transfer-Encoding and Content-Length cannot be used together");
    return f->fault.status == 0;
}

static bool read_response_body_len(struct wire_frame *f, const char *data)
{
    struct head_field_cursor walk = {.rest = {data, f->head_len}};
    struct head_field_line field;
    int status = 0;

    (void)head_parse_status(walk.rest, &status, &f->fault);
    (void)head_next_line(&walk.rest);
    while (head_next_field(&walk, body_fields, &field, &f->fault)) {
        if (field.id == HEAD_CONTENT_LENGTH && !parse_content_length(f, field.value, INT64_MAX))
            return false;
        if (field.id == HEAD_TRANSFER_ENCODING) {
            wire_fault_set(&f->fault, 400,
                           "Transfer-Encoding is not supported in this protocol version");
            return false;
        }
    }
    if (f->fault.status == 0 && f->body_len > 0 && (status == 204 || status == 304))
        wire_fault_set(
            &f->fault, 400,
            "a %d response must not have a body, but this one has a non-zero Content-Length",
            status);
    return f->fault.status == 0;
}

/* ---- forms ----------------------------------------------------------------------------------- */

/*
 * Guesses the protocol of a first line without a known version: only HTTP has a path or URL after
 * the method.
 */
static enum wire_form guess_form(struct slice line)
{
    static const struct slice scheme = {"http", 4};
    struct slice target;

    (void)slice_split(line, ' ', &target);
    if (target.n > 0 && target.p[0] == '/')
        return WIRE_HTTP;
    return target.n >= scheme.n && slice_equal_nocase((struct slice){target.p, scheme.n}, scheme)
               ? WIRE_HTTP
               : WIRE_FRAMED;
}

/* Parses the request line from the len bytes scanned so far, guessing the form if it is invalid. */
static struct head_request_line parse_scanned_first_line(const char *data, size_t len)
{
    struct slice rest = head_skip_empty_lines((struct slice){data, len});
    const struct slice line = head_next_line(&rest);
    struct head_request_line first;
    struct wire_fault fault = {0};

    if (head_parse_request_line(line, &first, &fault) == 400)
        first.form = guess_form(line);
    return first;
}

enum wire_parse_status wire_frame_request(struct wire_frame *f, const char *data, size_t len)
{
    enum wire_parse_status v = scan_head(f, data, len, true);
    const struct head_request_line first = parse_scanned_first_line(data, f->scanned_len);
    struct slice rest;

    f->form = first.form;
    f->is_head_request =
        slice_equal(slice_split(first.method_and_target, ' ', &rest), SLICE("HEAD"));
    if (v == WIRE_COMPLETE && !read_request_body_len(f, data, &first))
        return WIRE_MALFORMED;
    if (f->fault.status == 431 && f->form == WIRE_HTTP &&
        memchr(data, '\n', f->scanned_len) == NULL)
        wire_fault_set(&f->fault, 414, "the URL is longer than %d bytes", WIRE_HEAD_MAX);
    return v;
}

enum wire_parse_status wire_frame_response(struct wire_frame *f, const char *data, size_t len)
{
    enum wire_parse_status v = scan_head(f, data, len, false);

    return v == WIRE_COMPLETE && !read_response_body_len(f, data) ? WIRE_MALFORMED : v;
}
