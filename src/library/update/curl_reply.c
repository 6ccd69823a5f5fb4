/*
 * Parses and classifies curl's output for one request. Pure.
 *
 * curl's exit status is ignored, because some versions exit with 0 after a failure.
 */
#include "curl_reply.h"

#include "p2pdi/common/base/shell_word.h"

#include <stdio.h>
#include <string.h>

#define CURL_ERROR_PREFIX SLICE("curl: (")
#define STATUS_MAX 999

#define HINT_PROXY                                                                                 \
    HINT_OFFLINE "if you need a proxy to reach the web, set https_proxy=http://HOST:PORT; "        \
                 "otherwise, run p2pdi update --from DIRECTORY"
#define HINT_PROXY_LOGIN                                                                           \
    "set https_proxy=http://USER:PASSWORD@HOST:PORT, or add 'proxy-user = USER:PASSWORD' to "      \
    "~/.curlrc, then run the same command again"
#define HINT_LOGIN                                                                                 \
    "put your credentials for the site in ~/.netrc, add the line 'netrc' to ~/.curlrc, then run "  \
    "the "                                                                                         \
    "same command again"
#define HINT_CERTIFICATE                                                                           \
    "check the system clock with 'date', and open a browser to see whether this network requires " \
    "a login; if your company's proxy uses its own certificates, set CURL_CA_BUNDLE=FILE and run " \
    "the same "                                                                                    \
    "command again"
#define HINT_LAYOUT                                                                                \
    "point --from at a site that serves the index at SITE/rfc-index.txt and RFCs at paths like "   \
    "SITE/rfc/rfc8609.txt or SITE/rfc8609.txt"
#define HINT_CURLRC                                                                                \
    "edit ~/.curlrc to remove any lines that change curl's requests or output, then run the same " \
    "command "                                                                                     \
    "again"

/*
 * The meaning of a range of HTTP statuses or curl errors. The first matching row of a table
 * applies; the last row matches everything.
 */
struct failure_cause {
    uint32_t first_code, last_code;
    enum reply_kind kind;
    const char *why; /* NULL: use curl's own message */
    const char *hint;
};

static const struct failure_cause http_status_causes[] = {
    {401, 401, REPLY_REFUSED, "requires a login", HINT_LOGIN},
    {403, 403, REPLY_REFUSED, "denied access", HINT_BROWSER "; otherwise, run " HINT_OTHER_SOURCE},
    {404, 404, REPLY_NOT_FOUND, "does not have this file", HINT_LAYOUT},
    {410, 410, REPLY_NOT_FOUND, "does not have this file", HINT_LAYOUT},
    {407, 407, REPLY_REFUSED, "requires a login", HINT_PROXY_LOGIN},
    {408, 408, REPLY_RETRYABLE, "timed out waiting for the request", HINT_LATER},
    {429, 429, REPLY_BUSY, "is busy", HINT_LATER},
    {503, 503, REPLY_BUSY, "is busy", HINT_LATER},
    {511, 511, REPLY_REFUSED, "requires a login", HINT_BROWSER},
    {500, 599, REPLY_RETRYABLE, "reported a server error", HINT_LATER},
    {400, 499, REPLY_REFUSED, "rejected the request", HINT_OTHER_SOURCE},
    {0, STATUS_MAX, REPLY_REFUSED, "did not send the whole file", HINT_CURLRC},
};

/* The error codes are listed in curl(1), "EXIT CODES". */
static const struct failure_cause curl_error_causes[] = {
    {1, 1, REPLY_REFUSED, "the site redirects to a non-HTTPS address",
     HINT_BROWSER "; otherwise, run " HINT_OTHER_SOURCE},
    {3, 3, REPLY_REFUSED, NULL, HINT_OTHER_SOURCE}, /* malformed URL */
    {5, 7, REPLY_UNREACHABLE, NULL, HINT_PROXY},    /* cannot resolve or reach proxy or site */
    {23, 23, REPLY_WRITE_FAILED, NULL, ""},
    {28, 28, REPLY_UNREACHABLE, NULL, HINT_PROXY},    /* timeout */
    {35, 35, REPLY_RETRYABLE, NULL, HINT_PROXY},      /* the TLS handshake failed */
    {47, 47, REPLY_REFUSED, NULL, HINT_BROWSER},      /* too many redirects */
    {58, 58, REPLY_REFUSED, NULL, HINT_CURLRC},       /* bad client certificate */
    {60, 60, REPLY_REFUSED, NULL, HINT_CERTIFICATE},  /* the site's certificate is not trusted */
    {63, 63, REPLY_REFUSED, NULL, HINT_OTHER_SOURCE}, /* the file is too large */
    {77, 77, REPLY_REFUSED, NULL, HINT_CERTIFICATE},  /* the CA bundle cannot be read */
    {0, STATUS_MAX, REPLY_RETRYABLE, NULL, HINT_LATER},
};

/* ---- parsing --------------------------------------------------------------------------------- */

/* Retry-After contains either seconds or a date (RFC 9110, 10.2.3). */
static int64_t parse_retry_after(struct slice value, int64_t now_s)
{
    uint32_t pause_s = 0;
    int64_t at_s = 0;
    if (text_parse_u32(value, UINT32_MAX, &pause_s))
        return pause_s;
    return text_parse_http_date(value, now_s, &at_s) && at_s > now_s ? at_s - now_s : 0;
}

