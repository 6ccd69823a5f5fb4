/* See changes.h. The words that stay are the longest subsequence that both texts have. */
#include "p2pdi/rfc/changes.h"

#include "p2pdi/common/base/array.h"

#include <stdlib.h>
#include <string.h>

#define PAIRS_MAX 100000 /* of words to compare, between the first change and the last */

struct side {
    struct slice text;
    char *marks;
    struct slice *words;
    size_t count, cap;
};

/* Adds a word, unless it only points to the line above. Returns false if there is no memory. */
static bool add_word(struct side *s, struct slice word)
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

static bool split(struct side *s)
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

/* Marks a word, and a single blank between it and a marked word before it. */
static void mark(const struct side *s, size_t i)
{
    const size_t at = (size_t)(s->words[i].p - s->text.p);

    memset(s->marks + at, RFC_CHANGED, s->words[i].n);
    if (at >= 2 && s->text.p[at - 1] == ' ' && s->marks[at - 2] == RFC_CHANGED)
        s->marks[at - 1] = RFC_CHANGED;
}

/* Compares the n words of a and the m words of b that begin at first. */
static void compare(const struct side *a, const struct side *b, size_t first, size_t n, size_t m)
{
    const struct slice *x = a->words + first, *y = b->words + first;
    const size_t row = m + 1, shorter = a->count < b->count ? a->count : b->count;
    /* How many words stay from x[i] and y[k] on. */
    uint16_t *stay = (uint64_t)n * m <= PAIRS_MAX ? calloc((n + 1) * row, sizeof(*stay)) : NULL;

    if (stay == NULL)
        return;
    for (size_t i = n; i-- > 0;)
        for (size_t k = m; k-- > 0;) {
            uint16_t *at = &stay[i * row + k];

            if (slice_equal(x[i], y[k]))
                *at = (uint16_t)(at[row + 1] + 1);
            else
                *at = at[row] > at[1] ? at[row] : at[1];
        }

    const bool is_alike = 2 * (a->count - n + stay[0]) >= shorter;

    for (size_t i = 0, k = 0; is_alike && (i < n || k < m);) {
        if (i < n && k < m && slice_equal(x[i], y[k])) {
            i++;
            k++;
        } else if (k == m || (i < n && stay[(i + 1) * row + k] >= stay[i * row + k + 1])) {
            mark(a, first + i++);
        } else {
            mark(b, first + k++);
        }
    }
    free(stay);
}

void rfc_changes_mark(struct slice before, struct slice after, char *before_marks,
                      char *after_marks)
{
    struct side a = {.text = before, .marks = before_marks};
    struct side b = {.text = after, .marks = after_marks};

    memset(before_marks, ' ', before.n);
    memset(after_marks, ' ', after.n);
    if (split(&a) && split(&b) && a.count > 0 && b.count > 0) {
        size_t first = 0, n = a.count, m = b.count;

        for (; n > 0 && m > 0 && slice_equal(a.words[first], b.words[first]); n--, m--)
            first++;
        for (; n > 0 && m > 0 && slice_equal(a.words[first + n - 1], b.words[first + m - 1]); m--)
            n--;
        compare(&a, &b, first, n, m);
    }
    free(a.words);
    free(b.words);
}
