/* Parses characters and words in user input. Pure. */
#include "p2pdi/common/base/user_text.h"

#include "p2pdi/common/base/array.h"

#include <string.h>
#include <utf8proc.h>

#define OTHER '\x7f'
#define SEPARATORS USER_TEXT_SPACES ",;"

/* Returns the ASCII equivalent of a typographic or full-width character, or OTHER. */
static char to_ascii(uint32_t cp)
{
    static const struct {
        uint32_t first, last;
        char ascii;
    } kinds[] = {
        {0x85, 0x85, ' '},     {0xa0, 0xa0, ' '},     {0xab, 0xab, '"'},      {0xbb, 0xbb, '"'},
        {0x2000, 0x200f, ' '}, {0x2010, 0x2015, '-'}, {0x2018, 0x201b, '\''}, {0x201c, 0x201f, '"'},
        {0x2026, 0x2026, '~'}, {0x2028, 0x202f, ' '}, {0x2039, 0x203a, '"'},  {0x205f, 0x206f, ' '},
        {0x2212, 0x2212, '-'}, {0x3000, 0x3000, ' '}, {0x3001, 0x3001, ','},  {0x300c, 0x300f, '"'},
        {0x301c, 0x301c, '-'}, {0xfe58, 0xfe58, '-'}, {0xfe63, 0xfe63, '-'},  {0xfeff, 0xfeff, ' '},
    };

    if (cp >= 0xff01 && cp <= 0xff5e) /* full-width forms of ASCII */
        return (char)(cp - 0xff01 + '!');
    for (size_t i = 0; i < ARRAY_COUNT(kinds); i++)
        if (cp >= kinds[i].first && cp <= kinds[i].last)
            return kinds[i].ascii;
    return OTHER;
}

char user_text_peek_multibyte(struct slice s, size_t *len)
{
    uint32_t cp = 0;

    *len = text_utf8_next(s, &cp);
    return to_ascii(cp);
}

static void advance_slice(struct slice *s, size_t len)
{
    s->p += len;
    s->n -= len;
}

size_t user_text_skip(struct slice *s, const char *set)
{
    size_t count = 0, len = 0;

    for (; s->n > 0 && strchr(set, user_text_peek_ascii(*s, &len)) != NULL; count++)
        advance_slice(s, len);
    return count;
}

struct slice user_text_trim(struct slice s)
{
    size_t len = 0, n = 0;

    user_text_skip(&s, USER_TEXT_SPACES);
    for (size_t at = 0; at < s.n; at += len)
        if (strchr(USER_TEXT_SPACES,
                   user_text_peek_ascii((struct slice){s.p + at, s.n - at}, &len)) == NULL)
            n = at + len;
    return (struct slice){s.p, n};
}

struct slice user_text_next_word(struct slice *rest)
{
    size_t len = 0, n = 0;

    user_text_skip(rest, SEPARATORS USER_TEXT_QUOTES);
    struct slice word = {rest->p, 0};
    while (rest->n > 0) {
        char c = user_text_peek_ascii(*rest, &len);
        if (strchr(SEPARATORS, c) != NULL)
            break;
        n += len;
        if (strchr(USER_TEXT_QUOTES, c) == NULL) /* trailing quotes do not belong to the word */
            word.n = n;
        advance_slice(rest, len);
    }
    return word;
}

bool user_text_consume(struct slice *s, const char *text)
{
    struct slice at = *s;
    size_t len = 0;

    for (; *text != '\0'; text++) {
        if (at.n == 0 || text_lower(user_text_peek_ascii(at, &len)) != text_lower(*text))
            return false;
        advance_slice(&at, len);
    }
    char next = ' ';
    if (at.n > 0)
        next = text_lower(user_text_peek_ascii(at, &len));
    if (next == OTHER || (next >= 'a' && next <= 'z'))
        return false;
    *s = at;
    return true;
}

bool user_text_equals(struct slice word, const char *text)
{
    return user_text_consume(&word, text) && word.n == 0;
}

/* ---- accents --------------------------------------------------------------------------------- */

