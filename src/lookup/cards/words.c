/* Splits text into words, and folds them to lower case without accents. Pure. */
#include "p2pdi/lookup/cards/words.h"

#include "p2pdi/common/base/user_text.h"

#include <string.h>

#define BLOCK 32

/* Folds one non-ASCII character. Returns the bytes written, or 0 if it is not part of a word. */
static size_t fold_non_ascii(struct slice s, char *out, size_t *consumed)
{
    uint32_t cp = 0;
    *consumed = text_utf8_next(s, &cp);
    const char letter = user_text_latin_to_ascii(cp);
    if (letter != '\0') {
        *out = letter;
        return *out != ' ' ? 1 : 0;
    }
    bool is_symbol = cp < 0xC0 || (cp >= 0x2000 && cp < 0x3040) || (cp >= 0xFE00 && cp < 0x10000);
    if (!is_symbol)
        memcpy(out, s.p, *consumed);
    return is_symbol ? 0 : *consumed;
}

static inline uint8_t is_word_byte(unsigned c)
{
    return ((uint8_t)((c | 0x20) - 'a') < 26) | ((uint8_t)(c - '0') < 10);
}

size_t words_next(struct slice *rest, char *out, const char **begin)
{
    const char *p = rest->p, *end = p + rest->n;
    size_t len = 0;
    for (size_t consumed = 1; p < end; p += consumed) {
        unsigned c = (unsigned char)*p;
        size_t n = is_word_byte(c);
        consumed = 1;
        if (c < 0x80)
            out[len] = (char)(c | 0x20); /* to lower case; digits have that bit already */
        else
            n = fold_non_ascii((struct slice){p, (size_t)(end - p)}, out + len, &consumed);
        if (n == 0 && len > 0)
            break;
        if (len == 0)
            *begin = p;
        len += n;
    }
    *rest = (struct slice){p, (size_t)(end - p)};
    return len;
}

/* Returns 1 if a word begins at p[i], else 0, so that the caller can count without a branch. */
static inline uint8_t count_word_start(const uint8_t *p, size_t i)
{
    return is_word_byte(p[i]) > is_word_byte(p[i - 1]);
}

/*
 * Every byte of a library passes through this loop. It uses fixed-length blocks and no branches, so
 * that compilers vectorise it.
 */
bool words_count_ascii(struct slice text, uint32_t *count)
{
    const uint8_t *p = (const uint8_t *)text.p;
    uint8_t all = text.n > 0 ? p[0] : 0;
    uint32_t words = is_word_byte(all);
    size_t i = 1;
    for (; i + BLOCK <= text.n; i += BLOCK) {
        uint8_t begun = 0;
        for (size_t k = 0; k < BLOCK; k++) {
            all |= p[i + k];
            begun += count_word_start(p, i + k);
        }
        words += begun;
    }
    for (; i < text.n; i++) {
        all |= p[i];
        words += count_word_start(p, i);
    }
    if (all >= 0x80)
        return false;
    *count += words;
    return true;
}

/* The loop does not branch on word boundaries, which are hard to predict. */
size_t words_fold(struct slice text, char *out, uint32_t *count)
{
    size_t len = 0, consumed = 1;
    uint32_t words = 0, was_word = 0;
    for (size_t i = 0; i < text.n; i++) {
        unsigned c = (unsigned char)text.p[i];
        uint32_t is_word = is_word_byte(c);
        out[len] = (char)((c & -is_word) | 0x20); /* lower case, or a space */
        if (c >= 0x80) {
            size_t n = fold_non_ascii((struct slice){text.p + i, text.n - i}, out + len, &consumed);
            is_word = n > 0;
            len += n - is_word;
            i += consumed - 1;
        }
        len += is_word | was_word;
        words += is_word & ~was_word;
        was_word = is_word;
    }
    if (was_word)
        out[len++] = ' ';
    *count += words;
    return len;
}
