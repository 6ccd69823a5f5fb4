/*
 * Compares two texts word by word. The unchanged words are their longest common subsequence. Pure.
 */
#include "p2pdi/rfc/notes/word_diff.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/hash.h"
#include "p2pdi/common/base/minmax.h"

#include <stdlib.h>
#include <string.h>

#define PAIRS_MAX 100000 /* maximum word comparisons per erratum */

struct diff_side {
    struct slice text;
    char *marks;
    struct slice *words;
    size_t count, cap;
};

/* Adds a word, unless it is an underline such as "^^^". Returns false if out of memory. */
static bool add_word(struct diff_side *s, struct slice word)
{
    size_t carets = 0;

    while (carets < word.n && word.p[carets] == '^')
        carets++;
    if (carets == word.n)
        return true;
    if (!ARRAY_ROOM(s->words, s->count, s->cap))
        return false;
    s->words[s->count++] = word;
    return true;
}

static bool split_words(struct diff_side *s)
{
    bool is_margin = true, has_room = true;

    for (size_t at = 0, from = 0; at <= s->text.n && has_room; at++) {
        const int c = at < s->text.n ? (uint8_t)s->text.p[at] : '\0';

        is_margin = is_margin && (c == ' ' || c == '|' || c == '!');
        if (is_margin || c <= ' ') {
            has_room = add_word(s, (struct slice){s->text.p + from, at - from});
            from = at + 1;
        }
        is_margin = is_margin || c == '\n' || c == '\0';
    }
    return has_room;
}

/* Marks a word, and the single space before it if the previous word is marked too. */
static void mark_word(const struct diff_side *s, size_t i)
{
    const size_t at = (size_t)(s->words[i].p - s->text.p);

    memset(s->marks + at, RFC_CHANGED, s->words[i].n);
    if (at >= 2 && s->text.p[at - 1] == ' ' && s->marks[at - 2] == RFC_CHANGED)
        s->marks[at - 1] = RFC_CHANGED;
}

uint64_t word_diff_hash_word(struct slice word)
{
    return hash_sip13((const uint64_t[2]){0}, word.p, word.n);
}

/*
 * Computes the longest common subsequence. Sets bit (i, k) of `skips` if the best alignment of
 * a[i..] and b[k..] skips a[i].
 */
static void compute_lcs_skips(struct hashed_words a, struct hashed_words b, uint32_t *lengths,
                              uint8_t *skips)
{
    /* lengths[k] is the length of the longest common subsequence of a[i..] and b[k..]. */
    for (size_t i = a.count; i-- > 0;)
        for (size_t k = b.count, diagonal = 0; k-- > 0;) {
            const uint32_t below = lengths[k], beside = lengths[k + 1];
            const size_t bit = i * b.count + k;

            lengths[k] = DI_MAX(below, beside);
            if (a.hashes[i] == b.hashes[k])
                lengths[k] = (uint32_t)diagonal + 1;
            skips[bit / 8] |= (uint8_t)((below >= beside) << bit % 8);
            diagonal = below;
        }
}

enum di_err word_diff_align(struct hashed_words a, struct hashed_words b, uint64_t *pairs)
{
    for (; a.count > 0 && b.count > 0 && *a.hashes == *b.hashes; a.count--, b.count--) {
        *a.is_unchanged++ = *b.is_unchanged++ = true;
        a.hashes++;
        b.hashes++;
    }
    while (a.count > 0 && b.count > 0 && a.hashes[a.count - 1] == b.hashes[b.count - 1])
        a.is_unchanged[--a.count] = b.is_unchanged[--b.count] = true;

    const bool is_too_long = (uint64_t)a.count * b.count > *pairs;

    *pairs = is_too_long ? 0 : (uint64_t)a.count * b.count;
    if (is_too_long)
        return DI_LIMIT;

    uint32_t *lengths = calloc(b.count + 1, sizeof(*lengths));
    uint8_t *skips = calloc(a.count * b.count / 8 + 1, 1);
    const bool has_room = lengths != NULL && skips != NULL;

    if (has_room)
        compute_lcs_skips(a, b, lengths, skips);
    for (size_t i = 0, k = 0; has_room && i < a.count && k < b.count;) {
        const size_t bit = i * b.count + k;

        if (a.hashes[i] == b.hashes[k])
            a.is_unchanged[i++] = b.is_unchanged[k++] = true;
        else if ((skips[bit / 8] >> bit % 8 & 1) != 0)
            i++;
        else
            k++;
    }
    free(lengths);
    free(skips);
    return has_room ? DI_OK : DI_NOMEM;
}

static void mark_changed(const struct diff_side *s, const bool *is_unchanged)
{
    for (size_t i = 0; i < s->count; i++)
        if (!is_unchanged[i])
            mark_word(s, i);
}

/*
 * Fills `keys` and `is_unchanged` for the words of a, then of b. Returns the number of unchanged
 * words in a.
 */
static size_t align_sides(const struct diff_side *a, const struct diff_side *b, uint64_t *keys,
                          bool *is_unchanged)
{
    const struct hashed_words before = {keys, is_unchanged, a->count};
    const struct hashed_words after = {keys + a->count, is_unchanged + a->count, b->count};
    uint64_t pairs = PAIRS_MAX;
    size_t kept = 0;

    for (size_t i = 0; i < a->count; i++)
        keys[i] = word_diff_hash_word(a->words[i]);
    for (size_t i = 0; i < b->count; i++)
        keys[a->count + i] = word_diff_hash_word(b->words[i]);
    if (word_diff_align(before, after, &pairs) != DI_OK)
        return 0;
    for (size_t i = 0; i < a->count; i++)
        if (is_unchanged[i])
            kept++;
    return kept;
}

/* Marks the changed words, if at least half of the shorter text is unchanged. */
static void compare_and_mark(const struct diff_side *a, const struct diff_side *b)
{
    const size_t count = a->count + b->count;
    uint64_t *keys = calloc(count, sizeof(*keys));
    bool *is_unchanged = calloc(count, sizeof(*is_unchanged));

    if (keys != NULL && is_unchanged != NULL &&
        2 * align_sides(a, b, keys, is_unchanged) >= DI_MIN(a->count, b->count)) {
        mark_changed(a, is_unchanged);
        mark_changed(b, is_unchanged + a->count);
    }
    free(keys);
    free(is_unchanged);
}

void word_diff_mark_changes(struct slice before, struct slice after, char *before_marks,
                            char *after_marks)
{
    struct diff_side a = {.text = before, .marks = before_marks};
    struct diff_side b = {.text = after, .marks = after_marks};

    memset(before_marks, ' ', before.n);
    memset(after_marks, ' ', after.n);
    if (split_words(&a) && split_words(&b) && a.count > 0 && b.count > 0)
        compare_and_mark(&a, &b);
    free(a.words);
    free(b.words);
}
