/*
 * Text as people type it or paste it from a page, where blanks, dashes and quotes are of many
 * kinds. Pure.
 */
#ifndef P2PDI_BASE_USER_TEXT_H
#define P2PDI_BASE_USER_TEXT_H

#include "p2pdi/common/base/text.h"

#include <string.h>

#define USER_TEXT_BLANKS " \t\r\n\v\f"
#define TYPED_QUOTES "\"'`"

/* Does the work of user_text_char for a character that is not ASCII. */
char user_text_char_of_many(struct slice s, size_t *len);
/*
 * The ASCII character that stands for the one at the front of s (s.n > 0): ' ' for every blank, '-'
 * for every dash, '~' for an ellipsis, a quote for every quote, and '8' for a full-width 8. It is
 * 0x7f for all others, never 0. *len gets the bytes that it takes.
 */
static inline char user_text_char(struct slice s, size_t *len)
{
    *len = 1;
    if (*s.p > 0 && *s.p <= 0x7e)
        return *s.p;
    return user_text_char_of_many(s, len);
}
/* Skips the characters of that set at the front. Returns how many there were. */
size_t user_text_skip(struct slice *s, const char *set);
/* Leaves out the blanks at both ends. */
struct slice user_text_trim(struct slice s);
/* Takes the next word, without the blanks, commas, semicolons and quotes around it. Empty at the end. */
struct slice user_text_word(struct slice *rest);
/* Skips a text at the front, in upper or lower case, unless a letter follows. */
bool user_text_take(struct slice *s, const char *text);
/* Is it that word, in upper or lower case? */
bool user_text_is(struct slice word, const char *text);

/* Returns the ASCII letter for U+00C0 to U+017F, in lower case; ' ' for a sign, 0 for all others. */
char user_text_latin_letter(uint32_t cp);
/*
 * Returns the text with ASCII letters in place of Latin ones with accents. The result is in `room` and
 * ends with NUL. It is the text itself, if that is all ASCII or does not fit.
 */
#define USER_TEXT_PLAIN_SIZE 1024
struct slice user_text_unaccent(struct slice text, char room[USER_TEXT_PLAIN_SIZE]);

#endif
