/* Finds URLs in a text, including those that span lines. Pure. */
#include "p2pdi/rfc/text/url.h"

#include "p2pdi/rfc/text/scan_helpers.h"

#include <string.h>

/* Returns the number of bytes at s that are valid in a URL (RFC 3986, section 2). */
static size_t url_char_count(const char *s)
{
    size_t n = 0;

    while (n < RFC_URL_SIZE &&
           (is_alnum(s[n]) || (s[n] != '\0' && strchr("-._~:/?#[]@!$&'()*+,;=%", s[n]) != NULL)))
        n++;
    return n;
}

/* Does a URL continue on the line `next`? `last` is the URL's final byte on the previous line. */
static bool url_continues(char last, bool in_brackets, const char *next)
{
    const size_t n = url_char_count(next);
    bool is_path = false;

    if (n == 0 || memmem(next, n, "://", 3) != NULL)
        return false;
    if (in_brackets)
        return next[n] == '>' || next[n] == '\0';
    for (size_t i = 0; i + 1 < n; i++)
        is_path |= strchr("/._-=", next[i]) != NULL && is_alnum(next[i + 1]);
    return last == '-' || (strchr("/?&=_", last) != NULL && is_path);
}

/* Returns the length of a URL without trailing punctuation. */
static size_t length_without_punctuation(const char *url, size_t n)
{
    while (strchr(".,;:!?'*", url[n - 1]) != NULL ||
           (url[n - 1] == ')' && memchr(url, '(', n) == NULL) ||
           (url[n - 1] == ']' && memchr(url, '[', n) == NULL))
        n--;
    return n;
}

/*
 * Parses the URL that begins at a->from in a->line. Returns false if it is too long, or is a
 * template.
 */
static bool read_url(const struct rfc_text *t, struct rfc_url *a)
{
    const struct rfc_line *l = &t->lines[a->line];
    const char *s = l->text + a->from;
    const bool in_brackets = a->from > 0 && s[-1] == '<';
    size_t len = 0, n;

    for (;; s = line_after_indent(++l)) {
        n = url_char_count(s);
        if (len + n >= RFC_URL_SIZE)
            return false;
        memcpy(a->text + len, s, n);
        len += n;
        if (s[n] != '\0' || l + 1 == t->lines + t->count ||
            !url_continues(s[n - 1], in_brackets, line_after_indent(l + 1)))
            break;
    }

    const size_t cut = s[n] == '>' ? 0 : len - length_without_punctuation(a->text, len);

    a->text[len - cut] = '\0';
    a->last_line = (size_t)(l - t->lines);
    a->to = (size_t)(s - l->text) + n - cut;

    const bool is_unclosed = in_brackets && s[n] == '\0';
    const bool is_template = s[n] == '{' || s[n] == '\\' || (s[n] == '<' && s[n + 1] != '/');

    return cut < n && !is_unclosed && !is_template;
}

bool rfc_url_find(const struct rfc_text *t, size_t line, size_t from, struct rfc_url *out)
{
    const char *text = t->lines[line].text;

    for (const char *s = text + from; (s = strchr(s, ':')) != NULL; s++) {
        const char *scheme = s;

        if (strncmp(s, "://", 3) != 0)
            continue;
        while (scheme > text + from && is_alnum(scheme[-1]))
            scheme--;

        struct rfc_url a = {.line = line, .from = (size_t)(scheme - text)};

        if (scan_word(scheme, "http:|https:") > 0 && (is_alnum(s[3]) || s[3] == '[') &&
            read_url(t, &a)) {
            *out = a;
            return true;
        }
        s += url_char_count(s) - 1;
    }
    return false;
}
