/* Writes markup with escaped arguments, and the skeleton of a page. Pure. */
#include "p2pdi/common/html/html.h"

#include <assert.h>
#include <string.h>

#define FILE_POLICY "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'"

static const char *const entities[128] = {
    ['&'] = "&amp;", ['<'] = "&lt;", ['>'] = "&gt;", ['"'] = "&quot;", ['\''] = "&#39;",
};

static bool is_safe_ascii(char c)
{
    return (c >= ' ' && c <= '~' && entities[(uint8_t)c] == NULL) || c == '\n' || c == '\t';
}

/* Escapes or replaces the first character of `text`, if needed. Returns its length in bytes. */
static size_t write_special_char(struct buf *out, struct slice text)
{
    uint32_t cp;
    size_t taken = text_utf8_next(text, &cp);
    char clean[8];

    if (cp < 128 && entities[cp] != NULL)
        buf_append_str(out, entities[cp]);
    else if (cp == 0xfffe || cp == 0xffff) /* XML does not allow these two */
        buf_append_str(out, "\xef\xbf\xbd");
    else
        buf_append(out, clean, text_sanitise(clean, sizeof(clean), (struct slice){text.p, taken}));
    return taken;
}

void html_text(struct buf *out, struct slice text)
{
    while (text.n > 0) {
        size_t n = 0;

        while (n < text.n && is_safe_ascii(text.p[n]))
            n++;
        if (n > 0)
            buf_append(out, text.p, n);
        else
            n = write_special_char(out, text);
        text = (struct slice){text.p + n, text.n - n};
    }
}

/* Is c an unreserved character (RFC 3986, section 2.3)? */
static bool is_unreserved(char c)
{
    return (uint8_t)(text_lower(c) - 'a') < 26 || text_is_digit(c) || c == '-' || c == '.' ||
           c == '_' || c == '~';
}

void html_url_component(struct buf *out, struct slice text)
{
    for (size_t i = 0, from = 0; i < text.n; from = ++i) {
        while (i < text.n && is_unreserved(text.p[i]))
            i++;
        buf_append(out, text.p + from, i - from);
        if (i < text.n)
            buf_printf(out, "%%%02X", (uint8_t)text.p[i]);
    }
}

/* If *at begins with `conversion`, such as "%s", advances *at past it and returns true. */
static bool match_conversion(const char **at, const char *conversion)
{
    size_t n = strlen(conversion);

    if (strncmp(*at, conversion, n) != 0)
        return false;
    *at += n;
    return true;
}

void html_printf(struct buf *out, const char *markup, ...)
{
    va_list ap;

    va_start(ap, markup);
    while (*markup != '\0') {
        const char *sign = strchr(markup, '%'); /* strchr is faster than strcspn */
        size_t n = sign != NULL ? (size_t)(sign - markup) : strlen(markup);

        if (n > 0) {
            buf_append(out, markup, n);
            markup += n;
        } else if (match_conversion(&markup, "%s")) {
            html_text(out, slice_of(va_arg(ap, const char *)));
        } else if (match_conversion(&markup, "%.*s")) {
            size_t max_len = (size_t)va_arg(ap, int);
            const char *text = va_arg(ap, const char *);

            html_text(out, (struct slice){text, max_len == 0 ? 0 : strnlen(text, max_len)});
        } else if (match_conversion(&markup, "%d")) {
            buf_printf(out, "%d", va_arg(ap, int));
        } else if (match_conversion(&markup, "%u")) {
            buf_append_u64(out, va_arg(ap, unsigned));
        } else if (match_conversion(&markup, "%zu")) {
            buf_printf(out, "%zu", va_arg(ap, size_t));
        } else if (match_conversion(&markup, "%lld")) {
            buf_printf(out, "%lld", va_arg(ap, long long));
        } else if (match_conversion(&markup, "%llu")) {
            buf_printf(out, "%llu", va_arg(ap, unsigned long long));
        } else if (match_conversion(&markup, "%%")) {
            buf_append_char(out, '%');
        } else {
            assert(false); /* unsupported conversion */
            break;
        }
    }
    va_end(ap);
}

static const char *security_policy(const struct html_page *page)
{
    if (page->style_href == NULL)
        return FILE_POLICY;
    return page->has_external_forms ? HTML_POLICY_FORMS : HTML_POLICY;
}

void html_page_begin(struct buf *out, const struct html_page *page)
{
    html_printf(out,
                "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n"
                "<meta http-equiv=\"Content-Security-Policy\" content=\"%s\">\n"
                "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
                "<meta name=\"color-scheme\" content=\"light dark\">\n<title>%s</title>\n",
                security_policy(page), page->title);
    if (page->style_href != NULL)
        html_printf(out, "<link rel=\"stylesheet\" href=\"%s\">\n", page->style_href);
    else
        buf_printf(out, "<style>\n%s</style>\n", page->inline_css);
}

void html_page_begin_body(struct buf *out)
{
    html_printf(out, "</head>\n<body>\n");
}

void html_page_end(struct buf *out)
{
    html_printf(out, "</body>\n</html>\n");
}
