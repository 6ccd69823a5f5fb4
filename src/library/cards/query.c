/* Words of texts and of queries. Pure. */
#include "p2pdi/library/cards/query.h"

#include "p2pdi/common/base/typed.h"
#include "p2pdi/common/rfc/rfc_facts.h"

#include <stdio.h>
#include <string.h>

#define BLOCK 32
#define PREFIX_MIN 2 /* a shorter one would match most words of the library */

/* U+00C0 to U+017F without their accents. */
static const char latin[] = "aaaaaaaceeeeiiiidnooooo ouuuuytsaaaaaaaceeeeiiiidnooooo ouuuuyty"
                            "aaaaaaccccccccddddeeeeeeeeeegggggggghhhhiiiiiiiiiiiijjkkklllllll"
                            "lllnnnnnnnnnoooooooorrrrrrssssssssttttttuuuuuuuuuuuuwwyyyzzzzzzs";
_Static_assert(sizeof latin == 0x180 - 0xC0 + 1, "a letter for each character");

/* Folds one character that is not ASCII. Returns the bytes written; 0: it is no part of a word. */
static size_t fold_wide(struct slice s, char *out, size_t *taken)
{
    uint32_t cp = 0;
    *taken = text_utf8_next(s, &cp);
    if (cp >= 0xC0 && cp < 0x180) {
        *out = latin[cp - 0xC0];
        return *out != ' ';
    }
    bool is_sign = cp < 0xC0 || (cp >= 0x2000 && cp < 0x3040) || (cp >= 0xFE00 && cp < 0x10000);
    if (!is_sign)
        memcpy(out, s.p, *taken);
    return is_sign ? 0 : *taken;
}

static inline uint8_t is_word_byte(unsigned c)
{
    return ((uint8_t)((c | 0x20) - 'a') < 26) | ((uint8_t)(c - '0') < 10);
}

/* Folds the next word into out, and tells where it stood. Returns 0 at the end of the text. */
static inline size_t next_word(struct slice *rest, char *out, const char **begin)
{
    const char *p = rest->p, *end = p + rest->n;
    size_t len = 0;
    for (size_t taken = 1; p < end; p += taken) {
        unsigned c = (unsigned char)*p;
        size_t n = is_word_byte(c);
        taken = 1;
        if (c < 0x80)
            out[len] = (char)(c | 0x20); /* digits have that bit */
        else
            n = fold_wide((struct slice){p, (size_t)(end - p)}, out + len, &taken);
        if (n == 0 && len > 0)
            break;
        if (len == 0)
            *begin = p;
        len += n;
    }
    *rest = (struct slice){p, (size_t)(end - p)};
    return len;
}

/* All bytes of a library pass this loop. Compilers give a block of fixed length to the vector unit. */
bool query_count_ascii(struct slice text, uint32_t *count)
{
    const uint8_t *p = (const uint8_t *)text.p;
    uint8_t all = text.n > 0 ? p[0] : 0;
    uint32_t words = is_word_byte(all);
    size_t i = 1;
    for (; i + BLOCK <= text.n; i += BLOCK) {
        uint8_t begun = 0;
        for (size_t k = 0; k < BLOCK; k++) {
            all |= p[i + k];
            begun += (uint8_t)(is_word_byte(p[i + k]) > is_word_byte(p[i + k - 1]));
        }
        words += begun;
    }
    for (; i < text.n; i++) {
        all |= p[i];
        words += is_word_byte(p[i]) > is_word_byte(p[i - 1]);
    }
    *count += all < 0x80 ? words : 0;
    return all < 0x80;
}

