/*
 * Helpers for the text parsers: scanning words, RFC numbers and section numbers, and joining lines.
 * Pure.
 */
#include "p2pdi/rfc/text/scan_helpers.h"

#include "p2pdi/common/base/minmax.h"

#include <string.h>

#define RFC_DIGITS_MAX 6

size_t scan_word(const char *s, const char *words)
{
    for (;;) {
        size_t n = 0;

        while (s[n] != '\0' && words[n] != '|' && text_lower(s[n]) == text_lower(words[n]))
            n++;
        if (words[n] == '|' || words[n] == '\0')
            return n;
        words = strchr(words + n, '|');
        if (words == NULL)
            return 0;
        words++;
    }
}

bool contains_word(const char *s, const char *words)
{
    while (*s != '\0' && scan_word(s, words) == 0)
        s++;
    return *s != '\0';
}

static size_t count_digits(const char *s)
{
    size_t n = 0;

    while (text_is_digit(s[n]))
        n++;
    return n;
}

size_t scan_rfc_number(const char *s, uint32_t *rfc)
{
    size_t n = count_digits(s);

    if (n > RFC_DIGITS_MAX || !text_parse_u32((struct slice){s, n}, UINT32_MAX, rfc))
        return 0;
    return *rfc > 0 ? n : 0;
}

size_t scan_rfc(const char *s, uint32_t *rfc)
{
    if (strncmp(s, "RFC", 3) != 0)
        return 0;

    size_t n = 3 + scan_word(s + 3, " # | #|# |#|- | |-|\xc2\xa0"),
           digits = scan_rfc_number(s + n, rfc);

    return digits > 0 ? n + digits : 0;
}

size_t scan_section(const char *s, char out[RFC_SECTION_SIZE])
{
    size_t n = count_digits(s), digits;

    if (n == 0 && is_upper(*s))
        n = DI_MAX(strspn(s, "IVX"), 1);
    if (n == 0 || (text_is_digit(*s) && n > 3))
        return 0;
    if (is_upper(*s) && s[n] == '-' && text_is_digit(s[n + 1]))
        n += 1 + count_digits(s + n + 1);
    while (s[n] == '.' && (digits = count_digits(s + n + 1)) > 0)
        n += 1 + digits;
    if (n >= RFC_SECTION_SIZE || is_alnum(s[n]))
        return 0;
    memcpy(out, s, n);
    out[n] = '\0';
    return n;
}

bool rfc_line_joins_next(const struct rfc_line *l)
{
    const char *end = l->text + l->len, *word = strrchr(l->text, ' ');

    word = word == NULL ? l->text : word + 1;
    return end - word > 1 &&
           ((end[-1] == '-' && end[-2] != '-') || end[-1] == '/' ||
            (*word == '<' && strstr(word, "://") != NULL && strchr(word, '>') == NULL));
}

void join_lines(const struct rfc_text *t, size_t line, size_t end, char *out, size_t size)
{
    size_t n = 0;

    for (; line < end; line++) {
        const struct rfc_line *l = &t->lines[line];
        bool needs_space = n > 0 && (out[n - 1] != '-' || (n > 1 && out[n - 2] == ' '));

        for (const char *s = line_after_indent(l); s < l->text + l->len; s++) {
            if (*s == ' ') {
                needs_space = true;
                continue;
            }
            /* Stop before a UTF-8 character that might not fit, so that it is never split. */
            if ((*s & 0xc0) != 0x80 && n + 6 > size) {
                out[n] = '\0';
                return;
            }
            if (needs_space)
                out[n++] = ' ';
            needs_space = false;
            out[n++] = *s;
        }
    }
    out[n] = '\0';
}

bool is_toc_entry(const struct rfc_line *l)
{
    const char *s = line_after_indent(l), *end = l->text + l->len, *page = end;

    while (page > s && (text_is_digit(page[-1]) || strchr("ivx", page[-1]) != NULL))
        page--;
    if (page == end || end - page > (text_is_digit(*page) ? 3 : 5) || page - s < 4)
        return false;
    return scan_word(page - 3, "...|.. | ..|. .| . ") > 0 ||
           (text_is_digit(*page) && scan_word(page - 3, "   |.  ") > 0);
}

#define SCAN_BLOCK_BYTES                                                                           \
    16 /* bytes per step; compilers vectorise a branchless loop of fixed length */

static inline uint8_t starts_with_letters(const char *s, char a, char b, char c)
{
    return (uint8_t)(((char)(s[0] | 0x20) == a) & ((char)(s[1] | 0x20) == b) &
                     ((char)(s[2] | 0x20) == c));
}

static inline uint8_t may_start_link(const char *s)
{
    return (uint8_t)((*s == '[') | starts_with_letters(s, 'r', 'f', 'c') |
                     starts_with_letters(s, 's', 'e', 'c') | starts_with_letters(s, 'a', 'p', 'p') |
                     starts_with_letters(s, 'c', 'h', 'a') | starts_with_letters(s, 'f', 'i', 'g') |
                     starts_with_letters(s, 't', 'a', 'b'));
}

/* This is a hot loop: it runs over every byte of the RFC. */
const char *scan_link_start(const char *s, const char *end)
{
    for (; end - s > SCAN_BLOCK_BYTES; s += SCAN_BLOCK_BYTES) {
        uint8_t any = 0;

        for (size_t i = 0; i < SCAN_BLOCK_BYTES; i++)
            any |= may_start_link(s + i);
        if (any)
            break;
    }
    while (end - s >= 2 && !may_start_link(s))
        s++;
    return end - s >= 2 ? s : end; /* a link is at least two bytes long */
}