static void parse_header_field(struct reply_head *h, struct slice name, struct slice value,
                               int64_t now_s)
{
    if (slice_equal_nocase(name, SLICE("Content-Length"))) {
        h->has_length = text_parse_u64(value, INT64_MAX, &h->length_bytes);
    } else if (slice_equal_nocase(name, SLICE("Transfer-Encoding"))) {
        h->is_framed = slice_equal_nocase(value, SLICE("chunked"));
    } else if (slice_equal_nocase(name, SLICE("Retry-After"))) {
        h->retry_after_s = parse_retry_after(value, now_s);
    } else if (slice_equal_nocase(name, SLICE("Content-Encoding")) && value.n > 0 &&
               !slice_equal_nocase(value, SLICE("identity"))) {
        const bool is_gzip = h->coding == REPLY_PLAIN && slice_equal_nocase(value, SLICE("gzip"));
        h->coding = is_gzip ? REPLY_GZIP : REPLY_OTHER_CODING;
    }
}

bool curl_reply_parse_line(struct curl_reply *r, struct slice line, int64_t now_s)
{
    struct slice rest = line;
    if (slice_strip_prefix(&rest, SLICE("=")))
        return text_parse_u32(slice_split(rest, ' ', &rest), STATUS_MAX, &r->http_status) &&
               text_parse_u32(rest, STATUS_MAX, &r->proxy_status);
    if (slice_strip_prefix(&rest, CURL_ERROR_PREFIX)) {
        if (text_parse_u32(slice_split(rest, ')', &rest), STATUS_MAX, &r->curl_error))
            (void)text_sanitise(r->error_message, sizeof r->error_message, line);
    } else if (slice_starts_with(line, SLICE("curl: ")) && r->error_message[0] == '\0') {
        (void)text_sanitise(r->error_message, sizeof r->error_message, line);
    } else if (slice_starts_with(line, SLICE("HTTP/"))) {
        r->head = (struct reply_head){0};
        r->head.is_framed = !slice_starts_with(line, SLICE("HTTP/1"));
    } else {
        const struct slice name = slice_split(line, ':', &rest);
        if (rest.p != NULL)
            parse_header_field(&r->head, name, slice_trim(rest), now_s);
    }
    return false;
}

/* ---- classifying ----------------------------------------------------------------------------- */

static const struct failure_cause *find_cause(const struct failure_cause *row, uint32_t number)
{
    while (number < row->first_code || number > row->last_code)
        row++;
    return row;
}

static struct reply_outcome classify_http_status(const struct curl_reply *r, const char *sender,
                                                 uint32_t status)
{
    const struct failure_cause *cause = find_cause(http_status_causes, status);
    struct reply_outcome v = {.kind = cause->kind, .hint = cause->hint};
    (void)snprintf(v.why, sizeof v.why, "the %s %s (HTTP %u)", sender, cause->why, status);
    if (r->head.retry_after_s > 0 && v.kind != REPLY_NOT_FOUND)
        v.kind = REPLY_BUSY;
    return v;
}

static struct reply_outcome classify_curl_error(const struct curl_reply *r)
{
    const struct failure_cause *cause = find_cause(curl_error_causes, r->curl_error);
    struct reply_outcome v = {.kind = cause->kind, .hint = cause->hint};
    /* curl quotes a proxy address that it cannot parse, including the password. */
    const struct shell_word message = hide_password(r->error_message);
    (void)snprintf(v.why, sizeof v.why, "%.*s", (int)sizeof r->error_message,
                   cause->why != NULL ? cause->why : message.text);
    if (strcmp(message.text, r->error_message) != 0)
        v.hint = HINT_ENCODING;
    if (v.kind == REPLY_UNREACHABLE && r->http_status != 0)
        v.kind = REPLY_RETRYABLE;
    return v;
}

struct reply_outcome curl_reply_classify(const struct curl_reply *r, int64_t size_bytes)
{
    const struct reply_head *h = &r->head;
    if (r->http_status >= 400)
        return classify_http_status(r, "site", r->http_status);
    if (r->proxy_status >= 400 && r->curl_error != 0)
        return classify_http_status(r, "proxy", r->proxy_status);
    if (r->curl_error != 0)
        return classify_curl_error(r);
    if (r->http_status != 200)
        return classify_http_status(r, "site", r->http_status);
    if (size_bytes < 0)
        return (struct reply_outcome){REPLY_REFUSED, "curl did not write a file", HINT_CURLRC};
    if (h->has_length && h->length_bytes != (uint64_t)size_bytes)
        return (struct reply_outcome){REPLY_RETRYABLE, "the download is incomplete", HINT_LATER};
    if (h->coding == REPLY_OTHER_CODING)
        return (struct reply_outcome){REPLY_REFUSED,
                                      "the response uses an encoding other than the requested gzip",
                                      HINT_CURLRC};
    if (!h->has_length && !h->is_framed && h->coding == REPLY_PLAIN)
        return (struct reply_outcome){REPLY_UNDELIMITED,
                                      "cannot verify that the download is complete", HINT_LATER};
    return (struct reply_outcome){REPLY_COMPLETE, "", ""};
}