/* The loop has no branch on where words end: those are hard to predict. */
size_t query_fold(struct slice text, char *out, uint32_t *count)
{
    size_t len = 0, taken = 1;
    uint32_t words = 0, was_word = 0;
    for (size_t i = 0; i < text.n; i++) {
        unsigned c = (unsigned char)text.p[i];
        uint32_t is_word = is_word_byte(c);
        out[len] = (char)((c & -is_word) | 0x20); /* in lower case, or a blank */
        if (c >= 0x80) {
            size_t n = fold_wide((struct slice){text.p + i, text.n - i}, out + len, &taken);
            is_word = n > 0;
            len += n - is_word;
            i += taken - 1;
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

/* Returns false if the text has no word. */
static bool make_term(struct slice text, struct query_term *t)
{
    uint32_t words = 0;
    size_t len = query_fold(text, t->words, &words);
    t->words[len > 0 ? len - 1 : 0] = '\0';
    const char *blank = strrchr(t->words, ' ');
    text = slice_trim(text);
    t->is_prefix = len > 0 && text.p[text.n - 1] == '*' &&
                   strlen(blank == NULL ? t->words : blank + 1) >= PREFIX_MIN;
    return len > 0;
}

static bool is_filler(const struct query_term *t)
{
    static const char fillers[] = " a an and are as at be by do does for from how in is it of on or"
                                  " that the to what when which with ";
    char word[QUERY_BYTES_MAX + 3];
    (void)snprintf(word, sizeof word, " %s ", t->words);
    return !t->is_quoted && !t->is_prefix && strchr(t->words, ' ') == NULL &&
           strstr(fillers, word) != NULL;
}

/* Takes what stands in quotes, or else up to the next blank. A quote that stays open ends at the end. */
static struct slice take_piece(struct slice *rest, bool *is_quoted)
{
    size_t len = 0;
    (void)typed_skip(rest, TYPED_BLANKS);
    *is_quoted = rest->n > 0 && typed_char(*rest, &len) == '"';
    if (*is_quoted)
        *rest = (struct slice){rest->p + len, rest->n - len};
    struct slice piece = {rest->p, 0};
    while (rest->n > 0) {
        char c = typed_char(*rest, &len);
        *rest = (struct slice){rest->p + len, rest->n - len};
        if (*is_quoted ? c == '"' : c == ' ')
            break;
        piece.n += len;
    }
    return piece;
}

static void take_terms(struct slice rest, bool with_fillers, struct search_query *q)
{
    while (rest.n > 0 && q->count < QUERY_TERMS_MAX) {
        struct query_term *t = &q->terms[q->count];
        if (make_term(take_piece(&rest, &t->is_quoted), t) && (with_fillers || !is_filler(t))) {
            q->has_quotes |= t->is_quoted;
            q->count++;
        }
    }
}

enum di_err query_parse(struct slice typed, struct search_query *out)
{
    memset(out, 0, sizeof *out);
    if (typed.n > QUERY_BYTES_MAX)
        return DI_LIMIT;
    char clean[3 * QUERY_BYTES_MAX + 1];
    if (text_clean(clean, sizeof clean, typed) > QUERY_BYTES_MAX)
        return DI_LIMIT;
    memcpy(out->typed, clean, strlen(clean));
    typed = slice_of(out->typed);
    take_terms(typed, false, out);
    if (out->count == 0)
        take_terms(typed, true, out);
    (void)make_term(typed, &out->whole);
    const char *number = out->whole.words + (strncmp(out->whole.words, "rfc", 3) == 0 ? 3 : 0);
    if (out->has_quotes || out->whole.is_prefix ||
        !text_parse_u32(slice_trim(slice_of(number)), RFC_NUMBER_MAX, &out->rfc))
        out->rfc = 0;
    return DI_OK;
}

bool query_loosen(const struct search_query *q, struct search_query *out)
{
    bool has_joined = false;
    for (size_t i = 0; i < q->count; i++)
        has_joined |= strchr(q->terms[i].words, ' ') != NULL;
    if (!has_joined || q->has_quotes || query_parse(slice_of(q->whole.words), out) != DI_OK)
        return false;
    out->terms[out->count - 1].is_prefix = q->whole.is_prefix;
    return true;
}

/* Does the text begin with the term? Then *text is moved behind it. */
static bool take_term(const struct query_term *t, struct slice *text)
{
    struct slice wanted = slice_of(t->words), rest = *text;
    while (wanted.p != NULL) {
        struct slice word = slice_split(wanted, ' ', &wanted);
        struct slice near = {rest.p, rest.n < QUERY_BYTES_MAX ? rest.n : QUERY_BYTES_MAX};
        char folded[QUERY_BYTES_MAX + 1];
        const char *begin = NULL;
        size_t len = next_word(&near, folded, &begin);
        bool may_go_on = t->is_prefix && wanted.p == NULL;
        if (len < word.n || (len > word.n && !may_go_on) || memcmp(folded, word.p, word.n) != 0)
            return false;
        rest = (struct slice){near.p, rest.n - (size_t)(near.p - rest.p)};
    }
    *text = rest;
    return true;
}

int query_find(const struct search_query *q, struct slice *rest, struct slice *found)
{
    while (rest->n > 0) {
        struct slice near = {rest->p, rest->n < QUERY_BYTES_MAX ? rest->n : QUERY_BYTES_MAX};
        char folded[QUERY_BYTES_MAX + 1];
        const char *begin = NULL, *end = rest->p + rest->n;
        bool has_word = next_word(&near, folded, &begin) > 0;
        for (size_t i = 0; has_word && i < q->count; i++) {
            *rest = (struct slice){begin, (size_t)(end - begin)};
            if (folded[0] == q->terms[i].words[0] && take_term(&q->terms[i], rest)) {
                *found = (struct slice){begin, (size_t)(rest->p - begin)};
                return (int)i;
            }
        }
        *rest = (struct slice){near.p, (size_t)(end - near.p)};
    }
    return -1;
}
