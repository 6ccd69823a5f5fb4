/* Parses typed or pasted text, which may contain many kinds of spaces, dashes and quotes. Pure. */
#ifndef P2PDI_BASE_USER_TEXT_H
#define P2PDI_BASE_USER_TEXT_H

#include "p2pdi/common/base/text.h"

#include <string.h>

#define USER_TEXT_SPACES " \t\r\n\v\f"
#define USER_TEXT_QUOTES "\"'`"

/* The slow path of user_text_peek_ascii, for non-ASCII characters. */
char user_text_peek_multibyte(struct slice s, size_t *len);
/*
 * Returns the ASCII equivalent of the first character of s (s.n > 0): ' ' for any space, '-' for
 * any dash, '~' for an ellipsis, a quote for any quote, and '8' for a full-width 8. Returns 0x7f
 * for all others, never 0. *len receives the character's length in bytes.
 */
static inline char user_text_peek_ascii(struct slice s, size_t *len)
{
    *len = 1;
    if (*s.p > 0 && *s.p <= 0x7e)
        return *s.p;
    return user_text_peek_multibyte(s, len);
}
/* Skips leading characters that are in the set. Returns how many were skipped. */
size_t user_text_skip(struct slice *s, const char *set);
/* Strips whitespace from both ends. */
struct slice user_text_trim(struct slice s);
/*
 * Consumes the next word, dropping the spaces, commas, semicolons and quotes around it. Returns an
 * empty slice at the end.
 */
struct slice user_text_next_word(struct slice *rest);
/* Consumes `text` from the front of *s, ignoring case, unless a letter follows it. */
bool user_text_consume(struct slice *s, const char *text);
/* Does `word` equal `text`, ignoring case? */
bool user_text_equals(struct slice word, const char *text);

/* Replaces ligatures, and full-width or mathematical letters and digits, with ASCII, in place. */
void user_text_split_ligatures(char *text);
/* Maps U+00C0 to U+017F to a lower-case ASCII letter, or ' ' for a symbol. Returns 0 for others. */
char user_text_latin_to_ascii(uint32_t cp);
/*
 * Replaces accented Latin letters with ASCII letters, writing the NUL-terminated result to
 * `buffer`. Returns the text itself if it is all ASCII or does not fit.
 */
#define USER_TEXT_PLAIN_SIZE 1024
struct slice user_text_unaccent(struct slice text, char buffer[USER_TEXT_PLAIN_SIZE]);

#endif