/* U+00C0 to U+017F without their accents. */
static const char latin[] = "aaaaaaaceeeeiiiidnooooo ouuuuytsaaaaaaaceeeeiiiidnooooo ouuuuyty"
                            "aaaaaaccccccccddddeeeeeeeeeegggggggghhhhiiiiiiiiiiiijjkkklllllll"
                            "lllnnnnnnnnnoooooooorrrrrrssssssssttttttuuuuuuuuuuuuwwyyyzzzzzzs";
static_assert(sizeof latin == 0x180 - 0xC0 + 1, "the table must have one letter per character");

char user_text_latin_to_ascii(uint32_t cp)
{
    if (cp < 0xC0 || cp >= 0x180)
        return '\0';
    return latin[cp - 0xC0];
}

/*
 * Overwrites a letter or digit of `size` bytes with its compatibility decomposition, if that is
 * ASCII and fits. Returns the new size. The range of `latin` is left to that table.
 */
static size_t decompose_to_ascii(uint32_t cp, utf8proc_option_t options, char *bytes, size_t size)
{
    const utf8proc_category_t category = utf8proc_category((int32_t)cp);
    int32_t parts[4];

    if (cp < 0x180 || (category != UTF8PROC_CATEGORY_LU && category != UTF8PROC_CATEGORY_LL &&
                       category != UTF8PROC_CATEGORY_ND))
        return size;
    const utf8proc_ssize_t count = utf8proc_decompose_char(
        (int32_t)cp, parts, 4, UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | options, NULL);
    if (count <= 0 || (size_t)count > size)
        return size;
    for (int i = 0; i < count; i++)
        if (parts[i] >= 0x80)
            return size;
    for (int i = 0; i < count; i++)
        bytes[i] = (char)parts[i];
    return (size_t)count;
}

void user_text_split_ligatures(char *text)
{
    size_t len = 0;

    for (struct slice rest = slice_of(text); rest.n > 0;) {
        uint32_t cp = 0;
        const size_t taken = text_utf8_next(rest, &cp);

        memmove(text + len, rest.p, taken);
        len += decompose_to_ascii(cp, 0, text + len, taken);
        rest = slice_after(rest, taken);
    }
    text[len] = '\0';
}

/* Characters that need two ASCII letters or none. No replacement is longer than the character. */
static const struct {
    uint32_t first, last;
    const char *ascii;
} spellings[] = {
    {0xC6, 0xC6, "ae"}, {0xE6, 0xE6, "ae"},   {0xDE, 0xDE, "th"},   {0xFE, 0xFE, "th"},
    {0xDF, 0xDF, "ss"}, {0x132, 0x133, "ij"}, {0x152, 0x153, "oe"}, {0x300, 0x36F, ""},
};

/* Writes the character c, whose code point is cp, without its accent. Returns the bytes written. */
static size_t write_unaccented(struct slice c, uint32_t cp, char *out)
{
    const char letter = user_text_latin_to_ascii(cp);
    struct slice plain = c;

    if (letter != '\0' && letter != ' ')
        plain = (struct slice){&letter, 1};
    for (size_t i = 0; cp >= 0x80 && i < ARRAY_COUNT(spellings); i++)
        if (cp >= spellings[i].first && cp <= spellings[i].last)
            plain = slice_of(spellings[i].ascii);
    memcpy(out, plain.p, plain.n);
    return decompose_to_ascii(cp, UTF8PROC_STRIPMARK, out, plain.n);
}

struct slice user_text_unaccent(struct slice text, char buffer[USER_TEXT_PLAIN_SIZE])
{
    size_t ascii = 0, len = 0;

    while (ascii < text.n && (unsigned char)text.p[ascii] < 0x80)
        ascii++;
    if (ascii == text.n || text.n >= USER_TEXT_PLAIN_SIZE)
        return text;
    while (text.n > 0) {
        uint32_t cp = 0;
        const size_t taken = text_utf8_next(text, &cp);

        len += write_unaccented((struct slice){text.p, taken}, cp, buffer + len);
        text = slice_after(text, taken);
    }
    buffer[len] = '\0';
    return (struct slice){buffer, len};
}
